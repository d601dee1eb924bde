"""The dialog for pinning a key: its providers, the publisher's fingerprint and a reason."""

from collections.abc import Callable, Collection, Iterable

from textual import on
from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import Button, Input

from lockwarden.core.review.signers.key_use import KeyUse
from lockwarden.core.values import ProviderAddress
from lockwarden.tui.screens.patterns import PatternsScreen
from lockwarden.tui.screens.pin_fields import LoadKey, PinFields, PinForm


class PinScreen(PatternsScreen):
    """Returns the selected patterns, or an empty tuple if cancelled. `form` has the other values."""

    CSS_PATH = "patterns.tcss"
    DEFAULT_CLASSES = "-with-fields"

    def __init__(
        self,
        title: str,
        addresses: tuple[ProviderAddress, ...],
        key: KeyUse | LoadKey,
        form: PinForm,
        *,
        warning: str = "",
        unselected: Collection[ProviderAddress] = (),
        evidence: Callable[[int], Iterable[Content]] | None = None,
    ) -> None:
        super().__init__(title, addresses, warning=warning, unselected=unselected, evidence=evidence)
        self._fields = PinFields(form, key)
        self._needs_key_file = not isinstance(key, KeyUse)

    def compose_fields(self) -> ComposeResult:
        yield self._fields

    def on_mount(self) -> None:
        if self._needs_key_file:
            self.set_focus(self.query_one("#key-file"))

    def on_descendant_focus(self) -> None:
        """In a field, `y` is a letter."""
        key = "enter" if isinstance(self.focused, Input) else "y"
        button = self.query_one("#look", Button)
        button.label = f"Preview ({key})"
        button.refresh(layout=True)

    @on(PinFields.Submitted)
    def _handle_submit(self) -> None:
        self.action_preview()

    def action_answer(self, confirmed: bool) -> None:
        if not confirmed or self._fields.confirm():
            super().action_answer(confirmed)
