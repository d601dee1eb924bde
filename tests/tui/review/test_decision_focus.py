"""Decisions apply only to visible, focused hashes and are reported in the status line."""

from fakes.driver import Driver, app_of, drive
from fakes.lock_files import EDGE, NULL, PLANTED, TIME, every_verdict

from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.state.review_state import Pane

SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)


async def check_good_hash_needs_the_focus(d: Driver) -> None:
    await d.select(TIME.address)
    for key in ("space", "R"):
        await d.press(key)
        assert d.shows(ReviewScreen)
        assert d.state.pane is Pane.LIST
        assert not d.review.decisions.current
        assert "select a hash first" in d.prose


async def check_other_tabs_act_only_on_a_bad_hash(d: Driver) -> None:
    await d.select_hash(TIME.address)
    for tab in ("d", "c"):
        await d.press(tab, "x", "y", "R", "space")
        assert d.shows(ReviewScreen)
        assert d.state.anchor is None
        assert not d.app.clipboard
        assert not d.review.decisions.current
    await d.select(EDGE.address)
    await d.press("d", "space")
    assert dict(d.review.decisions.current) == {SUSPECT: Decision.DROP}


async def check_bad_hash_is_dropped_from_the_list(d: Driver) -> None:
    await d.select(EDGE.address)
    await d.press("space")
    assert dict(d.review.decisions.current) == {SUSPECT: Decision.DROP}


def test_hash_actions_are_disabled_in_provider_details() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("i")
        for key in ("space", "R", "y"):
            await d.press(key)
            assert d.shows(DetailScreen)
            assert not d.review.decisions.current
            assert "no hash is shown here; go back, select a hash and press enter" in d.prose
            await d.press("j")
            assert "no hash is shown" not in d.prose

    drive(app_of(every_verdict()), scenario, size=(80, 24))


def test_status_line_names_decided_hash_and_provider() -> None:
    async def scenario(d: Driver) -> None:
        await d.select(EDGE.address)
        start = PLANTED.text[:8]
        for key, expected in (
            ("space", f" drop {start}"),
            ("space", f" keep {start}"),
            ("space", f" drop {start}"),
            ("z", f" undone: drop {start}"),
            ("Z", f" redone: drop {start}"),
        ):
            await d.press(key)
            assert d.message.startswith(expected.lstrip())
            assert "of corp/edge" in d.message
        await d.press("A")
        assert "added 5 hashes for 1 provider" in d.prose
        await d.press("z")
        assert d.message.startswith("undone: add ")

    drive(app_of(every_verdict()), scenario, size=(60, 20))


async def check_detail_screen_reports_decision(d: Driver) -> None:
    await d.select_hash(EDGE.address)
    await d.press("enter", "space")
    assert d.shows(DetailScreen)
    assert d.message.startswith(f"drop {PLANTED.text[:8]}")


def test_accept_all_skips_filtered_hashes() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("slash")
        await d.write("verdict:confirmed")
        await d.press("enter", "A")
        assert not d.review.decisions.current
        assert "hidden hashes" in d.message
        await d.press("escape", "A")
        assert str(NULL.address) in {key.address for key in d.review.decisions.current}

    drive(app_of(every_verdict()), scenario, size=(120, 40))


def test_only_a_visible_hash_can_be_decided() -> None:
    drive(
        app_of(every_verdict()),
        check_good_hash_needs_the_focus,
        check_other_tabs_act_only_on_a_bad_hash,
        check_bad_hash_is_dropped_from_the_list,
        check_detail_screen_reports_decision,
    )
