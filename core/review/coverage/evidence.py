"""Index an audit's advertised and computed package hashes for the coverage rules.

The policy is not applied, because Terraform and OpenTofu do not read it.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from datetime import datetime
from functools import cached_property

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import (
    ComputedLocally,
    ListedByMirror,
    ReportedByRegistry,
    ReportedByTrustedMirror,
)
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.hashes import ZH


class CoverageEvidence(Struct, frozen=True, dict=True):
    audit: Audit

    @cached_property
    def platforms_by_hash(self) -> Mapping[Hash, frozenset[Platform]]:
        """The platforms that each hash is known to belong to.

        Uses hashes computed from installable packages and `zh` hashes listed by the origin registry. Mirror listings
        and a registry's `h1` hashes are only claims.
        """
        index: defaultdict[Hash, set[Platform]] = defaultdict(set)
        for hash_, platform in self._iter_known_hashes():
            index[hash_].add(platform)
        return {hash_: frozenset(platforms) for hash_, platforms in index.items()}

    def _iter_known_hashes(self) -> Iterator[tuple[Hash, Platform]]:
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

    def get_advertised(self, result: SourceResult, platform: Platform) -> frozenset[Hash]:
        """Return the hashes that a source advertises for a platform, whether or not they were verified."""
        return self._advertised[result.source.id].get(platform, frozenset())

    def get_cache_time(self, result: SourceResult, platform: Platform) -> datetime | None:
        """Return when the cached package was hashed, or None if this audit downloaded it."""
        return self._cache_times.get((result.source.id, platform))

    @cached_property
    def _cache_times(self) -> Mapping[tuple[str, Platform], datetime]:
        return {
            (result.source.id, observation.platform): observation.computed_on
            for result in self.audit.source_answers
            for _, observation in result.observations
            if isinstance(observation, ComputedLocally) and observation.computed_on is not None
        }

    @cached_property
    def _advertised(self) -> Mapping[str, Mapping[Platform, frozenset[Hash]]]:
        return {result.source.id: _collect_advertised(result) for result in self.audit.source_answers}


def _collect_advertised(result: SourceResult) -> Mapping[Platform, frozenset[Hash]]:
    by_platform: defaultdict[Platform, set[Hash]] = defaultdict(set)
    for hash_, observation in result.observations:
        if not isinstance(observation, ReportedByRegistry | ReportedByTrustedMirror | ListedByMirror):
            continue
        if observation.platform is not None and not observation.refused and hash_.usable:
            by_platform[observation.platform].add(hash_)
    return {platform: frozenset(hashes) for platform, hashes in by_platform.items()}
