"""Provider versions, parsed and ordered as in Terraform and OpenTofu."""

import re
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.values.errors import InvalidVersionError

MAX_NUMBER: Final = 2**64 - 1
"""Terraform and OpenTofu store each number in 64 bits and crash on larger values."""
MAX_LENGTH: Final = 1024
"""Maximum version length. Terraform has no limit, but real versions have a few dozen characters at most."""

_MAX_DIGITS: Final = len(str(MAX_NUMBER))
_IDENTIFIERS: Final = r"[0-9A-Za-z.-]+"
_VERSION: Final = re.compile(
    rf"(?P<numbers>[0-9]+(?:\.[0-9]+){{0,2}})(?:-(?P<prerelease>{_IDENTIFIERS}))?(?:\+(?P<metadata>{_IDENTIFIERS}))?"
)
_HINT: Final = "use a version such as 1.2.3 or 1.2.3-beta.1"


class Version(Struct, frozen=True, cache_hash=True):
    """An exact version. Ordering ignores build metadata, so `a <= b <= a` does not imply `a == b`."""

    major: int
    minor: int
    patch: int
    prerelease: str = ""
    metadata: str = ""

    @classmethod
    def parse(cls, text: str) -> Self:
        """Read one to three numbers with optional `-PRERELEASE` and `+METADATA`; missing numbers are 0.

        Raises InvalidVersionError, also for numbers beyond 64 bits and for more than MAX_LENGTH characters.
        """
        if len(text) > MAX_LENGTH:
            raise InvalidVersionError(
                f"the version is too long ({len(text)} characters, the limit is {MAX_LENGTH})", hint=_HINT
            )
        match = _VERSION.fullmatch(text)
        if match is None:
            raise InvalidVersionError(f"“{text}” is not a valid version", hint=_HINT)
        numbers = [parse_number(number) for number in match["numbers"].split(".")]
        major, minor, patch = (*numbers, 0, 0)[:3]
        return cls(major, minor, patch, match["prerelease"] or "", match["metadata"] or "")

    @property
    def unspecified(self) -> bool:
        """Whether this is the sentinel `0.0.0`, which matches no constraint and cannot be installed."""
        return self == _UNSPECIFIED

    @property
    def order_key(self) -> tuple[object, ...]:
        """Sorts by number, then pre-releases before the release, then by pre-release identifiers."""
        return (self.major, self.minor, self.patch, *_get_prerelease_key(self.prerelease))

    def __lt__(self, other: Version) -> bool:
        return self.order_key < other.order_key

    def __le__(self, other: Version) -> bool:
        return self.order_key <= other.order_key

    def __gt__(self, other: Version) -> bool:
        return self.order_key > other.order_key

    def __ge__(self, other: Version) -> bool:
        return self.order_key >= other.order_key

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}.{self.patch}{self.suffix}"

    @property
    def suffix(self) -> str:
        pre = f"-{self.prerelease}" if self.prerelease else ""
        return f"{pre}+{self.metadata}" if self.metadata else pre


_UNSPECIFIED: Final = Version(0, 0, 0)


def parse_number(digits: str) -> int:
    """Parse a version component. Raises InvalidVersionError if it does not fit in 64 bits."""
    significant = digits.lstrip("0")
    if len(significant) > _MAX_DIGITS or int(significant or "0") > MAX_NUMBER:
        raise InvalidVersionError(
            f"the version number {digits[:_MAX_DIGITS]}… exceeds the maximum of {MAX_NUMBER}",
            hint="use a version number that fits in 64 bits, as Terraform and OpenTofu require",
        )
    return int(significant or "0")


def _get_prerelease_key(prerelease: str) -> tuple[int, tuple[tuple[bool, bool, int, str], ...]]:
    """Return the sort key of a pre-release. A release sorts after all its pre-releases.

    Unlike SemVer, Terraform and OpenTofu check at each identifier whether another follows, and the version that ends
    first is lower. Numeric identifiers sort before others and compare by length, then as text.
    """
    if not prerelease:
        return (1, ())
    parts = prerelease.split(".")
    last = len(parts) - 1
    return (0, tuple(_get_identifier_key(part, has_next=index != last) for index, part in enumerate(parts)))


def _get_identifier_key(part: str, *, has_next: bool) -> tuple[bool, bool, int, str]:
    numeric = all(char in "0123456789" for char in part)
    return (has_next, not numeric, len(part) if numeric else 0, part)
