"""Work out the commits of a change that is ready: their branches, files and messages. This only reads."""

import os
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.commands.commit_preview.commit_steps import select_unstaged_files
from lockwarden.core.commands.committing import branches
from lockwarden.core.commands.committing.foreign_hooks import is_input_name, list_unread_files
from lockwarden.core.commands.committing.messages import write_message
from lockwarden.core.commands.committing.model import (
    CommitFile,
    CommitPlan,
    CommitRequest,
    FileEdit,
    Message,
    PlannedCommit,
    RulesBranch,
    Staging,
    Status,
)
from lockwarden.core.commands.committing.rules_branch import (
    RulesBranchError,
    apply_to_target,
    find_mergeable_place,
    plan_rules_branch,
)
from lockwarden.core.commands.committing.snapshots import identify_on_disk, list_staged_changes, read_head
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.line_ends import convert_crlf_to_lf
from lockwarden.core.workspace.changes.edited_files import read_from_disk
from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.git.merge_sides import find_git_directory
from lockwarden.core.workspace.git.objects import read_object
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.repository import Repository, open_repository
from lockwarden.core.workspace.git.trees import find_tree_entry, read_regular_file

_OPERATION: Final = "prepare the commit"
_UNFINISHED: Final = {
    "MERGE_HEAD": "merge",
    "rebase-merge": "rebase",
    "rebase-apply": "rebase",
    "CHERRY_PICK_HEAD": "cherry-pick",
    "REVERT_HEAD": "revert",
}
"""The files in the Git directory that show an operation, which an ordinary commit would conclude or disturb."""
_IGNORING_FLAGS: Final = {"h": "assume-unchanged", "S": "skip-worktree", "s": "skip-worktree"}
"""The flags of the index, by their tag in `git ls-files -v`."""


def plan_commits(request: CommitRequest, environ: Mapping[str, str], second_reader: SecondReader) -> CommitPlan:
    """Blocks. Raises InputError if the commits cannot be made, or ToolError."""
    repository = open_repository(request.work.top, environ)
    git_directory = find_git_directory(repository.git)
    for name, operation in _UNFINISHED.items():
        if os.path.lexists(git_directory / name):
            raise InputError(f"a {operation} is in progress", hint=f"finish it with `git {operation} --continue`")
    return _Planner(repository, request, second_reader).plan()


class _Planner:
    def __init__(self, repository: Repository, request: CommitRequest, second_reader: SecondReader) -> None:
        self._repository, self._git = repository, repository.git
        self._request, self._second_reader = request, second_reader
        self._head = read_head(self._git)
        self._staged = list_staged_changes(self._git)
        self._indexed = os.fsdecode(self._git.check_output("ls-files", "-z", operation=_OPERATION)).split("\0")[:-1]
        self._rules = frozenset(map(self._to_name, request.work.mergeable_rules))
        self._unread_files = list_unread_files(repository, request.named_base) if request.named_base else ()

    def plan(self) -> CommitPlan:
        request, head = self._request, self._head
        files, restaged = self._list_files()
        self._require_addable(files)
        taken = branches.list_taken_names(self._git)

        # The hook applies HEAD's rules, so the lock files that need new ones follow in a second commit.
        commits, rules_branch, rest = [], None, files
        if request.needs_rules_first:
            self._require_committable_rules(files)
            names = set(map(self._to_name, request.work.rules))
            first = [file for file in files if file.name in names]
            rest = [file for file in files if file.name not in names]
            commits.append(PlannedCommit(message=self._describe(first), files=tuple(first), has_only_rules=True))
            rules_branch = self._plan_rules_branch(commits[0], taken)
        if rest:
            commits.append(PlannedCommit(message=self._describe(rest), files=tuple(rest), restaged=restaged))
        if not commits:
            raise InputError("there is nothing to commit", hint="run `git status` to see whether Git ignores the files")

        new_branch = ""
        if head.commit and (not head.branch or branches.is_long_lived(self._git, head.branch)):
            reserved = taken if rules_branch is None else taken | {rules_branch.name}
            new_branch = branches.suggest_name(commits[-1].message.subject, reserved)
        left_out = (*request.work.left_out, *map(str, sorted(request.commit.unstaged)))
        return CommitPlan(
            top=self._repository.root,
            head=head.commit,
            branch=head.branch,
            new_branch=new_branch,
            commits=tuple(commits),
            rules_branch=rules_branch,
            left_out=tuple(name for name in map(self._to_name, left_out) if name not in self._staged),
            unread_files=self._unread_files,
            remote=branches.find_remote(self._git, head.branch),
            taken_names=taken,
        )

    def _to_name(self, path: str | Path) -> str:
        return os.path.relpath(resolve_parent(Path(path)), self._repository.root)

    # Files

    def _list_files(self) -> tuple[list[CommitFile], tuple[str, ...]]:
        """Return the files of all commits, and those to stage although they equal HEAD's."""
        files = {}
        for name, change in self._staged.items():
            status = _get_status(is_new=change.is_new, exists=not change.is_deleted)
            is_unreviewed = name not in self._rules and not is_input_name(name)
            files[name] = CommitFile(
                name=name, status=status, staging=Staging.DONE, version=change.version, is_unreviewed=is_unreviewed
            )

        restaged, indexed = [], set(self._indexed)
        changed = ChangedPaths(self._repository, [self._head.commit] if self._head.commit else [])
        for name in self._expand(map(self._to_name, select_unstaged_files(self._request.commit))):
            path = self._repository.root / name
            version = identify_on_disk(path)
            is_new = not self._head.commit or find_tree_entry(self._git, self._head.commit, os.fsencode(name)) is None
            is_taken_back = not version if is_new else name in indexed and not changed.touches(path)
            if is_taken_back:
                files.pop(name, None)
                restaged += [name] if name in indexed else []
            elif version or name in indexed:
                staging = Staging.TRACKED if name in indexed else Staging.UNTRACKED
                status = _get_status(is_new=is_new, exists=bool(version))
                files[name] = CommitFile(name=name, status=status, staging=staging, version=version)
        return [files[name] for name in sorted(files)], tuple(restaged)

    def _require_addable(self, files: Sequence[CommitFile]) -> None:
        """The review has read the file on disk. `git add` would skip it, so the commit would have another version."""
        names = {file.name for file in files if file.staging is Staging.TRACKED}
        for entry in os.fsdecode(self._git.check_output("ls-files", "-v", "-z", operation=_OPERATION)).split("\0"):
            tag, _, name = entry.partition(" ")
            if name in names and (flag := _IGNORING_FLAGS.get(tag)):
                raise InputError(
                    f"{name} is edited, but Git ignores the edit because the file is marked as {flag}",
                    hint=f"to include it, run `git update-index --no-{flag}` on that file. Otherwise, commit with Git",
                )

    def _expand(self, names: Iterable[str]) -> list[str]:
        """A deleted root is named as a whole, but the preview must list each file."""
        names = list(names)
        missing = tuple(f"{name}/" for name in names if not os.path.lexists(self._repository.root / name))
        return list(dict.fromkeys((*names, *(name for name in self._indexed if name.startswith(missing)))))

    def _read_edit(self, file: CommitFile) -> FileEdit:
        before = after = None
        if file.status is not Status.ADDED:
            before = read_regular_file(self._git, self._head.commit, os.fsencode(file.name))
        if file.status is not Status.DELETED and file.staging is Staging.DONE:
            blob = self._staged[file.name].id
            after = read_object(self._git, blob, "blob", limit=self._git.limits.file_bytes, operation=_OPERATION)
        elif file.status is not Status.DELETED:
            after = read_from_disk(self._repository.root / file.name)
            # Git has converted the line endings on checkout, and will convert them back.
            if after is not None and before is not None and b"\r\n" not in before:
                after = convert_crlf_to_lf(after)
        return FileEdit(file.name, before, after)

    def _describe(self, files: Sequence[CommitFile]) -> Message:
        rules, lock_files = [], []
        for file in files:
            try:
                if file.name in self._rules:
                    rules.append(self._read_edit(file))
                elif Path(file.name).name == LOCK_FILE_NAME:
                    lock_files.append(self._read_edit(file))
            except InputError:
                continue  # The preview lists a symlink too. The message only has less to say about it.
        return write_message(rules, lock_files, [file.name for file in files], self._second_reader)

    # Rules that must merge first

    def _require_committable_rules(self, files: Sequence[CommitFile]) -> None:
        names = {file.name for file in files}
        for name in sorted(self._rules):
            path = self._repository.root / name
            if path.is_symlink() or name.startswith("../"):
                raise RulesBranchError(
                    f"{name} is a symlink or outside the repository, so its edit cannot get a branch of its own",
                    hint="commit and merge that edit first, in the place where the file is stored",
                )
            if name not in names:
                raise RulesBranchError(
                    f"{name} must be merged first, but the commit would not include it",
                    hint="check whether Git ignores it, and stage it with `git add --force`",
                )
        if not self._rules:
            raise RulesBranchError("no edit to the rules was found", hint="commit the policy and the approvals by hand")

    def _plan_rules_branch(self, first: PlannedCommit, taken: frozenset[str]) -> RulesBranch | None:
        """Return None if there is no target, or if it has these rules already."""
        if not self._head.commit:
            return None
        target = branches.find_target(self._repository, self._head.branch, self._request.named_base)
        if target is None:
            return None
        own = [self._read_edit(file) for file in first.files if file.name in self._rules]
        placed = [find_mergeable_place(self._git, edit, target) if self._may_rewrite(edit) else edit for edit in own]
        if not (edits := apply_to_target(self._git, placed, target)):
            return None
        moves = (new._replace(before=old.after) for old, new in zip(own, placed, strict=True) if old != new)
        return replace(plan_rules_branch(self._git, edits, target, first.message, taken), moves=tuple(moves))

    def _may_rewrite(self, edit: FileEdit) -> bool:
        """Only a file that we commit ourselves, exactly as it is on disk, can lose no other edit."""
        return not self._unread_files and read_from_disk(self._repository.root / edit.name) == edit.after


def _get_status(*, is_new: bool, exists: bool) -> Status:
    if not exists:
        return Status.DELETED
    return Status.ADDED if is_new else Status.CHANGED
