"""The dialog for choosing which URL to open in the browser."""

from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from lockwarden.tui.render.links import collect_links
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.text import render_plain, shorten_middle
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.state.review_state import get_selected_row
from lockwarden.tui.state.view import View
from lockwarden.tui.widgets.picker import VimList


class LinksScreen(GuardedDialog[str]):
    """Returns a URL, or an empty string if cancelled."""

    CSS_PATH = "links.tcss"
    AUTO_FOCUS = "#links"
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("links", show=False),
        Binding("escape,q", "cancel", "Back", id="links.back", tooltip="Go back without opening anything"),
    ]

    def __init__(self, links: tuple[tuple[str, str], ...]) -> None:
        """`links` contains (label, URL) pairs."""
        super().__init__()
        self._links = links

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            yield Static(render_plain("Open in the browser", "bold"), markup=False)
            yield VimList(id="links", markup=False, compact=True)

    def on_mount(self) -> None:
        self._show()

    def on_resize(self) -> None:
        self._show()

    def _show(self) -> None:
        links = self.query_one("#links", VimList)
        index, width = links.highlighted, max(20, self.size.width - 20)
        links.set_options(
            Option(Content("\n").join([render_plain(label, QUIET), render_plain(shorten_middle(url, width))]), id=url)
            for label, url in self._links
        )
        links.highlighted = index or 0

    @on(OptionList.OptionSelected)
    def _handle_selection(self, event: OptionList.OptionSelected) -> None:
        self.dismiss(event.option_id or "")

    def action_cancel(self) -> None:
        self.dismiss("")


def collect_selection_links(view: View) -> tuple[tuple[str, str], ...]:
    """Return the (label, URL) pairs for the selected hash or provider. An upgrade has only its release notes."""
    review, provider, upgrade = view.review, view.provider, view.upgrade
    if review is None or provider is None:
        return ()
    if view.state.is_hash_focused:
        return collect_links(provider, get_selected_row(view.state, review))
    if upgrade is not None and upgrade.release_notes:
        return (("release notes", upgrade.release_notes),)
    return collect_links(provider, None)


def browse(screen: BaseScreen, links: tuple[tuple[str, str], ...]) -> None:
    """Open the only link, or prompt if there are several."""
    launcher = screen.lockwarden.launcher

    def open_url(address: str | None) -> None:
        if address:
            launcher.browse(address)

    if len(links) == 1:
        open_url(links[0][1])
    elif links:
        screen.app.push_screen(LinksScreen(links), open_url)
