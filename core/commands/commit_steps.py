"""Work out the Git commands that commit a reviewed change. They are only shown, never run."""

import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from lockwarden.core.approvals.model import SIGNATURE_FILES
from lockwarden.core.commands.hook_checks import validate_policy
from lockwarden.core.commands.loading import LoadedState
from lockwarden.core.git.changes import ChangedPaths
from lockwarden.core.git.paths import resolve_parent
from lockwarden.core.git.staging import StagedPaths, UnstagedPaths
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.tfconfig.names import UNIT_FILE, is_configuration
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.shell_words import quote_word
from lockwarden.core.workspace.edited_files import FileKind
from lockwarden.core.workspace.roots import resolve_path
from lockwarden.core.workspace.uncommitted import PendingCommit, UnstagedWork


def find_unstaged_work(state: LoadedState, changed: ChangedPaths, index: StagedPaths) -> UnstagedWork | None:
    """Return None if Git would not find the repository from the current directory. Raises GitError."""
    repository, directory = changed.repository, resolve_path(Path())
    if not directory.is_relative_to(repository.root):
        return None

    def format_paths(paths: Iterable[Path]) -> tuple[str, ...]:
        return tuple(sorted({os.path.relpath(path, directory) for path in paths}))

    unstaged = UnstagedPaths(repository)
    rules = set(_iter_rule_files(state, changed))
    # Other untracked files may be state or secrets, so no command adds everything.
    inputs = (Path(path) for path in unstaged.iter_paths() if _is_part_of_root(path.rpartition("/")[2]))
    return UnstagedWork(
        rules=format_paths(rules),
        unstaged_rules=format_paths(filter(unstaged.needs_adding, rules)),
        untracked=format_paths(path for path in inputs if unstaged.is_untracked(path) and path not in rules),
        has_staged=bool(index.changed),
        is_merging=bool(repository.find_merge_sides()),
    )


def _is_part_of_root(name: str) -> bool:
    return name in {LOCK_FILE_NAME, UNIT_FILE} or is_configuration(name)


def _iter_rule_files(state: LoadedState, changed: ChangedPaths) -> Iterator[Path]:
    """The rules do not work without the key files that they name, or without their signature."""
    for edit in state.edited_files:
        path = resolve_parent(Path(edit.path))
        yield path
        if edit.kind is FileKind.POLICY:
            with suppress(InputError):  # The review reports it.
                yield from map(Path, filter(changed.touches, validate_policy(path, changed)))
        elif edit.kind is FileKind.APPROVALS:
            signatures = (changed.repository.root / name for name in SIGNATURE_FILES)
            yield from (file for file in signatures if file.exists() and changed.touches(file))


def list_git_commands(commit: PendingCommit, *, needs_rules_first: bool) -> tuple[str, ...]:
    """Return a command line for each commit. Return none if they would not commit exactly what was reviewed."""
    work = commit.work
    # Git refuses to commit only some files during a merge.
    if work is None or commit.unstaged or (needs_rules_first and work.is_merging):
        return ()

    lines = []
    to_add = [path for path in commit.files_to_add if path not in work.rules]
    if not needs_rules_first:
        to_add += work.unstaged_rules
    elif work.has_staged:  # Naming the files keeps the staged lock files out of the first commit.
        lines.append([*_add(work.unstaged_rules), f"git commit {_quote(work.rules)}"])
    else:
        lines.append([*_add(work.unstaged_rules), "git commit"])

    # If nothing is staged, the verdict is about the whole working tree.
    if not work.has_staged:
        lines.append([*_add([*to_add, *work.untracked]), "git commit -a"])
    elif commit.has_changes:
        lines.append([*_add(to_add), "git commit"])
    else:  # The repair has taken back the only change.
        lines.append(_add(to_add))
    return tuple(" && ".join(commands) for commands in lines)


def _add(paths: Iterable[str]) -> list[str]:
    if words := _quote(paths):
        return [f"git add {words}"]
    return []


def _quote(paths: Iterable[str]) -> str:
    words = []
    for path in paths:
        # Git would read these as an option and as pathspec magic.
        if path.startswith(("-", ":")):
            words.append(f"./{path}")
        else:
            words.append(path)
    return " ".join(map(quote_word, words))
