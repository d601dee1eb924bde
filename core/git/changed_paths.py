"""List the files that each commit of a history changed, with one Git process."""

import os
import re
from collections.abc import Sequence
from typing import Final, NamedTuple

from lockwarden.core.git.executable import Git
from lockwarden.core.git.mainline import RAW_LOG_OPTIONS

_COMMIT: Final = re.compile(rb"commit ([0-9a-f]+)((?: [0-9a-f]+)*) ?")
_CHANGE: Final = re.compile(rb"\n?:[0-7]{6} [0-7]{6} [0-9a-f]+ [0-9a-f]+ [A-Z]")


class ChangedPaths(NamedTuple):
    parent: str
    """The commit's first parent. Empty for a root commit, and at the boundary of a shallow clone."""
    paths: list[str]


def list_mainline_changes(git: Git, start: str, patterns: Sequence[str], *, limit: int) -> list[ChangedPaths]:
    """List the first-parent commits up to the full ID `start` that changed a matching file, newest first.

    `patterns` are globs for a file's name. The list ends where a partial clone lacks a tree. Raises GitError.
    """
    settings = ("--no-literal-pathspecs", "-c", "log.diffMerges=first-parent")
    format_options = ("--raw", "-z", "-m", "--format=commit %H %P", *RAW_LOG_OPTIONS)
    pathspecs = (f":(top,glob)**/{pattern}" for pattern in patterns)
    arguments = (*settings, "log", "--first-parent", f"--max-count={limit}", *format_options, start, "--", *pathspecs)
    log = git.run(*arguments, operation=f"read the history of commit {start[:12]}")
    return _parse_log(log.stdout)


def _parse_log(stdout: bytes) -> list[ChangedPaths]:
    commits: list[ChangedPaths] = []
    fields = iter(stdout.split(b"\0"))
    for field in fields:
        if commit := _COMMIT.fullmatch(field):
            commits.append(ChangedPaths(parent=next(iter(commit[2].decode().split()), ""), paths=[]))
        elif commits and _CHANGE.fullmatch(field):
            commits[-1].paths.append(os.fsdecode(next(fields, b"")))
    return commits
