"""The dialog that stands in for a preview while a running write edits the same file."""

from typing import Final

from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.review_app import get_review_app

_DIALOG: Final = Confirmation(
    title="Waiting for the current write",
    rows=(("That write edits the same file. The preview of your edit opens when it has finished.", ""),),
    safe="Cancel",
)


class WriteWaitScreen(ConfirmScreen):
    """Returns True once every write has ended, and False if the user cancels."""

    def __init__(self) -> None:
        super().__init__(_DIALOG)

    def on_mount(self) -> None:
        self.follow("write_status", lambda *_: self._close_if_idle())

    def on_screen_resume(self) -> None:
        """If the write failed, its error was shown above this dialog."""
        self._close_if_idle()

    def _close_if_idle(self) -> None:
        if get_review_app(self).write_status is None:
            self.dismiss(True)
