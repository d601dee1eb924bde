"""Extracts zip archives as Terraform and OpenTofu do (go-getter 1.8.6), creating only files and directories.

A symlink becomes a file containing its target, so no path can escape the destination. Ambiguous archives are rejected.
"""

import os
from collections.abc import Callable
from pathlib import Path

from lockwarden.core.authentication.archives.content import MemberError, ReadingStoppedError, UnpackBudget, read_member
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.authentication.archives.layout import LocatedMember
from lockwarden.core.authentication.archives.oddities import AnomalyLog
from lockwarden.core.authentication.archives.opening import open_archive
from lockwarden.core.authentication.archives.writing import make_directories, resolve_member_path, write_file
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError


def unpack_zip(
    file: int, folder: Path, *, limits: ArchiveLimits | None = None, stop: Callable[[], bool] = lambda: False
) -> int:
    """Extract an open zip archive and return the file count. This blocks, so call it in a thread.

    The destination must be empty and not writable by other users. Raises ArchiveError if the archive is invalid,
    exceeds the limits or cannot be extracted, or if `stop` returns true. The caller must remove any partial output.
    """
    effective_limits = limits or ArchiveLimits()
    log = AnomalyLog()
    try:
        archive = open_archive(file, os.fstat(file).st_size, effective_limits, log)
        if log.fatal:
            anomaly = log.get_anomalies()[0]
            raise ArchiveError(anomaly.message, code=ArchiveFault.NOT_UNPACKED)
        if not archive.members:
            raise ArchiveError("empty archive: there are no files to unpack", code=ArchiveFault.EMPTY_ARCHIVE)
        budget = UnpackBudget(
            max_size=effective_limits.unpacked_size,
            max_ratio=effective_limits.ratio,
            ratio_floor=effective_limits.ratio_floor,
            stop=stop,
        )
        for location in archive.placed:
            _extract_member(file, os.fsencode(folder), location, budget, log)
    except MemberError as error:
        raise ArchiveError(error.message, code=ArchiveFault.NOT_UNPACKED) from error
    except ReadingStoppedError as error:
        raise ArchiveError("unpacking was cancelled", code=ArchiveFault.STOPPED) from error
    except OSError as error:
        raise ArchiveError(f"cannot unpack the archive: {error.strerror}", code=ArchiveFault.NOT_UNPACKED) from error
    return sum(not member.is_folder for member in archive.members)


def _extract_member(
    file: int, directory: bytes, location: LocatedMember, budget: UnpackBudget, log: AnomalyLog
) -> None:
    member = location.member
    path = resolve_member_path(member.name, is_folder=member.is_folder)
    if member.is_folder:
        make_directories(directory, path)
        for _ in read_member(file, location, budget, log):
            pass  # read the content to detect corruption, as Terraform does
        return
    write_file(directory, path, read_member(file, location, budget, log), permissions=member.permissions)
