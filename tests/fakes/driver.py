"""A TUI test driver that presses keys, waits for the app to settle, and exposes its state and screen."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path
from time import monotonic
from typing import Any, Final

from builders.thorough import THOROUGH
from msgspec.structs import replace
from rich.style import Style
from textual.command import Command, CommandList, CommandPalette
from textual.events import Key
from textual.message_pump import MessagePump
from textual.pilot import Pilot
from textual.screen import Screen
from textual.strip import Strip
from textual.widget import Widget
from textual.widgets import Input

from fakes.audit_runner import PreparedAudit, app_of
from fakes.lazy_rendering import render_on_demand, set_rendering, share_styles
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.review.detail_pane import DetailPane
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.lifecycle import GuardedScreen
from lockwarden.tui.state import review_state as state
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.review_state import ReviewState, Tab
from lockwarden.tui.state.view import View
from lockwarden.tui.widgets.notice import Notice

__all__ = ["Driver", "app_of", "drive"]

PATIENCE: Final = 60.0
"""Timeout for waits, in seconds."""
_POLL_INTERVAL: Final = 0.005
_SCREEN_POLL_INTERVAL: Final = 0.05
"""Reading the screen draws it, which takes time from the work that the test waits for."""
_ROUNDS: Final = 4
"""One round each for the widget, its screen, the state update and the redraw."""
_TURNS_OF_A_PAUSE: Final = 6
"""Enough event loop turns for a worker that a key has started to take its first step."""
_TURNS_PER_POLL: Final = 4
_TURNS: Final = 50
"""Maximum event loop turns before falling back to the pilot's slower wait."""


@dataclass
class Driver:
    """Sends input to a running app and reads its screen."""

    app: LockwardenApp
    pilot: Pilot[int]

    async def handled(self) -> None:
        """Wait until all pending messages, and any that they trigger, are handled.

        Each round ends when the messages queued at its start are handled and the screen is laid out.
        """
        for _ in range(_ROUNDS):
            await self._wait_for_held_input()
            await self._drain_queues()
            await self._finish_round()
            if not self._has_messages:
                break
        await self._wait_for_drawing()

    async def _finish_round(self) -> None:
        """The pilot's pause sends a message to every widget, which is wasted if all of them are idle."""
        if not all(map(_is_idle, self._nodes)):
            await self.pilot.pause(0)
            return
        for _ in range(_TURNS_OF_A_PAUSE):
            await asyncio.sleep(0)
        self.screen._on_timer_update()

    async def _wait_for_held_input(self) -> None:
        """The app keeps later keys outside its message queue until an earlier one is finished."""
        deadline = monotonic() + PATIENCE
        while self._is_holding_input:
            assert monotonic() < deadline, "the input was never released"
            await asyncio.sleep(0)

    @property
    def _is_holding_input(self) -> bool:
        return self.app.key_order.is_holding and self.app.is_running and self.app.return_code is None

    async def _wait_for_drawing(self) -> None:
        """A dialog ignores an answer from before its first frame."""
        deadline = monotonic() + PATIENCE
        while self._has_undrawn_dialog:
            assert monotonic() < deadline, "the dialog was never drawn"
            await asyncio.sleep(_POLL_INTERVAL)

    @property
    def _has_undrawn_dialog(self) -> bool:
        if not self.app.is_running or self.app.return_code is not None:
            return False
        takes_answers = isinstance(self.screen, GuardedScreen) and bool(self.screen.ANSWERS)
        return takes_answers and self.screen is not self.app.answer_guard.drawn_screen

    async def _drain_queues(self) -> None:
        """Yield to the event loop until the message queues are empty, at most `_TURNS` times."""
        for turn in range(_TURNS):
            await asyncio.sleep(0)
            if turn % _TURNS_PER_POLL == 0 and not self._has_messages:
                return

    @property
    def _has_messages(self) -> bool:
        if self._is_holding_input:
            return True
        return any(node.message_queue_size for node in self._nodes)

    @property
    def _nodes(self) -> tuple[MessagePump, ...]:
        return (self.app, *self.screen.walk_children(with_self=True))

    async def until(self, condition: Callable[[], object], *, interval: float = _POLL_INTERVAL) -> None:
        """Wait until the condition is true, or fail on timeout."""
        deadline = monotonic() + PATIENCE
        while not condition():
            assert monotonic() < deadline, self.text
            await asyncio.sleep(interval)
        await self.handled()

    async def until_shown(self, *texts: str) -> None:
        """Wait until the texts are on the screen."""

        def is_shown() -> bool:
            text = self.text
            return all(part in text for part in texts)

        await self.until(is_shown, interval=_SCREEN_POLL_INTERVAL)

    async def settle(self) -> None:
        """Wait until all workers have finished and no messages are pending.

        A worker's last message can start another worker, as when a form closes and its preview is computed.
        """
        await self.handled()
        while True:
            await self.until(lambda: not self._has_running_worker)
            if not self._has_running_worker:
                return

    @property
    def _has_running_worker(self) -> bool:
        return not all(worker.is_finished for worker in self.app.workers)

    async def until_held(self, audit: PreparedAudit) -> None:
        """Wait until the audit is paused at its gate and the app has processed its events."""
        audits = self.app.audits
        await self.until(lambda: audit.waiting.is_set() and not audits._events and audits._flush_timer is None)

    async def reach(self, kind: type[Screen[Any]]) -> None:
        """Wait for a screen that a worker opens and then awaits, where `settle` would time out."""
        await self.until(lambda: self.shows(kind))

    async def press(self, *keys: str) -> None:
        """Press keys in order, waiting for each to be handled."""
        for key in keys:
            self.hit(key)
            await self.handled()
            await self._wait_for_write_preview()

    async def _wait_for_write_preview(self) -> None:
        """The preview of a write is computed in a thread, so it can open after the message queues are empty."""
        workers = [worker for worker in self.app.workers if worker.group == "look"]
        if workers and self.app.screen_stack:
            await self.until(lambda: not self.shows(ReviewScreen) or all(worker.is_finished for worker in workers))

    async def finish_quitting(self) -> None:
        """Quitting checks the files once more, so the app can exit after the message queues are empty."""
        workers = [worker for worker in self.app.workers if worker.group == "leave"]
        async with asyncio.timeout(PATIENCE):
            await asyncio.gather(*(worker.wait() for worker in workers), return_exceptions=True)

    def hit(self, *keys: str) -> None:
        """Press keys without waiting for them to be handled."""
        for key in keys:
            self.app.post_message(Key(key, key if len(key) == 1 else None))

    async def click(
        self, on: type[Widget] | str | None = None, *, offset: tuple[int, int] = (0, 0), times: int = 1
    ) -> None:
        """Click with rendering enabled, because rendered styles carry the click actions."""
        with set_rendering(enabled=True):
            await self.pilot.click(on, offset=offset, times=times)
        await self.handled()

    async def write(self, text: str) -> None:
        """Type text into the focused widget. An Input is filled in one step for speed."""
        if isinstance(self.screen.focused, Input):
            await self.fill(self.screen.focused.value + text)
        else:
            await self.press(*({" ": "space", ":": "colon", "/": "slash", ".": "full_stop"}.get(c, c) for c in text))

    async def fill(self, text: str) -> None:
        """Replace the value of the focused Input."""
        assert isinstance(self.screen.focused, Input)
        self.screen.focused.value = text
        await self.handled()

    async def run_from_palette(self, typed: str, name: str) -> None:
        """Search the command palette for `typed` and run the command `name`."""
        await self.open_palette(typed, name)
        self.hit("enter")
        await self.until(lambda: not self.shows(CommandPalette))

    async def open_palette(self, typed: str, name: str) -> None:
        """Open the command palette, type `typed`, and wait until `name` is highlighted."""
        self.hit("ctrl+p")
        await self.until(lambda: self.shows(CommandPalette))
        await self.write(typed)
        await self.until(lambda: self._chosen_in_palette == name)

    @property
    def _chosen_in_palette(self) -> str:
        option = self.screen.query_one(CommandList).highlighted_option
        return str(option.hit.text) if isinstance(option, Command) else ""

    @property
    def screen(self) -> Screen[object]:
        """The active screen."""
        return self.app.screen

    def shows(self, kind: type[Screen[Any]]) -> bool:
        """Return whether the active screen has the given type."""
        return isinstance(self.app.screen, kind)

    def phase(self) -> Phase:
        return self.app.session.progress.phase

    @property
    def review_screen(self) -> ReviewScreen:
        """The review screen, even if another screen covers it."""
        return next(screen for screen in reversed(self.app.screen_stack) if isinstance(screen, ReviewScreen))

    @property
    def review(self) -> Review:
        assert self.app.session.review is not None
        return self.app.session.review

    @property
    def state(self) -> ReviewState:
        """The review screen's view state."""
        return self.review_screen.state

    @property
    def view(self) -> View:
        """The review screen's results, list and selection."""
        return self.review_screen.view

    @property
    def listed(self) -> list[ProviderAddress]:
        """The providers that have a row of their own, in display order."""
        return list(dict.fromkeys(row.group.key.address for row in self.view.listing.rows if row.group is not None))

    @property
    def visible_hashes(self) -> tuple[HashRow, ...]:
        """The rows of the hash table, in display order."""
        return state.get_visible_rows(self.state, self.review, self.provider)

    @property
    def codes(self) -> set[str]:
        """The codes of the problems in the run's summary."""
        return {str(problem.concern.code) for problem in self.view.overview.summary.problems}

    def shows_tab(self, tab: Tab) -> bool:
        return self.shows(ReviewScreen) and self.state.tab is tab

    async def apply_filter(self, text: str) -> None:
        await self.press("slash")
        await self.fill(text)
        await self.press("enter")

    async def select_hash(self, address: ProviderAddress, hash_: Hash | None = None) -> None:
        """Focus the hash table of a provider, on the given hash or on its most urgent one."""
        await self.select(address)
        await self.press("l")
        if hash_ is not None:
            steps = [row.hash for row in self.visible_hashes].index(hash_)
            await self.press("g", *"j" * steps)
            assert self.row.hash == hash_

    async def select(self, address: ProviderAddress, root: Path | None = None) -> None:
        """Move the list's cursor to the row of a provider, in the given root or in its most urgent one."""
        self.review_screen.go_to(address)
        if root is not None:
            self.review_screen.navigate(replace(self.state, row=None, root=root))
        await self.handled()
        assert self.state.provider == address
        assert root in {None, self.state.root}

    @property
    def provider(self) -> ProviderReview:
        provider = state.get_selected_provider(self.state, self.review)
        assert provider is not None
        return provider

    @property
    def row(self) -> HashRow:
        row = state.get_selected_row(self.state, self.review)
        assert row is not None
        return row

    @property
    def decision(self) -> Decision:
        """The decision for the selected hash."""
        return self.review.get_decision(self.provider, self.row)

    def decided(self, key: HashKey) -> Decision | None:
        """Return the explicit decision for a hash, if any."""
        return self.review.decisions.get(key)

    @property
    def text(self) -> str:
        """The screen contents as plain text."""
        return "\n".join("".join(segment.text for segment in strip) for strip in self.drawn)

    @property
    def drawn(self) -> list[Strip]:
        """The rendered lines of the screen.

        This uses Textual's private compositor. The public `App.export_screenshot` wraps the same compositor, but is
        nine times slower and omits click actions.
        """
        with set_rendering(enabled=True):
            return self.app.screen._compositor.render_strips(self.app.size)

    @property
    def prose(self) -> str:
        """The screen text without borders or line breaks, for matching wrapped sentences."""
        return _join_words(self.text)

    @property
    def detail(self) -> str:
        """The prose of the detail pane alone. The list beside it would interrupt wrapped sentences."""
        region = self.review_screen.query_one(DetailPane).region
        strips = self.drawn[region.y : region.bottom]
        return _join_words("\n".join(strip.crop(region.x, region.right).text for strip in strips))

    @property
    def segments(self) -> list[tuple[str, dict[str, object]]]:
        """The text and click metadata of every rendered segment."""
        return [
            (segment.text, segment.style.meta if segment.style else {}) for strip in self.drawn for segment in strip
        ]

    def styles(self, text: str) -> list[Style]:
        """Return the styles of all segments that contain the text."""
        return [segment.style for strip in self.drawn for segment in strip if text in segment.text and segment.style]

    @property
    def message(self) -> str:
        """The status message as drawn above the footer, on one line. Empty if there is none."""
        notice = self.screen.query_one(Notice)
        if not notice.message:
            return ""
        return _join_words("\n".join(self.lines[notice.region.y : notice.region.bottom]))

    @property
    def lines(self) -> list[str]:
        return self.text.split("\n")


def _is_idle(node: MessagePump) -> bool:
    """Return whether a widget waits for its next message. An empty queue could also mean that a handler is running."""
    arrival = node._message_queue.ready_event
    return not arrival.is_set() and bool(arrival._waiters)


def _join_words(text: str) -> str:
    return " ".join("".join(" " if "\u2500" <= char <= "\u259f" else char for char in text).split())


Scenario = Callable[[Driver], Awaitable[None]]


@dataclass(frozen=True)
class _InitialState:
    """A snapshot of the files, selection and focus that each scenario starts from."""

    files: Files
    depth: int
    state: ReviewState | None
    focused: Widget | None

    @classmethod
    def capture(cls, driver: Driver) -> _InitialState:
        screen, app = driver.screen, driver.app
        state = screen.state if isinstance(screen, ReviewScreen) else None
        return cls(app.files, len(app.screen_stack), state, screen.focused)

    async def restore(self, driver: Driver) -> None:
        """Reset the app to this snapshot."""
        app = driver.app
        await driver.handled()
        while len(app.screen_stack) > self.depth:
            app.screen.dismiss(None)
            await driver.handled()
        await driver.settle()
        app.copy_to_clipboard("")
        app.show(self.files)
        await driver.handled()
        screen = app.screen
        if isinstance(screen, ReviewScreen) and self.state is not None:
            screen.navigate(self.state)
        if isinstance(screen, BaseScreen):
            screen.note_user_input()
        screen.set_focus(self.focused)
        await driver.settle()


def drive(app: LockwardenApp, *scenarios: Scenario, size: tuple[int, int] = (120, 36), settled: bool = True) -> int:
    """Run the scenarios in a headless app and return its exit code, or -1 if it did not exit.

    Decisions, open screens and the selection are reset between scenarios.
    """

    async def run() -> int:
        share_styles(app)
        app.message_seconds = PATIENCE * 10  # A slow machine must not hide a message before the test has read it.
        with render_on_demand():
            async with app.run_test(size=size) as pilot:
                driver = Driver(app, pilot)
                if settled:
                    await driver.settle()
                initial = _InitialState.capture(driver)
                for scenario in scenarios:
                    if scenario is not scenarios[0]:
                        await initial.restore(driver)
                    await scenario(driver)
                if app.is_running:
                    await driver.handled()
                    await driver.finish_quitting()
                if app.is_running and THOROUGH:
                    assert driver.lines  # The final screen can be drawn.
        return -1 if app.return_value is None else app.return_value

    return asyncio.run(run())
