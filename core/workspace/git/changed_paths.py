"""List the files that each commit of a history changed, with one Git process however many files there are.

A list ends early where a partial clone lacks a tree.
"""

import os
import re
from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Final, NamedTuple

from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.mainline import RAW_LOG_OPTIONS
from lockwarden.core.workspace.git.revisions import parse_timestamp

_FORMAT: Final = "--format=commit %H %P%x00%at%x00%an <%ae>%x00%s"
_HEADER: Final = re.compile(rb"\n?commit ([0-9a-f]+) ([0-9a-f ]*)")
_CHANGE: Final = re.compile(rb"\n?:+(?:[0-7]{6} )+((?:[0-9a-f]{40,64} )+)[A-Z]+")
"""A merge has one colon, one old mode and one old ID for each parent."""
_MAX_TEXT_LENGTH: Final = 200


class FileChange(NamedTuple):
    path: str
    old_ids: tuple[str, ...]
    """The file's blob in each compared parent. Empty for a parent that lacks the file."""
    new_id: str
    """Empty if the file was deleted."""


class LoggedCommit(NamedTuple):
    """Whoever made the commit has chosen its date, its author and its subject."""

    id: str
    parents: tuple[str, ...]
    """Empty for a root commit, and at the boundary of a shallow clone."""
    authored: datetime | None
    author: str
    subject: str
    changes: list[FileChange]


def list_mainline_changes(git: Git, start: str, patterns: Iterable[str], *, limit: int) -> list[LoggedCommit]:
    """List the first-parent commits up to the full ID `start` that changed a matching file, newest first.

    `patterns` are globs for a file's name. Raises GitError.
    """
    return _read_log(git, ("--first-parent", "-m", f"--max-count={limit}", start), patterns)


def list_all_changes(git: Git, start: str, patterns: Iterable[str], *, stop: str) -> list[LoggedCommit]:
    """Like `list_mainline_changes`, but with merged branches, and back to the commit `stop` if there is one.

    No commit comes before its descendants. A merge lists only the files that differ from all of its parents.
    """
    return _read_log(git, ("--topo-order", "-c", start, *([f"^{stop}"] if stop else [])), patterns)


def _read_log(git: Git, selection: Sequence[str], patterns: Iterable[str]) -> list[LoggedCommit]:
    settings = ("--no-literal-pathspecs", "-c", "log.diffMerges=first-parent")  # The setting defines `-m`.
    format_options = ("--raw", "-z", "--root", "--encoding=UTF-8", _FORMAT, *RAW_LOG_OPTIONS)
    pathspecs = (f":(top,glob)**/{pattern}" for pattern in patterns)
    log = git.run(*settings, "log", *format_options, *selection, "--", *pathspecs, operation="read the history")
    return _parse_log(log.stdout)


def _parse_log(stdout: bytes) -> list[LoggedCommit]:
    """A subject or a path is consumed by its position, so it cannot pass for a header."""
    commits: list[LoggedCommit] = []
    fields = iter(stdout.split(b"\0"))
    for field in fields:
        if header := _HEADER.fullmatch(field):
            timestamp, author, subject = (next(fields, b"") for _ in range(3))
            commit = LoggedCommit(
                id=header[1].decode(),
                parents=tuple(header[2].decode().split()),
                authored=parse_timestamp(timestamp),
                author=_decode(author),
                subject=_decode(subject),
                changes=[],
            )
            commits.append(commit)
        elif commits and (change := _CHANGE.fullmatch(field)):
            *old_ids, new_id = (id_ if id_.strip("0") else "" for id_ in change[1].decode().split())
            commits[-1].changes.append(FileChange(os.fsdecode(next(fields, b"")), tuple(old_ids), new_id))
    return commits


def _decode(text: bytes) -> str:
    return text.decode("utf-8", "replace")[:_MAX_TEXT_LENGTH]
