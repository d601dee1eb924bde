"""Record and replay local package directories without revealing their absolute paths."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.audit.bundles.model import (
    DirectoryContent,
    DirectoryRecord,
    LocalPackageRecord,
    PackageRecord,
    SearchRecord,
    UnpackedRecord,
)
from lockwarden.core.audit.bundles.recording import Recorder
from lockwarden.core.audit.bundles.redaction import redact_local_paths
from lockwarden.core.sources.cache.package_metadata import ArchiveErrorRecord, InspectedPackage
from lockwarden.core.sources.cache.unpacked_packages import DirectoryMetadata
from lockwarden.core.sources.local.layout import LocalPackage, LocalProvider, format_relative_path
from lockwarden.core.sources.local.reading import DirectoryReader
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import ArchiveError, NoAnswerError, SourceError, Stage

_HINT: Final = (
    "recreate the bundle with `lockwarden bundle`, using the same lock files, sources and platforms as this run"
)


class RecordingDirectory:
    """Wraps a directory reader and records its results."""

    def __init__(self, reader: DirectoryReader, recorder: Recorder, source: str) -> None:
        self.base = reader.base
        self._reader = reader
        self._recorder = recorder
        self._record = recorder.directories.setdefault(source, DirectoryRecord(source=source, searches=[]))

    def search(self, address: ProviderAddress, *, packed: bool) -> LocalProvider:
        try:
            provider = self._reader.search(address, packed=packed)
        except SourceError as error:
            record = SearchRecord(address=str(address), packed=packed, error=self._recorder.build_error_record(error))
            self._record.searches.append(record)
            raise
        self._record.searches.append(
            SearchRecord(
                address=str(address),
                packed=packed,
                packages=[
                    LocalPackageRecord(
                        version=str(package.version),
                        platform=str(package.platform),
                        place=format_relative_path(self.base, package.path),
                        packed=package.packed,
                    )
                    for package in provider.packages
                ],
                folders=[format_relative_path(self.base, directory) for directory in provider.folders],
                ignored=list(provider.ignored),
            )
        )
        return provider

    async def inspect_archive(self, package: LocalPackage) -> InspectedPackage:
        relative_path = format_relative_path(self.base, package.path)
        try:
            hashed = await self._reader.inspect_archive(package)
        except SourceError as error:
            self._record.archives.append(self._recorder.build_package_record(relative_path, error))
            raise
        self._record.archives.append(self._recorder.build_package_record(relative_path, hashed))
        return hashed

    async def inspect_unpacked(self, package: LocalPackage) -> DirectoryMetadata:
        relative_path = format_relative_path(self.base, package.path)
        try:
            info = await self._reader.inspect_unpacked(package)
        except ArchiveError as error:
            self._record.unpacked.append(UnpackedRecord(place=relative_path, error=self._redact_error(error)))
            raise
        self._record.unpacked.append(UnpackedRecord(place=relative_path, content=DirectoryContent.from_info(info)))
        return info

    def _redact_error(self, error: ArchiveError) -> ArchiveErrorRecord:
        roots = self._recorder.roots
        return ArchiveErrorRecord(
            error.code, redact_local_paths(error.message, roots), redact_local_paths(error.hint, roots)
        )


class ReplayedDirectory:
    """Replays a recorded directory without disk access. Paths start with the source name."""

    def __init__(self, record: DirectoryRecord) -> None:
        """Raises InputError, ValueError or OverflowError if the record is invalid."""
        self.base = Path(record.source)
        self._searches: Mapping[tuple[ProviderAddress, bool], LocalProvider | SourceError] = {
            (ProviderAddress.parse(search_record.address), search_record.packed): self._decode_search(search_record)
            for search_record in record.searches
        }
        self._archives = {archive.place: decode_package_record(archive) for archive in record.archives}
        self._unpacked = {
            unpacked_record.place: _decode_unpacked(unpacked_record) for unpacked_record in record.unpacked
        }

    def _decode_search(self, record: SearchRecord) -> LocalProvider | SourceError:
        if record.error is not None:
            return record.error.to_error()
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
            raise _build_missing_error(f"the list of {address} packages in {self.base}")
        return _unwrap(outcome)

    async def inspect_archive(self, package: LocalPackage) -> InspectedPackage:
        outcome = self._archives.get(format_relative_path(self.base, package.path))
        if outcome is None:
            raise _build_missing_error(f"the package {package.path}")
        return _unwrap(outcome)

    async def inspect_unpacked(self, package: LocalPackage) -> DirectoryMetadata:
        outcome = self._unpacked.get(format_relative_path(self.base, package.path))
        if outcome is None:
            raise _build_missing_error(f"the package {package.path}")
        if isinstance(outcome, ArchiveError):
            raise outcome
        return outcome


def _unwrap[T](outcome: T | SourceError) -> T:
    if isinstance(outcome, SourceError):
        raise outcome
    return outcome


def decode_package_record(record: PackageRecord) -> InspectedPackage | SourceError:
    """Return the recorded package or error. Raises ValueError, OverflowError, OSError or InputError if invalid."""
    if record.error is not None and record.package is None:
        return record.error.to_error()
    package = None if record.package is None or record.error is not None else record.package.to_package()
    if package is None or not package.zh.usable or package.size < 0:
        raise ValueError("the bundle's record of a package archive is malformed")
    return package


def _decode_unpacked(record: UnpackedRecord) -> DirectoryMetadata | ArchiveError:
    if record.error is not None and record.content is None:
        return record.error.to_error()
    if record.content is None or record.error is not None:
        raise ValueError("the bundle's record of an unpacked package is malformed")
    return record.content.to_info()


def _build_missing_error(subject: str) -> SourceError:
    return NoAnswerError(
        f"{subject} is not in the evidence bundle", stage=Stage.FOLDER, code=ProblemCode.NOT_IN_EVIDENCE, hint=_HINT
    )
