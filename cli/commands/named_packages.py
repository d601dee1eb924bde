"""Download and verify the releases that `package-diff` is given as `PROVIDER@VERSION`."""

from collections.abc import Sequence
from functools import partial

from msgspec import Struct

from lockwarden.cli.shared.audits import run_with_progress
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.packages.trees import InspectedPackage
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions, RawOptions
from lockwarden.core.authentication.evidence.source_answers import format_source
from lockwarden.core.commands.packages.release_arguments import resolve_release
from lockwarden.core.commands.packages.release_packages import PackageReader, ReleaseInRoot, open_package_reader
from lockwarden.core.review.contents.verified_packages import (
    UnavailablePackage,
    explain_unverified,
    list_signers,
    list_verified_packages,
)
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.values import Platform
from lockwarden.core.workspace.discovery.lock_files import load_lock_files
from lockwarden.core.workspace.layout.recursion import should_recurse


class FetchedPackage(Struct, frozen=True, kw_only=True):
    package: InspectedPackage
    provenance: str
    """Where the package came from, and who signed it."""


def fetch_releases(arguments: Sequence[str], raw_options: RawOptions) -> list[FetchedPackage | UnavailablePackage]:
    """Return one package of each release, all for the same platform. Raises InputError or ToolError."""
    recursive = should_recurse(())
    options = load_options(raw_options, recursive=recursive)
    runtime = build_command_runtime(options, recursive=recursive)
    finder = create_context_loader(options, runtime)
    files = load_lock_files((), finder, recursive=recursive, client=options.client).files
    releases = [resolve_release(argument, files, finder, options.client) for argument in arguments]
    return run_with_progress(partial(_fetch_packages, releases, options), runtime)


async def _fetch_packages(
    releases: Sequence[ReleaseInRoot], options: AuditOptions, runtime: Runtime
) -> list[FetchedPackage | UnavailablePackage]:
    async with open_package_reader(options, runtime, runtime.report) as reader:
        platform, providers = await reader.download_for_comparison(releases)
        return [await _inspect_release(reader, provider, platform) for provider in providers]


async def _inspect_release(
    reader: PackageReader, provider: ProviderReview, platform: Platform
) -> FetchedPackage | UnavailablePackage:
    packages = list_verified_packages(provider, platform)
    if not packages:
        return explain_unverified(provider, platform).name_release(provider)

    # Only archives can be compared, so an unpacked directory is the last resort.
    package = min(packages, key=lambda candidate: candidate.facts.zh is None)
    name = f"{provider.address} {provider.entry.version} ({platform})"
    inspected = await reader.inspect(provider, package, name)
    if isinstance(inspected, UnavailablePackage):
        return inspected.name_release(provider)

    source = format_source(package.source.id, provider.address)
    if any(row.needs_in_house_approval for row in provider.rows if row.hash in package.facts.hashes):
        return FetchedPackage(package=inspected, provenance=f"from {source}, in-house and not approved")
    if signers := sorted(list_signers(provider, package.facts.hashes)):
        return FetchedPackage(package=inspected, provenance=f"from {source}, signed by {', '.join(signers)}")
    return FetchedPackage(package=inspected, provenance=f"from {source}, with no verified signature")
