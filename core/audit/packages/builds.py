"""Read the build information of a provider package, without extracting or running anything. All functions block."""

import os
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.archives.content import MemberError, ReadingStoppedError, UnpackBudget, read_member
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.authentication.archives.go_build_info import read_go_build
from lockwarden.core.authentication.archives.names import PROVIDER_PREFIX, clean_name, root_executables
from lockwarden.core.authentication.archives.oddities import AnomalyLog
from lockwarden.core.authentication.archives.opening import open_archive
from lockwarden.core.authentication.archives.programs import HEAD, is_executable
from lockwarden.core.sources.cache.package_files import READ_SIZE, OpenFile
from lockwarden.core.sources.cache.unpacked_packages import inspect_directory
from lockwarden.core.sources.package_content import has_executable
from lockwarden.core.system.walking import walk_directory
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
    # When a client extracts the archive, the last entry of a name overwrites the others.
    entries = {_decode_name(entry.member.name): entry for entry in opened.placed if not entry.member.is_folder}
    if name is None or name not in entries:
        return MissingBuild.NO_EXECUTABLE
    budget = UnpackBudget(
        max_size=limits.unpacked_size, max_ratio=limits.ratio, ratio_floor=limits.ratio_floor, stop=stop
    )
    try:
        return _read_build(name, entries, lambda path: read_member(file, entries[path], budget, log))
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
        files = (
            Path(parent, file) for parent, _, names_in_parent in walk_directory(directory) for file in names_in_parent
        )
        paths = [path.relative_to(directory).as_posix() for path in files if path.is_file()]
        build = _read_build(name, paths, lambda path: _read_chunks(directory / path, stop))

    # A directory has no private copy, so it may have changed since it was verified.
    if inspect_directory(directory, stop=stop).h1 != h1:
        raise ArchiveError("the package changed after it was verified", code=ArchiveFault.CHANGED)
    return build


def _read_build(name: str, paths: Iterable[str], read: Callable[[str], Iterator[bytes]]) -> DeclaredBuild:
    """Read the executable `name`, and look for others among the package's `paths`."""
    build = read_go_build(read(name))
    if isinstance(build, MissingBuild):
        return build
    others = (path for path in sorted(paths) if path != name and _is_executable(path, read(path)))
    return replace(build, other_executables=tuple(others))


def _is_executable(path: str, chunks: Iterator[bytes]) -> bool:
    """File modes say nothing, because many publishers set the executable bit on every file."""
    if path.startswith(PROVIDER_PREFIX) and "/" not in path:
        return True
    head = b""
    for chunk in chunks:
        head += chunk
        if len(head) >= HEAD:
            break
    return is_executable(head)


def _select_executable(names: Iterable[str], provider_type: str) -> str | None:
    """Return the file that a client would run: the first of the sorted names that fits the provider's type."""
    for name in names:
        if provider_type == ANY_PROVIDER or has_executable((name,), provider_type):
            return name
    return None


def _decode_name(name: bytes) -> str:
    return clean_name(name).decode("utf-8", "backslashreplace")


def _read_chunks(path: Path, stop: Callable[[], bool]) -> Iterator[bytes]:
    with OpenFile(path, follow=True) as opened:
        while not stop() and (chunk := os.read(opened.file, READ_SIZE)):
            yield chunk
