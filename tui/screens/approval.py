"""The dialog that collects the reason and expiry date of an approval."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from datetime import date
from typing import ClassVar, Final

from msgspec import Struct
from textual import on, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical, VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen
from textual.widgets import Button, Input, Label, Static

from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rows import HashRow
from lockwarden.core.values.printable import reveal
from lockwarden.tui.render.prose import hanging
from lockwarden.tui.render.reasons import provider_name
from lockwarden.tui.render.styles import of_row
from lockwarden.tui.render.text import lines, plain
from lockwarden.tui.screens.bindings import help_key
from lockwarden.tui.widgets.line_input import LineInput
from lockwarden.tui.widgets.prose_view import ProseView

_NOBODY: Final = "Git's user.name and user.email are not set. Enter your name for the approval."
_LONGEST_NAME: Final = 300
_ALARMED: Final = "The signing key has changed. An approval does not resolve that finding."


class ApprovalDraft(Struct, frozen=True, kw_only=True):
    """The values entered in the dialog."""

    reason: str
    until: date | None
    by: str
    """The approver, from Git's configuration or as entered."""


class ApprovalScreen(ModalScreen[ApprovalDraft]):
    """Returns the draft, or None if cancelled."""

    CSS_PATH = "approval.tcss"
    AUTO_FOCUS = "#reason"
    BINDINGS: ClassVar[list[BindingType]] = [
        help_key("approval", show=False),
        Binding("escape", "give_up", "Back", id="approval.back", tooltip="Cancel the approval"),
    ]

    def __init__(
        self, provider: ProviderReview, rows: tuple[HashRow, ...], *, today: date, who: Callable[[], str]
    ) -> None:
        """`today` (UTC) is the earliest valid expiry date.

        `get_identity` blocks. If it returns an empty string, the user is prompted for a name.
        """
        super().__init__()
        self._provider = provider
        self._rows = rows
        self._today = today
        self._who = who
        self._by: str | None = None
        """None while Git is being queried. The dialog opens first so that early typing cannot trigger shortcuts."""
        self._finishing = False

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            yield Static(plain("Record an approval", "bold"), markup=False)
            with VerticalScroll(id="hashes", can_focus=False):
                yield ProseView()
            yield Static(plain(_NOBODY, "$text-warning"), id="no-identity", markup=False)
            with Horizontal(id="name", classes="line"):
                yield Label("Your name")
                yield LineInput(id="by", placeholder="Name <mail@example.org>", compact=True)
            with Horizontal(classes="line"):
                yield Label("Reason")
                yield LineInput(id="reason", placeholder="why you trust these hashes", compact=True)
            with Horizontal(classes="line"):
                yield Label("Until")
                yield LineInput(id="until", placeholder="YYYY-MM-DD (default: one year)", compact=True)
            yield Static(id="problem", markup=False)
            with Horizontal(id="answers"):
                yield Button("Cancel", id="cancel")
                yield Button("Preview", id="look")

    def on_mount(self) -> None:
        """Show the full hashes and start looking up the user's identity."""
        for field in self.query(Input):
            field.cursor_blink = False
        for hidden in ("#problem", "#no-identity", "#name"):
            self.query_one(hidden).display = False
        self._find_who()
        self.query_one(ProseView).show(lambda width: lines(*self._prose(width)))

    @work(group="who", exit_on_error=False)
    async def _find_who(self) -> None:
        """Read the user's identity from Git, and show the name field if it is not set."""
        self._by = await asyncio.to_thread(self._who)
        if not self._by:
            self.query_one("#no-identity").display = self.query_one("#name").display = True
            if not self.query_one("#reason", Input).value:
                self.query_one("#by", Input).focus()
        if self._finishing:
            self._finish()

    def _prose(self, width: int) -> Iterator[Content]:
        name = f"{provider_name(self._provider.address)} {self._provider.entry.version}"
        yield from hanging(Content(""), plain(name), width)
        for row in self._rows:
            indicator, label = of_row(row)
            yield from hanging(
                Content.styled(f"{indicator.glyph} {label} ", indicator.style), plain(row.hash.text), width
            )
        if self._provider.alarmed:
            yield from hanging(Content(""), plain(_ALARMED, "$text-error"), width)

    @on(Input.Submitted)
    def _submitted(self, event: Input.Submitted) -> None:
        next_field = {"by": "#reason", "reason": "#until"}.get(event.input.id or "")
        if next_field is None:
            self._finish()
        else:
            self.query_one(next_field, Input).focus()

    @on(Button.Pressed)
    def _pressed(self, event: Button.Pressed) -> None:
        if event.button.id == "look":
            self._finish()
        else:
            self.dismiss(None)

    def _finish(self) -> None:
        self._finishing = self._by is None
        if self._finishing:
            return
        reason = self.query_one("#reason", Input).value.strip()
        text = self.query_one("#until", Input).value.strip()
        until = _day(text)
        by = self._by or reveal(self.query_one("#by", Input).value.strip())[:_LONGEST_NAME]
        if not by:
            self._complain("enter your name", "#by")
        elif not reason:
            self._complain("enter a reason so that others can review this approval", "#reason")
        elif text and until is None:
            self._complain("enter the date as YYYY-MM-DD, for example 2027-01-31", "#until")
        elif until is not None and until < self._today:
            self._complain(f"the date is in the past (today is {self._today} in UTC)", "#until")
        else:
            self.dismiss(ApprovalDraft(reason=reason, until=until, by=by))

    def _complain(self, problem: str, where: str) -> None:
        widget = self.query_one("#problem", Static)
        widget.update(plain(problem, "$text-warning"))
        widget.display = True
        self.query_one(where, Input).focus()

    def action_give_up(self) -> None:
        self.dismiss(None)


def _day(text: str) -> date | None:
    try:
        return date.fromisoformat(text)
    except ValueError:
        return None
