"""Keep `resolve` from choosing a release that has a new signer."""

from collections.abc import Iterator

from lockwarden.core.review.changes.kinds import Change, ChangeKind
from lockwarden.core.review.changes.precedents import Precedents
from lockwarden.core.review.checks.accepted_signers import judge_signer
from lockwarden.core.review.gate.hints import suggest_merging_new_signer
from lockwarden.core.review.gate.model import Merge, Refusal, RefusalKind
from lockwarden.core.values import Severity


def check_chosen_signer(merge: Merge) -> Iterator[Refusal]:
    """The rule is the same for both sides, because a rebase swaps them."""
    # 1. The user or the configuration has chosen the version.
    if not merge.is_version_open:
        return

    # 2. A long-lived branch has taken the release, so its signer has been reviewed.
    if merge.is_reviewed:
        return

    # 3. Otherwise only a pin or an `ignore` block of the merged policy accepts another signer.
    for change in _compare_with_discarded(merge):
        if change.kind is ChangeKind.NEW_SIGNER and change.severity is Severity.ERROR:
            yield Refusal(change.message, suggest_merging_new_signer(merge), RefusalKind.SIGNER)
        # A failed request must not hide a new signer.
        if change.kind is ChangeKind.SIGNER_UNCHECKED:
            hint = suggest_merging_new_signer(merge, "try again when the registry is available")
            yield Refusal(change.message, hint, RefusalKind.INCOMPLETE)


def _compare_with_discarded(merge: Merge) -> Iterator[Change]:
    assert merge.selected.audit is not None  # noqa: S101 - `resolve` audits each side before it proposes an entry
    rules = merge.rules
    selected = rules.apply_policy_to(merge.selected.audit).before_policy
    if rules.side_rules is not None:
        rules = rules.with_rules(rules.side_rules.after)
    for side in merge.sides:
        if side.entry.version != merge.entry.version:
            precedents = Precedents(own=side.entry, audits=tuple(filter(None, (side.audit,))))
            yield from filter(None, (judge_signer(selected, precedents, rules),))
