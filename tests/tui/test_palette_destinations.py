"""Jumping to providers and lock files from the command palette."""

from pathlib import Path

from fakes.driver import Driver, app_of, drive
from fakes.lock_files import RELAY, every_verdict
from fakes.many_files import EDGE_ENTRY, NULL_ENTRY, files_app, join_entries
from fakes.pull_request import change_app
from textual.widgets import Input

from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.palette import ReviewPalette
from lockwarden.tui.state.review_state import Tab


async def check_go_to_clears_filter(d: Driver) -> None:
    await d.press("slash")
    await d.fill("verdict:disowned")
    await d.press("enter")
    await d.run_from_palette(RELAY.address.type, f"Go to {RELAY.address.short}")
    await d.handled()
    assert d.provider.address == RELAY.address
    assert not d.state.filter.active


async def check_f1_opens_help(d: Driver) -> None:
    d.hit("ctrl+p")
    await d.until_shown("F1: help")
    d.hit("f1")
    await d.until(lambda: d.shows(HelpScreen))
    await d.press("escape")
    assert d.shows(ReviewScreen)


async def check_enter_waits_for_search(d: Driver) -> None:
    d.hit("ctrl+p", *"signing keys", "enter")
    await d.until(lambda: d.shows_tab(Tab.KEY))
    await d.press("escape")
    d.hit("ctrl+p", *"nothing", "enter", *["backspace"] * 7, *"show only new", "enter")
    await d.until(lambda: d.state.filter.text == "verdict:new")
    d.hit("ctrl+p", *"show all hashes", "enter")
    await d.until(lambda: not d.state.filter.active)


async def check_typing_cancels_pending_enter(d: Driver) -> None:
    d.hit("ctrl+p", *"signing", "enter", *" keys")
    await d.until(lambda: isinstance(d.screen.focused, Input) and d.screen.focused.value == "signing keys")
    await d.settle()
    assert d.shows(ReviewPalette)
    await d.press("escape")


async def check_search_matches_footer_labels(d: Driver) -> None:
    d.hit("ctrl+p", *"platforms", "enter")
    await d.until(lambda: d.shows_tab(Tab.PLATFORMS))
    await d.press("escape")


def test_palette_reopens_before_the_closed_one_is_removed() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("ctrl+p")
        closed = d.screen
        closed.dismiss(None)
        d.app.action_command_palette()
        await d.handled()
        assert d.shows(ReviewPalette)
        assert d.screen is not closed

    drive(change_app(), scenario)


def test_go_to_unchanged_provider() -> None:
    async def scenario(d: Driver) -> None:
        name = next(name for name, _ in d.review_screen.destinations if "acme/null" in name)
        await d.run_from_palette("acme/null", f"Go to {name}")
        await d.handled()
        assert d.provider.address.type == "null"

    drive(change_app(), scenario)


def test_go_to_another_lock_file() -> None:
    hostile = Path("b[link='x']/\x1b]8;;evil/.terraform.lock.hcl")
    files = {Path("a/.terraform.lock.hcl"): join_entries(NULL_ENTRY), hostile: join_entries(EDGE_ENTRY)}

    async def scenario(d: Driver) -> None:
        await d.press("G")
        assert d.app.files.current != hostile
        await d.run_from_palette("evil", f"Go to {hostile}")
        await d.until(lambda: d.app.files.current == hostile)
        assert "\x1b" not in d.text

    drive(files_app(files), scenario)


def test_palette_search_and_navigation() -> None:
    drive(
        app_of(every_verdict()),
        check_go_to_clears_filter,
        check_f1_opens_help,
        check_enter_waits_for_search,
        check_typing_cancels_pending_enter,
        check_search_matches_footer_labels,
    )
