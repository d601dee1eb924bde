"""Fold the findings of one fault into the worst of them. `problem_faults.FAULTS` says which belong together.

Only reports for people fold. Exit codes, `--verbose` and the formats for programs use every finding.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.policy.model import Policy
from lockwarden.core.reports.model.advice import list_named_platforms, merge_hints
from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.hints import suggest_fix, suggests
from lockwarden.core.values.problem_faults import FAULTS, MISSING_HASHES, Fault

_POLICY_CODES: Final = frozenset({ProblemCode.PLATFORM_REQUIRED, ProblemCode.SCHEME_REQUIRED})


class Fold(NamedTuple):
    fault: Fault
    worst: Finding
    members: tuple[Finding, ...]
    """All findings of the fault, with the causes first."""

    def summarize(self, provider: ProviderReview | None, policy: Policy) -> Finding:
        """Return the finding that is shown. `policy` is the working tree's, which `fix` would apply."""
        if self.fault is MISSING_HASHES and provider is not None:
            summary = _summarize_missing_hashes(self, provider, policy)
            if provider.is_fix_refused:  # Only the refusal knows the next step.
                return replace(summary, hint="")
            return summary
        cause = self.members[0]
        hint = cause.hint
        if self.fault.remedies:
            hint = merge_hints(member.hint for member in self.members if member.code is cause.code)

        # An error is never left out. Of the warnings, only a failing `init` adds something to the cause.
        others = [member for member in self.members if member is not self.worst]
        failing = [member for member in others if member.code is ProblemCode.INSTALL_FAILS]
        errors = (member for member in others if member.severity is Severity.ERROR or member is cause)
        notes = [member.message for member in errors if member not in failing]
        if failing:
            notes.append(f"`init` fails on {', '.join(_list_subjects(self.members, ProblemCode.INSTALL_FAILS))}")
        return replace(self.worst, hint=hint, effects=tuple(notes))


def find_folds(findings: Iterable[Finding]) -> Iterator[Fold]:
    """Group the findings of one entry, or those of one file that belong to no entry."""
    remaining = [finding for finding in findings if finding.ignored_by is None]
    for fault in FAULTS:
        causes = [finding for finding in remaining if _is_cause(finding, fault)]
        if not causes:
            continue
        if fault.remedies:
            causes.sort(key=lambda finding: list(fault.causes).index(finding.code))
        else:
            del causes[1:]  # Two rules or two sources can object for different reasons.
        members = (*causes, *(finding for finding in remaining if finding.code in fault.effects))
        if len(members) > 1 or fault is MISSING_HASHES:
            worst = min(members, key=lambda finding: list(Severity).index(finding.severity))
            yield Fold(fault, worst, members)
        taken = set(map(id, members))
        remaining = [finding for finding in remaining if id(finding) not in taken]


def _is_cause(finding: Finding, fault: Fault) -> bool:
    if finding.code not in fault.causes or finding.severity is Severity.NOTE:
        return False
    return not fault.remedies or suggests(finding.hint, *fault.remedies)


def _list_subjects(findings: Iterable[Finding], code: ProblemCode) -> list[str]:
    return list(dict.fromkeys(finding.topic for finding in findings if finding.code is code))


def _summarize_missing_hashes(fold: Fold, provider: ProviderReview, policy: Policy) -> Finding:
    worst, members = fold.worst, fold.members
    hints = [worst.hint, *(member.hint for member in members)]
    # A branch that is behind its base may lack the rule, so that `fix` would not apply it.
    if worst.code not in _POLICY_CODES or not policy.requirements_for(provider.address):
        notes = (member.message for member in members if member is not worst)
        return replace(worst, hint=merge_hints(hints), effects=tuple(notes))

    # `fix` adds what the policy requires by itself, and also repairs the run's other findings.
    required = {str(platform) for rule in policy.requirements_for(provider.address) for platform in rule.platforms}
    options = (f"--platform {name}" for name in list_named_platforms(hints) if name not in required)
    hint = suggest_fix("add the missing hashes", " ".join(options))
    if len(members) == 1:
        return replace(worst, hint=hint)

    changes = {change.kind for change in provider.changes}
    if {ChangeKind.UPGRADE, ChangeKind.PROTECTION_REMOVED} <= changes:
        message = "the upgrade dropped hashes that the policy requires"
    else:
        message = "the entry lacks hashes that the policy requires"
    return replace(worst, message=message, hint=hint, effects=tuple(_describe_missing_hashes(members)))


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
