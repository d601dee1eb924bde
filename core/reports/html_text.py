"""Build HTML in which all untrusted text is escaped."""

from __future__ import annotations

import base64
import hashlib
import html
from typing import Final, NewType

from lockwarden.core.reports.model.limits import shortened
from lockwarden.core.values.printable import inert, reveal

Html = NewType("Html", str)
"""Safe markup. Only this module may create it."""
NOTHING: Final = Html("")
_MAX: Final = 2_000
_EMPTY: Final = frozenset({"meta", "wbr"})


def words(text: str) -> Html:
    """Truncate text and escape markup, CI log commands and invisible characters."""
    escaped = html.escape(shortened(reveal(text), _MAX), quote=True)
    return Html(inert(escaped, spell=lambda char: f"&#{ord(char)};"))


def foreign(text: str) -> Html:
    """Escape and isolate text, so that right-to-left characters cannot reorder its neighbours."""
    return element("bdi", words(text))


def foreign_code(text: str) -> Html:
    """Escape and isolate a hash, address or path in a `code` element."""
    return element("code", element("bdi", words(text)))


def foreign_path(text: str) -> Html:
    """Escape and isolate a path, allowing line breaks after slashes."""
    first, *others = shortened(reveal(text), _MAX).split("/")
    parts = (together(Html("/<wbr>"), words(segment)) for segment in others)
    return element("bdi", words(first), *parts)


def element(tag: str, /, *children: Html, **attributes: str | None) -> Html:
    """Build an element, omitting attributes that are None. Write `class_` for `class` and `_` for `-`."""
    attribute_text = "".join(
        f' {key.rstrip("_").replace("_", "-")}="{words(value)}"'
        for key, value in attributes.items()
        if value is not None
    )
    if tag in _EMPTY:
        return Html(f"<{tag}{attribute_text}>")
    return Html(f"<{tag}{attribute_text}>{''.join(children)}</{tag}>")


def together(*parts: Html) -> Html:
    return Html("".join(parts))


def verbatim(name: str, text: str) -> Html:
    """Wrap trusted text in `style` or `script` without escaping. Raises ValueError if it has the closing tag."""
    if f"</{name}" in text.lower():
        raise ValueError(f"text contains a closing {name} tag")
    return Html(f"<{name}>{text}</{name}>")


def source_of(text: str) -> str:
    """Return the Content Security Policy hash source for an inline style or script."""
    return f"'sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"
