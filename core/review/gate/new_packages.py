"""Say which packages each kind of write adds. The gate judges them, and a command collects the evidence for them."""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from lockwarden.core.review.gate.model import Tampering
from lockwarden.core.review.gate.responses import is_at_origin
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.replacements.model import NewPackages
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Hash


def select_suggested(
    current: ProviderReview, rules: ReviewContext, *, accepts_unmatched_mirror: bool = False
) -> NewPackages:
    hashes = [row.hash for row, _ in current.suggested]
    return select_added(hashes, current, rules, accepts_unmatched_mirror=accepts_unmatched_mirror)


def select_added(
    hashes: Iterable[Hash], current: ProviderReview, rules: ReviewContext, *, accepts_unmatched_mirror: bool
) -> NewPackages:
    # The user has vouched for the mirror's packages. That does not override the origin registry.
    if accepts_unmatched_mirror and not is_at_origin(current):
        hashes = ()
    return NewPackages.select(hashes, current, rules)


def select_repaired(
    entry: LockedProvider,
    draft: ProviderReview,
    current: ProviderReview | None,
    tampering: Tampering,
    rules: ReviewContext,
) -> NewPackages:
    # If the entry was deleted, no locked hash restricts the new ones. Its old hashes then count like another root's.
    is_deleted = not draft.entry.protects and tampering.owner is None
    if current is None or is_deleted:
        return NewPackages.select(entry.hash_set, draft, rules)
    return NewPackages.select(entry.hash_set, draft, rules, [current.entry])


def select_changed(
    hashes: Iterable[Hash],
    provider: ProviderReview,
    rules: ReviewContext,
    before: LockedProvider | None,
    others: Sequence[LockedProvider] = (),
) -> NewPackages:
    """For a merge or a change under review, whose `provider` may already have the hashes that `before` lacks."""
    if before is None or before.version != provider.entry.version:
        before = replace(provider.entry, hashes=())
    return NewPackages.select(hashes, replace(provider, entry=before), rules, others)
