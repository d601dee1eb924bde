"""Find the packages that a lock file's `h1` hashes belong to, with as few downloads as possible.

An `h1` does not name its platform, so the search hashes packages until each one is explained. It tries:

1. Platforms for which a source lists a locked hash.
2. Platforms that a preferred mirror has, which spares the origin registry. Those with an approval come first.
3. Cached packages, then the platforms that matched for a similar release.
4. This machine's platform, then those that teams most often lock, then the rest by popularity.

Step 3 is left out if a mirror's packages are hashed. A wrong guess can then reveal a swapped package, and the same lock
file must not pass on one machine and fail on another because of what is cached.
"""

from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final, Protocol

from lockwarden.core.audit.release_scope.approved_hashes import ApprovedHashes
from lockwarden.core.audit.scheduling.opened_sources import OpenedSources, PackageKey
from lockwarden.core.audit.scheduling.platform_hints import PlatformHint
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.own_builds.locked_builds import ApprovedBuilds
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.platforms import by_popularity

_USUAL_MAX_PLATFORMS: Final = 16
OFTEN_LOCKED: Final = frozenset(map(Platform.parse, ("linux_amd64", "darwin_arm64", "darwin_amd64")))
"""The platforms that teams most often pass to `providers lock`."""


class RunningAudit(Protocol):
    def build_audit(self) -> Audit:
        """Return the results so far."""

    def check(self, packages: Iterable[PackageKey]) -> Awaitable[None]:
        """Hash the packages, and the preferred mirrors' copies of them."""

    def find_cached(self, source: str, platforms: Iterable[Platform]) -> Awaitable[frozenset[Platform]]:
        """Return the platforms whose package was hashed before."""


@dataclass(kw_only=True)
class PlatformSearch:
    """One search, which starts after the sources were opened and the requested platforms were checked."""

    audit: RunningAudit
    sources: OpenedSources
    locked_h1s: frozenset[Hash]
    approved: ApprovedBuilds
    approved_hashes: ApprovedHashes
    requested: frozenset[Platform]
    required: frozenset[Platform]
    """The requested platforms, except those that `fix` added by itself."""
    this_machine: Platform
    cached_only: bool
    is_replayable: bool
    """Whether an evidence bundle is recorded or replayed."""
    hint: PlatformHint | None
    max_hint_wait: float

    async def run(self) -> None:
        """Check more platforms until every locked `h1` is explained or no platform remains."""
        # A cached package saves nothing here, because the mirror's copy would have to be downloaded.
        if self._hashes_mirror_packages and self.cached_only:
            return

        # A bundle has only the packages that its author downloaded.
        looks_for_builds = not self.cached_only and not self.is_replayable
        if looks_for_builds:
            for mirror in self._mirrors:
                await self._check_builds(mirror, self.approved.platforms)

        while unexplained := self._find_unexplained():
            source = self.sources.select_reference_source()
            if source is None:
                break
            candidates = await self._rank_remaining_platforms(source, unexplained)
            if not candidates:
                break
            round_size = self._count_needed_platforms(unexplained) + self._count_extra_downloads(source)
            await self.audit.check((source, platform) for platform in candidates[:round_size])

        if looks_for_builds and self.approved.unplaced:
            await self._search_unpublished_platforms()
        if self._hashes_mirror_packages:
            await self._check_skipped_guesses()
        if looks_for_builds and self.approved_hashes.platforms:
            await self._check_other_approved_builds()

    @property
    def _mirrors(self) -> list[str]:
        return [ref.id for ref in self.sources.refs if ref.kind.traits.is_mirror]

    async def _check_builds(self, mirror: str, platforms: frozenset[Platform]) -> None:
        """Hash the mirror's packages and the origin's. An approved hash passes even if its package was swapped."""
        served = sorted(platforms & self.sources.get_remaining_platforms(mirror), key=by_popularity)
        packages = [(mirror, platform) for platform in served]
        origin = self.sources.origin_id
        if origin is not None and self.sources.get_platforms(origin):
            packages += ((origin, platform) for platform in served)
        if packages:
            await self.audit.check(packages)

    async def _check_other_approved_builds(self) -> None:
        """A root that locks one approved build needs the others too. `fix` adds only those that were hashed."""
        evidence = Evidence(self.audit.build_audit(), self.requested)
        origin = self.sources.origin_id
        if origin is None or not any(map(evidence.is_own_build, self.locked_h1s)):
            return
        # A platform that the origin lacks is new to the root, so the user must request it.
        platforms = self.approved_hashes.platforms & self.sources.get_platforms(origin)
        for mirror in self.sources.preferred_mirrors:
            await self._check_builds(mirror, platforms)

    async def _search_unpublished_platforms(self) -> None:
        """If an approval names no platform, its package may be one that only a mirror has."""
        origin = self.sources.origin_id
        if origin is None or not (published := self.sources.get_platforms(origin)):
            return
        for mirror in self._mirrors:
            candidates = self.sources.get_remaining_platforms(mirror) - published
            for platform in sorted(candidates, key=self._build_ranking(mirror, self.approved.unplaced)):
                audit = self.audit.build_audit()
                if all(find_matching_platforms(audit, frozenset({hash_})) for hash_ in self.approved.unplaced):
                    return
                await self._check_builds(mirror, frozenset({platform}))

    @cached_property
    def _hashes_mirror_packages(self) -> bool:
        if self.is_replayable:
            return False  # A bundle has a fixed order of its own.
        # No guess can reach a mirror that has only the requested platforms.
        is_mirrored = any(map(self.sources.get_remaining_platforms, self.sources.preferred_mirrors))
        return is_mirrored or self.sources.select_reference_source() != self.sources.origin_id

    def _find_unexplained(self) -> frozenset[Hash]:
        evidence = Evidence(self.audit.build_audit(), self.requested)
        unconfirmed = (hash_ for hash_ in self.locked_h1s if not evidence.confirms(hash_))
        return frozenset(hash_ for hash_ in unconfirmed if not evidence.is_own_build(hash_))

    async def _rank_remaining_platforms(self, source: str, unexplained: frozenset[Hash]) -> list[Platform]:
        candidates = self.sources.get_remaining_platforms(source)
        shortcuts = []
        if not self.is_replayable and not self._hashes_mirror_packages:
            matched_elsewhere = await self._wait_for_hint(source, unexplained)
            cached = await self.audit.find_cached(source, candidates)
            shortcuts = [cached, matched_elsewhere]
            if self.cached_only:
                candidates = cached
        return sorted(candidates, key=self._build_ranking(source, unexplained, shortcuts))

    async def _wait_for_hint(self, source: str, unexplained: frozenset[Hash]) -> frozenset[Platform]:
        """Return a similar release's matches. Wait for them only if the next downloads would otherwise be a guess."""
        if self.hint is None:
            return frozenset()
        has_unclaimed_hash = bool(unexplained.difference(*self.sources.get_claims(source).values()))
        may_skip_packages = len(unexplained) < len(self.sources.get_remaining_platforms(source))
        if has_unclaimed_hash and may_skip_packages and not self.cached_only:
            await self.hint.wait(self.max_hint_wait)
        return self.hint.platforms

    def _build_ranking(
        self, source: str, hashes: frozenset[Hash], shortcuts: Sequence[frozenset[Platform]] = ()
    ) -> Callable[[Platform], tuple[object, ...]]:
        """Return a sort key for the order that the module's docstring gives."""
        groups = [self._find_claiming_platforms(source, hashes)]
        # A bundle's reader must ask for the packages that its author downloaded, whatever their machine or version.
        if self.is_replayable:
            # The author's search has reached every approved build that was locked, so a reader may start with those.
            groups.append(self.approved.platforms)
        else:
            mirrored = frozenset[Platform]().union(*map(self.sources.get_platforms, self.sources.preferred_mirrors))
            groups += [
                mirrored,
                mirrored & self.approved_hashes.platforms,
                *shortcuts,
                frozenset({self.this_machine}),
                OFTEN_LOCKED,
            ]

        def rank(platform: Platform) -> tuple[object, ...]:
            return *(platform not in group for group in groups), by_popularity(platform)

        return rank

    def _find_claiming_platforms(self, source: str, hashes: frozenset[Hash]) -> frozenset[Platform]:
        mirrors = [] if self.is_replayable else self.sources.preferred_mirrors
        claims = (claim for source_id in (source, *mirrors) for claim in self.sources.get_claims(source_id).items())
        return frozenset(platform for platform, listed in claims if listed & hashes)

    def _count_needed_platforms(self, unexplained: frozenset[Hash]) -> int:
        """Return how many platforms can be checked at once, without wasting a download."""
        # Each hash needs a package of its own, but an own build can share its platform with the publisher's package.
        own_builds = sum(map(self.approved_hashes.may_end_search, unexplained))
        return max(own_builds, len(unexplained) - own_builds)

    def _count_extra_downloads(self, source: str) -> int:
        """Widen the search if downloads keep failing or the platform list is unusually long, so that it ends soon."""
        packages = self.sources.releases[source].build_result().packages
        failures = sum(package.outcome is Outcome.NO_ANSWER for package in packages)
        return max(failures, len(packages) - _USUAL_MAX_PLATFORMS)

    async def _check_skipped_guesses(self) -> None:
        """Make the wrong guesses that `check` would make, although `fix` knew the locked platforms beforehand.

        Otherwise `fix` could write an entry that the next `check` fails.
        """
        source = self.sources.select_reference_source()
        if source is None:
            return
        matching = find_matching_platforms(self.audit.build_audit(), self.locked_h1s)
        known = self.required | self.approved.platforms | self._find_claiming_platforms(source, self.locked_h1s)
        needs_guess = matching - known
        if not needs_guess:
            return
        rank = self._build_ranking(source, self.locked_h1s)
        last_match = max(map(rank, needs_guess))
        remaining = sorted(self.sources.get_remaining_platforms(source), key=rank)
        await self.audit.check((source, platform) for platform in remaining if rank(platform) < last_match)


def find_matching_platforms(audit: Audit, hashes: frozenset[Hash]) -> frozenset[Platform]:
    packages = (package for result in audit.source_answers for package in result.packages)
    return frozenset(package.platform for package in packages if package.hashes & hashes)
