"""Complete a hook's file names. Git passes none, and pre-commit may compare with another commit than the hook does."""

import os
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from lockwarden.core.commands.hooks.commit_range import HookRange, list_differences, read_hook_range
from lockwarden.core.commands.hooks.root_selection import filter_in_scope
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_reading import is_directory
from lockwarden.core.workspace.files.tracked_lock_files import is_lock_file
from lockwarden.core.workspace.git.listing import list_commit_files, list_tracked_files
from lockwarden.core.workspace.git.merge_sides import read_announced_heads
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.revisions import find_merge_base
from lockwarden.core.workspace.git.staging import list_staged_paths


def resolve_hook_baseline(finder: ContextFinder) -> Baseline:
    """pre-commit runs a hook at the top of the repository. Raises GitError."""
    lock_file = Path(LOCK_FILE_NAME)
    return finder.history.find_baselines(lock_file, finder.base)[-1]


def is_plain_hook(names: Sequence[str], environ: Mapping[str, str]) -> bool:
    """Return whether the hook must find the staged files itself, as under Git alone, husky or lefthook."""
    # pre-commit and prek both set this variable. If they name no file, the user may have excluded them all.
    if "PRE_COMMIT" in environ or read_hook_range(environ) is not None:
        return False
    return all(map(is_directory, names))  # A directory only limits the hook's scope.


def select_changed_names(names: Sequence[str], finder: ContextFinder) -> Sequence[str]:
    """Raises GitError."""
    if is_plain_hook(names, finder.environ):
        names = _add_files(names, list_staged_paths(finder.repositories.require(Path(LOCK_FILE_NAME))).changed)
    if not finder.base:
        return names
    baseline = resolve_hook_baseline(finder)
    commits = read_hook_range(finder.environ)
    if commits is not None and commits.remote:
        return _select_for_push(names, commits, baseline)
    if not baseline.merged:
        return names

    # After a conflict, pre-commit leaves out the files that the merge has taken from the other branch as they are.
    is_clean_merge = bool(read_announced_heads(finder.environ))

    def is_added(path: bytes) -> bool:
        return not is_clean_merge or is_lock_file(path)

    repository = baseline.repository
    committed = set(list_commit_files(repository.git, baseline.tip.id, is_added))
    staged = (file for file in list_tracked_files(repository.git, is_added) if file not in committed)
    return _add_files(names, (repository.root / os.fsdecode(file.path) for file in staged))


def _select_for_push(names: Sequence[str], commits: HookRange, baseline: Baseline) -> Sequence[str]:
    repository = baseline.repository
    target = repository.resolve_commit(commits.target)
    pushed = find_merge_base(repository.git, repository.resolve_commit(commits.base), target.id)
    in_range = list_differences(repository, pushed, target)
    changed = list_differences(repository, baseline.merge_base, target)

    # After a force push, pre-commit compares with the last commit that the old and the new tip share.
    unchanged = in_range - changed
    names = [name for name in names if resolve_parent(Path(name)) not in unchanged]
    return _add_files(names, sorted(changed - in_range))


def _add_files(names: Sequence[str], paths: Iterable[Path]) -> list[str]:
    """Like pre-commit, name only regular files."""
    added = (os.path.relpath(path) for path in paths if path.is_file() and not path.is_symlink())
    return list(dict.fromkeys((*names, *filter_in_scope(added, names))))
