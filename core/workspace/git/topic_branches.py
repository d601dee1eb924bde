"""List the unmerged branches and what they change, with a fixed number of Git processes.

This only describes the branches. The review of one chooses its base with `automatic_base.py`.
"""

import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.system.persistent_process import PersistentProcess, ProcessExitedError
from lockwarden.core.system.processes import ProcessLimitError
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.branch_names import has_long_lived_name
from lockwarden.core.workspace.git.branches import Branch
from lockwarden.core.workspace.git.errors import build_git_error
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.process import GitOutput, build_limit_error, decode_stderr

_OPERATION: Final = "list the branches"
_COMPARISON: Final = "list the changes of the branch"
_HEADS: Final = "refs/heads/"
_FIELDS: Final = "--format=%(objectname)%00%(refname)%00%(symref)%00%(committerdate:unix)%00%(authorname)"
_SECONDS_PER_BRANCH: Final = 5.0
"""A few crafted objects can list a billion files, and the other branches wait meanwhile."""
_BYTES_PER_BRANCH: Final = 16 * 1024 * 1024
_END: Final = b"/end/\n"
"""`diff-tree` echoes a line that names no object. No path starts with a slash."""

type _Parents = Mapping[str, Sequence[str]]


class BranchTip(NamedTuple):
    """The texts are untrusted."""

    id: str
    ref: str
    timestamp: str
    author: str

    @property
    def is_local(self) -> bool:
        return self.ref.startswith(_HEADS)

    @property
    def short_name(self) -> str:
        """Without the remote."""
        return self.ref.split("/", 2 if self.is_local else 3)[-1]


class FileChange(NamedTuple):
    path: bytes
    old: str
    """A blob's ID. Empty if there is no such file."""
    new: str


def list_branch_tips(git: Git) -> list[BranchTip]:
    """Return the local branches, and then those of the remotes. Raises GitError."""
    listing = git.check_output("for-each-ref", _FIELDS, _HEADS, "refs/remotes/", operation=_OPERATION)
    tips = []
    for line in os.fsdecode(listing).split("\n")[:-1]:
        id_, ref, target, timestamp, author = line.split("\0", 4)
        if not target:
            tips.append(BranchTip(id_, ref, timestamp, author))
    return tips


def select_topic_branches(tips: Iterable[BranchTip], long_lived: Collection[Branch]) -> list[BranchTip]:
    """Leave out the long-lived branches, and each further copy of a branch that has the same commit."""
    long_lived_names = {branch.short_name for branch in long_lived}
    long_lived_refs = {branch.ref for branch in long_lived}
    distinct: dict[tuple[str, str], BranchTip] = {}
    for tip in tips:
        # The `main` of a contributor's fork is a change like any other.
        has_such_name = tip.short_name in long_lived_names or has_long_lived_name(tip.short_name)
        if tip.ref not in long_lived_refs and not (tip.is_local and has_such_name):
            distinct.setdefault((tip.short_name, tip.id), tip)
    return list(distinct.values())


def find_fork_points(git: Git, tips: Collection[str], long_lived: Collection[Branch]) -> dict[str, str]:
    """Return the commit at which each unmerged tip last left a long-lived branch, or "" for none. Raises GitError."""
    environments = [branch.id for branch in long_lived if not branch.is_mainline]
    mainlines = [branch.id for branch in long_lived if branch.is_mainline]
    parents = _read_graph(git, [*tips, *environments], mainlines)
    histories = [_walk(parents, tip, frozenset())[0] for tip in environments]

    shared_by_tip = {}
    for tip in filter(parents.__contains__, tips):
        # People push a topic branch to a branch such as `sandbox` to try it. That is no merge.
        excluded = frozenset[str]().union(*(history for history in histories if tip not in history))
        shared_by_tip[tip] = _walk(parents, tip, excluded)[1]

    ranks = _rank_newest_first(git, {id_ for shared in shared_by_tip.values() if len(shared) > 1 for id_ in shared})
    return {
        tip: min(shared, key=lambda id_: ranks.get(id_, len(ranks)), default="")
        for tip, shared in shared_by_tip.items()
    }


def _read_graph(git: Git, tips: Iterable[str], excluded: Iterable[str]) -> _Parents:
    request = _encode_lines([*tips, *(f"^{id_}" for id_ in excluded)])
    listing = git.check_output("rev-list", "--parents", "--stdin", stdin=request, operation=_OPERATION)
    return {commit: parents for commit, *parents in map(str.split, listing.decode().splitlines())}


def _walk(parents: _Parents, tip: str, excluded: Collection[str]) -> tuple[set[str], set[str]]:
    """Return the tip's own commits, and the nearest commits that are not its own."""
    own: set[str] = set()
    shared: set[str] = set()
    pending = [tip]
    while pending:
        commit = pending.pop()
        if commit not in parents or commit in excluded:
            shared.add(commit)
        elif commit not in own:
            own.add(commit)
            pending += parents[commit]
    return own, shared


def _rank_newest_first(git: Git, commits: Collection[str]) -> dict[str, int]:
    """A branch that has merged its base shares several commits with it. Dates cannot tell which one is the last."""
    if not commits:
        return {}
    common = git.run("merge-base", "--octopus", *commits, operation=_OPERATION).stdout.decode().split()
    request = _encode_lines([*commits, *(f"^{id_}" for id_ in common)])
    listing = git.check_output("rev-list", "--topo-order", "--stdin", stdin=request, operation=_OPERATION)
    return {id_: rank for rank, id_ in enumerate(listing.decode().split())}


def list_file_changes(
    git: Git, fork_points: Mapping[str, str], pathspecs: Sequence[str]
) -> dict[str, list[FileChange] | GitError]:
    """Return each tip's changes to the matching files, or why Git could not list them."""
    options = ("--stdin", "--no-commit-id", "-r", "-z", "--raw", "--no-renames", "--no-abbrev")
    git = replace(git, limits=replace(git.limits, seconds=min(git.limits.seconds, _SECONDS_PER_BRANCH)))
    changes: dict[str, list[FileChange] | GitError] = {}
    process = None
    try:
        for tip, fork_point in fork_points.items():
            if process is None or process.closed:
                arguments = ("--no-literal-pathspecs", "diff-tree", *options, "--", *pathspecs)
                process = git.start(*arguments, operation=_COMPARISON)
            changes[tip] = _compare_commits(git, process, tip, fork_point)
    finally:
        if process is not None:
            process.close()
    return changes


def _compare_commits(git: Git, process: PersistentProcess, tip: str, fork_point: str) -> list[FileChange] | GitError:
    try:
        process.send(_encode_lines([f"{tip} {fork_point}"]) + _END, seconds=git.limits.seconds)
        output = process.read_until(_END, max_bytes=_BYTES_PER_BRANCH)
    except ProcessLimitError as error:
        return build_limit_error(error.stop, git.get_process_limits(_BYTES_PER_BRANCH), _COMPARISON)
    except ProcessExitedError as error:
        result = GitOutput(exit_code=error.exit_code, stdout=b"", stderr=decode_stderr(error.stderr))
        is_partial = git.is_partial_clone()
        return build_git_error(result, operation=_COMPARISON, directory=git.directory, is_partial=is_partial)

    fields = output.split(b"\0")
    changes = []
    for summary, path in zip(fields[::2], fields[1::2], strict=False):
        _, _, old, new, _ = summary.decode().split(" ")
        changes.append(FileChange(path, _keep_existing(old), _keep_existing(new)))
    return changes


def _keep_existing(id_: str) -> str:
    return id_ if id_.strip("0") else ""


def list_missing_objects(git: Git, commits: Iterable[str]) -> frozenset[str]:
    """Return the files of these commits that a partial clone has not fetched. Raises GitError."""
    if not git.is_partial_clone():
        return frozenset()
    arguments = ("rev-list", "--objects", "--missing=print", "--no-walk", "--quiet", "--stdin")
    listing = git.check_output(*arguments, stdin=_encode_lines(commits), operation=_OPERATION)
    return frozenset(line.removeprefix("?") for line in listing.decode().split())


def _encode_lines(lines: Iterable[str]) -> bytes:
    return "".join(f"{line}\n" for line in lines).encode()
