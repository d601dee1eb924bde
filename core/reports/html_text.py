"""Build HTML in which all untrusted text is escaped."""

import base64
import hashlib
import html
from typing import Final, NewType

from lockwarden.core.reports.model.limits import truncate_text
from lockwarden.core.values.text.printable import escape_ci_commands, escape_controls

Html = NewType("Html", str)
"""Safe markup. Only this module may create it."""
EMPTY_HTML: Final = Html("")
_MAX_TEXT_LENGTH: Final = 2_000
_VOID_TAGS: Final = frozenset({"meta", "wbr"})


def escape_html(text: str) -> Html:
    """Truncate text and escape markup, CI log commands and invisible characters."""
    escaped = html.escape(truncate_text(escape_controls(text), _MAX_TEXT_LENGTH), quote=True)
    return Html(escape_ci_commands(escaped, spell=lambda char: f"&#{ord(char)};"))


def render_untrusted(text: str) -> Html:
    """Escape and isolate text, so that right-to-left characters cannot reorder its neighbours."""
    return build_element("bdi", escape_html(text))


def render_untrusted_code(text: str) -> Html:
    """Escape and isolate a hash, address or path in a `code` element."""
    return build_element("code", build_element("bdi", escape_html(text)))


def render_untrusted_path(text: str) -> Html:
    """Escape and isolate a path, allowing line breaks after slashes."""
    first, *others = truncate_text(escape_controls(text), _MAX_TEXT_LENGTH).split("/")
    parts = (join_html(Html("/<wbr>"), escape_html(segment)) for segment in others)
    return build_element("bdi", escape_html(first), *parts)


def build_element(tag: str, /, *children: Html, **attributes: str | None) -> Html:
    """Build an element, omitting attributes that are None. Write `class_` for `class` and `_` for `-`."""
    attribute_text = "".join(
        f' {key.rstrip("_").replace("_", "-")}="{escape_html(value)}"'
        for key, value in attributes.items()
        if value is not None
    )
    if tag in _VOID_TAGS:
        return Html(f"<{tag}{attribute_text}>")
    return Html(f"<{tag}{attribute_text}>{''.join(children)}</{tag}>")


def join_html(*parts: Html) -> Html:
    return Html("".join(parts))


def build_raw_element(name: str, text: str) -> Html:
    """Wrap trusted text in `style` or `script` without escaping. Raises ValueError if it has the closing tag."""
    if f"</{name}" in text.lower():
        raise ValueError(f"text contains a closing {name} tag")
    return Html(f"<{name}>{text}</{name}>")


def compute_csp_hash(text: str) -> str:
    """Return the Content Security Policy hash source for an inline style or script."""
    return f"'sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"
