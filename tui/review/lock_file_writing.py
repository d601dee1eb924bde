"""Preview and confirm writes to a single lock file."""

from __future__ import annotations

from textual.screen import Screen

from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.reports.model.diffs import difference
from lockwarden.core.review.editing.write_warnings import warnings_of_going_back, write_warnings
from lockwarden.core.review.editing.writing import to_think_of
from lockwarden.core.review.review import Review
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.confirm_removal import once_stripping_is_confirmed
from lockwarden.tui.screens.diff import DiffScreen, StepBackScreen
from lockwarden.tui.screens.file_diff import CHANGED_MEANWHILE
from lockwarden.tui.screens.review_app import app_of


def open_diff(screen: Screen[None], *, writing: bool, notes: tuple[str, ...] = ()) -> None:
    """Show the diff, with `notes` above it, and write the file if the user confirms.

    If the results changed in the meantime, show the updated diff instead of writing.
    """
    app = app_of(screen)
    second_reader = app.setup.second_reader
    review = app.session.review
    if review is None:
        return
    try:
        after = review.next_lock_file(second_reader)
    except LockwardenError as error:
        dialog = Confirmation(title="Cannot write the lock file", rows=((error.message, error.hint),), safe="Back")
        screen.app.push_screen(ConfirmScreen(dialog))
        return

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            once_stripping_is_confirmed(screen, write_warnings(review), write)

    def write() -> None:
        if _is_still(app.session.review, review, after, second_reader):
            app.writing.write(review.lock_file, after)
        else:
            open_diff(screen, writing=True, notes=(CHANGED_MEANWHILE,))

    diff_screen = DiffScreen(review, after, title=app.lock_file_title, writing=writing, notes=notes)
    screen.app.push_screen(diff_screen, on_dismiss)


def open_step_back(screen: Screen[None]) -> None:
    """Preview reverting the last write, and revert it after a single confirmation."""
    app = app_of(screen)
    review, last = app.session.review, app.session.retractable
    if review is None or last is None:
        return

    warnings = warnings_of_going_back(review, last.entries)

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            app.writing.take_back(review.lock_file, last)

    notes = ("Reverts the last write", "Your decisions are kept as unsaved changes")
    diff_screen = StepBackScreen(
        difference(last.after, last.before), title=app.lock_file_title, notes=notes, warnings=warnings
    )
    screen.app.push_screen(diff_screen, on_dismiss)


def _is_still(now: Review | None, looked_at: Review, after: bytes, second_reader: SecondReader) -> bool:
    """Return True if the diff and its warnings are unchanged since the preview."""
    if now is None or now.lock_file is not looked_at.lock_file:
        return False
    same_warnings = (to_think_of(now), write_warnings(now)) == (to_think_of(looked_at), write_warnings(looked_at))
    return same_warnings and now.next_lock_file(second_reader) == after
