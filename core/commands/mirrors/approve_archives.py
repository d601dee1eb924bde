"""The steps of `approve`: run the mirror review on a directory that holds only the named archives."""

import asyncio
import shutil
from collections.abc import Iterable, Sequence
from datetime import date
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from msgspec import Struct

from lockwarden.core.audit.plan import plan_audit
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.configured_sources import is_served
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.commands.mirrors.compare_mirror import MirrorComparer
from lockwarden.core.review.checks.denials import check_denied_release
from lockwarden.core.review.mirrors.approval import build_record
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus, compare_mirror_for_roots
from lockwarden.core.review.mirrors.named_archives import find_record, find_refusal, may_query_origin
from lockwarden.core.review.review import Review
from lockwarden.core.sources.local.layout import parse_archive_name
from lockwarden.core.sources.local.writing import MirroredProvider
from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.trust.approvals.append import append_approvals
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.values import Platform, Severity
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile
from lockwarden.core.workspace.discovery.named_releases import substitute_releases
from lockwarden.core.workspace.project_store import ProjectStore

_BUILD_AGAIN: Final = "build the archive again, and inspect it with `lockwarden hash`"
_PASS_ARCHIVE: Final = "pass the zip archives that your pipeline has built"


class ComparedArchive(Struct, frozen=True):
    path: Path
    package: MirrorPackage


class RecordedArchive(Struct, frozen=True, kw_only=True):
    archive: ComparedArchive
    approvals_path: Path
    record: Approval
    is_new: bool
    """False if the approvals file had the record already."""


async def compare_archives(
    release: str,
    paths: Sequence[Path],
    files: Sequence[LoadedLockFile],
    finder: ContextFinder,
    options: AuditOptions,
    runtime: Runtime,
) -> list[ComparedArchive]:
    """Compare each archive with the publisher's package. Raises InputError if any of them cannot be approved."""
    roots = substitute_releases(files, [release], finder)
    entry = _get_only_release(release, roots)
    by_platform = _index_by_platform(paths, entry)
    for root in roots:
        denials = check_denied_release(entry.address, entry.version, root.context.policy)
        if denial := next((problem for problem in denials if problem.severity is Severity.ERROR), None):
            raise InputError(
                f"cannot approve {entry.address} {entry.version}: {denial.message}",
                hint="build a release that the policy allows",
            )

    lock_files = [file.lock_file for file in files if file.lock_file is not None]
    reviews = _start_reviews(entry, lock_files, roots, options, runtime)
    with TemporaryDirectory() as directory:
        await asyncio.to_thread(_copy_archives, by_platform, entry, Path(directory))
        mirror = SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location=directory)
        platforms = PlatformChoice(requested=frozenset(by_platform), explain=False)
        reviews = await MirrorComparer(options, runtime).audit(reviews, mirror, platforms, runtime.report)

    # No hash is locked here. The gate judges the publisher's own packages when a later command locks them.
    packages = compare_mirror_for_roots(reviews, is_gated=True)
    archives = []
    for platform, path in by_platform.items():
        for package in (package for package in packages if platform in package.platforms):
            if refusal := find_refusal(package):
                raise InputError(f"cannot approve {path}: {refusal}", hint=package.hint or _BUILD_AGAIN)
            archives.append(ComparedArchive(path, package))
    return archives


def record_archives(
    archives: Iterable[ComparedArchive], finder: ContextFinder, *, reason: str, until: date | None
) -> list[RecordedArchive]:
    """Write the missing records. Raises InputError, OwnFileEditError, FileChangedError or SaveError."""
    store = ProjectStore(finder)
    results: dict[tuple[Path, Path], RecordedArchive] = {}
    roots: dict[Path, Review] = {}
    for archive in archives:
        if archive.package.status is MirrorStatus.IDENTICAL:
            continue
        for review, package in archive.package.uses:
            path = store.get_approvals_path(review.lock_file)
            if (path, archive.path) in results:
                continue
            roots.setdefault(path, review)
            by = _require_identity(review, store)
            record = build_record(review, package, reason=reason, by=by, at=finder.now(), until=until)
            existing = find_record(record, review.context.rules.editable_approvals, review.context.today)
            results[path, archive.path] = RecordedArchive(
                archive=archive, approvals_path=path, record=existing or record, is_new=existing is None
            )

    for path, review in roots.items():
        if records := [item.record for item in results.values() if item.approvals_path == path and item.is_new]:
            before = review.context.rules.editable_approvals
            store.save_approvals(review.lock_file, append_approvals(before, records), before=before)
    return list(results.values())


def _get_only_release(argument: str, roots: Iterable[LoadedLockFile]) -> LockedProvider:
    entries = {entry.address: entry for root in roots if root.lock_file for entry in root.lock_file.providers}
    if len(entries) > 1:
        names = ", ".join(sorted(map(str, entries)))
        raise InputError(f"“{argument}” names several providers", hint=f"use one of these addresses: {names}")
    return next(iter(entries.values()))


def _index_by_platform(paths: Iterable[Path], entry: LockedProvider) -> dict[Platform, Path]:
    by_platform: dict[Platform, Path] = {}
    for path in paths:
        version, platform = parse_archive_name(path.name, entry.address)
        if version != entry.version or platform is None:
            expected = f"terraform-provider-{entry.address.type}_{entry.version}_OS_ARCH.zip"
            raise InputError(
                f"{path} is not named like a package of {entry.address} {entry.version}",
                hint=f"pass archives that are named {expected}",
            )
        if (other := by_platform.setdefault(platform, path)) != path:
            raise InputError(f"{other} and {path} are both for {platform}", hint="pass one archive for each platform")
    return by_platform


def _start_reviews(
    entry: LockedProvider,
    lock_files: Sequence[LockFile],
    roots: Iterable[LoadedLockFile],
    options: AuditOptions,
    runtime: Runtime,
) -> list[Review]:
    """Return a review of the release under each root's rules. Raises InputError if the name may be private."""
    reviews = []
    for group in plan_audit(((root.lock_file, root.context) for root in roots if root.lock_file), options, runtime):
        sources = [spec.kind for spec in group.sources if is_served(spec, entry.address, reader=group.settings.reader)]
        for lock_file, context in group.files:
            if not may_query_origin(entry.address, lock_files, sources, context):
                raise InputError(
                    f"cannot tell whether {entry.address} is public, so its name was not sent to the registry",
                    hint="add a `sources` block for the provider to the policy. Set `with_origin = true` if you patch "
                    "a public provider, or `in_house = true` if it is your own",
                )
            reviews.append(
                Review(
                    lock_file=lock_file, settings=group.settings, platforms=frozenset(), providers=(), context=context
                )
            )
    return reviews


def _copy_archives(by_platform: dict[Platform, Path], entry: LockedProvider, base: Path) -> None:
    """A private copy cannot change between its inspection and its hashing."""
    directory = MirroredProvider(base, entry.address)
    for platform, path in by_platform.items():
        if not path.is_file():
            raise InputError(f"cannot read {path}: there is no such regular file", hint=_PASS_ARCHIVE)
        try:
            directory.prepare()
            shutil.copyfile(path, directory.get_package_path(entry.version, platform))
        except OSError as error:
            raise InputError(f"cannot read {path}: {describe_os_error(error)}", hint=_PASS_ARCHIVE) from error


def _require_identity(review: Review, store: ProjectStore) -> str:
    if identity := store.get_identity(review.lock_file):
        return identity
    raise InputError(
        "an approval names its approver, but Git has no identity",
        hint="set Git's `user.name` and `user.email`, or GIT_AUTHOR_NAME and GIT_AUTHOR_EMAIL",
    )
