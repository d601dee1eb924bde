"""Cancel background work, prompting first if it has been running for a while."""

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Final

from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.choice import Alternative, ChoiceScreen

CONFIRM_AFTER: Final = timedelta(seconds=5)
_CANCEL: Final = "y"
_TEXT: Final = "Results so far are kept, and the next run will reuse cached data."


def cancel_audit(screen: BaseScreen) -> None:
    """Cancel the running audit, after confirmation if necessary."""
    app = screen.lockwarden
    started_at = app.audits.started_at

    def cancel() -> None:
        app.audits.cancel()
        screen.show_message(expand_keys("audit cancelled; press ⟨rerun⟩ to re-run it"))

    def is_still_running() -> bool:
        # The audit may have finished or been replaced while the dialog was open.
        return app.session.progress.running and app.audits.started_at == started_at

    confirm_cancel(screen, "Cancel the running audit?", started_at, is_still_running, cancel)


def confirm_cancel(
    screen: BaseScreen,
    title: str,
    started_at: datetime | None,
    is_still_running: Callable[[], bool],
    cancel: Callable[[], None],
) -> None:
    """Cancel recent work immediately. Otherwise prompt, and cancel only if the work is still running."""

    def on_dismiss(key: str | None) -> None:
        if key == _CANCEL and is_still_running():
            cancel()

    if started_at is None or screen.lockwarden.setup.now() - started_at < CONFIRM_AFTER:
        cancel()
        return
    screen.app.push_screen(
        ChoiceScreen(title, _TEXT, (Alternative(_CANCEL, "Stop"),), cancel_label="Keep running"), on_dismiss
    )
