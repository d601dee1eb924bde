"""The comparison of a change's old and new rules. It never affects the exit code of the change's own check."""

from collections.abc import Iterator
from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.trust.approvals.model import Approval, Approvals, normalize_approval
from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.trust.policy.model import Rule
from lockwarden.core.values import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import summarize_names

_MAX_HASHES: Final = 4


class RuleEdit(Struct, frozen=True, kw_only=True):
    """A policy or approvals file, compared with the one that applied to the same roots at the base."""

    is_policy: bool
    path: str
    """The new file, or the old one if there is no new one. Relative to the current directory."""
    old_path: str
    """Empty if no file applied at the base."""
    is_removed: bool = False
    is_left: bool = False
    """Whether the file still exists, but roots have moved away from it to where there is no policy."""
    warnings: tuple[Problem, ...] = ()
    """The mistakes that the edit adds to a policy."""
    new_bans: frozenset[str] = frozenset()
    """The locations of the `deny` blocks that deny more than before."""
    changes: tuple[RuleChange, ...] = ()
    old_error: str = ""
    """Why the old file could not be read. There are then no `changes`."""
    has_effect: bool = True
    """False if the edit touches only comments or the layout."""
    lock_files: frozenset[str] = frozenset()
    """The lock files that it governs."""


class Effect(StrEnum):
    """The effect of the new rules on a root."""

    WILL_FAIL = "will-fail"
    WILL_BE_INCOMPLETE = "will-be-incomplete"
    UNKNOWN = "unknown"
    WILL_PASS = "will-pass"
    STILL_FAILS = "still-fails"
    STILL_PASSES = "still-passes"


class RootOutcome(Struct, frozen=True, kw_only=True):
    """The results of checking one root without a base, under the old and the new rules."""

    path: str
    """The lock file, which may be missing."""
    before: ExitCode
    after: ExitCode | None
    """None if the new policy adds a source that the change's own check must not query."""
    reasons: tuple[str, ...] = ()
    """Why the root does not pass under the new rules."""
    is_newly_rejected: bool = False
    """Whether a ban or a key pin rejects one of its providers only under the new rules."""
    left_to_ci: frozenset[Hash] = frozenset()
    """The hashes that a Git hook has not checked under the new rules."""

    @property
    def is_known(self) -> bool:
        return self.effect is not Effect.UNKNOWN

    @property
    def effect(self) -> Effect:
        if self.after is None:
            return Effect.UNKNOWN
        if self.after is ExitCode.INCOMPLETE:
            # If both checks are incomplete, the cause is probably an outage and not the edit.
            if self.before is ExitCode.INCOMPLETE:
                return Effect.UNKNOWN
            return Effect.WILL_BE_INCOMPLETE
        if self.after is ExitCode.OK:
            if self.before is ExitCode.OK:
                return Effect.STILL_PASSES
            return Effect.WILL_PASS
        if self.before in (ExitCode.FINDINGS, ExitCode.UNUSABLE_INPUT):
            return Effect.STILL_FAILS
        return Effect.WILL_FAIL


class MissedBan(Struct, frozen=True, kw_only=True):
    """A new ban that cannot be applied to some roots."""

    problem: Problem
    """The warning that each of those roots will get."""
    policy_path: str
    lock_files: tuple[str, ...]
    root_names: str
    """The roots of those lock files, as the report lists them."""


class RuleComparison(Struct, frozen=True, kw_only=True):
    base: str
    edits: tuple[RuleEdit, ...]
    """Never empty."""
    outcomes: tuple[RootOutcome, ...] = ()
    """One for each governed root. Empty until they have been checked, and if no edit has an effect."""
    missed_bans: tuple[MissedBan, ...] = ()
    is_merged: bool = False
    """Whether a merged commit has every edited file as it is now, so that the edits are not the author's."""

    @property
    def has_effect(self) -> bool:
        return any(edit.has_effect for edit in self.edits)


def compare_approvals(old: Approvals, new: Approvals) -> Iterator[RuleChange]:
    """List the added and removed approvals. An edited one counts as both."""
    old_records = {normalize_approval(record) for record in old.records}
    new_records = {normalize_approval(record) for record in new.records}
    for record in new.records:
        if normalize_approval(record) not in old_records:
            hashes = summarize_names(sorted(hash_.text for hash_ in record.hashes), _MAX_HASHES)
            yield RuleChange(
                text=f"{_name_release(record)}: {record.by} approves {hashes} until {record.expires_on}: "
                f"{record.reason}",
                is_new_approval=not _is_renewal(record, old),
                hint="confirm each new approval with its author",
                new_rule=Rule(record.path, record.line),
            )
    for record in old.records:
        if normalize_approval(record) not in new_records:
            text = f"{_name_release(record)}: the approval by {record.by} is removed"
            yield RuleChange(text=text, old_rule=Rule(record.path, record.line))


def _is_renewal(record: Approval, old: Approvals) -> bool:
    """Return whether the old file has approved each hash for the same release and platform, even if that expired."""
    approved: set[Hash] = set()
    for earlier in old.records:
        is_same_release = (earlier.address, earlier.version) == (record.address, record.version)
        if is_same_release and earlier.platform in {None, record.platform}:
            approved |= earlier.hashes
    return record.hashes <= approved


def _name_release(record: Approval) -> str:
    return f"{record.address} {record.version}"
