"""The key that ends a filter takes effect before the next key is handled."""

import asyncio

import pytest
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import NULL, every_verdict
from textual.events import Paste
from textual.widgets import Input

from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.state.ports import Appearance
from lockwarden.tui.state.review_state import Tab


async def type_quickly(d: Driver, keys, turns):
    """Send the keys `turns` event loop turns apart. Which key could overtake another depends on that distance."""
    for key in keys:
        d.hit(key)
        for _ in range(turns):
            await asyncio.sleep(0)
    await d.handled()


@pytest.mark.parametrize(("ending", "text"), [("enter", "null"), ("down", "null"), ("tab", "null"), ("escape", "")])
def test_key_after_the_filter_is_a_command(ending, text):
    def at_speed(turns):
        async def scenario(d: Driver):
            await type_quickly(d, ["slash", *"null", ending, "d"], turns)
            assert (d.state.filter.text, d.state.tab) == (text, Tab.DIFF), turns

        return scenario

    drive(app_of(every_verdict()), *map(at_speed, range(4)))


def test_command_after_the_filter_acts_on_the_filtered_row():
    async def scenario(d: Driver):
        assert d.state.provider != NULL.address
        await type_quickly(d, ["slash", *"null", "enter", "y"], 0)
        assert d.app.clipboard in {row.hash.text for row in d.review.get_provider(NULL.address).rows}

    drive(app_of(every_verdict()), scenario)


def test_filter_on_another_key_keeps_its_text_and_a_paste_in_order():
    async def scenario(d: Driver):
        d.hit("ctrl+f", "n")
        d.app.post_message(Paste("ul"))
        await type_quickly(d, ["l", "enter", "d"], 0)
        assert (d.state.filter.text, d.state.tab) == ("null", Tab.DIFF)

    drive(app_of(every_verdict(), look=Appearance(keymap={"review.filter": "ctrl+f"})), scenario)


@pytest.mark.parametrize("ending", ["enter", "down"])
def test_invalid_filter_stays_open_for_its_correction(ending):
    async def scenario(d: Driver):
        await d.press("slash")
        await d.fill("verdict:zzz")
        await type_quickly(d, [ending, "d"], 0)
        assert d.screen.focused.value == "verdict:zzzd"

    drive(app_of(every_verdict()), scenario)


def test_footer_names_enter_only_while_the_filter_is_open():
    async def scenario(d: Driver):
        await d.press("slash", "n")
        assert d.lines[-1].split() == ["⏎", "Keep", "filter", "esc", "Back", "f1", "Help"]
        await d.press("down")
        assert "Keep filter" not in d.text
        assert "q Quit" in d.lines[-1]

    drive(app_of(every_verdict()), scenario, size=(80, 24))


@pytest.mark.parametrize("ending", ["enter", "down"])
def test_key_after_the_search_of_the_help_is_a_command(ending):
    async def keep_search(d: Driver):
        await d.press("question_mark", "slash", *"key")
        assert "enter to keep" in d.text
        await type_quickly(d, [ending, "j"], 0)
        assert d.shows(HelpScreen)
        assert d.screen.query_one(Input).value == "key"
        assert "enter to keep" not in d.text
        assert "esc to show all" in d.text

    async def close_in_one_burst(d: Driver):
        await d.press("question_mark")
        await type_quickly(d, ["slash", *"key", ending, "q"], 0)
        assert d.shows(ReviewScreen)

    drive(app_of(every_verdict()), keep_search, close_in_one_burst)
