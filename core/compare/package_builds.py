"""Read the build information of a provider package, without extracting or running anything. All functions block."""

import os
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.archives.content import MemberError, ReadingStoppedError, UnpackBudget, read_member
from lockwarden.core.archives.facts import ArchiveLimits
from lockwarden.core.archives.go_build_info import read_go_build
from lockwarden.core.archives.names import clean_name, root_executables
from lockwarden.core.archives.oddities import AnomalyLog
from lockwarden.core.archives.opening import open_archive
from lockwarden.core.cache.package_files import READ_SIZE, OpenFile
from lockwarden.core.cache.unpacked_packages import inspect_directory
from lockwarden.core.sources.package_content import has_executable
from lockwarden.core.values import Hash
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.go_builds import DeclaredBuild, MissingBuild

ANY_PROVIDER: Final = ""
"""The provider type of an archive that belongs to no known release."""


def read_archive_build(file: int, stop: Callable[[], bool], *, provider_type: str) -> DeclaredBuild:
    """Read an open archive that has been hashed without a fatal anomaly.

    Raises ArchiveError if the archive is unreadable, or if `stop` cancels the read.
    """
    limits, log = ArchiveLimits(), AnomalyLog()
    opened = open_archive(file, os.fstat(file).st_size, limits, log)
    name = _select_executable(root_executables(opened.members), provider_type)
    files = (entry for entry in opened.placed if not entry.member.is_folder)
    entries = [entry for entry in files if _decode_name(entry.member.name) == name]
    if not entries:
        return MissingBuild.NO_EXECUTABLE
    budget = UnpackBudget(
        max_size=limits.unpacked_size, max_ratio=limits.ratio, ratio_floor=limits.ratio_floor, stop=stop
    )
    try:
        # When a client extracts the archive, the last entry of a name overwrites the others.
        return read_go_build(read_member(file, entries[-1], budget, log))
    except MemberError as error:
        raise ArchiveError(f"cannot read the executable: {error.message}", code=ArchiveFault.WRONG_DATA) from error
    except ReadingStoppedError as error:
        raise ArchiveError("reading the archive was cancelled", code=ArchiveFault.STOPPED) from error


def read_directory_build(directory: Path, stop: Callable[[], bool], *, h1: Hash, provider_type: str) -> DeclaredBuild:
    """Read an unpacked package. Raises OSError, or ArchiveError if it no longer has this `h1`."""
    names = sorted(path.name for path in directory.iterdir() if path.is_file())
    name = _select_executable(names, provider_type)
    build: DeclaredBuild = MissingBuild.NO_EXECUTABLE
    if name is not None:
        with OpenFile(directory / name, follow=True) as executable:
            build = read_go_build(_read_chunks(executable.file, stop))

    # A directory has no private copy, so it may have changed since it was verified.
    if inspect_directory(directory, stop=stop).h1 != h1:
        raise ArchiveError("the package changed after it was verified", code=ArchiveFault.CHANGED)
    return build


def _select_executable(names: Iterable[str], provider_type: str) -> str | None:
    """Return the file that a client would run: the first of the sorted names that fits the provider's type."""
    for name in names:
        if provider_type == ANY_PROVIDER or has_executable((name,), provider_type):
            return name
    return None


def _decode_name(name: bytes) -> str:
    return clean_name(name).decode("utf-8", "backslashreplace")


def _read_chunks(file: int, stop: Callable[[], bool]) -> Iterator[bytes]:
    while not stop() and (chunk := os.read(file, READ_SIZE)):
        yield chunk
