"""Parses source addresses as Terraform and OpenTofu do, following go-getter 1.8.6 and Go's `net/url`.

Unlike in some URL parsers, `#` always starts the fragment, malformed query parameters are dropped, and the first value
of a repeated parameter wins.
"""

import posixpath
import re
from typing import Final

from msgspec import Struct

from lockwarden.core.values.text.late_patterns import LazyPattern

_FORCED: Final = LazyPattern(r"([A-Za-z0-9]+)::(.+)", re.DOTALL)
_SCHEME: Final = LazyPattern(r"([A-Za-z][A-Za-z0-9+.-]*):")
_CONTROL: Final = re.compile("[\0-\x1f\x7f]")
_HOST: Final = LazyPattern(
    r"(?:\[[0-9A-Fa-f:.]+(?:%25[\w.~%-]+)?\]|(?:[\w.~!$&'()*+,;=\"<>-]|[^\x00-\x7f]|%(?:25|[89A-Fa-f][0-9A-Fa-f]))*)"
    r"(?::[0-9]*)?"
)
_USER: Final = LazyPattern(r"[A-Za-z0-9._:~!$&'()*+,;=%@-]*")
_ESCAPE: Final = re.compile(rb"%([0-9A-Fa-f]{2})")
_BAD_ESCAPE: Final = re.compile(r"%(?![0-9A-Fa-f]{2})")


class GoUrl(Struct, frozen=True, kw_only=True):
    """A URL as Go parses it. `user` may contain a secret."""

    scheme: str
    """Lower case, or empty if there is no scheme."""
    user: str | None
    host: str
    """Includes the port."""
    path: str
    """Percent-decoded. For an opaque URL, the text after the colon."""
    query: tuple[tuple[str, str], ...]
    """The valid parameters, decoded and in order."""
    opaque: bool = False
    """Whether no slash follows the scheme."""

    def first(self, name: str) -> str:
        """Return the first value of a query parameter, or an empty string."""
        return next((value for key, value in self.query if key == name), "")


def split_forced_getter(text: str) -> tuple[str, str]:
    """Split `getter::address`. The getter is empty if there is none."""
    match = _FORCED.fullmatch(text)
    return (match[1], match[2]) if match else ("", text)


def split_subdirectory(text: str) -> tuple[str, str]:
    """Split off the `//subdirectory` suffix, leaving the query with the address."""
    stop = text.find("?") if "?" in text else len(text)
    start = text.find("://", 0, stop)
    start = 0 if start < 0 else start + 3
    index = text.find("//", start, stop)
    if index < 0:
        return text, ""
    path, mark, query = text[index + 2 :].partition("?")
    return f"{text[:index]}{mark}{query}", clean_go_path(path) if path else ""


def clean_go_path(path: str) -> str:
    """Normalise a path like Go's `path.Clean`."""
    clean = posixpath.normpath(path)
    return clean[1:] if clean.startswith("//") else clean


def read_url(text: str) -> GoUrl | None:
    """Parse a URL with an optional scheme. Returns None if Go would reject it."""
    text, _, fragment = text.partition("#")
    if _BAD_ESCAPE.search(fragment):
        return None
    if not text or _CONTROL.search(text) or text.startswith(":"):
        return None
    match = _SCHEME.match(text)
    scheme = match[1].lower() if match else ""
    rest, _, query = text[match.end() if match else 0 :].partition("?")
    if not rest.startswith("/"):
        if not scheme and ":" in rest.partition("/")[0]:
            return None
        return _build_url(scheme, None, "", rest, query, opaque=bool(scheme))
    user: str | None = None
    host = ""
    if rest.startswith("//") and (scheme or not rest.startswith("///")):
        authority, slash, rest = rest[2:].partition("/")
        rest = slash + rest
        userinfo, separator, host = authority.rpartition("@")
        user = userinfo if separator else None
        if not _HOST.fullmatch(host) or not _USER.fullmatch(userinfo) or _BAD_ESCAPE.search(userinfo):
            return None
    return _build_url(scheme, user, host, rest, query)


def _build_url(
    scheme: str, user: str | None, host: str, path: str, query: str, *, opaque: bool = False
) -> GoUrl | None:
    if not opaque and _BAD_ESCAPE.search(path):
        return None
    pairs = tuple(read_query(query))
    return GoUrl(scheme=scheme, user=user, host=host, path=percent_decode(path), query=pairs, opaque=opaque)


def read_query(query: str) -> list[tuple[str, str]]:
    """Parse a query string. As in Go, parameters with a semicolon or an invalid escape are dropped."""
    pairs = []
    for pair in query.split("&"):
        if pair and ";" not in pair and not _BAD_ESCAPE.search(pair):
            name, _, value = pair.partition("=")
            pairs.append((percent_decode(name.replace("+", " ")), percent_decode(value.replace("+", " "))))
    return pairs


def percent_decode(text: str) -> str:
    """Decode percent escapes, preserving invalid UTF-8 and the lone surrogates that HCL strings can contain."""
    data = _ESCAPE.sub(lambda match: bytes([int(match[1], 16)]), text.encode("utf-8", "surrogatepass"))
    return data.decode("utf-8", "surrogateescape")
