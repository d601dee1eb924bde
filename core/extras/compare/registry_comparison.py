"""Compare the packages, signers and locked hashes of a provider version at two origin registries.

Agreement does not prove that either registry is correct.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from functools import cached_property
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import (
    ComputedLocally,
    Observation,
    ReportedByRegistry,
    SignedBy,
)
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceResult
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.repairs.broken_releases import list_release_faults
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedHash
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.labels import LabelledEnum


class PackageComparison(LabelledEnum):
    """The result of comparing one platform's package at both registries."""

    SAME_BYTES = "same bytes", "identical"
    SAME_CONTENT = "same content in another archive", "same content in a different archive"
    OTHER_CONTENT = "other content", "different content"
    OTHER_ARCHIVE = "another archive, whose content was not compared", "different archive (content not compared)"
    ONLY_FIRST = "only at the first", "only in the first registry"
    ONLY_SECOND = "only at the second", "only in the second registry"
    UNKNOWN = "not known", "unknown"


class Likeness(LabelledEnum):
    """Whether a property is the same at both registries."""

    SAME = "same", "same"
    OTHER = "other", "different"
    UNKNOWN = "not known", "unknown"


_DIFFERENT: Final = frozenset(PackageComparison) - {PackageComparison.SAME_BYTES, PackageComparison.UNKNOWN}


class RegistryRelease(Struct, frozen=True, kw_only=True, dict=True):
    """A provider version as observed at one registry."""

    review: ProviderReview
    """Review of the locked hashes against this registry alone, without a policy."""

    @property
    def host(self) -> str:
        return self.review.address.hostname.display

    @cached_property
    def result(self) -> SourceResult | None:
        """The registry's result, or None if it was not queried."""
        return None if self.review.audit is None else self.review.audit.origin

    @property
    def outcome(self) -> Outcome:
        return Outcome.NOT_ASKED if self.result is None else self.result.outcome

    @property
    def detail(self) -> str:
        """Why the query failed, or what was not found."""
        return (
            "the registry was not queried because it is not among the selected sources"
            if self.result is None
            else self.result.detail
        )

    @property
    def platforms(self) -> frozenset[Platform] | None:
        """The version's platforms, or None if the registry does not list them."""
        return None if self.result is None else self.result.platforms

    @cached_property
    def faults(self) -> tuple[Problem, ...]:
        """What is wrong with the release at this registry, such as a stale checksum or a deleted package."""
        if self.review.audit is None or self.outcome is Outcome.NOT_THERE:
            return ()
        return tuple(list_release_faults(self.review.audit))

    @cached_property
    def unusable_packages(self) -> tuple[PackageFacts, ...]:
        """The packages of listed platforms that the registry does not serve, or that `init` rejects."""
        missing = {item.platform for item in self._packages if item.outcome is Outcome.NOT_THERE}
        missing.intersection_update(self.platforms or ())
        return tuple(item for item in self._packages if item.client_refusal or item.platform in missing)

    @cached_property
    def failed_downloads(self) -> tuple[PackageFacts, ...]:
        """The packages that were needed but did not arrive, although the release may be intact."""
        explained = {fault.cause for fault in self.faults} - {None}
        failed = (item for item in self._packages if item.outcome is Outcome.NO_ANSWER)
        return tuple(item for item in failed if item.cause not in explained)

    @property
    def _packages(self) -> Iterable[PackageFacts]:
        return () if self.result is None else self.result.packages

    @cached_property
    def signers(self) -> frozenset[str]:
        """Fingerprints of the keys with accepted signatures on the checksums."""
        return frozenset(
            observation.fingerprint
            for _, observation in self._observations
            if isinstance(observation, SignedBy) and observation.vouches
        )

    @cached_property
    def zh(self) -> Mapping[Platform, frozenset[Hash]]:
        """The listed and computed `zh` hashes for each platform."""
        return self._group_by_platform(ZH, (SignedBy, ReportedByRegistry, ComputedLocally))

    @cached_property
    def h1(self) -> Mapping[Platform, frozenset[Hash]]:
        """The `h1` of each package that was downloaded."""
        return self._group_by_platform(H1, (ComputedLocally,))

    def _group_by_platform(
        self, scheme: str, kinds: tuple[type[Observation], ...]
    ) -> Mapping[Platform, frozenset[Hash]]:
        grouped: defaultdict[Platform, set[Hash]] = defaultdict(set)
        for hash_, observation in self._observations:
            if (
                hash_.scheme == scheme
                and isinstance(observation, kinds)
                and observation.vouches
                and observation.platform is not None
            ):
                grouped[observation.platform].add(hash_)
        return {platform: frozenset(hashes) for platform, hashes in grouped.items()}

    @property
    def _observations(self) -> Iterable[tuple[Hash, Observation]]:
        return () if self.result is None else self.result.observations


class ComparedPackage(Struct, frozen=True, kw_only=True):
    platform: Platform
    result: PackageComparison
    first: frozenset[Hash]
    """The `zh` hashes at the first registry. Empty if unknown."""
    second: frozenset[Hash]


class ComparedHash(Struct, frozen=True, kw_only=True):
    locked: LockedHash
    first: Verdict
    second: Verdict
    same_package: bool = False
    """Whether the hash was computed from a package that one registry served and the other also lists."""

    @property
    def result(self) -> Likeness:
        """Whether the hash identifies the same package at both registries, and so survives a migration."""
        if self.same_package:
            return Likeness.SAME
        if Verdict.UNCHECKED in {self.first, self.second}:
            return Likeness.UNKNOWN
        both = self.first is Verdict.CONFIRMED and self.second is Verdict.CONFIRMED
        return Likeness.SAME if both else Likeness.OTHER


class RegistryComparison(Struct, frozen=True, kw_only=True, dict=True):
    """One locked version at two registries."""

    first: RegistryRelease
    second: RegistryRelease
    locked: ProviderAddress
    """The provider address in the lock file."""
    hashes: tuple[ComparedHash, ...]
    """The locked hashes, in file order."""

    @property
    def version(self) -> Version:
        return self.first.review.entry.version

    @property
    def availability(self) -> Likeness:
        """Whether both have the version."""
        outcomes = {self.first.outcome, self.second.outcome}
        if not outcomes <= {Outcome.ANSWERED, Outcome.NOT_THERE}:
            return Likeness.UNKNOWN
        return Likeness.SAME if outcomes == {Outcome.ANSWERED} else Likeness.OTHER

    @cached_property
    def platforms(self) -> Likeness:
        """Whether both have the same set of platforms."""
        if self.availability is not Likeness.SAME or self.first.platforms is None or self.second.platforms is None:
            return Likeness.UNKNOWN
        return Likeness.SAME if self.first.platforms == self.second.platforms else Likeness.OTHER

    @cached_property
    def signers(self) -> Likeness:
        """Whether the same keys signed at both, or none at either."""
        if self.availability is not Likeness.SAME:
            return Likeness.UNKNOWN
        return Likeness.SAME if self.first.signers == self.second.signers else Likeness.OTHER

    @cached_property
    def packages(self) -> tuple[ComparedPackage, ...]:
        """Comparisons for every platform at either registry, sorted by name."""
        if self.availability is not Likeness.SAME:
            return ()
        platforms = (platform for side in (self.first, self.second) for platform in (*(side.platforms or ()), *side.zh))
        return tuple(self._compare_package(platform) for platform in sorted(set(platforms)))

    def _compare_package(self, platform: Platform) -> ComparedPackage:
        first, second = (side.zh.get(platform, frozenset()) for side in (self.first, self.second))
        return ComparedPackage(
            platform=platform, result=self._classify_package(platform, first, second), first=first, second=second
        )

    def _classify_package(
        self, platform: Platform, first: frozenset[Hash], second: frozenset[Hash]
    ) -> PackageComparison:
        if first and second:
            if first == second:
                return PackageComparison.SAME_BYTES
            first_h1, second_h1 = (side.h1.get(platform) for side in (self.first, self.second))
            if first_h1 is None or second_h1 is None:
                return PackageComparison.OTHER_ARCHIVE
            return PackageComparison.SAME_CONTENT if first_h1 == second_h1 else PackageComparison.OTHER_CONTENT
        if platform not in (self.first.platforms or {platform}):
            return PackageComparison.ONLY_SECOND
        if platform not in (self.second.platforms or {platform}):
            return PackageComparison.ONLY_FIRST
        return PackageComparison.UNKNOWN

    @property
    def _results(self) -> set[Likeness]:
        return {self.availability, self.platforms, self.signers, *(hash_.result for hash_ in self.hashes)}

    @property
    def differs(self) -> bool:
        return Likeness.OTHER in self._results or any(package.result in _DIFFERENT for package in self.packages)

    @property
    def exit_code(self) -> ExitCode:
        sides = (self.first, self.second)
        # Equal signed checksums are not enough: `init` also needs the registry's own data and the package.
        has_faults = any(side.faults or side.unusable_packages for side in sides)
        has_unknown_package = any(package.result is PackageComparison.UNKNOWN for package in self.packages)
        has_failed_download = any(side.failed_downloads for side in sides)
        is_incomplete = Likeness.UNKNOWN in self._results or has_unknown_package or has_failed_download
        return select_exit_code(failed=self.differs or has_faults, incomplete=is_incomplete)


def compare_registries(first: ProviderReview, second: ProviderReview, locked: ProviderAddress) -> RegistryComparison:
    """Compare two reviews of the same locked hashes, one from each registry."""
    rows = [{row.hash: row for row in provider.rows if row.locked} for provider in (first, second)]
    sides = (RegistryRelease(review=first), RegistryRelease(review=second))
    listed = [frozenset(hash_ for zh_hashes in side.zh.values() for hash_ in zh_hashes) for side in sides]
    hashes = {hash_.hash: hash_ for hash_ in first.entry.hashes}
    return RegistryComparison(
        first=sides[0],
        second=sides[1],
        locked=locked,
        hashes=tuple(
            ComparedHash(
                locked=locked_hash,
                first=rows[0][hash_].verdict,
                second=rows[1][hash_].verdict,
                same_package=any(_find_source_archives(rows[side][hash_]) & listed[1 - side] for side in (0, 1)),
            )
            for hash_, locked_hash in hashes.items()
        ),
    )


def _find_source_archives(row: HashRow) -> frozenset[Hash]:
    """The archives that a confirmed `h1` was computed from."""
    if row.verdict is not Verdict.CONFIRMED or row.hash.scheme != H1:
        return frozenset()
    computed = (
        observation
        for observation in row.observations
        if isinstance(observation, ComputedLocally) and observation.vouches
    )
    return frozenset(observation.package_zh for observation in computed if observation.package_zh is not None)


class ComparedFile(Struct, frozen=True, kw_only=True):
    path: str
    comparisons: tuple[RegistryComparison, ...]
    skipped: tuple[ProviderAddress, ...]
    """Providers that belong to other registries."""
    in_house: tuple[ProviderAddress, ...] = ()
    """Providers that the policy declares, and whose names no registry may receive."""

    @property
    def exit_code(self) -> ExitCode:
        """The most severe exit code, or INCOMPLETE if nothing was compared."""
        codes = [comparison.exit_code for comparison in self.comparisons]
        return combine_exit_codes(codes) if codes else ExitCode.INCOMPLETE
