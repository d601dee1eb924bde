"""Enforce an approved build by dropping the publisher's hashes for its platform. Otherwise `init` accepts either."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from lockwarden.core.review.editing.write_warnings import apply_decisions
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.values import Platform


class Enforcement(NamedTuple):
    """What an entry accepts after the publisher's hashes are dropped."""

    mirror_only: frozenset[Platform]
    """The platforms that have only the mirror's build."""
    without_package: frozenset[Platform]
    """The platforms that shared a dropped hash, and have no other."""
    published: frozenset[Platform]
    """The platforms that keep the publisher's package."""


def list_displaced_hashes(package: MirrorPackage) -> list[HashRow]:
    """Return the locked hashes of the publisher's package that a root's own build takes the place of."""
    # A re-zipped package has the publisher's files, so there is nothing to enforce.
    if package.status is not MirrorStatus.DIFFERENT:
        return []
    own = {row.hash for row in package.rows}
    published = (row for row in package.provider.rows if row.locked and row.is_published and row.hash not in own)
    return [row for row in published if not row.platforms.isdisjoint(package.platforms)]


def drop_displaced_hashes(review: Review, packages: Iterable[MirrorPackage]) -> Review:
    """Add the decisions that leave only the mirror's builds. `review` has the decisions that lock those."""
    drops = []
    for package in packages:
        # A root that has stayed with the publisher's build would be left without any package.
        if package.required_hashes <= apply_decisions(review, package.provider).hash_set:
            keys = (HashKey.from_hash(package.provider.address, row.hash) for row in list_displaced_hashes(package))
            drops += [(key, Decision.DROP) for key in keys]
    return review.with_decisions(review.decisions.decide(drops))


def assess_enforcement(review: Review, provider: ProviderReview, selected: Sequence[MirrorPackage]) -> Enforcement:
    """`selected` has the root's packages that are being approved."""
    after = apply_decisions(review, provider).hash_set
    dropped = {platform for row in provider.rows if row.locked and row.hash not in after for platform in row.platforms}
    remaining = [row for row in provider.rows if row.hash in after]
    # A hash that the decisions add is the publisher's if its package is identical.
    own = [package for package in selected if package.provider.address == provider.address]
    copies = {platform for package in own if package.status is MirrorStatus.IDENTICAL for platform in package.platforms}
    published = copies | {platform for row in remaining if row.is_published for platform in row.platforms}
    with_any = {platform for row in remaining for platform in row.platforms}
    return Enforcement(
        mirror_only=frozenset((dropped & with_any) - published),
        without_package=frozenset(dropped - with_any),
        published=frozenset(published),
    )
