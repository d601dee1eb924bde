"""Find the policies, approvals files and module locks that a change adds, edits or deletes."""

import os
from collections import defaultdict
from collections.abc import Iterable, Iterator
from enum import StrEnum
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.system.project_files import read_project_file
from lockwarden.core.trust.approvals.model import APPROVALS_FILE
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME, DenyRule, TrustedKey
from lockwarden.core.values.errors import GitError, OwnFileError
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.values.text.line_ends import convert_crlf_to_lf
from lockwarden.core.workspace.baseline.baselines import HEAD, Baseline
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.disk_tree import DiskTree
from lockwarden.core.workspace.files.policy_files import skim_policy_text
from lockwarden.core.workspace.git.listing import list_commit_files
from lockwarden.core.workspace.git.paths import to_git_path

MAX_FILE_BYTES: Final = 16 * 1024 * 1024


class FileKind(StrEnum):
    POLICY = "policy"
    APPROVALS = "approvals"
    MODULE_LOCK = "module lock"
    LOCK_FILE = "lock file"
    STAGED = "staged file"
    """Any of the others, compared with its copy in Git's index."""


class EditedFile(Struct, frozen=True, kw_only=True):
    """A file that differs from the base revision."""

    kind: FileKind
    path: str
    """Relative to the current directory."""
    base: str
    """The name of the revision."""
    before: bytes | None
    """None if the change adds the file."""
    after: bytes | None
    """None if the change deletes the file."""
    new_pins: tuple[TrustedKey, ...] = ()
    """For a policy, the keys that it now pins for more providers."""
    new_bans: tuple[DenyRule, ...] = ()
    new_mirrors: tuple[str, ...] = ()
    """The locations of the mirrors that it adds to the sources."""


def find_edited_files(lock_files: Iterable[Path], finder: ContextFinder) -> tuple[EditedFile, ...]:
    """Return the edited files that govern these lock files, or did at the base. Raises GitError or ToolError."""
    policies: defaultdict[Path, set[Path]] = defaultdict(set)
    baselines: dict[Path, Baseline] = {}
    for lock_file in lock_files:
        if (root := finder.repositories.find_root(lock_file)) is None:
            continue
        if root not in baselines:
            baselines[root] = finder.history.find_baselines(lock_file, finder.base or HEAD)[-1]
        policies[root].update(path for path, _ in DiskTree(root).list_policy_paths(str(lock_file)))

    edits: list[EditedFile] = []
    explicit = finder.rules.explicit_policy
    for root, baseline in baselines.items():
        paths = [explicit.path] if explicit else sorted(policies[root], key=lambda path: path.parent)
        candidates = dict.fromkeys(paths, FileKind.POLICY)
        candidates |= {root / APPROVALS_FILE: FileKind.APPROVALS, root / MODULE_LOCK: FileKind.MODULE_LOCK}
        edits += _compare(candidates, baseline, finder.directory)
    return tuple(dict.fromkeys(edits))


def _compare(candidates: dict[Path, FileKind], baseline: Baseline, directory: Path) -> Iterator[EditedFile]:
    repository = baseline.repository
    name, commit = baseline.sides[0]
    paths = {git_path: path for path in candidates if (git_path := to_git_path(path, repository.root))}
    committed = {entry.path for entry in list_commit_files(repository.git, commit.id, paths.__contains__)}
    for git_path, path in paths.items():
        before = None
        try:
            if git_path in committed:
                before = repository.read_regular_file(commit, os.fsdecode(git_path))
            after = read_from_disk(path)
        except GitError, OwnFileError:
            continue  # The check that needs the file reports why it cannot be read.
        if normalize_line_ends(before) != normalize_line_ends(after):
            shown = os.path.relpath(path, os.path.realpath(directory))
            edit = EditedFile(kind=candidates[path], path=shown, base=name, before=before, after=after)
            yield _add_new_rules(edit, path.parent)


def _add_new_rules(edit: EditedFile, directory: Path) -> EditedFile:
    if edit.kind is not FileKind.POLICY:
        return edit
    # If a version is invalid, the diff still shows the edit.
    before, after = (skim_policy_text(data or b"", POLICY_FILE_NAME, directory) for data in (edit.before, edit.after))
    old_pins = {(key.fingerprint, pattern) for key in before.keys for pattern in key.providers}
    pins = (key for key in after.keys if any((key.fingerprint, pattern) not in old_pins for pattern in key.providers))
    old_bans = {ban.without_location() for ban in before.denials}
    bans = (ban for ban in after.denials if ban.without_location() not in old_bans)
    old_mirrors = {mirror for block in before.sources for mirror in block.mirrors}
    mirrors = {mirror for block in after.sources for mirror in block.mirrors} - old_mirrors
    return replace(edit, new_pins=tuple(pins), new_bans=tuple(bans), new_mirrors=tuple(sorted(mirrors)))


def read_from_disk(path: Path) -> bytes | None:
    # A change can replace `.lockwarden` with a symlink, to make the diff show another file of this machine.
    if path.parent.is_symlink():
        return None
    return read_project_file(path, name=path.name, limit=MAX_FILE_BYTES, error=OwnFileError)


def normalize_line_ends(data: bytes | None) -> bytes | None:
    """Git may convert line endings on checkout, which is no edit."""
    if data is None:
        return None
    return convert_crlf_to_lf(data)
