"""Result types for predicting whether a locked package installs and runs."""

from typing import assert_never

from msgspec import Struct

from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.text.labels import LabelledEnum


class CoverageOutcome(LabelledEnum):
    """The predicted result of `init`. Only inspected packages are reported as accepted."""

    ACCEPTED = "accepted", "accepted"
    """A locked hash matches the package, or a cached package with the digest that the source advertises."""
    REFUSED = "refused", "rejected"
    """No locked hash matches, or the client rejects the package regardless of the lock file."""
    ACCEPTS_ANYTHING = "accepts anything", "accepts anything"
    """The client installs the package without checking its hash."""
    PASSED_OVER = "passed over", "skipped"
    """The client skips this cache and uses its sources."""
    UNKNOWN = "unknown", "unknown"
    """The source responded, but the package was not fully inspected."""
    NOT_THERE = "not there", "not found"
    """The source does not have the version, or not for the platform."""
    NO_ANSWER = "no answer", "unavailable"
    """The query or the download failed."""
    NOT_ASKED = "not asked", "not queried"


class Installability(LabelledEnum):
    """The practical effect of an outcome, worst first."""

    FAILS = "fails", "fails"
    """`init` or the commands after it fail."""
    ANYTHING = "takes any package", "accepts any package"
    """`init` succeeds with any package that the source serves."""
    NEEDS_WRITING = "has to add an h1", "missing h1"
    """`init` succeeds, but later commands fail unless it can add an `h1` to the lock file."""
    OPEN = "not known", "unknown"
    WORKS = "works", "works"
    UNUSED = "not used", "not used"
    """A cache that the client skips. Harmless."""


class Coverage(Struct, frozen=True, kw_only=True):
    """The prediction for one lock file entry, platform and source.

    Assumes a first install, from this source alone, of a version that the configuration allows. `-lockfile=readonly`
    does not affect `outcome`; `reason` mentions when it would fail because the provider set changes. Coverage does not
    prove who built the package.
    """

    platform: Platform
    source: str
    """The source's id."""
    outcome: CoverageOutcome
    runtime: CoverageOutcome | None = None
    """The result of `plan`, `apply` and similar commands if the lock file is not updated: ACCEPTED, REFUSED or
    ACCEPTS_ANYTHING.

    None if unknown or nothing is installed.
    """
    expected: CoverageOutcome | None = None
    """For an unknown outcome, the result if the source serves the package it advertises."""
    completing_h1: Hash | None = None
    """The `h1` that `init` adds to a writable lock file. None if already locked, unknown or not installed."""
    reason: str
    """Shown next to the platform and source. Has no final full stop."""
    hint: str = ""

    @property
    def installability(self) -> Installability:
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
    def json_value(self) -> str:
        """The outcome as the JSON report names it. These values must not change."""
        return "accepted at install only" if self._fails_after_install else self.outcome.value

    @property
    def label(self) -> str:
        return "install only" if self._fails_after_install else self.outcome.label

    @property
    def _fails_after_install(self) -> bool:
        return self.outcome is CoverageOutcome.ACCEPTED and self.runtime is CoverageOutcome.REFUSED
