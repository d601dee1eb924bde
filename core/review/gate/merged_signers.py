"""Keep `resolve` from choosing a release that has a new signer."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.core.review.changes.kinds import Change, ChangeKind
from lockwarden.core.review.changes.precedents import Precedents
from lockwarden.core.review.checks.accepted_signers import judge_signer
from lockwarden.core.review.gate.hints import suggest_merging_new_signer
from lockwarden.core.review.gate.model import Merge, Refusal, RefusalKind
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.values import Severity


def check_chosen_signer(merge: Merge) -> Iterator[Refusal]:
    """The rule is the same for both sides, because a rebase swaps them."""
    # The user or the configuration has chosen the version.
    if not merge.is_version_open:
        return

    discarded = (side for side in merge.sides if side.entry.version != merge.entry.version)
    for kind, message in find_signer_doubts(merge.selected, discarded, merge.rules, merge.accepted):
        cure = "try again when the registry is available" if kind is RefusalKind.INCOMPLETE else ""
        yield Refusal(message, suggest_merging_new_signer(merge, cure), kind)


def find_signer_doubts(
    selected: ProviderReview, discarded: Iterable[ProviderReview], rules: ReviewContext, accepted: Precedents
) -> Iterator[tuple[RefusalKind, str]]:
    """Judge the selected release as `check` would if it replaced each discarded one, under the merged policy."""
    assert selected.audit is not None  # noqa: S101 - `resolve` audits each side before it proposes an entry
    new = rules.apply_policy_to(selected.audit).before_policy
    if rules.side_rules is not None:
        rules = rules.with_rules(rules.side_rules.after)

    def judge(side: ProviderReview, further: Precedents) -> Change | None:
        audits = tuple(filter(None, (side.audit, *further.audits)))
        return judge_signer(new, replace(further, own=side.entry, audits=audits), rules)

    for side in discarded:
        # 1. The discarded release alone decides whether there is a doubt.
        change = judge(side, Precedents())
        if change is None or not (_is_rejection(change) or change.kind is ChangeKind.SIGNER_UNCHECKED):
            continue

        # 2. Only a release that vouches for the signer lifts it. A failed request does not, even behind a mirror.
        change = judge(side, accepted)
        if change is not None and _is_rejection(change):
            yield RefusalKind.SIGNER, change.message
        if change is not None and change.kind in {ChangeKind.SIGNER_UNCHECKED, ChangeKind.SIGNER_UNKNOWN}:
            yield RefusalKind.INCOMPLETE, change.message


def _is_rejection(change: Change) -> bool:
    return change.kind is ChangeKind.NEW_SIGNER and change.severity is Severity.ERROR
