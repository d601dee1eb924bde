"""Put a branch's merge into a private repository, or say why a check could not see all of it there."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.commands.branch_review.merge_findings import report_conflict, report_unknown_merge
from lockwarden.core.commands.branch_review.selection import (
    build_empty_error,
    is_environment_branch,
    read_commit_date,
    resolve_branch,
    select_base,
)
from lockwarden.core.commands.branch_review.switching import SwitchCommands
from lockwarden.core.reports.model.editing_commands import extract_git_invocation
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.model.reviewed_branch import ReviewedBranch
from lockwarden.core.reports.model.suggested_commands import RepeatedOptions
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import GitError, InputError, UnknownRevisionError
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind, Commit
from lockwarden.core.workspace.git.private.committed_mirrors import TreeWithMirrors
from lockwarden.core.workspace.git.private.git_directory import write_git_directory, write_head
from lockwarden.core.workspace.git.private.merging import Conflict, merge_commits
from lockwarden.core.workspace.git.repository import Repository, open_repository
from lockwarden.core.workspace.git.sharing import forget_git_results
from lockwarden.core.workspace.git.trees import format_git_path

_SUBMODULE_MODE: Final = b"160000"


class UnreadableBranchError(InputError):
    """The repository lacks a part of the branch that a check reads. The review is incomplete."""

    def __init__(self, branch: ReviewedBranch, cause: GitError) -> None:
        message = f"cannot review {escape_controls(branch.name)} without a checkout: {cause.message}"
        super().__init__(message, hint=_suggest_step(branch, cause))
        self.branch = branch

    def to_result(self) -> RunResult:
        code = ProblemCode.BRANCH_UNREADABLE
        problem = Problem(code=code, severity=Severity.WARNING, message=self.message, hint=self.hint)
        file = FileResult(path=".", problems=(problem,), checked="none of the branch's lock files")
        return RunResult(sources=(), files=(file,), branch=replace(self.branch, base=""))


def _suggest_step(branch: ReviewedBranch, cause: GitError) -> str:
    if cause.code in {"missing-object", "damaged", "invalid-path"} or not branch.base:
        return cause.hint
    steps, git = [branch.switch_command], extract_git_invocation(branch.switch_command)
    if cause.code == "submodule":
        steps.append(f"{git} submodule update --init --recursive")
    if cause.code == "lfs-pointer":
        steps.append(f"{git} lfs pull")
    steps.append(f"lockwarden check --base {escape_controls(quote_word(branch.base))}")
    return f"run `{' && '.join(steps)}`"


class BranchCheckout(Struct, frozen=True, kw_only=True):
    """A private repository that has the branch's merge checked out or, if there is none, its own commit."""

    branch: ReviewedBranch
    base: Commit
    guessed_target: AutomaticBase | None
    """The base as a pull request's job would have it. None if the user has named the base."""
    has_unreviewed_target: bool
    """Whether the guessed target is a branch such as `staging`, which may already have the branch's first commits."""
    own_top: Path
    """The top of the user's working tree."""
    container: Path
    """The temporary directory. Below it, the private repository has the same absolute path as the user's."""
    tree: TreeWithMirrors

    @property
    def has_named_base(self) -> bool:
        return self.guessed_target is None

    @property
    def merge_problem(self) -> Problem | None:
        return self.branch.merge_problem

    def to_private(self, path: Path) -> Path:
        """Return the counterpart of an absolute path."""
        return _move_below(self.container, path)

    def respell(self, text: str) -> str:
        """Turn the private repository's absolute paths into those of the user's."""
        return text.replace(f"{self.container}/", "/")

    def point_hints(self, options: RepeatedOptions) -> RepeatedOptions:
        """A command that is pasted in the user's checkout would otherwise check or edit other files."""
        comparison = ("--branch", self.branch.name, *options.comparison)
        return replace(options, comparison=comparison, switch_command=self.branch.switch_command)

    def complete(self, result: RunResult) -> RunResult:
        """Say which branch a result is about. Raises like `require_complete`."""
        self.require_complete()
        return result.with_branch(self.branch)

    def require_complete(self) -> None:
        """Call this before showing a result. Raises UnreadableBranchError if the check has missed a file."""
        if (error := self.find_failure()) is not None:
            raise error

    def find_failure(self) -> UnreadableBranchError | None:
        return None if self.tree.failure is None else UnreadableBranchError(self.branch, self.tree.failure)

    @contextmanager
    def explain_failures(self) -> Iterator[None]:
        """Raise UnreadableBranchError in place of an error that only follows from a missing file or object."""
        try:
            yield
        except InputError as error:
            self.require_complete()
            if isinstance(error, GitError) and error.code == "missing-object":
                raise UnreadableBranchError(self.branch, error) from error
            raise


def _move_below(container: Path, path: Path) -> Path:
    return container / path.relative_to(path.anchor)


def check_out_branch(
    own: Repository, name: str, named_base: str | None, temporary: Path, *, label: str = ""
) -> BranchCheckout:
    """Create the private repository in an empty directory, which the caller deletes. Blocks.

    `label` replaces `name` in messages.
    Raises UnreadableBranchError, NothingToMergeError, or another InputError if the branch or its base is unusable.
    """
    commit = resolve_branch(own, name)
    commands = SwitchCommands(own)
    branch = ReviewedBranch(
        name=label or name,
        commit=commit.id,
        committed=read_commit_date(own.git, commit.id),
        base="",
        switch_command=commands.format_switch(commit),
    )
    container = Path(os.path.realpath(temporary))
    top = _move_below(container, own.root)
    write_git_directory(own.git, top, commit.id)
    private = open_repository(top, own.git.environ)
    try:
        base = select_base(own, private, commit, named_base)
        branch = replace(branch, base=base.name)
        head, branch = _merge(private, branch, base, commands, is_guess=named_base is None)
        if head != commit.id:
            private = _move_head(private, head, own)
        changed = _list_changed_paths(private, base)
        tree = TreeWithMirrors(private.git, head, own.root, changed)
        tree.populate()
    except UnknownRevisionError:
        raise
    except GitError as error:
        raise UnreadableBranchError(branch, error) from error

    edited = frozenset(str(top / os.fsdecode(path)) for path in changed)
    target = AutomaticBase(
        kind=BaseKind.TARGET, revision=base.name, edited_paths=edited, applies_rules=True, is_for_branch=True
    )
    return BranchCheckout(
        branch=branch,
        base=base,
        guessed_target=target if named_base is None else None,
        has_unreviewed_target=named_base is None and is_environment_branch(private.git, base),
        own_top=own.root,
        container=container,
        tree=tree,
    )


class _Merge(NamedTuple):
    head: str
    """The commit to check."""
    branch: ReviewedBranch


def _merge(
    private: Repository, branch: ReviewedBranch, base: Commit, commands: SwitchCommands, *, is_guess: bool
) -> _Merge:
    """Without a merge, the branch's own commit is still checked, so that a conflict cannot hide a planted hash."""
    try:
        merge = merge_commits(private.git, base.id, branch.commit)
    except GitError as error:
        problem = report_unknown_merge(branch, error, is_guess=is_guess)
        return _Merge(branch.commit, replace(branch, is_behind=True, merge_problem=problem))
    if isinstance(merge, Conflict):
        branch = replace(branch, is_behind=True, conflicts=merge.paths)
        endangered = commands.list_endangered_files(merge.paths)
        problem = report_conflict(branch, commands.format_merge(base), endangered, is_guess=is_guess)
        return _Merge(branch.commit, replace(branch, merge_problem=problem))
    if merge.is_empty:
        raise build_empty_error(f"merging {escape_controls(branch.name)} leaves {escape_controls(base.name)} as it is")

    branch = replace(branch, is_merged=True, is_behind=merge.commit != branch.commit)
    if branch.is_behind:  # A fault may exist only in the merge, and can then be repaired only there.
        branch = replace(branch, switch_command=f"{branch.switch_command} && {commands.format_merge(base)}")
    return _Merge(merge.commit, branch)


def _move_head(private: Repository, commit: str, own: Repository) -> Repository:
    write_head(private.root, commit)
    private.git.reader.stop_if_idle()
    forget_git_results(private.root)
    return open_repository(private.root, own.git.environ)


def _list_changed_paths(private: Repository, base: Commit) -> frozenset[bytes]:
    """Raises GitError for a submodule. It can have lock files and modules, but its commits are not here."""
    options = ("-r", "-z", "--raw", "--no-renames", "--ignore-submodules=none")
    fork_point = private.find_merge_base(base).id
    listing = private.git.check_output("diff-tree", *options, fork_point, "HEAD", "--", operation="compare the branch")
    fields = listing.split(b"\0")
    for change, path in zip(fields[::2], fields[1::2], strict=False):
        if _SUBMODULE_MODE in change.removeprefix(b":").split(b" ")[:2]:
            raise GitError(f"it changes the submodule {format_git_path(path)}", code="submodule")
    return frozenset(fields[1::2])
