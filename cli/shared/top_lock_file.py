"""Explain what `fix` did at the top of a repository, where a lock file changes what later commands select."""

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.layout.recursion import (
    WithoutLockFile,
    build_early_environment,
    count_roots_below,
    is_repository_top,
    may_be_unrecognised_root,
    stands_for_subdirectories,
)


@contextmanager
def note_new_top_lock_file(paths: Sequence[str]) -> Iterator[None]:
    directories = dict.fromkeys(Path(path.removesuffix(LOCK_FILE_NAME)) for path in paths or (".",))
    unlocked = [top for top in directories if is_repository_top(top) and not os.path.lexists(top / LOCK_FILE_NAME)]
    yield
    for top in unlocked:
        environ = build_early_environment(paths or (".",))
        stops_recursion = os.path.lexists(top / LOCK_FILE_NAME) and not stands_for_subdirectories(
            str(top), WithoutLockFile.FAIL, environ
        )
        if stops_recursion and (count := count_roots_below(top, environ)):
            print_diagnostic(
                "the top of the repository now has a lock file. `fix`, `lock` and `upgrade` need `-r` there "
                f"to include the {format_count(count, 'root')} in subdirectories",
                prefix="lockwarden: note: ",
            )


def note_skipped_top(paths: Sequence[str]) -> None:
    """Only the user can tell a root with local state from a stray `.tf` file."""
    environ = build_early_environment(paths or (".",))
    for top in filter(is_repository_top, map(Path, paths or (".",))):
        lock_file = str(top / LOCK_FILE_NAME)
        if lock_file not in paths and may_be_unrecognised_root(top, environ):
            print_diagnostic(
                "the top of the repository gets no lock file, because it has no backend or `provider` block",
                hint=f"if you run `init` there, run `lockwarden fix {quote_word(lock_file)}`",
                prefix="lockwarden: note: ",
            )
