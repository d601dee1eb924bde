"""Hide the credentials that some URLs carry in their path. Every function that formats a URL hides both kinds.

1. A registry proxy can have a token in the path of a `host` block's URL. The proxy repeats it in the URLs that it
   returns, where nothing marks it as a secret. These tokens are therefore remembered for the whole process.
2. HCP Terraform and Terraform Enterprise serve files from `…/v1/object/SECRET`. Anyone can use such a URL for 25 hours:
   https://developer.hashicorp.com/terraform/cloud-docs/api-docs#blob-storage-authentication
"""

from typing import Final
from urllib.parse import unquote

from lockwarden.core.values.text.late_patterns import LazyPattern

PLACEHOLDER: Final = "REDACTED"
_SEGMENT: Final = LazyPattern(r"""(?<=/)[^/?#\s"'\\]+""")
_TOKEN: Final = LazyPattern(r"(?=.*[0-9A-Z=]).{8,}|[a-z]{16,}")
"""Matches a path segment that is not made of ordinary lower-case words."""
_OBJECT_PATH: Final = "/v1/object/"
_OBJECT_SECRET: Final = LazyPattern(rf"(?<={_OBJECT_PATH})[A-Za-z0-9+=%_-]{{32}}[A-Za-z0-9+=%_/-]*")
"""Matches base64. The minimum length spares other services, which have a bucket's name in this position."""
_known: Final[set[str]] = set()


def register_path_secrets(url: str) -> None:
    """Remember the segments of the URL's path that may be tokens."""
    path = "/" + url.partition("://")[2].partition("/")[2] if "://" in url else url
    segments = (unquote(match[0]) for match in _SEGMENT.finditer(path.partition("?")[0]))
    _known.update(segment for segment in segments if _TOKEN.fullmatch(segment))


def list_path_secrets() -> frozenset[str]:
    return frozenset(_known)


def find_object_secrets(text: str) -> list[str]:
    """Return the secrets of the HCP Terraform download URLs in `text`."""
    return [match[0] for match in _OBJECT_SECRET.finditer(text)]


def hide_path_secrets(text: str) -> str:
    """Replace each path segment that is a known token or the secret of a download URL."""
    if _OBJECT_PATH in text:
        text = _OBJECT_SECRET.sub(PLACEHOLDER, text)
    if not _known:
        return text
    return _SEGMENT.sub(lambda match: PLACEHOLDER if unquote(match[0]) in _known else match[0], text)
