"""List the files in a provider package for comparison, without extracting it."""

import hashlib
import os
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.packages.builds import ANY_PROVIDER, read_archive_build
from lockwarden.core.authentication.archives.content import MemberError, ReadingStoppedError, UnpackBudget, read_member
from lockwarden.core.authentication.archives.facts import ArchiveFacts, ArchiveLimits
from lockwarden.core.authentication.archives.inspection import inspect_open_archive
from lockwarden.core.authentication.archives.layout import LocatedMember
from lockwarden.core.authentication.archives.names import root_executables
from lockwarden.core.authentication.archives.oddities import AnomalyLog
from lockwarden.core.authentication.archives.opening import open_archive
from lockwarden.core.authentication.archives.programs import HEAD, program_kind
from lockwarden.core.review.contents.package_diff import MAX_TEXT_BYTES, PackageFile, PackageTree
from lockwarden.core.sources.cache.package_files import CopiedFile, OpenFile
from lockwarden.core.values import Hash
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import zh_of_digest

_MAX_TOTAL_TEXT_BYTES: Final = 32 * 1024 * 1024
"""Per-package limit on file content retained for diffs."""


class InspectedPackage(Struct, frozen=True, kw_only=True):
    zh: Hash
    size: int
    facts: ArchiveFacts
    tree: PackageTree


def inspect_package_tree(file: int, zh: Hash, name: str, stop: Callable[[], bool] = lambda: False) -> InspectedPackage:
    """List the files of an open archive whose hash is `zh`. Blocking.

    Raises ArchiveError if the archive is invalid or ambiguous, or if `stop` cancels the read.
    """
    limits, log = ArchiveLimits(), AnomalyLog()
    size = os.fstat(file).st_size
    facts = inspect_open_archive(file, limits=limits, stop=stop)
    opened = open_archive(file, size, limits, log)
    fatal = next((anomaly.message for anomaly in (*facts.oddities, *log.get_anomalies()) if anomaly.fatal), "")
    if fatal:
        raise ArchiveError(f"cannot list the archive's files: {fatal}", code=ArchiveFault.WRONG_DATA)
    executables = frozenset(root_executables(opened.members))
    budget = UnpackBudget(
        max_size=limits.unpacked_size, max_ratio=limits.ratio, ratio_floor=limits.ratio_floor, stop=stop
    )
    files: dict[str, PackageFile] = {}
    remaining_bytes = _MAX_TOTAL_TEXT_BYTES
    try:
        for entry in opened.placed:
            path = _deduplicate_path(entry.member.name.decode("utf-8", "surrogateescape"), files)
            package_file = _read_member(
                file,
                entry,
                budget,
                log,
                is_executable=path in executables,
                max_content=min(MAX_TEXT_BYTES, remaining_bytes),
            )
            remaining_bytes -= len(package_file.content or b"")
            files[path] = package_file
    except MemberError as error:
        raise ArchiveError(f"cannot list the archive's files: {error.message}", code=ArchiveFault.WRONG_DATA) from error
    except ReadingStoppedError as error:
        raise ArchiveError("reading the archive was cancelled", code=ArchiveFault.STOPPED) from error
    return InspectedPackage(zh=zh, size=size, facts=facts, tree=PackageTree(name=name, files=files))


def inspect_package_with_build(
    file: int, stop: Callable[[], bool], *, zh: Hash, name: str, provider_type: str = ANY_PROVIDER
) -> InspectedPackage:
    """Like `inspect_package_tree`, but also read the executable's build information."""
    package = inspect_package_tree(file, zh, name, stop)
    build = read_archive_build(file, stop, provider_type=provider_type)
    return replace(package, tree=replace(package.tree, build=build))


def _deduplicate_path(path: str, files: dict[str, PackageFile]) -> str:
    """Add a suffix to a repeated name so that duplicate entries stay separate."""
    candidate, number = path, 1
    while candidate in files:
        number += 1
        candidate = f"{path} (member {number} of this name)"
    return candidate


def _read_member(
    file: int, entry: LocatedMember, budget: UnpackBudget, log: AnomalyLog, *, is_executable: bool, max_content: int
) -> PackageFile:
    digest, size, head, content = hashlib.sha256(), 0, b"", bytearray()
    for chunk in read_member(file, entry, budget, log):
        digest.update(chunk)
        size += len(chunk)
        head = head or chunk[:HEAD]
        if size <= max_content:
            content += chunk
    return PackageFile(
        digest=digest.hexdigest(),
        size=size,
        content=bytes(content) if size <= max_content else None,
        mode=entry.member.permissions,
        program=program_kind(head) if is_executable else "",
    )


def inspect_package_path(path: Path, name: str, provider_type: str = ANY_PROVIDER) -> InspectedPackage:
    """Read the files and the build information of an archive on disk, working on a private copy. Blocking.

    Raises OSError, or ArchiveError as `inspect_package_tree` does.
    """
    with copy_archive(path, lambda: False) as copied:
        zh = zh_of_digest(copied.digest)
        return inspect_package_with_build(copied.file, lambda: False, zh=zh, name=name, provider_type=provider_type)


def copy_archive(path: Path, stop: Callable[[], bool]) -> CopiedFile:
    """Make a private copy, which cannot change after it is hashed. Blocking. Raises OSError or ArchiveError."""
    with OpenFile(path, follow=True) as file:
        if not file.regular:
            raise ArchiveError("not a regular file (expected a zip archive)", code=ArchiveFault.NOT_A_FILE)
        return file.copy(Path(tempfile.gettempdir()), None, stop)
