"""Combine the rules that were loaded from each side of a merge or a push."""

from collections.abc import Sequence

from msgspec.structs import replace

from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.side_rules import SideRules
from lockwarden.core.trust.policy.model import Policy, Rule, SavedSources


def combine_sides(
    before: ReviewContext, merged: Sequence[ReviewContext], change: Comparison, default_branch: BaseSide | None
) -> ReviewContext:
    """Return the context of the side whose rules are closest to the working tree's, with the rules of all sides.

    That side chooses the sources, so a mirror counts once it is merged, but not if the change adds it itself.
    """
    contexts = sorted((before, *merged), key=_measure_distance)
    closest = contexts[0]
    proposed = closest.proposed_rules or closest.rules
    policy = closest.rules.editable_policy
    # The change's own sources are not queried, so the requirements that come with them cannot be checked.
    if _list_sources(policy) != _list_sources(closest.policy):
        policy = replace(closest.policy, denials=policy.denials)
    after = replace(closest.rules, policy=policy, approvals=proposed.approvals)
    side_rules = SideRules(
        before=before.rules,
        sides=tuple(context.rules for context in contexts),
        after=after.without_revoked_approvals(),
        change=change,
        default_branch=default_branch,
    )
    # A side whose rules are unreadable must not accept everything.
    unreadable = [problem for context in contexts for problem in context.problems if problem.code.is_incomplete]
    problems = tuple(dict.fromkeys((*closest.problems, *unreadable)))
    return replace(closest, side_rules=side_rules, problems=problems)


def _measure_distance(context: ReviewContext) -> tuple[bool, bool, bool]:
    rules = context.rules
    return (
        _list_sources(rules.policy) != _list_sources(rules.editable_policy),
        rules.policy.rules != rules.editable_policy.rules,
        context.proposed_rules is not None,
    )


def _list_sources(policy: Policy) -> list[SavedSources]:
    return [replace(block, rule=Rule("", 0)) for block in policy.sources]
