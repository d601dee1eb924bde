"""Hide the segments of a URL's path that could be tokens. Reports and the log format every URL this way.

Nothing marks a token in a redirect, a download URL or a mirror's URL. A segment is therefore shown only if a protocol
defines it, or if it consists of words and short numbers.
"""

import re
from typing import Final
from urllib.parse import unquote

from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.urls.path_secrets import PLACEHOLDER, hide_path_secrets

_PUBLIC_HOSTS: Final = frozenset({"github.com", "bitbucket.org"})
"""Their paths consist of the names of repositories, refs and files."""
_URL: Final = LazyPattern(r"(?s)(?P<origin>(?i:(?:git::|https?::)?https?://)(?P<host>[^/]*))?(?P<path>/.*)")
_PATH_IN_TEXT: Final = LazyPattern(r"""(?:https?://[^/\s]*|(?<![\w/:.]))/[^\s"'<>“”]*[^\s"'<>“”.,:;)]""")

_HOST: Final = r"[a-z0-9.-]+\.[a-z]+(?::\d+)?"
_NAME: Final = r"[a-z0-9-]+"
_VERSION: Final = r"v?\d+\.\d+[\w.+%-]*"
_PROTOCOL_PATHS: Final = (
    rf"/{_NAME}/{_NAME}/(?:versions|{_VERSION}/download/\w+/\w+)",  # The provider registry protocol
    rf"/modules(?:/v1)?/[\w-]+/[\w-]+/\w+/(?:versions|{_VERSION}/download)",  # The module registry protocol
    rf"/{_HOST}/{_NAME}/{_NAME}/(?:index\.json|{_VERSION}\.json|terraform-provider-[^/]+)",  # The mirror protocol
    r"^/v2/[a-z0-9._/-]+/(?:(?:manifests|blobs|referrers)/[^/]+|tags/list)",  # OCI distribution
    rf"/terraform-provider-{_NAME}_{_VERSION}",  # The files of a release
    r"/[^/]+/[^/]+/releases/download/[^/]+/[^/]+",  # A release on a Git server
    r"/archive/[0-9a-f]{40}(?:\.[a-z.]+|/[^/]+)",  # A commit's archive on a Git server
)
_PROTOCOL_PATH: Final = LazyPattern(rf"(?:{'|'.join(_PROTOCOL_PATHS)})\Z")
_MAX_PROTOCOL_PATH_LENGTH: Final = 1024
"""Bounds the time that the search can take."""

_MIN_TOKEN_LENGTH: Final = 8
_MAX_ABBREVIATION_LENGTH: Final = 3
_SEPARATORS: Final = r"[-_.+~:@, {}$]"
_PLAIN_WORDS: Final = (
    r"[a-z]{0,15}|[a-z]{1,12}\d",
    r"[A-Z]{1,6}|SHA256SUMS",
    # Camel case, as in `MyOrganization`. Random letters usually have a run of consonants.
    r"(?!.*[^aeiouyA-Z]{4})(?:[a-z]{2,15}|[A-Z]{2,4}|[A-Z][a-z])?(?:[A-Z][a-z]{2,14}){1,4}",
    r"(?:[A-Z]?[a-z]{1,5})?\d{1,4}[a-z]?",  # As in `2024`, `amd64` or `k8s`
    r"20\d{6}",  # A date
)
_PLAIN_WORD: Final = LazyPattern("|".join(_PLAIN_WORDS))
_SECRET_WORDS: Final = frozenset({"token", "secret"})
_LONG_WORD: Final = LazyPattern(r"[A-Z]?[a-z]{1,30}|[A-Z]{1,30}")
_ONSET: Final = r"(?:[bcfgp][lr]|[dt]r|[cpstw]h|s[chlmnpt]r?|[bcdfghklmnprstvwz])?"
_CODA: Final = r"(?:[cnprs]t|[lnr]d|[clnr]k|n[cg]|m[bp]|r[mn]|t?ch|[st]h|ll|[bcdgklmnprstx])?s?"
_VOWELS: Final = r"ai|au|ay|ea|ee|ey|ia|ie|io|oa|oo|ou|oy|ua|ue|ui|[aeiouy]"
_FIRST_CONSONANTS: Final = LazyPattern(_ONSET)
_INNER_CONSONANTS: Final = LazyPattern(rf"(?=.){_CODA}{_ONSET}")
_LAST_CONSONANTS: Final = LazyPattern(_CODA)


def hide_url_tokens(url: str) -> str:
    """Redact the path of an HTTP URL without a query, or a path alone. Other text loses only the known tokens."""
    url = hide_path_secrets(url)
    match = _URL.fullmatch(url)
    if match is None or match["host"] in _PUBLIC_HOSTS:
        return url
    path, defined = match["path"], ""
    if len(path) <= _MAX_PROTOCOL_PATH_LENGTH and (protocol_path := _PROTOCOL_PATH.search(path)):
        path, defined = path[: protocol_path.start()], protocol_path[0]
    return (match["origin"] or "") + "/".join(map(_hide_segment, path.split("/"))) + defined


def hide_quoted_tokens(text: str) -> str:
    """Redact each URL and absolute path in a server's message."""
    return _PATH_IN_TEXT.sub(lambda match: hide_url_tokens(match[0]), hide_path_secrets(text))


def list_url_tokens(url: str) -> set[str]:
    """Return the segments that `hide_url_tokens` hides."""
    return set(url.split("/")) - set(hide_url_tokens(url).split("/"))


def has_url_token(location: str) -> bool:
    """Return whether a mirror's location is an HTTP URL whose path may hold a token, so that no file may record it."""
    return location.startswith(("https://", "http://")) and bool(list_url_tokens(location))


def _hide_segment(segment: str) -> str:
    if len(segment) < _MIN_TOKEN_LENGTH:
        return segment
    words = re.split(_SEPARATORS, unquote(segment))
    is_plain = all(_PLAIN_WORD.fullmatch(word) or _is_pronounceable(word) for word in words)
    if is_plain and not _is_labelled_as_secret([word.lower() for word in words]):
        return segment
    return PLACEHOLDER


def _is_labelled_as_secret(words: list[str]) -> bool:
    """`read-token` and `token-kfjqhd` may be secrets. `secret-manager` and `terraform-aws-secret` are names."""
    if _SECRET_WORDS.isdisjoint(words) or words[0] == "terraform":
        return False
    is_name = all(len(word) <= _MAX_ABBREVIATION_LENGTH or _is_pronounceable(word) for word in words)
    return words[-1] in _SECRET_WORDS or not is_name


def _is_pronounceable(word: str) -> bool:
    """Return whether the word has English syllables, as `INFRASTRUCTURE` does. Random letters rarely do."""
    if not _LONG_WORD.fullmatch(word):
        return False
    first, *others = re.split(_VOWELS, word.lower())
    if not others:
        return False
    *inner, last = others
    has_plain_ends = bool(_FIRST_CONSONANTS.fullmatch(first) and _LAST_CONSONANTS.fullmatch(last))
    return has_plain_ends and all(map(_INNER_CONSONANTS.fullmatch, inner))
