"""Preview and confirm writes to the lock files."""

import asyncio
from collections.abc import Sequence
from functools import partial

from lockwarden.core.reports.model.diffs import compute_diff, compute_file_diffs
from lockwarden.core.review.editing.write_warnings import collect_revert_warnings
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.confirm_removal import confirm_protection_removal
from lockwarden.tui.screens.diff import DiffScreen, RevertScreen
from lockwarden.tui.screens.file_diff import RESULTS_CHANGED
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.file_changes import PendingChange, build_pending_changes, get_preview_key


def open_write_preview(screen: BaseScreen, confirmed: Sequence[PendingChange] | None = None) -> None:
    """Show the unsaved edits of all files, or write the `confirmed` ones if their preview is still current."""
    run_in_worker(screen.app, partial(_preview_or_write, screen, confirmed), group="look")


async def _preview_or_write(screen: BaseScreen, confirmed: Sequence[PendingChange] | None) -> None:
    app, host = screen.lockwarden, screen.app
    try:
        changed = await asyncio.to_thread(build_pending_changes, app.files, app.setup.second_reader)
    except LockwardenError as error:
        host.push_screen(build_error_dialog("Cannot write the lock file", error))
        return
    if confirmed is not None and get_preview_key(confirmed) == get_preview_key(changed):
        app.writer.write_all(changed)
        return
    if not changed:
        app.show_message("no unsaved changes")
    if not changed or not screen.is_on_top:
        return

    def on_dismiss(accepted: bool | None) -> None:
        if accepted:
            warnings = (warning for change in changed for warning in change.warnings)
            confirm_protection_removal(screen, warnings, partial(open_write_preview, screen, changed))

    notes = () if confirmed is None else (RESULTS_CHANGED,)
    title = "" if app.files.has_multiple else app.lock_file_title
    host.push_screen(DiffScreen(changed, title=title, notes=notes), on_dismiss)


def open_revert_preview(screen: BaseScreen) -> None:
    """Preview reverting the selected file's last write, and revert it after a single confirmation."""
    app = screen.lockwarden
    review, last = app.session.review, app.session.revertible_write
    if review is None or last is None:
        return

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            app.writer.revert(review.lock_file, last)

    preview = RevertScreen(
        compute_diff(last.after, last.before),
        title=app.lock_file_title,
        notes=("Reverts the last write", "The reverted edits become unsaved changes again"),
        warnings=collect_revert_warnings(review, last.entries),
    )
    screen.app.push_screen(preview, on_dismiss)


def open_fix_revert_preview(screen: BaseScreen) -> None:
    """Preview reverting the last fix in all its files, and revert it after a single confirmation."""
    app = screen.lockwarden
    files = app.files.last_fix

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            app.writer.revert_fix(files)

    preview = RevertScreen(
        compute_file_diffs((file.result.path, file.after or b"", file.before or b"") for file in files),
        title=format_count(len(files), "lock file"),
        notes=("Reverts the last fix", "The problems that it solved will come back"),
        warnings=(),
    )
    screen.app.push_screen(preview, on_dismiss)
