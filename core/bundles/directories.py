"""Record and replay local package directories without revealing their absolute paths."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Final, TypeVar

from lockwarden.core.bundles.model import (
    FolderContent,
    FolderRecord,
    FoundRecord,
    PackageRecord,
    SearchRecord,
    UnpackedRecord,
)
from lockwarden.core.bundles.recording import Recorder
from lockwarden.core.bundles.redaction import without_places
from lockwarden.core.cache.package_metadata import KnownPackage, WrittenError
from lockwarden.core.cache.unpacked_packages import FolderFacts
from lockwarden.core.sources.local.layout import LocalPackage, LocalProvider, below
from lockwarden.core.sources.local.reading import FolderReading
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.versions import Version

_T = TypeVar("_T")
_HINT: Final = "recreate the bundle with `lockwarden bundle`, using the same options as this run"


class RecordingFolder:
    """Wraps a directory reader and records its results."""

    def __init__(self, reading: FolderReading, recorder: Recorder, source: str) -> None:
        self.base = reading.base
        self._reading = reading
        self._recorder = recorder
        self._record = recorder.folders.setdefault(source, FolderRecord(source=source, searches=[]))

    def search(self, address: ProviderAddress, *, packed: bool) -> LocalProvider:
        try:
            provider = self._reading.search(address, packed=packed)
        except SourceError as error:
            record = SearchRecord(address=str(address), packed=packed, error=self._recorder.error_record(error))
            self._record.searches.append(record)
            raise
        self._record.searches.append(
            SearchRecord(
                address=str(address),
                packed=packed,
                packages=[
                    FoundRecord(
                        version=str(package.version),
                        platform=str(package.platform),
                        place=below(self.base, package.path),
                        packed=package.packed,
                    )
                    for package in provider.packages
                ],
                folders=[below(self.base, directory) for directory in provider.folders],
                ignored=list(provider.ignored),
            )
        )
        return provider

    async def archive(self, package: LocalPackage) -> KnownPackage:
        relative_path = below(self.base, package.path)
        try:
            hashed = await self._reading.archive(package)
        except SourceError as error:
            self._record.archives.append(self._recorder.package_record(relative_path, error))
            raise
        self._record.archives.append(self._recorder.package_record(relative_path, hashed))
        return hashed

    async def unpacked(self, package: LocalPackage) -> FolderFacts:
        relative_path = below(self.base, package.path)
        try:
            info = await self._reading.unpacked(package)
        except ArchiveError as error:
            self._record.unpacked.append(UnpackedRecord(place=relative_path, error=self._written(error)))
            raise
        self._record.unpacked.append(UnpackedRecord(place=relative_path, content=FolderContent.of(info)))
        return info

    def _written(self, error: ArchiveError) -> WrittenError:
        roots = self._recorder.roots
        return WrittenError(error.code, without_places(error.message, roots), without_places(error.hint, roots))


class RecordedFolder:
    """Replays a recorded directory without disk access. Paths start with the source name."""

    def __init__(self, record: FolderRecord) -> None:
        """Raises InputError, ValueError or OverflowError if the record is invalid."""
        self.base = Path(record.source)
        self._searches: Mapping[tuple[ProviderAddress, bool], LocalProvider | SourceError] = {
            (ProviderAddress.parse(search_record.address), search_record.packed): self._found(search_record)
            for search_record in record.searches
        }
        self._archives = {archive.place: outcome_of(archive) for archive in record.archives}
        self._unpacked = {unpacked_record.place: _unpacked(unpacked_record) for unpacked_record in record.unpacked}

    def _found(self, record: SearchRecord) -> LocalProvider | SourceError:
        if record.error is not None:
            return record.error.error()
        return LocalProvider(
            packages=tuple(
                LocalPackage(
                    version=Version.parse(package.version),
                    platform=Platform.parse(package.platform),
                    path=self.base / package.place.lstrip("/"),
                    packed=package.packed,
                )
                for package in record.packages
            ),
            folders=tuple(self.base / directory.lstrip("/") for directory in record.folders),
            ignored=tuple(record.ignored),
        )

    def search(self, address: ProviderAddress, *, packed: bool) -> LocalProvider:
        outcome = self._searches.get((address, packed))
        if outcome is None:
            raise _missing(f"the search for {address} in {self.base}")
        return _given(outcome)

    async def archive(self, package: LocalPackage) -> KnownPackage:
        outcome = self._archives.get(below(self.base, package.path))
        if outcome is None:
            raise _missing(f"the package {package.path}")
        return _given(outcome)

    async def unpacked(self, package: LocalPackage) -> FolderFacts:
        outcome = self._unpacked.get(below(self.base, package.path))
        if outcome is None:
            raise ArchiveError("the package is not in the evidence bundle", code=ArchiveFault.UNREADABLE, hint=_HINT)
        if isinstance(outcome, ArchiveError):
            raise outcome
        return outcome


def _given(outcome: _T | SourceError) -> _T:
    if isinstance(outcome, SourceError):
        raise outcome
    return outcome


def outcome_of(record: PackageRecord) -> KnownPackage | SourceError:
    """Return the recorded package or error. Raises ValueError, OverflowError, OSError or InputError if invalid."""
    if record.error is not None and record.package is None:
        return record.error.error()
    package = None if record.package is None or record.error is not None else record.package.known()
    if package is None or not package.zh.usable or package.size < 0:
        raise ValueError("inconsistent package record")
    return package


def _unpacked(record: UnpackedRecord) -> FolderFacts | ArchiveError:
    if record.error is not None and record.content is None:
        return record.error.error()
    if record.content is None or record.error is not None:
        raise ValueError("inconsistent directory record")
    return record.content.facts()


def _missing(what: str) -> SourceError:
    return NoAnswerError(
        f"{what} is not in the evidence bundle", stage=Stage.FOLDER, code=ProblemCode.NOT_IN_EVIDENCE, hint=_HINT
    )
