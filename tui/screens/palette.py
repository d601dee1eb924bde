"""The command palette: screen actions, filters and navigation targets."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import ClassVar, Final, Protocol, runtime_checkable

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.command import CommandInput, CommandList, CommandPalette, DiscoveryHit, Hit, Hits, Provider
from textual.dom import DOMNode
from textual.types import IgnoreReturnCallbackType
from textual.widgets import Input
from textual.worker import Worker

from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProviderAddress
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.lifecycle import GuardedScreen
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state.filters import APPROVED, NO_FILTER, Filter, parse_filter
from lockwarden.tui.widgets.line_input import LineInput

_MAX_INITIAL_DESTINATIONS: Final = 20
_Command = tuple[str, str, str, IgnoreReturnCallbackType]
_FILTERS: Final = (
    *((f"Show only {verdict} hashes", f"verdict:{verdict}") for verdict in Verdict),
    ("Show only approved hashes", f"verdict:{APPROVED}"),
    ("Show only added hashes", "change:added"),
    ("Show only removed hashes", "change:removed"),
)


"""The ID by which Textual recognises the palette."""


@runtime_checkable
class SupportsPerform(Protocol):
    """A screen whose actions can be disabled."""

    async def perform(self, action: str) -> None:
        """Run an action, or show why it is disabled."""


@runtime_checkable
class SupportsFilter(Protocol):
    def apply_filter(self, row_filter: Filter) -> None: ...


class _Commands(Provider, ABC):
    """The base class for commands whose names contain only trusted text."""

    async def discover(self) -> Hits:
        for name, _, key, run in self._iter_commands():
            yield DiscoveryHit(name, run, help=key)

    async def search(self, query: str) -> Hits:
        """Match the query against each command's description and footer label."""
        matcher = self.matcher(query)
        for name, label, key, run in self._iter_commands():
            score = max(matcher.match(name), matcher.match(label))
            if score > 0:
                yield Hit(score, matcher.highlight(name), run, help=key)

    @abstractmethod
    def _iter_commands(self) -> Iterator[_Command]:
        """Yield each command's name, short label, key and callback."""


class KeyCommands(_Commands):
    """Commands for the key bindings of the underlying screen."""

    def _iter_commands(self) -> Iterator[_Command]:
        seen: set[str] = set()
        for active in self.screen.active_bindings.values():
            binding = active.binding
            if binding.id and binding.tooltip and binding.action not in seen:
                seen.add(binding.action)
                key = f"key {self.app.get_key_display(binding)}"
                yield binding.tooltip, binding.description, key, partial(self._perform, active.node, binding.action)

    async def _perform(self, node: DOMNode, action: str) -> None:
        """Run an action where its key would, letting the screen explain if it is disabled."""
        if isinstance(node, SupportsPerform):
            await node.perform(action)
        else:
            await self.app.run_action(action, node)


@runtime_checkable
class SupportsGoTo(Protocol):
    """A screen that can jump to a provider or a lock file."""

    @property
    def destinations(self) -> tuple[tuple[str, ProviderAddress], ...]:
        """The display name and address of each provider."""

    def go_to(self, address: ProviderAddress) -> None:
        """Select a provider, even if it is currently hidden."""

    def go_to_file(self, path: Path) -> None:
        """List the providers of this file."""


class Destinations(Provider):
    """Commands that jump to a provider or lock file. Names are untrusted and never parsed as markup."""

    async def discover(self) -> Hits:
        for name, callback in list(self._iter_destinations())[:_MAX_INITIAL_DESTINATIONS]:
            yield DiscoveryHit(render_plain(name), callback, text=name)

    async def search(self, query: str) -> Hits:
        matcher = self.matcher(query)
        for name, callback in self._iter_destinations():
            score = matcher.match(name)
            if score > 0:
                yield Hit(score, render_plain(name), callback, text=name)

    def _iter_destinations(self) -> Iterator[tuple[str, IgnoreReturnCallbackType]]:
        screen: object = self.screen
        if not isinstance(screen, SupportsGoTo):
            return
        for name, address in screen.destinations:
            yield f"Go to {name}", partial(screen.go_to, address)
        files = get_review_app(self.screen).files
        if files.has_multiple:
            for path in files.sessions:
                yield f"Go to {path}", partial(screen.go_to_file, path)


class ReviewCommands(_Commands):
    def _iter_commands(self) -> Iterator[_Command]:
        screen: object = self.screen
        if isinstance(screen, SupportsFilter):
            for name, text in _FILTERS:
                yield name, text, f"filter {text}", partial(screen.apply_filter, parse_filter(text))
            yield "Show all hashes", "", "no filter", partial(screen.apply_filter, NO_FILTER)


class _PaletteInput(CommandInput, LineInput):
    """The palette's input field."""


class ReviewPalette(CommandPalette, GuardedScreen[None]):
    """A palette that waits for the search to finish before handling Enter.

    Textual's palette runs the highlighted command immediately, which may be a result of the previous query.
    """

    IS_FORM = True
    BINDINGS: ClassVar[list[BindingType]] = [Binding("f1", "help", "Help", show=False, id="palette.help")]

    def __init__(self, subject: str = "commands", providers: Iterable[type[Provider]] | None = None) -> None:
        """Without `providers`, search the commands of the app and of the current screen."""
        # Textual gives its palette an ID. A closed palette that is still being removed would clash with the next one.
        super().__init__(providers, placeholder=f"Search {subject} (F1: help, esc: back)")
        self._submit_pending = False
        """Whether Enter was pressed while a search was running."""

    def compose(self) -> ComposeResult:
        """Compose Textual's palette with `LineInput` as its input."""
        for part in super().compose():
            if isinstance(part, CommandInput):
                yield _PaletteInput(placeholder=part.placeholder, select_on_focus=False)
            else:
                yield part

    @property
    def _is_searching(self) -> bool:
        return any(worker.node is self and not worker.is_finished for worker in self.workers)

    @on(Input.Changed)
    def _cancel_pending_submit(self) -> None:
        """Discard a pending Enter when the query changes."""
        self._submit_pending = False

    @on(Input.Submitted)
    def _defer_submit(self, event: Input.Submitted) -> None:
        """Defer Enter until the search has finished."""
        if self._is_searching:
            event.stop()
            event.prevent_default()
            self._submit_pending = True

    async def on_worker_state_changed(self, event: Worker.StateChanged) -> None:
        """Submit a deferred Enter once the search has finished."""
        if event.worker.is_finished and self._submit_pending and not self._is_searching:
            self._submit_pending = False
            await self.query_one(Input).action_submit()

    def _action_command_list(self, action: str) -> None:
        """Ignore the page keys until the list is painted. Textual crashes if it pages through no lines."""
        is_painted = bool(self.query_one(CommandList).scrollable_content_region)
        if is_painted or action not in {"page_up", "page_down"}:
            super()._action_command_list(action)

    # A search or a timer can outlive the palette's widgets, which these watchers query.

    def _watch__list_visible(self) -> None:
        if self.is_on_stack:
            super()._watch__list_visible()

    async def _watch__show_busy(self) -> None:
        if self.is_on_stack:
            await super()._watch__show_busy()

    def action_help(self) -> None:
        """Close the palette and open the underlying screen's help."""
        self._cancel_gather_commands()
        self.dismiss(None)
        self.app.call_later(self.app.run_action, "app.help")
