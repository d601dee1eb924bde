"""Carry out a confirmed plan with the user's own Git, and stop at the first step that fails.

Nothing here skips a hook, pushes, amends, stashes, resets or deletes, so a failure loses no edit.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from typing import Final

from msgspec.structs import replace

from lockwarden.core.commands.committing.model import CommitPlan, FileEdit, PlannedCommit, Progress, Staging
from lockwarden.core.commands.committing.rules_branch import create_rules_branch
from lockwarden.core.commands.committing.snapshots import (
    Head,
    identify_on_disk,
    list_committed_changes,
    list_staged_changes,
    read_head,
    read_parents_and_message,
)
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.user_git import UserGit, as_literal_path

_MAX_NAMES: Final = 3


class UnexpectedCommitError(LockwardenError):
    """A commit was made, but it is not the one that the user has confirmed."""


class OutdatedPlanError(LockwardenError):
    """A hook or another program has changed what the next commit would have."""


def run_plan(git: UserGit, plan: CommitPlan, progress: Progress) -> None:
    """Blocks, and raises LockwardenError. `progress` says how far it got."""
    steps = list(_Run(git, plan, progress).iter_steps())
    progress.remaining = [name for name, _ in steps]
    for _, take_step in steps:
        take_step()


class _Run:
    def __init__(self, git: UserGit, plan: CommitPlan, progress: Progress) -> None:
        self._git, self._plan, self._progress = git, plan, progress
        self._reader = Git.create(plan.top, git.guarded_environ)
        self._head = Head(plan.head, plan.branch)
        """Where the steps so far should have left HEAD."""
        self._rewritten: dict[str, str] = {}
        """The version on disk of each file that a step has written."""

    def iter_steps(self) -> Iterator[tuple[str, Callable[[], None]]]:
        plan = self._plan
        # This comes first. Once the rules are committed here, there is no uncommitted edit to build it from.
        if (rules := plan.rules_branch) is not None:
            yield f"Branch {rules.name} from {rules.target.name}: {rules.message.subject}", self._create_rules_branch
            for move in rules.moves:
                yield f"Move your new rules up in {move.name}", partial(self._move_rules, move)
        if plan.commits and plan.new_branch:
            yield f"Switch to the new branch {plan.new_branch}", self._switch
        for commit in plan.commits:
            yield f"Commit on {plan.commit_branch}: {commit.message.subject}", partial(self._commit, commit)

    def _mark_done(self) -> None:
        self._progress.done.append(self._progress.remaining.pop(0))

    def _create_rules_branch(self) -> None:
        if (rules := self._plan.rules_branch) is not None and not rules.exists:
            self._git.announce(f"creating the branch {rules.name}")
            create_rules_branch(self._git, rules)
        self._mark_done()

    def _move_rules(self, move: FileEdit) -> None:
        path = self._plan.top / move.name
        save_project_file(path, move.after or b"", expected=move.before)
        self._rewritten[move.name] = identify_on_disk(path)
        self._mark_done()

    def _switch(self) -> None:
        self._head = self._head._replace(branch=self._plan.new_branch)
        try:
            self._git.run("switch", "--no-track", "--create", self._plan.new_branch, runs_hooks=True)
        finally:
            # Git fails with the exit code of a `post-checkout` hook, although it has switched.
            if read_head(self._reader).branch == self._plan.new_branch:
                self._mark_done()

    def _commit(self, commit: PlannedCommit) -> None:
        files = (
            replace(file, staging=Staging.TRACKED, version=version)
            if (version := self._rewritten.get(file.name))
            else file
            for file in commit.files
        )
        expected = self._stage(replace(commit, files=tuple(files)))
        # Naming the files keeps the staged lock files out of this commit.
        has_other_staged = commit.has_only_rules and list_staged_changes(self._reader).keys() != expected.keys()
        paths = ("--", *map(as_literal_path, expected)) if has_other_staged else ()
        try:
            # With `commit.cleanup=strip`, Git would drop a line of the message that starts with `#`.
            self._git.run("commit", "--cleanup=whitespace", "--message", commit.message.text, *paths, runs_hooks=True)
        finally:
            # Ctrl-C in a `post-commit` hook ends Git after it has made the commit.
            made = read_head(self._reader)
            if made.commit != self._head.commit:
                self._progress.has_staged = False
                self._mark_done()
        if difference := self._compare(made, commit, expected):
            raise UnexpectedCommitError(
                f"the commit differs from the preview: {difference}",
                hint="a hook has probably changed it. Read `git log --patch` before you push",
            )
        self._head = made

    def _stage(self, commit: PlannedCommit) -> dict[str, str]:
        """Return the mode and the ID that each file of the commit must have."""
        # A hook of an earlier step may have edited a file or switched the branch.
        to_add = [file for file in commit.files if file.staging is not Staging.DONE]
        _require_unchanged(file.name for file in to_add if identify_on_disk(self._plan.top / file.name) != file.version)
        _require_unchanged(["HEAD"] if read_head(self._reader) != self._head else [])

        # Without `--update`, Git refuses a tracked file in an ignored directory.
        tracked = [*(file.name for file in to_add if file.staging is Staging.TRACKED), *commit.restaged]
        untracked = [file.name for file in to_add if file.staging is Staging.UNTRACKED]
        for options, names in ((("--update",), tracked), ((), untracked)):
            if names:
                self._git.run("add", *options, "--", *map(as_literal_path, names), runs_hooks=True)
                self._progress.has_staged = True

        # Git may have converted the line endings, so only the index knows the IDs of the added files.
        staged = {name: change.version for name, change in list_staged_changes(self._reader).items()}
        expected = {file.name: file.version for file in commit.files if file.staging is Staging.DONE}
        expected |= {file.name: staged[file.name] for file in to_add if file.name in staged}
        if commit.has_only_rules:
            staged = {name: version for name, version in staged.items() if name in expected}
        _require_unchanged(_list_differences(expected, staged))
        # Without any path, the commit of the rules would take everything that is staged.
        if not expected:
            raise OutdatedPlanError("Git finds no change in these files", hint="run `git status` to see what remains")
        return expected

    def _compare(self, made: Head, commit: PlannedCommit, expected: Mapping[str, str]) -> str:
        """Return how the commit differs from the plan, or an empty string."""
        parents, message = read_parents_and_message(self._reader, made.commit)
        if made.branch != self._head.branch or parents != self._head.commit.split():
            return f"{self._head.branch} does not have exactly one new commit"
        changes = list_committed_changes(self._reader, made.commit)
        if names := _list_differences(expected, {name: change.version for name, change in changes.items()}):
            return f"it has other content for {summarize_names(names, _MAX_NAMES)}"
        return "" if message.split() == commit.message.text.split() else "it has another message"


def _list_differences(expected: Mapping[str, str], found: Mapping[str, str]) -> list[str]:
    return sorted(name for name in {*expected, *found} if expected.get(name) != found.get(name))


def _require_unchanged(changed: Iterable[str]) -> None:
    if names := summarize_names(changed, _MAX_NAMES):
        raise OutdatedPlanError(f"{names} changed after the preview", hint="review the change again, then commit it")
