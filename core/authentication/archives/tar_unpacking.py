"""Extracts module archives as Terraform and OpenTofu do: zip, or tar compressed with gzip, bzip2 or xz.

Their tar extractor (go-getter 1.8.6, `decompress_tar.go`) turns links, devices and pipes into empty files. This module
does the same for links, but rejects devices, pipes and ambiguous archives.
"""

import os
import stat
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.authentication.archives.compression import Compression, PieceReader, decompress_streams
from lockwarden.core.authentication.archives.content import MemberError, ReadingStoppedError, UnpackBudget
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.authentication.archives.oddities import OddityCode, format_member_name
from lockwarden.core.authentication.archives.tar import MemberKind, TarEntry, read_tar_entries
from lockwarden.core.authentication.archives.unpacking import unpack_zip
from lockwarden.core.authentication.archives.writing import make_directories, resolve_member_path, write_file
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError

_READ_SIZE: Final = 64 * 1024
_ZIP: Final = "zip"
_COMPRESSIONS: Final[Mapping[str, Compression]] = {
    "tar.gz": Compression.GZIP,
    "tgz": Compression.GZIP,
    "tar.bz2": Compression.BZIP2,
    "tar.tbz2": Compression.BZIP2,
    "tar.xz": Compression.XZ,
    "txz": Compression.XZ,
}
"""Keyed by Terraform's archive type names. Terraform and OpenTofu do not accept uncompressed tar."""
_MAGIC_NUMBERS: Final = ((b"\x1f\x8b", Compression.GZIP), (b"BZh", Compression.BZIP2), (b"\xfd7zXZ\0", Compression.XZ))
_KINDS: Final = {
    MemberKind.FILE: stat.S_IFREG,
    MemberKind.HARD_LINK: stat.S_IFREG,
    MemberKind.LINK: stat.S_IFLNK,
    MemberKind.FOLDER: stat.S_IFDIR,
}
_OVER_BUDGET: Final = {OddityCode.RATIO: ArchiveFault.RATIO, OddityCode.TOO_LARGE: ArchiveFault.TOO_LARGE}


def unpack_archive(
    file: int, folder: Path, kind: str, *, limits: ArchiveLimits | None = None, stop: Callable[[], bool] = lambda: False
) -> int:
    """Extract an open archive and return the file count. If `kind` is empty, detect it from the first bytes.

    The destination must be empty and not writable by other users. Blocks and raises ArchiveError like `unpack_zip`.
    """
    compression = _COMPRESSIONS.get(kind)
    if not kind:
        header = os.pread(file, 6, 0)
        compression = next((candidate for magic, candidate in _MAGIC_NUMBERS if header.startswith(magic)), None)
    elif kind != _ZIP and compression is None:
        raise ArchiveError(
            f"a module package must be a zip or tar archive, not a single compressed file ({kind})",
            code=ArchiveFault.NOT_UNPACKED,
        )
    if compression is None:
        return unpack_zip(file, folder, limits=limits, stop=stop)
    return _unpack_tar(file, folder, compression, limits or ArchiveLimits(), stop)


def _unpack_tar(
    file: int, directory: Path, compression: Compression, limits: ArchiveLimits, stop: Callable[[], bool]
) -> int:
    budget = UnpackBudget(
        max_size=limits.unpacked_size, max_ratio=limits.ratio, ratio_floor=limits.ratio_floor, stop=stop
    )
    members = files = 0
    try:
        for entry, content in read_tar_entries(PieceReader(_decompress_within_budget(file, compression, budget))):
            members += 1
            if members > limits.members:
                raise ArchiveError(
                    f"the archive exceeds the limit of {limits.members} entries", code=ArchiveFault.TOO_MANY_MEMBERS
                )
            files += _extract_entry(os.fsencode(directory), entry, content)
    except MemberError as error:
        raise ArchiveError(error.message, code=_OVER_BUDGET[error.code]) from error
    except ReadingStoppedError as error:
        raise ArchiveError("unpacking was cancelled", code=ArchiveFault.STOPPED) from error
    except OSError as error:
        raise ArchiveError(f"cannot unpack the archive: {error.strerror}", code=ArchiveFault.NOT_UNPACKED) from error
    if not files:
        raise ArchiveError("empty archive: there are no files to unpack", code=ArchiveFault.EMPTY_ARCHIVE)
    return files


def _decompress_within_budget(file: int, compression: Compression, budget: UnpackBudget) -> Iterator[bytes]:
    for chunk in decompress_streams(_read_raw(file, budget), compression, budget):
        budget.spend(len(chunk))
        yield chunk


def _read_raw(file: int, budget: UnpackBudget) -> Iterator[bytes]:
    offset = 0
    while chunk := os.pread(file, _READ_SIZE, offset):
        offset += len(chunk)
        budget.consumed += len(chunk)
        yield chunk


def _extract_entry(directory: bytes, entry: TarEntry, content: Iterator[bytes]) -> int:
    """Extract an entry and return the number of files created."""
    is_directory = entry.kind is MemberKind.FOLDER
    if entry.mode & ~0o7777 not in {0, _KINDS[entry.kind]}:
        raise ArchiveError(
            f"invalid tar archive: “{format_member_name(entry.name)}” is declared with two conflicting file types",
            code=ArchiveFault.BROKEN_TAR,
        )
    path = resolve_member_path(entry.name, is_folder=is_directory)
    if is_directory:
        make_directories(directory, path)
        return 0
    write_file(directory, path, content, permissions=entry.mode & 0o777)
    return 1
