"""Index an audit's advertised and computed package hashes for the coverage rules.

The policy is not applied, because Terraform and OpenTofu do not read it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from datetime import datetime
from functools import cached_property

from msgspec import Struct

from lockwarden.core.evidence.observations import (
    ComputedLocally,
    ListedByMirror,
    ReportedByRegistry,
    ReportedByTrustedMirror,
)
from lockwarden.core.evidence.source_answers import Audit, SourceAnswer
from lockwarden.core.values.hashes import ZH, Hash
from lockwarden.core.values.platforms import Platform


class CoverageEvidence(Struct, frozen=True, dict=True):
    audit: Audit

    @cached_property
    def platforms_of(self) -> Mapping[Hash, frozenset[Platform]]:
        """The platforms that each hash is known to belong to.

        Uses hashes computed from installable packages and `zh` hashes listed by the origin registry. Mirror listings
        and a registry's `h1` hashes are only claims.
        """
        index: defaultdict[Hash, set[Platform]] = defaultdict(set)
        for hash_, platform in self._known():
            index[hash_].add(platform)
        return {hash_: frozenset(platforms) for hash_, platforms in index.items()}

    def _known(self) -> Iterator[tuple[Hash, Platform]]:
        for result in self.audit.source_answers:
            for package in result.packages:
                if not package.client_refusal:
                    yield from ((hash_, package.platform) for hash_ in package.hashes)
            for hash_, observation in result.observations:
                if (
                    isinstance(observation, ReportedByRegistry)
                    and hash_.scheme == ZH
                    and observation.platform
                    and not observation.refused
                ):
                    yield hash_, observation.platform

    def promised(self, answer: SourceAnswer, platform: Platform) -> frozenset[Hash]:
        """Return the hashes that a source advertises for a platform, whether or not they were verified."""
        return self._promises[answer.source.id].get(platform, frozenset())

    def remembered(self, answer: SourceAnswer, platform: Platform) -> datetime | None:
        """Return when the cached package was hashed, or None if this audit downloaded it."""
        return self._remembered.get((answer.source.id, platform))

    @cached_property
    def _remembered(self) -> Mapping[tuple[str, Platform], datetime]:
        return {
            (result.source.id, observation.platform): observation.computed_on
            for result in self.audit.source_answers
            for _, observation in result.observations
            if isinstance(observation, ComputedLocally) and observation.computed_on is not None
        }

    @cached_property
    def _promises(self) -> Mapping[str, Mapping[Platform, frozenset[Hash]]]:
        return {result.source.id: _promises(result) for result in self.audit.source_answers}


def _promises(answer: SourceAnswer) -> Mapping[Platform, frozenset[Hash]]:
    by_platform: defaultdict[Platform, set[Hash]] = defaultdict(set)
    for hash_, observation in answer.observations:
        if not isinstance(observation, ReportedByRegistry | ReportedByTrustedMirror | ListedByMirror):
            continue
        if observation.platform is not None and not observation.refused and hash_.usable:
            by_platform[observation.platform].add(hash_)
    return {platform: frozenset(hashes) for platform, hashes in by_platform.items()}
