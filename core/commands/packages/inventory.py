"""Read the contents of the packages that a check verified, for an SBOM.

This runs after the check and cannot change its result. A check can rely on cached hashes alone, so a package that is
not in the cache is downloaded again.
"""

from collections import defaultdict
from collections.abc import Sequence

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.packages.release_packages import PackageReader, ReleaseInRoot, open_package_reader
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.contents.verified_packages import (
    UnavailablePackage,
    VerifiedPackage,
    explain_unverified,
    list_verified_packages,
    select_inventory_platforms,
)
from lockwarden.core.review.listing.inventory import InventoryRelease, PackageContents, Release, build_inventory
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.go_builds import DeclaredBuild
from lockwarden.core.workspace.discovery.unlocked_roots import find_unlocked_roots


class _PackageToRead(Struct, frozen=True, kw_only=True):
    """One set of files that the check verified, and the first root that locks it."""

    release: ReleaseInRoot
    provider: ProviderReview
    platform: Platform
    h1: Hash

    def select_copies(self, provider: ProviderReview) -> list[VerifiedPackage]:
        return [package for package in list_verified_packages(provider, self.platform) if package.h1 == self.h1]


async def read_inventory(
    reviews: Sequence[Review], options: AuditOptions, runtime: Runtime
) -> tuple[InventoryRelease, ...]:
    """Return every locked release with its contents. A package that cannot be read is marked, not raised."""
    contents: defaultdict[Release, list[PackageContents]] = defaultdict(list)
    choice = options.platforms

    # 1. Find the distinct verified packages.
    wanted: dict[tuple[Release, Platform, Hash], _PackageToRead] = {}
    entries = ((review, provider) for review in reviews for provider in review.providers)
    for review, provider in entries:
        release = provider.address, provider.entry.version
        in_root = ReleaseInRoot(entry=provider.entry, lock_file=review.lock_file, context=review.context)
        platforms = select_inventory_platforms(
            provider, choice.requested, is_automatic=not options.named_platforms, all_platforms=choice.all_platforms
        )
        for platform in platforms:
            packages = list_verified_packages(provider, platform)
            if not packages:
                reason = explain_unverified(provider, platform)
                contents[release].append(PackageContents(platform=platform, h1=None, build=reason))
            for package in packages:
                item = _PackageToRead(release=in_root, provider=provider, platform=platform, h1=package.h1)
                wanted.setdefault((release, platform, package.h1), item)

    # 2. Read them. The check has already downloaded what `--fresh` asked for.
    async with open_package_reader(replace(options, fresh=False), runtime, runtime.report) as reader:
        builds = await _read_builds(reader, list(wanted.values()))
    for (release, platform, h1), build in zip(wanted, builds, strict=True):
        contents[release].append(PackageContents(platform=platform, h1=h1, build=build))
    return build_inventory(reviews, contents)


def list_skipped_unlocked_roots(result: RunResult, options: AuditOptions, runtime: Runtime) -> list[str]:
    """Return the roots without a lock file that `--affected-only` left out. The check did not look for them. Blocks."""
    # A skipped lock file already marks the SBOM as incomplete, which saves parsing every root.
    if result.skipped_roots:
        return []
    finder = create_context_loader(options, runtime)
    if finder.model is None:
        return []
    roots = find_unlocked_roots(runtime.paths, [file.path for file in result.files], finder, finder.model)
    reported = {root.path for root in result.unlocked_roots}
    return [str(root.file) for root in roots if str(root.file) not in reported]


async def _read_builds(
    reader: PackageReader, items: Sequence[_PackageToRead]
) -> list[DeclaredBuild | UnavailablePackage]:
    builds = [await reader.read_first_build(item.provider, item.select_copies(item.provider)) for item in items]

    # Download what the cache lacks. The releases of one platform share an audit, so that they download in parallel.
    missing: defaultdict[Platform, list[int]] = defaultdict(list)
    for index, build in enumerate(builds):
        if isinstance(build, UnavailablePackage):
            missing[items[index].platform].append(index)
    for platform, indexes in missing.items():
        providers = await reader.download([items[index].release for index in indexes], platform)
        for index, provider in zip(indexes, providers, strict=True):
            if copies := items[index].select_copies(provider):
                builds[index] = await reader.read_first_build(provider, copies)
            else:
                builds[index] = explain_unverified(provider, platform)
    return builds
