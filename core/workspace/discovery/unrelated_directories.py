"""Keep searches out of the directories in which Git lists neither a configuration nor a lock file.

The hook and `--affected-only` need the lists of tracked, untracked and ignored paths anyway, and together they name
every file. This only shortens the search for roots. A root can still read any file in such a directory.

Git omits an ignored directory or a clone that has replaced a tracked file. That directory is in no commit.
"""

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.system.spelling import fold_name
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.files.tracked_lock_files import is_lock_file
from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.survey import survey_directory
from lockwarden.core.workspace.git.tracked_files import collect_directories
from lockwarden.core.workspace.repositories import open_repositories

_CONFIGURATION_SUFFIXES: Final = (b".hcl", b".tf", b".tofu", b".hcl.json", b".tf.json", b".tofu.json")
"""Must cover every name that `may_define_root` accepts."""


def skip_unrelated_directories(reads: SharedReads, environ: Mapping[str, str], searched: Sequence[str] = ()) -> None:
    """If Git fails, nothing is skipped, and the step that needs Git reports the error.

    `searched` are the directories of a recursive search, which must report each directory that it cannot read.
    """
    unreadable = [path for top in searched for path in survey_directory(Path(top)).unreadable]
    within = next(iter(searched), ".")
    with suppress(GitError, ToolError):
        if repository := open_repositories(environ, reads).find(Path(within, LOCK_FILE_NAME)):
            reads.unrelated_directories = frozenset(_iter_unrelated(repository, unreadable))


def _iter_unrelated(repository: Repository, unreadable: Iterable[Path]) -> Iterator[str]:
    paths = ChangedPaths(repository, [])
    may_hide_root = (os.fsencode(os.path.realpath(path).removeprefix(repository.root_prefix)) for path in unreadable)
    # The slash includes the path itself, which may be a directory.
    relevant = collect_directories(path + b"/" for path in (*_iter_relevant_paths(paths), *may_hide_root))
    # On macOS, Git's `App` and `app` are one directory.
    folded = {fold_name(os.fsdecode(directory)) for directory in relevant}
    folded.add("")  # The search starts at the top.
    for directory in map(os.fsdecode, paths.directories):
        # A search never gets below a directory that it skips.
        is_reached = fold_name(directory.rpartition("/")[0]) in folded
        if is_reached and fold_name(directory) not in folded:
            yield repository.root_prefix + directory


def _iter_relevant_paths(paths: ChangedPaths) -> Iterator[bytes]:
    for name in paths.names:
        # Only a lock file whose name has invisible characters lacks the suffix.
        if name.lower().endswith(_CONFIGURATION_SUFFIXES) or (not name.isascii() and is_lock_file(name)):
            yield name

    # Git does not look into a symlink, a submodule, a nested clone or an ignored directory, so each may hold a root.
    yield from paths.list_possible_directories()
    for path in paths.ignored:
        yield os.fsencode(path.removeprefix(paths.repository.root_prefix))
