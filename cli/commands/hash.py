"""`lockwarden hash`: print package hashes and archive anomalies without extracting anything."""

import tempfile
from collections.abc import Iterator
from pathlib import Path

from lockwarden.cli.shared.output import print_diagnostic, print_styled
from lockwarden.cli.shared.user_settings import load_settings
from lockwarden.core.authentication.archives.facts import ArchiveFacts
from lockwarden.core.authentication.archives.inspection import inspect_open_archive
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.sources.cache.package_files import OpenFile
from lockwarden.core.sources.cache.unpacked_packages import inspect_directory
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import zh_of_digest


def hash_packages(paths: tuple[str, ...]) -> int:
    """Print the hashes of each package, continuing after errors.

    Return 1 if an archive has no reliable `h1`, or 2 if a path is not a package.
    """
    load_settings(paths)
    return int(combine_exit_codes([hash_package(path) for path in paths]))


def hash_package(path: str) -> ExitCode:
    """Print the hashes of a zip archive or an unpacked package directory."""
    try:
        if Path(path).is_dir():
            print_styled(join_escaped([path, f"  {inspect_directory(Path(path)).h1}"]))
            return ExitCode.OK
        return _hash_archive(path)
    except ArchiveError as error:
        print_diagnostic(f"{path}: {error.message}", hint=error.hint)
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else "invalid path"
        print_diagnostic(
            f"cannot read {path}: {reason}", hint="pass a provider zip archive or an unpacked package directory"
        )
    return ExitCode.UNUSABLE_INPUT


def _hash_archive(path: str) -> ExitCode:
    with OpenFile(Path(path), follow=True) as file:
        if not file.regular:
            raise ArchiveError("not a regular file or directory", code=ArchiveFault.NOT_A_FILE)
        # Hash and inspect one private copy, in case the file is modified concurrently.
        copied = file.copy(Path(tempfile.gettempdir()), None, lambda: False)
    with copied:
        print_styled(join_escaped([path, f"  {zh_of_digest(copied.digest)}"]))
        info = inspect_open_archive(copied.file)
    print_styled(join_escaped(f"  {line}" for line in _format_h1(info)))
    for anomaly in info.oddities:
        print_diagnostic(anomaly.message, prefix=f"{path}: {'error' if anomaly.fatal else 'warning'}: ")
    return select_exit_code(failed=any(anomaly.fatal for anomaly in info.oddities))


def _format_h1(info: ArchiveFacts) -> Iterator[str]:
    """Yield the directory `h1`, which `init` records, then the archive `h1` if it differs."""
    if info.h1_directory is not None:
        differs = info.h1_archive not in {None, info.h1_directory}
        yield f"{info.h1_directory}{'  unpacked directory (recorded by `init`)' if differs else ''}"
    if info.h1_archive is not None and info.h1_archive != info.h1_directory:
        yield f"{info.h1_archive}  h1 of the archive entries, computed without unpacking the zip"
