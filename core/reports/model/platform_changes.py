"""Find the platforms that a change adds to an entry. Lost platforms are concerns; see `platform_concerns.py`."""

from collections.abc import Collection, Iterable
from typing import NamedTuple

from lockwarden.core.review.listing.bumps import find_bumps
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.hashes import H1


class ConfirmedPlatforms(NamedTuple):
    with_h1: frozenset[Platform]
    zh_only: frozenset[Platform]

    @property
    def all(self) -> frozenset[Platform]:
        return self.with_h1 | self.zh_only


def list_old_hashes(review: Review, provider: ProviderReview) -> set[Hash]:
    previous = (side.get_previous_entry(provider.address) for side in review.context.sides)
    return {hash_ for old in previous if old is not None for hash_ in old.hash_set}


def find_confirmed_platforms(provider: ProviderReview, hashes: Collection[Hash]) -> ConfirmedPlatforms:
    """Return the platforms for which one of the hashes is confirmed."""
    rows = [row for row in provider.rows if row.verdict is Verdict.CONFIRMED and row.hash in hashes]
    with_hash = frozenset(platform for row in rows for platform in row.platforms)
    with_h1 = frozenset(platform for row in rows if row.hash.scheme == H1 for platform in row.platforms)
    return ConfirmedPlatforms(with_h1=with_h1, zh_only=with_hash - with_h1)


def find_gained_platforms(review: Review, provider: ProviderReview) -> ConfirmedPlatforms:
    """Return the platforms that are known to have had no `h1`, or no hash at all, at the base."""
    current = find_confirmed_platforms(provider, provider.entry.hash_set)
    bumps = find_bumps(provider, review.context)
    if not bumps:
        old = find_confirmed_platforms(provider, list_old_hashes(review, provider))
        return ConfirmedPlatforms(with_h1=current.with_h1 - old.with_h1, zh_only=current.zh_only - old.all)
    return ConfirmedPlatforms(
        with_h1=_subtract(current.with_h1, [bump.old.h1_platforms for bump in bumps]),
        zh_only=_subtract(current.zh_only, [bump.old.platforms for bump in bumps]),
    )


def _subtract(current: frozenset[Platform], sides: Iterable[frozenset[Platform] | None]) -> frozenset[Platform]:
    """If an old version's platforms are unknown, none is known to be new."""
    for platforms in sides:
        if platforms is None:
            return frozenset()
        current -= platforms
    return current
