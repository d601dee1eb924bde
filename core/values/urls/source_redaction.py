"""Redacts possible secrets from source addresses.

Any text is accepted. Ambiguous input is redacted more aggressively.
"""

import re
from collections.abc import Callable
from typing import Final

from lockwarden.core.values.secret import SECRET_PLACEHOLDER
from lockwarden.core.values.urls.go_addresses import percent_decode, split_forced_getter
from lockwarden.core.values.urls.path_secrets import hide_path_secrets
from lockwarden.core.values.urls.tokens import hide_url_tokens

LONGEST_SHOWN: Final = 500
"""Longer addresses are truncated."""
_OMITTED: Final = "…"
_SAFE_PARAMETERS: Final = frozenset({"ref", "rev", "tag", "digest", "depth", "archive", "checksum", "filename"})
"""Query parameters whose values can be displayed. Any other value may be a secret."""
_SECRET_NAME: Final = re.compile(
    r"secret|passw|token|credential|signature|\bsig\b|\bkey\b|api_?key|access_?key|sshkey|auth(?!or)", re.IGNORECASE
)
_PLAIN_HOST: Final = re.compile(r"(?:[\w-]+(?:\.[\w-]+)+|localhost|\[[0-9A-Fa-f:.]+\])(?::[0-9]{1,5})?", re.ASCII)


def redact_source(text: str) -> str:
    """Remove credentials, possible path tokens and secret query values from an address, and truncate it."""
    return _redact(text, _redact_path)


def redact_committed_source(text: str) -> str:
    """Like `redact_source`, for a `source` in a configuration. Everyone who can read that file knows its path."""
    return _redact(text, hide_path_secrets)


def _redact(text: str, redact_path: Callable[[str], str]) -> str:
    rest, hash_, _ = text.partition("#")
    address, mark, query = rest.partition("?")
    if "@" in query and not _has_plain_authority(address):
        address, mark, query = rest, "", ""  # the "?" may be part of a password
    if hash_ and "@" in text[len(rest) :] and not _has_plain_authority(address):
        address, hash_ = text, ""
    redacted = redact_path(_redact_userinfo(address))
    if mark:
        redacted += f"?{'&'.join(map(_redact_parameter, query.split('&')))}"
    if hash_:
        redacted += f"#{_OMITTED}"
    return redacted if len(redacted) <= LONGEST_SHOWN else f"{redacted[:LONGEST_SHOWN]}… ({len(text)} characters)"


def has_secret_name(name: str) -> bool:
    return _SECRET_NAME.search(name) is not None


def _redact_path(address: str) -> str:
    """Only a server can use a token, so a local path and the subdirectory after `//` have none."""
    scheme, separator, rest = address.partition("://")
    if not separator:
        return hide_path_secrets(address)
    package, slashes, subdirectory = rest.partition("//")
    return hide_url_tokens(f"{scheme}://{package}") + hide_path_secrets(slashes + subdirectory)


def _redact_parameter(pair: str) -> str:
    name, equals, value = pair.partition("=")
    if not value:
        return f"{name}{equals}" if equals or not name else _OMITTED
    if percent_decode(name) not in _SAFE_PARAMETERS:
        return f"{name}={SECRET_PLACEHOLDER if has_secret_name(percent_decode(name)) else _OMITTED}"
    if value.startswith("file:"):
        return f"{name}=file:{redact_source(percent_decode(value[5:]))}"
    is_safe = "://" not in percent_decode(value) and "@" not in percent_decode(value)
    return f"{name}={value if is_safe else _OMITTED}"


def _has_plain_authority(address: str) -> bool:
    """Check that the authority unambiguously ends with a valid host and a slash."""
    _, separator, rest = address.partition("://")
    return (
        bool(separator) and "/" in rest and _PLAIN_HOST.fullmatch(rest.partition("/")[0].rpartition("@")[2]) is not None
    )


def _redact_userinfo(address: str) -> str:
    scheme, separator, rest = address.partition("://")
    if not separator:
        return _redact_schemeless_userinfo(address)
    if "@" not in rest:
        return address
    authority, slash, path = rest.partition("/")
    user, at, host = authority.rpartition("@")
    if not _PLAIN_HOST.fullmatch(host):
        return f"{scheme}://{SECRET_PLACEHOLDER}@{rest.rpartition('@')[2]}"  # the "/" may be part of a password
    if not at:
        return address
    is_ssh_user = scheme.rpartition("::")[2].lower().endswith("ssh") and ":" not in user
    return f"{scheme}://{user if is_ssh_user else SECRET_PLACEHOLDER}@{host}{slash}{path}"


def _redact_schemeless_userinfo(address: str) -> str:
    """Redact text without a scheme, such as `user@host:path` or a file path."""
    getter, rest = split_forced_getter(address)
    userinfo, at, location = rest.rpartition("@")
    if not at or userinfo == "git" or rest.startswith((".", "/")) or ("/" in userinfo and ":" not in userinfo):
        return address
    return f"{getter}::{SECRET_PLACEHOLDER}@{location}" if getter else f"{SECRET_PLACEHOLDER}@{location}"
