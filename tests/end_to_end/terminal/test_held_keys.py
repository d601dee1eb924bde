"""One press of a key answers one dialog, however long the key is held."""

from itertools import count
from types import SimpleNamespace

import pytest
from end_to_end.support.tui.timed_keys import AFTER_A_LOOK, HELD, guard_held_keys, open_dialog_with, send_at
from end_to_end.support.tui.writers import clean

from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.patterns import PatternsScreen
from lockwarden.tui.screens.reason import ReasonScreen


async def reach_preview_of_a_pin(d, monkeypatch):
    await d.press("K", "t")
    await d.reach(PatternsScreen)
    await open_dialog_with(d, "y", FileDiffScreen)
    guard_held_keys(d, monkeypatch)


@pytest.mark.parametrize("repeats", [HELD, (0.1,)], ids=["held", "double tap"])
def test_y_that_answered_the_question_does_not_pin_the_key(project, monkeypatch, repeats):
    async def scenario(d):
        await reach_preview_of_a_pin(d, monkeypatch)
        send_at(d, "y", *repeats)
        await d.settle()
        assert d.shows(FileDiffScreen)
        assert not d.app.written

        send_at(d, "y", repeats[-1] + 0.4)
        await d.settle()
        assert d.app.written

    clean(project)(scenario)


def test_keys_after_a_quick_answer_wait_for_it_and_keep_their_order(project, monkeypatch):
    async def scenario(d):
        await reach_preview_of_a_pin(d, monkeypatch)
        send_at(d, "y", 0.4)
        d.hit("slash", *"sentry")
        await d.settle()
        assert d.app.written
        assert d.state.filter.text == "sentry"

    clean(project)(scenario)


def test_quick_answer_is_handled_if_the_process_stalls_as_its_wait_begins(project, monkeypatch):
    async def scenario(d):
        await reach_preview_of_a_pin(d, monkeypatch)
        with monkeypatch.context() as patch:
            # A second passes whenever one of Textual's timers reads the clock.
            patch.setattr("textual.timer._time", SimpleNamespace(get_time=count().__next__))
            send_at(d, "y", 0.4)
            await d.handled()
        await d.settle()
        assert d.app.written

    clean(project)(scenario)


def test_held_enter_keeps_the_reason_of_a_ban(project, monkeypatch):
    async def scenario(d):
        await d.press("X")
        await d.reach(ReasonScreen)
        await d.fill("yanked")
        await open_dialog_with(d, "enter", FileDiffScreen)
        guard_held_keys(d, monkeypatch)
        send_at(d, "enter", *HELD)
        await d.settle()
        assert d.shows(FileDiffScreen)
        assert "yanked" in d.text

        send_at(d, "enter", AFTER_A_LOOK)
        await d.settle()
        assert not d.shows(FileDiffScreen)

    clean(project)(scenario)


def test_held_key_that_is_no_answer_still_repeats(project, monkeypatch):
    async def scenario(d):
        await reach_preview_of_a_pin(d, monkeypatch)
        send_at(d, "right", -0.01, 0.1, 0.13)
        await d.settle()
        assert d.screen.focused.id == "write"

    clean(project)(scenario)
