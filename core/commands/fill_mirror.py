"""The steps of `fill-mirror`: audit the lock files, and copy their verified packages to a mirror directory."""

import asyncio
import errno
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from contextlib import nullcontext
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.batch import LockedRelease, audit_files, plan_releases
from lockwarden.core.audit.configured_sources import ORIGINS
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runner import build_store_settings
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice, ReleasePlan
from lockwarden.core.cache.retained_packages import RetainingStore
from lockwarden.core.evidence.events import EventCallback, PackageChecked, ignore_event
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, Problem
from lockwarden.core.reports.filled_mirror import FilledMirror, MirroredPackage
from lockwarden.core.reports.model.result import FileProblem, FileResult
from lockwarden.core.review.mirrors.selection import (
    FillStatus,
    Selection,
    compare_with_existing,
    is_approved,
    report_omissions,
    select_packages,
)
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.sources.local.layout import find_provider
from lockwarden.core.sources.local.mirror import FilesystemMirrorSource
from lockwarden.core.sources.local.writing import MirroredProvider, lock_mirror
from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.system.blocking import run_in_thread, run_stoppable
from lockwarden.core.values import Platform, ProblemCode, Severity
from lockwarden.core.values.errors import InputError, SourceError
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.workspace.lock_files import LoadedLockFile


async def fill_mirror(
    loaded: Sequence[LoadedLockFile],
    output: str,
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback = ignore_event,
    *,
    dry_run: bool = False,
) -> FilledMirror:
    """Copy the locked packages that pass the audit to `output`. One failure does not stop the other packages.

    Raises InputError if the directory is unusable, and ToolError if a required program is missing.
    """
    base = Path(output)
    if not output or "\0" in output or base.is_file():
        raise InputError(f"cannot use “{output}” as a mirror directory", hint="choose a new or existing directory")
    options = _adapt_options(options)
    cache_dir, key, limits = build_store_settings(options, runtime)
    store = RetainingStore(
        cache_dir, key=key, limits=limits, now=lambda: runtime.now().timestamp(), fresh=options.fresh
    )
    with nullcontext() if dry_run else lock_mirror(base):
        async with store:
            filler = _MirrorFiller(base, store, options, report, dry_run=dry_run)

            # 1. Hash what the mirror already has. The store then offers these files in place of downloads.
            await filler.inspect(plan_releases((file.lock_file, file.context) for file in loaded if file.lock_file))

            # 2. Audit the lock files as `check` does. The store keeps every download.
            run = await audit_files(loaded, options, replace(runtime, package_store=store), report)

            # 3. Copy the packages that passed, and index them.
            files = [await filler.fill(file) for file in run.files]
    return FilledMirror(run=replace(run, files=tuple(files)), output=output, dry_run=dry_run, packages=filler.packages)


def _adapt_options(options: AuditOptions) -> AuditOptions:
    """Default to the origin registry, and to the locked platforms without this machine's."""
    platforms = PlatformChoice(
        requested=options.named_platforms, explain=True, all_platforms=options.platforms.all_platforms
    )
    # The CLI configuration and the user's settings usually name the very mirror that is being filled.
    settings = options.settings
    if settings is not None and settings.sources:
        return replace(options, platforms=platforms, sources=(ORIGINS,), settings=replace(settings, sources=False))
    return replace(options, platforms=platforms, sources=options.sources or (ORIGINS,))


class _MirrorFiller:
    """Tracks a mirror's contents while the lock files are processed, so that each package is handled once."""

    def __init__(
        self, base: Path, store: RetainingStore, options: AuditOptions, report: EventCallback, *, dry_run: bool
    ) -> None:
        self._base = base
        self._store = store
        self._options = options
        self._report = report
        self._dry_run = dry_run
        self._contents: defaultdict[LockedRelease, dict[Platform, PackageFacts]] = defaultdict(dict)
        """The archives that have the standard name."""
        self._other_copies: defaultdict[LockedRelease, list[PackageFacts]] = defaultdict(list)
        """Packages that `init` may find first, such as unpacked directories. They are never modified."""
        self._unreadable: dict[LockedRelease, str] = {}
        self._results: dict[tuple[LockedRelease, Platform], MirroredPackage] = {}

    @property
    def packages(self) -> tuple[MirroredPackage, ...]:
        results = self._results.values()
        return tuple(sorted(results, key=lambda item: (str(item.provider), item.version, by_popularity(item.platform))))

    async def inspect(self, releases: Iterable[ReleasePlan]) -> None:
        """Hash the mirror's packages of these releases."""
        if not self._base.exists():
            return
        async with asyncio.TaskGroup() as group:
            for release in releases:
                group.create_task(self._inspect_release(release))

    async def _inspect_release(self, plan: ReleasePlan) -> None:
        release = address, version = plan.address, plan.version
        locks_archives = any(hash_.scheme == ZH for hash_ in plan.locked)
        try:
            found = await asyncio.to_thread(find_provider, self._base, address)
        except SourceError as error:
            self._unreadable[release] = error.message
            return
        source = FilesystemMirrorSource(self._base, self._store)
        directory = MirroredProvider(self._base, address)
        for local in found.select_version(version):
            package = (await source.examine(local, provider_type=address.type)).package
            if local.path == directory.directory / directory.name_package(version, local.platform):
                self._contents[release][local.platform] = package
            else:
                self._other_copies[release].append(package)
            # A damaged zip header keeps the h1, which is all that most network mirrors list.
            if locks_archives and package.zh is not None and package.zh not in plan.locked:
                self._store.forget(package.zh)
            self._report_progress(release, local.platform, "verified")

    async def fill(self, file: FileResult) -> FileResult:
        """Copy a lock file's packages, and add a problem for each one that did not reach the mirror."""
        if file.review is None:
            return file
        providers = []
        write_errors: list[FileProblem] = []
        for provider in file.review.providers:
            problems, failures = await self._fill_release(file.review, provider)
            providers.append(replace(provider, problems=(*provider.problems, *problems)))
            write_errors += (_report_write_error(failure, provider.entry.line) for failure in failures)
        review = replace(file.review, providers=tuple(providers))
        return replace(file, review=review, problems=(*file.problems, *write_errors))

    async def _fill_release(
        self, review: Review, provider: ProviderReview
    ) -> tuple[list[Problem], list[MirroredPackage]]:
        """Return the entry's new problems, and the packages that could not be written."""
        release = provider.address, provider.entry.version
        named, all_platforms = self._options.named_platforms, self._options.platforms.all_platforms
        selections = select_packages(review, provider, named, all_platforms=all_platforms)
        results = {item.platform: await self._place(review, provider, item) for item in selections}

        # Indexes come last, so that they never list a package that is not in place.
        placed = [platform for platform, result in results.items() if result.status.is_in_mirror]
        if placed and not self._dry_run:
            try:
                await run_in_thread(self._write_indexes, release, placed)
            except OSError as error:
                reason = f"its index cannot be updated: {describe_os_error(error)}"
                results |= {item: _build_omission(release, item, FillStatus.FAILED, reason) for item in placed}

        for result in results.values():
            self._record(release, result)
        skipped = [item for item in selections if results[item.platform].status is FillStatus.SKIPPED]
        problems = report_omissions(provider, bool(selections), skipped)
        problems += (_report_conflict(result) for result in results.values() if result.status is FillStatus.CONFLICT)
        return problems, [result for result in results.values() if result.status is FillStatus.FAILED]

    def _record(self, release: LockedRelease, result: MirroredPackage) -> None:
        """Keep one result per package. A later lock file matters only if it gets the package into the mirror."""
        earlier = self._results.get((release, result.platform))
        if earlier is None or (result.status.is_in_mirror and not earlier.status.is_in_mirror):
            self._results[release, result.platform] = result

    async def _place(self, review: Review, provider: ProviderReview, selection: Selection) -> MirroredPackage:
        """Bring one package into the mirror if it is not there yet."""
        release, platform = (provider.address, provider.entry.version), selection.platform
        package, existing = selection.package, self._contents[release].get(platform)
        if existing is not None and existing.h1_directory is not None and is_approved(review, provider, existing):
            package = existing  # An approved build stays, although the sources have another one or none.
        if package is None:
            return _build_omission(release, platform, FillStatus.SKIPPED, selection.reason)

        directory = MirroredProvider(self._base, provider.address)
        try:
            directory.check_directory()
            target = directory.get_package_path(provider.entry.version, platform)
            status, rival = self._compare(release, package)
            if status.is_written and not self._dry_run:
                await run_stoppable(partial(self._copy, directory, package, target))
                self._report_progress(release, platform, "copied")
        except OSError as error:
            return _build_omission(release, platform, FillStatus.FAILED, describe_os_error(error))
        if status is FillStatus.CONFLICT:
            return _build_omission(release, platform, status, f"the mirror has a different package at {rival}")
        self._contents[release][platform] = replace(package, location=str(target))
        return MirroredPackage(
            provider=provider.address,
            version=provider.entry.version,
            platform=platform,
            status=status,
            path=str(target),
            size=package.size or 0,
            h1=package.h1_directory,
            zh=package.zh,
        )

    def _compare(self, release: LockedRelease, package: PackageFacts) -> tuple[FillStatus, str]:
        """Return what to do with a package, and the path of a conflicting one.

        Raises OSError if the mirror's package is unreadable, because it may be intact.
        """
        existing = self._contents[release].get(package.platform)
        if release in self._unreadable:
            raise OSError(errno.EIO, self._unreadable[release])
        if existing is not None and existing.outcome is not Outcome.ANSWERED:
            raise OSError(errno.EIO, existing.detail)
        for other in self._other_copies[release]:
            if other.platform == package.platform and other.h1_directory != package.h1_directory:
                return FillStatus.CONFLICT, other.location
        return compare_with_existing(package, existing), "" if existing is None else existing.location

    def _copy(self, directory: MirroredProvider, package: PackageFacts, target: Path, stop: Callable[[], bool]) -> None:
        source = None if package.zh is None else self._store.locate(package.zh)
        if package.zh is None or source is None:
            raise OSError(errno.ENOENT, "the downloaded package is no longer available")
        directory.prepare()
        directory.copy_package(source, target, package.zh, stop)

    def _write_indexes(self, release: LockedRelease, platforms: Iterable[Platform]) -> None:
        address, version = release
        directory = MirroredProvider(self._base, address)
        directory.prepare()
        directory.update_indexes(version, {platform: self._contents[release][platform] for platform in platforms})

    def _report_progress(self, release: LockedRelease, platform: Platform, outcome: str) -> None:
        address, version = release
        source = str(self._base)
        self._report(
            PackageChecked(address=address, version=version, source=source, platform=platform, outcome=outcome)
        )


def _build_omission(release: LockedRelease, platform: Platform, status: FillStatus, reason: str) -> MirroredPackage:
    address, version = release
    return MirroredPackage(provider=address, version=version, platform=platform, status=status, reason=reason)


def _report_conflict(package: MirroredPackage) -> Problem:
    return Problem(
        code=ProblemCode.OTHER_BYTES,
        severity=Severity.ERROR,
        subject=str(package.platform),
        message=f"package mismatch: the locked {package.platform} package was not copied, because {package.reason}",
        hint="find out where the mirror's package came from. To replace it, delete it and fill the mirror again",
    )


def _report_write_error(package: MirroredPackage, line: int) -> FileProblem:
    return FileProblem(
        code=ProblemCode.NOT_WRITTEN,
        severity=Severity.ERROR,
        message=f"cannot write {package.provider} {package.version} ({package.platform}) to the mirror: "
        f"{package.reason}",
        hint="check the mirror directory's permissions and free space, then fill the mirror again",
        line=line,
    )
