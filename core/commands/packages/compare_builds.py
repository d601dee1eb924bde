"""Compare the builds of the two releases in an upgrade."""

from msgspec import Struct

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.commands.packages.release_packages import ReleaseInRoot, open_package_reader
from lockwarden.core.review.contents.build_comparison import BuildComparison, compare_builds
from lockwarden.core.review.contents.verified_packages import (
    UnavailablePackage,
    explain_unverified,
    list_verified_packages,
)
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Platform


class UpgradeBuilds(Struct, frozen=True, kw_only=True):
    platform: Platform
    """The platform whose packages were compared."""
    comparison: BuildComparison


async def compare_upgrade_builds(
    old: LockedProvider,
    new: LockedProvider,
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback,
    *,
    review: Review,
) -> UpgradeBuilds | UnavailablePackage:
    """Fetch one package of each release, unless it is cached, and compare what the executables declare.

    Each package must match a confirmed or approved hash of its entry. `review` is the root of the upgrade, which
    selects the client, sources, policy and approvals. The audits that `report` receives cover only one platform.
    Raises ToolError if gpg is missing, and InputError if the cache is unusable.
    """
    releases = [ReleaseInRoot(entry=entry, lock_file=review.lock_file, context=review.context) for entry in (old, new)]
    builds = []
    async with open_package_reader(options, runtime, report) as reader:
        platform, providers = await reader.download_for_comparison(releases)
        for provider in providers:
            if packages := list_verified_packages(provider, platform):
                build = await reader.read_first_build(provider, packages)
            else:
                build = explain_unverified(provider, platform)
            if isinstance(build, UnavailablePackage):
                return build.name_release(provider)
            builds.append(build)
    return UpgradeBuilds(platform=platform, comparison=compare_builds(*builds))
