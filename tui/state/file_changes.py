"""Compute the pending lock file changes for preview."""

from collections.abc import Sequence
from functools import cache
from pathlib import Path

from msgspec import Struct

from lockwarden.core.review.editing.write_warnings import WriteWarning, collect_write_warnings
from lockwarden.core.review.editing.writing import snapshot_write_concerns
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.tui.state.files import Files


class PendingChange(Struct, frozen=True, kw_only=True):
    """A lock file as it was read, and its contents with the decisions applied."""

    path: Path
    before: LockFile
    after: bytes
    review: Review
    warnings: tuple[WriteWarning, ...]
    """Warnings for this write. Identical entries in other files produce equal warnings."""


def build_pending_changes(files: Files, second_reader: SecondReader) -> tuple[PendingChange, ...]:
    """Apply the unsaved decisions in memory. Slow for many files, and may raise LockwardenError."""
    reviews = ((path, files.sessions[path].review) for path in files.unwritten)
    get_evaluator = cache(BatchEvaluator)
    return tuple(
        PendingChange(
            path=path,
            before=review.lock_file,
            after=review.render_lock_file(second_reader),
            review=review,
            warnings=collect_write_warnings(review, get_evaluator(review.settings)),
        )
        for path, review in reviews
        if review is not None
    )


def get_preview_key(changed: Sequence[PendingChange]) -> list[object]:
    """Return everything that the preview shows, to detect whether it is out of date."""
    return [
        (change.path, change.before.data, change.after, snapshot_write_concerns(change.review), change.warnings)
        for change in changed
    ]
