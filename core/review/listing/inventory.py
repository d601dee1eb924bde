"""The releases that a run's lock files lock, with what their packages contain. An SBOM is rendered from this."""

from collections.abc import Iterable, Mapping
from enum import StrEnum

from msgspec import Struct

from lockwarden.core.review.contents.verified_packages import UnavailablePackage, list_signers
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.go_builds import DeclaredBuild, GoBuild, MissingBuild
from lockwarden.core.values.platforms import by_popularity

Release = tuple[ProviderAddress, Version]


class CheckResult(StrEnum):
    """The worst result of a release in any root. The values appear in SBOMs."""

    PASSED = "passed"
    FAILED = "failed"
    INCOMPLETE = "incomplete"
    SKIPPED = "skipped"


class PackageContents(Struct, frozen=True, kw_only=True):
    """The result of reading one platform's package."""

    platform: Platform
    h1: Hash | None
    """None if the platform has no verified package."""
    build: DeclaredBuild | UnavailablePackage

    @property
    def omission(self) -> str:
        """Why the package's modules are unknown. Empty if they were read."""
        if isinstance(self.build, UnavailablePackage):
            return self.build.reason
        if isinstance(self.build, MissingBuild):
            return self.build.label
        return ""


class InventoryRelease(Struct, frozen=True, kw_only=True):
    """One release, across all roots. Every list is sorted."""

    address: ProviderAddress
    version: Version
    lock_files: tuple[str, ...]
    result: CheckResult
    hashes: tuple[tuple[Platform, Hash], ...]
    """The locked package hashes that are confirmed."""
    signers: tuple[str, ...]
    packages: tuple[PackageContents, ...]
    """Empty if the release was skipped."""

    @property
    def builds(self) -> tuple[GoBuild, ...]:
        return tuple(package.build for package in self.packages if isinstance(package.build, GoBuild))

    @property
    def has_unread_packages(self) -> bool:
        return not self.packages or len(self.builds) < len(self.packages)

    @property
    def has_other_executables(self) -> bool:
        return any(build.other_executables for build in self.builds)

    @property
    def has_all_contents(self) -> bool:
        return not self.has_unread_packages and not self.has_other_executables


def build_inventory(
    reviews: Iterable[Review], contents: Mapping[Release, Iterable[PackageContents]]
) -> tuple[InventoryRelease, ...]:
    """Combine the entries of all lock files into one item per release."""
    lock_files: dict[Release, set[str]] = {}
    checked: dict[Release, list[ProviderReview]] = {}
    for review in reviews:
        for entry in review.lock_file.entries:
            lock_files.setdefault((entry.address, entry.version), set()).add(review.lock_file.path)
        for provider in review.providers:
            checked.setdefault((provider.address, provider.entry.version), []).append(provider)
    releases = sorted(lock_files, key=lambda release: (release[0].sort_key, release[1], str(release[1])))
    return tuple(
        _describe_release(release, lock_files[release], checked.get(release, []), contents.get(release, ()))
        for release in releases
    )


def _describe_release(
    release: Release, lock_files: set[str], providers: list[ProviderReview], packages: Iterable[PackageContents]
) -> InventoryRelease:
    hashes: set[tuple[Platform, Hash]] = set()
    signers: set[str] = set()
    for provider in providers:
        # Unlocked hashes are left out, because the cache decides which of them an audit comes across.
        confirmed = [row for row in provider.rows if row.verdict is Verdict.CONFIRMED]
        hashes.update((platform, row.hash) for row in confirmed for platform in row.platforms)
        signers.update(list_signers(provider, frozenset(row.hash for row in confirmed)))
    address, version = release
    return InventoryRelease(
        address=address,
        version=version,
        lock_files=tuple(sorted(lock_files)),
        result=_combine_results(providers, is_skipped_somewhere=len(providers) < len(lock_files)),
        hashes=tuple(sorted(hashes, key=lambda pair: (by_popularity(pair[0]), pair[1]))),
        signers=tuple(sorted(signers)),
        packages=tuple(sorted(set(packages), key=_rank_package)),
    )


def _combine_results(providers: list[ProviderReview], *, is_skipped_somewhere: bool) -> CheckResult:
    code = combine_exit_codes(provider.exit_code for provider in providers)
    if code is ExitCode.FINDINGS:
        return CheckResult.FAILED
    if code is ExitCode.INCOMPLETE:
        return CheckResult.INCOMPLETE
    # A root that `--changed-only` skipped may lock other hashes than the roots that passed.
    if is_skipped_somewhere:
        return CheckResult.SKIPPED
    return CheckResult.PASSED


def _rank_package(package: PackageContents) -> tuple[object, ...]:
    return by_popularity(package.platform), str(package.h1), package.omission
