"""Preview and confirm writes to a single lock file."""

from textual.screen import Screen

from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.reports.model.diffs import compute_diff
from lockwarden.core.review.editing.write_warnings import collect_revert_warnings, collect_write_warnings
from lockwarden.core.review.editing.writing import snapshot_write_concerns
from lockwarden.core.review.review import Review
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.screens.change import ChangeScreen
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.confirm_removal import confirm_protection_removal
from lockwarden.tui.screens.diff import DiffScreen, RevertScreen
from lockwarden.tui.screens.file_diff import RESULTS_CHANGED
from lockwarden.tui.screens.review_app import get_review_app


def open_diff(screen: Screen[None], *, writing: bool, notes: tuple[str, ...] = ()) -> None:
    """Show the diff, with `notes` above it, and write the file if the user confirms.

    If the results changed in the meantime, show the updated diff instead of writing.
    """
    app = get_review_app(screen)
    second_reader = app.setup.second_reader
    review = app.session.review
    if review is None:
        return
    try:
        after = review.render_lock_file(second_reader)
    except LockwardenError as error:
        dialog = Confirmation(title="Cannot write the lock file", rows=((error.message, error.hint),), safe="Back")
        screen.app.push_screen(ConfirmScreen(dialog))
        return

    if review.changed and not writing:
        pending = compute_diff(review.lock_file.data, after)
        screen.app.push_screen(ChangeScreen((review,), pending, title=app.lock_file_title))
        return

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            confirm_protection_removal(screen, collect_write_warnings(review), write)

    def write() -> None:
        if _is_preview_current(app.session.review, review, after, second_reader):
            app.writer.write(review.lock_file, after)
        else:
            open_diff(screen, writing=True, notes=(RESULTS_CHANGED,))

    diff_screen = DiffScreen(review, after, title=app.lock_file_title, writing=writing, notes=notes)
    screen.app.push_screen(diff_screen, on_dismiss)


def open_revert_diff(screen: Screen[None]) -> None:
    """Preview reverting the last write, and revert it after a single confirmation."""
    app = get_review_app(screen)
    review, last = app.session.review, app.session.revertible_write
    if review is None or last is None:
        return

    warnings = collect_revert_warnings(review, last.entries)

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            app.writer.revert(review.lock_file, last)

    notes = ("Reverts the last write", "The reverted edits become unsaved changes again")
    diff_screen = RevertScreen(
        compute_diff(last.after, last.before), title=app.lock_file_title, notes=notes, warnings=warnings
    )
    screen.app.push_screen(diff_screen, on_dismiss)


def _is_preview_current(current: Review | None, previewed: Review, after: bytes, second_reader: SecondReader) -> bool:
    """Return True if the diff and its warnings are unchanged since the preview."""
    if current is None or current.lock_file is not previewed.lock_file:
        return False
    same_warnings = (snapshot_write_concerns(current), collect_write_warnings(current)) == (
        snapshot_write_concerns(previewed),
        collect_write_warnings(previewed),
    )
    return same_warnings and current.render_lock_file(second_reader) == after
