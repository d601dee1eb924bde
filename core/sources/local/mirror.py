"""The filesystem mirror source. Packages are hashed in place, and the mirror is never modified."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path

from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.events import Report
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, Problem, SourceKind, SourceRef
from lockwarden.core.sources.interface import OpenRelease
from lockwarden.core.sources.local.directory import LocalFolder
from lockwarden.core.sources.local.layout import LocalPackage
from lockwarden.core.sources.local.reading import FolderReading, OnDisk
from lockwarden.core.sources.local.release import ExaminedFolder, examine_folder
from lockwarden.core.sources.package_content import archive_observations, stored_problems, stored_refusal, unhashable
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import NoAnswerError, SourceError
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version


class FilesystemMirrorSource:
    """A mirror directory in the packed or unpacked layout."""

    def __init__(
        self,
        folder: Path,
        store: PackageStore,
        *,
        id: str = "",  # noqa: A002 - matches SourceRef.id
        reading: FolderReading | None = None,
    ) -> None:
        """`id` defaults to the directory's name, and `reader` to reading from disk."""
        location = str(folder)
        self.ref = SourceRef(id=id or folder.name or location, kind=SourceKind.FILESYSTEM_MIRROR, location=location)
        self._reading = reading or OnDisk(folder, store)
        self._folder = LocalFolder(self._reading, self.ref, packed=True)

    async def open(
        self,
        address: ProviderAddress,
        version: Version,
        *,
        platforms: Sequence[Platform],  # noqa: ARG002 - the scan finds every platform
        report: Report,
    ) -> OpenRelease:
        examine = partial(self._examine, provider_type=address.type)
        return await self._folder.open(address, version, examine=examine, report=report)

    async def _examine(self, package: LocalPackage, *, provider_type: str) -> ExaminedFolder:
        if not package.packed:
            return await examine_folder(package, self._reading, source=self.ref, provider_type=provider_type)
        try:
            stored = await self._reading.archive(package)
        except SourceError as error:
            return _unread(package, error, self.ref)
        return _examined(package, stored, source=self.ref, provider_type=provider_type)


def _examined(package: LocalPackage, stored: KnownPackage, *, source: SourceRef, provider_type: str) -> ExaminedFolder:
    metadata, location, platform = stored.facts, str(package.path), package.platform
    return ExaminedFolder(
        package=PackageFacts(
            platform=platform,
            outcome=Outcome.ANSWERED,
            location=location,
            size=stored.size,
            zh=stored.zh,
            h1_archive=None if metadata is None else metadata.h1_archive,
            h1_directory=None if metadata is None else metadata.h1_directory,
            client_refusal=stored_refusal(stored, provider_type),
            detail=unhashable(stored),
        ),
        observations=tuple(
            archive_observations(
                stored.zh,
                metadata,
                source=source.id,
                platform=platform,
                location=location,
                computed_on=stored.computed_on,
            )
        ),
        problems=tuple(stored_problems(stored, provider_type, platform=platform, source=source.id)),
    )


def _unread(package: LocalPackage, error: SourceError, source: SourceRef) -> ExaminedFolder:
    is_unreadable = isinstance(error, NoAnswerError)
    cause = Cause(code=error.code or ProblemCode.PACKAGE_FAILED, source=source.id, subject=str(package.path))
    return ExaminedFolder(
        package=PackageFacts(
            platform=package.platform,
            outcome=Outcome.NO_ANSWER if is_unreadable else Outcome.ANSWERED,
            location=str(package.path),
            detail=error.message,
            cause=cause,
        ),
        problems=(
            Problem(
                code=cause.code,
                cause=cause,
                severity=Severity.WARNING,
                message=f"cannot use the {package.platform} package in {source.id}: {error.message}",
                hint=error.hint,
                source=source.id,
            ),
        ),
    )
