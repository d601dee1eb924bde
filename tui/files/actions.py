"""Actions on all lock files, shared by the release list and the file list."""

import asyncio
from collections.abc import Sequence
from functools import partial

from lockwarden.core.reports.model.diffs import compute_file_diffs
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.file_status import FilesSummary
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.change import ChangeScreen
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.confirm_removal import confirm_protection_removal
from lockwarden.tui.screens.file_diff import RESULTS_CHANGED
from lockwarden.tui.screens.files_diff import FilesDiffScreen
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.file_changes import PendingChange, build_pending_changes, get_preview_key
from lockwarden.tui.state.files import Files, iter_reviews


def explain_disabled(action: str, files: Files, summary: FilesSummary) -> str:
    """Return why `diff`, `write` or `ask_again` is disabled, or an empty string."""
    if action == "ask_again":
        is_running = files.progress.running and not summary.stale
        return "the audit is still running; press ⟨back⟩ to cancel" if is_running else ""
    has_diff = summary.unwritten or (action == "diff" and summary.changed)
    return "" if has_diff else "no unsaved changes"


def run_again(screen: BaseScreen) -> None:
    """Reload unreadable or stale files and re-run the audit."""
    app = screen.lockwarden
    sessions = app.files.sessions.items()
    if unread := tuple(path for path, session in sessions if session.placeholder is not None or session.stale):
        app.audits.open(unread)
    else:
        app.audits.start()


def open_diff(screen: BaseScreen, *, writing: bool, confirmed: Sequence[PendingChange] | None = None) -> None:
    """Show the diff of all files, or write the `confirmed` changes if they are still current."""
    run_in_worker(screen.app, partial(_open_diff, screen, writing=writing, confirmed=confirmed), group="look")


async def _open_diff(screen: BaseScreen, *, writing: bool, confirmed: Sequence[PendingChange] | None) -> None:
    app, host = screen.lockwarden, screen.app
    try:
        changed = await asyncio.to_thread(build_pending_changes, app.files, app.setup.second_reader)
    except LockwardenError as error:
        host.push_screen(build_error_dialog("Cannot write the lock files", error))
        return
    if confirmed is not None and get_preview_key(confirmed) == get_preview_key(changed):
        app.writer.write_all(changed)
        return
    if not screen.is_open:
        return
    if not writing and (reviews := [review for review in iter_reviews(app.files) if review.changed]):
        pending = compute_file_diffs((str(file.path), file.before.data, file.after) for file in changed)
        host.push_screen(ChangeScreen(reviews, pending, title="All lock files", show_paths=True))
        return

    def on_dismiss(accepted: bool | None) -> None:
        if accepted:
            warnings = (warning for change in changed for warning in change.warnings)
            confirm_protection_removal(screen, warnings, partial(open_diff, screen, writing=True, confirmed=changed))

    notes = () if confirmed is None else (RESULTS_CHANGED,)
    host.push_screen(FilesDiffScreen(changed, writing=writing, notes=notes), on_dismiss)
