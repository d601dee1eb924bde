"""Work out which files commit a reviewed change, and the Git commands to show if the TUI does not commit it."""

import os
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.commands.hooks.offline_checks import validate_policy
from lockwarden.core.commands.loading.state import LoadedState
from lockwarden.core.terraform.configuration.parsing.names import UNIT_FILE, is_configuration
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.trust.approvals.model import SIGNATURE_FILES
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.changes.edited_files import FileKind
from lockwarden.core.workspace.changes.uncommitted import PendingCommit, UnstagedWork
from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.staging import StagedPaths, UnstagedPaths
from lockwarden.core.workspace.layout.roots import RepositoryModel, resolve_path

_CACHES: Final = frozenset({".terraform", ".terragrunt-cache"})
_HOOK_CONFIGURATION: Final = ".pre-commit-config.yaml"


def find_unstaged_work(
    state: LoadedState, lock_files: Iterable[Path], model: RepositoryModel, changed: ChangedPaths, index: StagedPaths
) -> UnstagedWork | None:
    """`lock_files` are those of the reviewed roots that the commit affects. Raises GitError.

    Return None if Git would not find the repository from the current directory.
    """
    repository, directory = changed.repository, resolve_path(Path())
    if not directory.is_relative_to(repository.root):
        return None

    def format_paths(paths: Iterable[Path]) -> tuple[str, ...]:
        return tuple(sorted({os.path.relpath(path, directory) for path in paths}))

    # 1. Find the rules. pre-commit refuses every commit while its own configuration has unstaged edits.
    unstaged = UnstagedPaths(repository)
    rules = set(_iter_rule_files(state, changed))
    mergeable_rules = rules - {repository.root / MODULE_LOCK}
    configuration = repository.root / _HOOK_CONFIGURATION
    if unstaged.needs_adding(configuration) and not unstaged.is_untracked(configuration):
        rules.add(configuration)

    # 2. Find what the roots read, or have read before it was deleted. Other files may be state or secrets.
    differing = [path for path in map(Path, unstaged.found) if _CACHES.isdisjoint(path.parts)]
    roots = [path for path in map(resolve_parent, lock_files) if not _is_draft(path, unstaged)]
    inputs = {path for lock_file in roots for path in _iter_inputs(lock_file, model)}
    inputs.update(path for path in differing if _is_part_of_root(path.name) and not os.path.lexists(path))
    pending = {path for path in inputs - rules if _CACHES.isdisjoint(path.parts) and unstaged.needs_adding(path)}
    untracked = set(filter(unstaged.is_untracked, pending))

    # 3. Name each file, because a root's directory may have unrelated edits. Only a deleted root is named as a whole.
    directories = {path.parent for path in inputs if path.name == LOCK_FILE_NAME}
    deleted = {path for path in directories if not os.path.lexists(path)}
    tracked = {path for path in pending - untracked if path.parent not in deleted}
    tracked.update(path.parent for path in pending if path.parent in deleted)
    prefixes = tuple(f"{path}{os.sep}" for path in directories - deleted)

    def is_in_root(path: str) -> bool:
        return path.startswith(prefixes) and _CACHES.isdisjoint(Path(path).parts)

    # 4. Name the roots' other edits. A template or a script may belong to the change.
    edited = map(Path, {*filter(is_in_root, unstaged.found), *unstaged.find_edited(is_in_root)})
    others = (path for path in edited if path not in pending and path not in rules and unstaged.needs_adding(path))
    return UnstagedWork(
        top=repository.root,
        rules=format_paths(rules),
        mergeable_rules=format_paths(mergeable_rules),
        unstaged_rules=format_paths(filter(unstaged.needs_adding, rules)),
        tracked=format_paths(tracked),
        untracked=format_paths(untracked),
        left_out=format_paths(others),
        has_staged=bool(index.changed),
        is_merging=bool(repository.find_merge_sides()),
    )


def _is_draft(lock_file: Path, unstaged: UnstagedPaths) -> bool:
    """A new directory without a lock file has nothing that the review has verified."""
    return not os.path.lexists(lock_file) and not unstaged.list_tracked(str(lock_file.parent))


def _iter_inputs(lock_file: Path, model: RepositoryModel) -> Iterator[Path]:
    yield lock_file
    yield resolve_path(lock_file)
    for root in model.find_use(lock_file).roots:
        for name in model.read(root, model.guess_client(root)).inputs.opened:
            path = model.files.resolve(Path(name).parent) / Path(name).name
            yield path
            if path.is_symlink():
                yield resolve_path(path)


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


def list_git_commands(commit: PendingCommit, *, needs_rules_first: bool) -> list[list[str]]:
    """Return the quoted words of a command line for each commit, or nothing if we cannot tell what to commit."""
    work = commit.work
    # Git refuses to commit only some files during a merge.
    if work is None or commit.unstaged or (needs_rules_first and work.is_merging):
        return []

    lines = []
    to_add = [path for path in (*commit.files_to_add, *work.untracked) if path not in work.rules]
    if not needs_rules_first:
        to_add += work.unstaged_rules
    elif work.has_staged:  # Naming the files keeps the staged lock files out of the first commit.
        lines.append(_chain(_build_command("git add", work.unstaged_rules), _build_command("git commit", work.rules)))
    else:
        lines.append(_chain(_build_command("git add", work.unstaged_rules), ["git commit"]))

    # A user who has staged something has left the other edits out on purpose.
    commands = [_build_command("git add", to_add)]
    if not work.has_staged:
        commands.append(_build_command("git add -u", work.tracked))
    # A repair may have taken back the only change.
    if commit.has_changes and (work.has_staged or any(commands)):
        commands.append(["git commit"])
    if any(commands):
        lines.append(_chain(*commands))
    return lines


def select_unstaged_files(commit: PendingCommit) -> list[str]:
    """Return all that the commands would add. If the user has left a whole root out, they add no other file either."""
    work = commit.work
    if work is None or commit.unstaged:
        return list(commit.files_to_add)
    return [*commit.files_to_add, *work.untracked, *work.unstaged_rules, *(() if work.has_staged else work.tracked)]


def format_git_add(paths: Collection[str]) -> str:
    return " ".join(_build_command("git add", paths))


def _chain(*commands: list[str]) -> list[str]:
    words: list[str] = []
    for command in filter(None, commands):
        if words:
            words.append("&&")
        words += command
    return words


def _build_command(command: str, paths: Collection[str]) -> list[str]:
    if not paths:
        return []
    return [command, *map(_quote_path, dict.fromkeys(paths))]


def _quote_path(path: str) -> str:
    # Git would read these as an option and as pathspec magic.
    if path.startswith(("-", ":")):
        path = f"./{path}"
    return quote_word(path)
