"""`lockwarden hash`: print package hashes and archive anomalies without extracting anything."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from pathlib import Path

from lockwarden.cli.shared.output import complain, show
from lockwarden.cli.shared.user_settings import settings_here
from lockwarden.core.archives.facts import ArchiveFacts
from lockwarden.core.archives.inspection import inspect_open_archive
from lockwarden.core.cache.package_files import OpenFile
from lockwarden.core.cache.unpacked_packages import inspect_folder
from lockwarden.core.reports.text.report import shown
from lockwarden.core.review.exit_codes import ExitCode, code_for, worst
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import zh_of_digest


def hash_packages(paths: tuple[str, ...]) -> int:
    """Print the hashes of each package, continuing after errors.

    Return 1 if an archive has no reliable `h1`, or 2 if a path is not a package.
    """
    settings_here(paths)
    return int(worst([hash_package(path) for path in paths]))


def hash_package(path: str) -> ExitCode:
    """Print the hashes of a zip archive or an unpacked package directory."""
    try:
        if Path(path).is_dir():
            show(shown([path, f"  {inspect_folder(Path(path)).h1}"]))
            return ExitCode.NOTHING_TO_OBJECT
        return _hash_archive(path)
    except ArchiveError as error:
        complain(f"{path}: {error.message}", hint=error.hint)
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else "invalid path"
        complain(f"cannot read {path}: {reason}", hint="pass a provider zip archive or an unpacked package directory")
    return ExitCode.UNUSABLE_INPUT


def _hash_archive(path: str) -> ExitCode:
    with OpenFile(Path(path), follow=True) as file:
        if not file.regular:
            raise ArchiveError("not a regular file or directory", code=ArchiveFault.NOT_A_FILE)
        # Hash and inspect one private copy, in case the file is modified concurrently.
        copied = file.copied(Path(tempfile.gettempdir()), None, lambda: False)
    with copied:
        show(shown([path, f"  {zh_of_digest(copied.digest)}"]))
        info = inspect_open_archive(copied.file)
    show(shown(f"  {line}" for line in _h1_lines(info)))
    for anomaly in info.oddities:
        complain(anomaly.message, prefix=f"{path}: {'error' if anomaly.fatal else 'warning'}: ")
    return code_for(objected=any(anomaly.fatal for anomaly in info.oddities))


def _h1_lines(facts: ArchiveFacts) -> Iterator[str]:
    """Yield the directory `h1`, which `init` records, then the archive `h1` if it differs."""
    if facts.h1_directory is not None:
        differs = facts.h1_archive not in {None, facts.h1_directory}
        yield f"{facts.h1_directory}{'  unpacked directory (recorded by `init`)' if differs else ''}"
    if facts.h1_archive is not None and facts.h1_archive != facts.h1_directory:
        yield f"{facts.h1_archive}  archive entries"
