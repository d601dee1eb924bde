"""The dialog for choosing a base revision from branches, recent commits or free text."""

from __future__ import annotations

import asyncio
from typing import ClassVar, Final

from textual import on, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.content import Content
from textual.screen import ModalScreen
from textual.widgets import Button, Input, Label, OptionList, Static
from textual.widgets.option_list import Option

from lockwarden.core.git.model import PastRevision, Revision, Suggestion
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.hints import on_screen
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.text import lines, plain, shorten, spaced
from lockwarden.tui.screens.bindings import help_key
from lockwarden.tui.screens.review_app import app_of
from lockwarden.tui.widgets.line_input import LineInput
from lockwarden.tui.widgets.picker import VimList

_NOTHING: Final = "-"
"""The option ID for disabling the comparison. It is not a valid revision name."""
_HEAD: Final = "HEAD"


class BasesScreen(ModalScreen[str]):
    """Returns a revision name, an empty string for no base, or None if cancelled."""

    CSS_PATH = "base_picker.tcss"
    AUTO_FOCUS = "#revisions"
    BINDINGS: ClassVar[list[BindingType]] = [
        help_key("bases", show=False),
        Binding("escape", "give_up", "Back", id="bases.back", tooltip="Keep the current base revision"),
    ]

    def __init__(self, lock_file: LockFile, base: str) -> None:
        super().__init__()
        self._lock_file = lock_file
        self._base = base
        self._asked = False
        """Whether Git has responded, so the cursor can be placed."""
        self._found: tuple[tuple[Suggestion, ...], tuple[PastRevision, ...]] = ((), ())

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            yield Static(plain("Compare the lock file with", "bold"), markup=False)
            yield VimList(id="revisions", markup=False, compact=True)
            yield Static(id="message", markup=False)
            with Horizontal(classes="line"):
                yield Label("Other")
                yield LineInput(self._base, id="revision", placeholder="branch, tag or commit", compact=True)
            with Horizontal(id="answers"):
                yield Button("Cancel", id="cancel")

    def on_mount(self) -> None:
        """Load the revisions in the background."""
        self.query_one("#revision", Input).cursor_blink = False
        self._show_message(plain("Loading revisions…", QUIET))
        self._load()

    @work(group="bases", exclusive=True, exit_on_error=False)
    async def _load(self) -> None:
        store = app_of(self).setup.store
        try:
            self._found = await asyncio.to_thread(store.revisions, self._lock_file)
            self._asked = True
        except LockwardenError as error:
            self._asked = True
            self._show()
            self._show_message(
                lines(plain(f"✗ {on_screen(error.message)}", "$text-error"), plain(f"→ {on_screen(error.hint)}", QUIET))
            )
            return
        self._show_message(
            Content("") if any(self._found) else plain("This lock file has not been committed yet.", QUIET)
        )
        self._show()

    def on_resize(self) -> None:
        self.call_after_refresh(self._show)

    def _show(self) -> None:
        """List the revisions with the current base highlighted, so that Enter changes nothing."""
        revisions = self.query_one("#revisions", VimList)
        width = max(20, self.query_one("#question").scrollable_content_region.width - 2)
        suggestions, past = self._found
        if not past and not suggestions and not self._asked:
            return
        rows = {_NOTHING: plain("no base (review the whole lock file)")} if self._base else {}
        if past or suggestions:
            rows[_HEAD] = _line(_HEAD, "", "uncommitted changes", width)
        rows |= {
            suggestion.revision.name: _row(suggestion.revision, suggestion.reason, width) for suggestion in suggestions
        }
        rows |= {revision.revision.id: _row(revision.revision, revision.revision.subject, width) for revision in past}
        if self._base and self._base not in rows:
            rows = {self._base: _line(self._base, "", "current base", width), **rows}
        index = revisions.highlighted
        revisions.set_options(Option(row, id=name) for name, row in rows.items())
        if rows:
            names = list(rows)
            revisions.highlighted = (
                index if index is not None else names.index(self._base) if self._base in names else 0
            )

    def _show_message(self, told: Content) -> None:
        widget = self.query_one("#message", Static)
        widget.update(told)
        widget.display = bool(told)

    @on(OptionList.OptionSelected)
    def _chosen(self, event: OptionList.OptionSelected) -> None:
        name = event.option_id or ""
        self.dismiss("" if name == _NOTHING else name)

    @on(Input.Submitted)
    def _typed(self, event: Input.Submitted) -> None:
        self.dismiss(event.value.strip())

    @on(Button.Pressed)
    def _pressed(self) -> None:
        self.dismiss(None)

    def action_give_up(self) -> None:
        self.dismiss(None)


def _row(revision: Revision, told: str, width: int) -> Content:
    day = f"{revision.authored:%Y-%m-%d}" if revision.authored is not None else ""
    return _line(revision.name, day, told, width)


def _line(name: str, day: str, told: str, width: int) -> Content:
    head = spaced(plain(shorten(name, 24), "bold"), plain(day, QUIET))
    return spaced(head, plain(shorten(told, max(1, width - head.cell_length - 2))))
