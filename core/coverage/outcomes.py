"""What is said of one platform and one source: would a client install the locked package from there, and run it."""

from __future__ import annotations

from typing import assert_never

from msgspec import Struct

from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.labels import LabelledEnum
from lockwarden.core.values.platforms import Platform


class CoverageOutcome(LabelledEnum):
    """How `init` ends with this entry. Only what was looked at is ever accepted."""

    ACCEPTED = "accepted", "accepted"
    """A locked hash matches the package, or the bytes with the one digest that the client takes from the source."""
    REFUSED = "refused", "refused"
    """No locked hash matches, or the client refuses the package whatever is locked."""
    ACCEPTS_ANYTHING = "accepts anything", "accepts anything"
    """The client installs the package and compares it with nothing."""
    PASSED_OVER = "passed over", "passed over"
    """A cache: the client takes nothing from there and asks its sources instead."""
    UNKNOWN = "unknown", "unknown"
    """The source answered, but the package was not looked at, or not all of it."""
    NOT_THERE = "not there", "not there"
    """The source does not have the version, or not for the platform."""
    NO_ANSWER = "no answer", "no answer"
    """The source, or the package, could not be had."""
    NOT_ASKED = "not asked", "not asked"


class Installability(LabelledEnum):
    """What an outcome comes to, the worst first."""

    FAILS = "fails", "fails"
    """`init` fails, or nothing can run after it."""
    ANYTHING = "takes any package", "takes any package"
    """`init` succeeds with whatever the source gives out."""
    NEEDS_WRITING = "has to add an h1", "has to add an h1"
    """`init` succeeds, but nothing can run unless it added an `h1` to the lock file."""
    OPEN = "not known", "not known"
    WORKS = "works", "works"
    UNUSED = "not used", "not used"
    """A cache that the client passes over, which harms nobody."""


class Coverage(Struct, frozen=True, kw_only=True):
    """One cell: an entry of the lock file, on a platform, from a source that is the only one to install from.

    It speaks of a first install into an empty folder, of a version that the configuration allows. `-lockfile=readonly`
    changes nothing about `outcome`: it neither adds nor takes away a check, and it fails by itself only where the set
    of providers changes, which `reason` tells. It says nothing of who made the package.
    """

    platform: Platform
    source: str
    """The source's id."""
    outcome: CoverageOutcome
    runtime: CoverageOutcome | None = None
    """What `plan`, `apply` and the like say of the installed package while the lock file stays as it is, which is so
    with `-lockfile=readonly`: ACCEPTED, REFUSED or ACCEPTS_ANYTHING. None where nothing is installed, or not known."""
    expected: CoverageOutcome | None = None
    """For an outcome that is open: the outcome if the source has the package and it is what the source promises."""
    completing_h1: Hash | None = None
    """The `h1` that an `init` which may write adds to the entry, so that the runs after it on that machine succeed.
    None where nothing is installed, where it is not known, or where it is locked already."""
    reason: str
    """One sentence without a full stop, to be read beside the platform and the source."""
    remedy: str = ""
    """What to do; empty where there is nothing to do."""

    @property
    def standing(self) -> Installability:
        """What the cell comes to, in one word."""
        match self.outcome:
            case CoverageOutcome.REFUSED | CoverageOutcome.NOT_THERE:
                return Installability.FAILS
            case CoverageOutcome.ACCEPTS_ANYTHING:
                return Installability.ANYTHING
            case CoverageOutcome.ACCEPTED if self.runtime is not CoverageOutcome.REFUSED:
                return Installability.WORKS
            case CoverageOutcome.ACCEPTED:
                return Installability.FAILS if self.completing_h1 is None else Installability.NEEDS_WRITING
            case CoverageOutcome.UNKNOWN | CoverageOutcome.NO_ANSWER | CoverageOutcome.NOT_ASKED:
                return Installability.OPEN
            case CoverageOutcome.PASSED_OVER:
                return Installability.UNUSED
            case _:
                assert_never(self.outcome)

    @property
    def word(self) -> str:
        """The outcome as the JSON report names it. These values must not change."""
        return "accepted at install only" if self._fails_after_install else self.outcome.value

    @property
    def label(self) -> str:
        """The outcome as display text."""
        return "accepted at install only" if self._fails_after_install else self.outcome.label

    @property
    def _fails_after_install(self) -> bool:
        return self.outcome is CoverageOutcome.ACCEPTED and self.runtime is CoverageOutcome.REFUSED
