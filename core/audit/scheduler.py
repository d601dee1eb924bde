"""Query sources concurrently and emit progress events through a `report` callback.

Source failures are returned as results, not raised. On cancellation, audits in progress are reported with their
remaining checks marked as skipped.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from enum import IntEnum, auto
from functools import cached_property
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.platform_hints import PlatformHint
from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.events import (
    AuditFinished,
    AuditPlanned,
    DownloadsPlanned,
    EventCallback,
    ProviderAudited,
)
from lockwarden.core.evidence.source_answers import (
    Audit,
    Outcome,
    PackageFacts,
    Problem,
    RegistryDate,
    SourceRef,
    SourceResult,
)
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.sources.interface import OpenRelease, Source
from lockwarden.core.system.budget import AuditLimits, TotalUsage, start_budget
from lockwarden.core.system.release_timeouts import ReleaseTimeouts, track_download
from lockwarden.core.values import Action, Hash, Hint, Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.amounts import format_seconds
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.platforms import by_popularity, current_platform

if TYPE_CHECKING:
    from lockwarden.core.cache.package_metadata import InspectedPackage
    from lockwarden.core.signing.cosign.attestations import AttestationBundle

DEFAULT_JOBS: Final = 8
"""Number of packages downloaded and hashed concurrently."""
_MAX_CONCURRENT_RELEASES: Final = 16
"""Higher than the download limit because metadata requests mostly wait on the network."""
_MAX_HINT_WAIT_SECONDS: Final = 60.0
_USUAL_MAX_PLATFORMS: Final = 16
_OFTEN_LOCKED: Final = frozenset(map(Platform.parse, ("linux_amd64", "darwin_arm64", "darwin_amd64")))
"""The platforms that teams most often pass to `providers lock`."""
_CANCELLED: Final = "not checked because the audit was cancelled"


class PlatformChoice(Struct, frozen=True, kw_only=True):
    requested: frozenset[Platform]
    """Platforms that are audited and that the lock file should cover."""
    explain: bool = False
    """Audit more platforms, most likely first, until every locked `h1` is explained."""
    all_platforms: bool = False
    cached_only: bool = False
    """Limit `explain` to the packages that were hashed before."""
    inherited: frozenset[Platform] = frozenset()
    """The requested platforms that `fix` added by itself. A trusted registry's `h1` replaces their download."""
    trust_registry_hashes: bool = False
    """The user's option. `ReleasePlan.registry_trust` says whether it applies to a release."""

    @property
    def required(self) -> frozenset[Platform]:
        """The platforms whose packages are always downloaded."""
        return self.requested - self.inherited


class RegistryTrust(IntEnum):
    """Whether the origin's `h1` hashes replace downloads, from strictest to most lenient."""

    UNAVAILABLE = auto()
    """The packages are needed, whatever the user's option says."""
    OFF = auto()
    ON = auto()

    def revoke(self) -> RegistryTrust:
        """Return the state for another audit, after trust has failed to replace the downloads."""
        return RegistryTrust.UNAVAILABLE if self is RegistryTrust.ON else self


class ReleasePlan(Struct, frozen=True, kw_only=True):
    """One provider version to audit, and the hashes that the audit should explain."""

    address: ProviderAddress
    version: Version
    locked: frozenset[Hash]
    sources: frozenset[str] | None = None
    """IDs of the sources to query, or None for all."""
    chain: tuple[str, ...] = ()
    """Source IDs in the order that `init` tries them. Empty unless they are the client's installation methods."""
    problems: tuple[Problem, ...] = ()
    """Problems found during planning, to include in the audit."""
    platforms: PlatformChoice | None = None
    """Replaces the run's choice for this release."""
    registry_trust: RegistryTrust = RegistryTrust.UNAVAILABLE
    needs_date: bool = False
    """Whether to ask the origin registry when it added the release."""

    @property
    def h1_hashes(self) -> frozenset[Hash]:
        return frozenset(hash_ for hash_ in self.locked if hash_.scheme == H1 and hash_.usable)


OpenedOrigins = dict[tuple[str, ProviderAddress, Version], OpenRelease]
"""Releases by source ID, provider and version."""


async def _is_never_cached(_: Hash) -> bool:
    return False


async def _find_nothing(_: Hash) -> InspectedPackage | None:
    return None


class AuditPlan(Struct, frozen=True, kw_only=True):
    """The releases, sources and platforms of an audit run."""

    releases: tuple[ReleasePlan, ...]
    sources: tuple[Source, ...]
    platforms: PlatformChoice
    jobs: int = DEFAULT_JOBS
    limits: AuditLimits = msgspec.field(default_factory=AuditLimits)
    """Resource limits per release."""
    bundles: tuple[AttestationBundle, ...] = ()
    """Sigstore bundles from `--attestations`, for any of the releases."""
    preferred_mirrors: frozenset[str] = frozenset()
    """IDs of the mirrors whose package is checked first whenever the origin's is needed."""
    replayable: bool = False
    """Whether a bundle is recorded or replayed. Mirrors and other releases must then not reorder the platforms."""
    origins: OpenedOrigins = msgspec.field(default_factory=dict)
    """The origin's releases that an earlier audit with the same sources has opened. This audit adds its own."""
    fetch_date: Callable[[SourceRef, ReleasePlan], Awaitable[RegistryDate]] | None = None
    """Queries an origin registry for a release's date."""
    is_cached: Callable[[Hash], Awaitable[bool]] = _is_never_cached
    """Returns whether the hashes of the archive with this `zh` are known. Affects only order and progress."""
    find_cached: Callable[[Hash], Awaitable[InspectedPackage | None]] = _find_nothing
    """Returns the hashes of an archive for which `is_cached` is true."""


async def run_audit(plan: AuditPlan, report: EventCallback) -> tuple[Audit, ...]:
    """Audit every release and return the results in plan order.

    Each audit is also reported when it finishes. On cancellation, partial results are reported.
    """
    report(AuditPlanned(releases=tuple((release.address, release.version) for release in plan.releases)))
    release_slots = asyncio.Semaphore(_MAX_CONCURRENT_RELEASES)
    slots = asyncio.Semaphore(plan.jobs)
    total = TotalUsage()
    timeouts = ReleaseTimeouts()
    hints: dict[tuple[str, int], PlatformHint] = {}

    async def audit_release(release: ReleasePlan) -> Audit:
        key = release.address.hostname.ascii, len(release.h1_hashes)
        hint = None if plan.replayable else hints.get(key)
        hints.setdefault(key, PlatformHint())
        async with release_slots:
            audit = await _ReleaseAudit(plan, release, report, slots, total, hint).run(timeouts)
        if hint is None:
            hints[key].publish(_find_matching_platforms(audit, release.h1_hashes))
        return audit

    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(audit_release(release)) for release in plan.releases]
    report(AuditFinished())
    return tuple(task.result() for task in tasks)


def _find_matching_platforms(audit: Audit, hashes: frozenset[Hash]) -> frozenset[Platform]:
    packages = (package for result in audit.source_answers for package in result.packages)
    return frozenset(package.platform for package in packages if package.hashes & hashes)


def _rank_by_groups(groups: Sequence[frozenset[Platform]]) -> Callable[[Platform], tuple[object, ...]]:
    """Return a sort key that puts the members of earlier groups first, and then the popular platforms."""
    return lambda platform: (*(platform not in group for group in groups), by_popularity(platform))


class _ReleaseAudit(Struct, dict=True):
    """Mutable state of one release's audit."""

    plan: AuditPlan
    release: ReleasePlan
    report: EventCallback
    slots: asyncio.Semaphore
    total: TotalUsage
    hint: PlatformHint | None
    opened: dict[str, OpenRelease] = msgspec.field(default_factory=dict)
    queried: set[tuple[str, Platform]] = msgspec.field(default_factory=set)
    timed_out: bool = False
    registry_date: RegistryDate | None = None

    @cached_property
    def choice(self) -> PlatformChoice:
        return self.release.platforms or self.plan.platforms

    @cached_property
    def registry_trust(self) -> RegistryTrust:
        # An evidence bundle must be able to verify every hash, whatever options its reader uses.
        return RegistryTrust.UNAVAILABLE if self.plan.replayable else self.release.registry_trust

    @cached_property
    def origin_id(self) -> str | None:
        return next((source.ref.id for source in self.sources if source.ref.is_origin), None)

    @cached_property
    def sources(self) -> tuple[Source, ...]:
        chosen = self.release.sources
        return tuple(source for source in self.plan.sources if chosen is None or source.ref.id in chosen)

    async def run(self, timeouts: ReleaseTimeouts) -> Audit:
        start_budget(self.plan.limits, self.total)
        try:
            async with timeouts.limit(self.plan.limits.seconds):
                await self._open_all()
                await self._fetch_date()
                await self._check(
                    (source, platform) for source in self.opened for platform in self._get_requested_platforms(source)
                )
                await self._check_disproved_reports()
                if self.choice.explain:
                    await self._explain()
        except TimeoutError:
            # This is the release timeout. A source's own TimeoutError would arrive in an ExceptionGroup.
            self.timed_out = True
        finally:
            audit = self.build_audit()
            self.report(ProviderAudited(audit=audit))
        return audit

    async def _open_all(self) -> None:
        platforms = sorted(self.choice.requested, key=by_popularity)

        async def open_one(source: Source) -> None:
            address, version = self.release.address, self.release.version
            key = source.ref.id, address, version
            release = self.plan.origins.get(key)
            if release is None:
                release = await source.open(address, version, platforms=platforms, report=self.report)
            # A registry fetches a platform's metadata on demand. Other results depend on `platforms`.
            if source.ref.is_origin and release.build_result().outcome is Outcome.ANSWERED:
                self.plan.origins[key] = release
            self.opened[source.ref.id] = release

        async with asyncio.TaskGroup() as group:
            for source in self.sources:
                group.create_task(open_one(source))

    async def _fetch_date(self) -> None:
        if not self.release.needs_date or self.origin_id is None or self.plan.fetch_date is None:
            return
        origin = self.opened[self.origin_id].build_result()
        if origin.outcome is Outcome.ANSWERED:
            self.registry_date = await self.plan.fetch_date(origin.source, self.release)
        else:
            self.registry_date = RegistryDate(error=origin.detail or origin.outcome.label)

    def _get_requested_platforms(self, source: str) -> frozenset[Platform]:
        available = self.opened[source].platforms if self.choice.all_platforms else None
        requested = self.choice.requested | (available or frozenset())
        if source in self.plan.preferred_mirrors:
            # A reused origin has already explained some hashes. The mirror's copies of those packages must be
            # compared again, or this audit would forget a swapped package that the earlier one found.
            requested |= self._list_hashed_at_origin() & (self.opened[source].platforms or frozenset())
        if self.registry_trust is not RegistryTrust.ON or source != self.origin_id:
            return requested
        return (requested - self._reported_platforms) | self.choice.required | self._sample_platforms

    def _list_hashed_at_origin(self) -> frozenset[Platform]:
        origins = (self.opened[source.ref.id] for source in self.sources if source.ref.is_origin)
        return frozenset(package.platform for origin in origins for package in origin.build_result().packages)

    @cached_property
    def _reported_h1s(self) -> Mapping[Hash, Platform]:
        """The usable `h1` hashes that the origin reports. Read this only after the origin was opened."""
        assert self.origin_id is not None  # noqa: S101 - callers have compared it with their source
        origin = self.opened[self.origin_id].build_result()
        audit = Audit(address=self.release.address, version=self.release.version, source_answers=(origin,))
        return Evidence(audit).reported_h1s

    @property
    def _reported_platforms(self) -> frozenset[Platform]:
        return frozenset(self._reported_h1s.values())

    async def _check_disproved_reports(self) -> None:
        """Check each package whose cached `h1` differs from the reported one. Trust must not hide a mismatch."""
        if self.registry_trust is not RegistryTrust.ON or self.origin_id is None:
            return
        claimed = self.opened[self.origin_id].claimed
        remaining = self._get_remaining_platforms(self.origin_id)
        disproved = set()
        for reported_h1, platform in self._reported_h1s.items():
            for zh in claimed.get(platform, ()) if platform in remaining else ():
                computed = await self._find_cached_h1s(zh)
                if computed and reported_h1 not in computed:
                    disproved.add(platform)
        await self._check((self.origin_id, platform) for platform in sorted(disproved))

    async def _find_cached_h1s(self, zh: Hash) -> frozenset[Hash]:
        if zh.scheme != ZH or not await self.plan.is_cached(zh):
            return frozenset()
        package = await self.plan.find_cached(zh)
        if package is None or package.facts is None:
            return frozenset()
        return frozenset(filter(None, (package.facts.h1_archive, package.facts.h1_directory)))

    @property
    def _sample_platforms(self) -> frozenset[Platform]:
        """The package that tests the registry's hashes: this machine's, or else a requested or popular one."""
        ranked = sorted(
            self._reported_platforms,
            key=lambda platform: (
                platform != current_platform(),
                platform not in self.choice.required,
                by_popularity(platform),
            ),
        )
        return frozenset(ranked[:1])

    async def _check(self, packages: Iterable[tuple[str, Platform]]) -> None:
        """Check the packages, starting with the preferred mirrors' copies."""
        pending = list(packages)
        platforms = dict.fromkeys(platform for _, platform in pending)
        mirrored = [
            (mirror, platform)
            for mirror in self._preferred_mirrors
            for platform in platforms
            if platform in self._get_remaining_platforms(mirror)
        ]
        await self._check_concurrently(mirrored)
        remaining = [package for package in pending if package not in mirrored]
        await self._announce_downloads({platform for source, platform in remaining if source == self.origin_id})
        await self._check_concurrently(remaining)

    async def _announce_downloads(self, platforms: set[Platform]) -> None:
        """Report the sizes of the origin's packages that are not cached. Only registries report sizes."""
        if self.origin_id is None or not platforms:
            return
        reported = dict(self.opened[self.origin_id].build_result().sizes)
        known = platforms & reported.keys()
        sizes = {platform: reported[platform] for platform in known - await self._find_cached(self.origin_id, known)}
        if not sizes:
            return
        avoidable: frozenset[Platform] = frozenset()
        if self.registry_trust is RegistryTrust.OFF:
            avoidable = self._reported_platforms - self.choice.required - self._sample_platforms
        self.report(
            DownloadsPlanned(
                address=self.release.address,
                version=self.release.version,
                source=self.origin_id,
                sizes=tuple(sorted(sizes.items())),
                avoidable=sum(size for platform, size in sizes.items() if platform in avoidable),
            )
        )

    async def _find_cached(self, source: str, platforms: Iterable[Platform]) -> frozenset[Platform]:
        claimed = self.opened[source].claimed
        archives = [(platform, zh) for platform in platforms for zh in claimed.get(platform, ()) if zh.scheme == ZH]
        return frozenset({platform for platform, zh in archives if await self.plan.is_cached(zh)})

    @property
    def _preferred_mirrors(self) -> list[str]:
        return sorted(self.plan.preferred_mirrors & self.opened.keys())

    async def _check_concurrently(self, packages: Iterable[tuple[str, Platform]]) -> None:
        async def check_one(source: str, platform: Platform) -> None:
            self.queried.add((source, platform))
            async with track_download(self.slots):
                await self.opened[source].check(platform)

        async with asyncio.TaskGroup() as group:
            for source, platform in packages:
                group.create_task(check_one(source, platform))

    async def _explain(self) -> None:
        """Check more platforms until every locked `h1` is explained or no platform remains."""
        if self._searches_mirror and self.choice.cached_only:
            return
        while unexplained := self._find_unexplained():
            source = self._select_reference_source()
            if source is None:
                return
            if not self.choice.cached_only and not self._searches_mirror:
                await self._wait_for_hint(source, unexplained)
            candidates = await self._rank_platforms(source, unexplained)
            if not candidates:
                break
            round_size = len(unexplained) + self._count_extra_downloads(source)
            await self._check((source, platform) for platform in candidates[:round_size])
        if self._searches_mirror:
            await self._check_skipped_guesses()

    @cached_property
    def _searches_mirror(self) -> bool:
        """Whether `_explain` hashes a mirror's packages. Read this only after the sources were opened.

        A wrong guess can then reveal a swapped package. The guesses must not depend on the cache or on other releases,
        or the same lock file would pass on one machine and fail on another.
        """
        if self.plan.replayable:
            return False  # The order is fixed already.
        is_mirrored = any(self.opened[mirror].platforms for mirror in self._preferred_mirrors)
        return is_mirrored or self._select_reference_source() != self.origin_id

    async def _check_skipped_guesses(self) -> None:
        """Check the platforms that a search would have tried, had `fix` not known the locked ones beforehand."""
        source = self._select_reference_source()
        if source is None:
            return
        locked = self.release.h1_hashes
        claimed, *less_likely = self._list_likely_platforms(source, locked)
        found_by_guessing = _find_matching_platforms(self.build_audit(), locked) - self.choice.required - claimed
        if not found_by_guessing:
            return
        rank = _rank_by_groups((claimed, *less_likely))
        last_match = max(map(rank, found_by_guessing))
        skipped = [platform for platform in self._get_remaining_platforms(source) if rank(platform) < last_match]
        await self._check((source, platform) for platform in sorted(skipped, key=rank))

    async def _wait_for_hint(self, source: str, unexplained: frozenset[Hash]) -> None:
        """Wait for another release's matches if the next downloads would otherwise be a guess."""
        unclaimed = unexplained.difference(*self.opened[source].claimed.values())
        if self.hint is not None and unclaimed and len(unexplained) < len(self._get_remaining_platforms(source)):
            await self.hint.wait(min(_MAX_HINT_WAIT_SECONDS, self.plan.limits.seconds / 10))

    def _count_extra_downloads(self, source: str) -> int:
        """Widen the search if downloads keep failing or the platform list is unusually long, so that it ends soon."""
        packages = self.opened[source].build_result().packages
        failures = sum(package.outcome is Outcome.NO_ANSWER for package in packages)
        return max(failures, len(packages) - _USUAL_MAX_PLATFORMS)

    def _find_unexplained(self) -> frozenset[Hash]:
        evidence = Evidence(self.build_audit(), self.choice.requested)
        return frozenset(
            hash_
            for hash_ in self.release.h1_hashes
            if not any(evidence.is_sufficient(hash_, observation) for observation in evidence.get_observations(hash_))
        )

    def _select_reference_source(self) -> str | None:
        """Return the origin registry unless it lacks the release, else the first source with unchecked platforms."""
        for source in self.sources:
            if source.ref.is_origin and self.opened[source.ref.id].build_result().outcome is not Outcome.NOT_THERE:
                return source.ref.id
        return next((source.ref.id for source in self.sources if self._get_remaining_platforms(source.ref.id)), None)

    def _get_remaining_platforms(self, source: str) -> frozenset[Platform]:
        platforms = self.opened[source].platforms or frozenset()
        return frozenset(platform for platform in platforms if (source, platform) not in self.queried)

    async def _rank_platforms(self, source: str, unexplained: frozenset[Hash]) -> Sequence[Platform]:
        """Return the source's unchecked platforms, starting with those most likely to explain a hash."""
        candidates = self._get_remaining_platforms(source)
        shortcuts: tuple[frozenset[Platform], ...] = ()
        if not self.plan.replayable and not self._searches_mirror:
            cached = await self._find_cached(source, candidates)
            shortcuts = (cached, frozenset() if self.hint is None else self.hint.platforms)
            if self.choice.cached_only:
                candidates = cached
        return sorted(candidates, key=_rank_by_groups(self._list_likely_platforms(source, unexplained, shortcuts)))

    def _list_likely_platforms(
        self, source: str, hashes: frozenset[Hash], shortcuts: Sequence[frozenset[Platform]] = ()
    ) -> list[frozenset[Platform]]:
        """Return groups of platforms that may have the hashes, the most likely group first."""
        mirrors = [] if self.plan.replayable else self._preferred_mirrors
        claimed = frozenset(
            platform
            for source_id in (source, *mirrors)
            for platform, listed in self.opened[source_id].claimed.items()
            if listed & hashes
        )
        # A bundle's reader must ask for the packages that its author downloaded, whatever their machine or version.
        if self.plan.replayable:
            return [claimed]
        mirrored = frozenset(platform for mirror in mirrors for platform in self.opened[mirror].platforms or ())
        return [claimed, mirrored, *shortcuts, frozenset({current_platform()}), _OFTEN_LOCKED]

    def build_audit(self) -> Audit:
        """Return the results so far, in source order."""
        return Audit(
            address=self.release.address,
            version=self.release.version,
            source_answers=tuple(
                self._attach_attestations(self._build_source_result(source)) for source in self.sources
            ),
            problems=(*self.release.problems, *([self._build_timeout_problem()] if self.timed_out else [])),
            chain=self.release.chain,
            registry_date=self.registry_date,
            trusts_registry_hashes=self.registry_trust is RegistryTrust.ON,
        )

    def _attach_attestations(self, result: SourceResult) -> SourceResult:
        if not self.plan.bundles:
            return result
        from lockwarden.core.signing.cosign.attestations import attach_attestations

        return attach_attestations(result, self.plan.bundles)

    @property
    def _skip_reason(self) -> str:
        seconds = format_seconds(self.plan.limits.seconds)
        return f"not checked because the audit timed out after {seconds}" if self.timed_out else _CANCELLED

    @property
    def _skip_hint(self) -> str:
        return Hint("increase `--timeout`", Action.RAISE_TIMEOUT) if self.timed_out else "run the audit again"

    def _build_timeout_problem(self) -> Problem:
        unopened = [source.ref.id for source in self.sources if source.ref.id not in self.opened]
        unresponsive = f" (no response from {', '.join(unopened)})" if unopened else ""
        return Problem(
            code=ProblemCode.AUDIT_OUT_OF_TIME,
            severity=Severity.WARNING,
            message=f"the audit of {self.release.address} {self.release.version} timed out after "
            f"{format_seconds(self.plan.limits.seconds)} and is incomplete{unresponsive}",
            hint=Hint(
                "increase `--timeout`, or find out why the registry or mirror is slow",
                Action.RAISE_TIMEOUT_OR_INVESTIGATE,
            ),
        )

    def _build_source_result(self, source: Source) -> SourceResult:
        cause = Cause(code=ProblemCode.AUDIT_OUT_OF_TIME if self.timed_out else ProblemCode.INCOMPLETE)
        release = self.opened.get(source.ref.id)
        if release is None:
            return SourceResult(
                source=source.ref,
                outcome=Outcome.NOT_ASKED,
                detail=self._skip_reason,
                hint=self._skip_hint,
                cause=cause,
            )
        result = release.build_result()
        if result.outcome is not Outcome.ANSWERED:
            return result
        missing = self._get_requested_platforms(source.ref.id) - {package.platform for package in result.packages}
        skipped = tuple(
            PackageFacts(
                platform=platform,
                outcome=Outcome.NOT_ASKED,
                detail=self._skip_reason,
                hint=self._skip_hint,
                cause=cause,
            )
            for platform in sorted(missing, key=by_popularity)
        )
        return replace(result, packages=(*result.packages, *skipped))
