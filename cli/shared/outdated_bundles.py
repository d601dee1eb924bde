"""Tell the user that a write has outdated the repository's evidence bundle."""

from collections.abc import Iterable
from pathlib import Path

from lockwarden.cli.shared.output import write_stderr, write_stdout
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.commands.bundle.committed import WrittenLockFile, describe_outdated_bundles
from lockwarden.core.reports.text.report import join_escaped


def print_outdated_bundles(
    written: Iterable[tuple[str | Path, bytes | None, bytes | None]], runtime: Runtime, *, is_text: bool = True
) -> None:
    """`written` has each lock file's path, and its content before and after the write."""
    files = (WrittenLockFile(Path(path), before, after) for path, before, after in written if after is not None)
    write = write_stdout if is_text else write_stderr  # Programs expect one document on stdout.
    for line in describe_outdated_bundles(files, runtime):
        write(join_escaped([line]))
