"""The Git commands that give the user the reviewed files. They neither destroy a file nor run the branch's code."""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from lockwarden.core.commands.branch_review.selection import HEADS, REMOTES, list_remote_copies, shorten_ref
from lockwarden.core.values.errors import UnknownRevisionError
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.configured_hooks import list_disabling_settings
from lockwarden.core.workspace.git.model import Commit
from lockwarden.core.workspace.git.objects import resolve_object_id
from lockwarden.core.workspace.git.repository import Repository

_OPERATION: Final = "find the hooks"
_KEEP_IGNORED: Final = "--no-overwrite-ignore"
"""A branch can commit `terraform.tfstate`. By default, Git replaces the user's ignored file of that name."""
_HOOKS: Final = (
    *("post-checkout", "post-index-change", "reference-transaction"),
    *("pre-merge-commit", "prepare-commit-msg", "commit-msg", "post-merge"),
)
"""The hooks that `git switch` and `git merge` run."""
_SHORT_ID_LENGTH: Final = 12


class SwitchCommands:
    """Formats commands for the user's repository. Blocks."""

    def __init__(self, repository: Repository) -> None:
        self._repository = repository
        self._git = " ".join(("git", *(f"-c {quote_word(setting)}" for setting in _iter_overrides(repository))))

    def format_switch(self, branch: Commit) -> str:
        """Return a command that checks out exactly this commit, on its branch if possible."""
        name = find_switch_name(self._repository, branch)
        target = quote_word(name) if _can_be_pasted(name) else f"--detach {branch.id[:_SHORT_ID_LENGTH]}"
        return f"{self._git} switch {_KEEP_IGNORED} {target}"

    def format_merge(self, base: Commit) -> str:
        name = quote_word(base.name) if _can_be_pasted(base.name) else base.id[:_SHORT_ID_LENGTH]
        return f"{self._git} merge {_KEEP_IGNORED} --no-edit {name}"

    def list_endangered_files(self, conflicts: Sequence[str]) -> list[str]:
        """Return the user's untracked and ignored files that a merge with these conflicts would overwrite.

        `git merge` honours `--no-overwrite-ignore` only in a fast-forward. If the target has renamed a directory, the
        merge moves the branch's new files there, so the switch has not tested their paths.
        """
        git, top = self._repository.git, self._repository.root
        existing = [path for path in conflicts if os.path.lexists(top / path)]
        if not existing:
            return []
        listing = git.check_output("ls-files", "-z", operation="list the tracked files")
        tracked = set(os.fsdecode(listing).split("\0"))
        return [path for path in existing if path not in tracked]


def _can_be_pasted(name: str) -> bool:
    """A backtick would end the command in a hint."""
    return bool(name) and name.isprintable() and not name.startswith("-") and "`" not in name


def find_switch_name(repository: Repository, branch: Commit) -> str:
    """Return the name for which `git switch` checks out exactly this commit, or an empty string."""
    name = shorten_ref(branch.ref)
    if branch.ref.startswith(REMOTES):
        name = name.partition("/")[2]
    # A revision such as `topic~2` or a tag names no branch.
    is_branch = branch.ref.startswith((HEADS, REMOTES)) and not any(sign in name for sign in ("~", "^", "@{"))
    if not is_branch or name == "HEAD":
        return ""
    try:
        return name if repository.resolve_commit(HEADS + name).id == branch.id else ""
    except UnknownRevisionError:
        # Git creates the local branch only if a single remote has one of that name.
        is_only_copy = list_remote_copies(repository.git, name) == [branch.ref]
        return name if is_only_copy and not is_name_taken(repository, name) else ""


def is_name_taken(repository: Repository, name: str) -> bool:
    """Anyone can push a branch named `origin/main`. A local one of that name would hide the target in every command."""
    return bool(resolve_object_id(repository.git, name, operation="look for the branch's name"))


def _iter_overrides(repository: Repository) -> Iterator[str]:
    """Yield the settings that make the commands safe. Most users need none."""
    if _may_hooks_run_branch(repository):
        yield f"core.hooksPath={os.devnull}"
    yield from list_disabling_settings(repository.git, _HOOKS)
    # Git would discard the edits in each submodule that the branch moves.
    recurses = repository.git.run("config", "--type=bool", "submodule.recurse", operation="read the configuration")
    if recurses.stdout.strip() == b"true":
        yield "submodule.recurse=false"


def _may_hooks_run_branch(repository: Repository) -> bool:
    """Return whether a hook of the switch or the merge could run the branch's code."""
    git, top = repository.git, repository.root
    listing = git.run("config", "-z", "--type=path", "--get-all", "core.hooksPath", operation=_OPERATION).stdout
    # The last value is the one that turns the hooks off for Lockwarden's own commands.
    configured = os.fsdecode(listing).split("\0")[:-2]
    if configured:
        directory = top / configured[-1]
    else:
        common = git.check_shared_output("rev-parse", "--git-common-dir", operation=_OPERATION)
        directory = top / os.fsdecode(common.removesuffix(b"\n")) / "hooks"

    # 1. The user's own hook can run a file of the checkout, as pre-commit's does with `.pre-commit-config.yaml`.
    if any(os.path.lexists(directory / name) for name in _HOOKS):
        return True

    # 2. The branch can add a hook, or replace a symlink on the way. So the path counts as written and as resolved.
    paths = (os.path.normpath(directory), os.path.realpath(directory))
    return any(path.is_relative_to(top) and not path.is_relative_to(top / ".git") for path in map(Path, paths))
