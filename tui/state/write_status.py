"""The status of the write queue, and the actions of the main screen that conflict with a write."""

from typing import Final

from msgspec import Struct

BEING_WRITTEN: Final = "the files are still being written; try again when the write has finished"
_NEED_LOCK_FILES: Final = frozenset({"edit", "restore", "write"})
"""These act on the loaded lock files, which the write is about to replace. `DecisionActions` judges each decision."""
_NEED_DISK: Final = frozenset({"approve_package", "fix", "resolve", "versions"})
"""These plan their edits under the policy and the approvals, so they must not see a write that is half done."""


class WriteStatus(Struct, frozen=True, kw_only=True):
    """Covers every confirmed write that has not ended."""

    done: int
    total: int
    """The number of files."""
    changes_lock_files: bool
    is_reloading: bool
    """Whether the disk has its final content, which is now being read again."""
    is_slow: bool
    quits_afterwards: bool


def hides_result(status: WriteStatus | None) -> bool:
    """During a slow write, the result describes files that have already been replaced."""
    return status is not None and status.is_slow and not status.is_reloading


def conflicts_with_write(action: str, status: WriteStatus | None) -> bool:
    if status is None:
        return False
    if action in _NEED_LOCK_FILES:
        return status.changes_lock_files
    return action in _NEED_DISK and not status.is_reloading


def describe_write(status: WriteStatus | None) -> str:
    """Return the progress to show. A quick write shows none, because it would only flicker."""
    if status is None or not (status.is_slow or status.quits_afterwards):
        return ""
    progress = f"writing files: {status.done:,} of {status.total:,} done"
    if status.is_reloading:
        progress = "reading the files again"
    if status.quits_afterwards:
        return f"{progress}, then quitting. Quit again to stop now"
    return progress
