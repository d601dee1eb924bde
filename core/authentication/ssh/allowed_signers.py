"""Parser for OpenSSH allowed signers files. See ALLOWED SIGNERS in ssh-keygen(1).

It is stricter than OpenSSH. An entry without `namespaces` authorises nothing, because it would also accept Git commit
signatures. Entries with an unknown option are ignored, as are `cert-authority` entries, since certificates are not
verified.
"""

import re
from collections.abc import Iterable, Iterator
from datetime import UTC, datetime, tzinfo
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.ssh.errors import MalformedError
from lockwarden.core.authentication.ssh.ssh_keys import SshKey, parse_ssh_key_fields
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.encoding import decode_unicode
from lockwarden.core.values.text.late_patterns import LazyPattern

MAX_BYTES: Final = 256 * 1024
"""Maximum file size. A typical entry has a few hundred bytes."""
_LINE: Final = LazyPattern(r'(?P<principals>"[^"]*"|[^\s"]\S*)[ \t]+(?P<rest>.*)')
_OPTION: Final = LazyPattern(r'(?P<name>[A-Za-z-]+)(?:="(?P<value>(?:[^"\\]|\\.)*)")?(?P<after>,|[ \t]+|$)')
_KEY: Final = LazyPattern(r"(?P<kind>[a-z][a-z0-9@.-]+)[ \t]+(?P<blob>[A-Za-z0-9+/=]+)(?:[ \t].*)?")
_TIME: Final = LazyPattern(r"([0-9]{8})([0-9]{4})?([0-9]{2})?(Z?)")
_MAX_DISPLAY_LENGTH: Final = 40
_SUPPORTED_OPTIONS: Final = frozenset({"namespaces", "valid-after", "valid-before"})


class AllowedSigner(Struct, frozen=True, kw_only=True):
    """An entry that lets principals sign with a key."""

    line: int
    principals: tuple[str, ...]
    """Patterns with `*` and `?` wildcards, negated by a leading `!`."""
    key: SshKey
    namespaces: tuple[str, ...] = ()
    """Namespace patterns. If there are none, the entry authorises nothing."""
    valid_after: datetime | None = None
    valid_before: datetime | None = None

    def matches_principal(self, principal: str) -> bool:
        return matches_patterns(principal, self.principals)

    def allows_namespace(self, namespace: str) -> bool:
        return matches_patterns(namespace, self.namespaces)

    def is_not_yet_valid(self, now: datetime) -> bool:
        return self.valid_after is not None and now < self.valid_after

    def has_expired(self, now: datetime) -> bool:
        return self.valid_before is not None and now > self.valid_before


class IgnoredLine(Struct, frozen=True):
    """An invalid or unsupported line, which authorises nothing."""

    line: int
    reason: str


class AllowedSigners(Struct, frozen=True, kw_only=True):
    path: str = ""
    """The path to display in messages."""
    signers: tuple[AllowedSigner, ...] = ()
    ignored: tuple[IgnoredLine, ...] = ()

    def find_by_key(self, key: SshKey) -> tuple[AllowedSigner, ...]:
        """Return the entries for a key, regardless of principal."""
        return tuple(signer for signer in self.signers if signer.key.blob == key.blob)


NO_SIGNERS: Final = AllowedSigners()


def read_allowed_signers(data: bytes, *, path: str, zone: tzinfo | None = None) -> AllowedSigners:
    """Parse an allowed signers file. Times without a `Z` suffix are in `zone`, which defaults to local time.

    Invalid lines are listed in `ignored`. Raises MalformedError if the file is too large or not Unicode.
    """
    if len(data) > MAX_BYTES:
        raise MalformedError(f"{path} is larger than the limit of {MAX_BYTES} bytes")
    try:
        text = decode_unicode(data)  # As in OpenSSH, a carriage return does not end a comment.
    except UnicodeDecodeError as error:
        raise MalformedError(f"{path} is not valid UTF-8") from error
    signers: list[AllowedSigner] = []
    ignored: list[IgnoredLine] = []
    for number, line in enumerate(text.split("\n"), 1):
        stripped = line.strip(" \t\r")
        if not stripped or stripped.startswith("#"):
            continue
        try:
            signers.append(_parse_signer(stripped, number, zone))
        except InputError as error:
            ignored.append(IgnoredLine(number, error.message))
    return AllowedSigners(path=path, signers=tuple(signers), ignored=tuple(ignored))


def matches_patterns(text: str, patterns: Iterable[str]) -> bool:
    """Check that at least one pattern matches and no negated pattern does.

    As in OpenSSH, the only wildcards are `*` and `?`.
    """
    matched = False
    for pattern in patterns:
        glob = pattern.removeprefix("!")
        if not _matches_glob(text, glob):
            continue
        if glob != pattern:
            return False
        matched = True
    return matched


def _matches_glob(text: str, pattern: str) -> bool:
    """Match the segments between asterisks from left to right, avoiding exponential backtracking."""
    first, *others = pattern.split("*")
    if not others:
        return len(text) == len(pattern) and _matches_at(text, 0, pattern)
    *middle, last = others
    if (
        len(text) < len(first) + len(last)
        or not _matches_at(text, 0, first)
        or not _matches_at(text, len(text) - len(last), last)
    ):
        return False
    start, end = len(first), len(text) - len(last)
    for segment in middle:
        offset = next(
            (index for index in range(start, end - len(segment) + 1) if _matches_at(text, index, segment)), None
        )
        if offset is None:
            return False
        start = offset + len(segment)
    return True


def _matches_at(text: str, offset: int, segment: str) -> bool:
    return all(
        expected in ("?", actual)
        for expected, actual in zip(segment, text[offset : offset + len(segment)], strict=True)
    )


def _parse_signer(line: str, number: int, zone: tzinfo | None) -> AllowedSigner:
    match = _LINE.fullmatch(line)
    if match is None:
        raise MalformedError("the signer's name is not followed by an SSH public key")
    principals = tuple(match["principals"].strip('"').split(","))
    rest = match["rest"]
    key = _KEY.fullmatch(rest)
    options: dict[str, str] = {}
    if key is None or not _is_key_type(key["kind"]):
        options, rest = _parse_options(rest)
        key = _KEY.fullmatch(rest)
    if key is None:
        raise MalformedError("the signer's name and options are not followed by an SSH public key")
    after, before = (_parse_time(options.get(name), zone) for name in ("valid-after", "valid-before"))
    if after is not None and before is not None and before <= after:
        raise MalformedError("`valid-before` must be later than `valid-after`")
    return AllowedSigner(
        line=number,
        principals=principals,
        key=parse_ssh_key_fields(key["kind"], key["blob"]),
        namespaces=tuple(options["namespaces"].split(",")) if "namespaces" in options else (),
        valid_after=after,
        valid_before=before,
    )


def _is_key_type(word: str) -> bool:
    return word.startswith(("ssh-", "ecdsa-", "sk-", "rsa-", "webauthn-"))


def _parse_options(text: str) -> tuple[dict[str, str], str]:
    """Return the leading options and the remaining text."""
    options: dict[str, str] = {}
    end = 0
    for match in _scan_options(text):
        name, value = match["name"].lower(), match["value"]
        if name == "cert-authority":
            raise MalformedError(
                "`cert-authority` is not supported, because Lockwarden does not verify SSH certificates"
            )
        if name not in _SUPPORTED_OPTIONS or value is None:
            raise MalformedError(f"signer option `{name}` is unknown or has no value")
        if name in options:
            raise MalformedError(f"duplicate option `{name}`")
        options[name] = re.sub(r"\\(.)", r"\1", value)
        end = match.end()
    return options, text[end:]


def _scan_options(text: str) -> Iterator[re.Match[str]]:
    offset = 0
    while (match := _OPTION.match(text, offset)) is not None:
        yield match
        offset = match.end()
        if match["after"] != ",":
            return
    raise MalformedError('invalid signer options: expected comma-separated `name="value"` pairs before the public key')


def _parse_time(text: str | None, zone: tzinfo | None) -> datetime | None:
    match = None if text is None else _TIME.fullmatch(text)
    if text is None:
        return None
    try:
        if match is not None:
            day, minute, second, utc = match.groups(default="")
            naive = datetime.strptime(f"{day}{minute or '0000'}{second or '00'}", "%Y%m%d%H%M%S")  # noqa: DTZ007 - below
            return naive.replace(tzinfo=UTC if utc else zone).astimezone(UTC)
    except ValueError, OverflowError:
        pass
    raise MalformedError(f"invalid timestamp “{text[:_MAX_DISPLAY_LENGTH]}”: expected YYYYMMDDHHMMSSZ")
