"""Edits to lock files, policies and approvals that the user previews and confirms together."""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path

from msgspec import Struct

from lockwarden.core.policy.model import Policy
from lockwarden.core.reports.model.diffs import DiffLine, compute_diff, compute_file_diffs
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.text import format_relative_path
from lockwarden.tui.state.ports import ContextStore

_MAX_NAMED_EDITS = 3


class FileEdit(Struct, frozen=True):
    path: Path
    before: bytes
    after: bytes
    save: Callable[[bytes], None]
    """Writes the file, unless it has changed on disk. Blocks and may raise LockwardenError."""


def group_by_path(reviews: Iterable[Review], get_path: Callable[[Review], Path]) -> dict[Path, list[Review]]:
    """Group the reviews by the policy or approvals file that they share."""
    groups: dict[Path, list[Review]] = {}
    for review in reviews:
        groups.setdefault(get_path(review), []).append(review)
    return groups


def edit_policies(
    store: ContextStore, reviews: Iterable[Review], edit: Callable[[Policy, Path, Sequence[Review]], bytes]
) -> list[FileEdit]:
    """Apply `edit` once to each policy that governs one of the reviews. Blocks."""
    edits = []
    for path, governed in group_by_path(reviews, lambda review: store.get_policy_path(review.lock_file)).items():
        lock_file, policy = governed[0].lock_file, governed[0].context.editable_policy
        save = partial(store.save_policy, lock_file, before=policy)
        edits.append(FileEdit(path, policy.data, edit(policy, path, governed), save))
    return edits


def diff_edits(edits: Sequence[FileEdit]) -> tuple[DiffLine, ...]:
    if len(edits) == 1:
        return compute_diff(edits[0].before, edits[0].after)
    return compute_file_diffs((format_relative_path(edit.path), edit.before, edit.after) for edit in edits)


def name_edits(edits: Sequence[FileEdit]) -> str:
    return name_files([edit.path for edit in edits])


def name_files(paths: Sequence[Path]) -> str:
    """Return the files' paths, or their number if there are many."""
    if len(paths) > _MAX_NAMED_EDITS:
        return format_count(len(paths), "file")
    return ", ".join(map(format_relative_path, paths))


def save_edits(edits: Sequence[FileEdit]) -> None:
    """Write the files in order. Blocks. Raises LockwardenError, which names the files that were already written."""
    for index, edit in enumerate(edits):
        try:
            edit.save(edit.after)
        except LockwardenError as error:
            if len(edits) == 1:
                raise
            written = summarize_names((format_relative_path(done.path) for done in edits[:index]), None) or "nothing"
            raise LockwardenError(f"{error.message} (written before this error: {written})", hint=error.hint) from error
