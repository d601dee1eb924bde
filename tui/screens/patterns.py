"""The dialog for choosing the providers or namespaces that a policy rule applies to."""

from collections.abc import Callable, Collection, Iterable
from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.content import Content
from textual.widgets import Button, OptionList, Static

from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.tui.render.text import render_plain, shorten_start
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.widgets.picker import Picker
from lockwarden.tui.widgets.prose_view import ProseView


class _PatternPicker(Picker):
    """Enter continues, as in the other forms. Space toggles a choice."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "screen.preview", "Preview", show=False)]


class PatternsScreen(GuardedDialog[tuple[ProviderPattern, ...]]):
    """Returns the selected patterns, or an empty tuple if cancelled."""

    CSS_PATH = "patterns.tcss"
    AUTO_FOCUS = "#patterns"
    ANSWERS = frozenset({"preview", "screen.preview", "press"})
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("patterns", show=False),
        Binding("escape", "answer(False)", "Back", id="patterns.back", tooltip="Go back without changing the policy"),
        Binding("y", "preview", "Preview", show=False, id="patterns.preview"),
        Binding("left", "app.focus_previous", "Previous", show=False, id="patterns.previous"),
        Binding("right", "app.focus_next", "Next", show=False, id="patterns.next"),
    ]

    def __init__(
        self,
        title: str,
        addresses: tuple[ProviderAddress, ...],
        *,
        warning: str = "",
        unselected: Collection[ProviderAddress] = (),
        evidence: Callable[[int], Iterable[Content]] | None = None,
    ) -> None:
        """Offer `addresses` and their namespaces, preselecting the addresses that are not in `unselected`."""
        super().__init__()
        self._title = title
        self._warning = warning
        self._evidence = evidence
        self.set_class(evidence is not None, "-with-evidence", update=False)
        self._patterns = _build_patterns(addresses)
        self._selected = {str(address) for address in addresses if address not in unselected}

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            yield Static(render_plain(self._title, "bold"), markup=False)
            if self._evidence is not None:
                yield ProseView()
            if self._warning:
                yield Static(render_plain(self._warning, "$text-error"), markup=False)
            yield _PatternPicker(id="patterns", single=False)
            yield Static(id="problem", markup=False)
            yield from self.compose_fields()
            with Horizontal(id="answers"):
                yield Button("Cancel (esc)", id="cancel")
                yield Button("Preview (y)", id="look")

    def compose_fields(self) -> ComposeResult:
        """Yield further fields, below the patterns."""
        return ()

    def on_mount(self) -> None:
        if (evidence := self._evidence) is not None:
            self.query_one(ProseView).show(lambda width: tuple(evidence(width)))
        self._draw()

    def on_resize(self) -> None:
        self._draw()

    def _draw(self) -> None:
        picker = self.query_one(Picker)
        width = max(10, self.size.width - 16)
        picker.show((text, render_plain(shorten_start(text, width)), text in self._selected) for text in self._patterns)
        self.query_one("#look", Button).disabled = not self._selected
        problem = self.query_one("#problem", Static)
        problem.update(render_plain("press space to select at least one provider", "$text-warning"))
        problem.display = not self._selected

    @on(OptionList.OptionSelected)
    def _toggle_pattern(self, event: OptionList.OptionSelected) -> None:
        self._selected ^= {event.option_id or ""}
        self._draw()

    @on(Button.Pressed)
    def _handle_button(self, event: Button.Pressed) -> None:
        self.action_answer(event.button.id == "look")

    def action_preview(self) -> None:
        if self._selected:
            self.action_answer(True)

    def action_answer(self, confirmed: bool) -> None:
        self.dismiss(
            tuple(self._patterns[pattern] for pattern in self._patterns if pattern in self._selected)
            if confirmed
            else ()
        )


def _build_patterns(addresses: tuple[ProviderAddress, ...]) -> dict[str, ProviderPattern]:
    """Return patterns keyed by their text: the addresses, then their namespaces."""
    texts = dict.fromkeys(str(address) for address in addresses)
    texts |= dict.fromkeys(f"{address.hostname.display}/{address.namespace}/*" for address in addresses)
    return {text: ProviderPattern.parse(text) for text in texts}
