"""Find the releases that some lock file shows to be republished. No lock file may gain their new packages in bulk."""

from collections.abc import Callable, Iterable, Mapping

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.broken_releases import may_be_republished
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress, Version

ReplacedReleases = Mapping[tuple[ProviderAddress, Version], str]
"""Each with the name of a lock file that contradicts its checksums."""


def _get_compared_file(review: Review) -> LockFile | None:
    return next((side.lock_file for side in review.context.sides), None)


def find_replaced_releases(
    reviews: Iterable[Review], read_committed: Callable[[Review], LockFile | None] = _get_compared_file
) -> ReplacedReleases:
    """Pass `read_committed` if the reviews may be compared with neither a base nor HEAD."""
    replaced = {}
    for review in reviews:
        for provider in review.providers:
            entry, name = provider.entry, review.lock_file.path
            # Deleting the hashes must not make it possible to lock a replaced release afresh.
            if not entry.protects and (committed := read_committed(review)):
                entry, name = committed.provider(entry.address) or entry, f"{name} at HEAD"
            is_same_release = entry.version == provider.entry.version
            if is_same_release and provider.audit is not None and may_be_republished(entry, provider.audit):
                replaced[entry.address, entry.version] = name
    return replaced
