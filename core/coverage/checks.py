"""The hash checks that Terraform and OpenTofu perform at install time and run time.

Follows OpenTofu's `internal/providercache`. Clients check a hash's scheme but not its format. An entry with only a
malformed `zh` therefore rejects every archive, while one with only unknown schemes accepts all of them.
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum, auto
from typing import Final, Self, assert_never

from msgspec import Struct

from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.values.hashes import H1, PREFERRED_SCHEMES, ZH, Hash

NOTHING_KNOWN: Final[frozenset[Hash]] = frozenset()


class Shape(Enum):
    """The format of a package, which determines the hashes that a client compares."""

    ARCHIVE = auto()
    """A downloaded or local zip file. Matches by `zh` or the archive's `h1`."""
    FOLDER = auto()
    """An unpacked package. Matches by `h1`."""
    BLOB = auto()
    """A zip file in an OCI registry. Its digest is matched as a `zh` before download."""

    @property
    def compared(self) -> frozenset[str]:
        """The schemes that can match."""
        match self:
            case Shape.ARCHIVE:
                return PREFERRED_SCHEMES
            case Shape.FOLDER:
                return frozenset({H1})
            case Shape.BLOB:
                return frozenset({ZH})
            case _:
                assert_never(self)


class Check(Enum):
    """The result of comparing a package with the locked hashes."""

    PASSES = auto()
    FAILS = auto()
    COMPARES_NOTHING = auto()
    """The package is accepted without comparison."""
    OPEN = auto()
    """The result depends on package hashes that are not known."""


class Allowed(Struct, frozen=True):
    """The locked hashes that a client checks packages against. If there are none, it skips the check."""

    hashes: frozenset[Hash]
    """Every `h1` and `zh`, including malformed ones."""

    @classmethod
    def of(cls, entry: LockedProvider) -> Self:
        return cls(frozenset(hash_ for hash_ in entry.hash_set if hash_.scheme in PREFERRED_SCHEMES))

    def usable(self, schemes: frozenset[str] = PREFERRED_SCHEMES) -> frozenset[Hash]:
        """Return the well-formed hashes of the given schemes."""
        return frozenset(hash_ for hash_ in self.hashes if hash_.scheme in schemes and hash_.usable)

    def at_install(self, shape: Shape, known: frozenset[Hash]) -> Check:
        """Predict the check in `init`. For each scheme, `known` must have all of the package's hashes or none."""
        if not self.hashes:
            return Check.COMPARES_NOTHING
        if shape is Shape.FOLDER and not any(hash_.scheme == H1 for hash_ in self.hashes):
            return Check.COMPARES_NOTHING
        return _any_passes(self._compare(scheme, known) for scheme in shape.compared)

    def at_run(self, h1: frozenset[Hash]) -> Check:
        """Predict the check in `plan` and other commands, which only compare the installed directory's `h1`."""
        return self._compare(H1, h1) if self.hashes else Check.COMPARES_NOTHING

    def _compare(self, scheme: str, known: frozenset[Hash]) -> Check:
        actual = frozenset(hash_ for hash_ in known if hash_.scheme == scheme)
        if actual & self.hashes:
            return Check.PASSES
        return Check.FAILS if actual or not self.usable(frozenset({scheme})) else Check.OPEN


def _any_passes(checks: Iterable[Check]) -> Check:
    results = frozenset(checks)
    return next((check for check in (Check.PASSES, Check.OPEN) if check in results), Check.FAILS)
