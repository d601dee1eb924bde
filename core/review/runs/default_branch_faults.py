"""Recognize a fault that a merge or a push only inherits from the remote's default branch.

A release can be withdrawn, replaced or banned after that branch has locked it. The author of another branch did not
cause this, and CI passes their pull request. The hooks therefore only warn.
"""

from msgspec.structs import replace

from lockwarden.core.review.changes.model import SideRole
from lockwarden.core.review.evaluation.entry import evaluate_entry
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.hashes import ZH


def is_fault_of_default_branch(provider: ProviderReview, review: Review, context: ReviewContext) -> bool:
    """`provider` is the result under `context`. `review` supplies the client and the platforms."""
    rules, entry = context.side_rules, provider.entry
    if rules is None or rules.default_branch is None or provider.is_pending or provider.exit_code is ExitCode.OK:
        return False

    # 1. CI skips the entry only if the default branch has it at the same path.
    if not rules.default_branch.has(entry) or rules.default_branch.is_relocated:
        return False

    # 2. The entry must come with a merged commit, and the author must not have given it another client or registry.
    merged = (side for side in context.sides if side.role is SideRole.MERGED)
    if not any(side.has(entry) and not side.has_other_registry for side in merged):
        return False

    # 3. A planted hash must not spread to a branch that deploys without another review.
    if _has_planted_hash(provider, context):
        return False

    # 4. If the entry does better under a side's rules, the fault is in the rules that the author has chosen.
    for side in rules.sides:
        side_context = replace(context, rules=side, side_rules=None)
        result = evaluate_entry(
            entry, provider.audit, settings=review.settings, platforms=review.platforms, context=side_context
        )
        is_only_unchecked = provider.has_failed and not result.has_failed
        if result.exit_code is ExitCode.OK or is_only_unchecked:
            return False
    return True


def _has_planted_hash(provider: ProviderReview, context: ReviewContext) -> bool:
    """Return whether a hash is rejected, and no withdrawal, replacement or expired approval can explain that."""
    rejected = [row.hash for row in provider.rows if row.is_blocking]
    confirmed = {platform for row in provider.rows if row.verdict is Verdict.CONFIRMED for platform in row.platforms}
    unlocked = {platform for row in provider.rows if row.verdict is Verdict.NEW for platform in row.platforms}
    has_trusted_package = bool(confirmed | unlocked)
    # A replacement leaves an old checksum behind, and a package that matches no locked hash.
    may_be_replaced = bool(unlocked - confirmed) and any(hash_.scheme == ZH for hash_ in rejected)
    if may_be_replaced or not has_trusted_package:
        return False
    return not all(context.find_expired_approval(provider.entry, hash_, frozenset()) for hash_ in rejected)
