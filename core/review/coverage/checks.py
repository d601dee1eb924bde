"""The hash checks that Terraform and OpenTofu perform at install time and run time.

Follows OpenTofu's `internal/providercache`. Clients check a hash's scheme but not its format. An entry with only a
malformed `zh` therefore rejects every archive, while one with only unknown schemes accepts all of them.
"""

from collections.abc import Iterable
from enum import Enum, auto
from typing import Final, Self, assert_never

from msgspec import Struct

from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Hash
from lockwarden.core.values.hashes import H1, PREFERRED_SCHEMES, ZH

NO_HASHES: Final[frozenset[Hash]] = frozenset()


class PackageShape(Enum):
    """The format of a package, which determines the hashes that a client compares."""

    ARCHIVE = auto()
    """A downloaded or local zip file. Matches by `zh` or the archive's `h1`."""
    DIRECTORY = auto()
    """An unpacked package. Matches by `h1`."""
    BLOB = auto()
    """A zip file in an OCI registry. Its digest is matched as a `zh` before download."""

    @property
    def schemes(self) -> frozenset[str]:
        """The schemes that can match."""
        match self:
            case PackageShape.ARCHIVE:
                return PREFERRED_SCHEMES
            case PackageShape.DIRECTORY:
                return frozenset({H1})
            case PackageShape.BLOB:
                return frozenset({ZH})
            case _:
                assert_never(self)


class HashCheck(Enum):
    """The result of comparing a package with the locked hashes."""

    PASSES = auto()
    FAILS = auto()
    SKIPPED = auto()
    """The package is accepted without comparison."""
    UNKNOWN = auto()
    """The result depends on package hashes that are not known."""


class AllowedHashes(Struct, frozen=True):
    """The locked hashes that a client checks packages against. If there are none, it skips the check."""

    hashes: frozenset[Hash]
    """Every `h1` and `zh`, including malformed ones."""

    @classmethod
    def from_entry(cls, entry: LockedProvider) -> Self:
        return cls(frozenset(hash_ for hash_ in entry.hash_set if hash_.scheme in PREFERRED_SCHEMES))

    def filter_usable(self, schemes: frozenset[str] = PREFERRED_SCHEMES) -> frozenset[Hash]:
        """Return the well-formed hashes of the given schemes."""
        return frozenset(hash_ for hash_ in self.hashes if hash_.scheme in schemes and hash_.usable)

    def check_install(self, shape: PackageShape, known: frozenset[Hash]) -> HashCheck:
        """Predict the check in `init`. For each scheme, `known` must have all of the package's hashes or none."""
        if not self.hashes:
            return HashCheck.SKIPPED
        if shape is PackageShape.DIRECTORY and not any(hash_.scheme == H1 for hash_ in self.hashes):
            return HashCheck.SKIPPED
        return _combine_checks(self._compare(scheme, known) for scheme in shape.schemes)

    def check_runtime(self, h1: frozenset[Hash]) -> HashCheck:
        """Predict the check in `plan` and other commands, which only compare the installed directory's `h1`."""
        return self._compare(H1, h1) if self.hashes else HashCheck.SKIPPED

    def _compare(self, scheme: str, known: frozenset[Hash]) -> HashCheck:
        actual = frozenset(hash_ for hash_ in known if hash_.scheme == scheme)
        if actual & self.hashes:
            return HashCheck.PASSES
        return HashCheck.FAILS if actual or not self.filter_usable(frozenset({scheme})) else HashCheck.UNKNOWN


def _combine_checks(checks: Iterable[HashCheck]) -> HashCheck:
    results = frozenset(checks)
    return next((check for check in (HashCheck.PASSES, HashCheck.UNKNOWN) if check in results), HashCheck.FAILS)
