"""Redacts possible secrets from source addresses.

Any text is accepted. Ambiguous input is redacted more aggressively.
"""

from __future__ import annotations

import re
from typing import Final

from lockwarden.core.values.go_addresses import forced_getter, percent_decoded
from lockwarden.core.values.secret import SHOWN

LONGEST_SHOWN: Final = 500
"""Longer addresses are truncated."""
_LEFT_OUT: Final = "…"
_HARMLESS: Final = frozenset({"ref", "rev", "tag", "digest", "depth", "archive", "checksum", "filename"})
"""Query parameters whose values can be displayed. Any other value may be a secret."""
_SECRET_NAME: Final = re.compile(
    r"secret|passw|token|credential|signature|\bsig\b|\bkey\b|api_?key|access_?key|sshkey|auth(?!or)", re.IGNORECASE
)
_PLAIN_HOST: Final = re.compile(r"(?:[\w-]+(?:\.[\w-]+)+|localhost|\[[0-9A-Fa-f:.]+\])(?::[0-9]{1,5})?", re.ASCII)


def redacted_source(text: str) -> str:
    """Remove credentials and potentially secret query values from an address, and truncate it."""
    rest, hash_, _ = text.partition("#")
    address, mark, query = rest.partition("?")
    if "@" in query and not _plain_authority(address):
        address, mark, query = rest, "", ""  # the "?" may be part of a password
    if hash_ and "@" in text[len(rest) :] and not _plain_authority(address):
        address, hash_ = text, ""
    redacted = _without_user(address)
    if mark:
        redacted += f"?{'&'.join(map(_argument, query.split('&')))}"
    if hash_:
        redacted += f"#{_LEFT_OUT}"
    return redacted if len(redacted) <= LONGEST_SHOWN else f"{redacted[:LONGEST_SHOWN]}… ({len(text)} characters)"


def has_secret_name(name: str) -> bool:
    return _SECRET_NAME.search(name) is not None


def _argument(pair: str) -> str:
    name, equals, value = pair.partition("=")
    if not value:
        return f"{name}{equals}" if equals or not name else _LEFT_OUT
    if percent_decoded(name) not in _HARMLESS:
        return f"{name}={SHOWN if has_secret_name(percent_decoded(name)) else _LEFT_OUT}"
    if value.startswith("file:"):
        return f"{name}=file:{redacted_source(percent_decoded(value[5:]))}"
    is_safe = "://" not in percent_decoded(value) and "@" not in percent_decoded(value)
    return f"{name}={value if is_safe else _LEFT_OUT}"


def _plain_authority(address: str) -> bool:
    """Check that the authority unambiguously ends with a valid host and a slash."""
    _, separator, rest = address.partition("://")
    return (
        bool(separator) and "/" in rest and _PLAIN_HOST.fullmatch(rest.partition("/")[0].rpartition("@")[2]) is not None
    )


def _without_user(address: str) -> str:
    scheme, separator, rest = address.partition("://")
    if not separator:
        return _without_user_of_path(address)
    if "@" not in rest:
        return address
    authority, slash, path = rest.partition("/")
    user, at, host = authority.rpartition("@")
    if not _PLAIN_HOST.fullmatch(host):
        return f"{scheme}://{SHOWN}@{rest.rpartition('@')[2]}"  # the "/" may be part of a password
    if not at:
        return address
    is_ssh_user = scheme.rpartition("::")[2].lower().endswith("ssh") and ":" not in user
    return f"{scheme}://{user if is_ssh_user else SHOWN}@{host}{slash}{path}"


def _without_user_of_path(address: str) -> str:
    """Redact text without a scheme, such as `user@host:path` or a file path."""
    getter, rest = forced_getter(address)
    userinfo, at, location = rest.rpartition("@")
    if not at or userinfo == "git" or rest.startswith((".", "/")) or ("/" in userinfo and ":" not in userinfo):
        return address
    return f"{getter}::{SHOWN}@{location}" if getter else f"{SHOWN}@{location}"
