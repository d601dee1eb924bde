"""Hide the tokens that registry proxies put in the path of a `host` block's URL.

The proxy repeats its token in the URLs that it returns, where nothing marks it as a secret. The tokens are therefore
remembered for the whole process, and every function that formats a URL hides them.
"""

from typing import Final
from urllib.parse import unquote

from lockwarden.core.values.late_patterns import LazyPattern

PLACEHOLDER: Final = "REDACTED"
_SEGMENT: Final = LazyPattern(r"""(?<=/)[^/?#\s"'\\]+""")
_TOKEN: Final = LazyPattern(r"(?=.*[0-9A-Z=]).{8,}|[a-z]{16,}")
"""Matches a path segment that is not made of ordinary lower-case words."""
_known: Final[set[str]] = set()


def register_path_secrets(url: str) -> None:
    """Remember the segments of the URL's path that may be tokens."""
    path = "/" + url.partition("://")[2].partition("/")[2] if "://" in url else url
    segments = (unquote(match[0]) for match in _SEGMENT.finditer(path.partition("?")[0]))
    _known.update(segment for segment in segments if _TOKEN.fullmatch(segment))


def list_path_secrets() -> frozenset[str]:
    return frozenset(_known)


def hide_path_secrets(text: str) -> str:
    """Replace each known token that is a path segment."""
    if not _known:
        return text
    return _SEGMENT.sub(lambda match: PLACEHOLDER if unquote(match[0]) in _known else match[0], text)
