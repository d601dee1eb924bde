"""The dialog that collects the reason and expiry date of an approval."""

import asyncio
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import date
from typing import ClassVar, Final

from msgspec import Struct
from textual import on, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical, VerticalScroll
from textual.content import Content
from textual.widgets import Button, Input, Label, Static

from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import describe_row_verdict
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.widgets.line_input import LineInput
from lockwarden.tui.widgets.prose_view import ProseView

_NO_IDENTITY_WARNING: Final = "Git's user.name and user.email are not set. Enter your name for the approval."
_MAX_NAME_LENGTH: Final = 300
_KEY_CHANGED_WARNING: Final = "The signing key has changed. Approving hashes does not approve the new key."


class ApprovalDraft(Struct, frozen=True, kw_only=True):
    """The values entered in the dialog."""

    reason: str
    until: date | None
    by: str
    """The approver, from Git's configuration or as entered."""
    only_this_build: bool = False
    """Whether to drop the publisher's hashes for the platforms of a mirror's builds."""


@dataclass(slots=True)
class ApprovalForm:
    """The text of each field, valid or not. The caller keeps it, so that going back loses nothing."""

    by: str = ""
    reason: str = ""
    until: str = ""
    only_this_build: bool = False
    own_build: str = ""


class ApprovalScreen(GuardedDialog[ApprovalDraft]):
    """Returns the draft, or None if cancelled."""

    CSS_PATH = "approval.tcss"
    AUTO_FOCUS = "#reason"
    IS_FORM = True
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("approval", show=False),
        Binding("escape", "cancel", "Back", id="approval.back", tooltip="Cancel the approval"),
    ]

    def __init__(
        self,
        render_body: Callable[[int], Iterator[Content]],
        *,
        today: date | None,
        get_identity: Callable[[], str],
        title: str = "Record an approval",
        form: ApprovalForm | None = None,
    ) -> None:
        """`today` (UTC) is the earliest valid expiry date, or None if the approval cannot expire.

        `get_identity` blocks. If it returns an empty string, the user is prompted for a name.
        """
        super().__init__()
        self._render_body = render_body
        self._today = today
        self._title = title
        self._form = form or ApprovalForm()
        self._get_identity = get_identity
        self._approver: str | None = None
        """None while Git is being queried. The dialog opens first so that early typing cannot trigger shortcuts."""
        self._submit_pending = False

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            yield Static(render_plain(self._title, "bold"), id="approval-title", markup=False)
            with VerticalScroll(id="hashes", can_focus=False):
                yield ProseView()
            yield Static(render_plain(_NO_IDENTITY_WARNING, "$text-warning"), id="no-identity", markup=False)
            with Horizontal(id="name", classes="line"):
                yield Label("Your name")
                yield LineInput(self._form.by, id="by", placeholder="Name <mail@example.org>", compact=True)
            with Horizontal(classes="line"):
                yield Label("Reason")
                yield LineInput(self._form.reason, id="reason", placeholder="why you trust these hashes", compact=True)
            with Horizontal(id="expiry", classes="line"):
                yield Label("Until")
                yield LineInput(
                    self._form.until, id="until", placeholder="in one year (press tab to type YYYY-MM-DD)", compact=True
                )
            yield from self.compose_options()
            yield Static(id="problem", markup=False)
            with Horizontal(id="answers"):
                yield Button("Cancel (esc)", id="cancel")
                yield Button("Preview (enter)", id="look")

    def compose_options(self) -> ComposeResult:
        """Yield further fields, below the expiry date."""
        return ()

    def confirm_options(self) -> bool:
        """Return whether those fields allow the approval."""
        return True

    def on_mount(self) -> None:
        """Show the full hashes and start looking up the user's identity."""
        for field in self.query(Input):
            field.cursor_blink = False
        for hidden in ("#problem", "#no-identity", "#name"):
            self.query_one(hidden).display = False
        self.query_one("#expiry").display = self._today is not None
        self._load_identity()
        self.redraw()

    def redraw(self) -> None:
        for view in self.query(ProseView):  # There is none while the dialog opens or closes.
            view.show(lambda width: join_lines(*self._render_body(width)))

    def _close(self, draft: ApprovalDraft | None) -> None:
        self._form.by = self.query_one("#by", Input).value
        self._form.reason = self.query_one("#reason", Input).value
        self._form.until = self.query_one("#until", Input).value
        self.dismiss(draft)

    @work(group="who", exit_on_error=False)
    async def _load_identity(self) -> None:
        """Read the user's identity from Git, and show the name field if it is not set."""
        self._approver = await asyncio.to_thread(self._get_identity)
        if not self._approver:
            self.query_one("#no-identity").display = self.query_one("#name").display = True
            if not self.query_one("#reason", Input).value:
                self.query_one("#by", Input).focus()
        if self._submit_pending:
            self._finish()

    @on(Input.Submitted)
    def _handle_submit(self, event: Input.Submitted) -> None:
        if event.input.id == "by":
            self.query_one("#reason", Input).focus()
        else:
            self._finish()

    @on(Button.Pressed)
    def _handle_button(self, event: Button.Pressed) -> None:
        if event.button.id == "look":
            self._finish()
        else:
            self._close(None)

    def _finish(self) -> None:
        self._submit_pending = self._approver is None
        if self._submit_pending:
            return
        reason = self.query_one("#reason", Input).value.strip()
        text = self.query_one("#until", Input).value.strip()
        until = _parse_date(text)
        by = self._approver or escape_controls(self.query_one("#by", Input).value.strip())[:_MAX_NAME_LENGTH]
        if not by:
            self._show_error("enter your name", "#by")
        elif not reason:
            self._show_error("enter a reason so that others can review this approval", "#reason")
        elif text and until is None:
            self._show_error("enter the date as YYYY-MM-DD, for example 2027-01-31", "#until")
        elif until is not None and self._today is not None and until < self._today:
            self._show_error(f"the expiry date is in the past (today is {self._today} in UTC)", "#until")
        elif self.confirm_options():
            self._close(ApprovalDraft(reason=reason, until=until, by=by, only_this_build=self._form.only_this_build))

    def _show_error(self, problem: str, selector: str) -> None:
        widget = self.query_one("#problem", Static)
        widget.update(render_plain(problem, "$text-warning"))
        widget.display = True
        self.query_one(selector, Input).focus()

    def action_cancel(self) -> None:
        self._close(None)


def _parse_date(text: str) -> date | None:
    try:
        return date.fromisoformat(text)
    except ValueError:
        return None


def render_hashes(provider: ProviderReview, rows: tuple[HashRow, ...], width: int) -> Iterator[Content]:
    name = f"{format_provider_name(provider.address)} {provider.entry.version}"
    yield from wrap_hanging(Content(""), render_plain(name), width)
    for row in rows:
        indicator, label = describe_row_verdict(row)
        yield from wrap_hanging(
            Content.styled(f"{indicator.glyph} {label} ", indicator.style), render_plain(row.hash.text), width
        )
    if provider.key_changed:
        yield from wrap_hanging(Content(""), render_plain(_KEY_CHANGED_WARNING, "$text-error"), width)
