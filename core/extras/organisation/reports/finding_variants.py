"""Decide which occurrences of a problem can be reported together, and what is true for all of them.

Repositories have their own policies, approvals and sources, so they can get different explanations for one problem.
"""

from collections.abc import Hashable, Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.reports.model.reason_lines import HintLine, format_reasons
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone

_DIFFERING_REASONS: Final = Reason(
    tone=Tone.NOTE,
    text="other notes or hints differ between these lock files. `lockwarden check -v` shows them for each one",
)
_APPROVAL_REASONS: Final = frozenset(
    {ReasonKind.APPROVED, ReasonKind.APPROVAL_SIGNED, ReasonKind.APPROVAL_OVERRULED, ReasonKind.APPROVAL_NOT_CURRENT}
)


def get_shared_message(finding: Finding) -> str:
    """Return the message without the details that tell apart the lock files of one problem."""
    return finding.short_message or finding.message


def identify_variant(finding: Finding) -> Hashable:
    """Return a value that is equal for the occurrences that need the same explanation and the same next step."""
    if not finding.all_reasons:
        return finding.severity, get_shared_message(finding), finding.lines

    # A planted hash stays one error, although its evidence and further hints depend on the rest of each repository.
    approvals = tuple(reason.text for reason in finding.all_reasons if reason.kind in _APPROVAL_REASONS)
    first_hint = next((reason.text for reason in finding.all_reasons if reason.tone is Tone.ADVICE), "")
    return finding.severity, finding.message, approvals, first_hint


def keep_common_notes(findings: Sequence[Finding]) -> Finding:
    """Return the first finding without the notes that any other lacks. Its message and its first hint stay."""
    first = findings[0]
    # Thousands of lock files can share one object.
    others = list({id(finding): finding for finding in findings if finding is not first}.values())
    if not others:
        return first
    if first.all_reasons:
        return _keep_common_reasons(first, others)
    return _keep_common_lines(first, others)


def _keep_common_lines(first: Finding, others: Sequence[Finding]) -> Finding:
    notes = [[line for line in finding.lines if not isinstance(line, HintLine)] for finding in (first, *others)]
    hints = [line for line in first.lines if isinstance(line, HintLine)]
    return replace(first, lines=(*_intersect(notes), *hints))


def _keep_common_reasons(first: Finding, others: Sequence[Finding]) -> Finding:
    indexes = [{_identify_reason(reason): reason for reason in finding.all_reasons} for finding in (first, *others)]

    hints = [reason for reason in first.all_reasons if reason.tone is Tone.ADVICE]
    essential = (*first.reasons[:1], *hints[:1])

    kept, deciding = [], []
    for reason in first.all_reasons:
        key = _identify_reason(reason)
        is_common = all(key in index for index in indexes)
        if not is_common and reason not in essential:
            continue
        evidence = _intersect(index[key].evidence for index in indexes if key in index)
        kept.append(replace(reason, evidence=evidence))
        if reason in first.reasons:
            deciding.append(kept[-1])

    # Unchecked hashes are only counted, and each has its own evidence.
    is_one_hash = all(finding.subject == first.subject for finding in others)
    if is_one_hash and any(index.keys() != indexes[0].keys() for index in indexes):
        kept.append(_DIFFERING_REASONS)

    # As in a single finding, `lines` repeats the reason in the message only to show its evidence.
    listed = (reason for reason in kept if reason.evidence or reason not in deciding[:1])
    return replace(first, reasons=tuple(deciding), all_reasons=tuple(kept), lines=tuple(format_reasons(listed)))


def _identify_reason(reason: Reason) -> Hashable:
    """The text of one failure can name another request for each release."""
    if reason.cause is None:
        return reason.text
    return reason.kind, reason.source, reason.platform, reason.cause


def _intersect(collections: Iterable[Iterable[str]]) -> tuple[str, ...]:
    """Return the texts that every collection has, in the order of the first."""
    first, *others = collections
    common = set(first).intersection(*others)
    return tuple(text for text in first if text in common)
