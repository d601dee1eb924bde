"""Put the user's edit to the rules on a branch of its own, without touching the working tree, the index or HEAD.

Only the edit is applied to the target's files. A copy of the whole policy would also have whatever the author of the
current branch has added to it, under the name of the user who reviews that branch.
"""

import os
import tempfile
from collections.abc import Collection, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.commands.committing.branches import HEADS, suggest_name
from lockwarden.core.commands.committing.model import FileEdit, Message, RulesBranch, Target
from lockwarden.core.commands.committing.placement import iter_placements
from lockwarden.core.system.processes import get_temp_dir
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, SIGNATURE_FILES
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.files.policy_files import skim_policy_text
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.topic_branches import list_branch_tips
from lockwarden.core.workspace.git.trees import read_regular_file
from lockwarden.core.workspace.user_git import UserGit

_OPERATION: Final = "apply the edit to the target's rules"
_FILE_MODE: Final = "100644"


class RulesBranchError(InputError):
    """The rules cannot get a branch of their own."""


def apply_to_target(git: Git, edits: Sequence[FileEdit], target: Target) -> tuple[FileEdit, ...]:
    """Return the same edits for the target's files, except those that it has. Blocks, and raises InputError."""
    applied = []
    for edit in edits:
        current = read_regular_file(git, target.commit, os.fsencode(edit.name))
        applied.append(FileEdit(edit.name, current, _apply(git, edit, current, target)))

    # A signature covers the whole file, so it fits only the approvals that the user has signed.
    is_signed = any(edit.name in SIGNATURE_FILES and edit.after is not None for edit in edits)
    for own, result in zip(edits, applied, strict=True):
        if is_signed and own.name == APPROVALS_FILE and own.after != result.after:
            raise _build_conflict_error(own.name, target)
    return tuple(edit for edit in applied if edit.before != edit.after)


def find_mergeable_place(git: Git, edit: FileEdit, target: Target) -> FileEdit:
    """Return the edit, with its new blocks further up if it applies only there. Blocks, and raises InputError."""
    current = read_regular_file(git, target.commit, os.fsencode(edit.name))
    with suppress(RulesBranchError):
        _apply(git, edit, current, target)
        return edit
    for data in iter_placements(edit, current or b""):
        with suppress(RulesBranchError):
            moved = edit._replace(after=data)
            merged = _apply(git, moved, current, target) or b""
            # The target may have the same rule by now, and a duplicate would make its policy invalid.
            if not skim_policy_text(merged, edit.name, Path()).unread_files:
                return moved
    return edit


def _apply(git: Git, edit: FileEdit, current: bytes | None, target: Target) -> bytes | None:
    if current in (edit.before, edit.after):
        return edit.after
    if current is None or edit.before is None or edit.after is None:
        raise _build_conflict_error(edit.name, target)
    # Git merges the two branches in the same way, so an edit that applies here causes no conflict later.
    with tempfile.TemporaryDirectory(dir=get_temp_dir()) as directory:
        paths = [Path(directory, name) for name in ("target", "base", "edited")]
        for path, data in zip(paths, (current, edit.before, edit.after), strict=True):
            path.write_bytes(data)
        result = git.run("merge-file", "--stdout", *map(str, paths), operation=_OPERATION)
    if result.exit_code != 0:
        raise _build_conflict_error(edit.name, target)
    return result.stdout


def _build_conflict_error(name: str, target: Target) -> RulesBranchError:
    return RulesBranchError(
        f"your edit to {name} does not apply to {target.name}, whose copy differs from this branch's at that place",
        hint=f"undo the edit. If this branch is behind {target.name}, update it and repeat the edit. "
        f"If this branch has changed the file, make the edit on {target.name} instead",
    )


def plan_rules_branch(
    git: Git, edits: tuple[FileEdit, ...], target: Target, message: Message, taken: Collection[str]
) -> RulesBranch:
    """`edits` are for the target's files. Blocks, and raises GitError."""
    branch = RulesBranch(name=suggest_name(message.subject, taken), target=target, message=message, edits=edits)
    # After a hook has refused the next commit, another attempt must not leave a second branch.
    stem = suggest_name(message.subject, ())
    for tip in list_branch_tips(git):
        if tip.is_local and tip.short_name.startswith(stem) and has_planned_commit(git, tip.id, branch):
            return replace(branch, name=tip.short_name, exists=True)
    return branch


def has_planned_commit(git: Git, commit: str, branch: RulesBranch) -> bool:
    parents = git.check_output("rev-parse", f"{commit}^@", operation=_OPERATION).decode().split()
    if parents != [branch.target.commit]:
        return False
    options = ("-r", "-z", "--name-only", "--no-renames", "--ignore-submodules=none")
    listing = git.check_output("diff-tree", *options, *parents, commit, "--", operation=_OPERATION)
    if set(os.fsdecode(listing).split("\0")[:-1]) != {edit.name for edit in branch.edits}:
        return False
    return all(read_regular_file(git, commit, os.fsencode(edit.name)) == edit.after for edit in branch.edits)


def create_rules_branch(git: UserGit, branch: RulesBranch) -> None:
    """No hook runs. Blocks, and raises like `UserGit`."""
    with tempfile.TemporaryDirectory(dir=get_temp_dir()) as directory:
        index, content = Path(directory, "index"), Path(directory, "content")
        git.read("read-tree", branch.target.commit, index=index)
        for edit in branch.edits:
            if edit.after is None:
                git.read("update-index", "--force-remove", "--", edit.name, index=index)
                continue
            content.write_bytes(edit.after)
            blob = git.read("hash-object", "-w", "--no-filters", "--", str(content))
            git.read("update-index", "--add", "--cacheinfo", _FILE_MODE, blob, edit.name, index=index)
        tree = git.read("write-tree", "--missing-ok", index=index)  # A partial clone lacks most of the target's files.

    # Unlike `git commit`, `commit-tree` ignores this setting.
    signs = git.read("config", "--type=bool", "--default=false", "commit.gpgSign") == "true"
    options = ("-S",) if signs else ()
    commit = git.read("commit-tree", *options, "-p", branch.target.commit, "-m", branch.message.text, tree)
    # The empty old value means that the branch must not exist. It gets no upstream, or a push could go to the target.
    git.read("update-ref", "-m", f"branch: Created from {branch.target.name}", HEADS + branch.name, commit, "")
