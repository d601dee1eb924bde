"""Hashes a zip package and reports anomalies without extracting it.

Like Terraform and OpenTofu, it reads the central directory and treats names as raw bytes. If an archive has directory
entries, `./` names or duplicates, its `h1` differs from that of the extracted directory, which `init` records.
"""

import os
import stat
from collections.abc import Callable

from lockwarden.core.authentication.archives.content import (
    HashedRanges,
    MemberError,
    ReadingStoppedError,
    UnpackBudget,
    hash_member,
)
from lockwarden.core.authentication.archives.directory import ArchiveMember
from lockwarden.core.authentication.archives.extraction import h1_after_extraction
from lockwarden.core.authentication.archives.facts import ArchiveFacts, ArchiveLimits
from lockwarden.core.authentication.archives.names import check_executables, list_without_execute_bit, root_executables
from lockwarden.core.authentication.archives.oddities import AnomalyLog
from lockwarden.core.authentication.archives.opening import open_archive
from lockwarden.core.values import Hash
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import compute_h1


def inspect_open_archive(
    file: int,
    *,
    limits: ArchiveLimits | None = None,
    stop: Callable[[], bool] = lambda: False,
    prehashed: HashedRanges | None = None,
) -> ArchiveFacts:
    """Hash the archive at a file descriptor, whose position is neither used nor moved. This blocks.

    `prehashed` must have been computed from this file. Raises ArchiveError if the file is unreadable or not a zip
    archive, or if `stop` returns true.
    """
    effective_limits = limits or ArchiveLimits()
    status = os.fstat(file)
    if not stat.S_ISREG(status.st_mode):
        raise ArchiveError("the archive is not a regular file", code=ArchiveFault.NOT_A_FILE)
    try:
        return _inspect(file, status.st_size, effective_limits, stop, prehashed)
    except OSError as error:
        raise ArchiveError(f"cannot read the archive: {error.strerror}", code=ArchiveFault.UNREADABLE) from error
    except ReadingStoppedError as error:
        raise ArchiveError("hashing was cancelled", code=ArchiveFault.STOPPED) from error


def _inspect(
    file: int, size: int, limits: ArchiveLimits, stop: Callable[[], bool], prehashed: HashedRanges | None
) -> ArchiveFacts:
    log = AnomalyLog()
    archive = open_archive(file, size, limits, log)
    members = archive.members
    if len(members) != archive.announced:
        return _build_result(log, members=archive.announced)
    executables = root_executables(members)
    check_executables(executables, log)
    if log.fatal:
        return _build_result(log, members=len(members), executables=executables)
    budget = UnpackBudget(
        max_size=limits.unpacked_size, max_ratio=limits.ratio, ratio_floor=limits.ratio_floor, stop=stop
    )
    try:
        digests = [hash_member(file, located, budget, log, prehashed) for located in archive.placed]
    except MemberError as error:
        log.add(error.code, error.message, fatal=True)
        return _build_result(log, members=len(members), executables=executables, unpacked_size=budget.produced)
    return _build_result(
        log,
        members=len(members),
        executables=executables,
        without_execute_bit=list_without_execute_bit(members),
        unpacked_size=budget.produced,
        h1_archive=_compute_archive_h1(members, digests),
        h1_directory=h1_after_extraction(zip(members, digests, strict=True), log),
        directories=sum(member.is_folder for member in members),
        repeated=len(members) - len({member.name for member in members}),
    )


def _compute_archive_h1(members: tuple[ArchiveMember, ...], digests: list[bytes]) -> Hash:
    """Hash the entries under their raw names. Every duplicate is listed with the content of the last one."""
    content = {member.name: digest for member, digest in zip(members, digests, strict=True)}
    return compute_h1((member.name, content[member.name]) for member in members)


def _build_result(
    log: AnomalyLog,
    *,
    members: int,
    executables: tuple[str, ...] = (),
    without_execute_bit: tuple[str, ...] = (),
    unpacked_size: int = 0,
    h1_archive: Hash | None = None,
    h1_directory: Hash | None = None,
    directories: int = 0,
    repeated: int = 0,
) -> ArchiveFacts:
    return ArchiveFacts(
        h1_archive=h1_archive,
        h1_directory=h1_directory,
        members=members,
        unpacked_size=unpacked_size,
        oddities=log.get_anomalies(),
        executables=executables,
        without_execute_bit=without_execute_bit,
        folders=directories,
        repeated=repeated,
    )
