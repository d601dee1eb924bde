"""Key bindings of the review screen."""

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import EDGE, MADE_UP, NULL, PLANTED, every_verdict, many
from textual._compositor import Compositor
from textual.geometry import Size
from textual.widget import Widget
from textual.widgets import Input

from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.review.hash_table import HashTable
from lockwarden.tui.review.review_list import ReviewList
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.diff import DiffScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.sources.screen import SourcesScreen
from lockwarden.tui.state.review_state import Pane, Tab
from lockwarden.tui.widgets.notice import Notice

SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)


async def check_initial_state_and_decision_cycle(d: Driver) -> None:
    assert d.row.hash == MADE_UP
    assert isinstance(d.screen.focused, ReviewList)
    assert "Failed" in d.lines[0]
    assert "Signed by Listed Verified" in d.detail
    for key, reason in (
        ("w", "no unsaved changes"),
        ("z", "nothing to undo"),
        ("Z", "nothing to redo"),
    ):
        await d.press(key)
        assert d.shows(ReviewScreen)
        assert reason in d.message
    decisions = [d.decision]
    for _ in range(3):
        await d.press("space")
        decisions.append(d.decision)
    assert decisions == [Decision.UNDECIDED, Decision.DROP, Decision.KEEP, Decision.DROP]


async def check_cursor_movement(d: Driver) -> None:
    await d.press("l")
    rows = [row.hash.text for row in d.visible_hashes]
    for key, index in (("down", 1), ("j", 2), ("up", 1), ("k", 0), ("G", len(rows) - 1), ("g", 0), ("end", -1)):
        await d.press(key)
        assert d.state.hash is not None
        assert d.state.hash.hash == rows[index]


async def check_pane_navigation(d: Driver) -> None:
    for to_detail, to_list in (
        ("right", "left"),
        ("l", "h"),
        ("tab", "tab"),
        ("shift+tab", "shift+tab"),
        ("enter", "escape"),
    ):
        await d.press(to_detail)
        assert d.state.pane is Pane.DETAIL
        assert isinstance(d.screen.focused, HashTable)
        await d.press(to_list)
        assert d.state.pane is Pane.LIST
        assert isinstance(d.screen.focused, ReviewList)


async def check_tab_keys(d: Driver) -> None:
    for key, tab in (("d", Tab.DIFF), ("K", Tab.KEY), ("c", Tab.PLATFORMS)):
        for closing_key in (key, "escape"):
            await d.press(key)
            assert d.shows_tab(tab)
            await d.press(closing_key)
            assert d.shows_tab(Tab.HASHES)
            assert d.state.pane is Pane.LIST
    for key, tab in zip("2341", (Tab.DIFF, Tab.KEY, Tab.PLATFORMS, Tab.HASHES), strict=True):
        await d.press(key)
        assert d.shows_tab(tab)


async def check_provider_selection(d: Driver) -> None:
    await d.press("j")
    assert d.provider.address == EDGE.address
    assert d.row.hash == PLANTED


async def check_finding_navigation(d: Driver) -> None:
    await d.press("n")
    assert d.row.hash == PLANTED
    await d.press("N")
    assert d.row.hash == MADE_UP
    await d.press("N")
    assert d.provider.address == NULL.address  # The last row with a problem.


async def check_accept_skips_findings(d: Driver) -> None:
    await d.press("j", "a")
    assert not d.review.decisions.current  # Its new packages may have replaced that of the bad hash.
    await d.press("A")
    decided = dict(d.review.decisions.current)
    assert set(decided.values()) == {Decision.ADD}
    assert {key.address for key in decided} == {str(NULL.address)}
    assert d.decided(SUSPECT) is None
    assert "2 findings to review individually" in d.prose
    await d.press("z")
    await d.select(NULL.address)
    await d.press("a")
    assert d.review.decisions.current == decided


async def check_bulk_undo_and_redo(d: Driver) -> None:
    await d.press("j", "space", "A")
    decided = dict(d.review.decisions.current)
    await d.press("z")
    assert dict(d.review.decisions.current) == {SUSPECT: Decision.DROP}
    await d.press("Z")
    assert dict(d.review.decisions.current) == decided
    await d.press("z", "z")
    assert not d.review.decisions.current


async def check_range_marking(d: Driver) -> None:
    await d.press("j", "l", "j", "j", "j", "x", "j", "j")
    assert "3 hashes selected" in d.detail
    await d.press("space")
    keys = [key.hash for key, decision in d.review.decisions.current.items() if decision is Decision.DROP]
    assert keys == [row.hash.text for row in d.visible_hashes[3:6]]
    assert d.state.marks
    await d.press("escape")
    assert not d.state.marks
    assert len(d.review.decisions.current) == 3
    await d.press("x")
    assert "1 hash selected" in d.detail
    await d.press("x")
    assert not d.state.marks


async def check_incremental_filter(d: Driver) -> None:
    await d.press("slash")
    await d.write("verdict:new")
    assert {row.verdict for row in d.visible_hashes} == {Verdict.NEW}
    assert d.listed == [EDGE.address, NULL.address]
    await d.press("enter", "l", "j")
    assert d.row.verdict is Verdict.NEW
    await d.press("escape")
    assert not d.state.filter.active
    assert d.row.verdict is Verdict.NEW


def test_filter_captures_keys_and_reports_invalid_terms() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("slash")
        await d.write("qwa zz")
        assert d.state.filter.terms == ("qwa", "zz")
        assert not d.review.decisions.current
        assert d.shows(ReviewScreen)
        assert "Nothing matches the filter" in d.text
        await d.press("escape")
        assert not d.state.filter.active
        await d.press("slash")
        await d.write("verdict:zzz")
        assert "/ verdict:zzz " in d.text
        assert "unknown verdict “zzz”; expected one of disowned, unexplained, unchecked, confirmed, new" in d.prose
        assert "offered, finding, approved" in d.prose
        await d.press("enter")
        await d.write(",new")  # the input still has the focus
        assert d.state.filter.text == "verdict:zzz,new"
        await d.press("escape")
        assert "zzz" not in d.text
        assert d.state.filter.text == ""

    drive(app_of(every_verdict()), scenario, size=(60, 24))


async def check_hash_detail_keys(d: Driver) -> None:
    await d.press("j", "l", "enter")
    assert d.shows(DetailScreen)
    assert PLANTED.text in d.text
    assert "6A1B 5E0C 9D27 F384 AA10 B7C3 FCAC 6356 9E8F 3F24" in d.text
    await d.press("space")
    assert d.decided(SUSPECT) is Decision.DROP
    await d.press("N")
    assert MADE_UP.text in d.text
    await d.press("n", "z", "y", "j", "k")
    await d.settle()
    assert d.decided(SUSPECT) is None
    assert d.app.clipboard == PLANTED.text
    await d.press("escape")
    assert d.shows(ReviewScreen)


async def check_copy_hash(d: Driver) -> None:
    await d.press("j", "y")
    await d.settle()
    assert d.app.clipboard == PLANTED.text
    assert f"copy {PLANTED.text}" in d.text
    await d.press("j")
    assert "copied" not in d.text


async def check_provider_details(d: Driver) -> None:
    await d.press("j", "i")
    assert d.shows(DetailScreen)
    assert "claimed user ID" in d.text
    assert ">= 1.8.0, < 3.0.0" in d.text


def test_help_shows_every_key_and_every_verdict() -> None:
    async def scenario(d: Driver) -> None:
        for key in ("question_mark", "f1"):
            await d.press(key)
            assert d.shows(HelpScreen)
            assert "Undo the last decision" in d.text
            assert "h Move to the list" in d.prose
            for verdict in Verdict:
                assert verdict in d.text
            await d.press("j", "k", "escape")
            assert d.shows(ReviewScreen)

    drive(app_of(every_verdict()), scenario, size=(120, 140))


async def check_sources_and_diff_keys(d: Driver) -> None:
    await d.press("s")
    assert d.shows(SourcesScreen)
    await d.press("escape", "space", "w")
    assert d.shows(DiffScreen)
    await d.press("q")
    assert d.shows(ReviewScreen)


def test_rerun_keeps_decisions() -> None:
    audit = PreparedAudit(every_verdict().audits)

    async def scenario(d: Driver) -> None:
        await d.press("j", "space", "r")
        await d.settle()
        assert len(audit.runs) == 2
        assert d.decided(SUSPECT) is Decision.DROP
        assert d.row.hash == PLANTED

    drive(app_of(every_verdict(), audit=audit), scenario)


def test_page_down_right_after_opening_a_screen() -> None:
    async def scenario(d: Driver) -> None:
        for key in ("s", "b", "i", "E", "question_mark"):
            d.hit(key, "pagedown", "pageup")
            await d.until(lambda: not d.shows(ReviewScreen))
            await d.settle()
            assert not d.app.crash_reason
            await d.press("escape")
            assert d.shows(ReviewScreen)
        assert d.app.session.placeholder is None

    drive(app_of(every_verdict()), scenario, size=(80, 24))


def test_closed_screen_can_still_be_asked_for_its_keys() -> None:
    """A footer, a timer or the help can ask after a quicker key has closed the screen and removed its widgets."""

    async def scenario(d: Driver) -> None:
        await d.press("s")
        screen = d.screen
        await d.press("escape")
        await d.until(lambda: not screen.children)
        assert not screen.check_action("trust", ())

    drive(app_of(every_verdict()), scenario, size=(80, 24))


def test_quit_returns_review_exit_code() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("q")
        await d.settle()

    assert drive(app_of(every_verdict()), scenario) == 1


def test_second_ctrl_q_confirms_quit() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("space", "ctrl+q", "ctrl+q")
        await d.settle()

    assert drive(app_of(every_verdict()), scenario) == 1


async def check_palette_runs_actions(d: Driver) -> None:
    await d.run_from_palette("undo the last", "Undo the last decision, or revert the last write")
    await d.until(lambda: "nothing to undo" in d.message)
    await d.run_from_palette("show only new", "Show only new hashes")
    await d.until(lambda: d.state.filter.verdicts == {Verdict.NEW})


async def check_rapid_keys_are_not_dropped(d: Driver) -> None:
    await d.press("l")
    for _ in range(3):
        d.app.simulate_key("j")
    await d.handled()
    assert d.row.hash == d.visible_hashes[3].hash
    await d.press("h")
    for _ in range(3):
        d.app.simulate_key("j")
    await d.handled()
    assert d.provider.address == d.listed[3]
    assert d.review_screen.query_one(ReviewList).cursor.row == d.state.row
    await d.press("g")
    assert d.provider.address == d.listed[0]


async def check_rapid_typing_keeps_order(d: Driver) -> None:
    await d.press("slash")
    d.hit(*"neww", "backspace", *"er", "ctrl+a", *"a ", "end", "backspace", "enter")
    await d.until(lambda: d.state.filter.text == "a newe" and not isinstance(d.screen.focused, Input))
    await d.press("escape")


async def check_theme_change_keeps_selection(d: Driver) -> None:
    await d.press("l", "j", "j")
    cursor = d.state.hash
    before = {style.color for style in d.styles("✓")}
    d.app.theme = "lockwarden-light"
    await d.settle()
    assert {style.color for style in d.styles("✓")} != before
    assert d.state.hash == cursor
    assert d.review_screen.query_one(HashTable).cursor == cursor


def test_status_message_does_not_trigger_reflow(monkeypatch: pytest.MonkeyPatch) -> None:
    reflows: list[object] = []
    reflow = Compositor.reflow

    def record_reflow(compositor: Compositor, parent: Widget, size: Size) -> object:
        reflows.append(parent)
        return reflow(compositor, parent, size)

    async def scenario(d: Driver) -> None:
        await d.press("l", "y", "w")
        monkeypatch.setattr(Compositor, "reflow", record_reflow)
        await d.press("y")
        assert "copy" in d.message
        await d.press("w")
        assert "no unsaved changes" in d.message
        await d.press("x")
        assert "Keep or drop" in d.lines[-1]
        assert reflows == []

    drive(app_of(every_verdict()), scenario)


def test_message_rewraps_on_resize() -> None:
    message = "a message that is longer than one line of a narrow screen, and shorter than one line of a wide one"

    async def scenario(d: Driver) -> None:
        d.app.show_message(message)
        for width, lines in ((120, 1), (60, 2), (110, 1)):
            await d.pilot.resize_terminal(width, 20)
            await d.settle()
            assert " ".join(" ".join(d.lines[-lines - 1 : -1]).split()) == message
        await d.press("x")
        assert "Keep or drop" in d.lines[-1]

    drive(app_of(every_verdict()), scenario)


def test_message_on_closing_screen_does_not_raise() -> None:
    async def scenario(d: Driver) -> None:
        await d.screen.query(Notice).remove()
        d.app.show_message("a lock file has changed")

    drive(app_of(many(1, 2)), scenario)


def test_review_key_bindings() -> None:
    drive(
        app_of(every_verdict()),
        check_initial_state_and_decision_cycle,
        check_cursor_movement,
        check_pane_navigation,
        check_tab_keys,
        check_provider_selection,
        check_finding_navigation,
        check_accept_skips_findings,
        check_bulk_undo_and_redo,
        check_range_marking,
        check_incremental_filter,
        check_copy_hash,
        check_sources_and_diff_keys,
        check_rapid_typing_keeps_order,
        check_palette_runs_actions,
        check_rapid_keys_are_not_dropped,
        check_theme_change_keeps_selection,
    )


def test_hash_and_provider_details() -> None:
    drive(
        app_of(every_verdict()),
        check_hash_detail_keys,
        check_provider_details,
        size=(120, 60),
    )
