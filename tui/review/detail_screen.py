"""The full-screen details of the selected hash or provider."""

from __future__ import annotations

from typing import ClassVar, Final

from textual import work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content

from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rereleases.model import Rerelease
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.reasons import about_the_configuration, about_the_file, provider_name
from lockwarden.tui.render.text import plain
from lockwarden.tui.review.detail_render import hash_detail, provider_detail
from lockwarden.tui.screens.base_screen import SpeakingScreen
from lockwarden.tui.screens.bindings import help_key
from lockwarden.tui.screens.review_overlay import ReviewBelow
from lockwarden.tui.state import review_state as state
from lockwarden.tui.state.ports import KeptPackages
from lockwarden.tui.state.review_state import Pane
from lockwarden.tui.widgets.footer import KeyLine
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import ProseView

_OF_A_HASH: Final = frozenset({"decide", "copy", "record"})
_SHOWS_NO_HASH: Final = "no hash is shown here; go back, select a hash and press ⟨open⟩"


class DetailScreen(SpeakingScreen):
    """Follows the underlying review as results arrive, and forwards decision keys to it."""

    CSS_PATH = "detail_screen.tcss"
    AUTO_FOCUS = "#detail"
    # Reuse the review's binding IDs so that the user's keymap applies here too.
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("space", "decide", "Decide", id="review.decide", tooltip="Keep, add or drop this hash"),
        Binding("y", "copy", "Copy", id="review.copy", tooltip="Copy the full hash to the clipboard"),
        Binding("R", "record", "Approve", id="review.record", tooltip="Record an approval for this hash"),
        Binding("o", "browse", "Browse", id="review.browse", tooltip="Open a related URL in the browser"),
        Binding("e", "edit", "Edit", show=False, id="review.edit", tooltip="Open the lock file in your editor"),
        Binding("z", "undo", "Undo", id="review.undo", tooltip="Undo the last decision"),
        Binding("n", "finding(1)", "Next", id="review.finding", tooltip="Go to the next finding"),
        Binding("N", "finding(-1)", "Previous", show=False, id="review.previous", tooltip="Go to the previous finding"),
        Binding("j", "scroll(1)", "Down", show=False, id="detail.down"),
        Binding("k", "scroll(-1)", "Up", show=False, id="detail.up"),
        help_key("detail"),
        Binding("escape,q,enter,left,h,i", "close", "Back", id="detail.close", tooltip="Go back to the review"),
    ]

    def __init__(self, review: ReviewBelow, *, about_provider: bool = False) -> None:
        """Show the selected provider if `about_provider` is true, otherwise the subject of the reason pane."""
        super().__init__()
        self._review_screen = review
        self._about_provider = about_provider
        self._kept: dict[HashKey, tuple[ProviderReview, tuple[Rerelease, ...]]] = {}
        """Cache lookup results per hash, with the provider review they were computed for."""

    def compose(self) -> ComposeResult:
        with VerticalScroll(id="detail"):
            yield ProseView()
        yield KeyLine()
        yield Notice()

    def on_mount(self) -> None:
        self.watch(self.app, "session", self._draw)

    def _draw(self) -> None:
        screen = self._review_screen
        provider = None if screen.session.review is None else state.selected_provider(screen.state, screen.review)
        name = "" if provider is None else f"{provider_name(provider.address)} {provider.entry.version}"
        self.query_one("#detail").border_title = plain(name)
        self.query_one(ProseView).show(self._prose)
        self.refresh_bindings()
        self._look_for_kept()

    def _look_for_kept(self) -> None:
        """Search the cache for an earlier package that matches the selected blocking hash."""
        screen, lookup = self._review_screen, self.lockwarden.setup.kept
        if lookup is None or screen.session.review is None or self._shows_provider:
            return
        provider = state.selected_provider(screen.state, screen.review)
        row = state.selected_row(screen.state, screen.review)
        if provider is None or row is None or not row.objects or screen.session.progress.running:
            return
        key = HashKey.of(provider.address, row.hash)
        if (cached := self._kept.get(key)) is None or cached[0] is not provider:
            self._kept[key] = (provider, ())
            self._find_kept(key, provider, lookup)

    @work(group="kept", exit_on_error=False)
    async def _find_kept(self, key: HashKey, provider: ProviderReview, kept: KeptPackages) -> None:
        try:
            rereleases = tuple(
                rerelease for rerelease in await kept(provider) if key.hash in map(str, rerelease.locked)
            )
        except LockwardenError as error:
            self.say(f"cannot use the cached package: {error.message}")
            return
        if rereleases:
            self._kept[key] = (provider, rereleases)
            self.query_one(ProseView).show(self._prose)

    def _prose(self, width: int) -> Content:
        screen = self._review_screen
        if screen.session.review is None:
            return Content("")
        provider = state.selected_provider(screen.state, screen.review)
        row = state.selected_row(screen.state, screen.review)
        if provider is None:
            return Content("")
        if row is None or self._shows_provider:
            progress = screen.session.progress.of(provider.address)
            setup = self.lockwarden.setup
            notes = (
                *about_the_file(screen.review),
                *about_the_configuration(setup.configuration, setup.notes),
            )
            return provider_detail(provider, progress, notes, width, standards=screen.review.standards)
        decision = screen.review.decision(provider, row)
        _, rereleases = self._kept.get(HashKey.of(provider.address, row.hash), (None, ()))
        return hash_detail(provider, row, decision, width, standards=screen.review.standards, kept=rereleases)

    @property
    def _shows_provider(self) -> bool:
        return self._about_provider or self._review_screen.state.subject is Pane.PROVIDERS

    def why_not(self, action: str) -> str:
        """Apply the review's rules, and disable hash actions when no hash is displayed."""
        name = action.partition("(")[0]
        if name in _OF_A_HASH and self._shows_provider:
            return _SHOWS_NO_HASH
        return self._review_screen.why_not(action) if name in _OF_A_HASH | {"undo", "finding", "browse"} else ""

    def action_decide(self) -> None:
        """Cycle the decision for this hash only, clearing any marked range."""
        self._review_screen.give_up_marks()
        self._review_screen.action_decide()

    def action_record(self) -> None:
        """Approve this hash only, clearing any marked range."""
        self._review_screen.give_up_marks()
        self._review_screen.action_record()

    def action_browse(self) -> None:
        self._review_screen.action_browse()

    def action_edit(self) -> None:
        """Close the details and open the lock file in the user's editor."""
        self.action_close()
        self._review_screen.action_edit()

    def action_undo(self) -> None:
        self._review_screen.action_undo()

    def action_copy(self) -> None:
        self._review_screen.action_copy()

    def action_finding(self, step: int) -> None:
        screen = self._review_screen
        self._about_provider = False
        screen.state = state.with_next_finding(screen.state, screen.review, step=step)
        self._draw()
        self.query_one("#detail", VerticalScroll).scroll_home(animate=False)

    def action_scroll(self, step: int) -> None:
        self.query_one("#detail", VerticalScroll).scroll_relative(y=step, animate=False)

    def action_close(self) -> None:
        self.dismiss(None)
        self._review_screen.focus_pane()
