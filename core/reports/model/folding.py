"""Fold the findings of one fault into the worst of them. `problem_faults.FAULTS` says which belong together.

Only reports for people fold. Exit codes, `--verbose` and the formats for programs use every finding.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.reports.model.release_mismatches import describe_mismatches
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.hints.planner import POLICY_HASH_CODES, plan_missing_hashes
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.hints import merge_platforms, suggests
from lockwarden.core.values.problem_faults import FAULTS, MISSING_HASHES, RELEASE_MISMATCH, Fault


class _Summary(NamedTuple):
    message: str
    hint: str
    notes: tuple[str, ...] = ()


class Fold(NamedTuple):
    fault: Fault
    worst: Finding
    members: tuple[Finding, ...]
    """All findings of the fault, with the causes first."""

    def summarize(self, provider: ProviderReview | None, context: ReviewContext) -> Finding:
        """Return the finding that stands for all members."""
        if self.fault is MISSING_HASHES and provider is not None:
            summary = _summarize_missing_hashes(self, provider, context)
        elif self.fault is RELEASE_MISMATCH and provider is not None:
            summary = self._summarize_mismatches(provider)
        else:
            summary = self._summarize_cause()
        return replace(self.worst, message=summary.message, hint=summary.hint, effects=summary.notes)

    def _summarize_mismatches(self, provider: ProviderReview) -> _Summary:
        causes = [member for member in self.members if member.code in self.fault.causes]
        if len(causes) == 1 or provider.audit is None:
            return self._summarize_cause()
        message, notes = describe_mismatches(causes, provider.audit)
        notes += _describe_failing_platforms(self.members)
        return _Summary(message, causes[0].hint, (*notes, "`-v` shows the values that differ"))

    def _summarize_cause(self) -> _Summary:
        cause = self.members[0]
        hint = cause.hint
        if self.fault.remedies:
            hint = merge_platforms([member.hint for member in self.members if member.code is cause.code])

        # An error is never left out. Of the warnings, only a failing `init` adds something to the cause.
        others = [member for member in self.members if member is not self.worst]
        failing = [member for member in others if member.code is ProblemCode.INSTALL_FAILS]
        errors = (member for member in others if member.severity is Severity.ERROR or member is cause)
        notes = [member.message for member in errors if member not in failing]
        if self.fault.shows_effects:
            notes += [f"{member.message} [{member.code}]" for member in others if member is not cause]
        if failing:
            notes += _describe_failing_platforms(self.members)
        return _Summary(self.worst.message, hint, tuple(notes))


def find_folds(findings: Iterable[Finding]) -> Iterator[Fold]:
    """Group the findings of one entry, or those of one file that belong to no entry."""
    remaining = [finding for finding in findings if finding.ignored_by is None]
    for fault in FAULTS:
        causes = [finding for finding in remaining if _is_cause(finding, fault)]
        effects = [finding for finding in remaining if _is_effect(finding, fault)]
        if fault.needs_same_plan:
            causes = [cause for cause in causes if any(_has_same_plan(effect, cause) for effect in effects)]
        if not causes:
            continue
        if fault.remedies or fault.has_many_causes:
            causes.sort(key=lambda finding: list(fault.causes).index(finding.code))
        else:
            del causes[1:]  # Two rules or two sources can object for different reasons.
        if fault.needs_same_plan:
            effects = [effect for effect in effects if _has_same_plan(effect, causes[0])]
        # What decides the exit code must not disappear behind a warning that does not. Hashes are still counted.
        if not any(map(_decides_exit_code, causes)):
            effects = [effect for effect in effects if effect.all_reasons or not effect.is_incomplete]
        members = (*causes, *effects)
        if len(members) > 1 or fault is MISSING_HASHES:
            worst = min(members, key=lambda finding: list(Severity).index(finding.severity))
            yield Fold(fault, worst, members)
        taken = set(map(id, members))
        remaining = [finding for finding in remaining if id(finding) not in taken]


def _has_same_plan(effect: Finding, cause: Finding) -> bool:
    # The hint for a hash is one of its reasons.
    plans = (effect.hint, *(reason.text for reason in effect.all_reasons))
    return bool(cause.hint) and cause.hint in plans


def _decides_exit_code(finding: Finding) -> bool:
    return finding.severity is Severity.ERROR or finding.is_incomplete


def _is_effect(finding: Finding, fault: Fault) -> bool:
    has_other_cause = finding.severity is Severity.ERROR and finding.code in fault.separate_errors
    may_be_planted = fault.needs_observation and _is_unobserved_hash(finding)
    return finding.code in fault.effects and not has_other_cause and not may_be_planted


def _is_unobserved_hash(finding: Finding) -> bool:
    kinds = {reason.kind for reason in finding.all_reasons}
    return bool(kinds) and ReasonKind.OBSERVATION not in kinds


def _is_cause(finding: Finding, fault: Fault) -> bool:
    if finding.code not in fault.causes or finding.severity is Severity.NOTE:
        return False
    return not fault.remedies or suggests(finding.hint, *fault.remedies)


def _list_subjects(findings: Iterable[Finding], code: ProblemCode) -> list[str]:
    return list(dict.fromkeys(finding.topic for finding in findings if finding.code is code))


def _describe_failing_platforms(findings: Iterable[Finding]) -> Iterator[str]:
    if platforms := _list_subjects(findings, ProblemCode.INSTALL_FAILS):
        yield f"`init` fails on {', '.join(platforms)}"


def _summarize_missing_hashes(fold: Fold, provider: ProviderReview, context: ReviewContext) -> _Summary:
    worst, members = fold.worst, fold.members
    hint = plan_missing_hashes([worst.hint, *(member.hint for member in members)], worst.code, provider, context)
    if worst.code not in POLICY_HASH_CODES or len(members) == 1:
        return _Summary(worst.message, hint, tuple(member.message for member in members if member is not worst))

    message = "the entry lacks hashes that the policy requires"
    if {ChangeKind.UPGRADE, ChangeKind.PROTECTION_REMOVED} <= {change.kind for change in provider.changes}:
        message = "the upgrade dropped hashes that the policy requires"
    return _Summary(message, hint, tuple(_describe_missing_hashes(members)))


def _describe_missing_hashes(members: Sequence[Finding]) -> Iterator[str]:
    """Name each gap once: platforms without a hash, then whole schemes, then single hashes."""
    failing = _list_subjects(members, ProblemCode.INSTALL_FAILS)
    schemes = _list_subjects(members, ProblemCode.SCHEME_REQUIRED)
    if failing:
        yield f"no locked hash matches the package for {', '.join(failing)}, so `init` fails there"
    for member in members:
        scheme, _, platform = member.topic.partition(":")
        is_implied = bool(schemes) and (scheme in schemes or platform in failing)
        if member.severity is not Severity.ERROR or member.code is ProblemCode.INSTALL_FAILS:
            continue
        if member.code is not ProblemCode.PLATFORM_REQUIRED or not is_implied:
            yield member.message
