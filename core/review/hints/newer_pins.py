"""Find a pin that another branch has added since this one left it. Updating the branch is then the only step left."""

from collections.abc import Iterable

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.remedies import name_base_branch


def find_target_with_pin(context: ReviewContext, address: ProviderAddress, fingerprint: str) -> str:
    """Return the revision of a branch that this one may be merged into, and that pins the key."""
    for branch, policy in context.hints.target_policies:
        if any(key.fingerprint == fingerprint for key in policy.keys_for(address)):
            return branch
    return ""


def has_unseen_pin(context: ReviewContext, address: ProviderAddress, fingerprint: str) -> bool:
    """Return whether the base has added the pin, in every policy that needs it, since the branch was updated."""
    policy = context.policy
    if not context.hints.base_has_newer_policy or policy.list_files_without_pin(address, fingerprint):
        return False
    current = (layer for layer in policy.layers if not layer.superseded_on)
    return any(key.fingerprint == fingerprint for layer in current for key in layer.keys_for(address))


def name_branch_with_pin(contexts: Iterable[ReviewContext], address: ProviderAddress, fingerprint: str) -> str:
    """Return the name of the branch that already pins the key for one of these roots, or an empty string."""
    for context in contexts:
        if target := find_target_with_pin(context, address, fingerprint):
            return name_base_branch(target)
        if has_unseen_pin(context, address, fingerprint):
            return name_base_branch(context.sides[0].name)
    return ""
