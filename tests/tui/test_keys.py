"""Key bindings of the review screen."""

from __future__ import annotations

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import EDGE, MADE_UP, NULL, PLANTED, RELAY, every_verdict, many
from textual._compositor import Compositor
from textual.geometry import Size
from textual.widget import Widget
from textual.widgets import Input

from lockwarden.core.review.decisions import Decision, HashKey
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.review.hash_table import HashTable
from lockwarden.tui.review.provider_list import ProviderList
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.diff import DiffScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.sources.screen import SourcesScreen
from lockwarden.tui.state.review_state import Pane
from lockwarden.tui.widgets.notice import Notice

SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)


async def check_initial_state_and_decision_cycle(d: Driver) -> None:
    assert d.row.hash == PLANTED
    assert isinstance(d.screen.focused, HashTable)
    assert "Failed" in d.text
    assert "this hash is not among" in d.text
    for key, reason in (
        ("w", "no unsaved changes"),
        ("z", "nothing to undo"),
        ("Z", "nothing to redo"),
    ):
        await d.press(key)
        assert d.shows(ReviewScreen)
        assert reason in d.lines[-1]
    decisions = [d.decision]
    for _ in range(3):
        await d.press("space")
        decisions.append(d.decision)
    assert decisions == [Decision.UNDECIDED, Decision.DROP, Decision.KEEP, Decision.UNDECIDED]


async def check_cursor_movement(d: Driver) -> None:
    rows = [row.hash.text for row in d.provider.rows]
    for key, index in (("down", 1), ("j", 2), ("up", 1), ("k", 0), ("G", len(rows) - 1), ("g", 0), ("end", -1)):
        await d.press(key)
        assert d.state.hash is not None
        assert d.state.hash.hash == rows[index]


async def check_pane_navigation(d: Driver) -> None:
    panes = []
    for key in ("left", "right", "h", "l", "l", "h", "tab", "tab", "tab", "shift+tab"):
        await d.press(key)
        panes.append(d.state.pane)
    assert panes == [
        Pane.PROVIDERS,
        Pane.HASHES,
        Pane.PROVIDERS,
        Pane.HASHES,
        Pane.WHY,
        Pane.HASHES,
        Pane.WHY,
        Pane.PROVIDERS,
        Pane.HASHES,
        Pane.PROVIDERS,
    ]


async def check_provider_selection(d: Driver) -> None:
    await d.press("h", "j")
    assert d.provider.address == RELAY.address
    assert d.row.hash == MADE_UP
    assert "About this provider" in d.text
    await d.press("enter")
    assert d.state.pane is Pane.HASHES
    assert "Why unexplained" in d.text


async def check_finding_navigation(d: Driver) -> None:
    await d.press("j", "n")
    assert d.row.hash == MADE_UP
    await d.press("N")
    assert d.row.hash == PLANTED
    await d.press("N")
    assert d.row.hash == MADE_UP


async def check_accept_skips_findings(d: Driver) -> None:
    await d.press("a")
    assert set(d.review.decisions.current.values()) == {Decision.ADD}
    assert {key.address for key in d.review.decisions.current} == {str(EDGE.address)}
    await d.press("A")
    assert {key.address for key in d.review.decisions.current} == {str(EDGE.address), str(NULL.address)}
    assert d.decided(SUSPECT) is None
    assert "2 findings to review individually" in d.text


async def check_bulk_undo_and_redo(d: Driver) -> None:
    await d.press("space", "A")
    decided = dict(d.review.decisions.current)
    await d.press("z")
    assert dict(d.review.decisions.current) == {SUSPECT: Decision.DROP}
    await d.press("Z")
    assert dict(d.review.decisions.current) == decided
    await d.press("z", "z")
    assert not d.review.decisions.current


async def check_range_marking(d: Driver) -> None:
    await d.press("j", "x", "j", "j", "space")
    keys = [key.hash for key, decision in d.review.decisions.current.items() if decision is Decision.DROP]
    assert keys == [row.hash.text for row in d.provider.rows[1:4]]
    assert "3 marked" in d.text
    await d.press("escape")
    assert "marked" not in d.text
    assert len(d.review.decisions.current) == 3
    await d.press("x")
    assert "1 marked" in d.text
    await d.press("x")
    assert "marked" not in d.text


async def check_incremental_filter(d: Driver) -> None:
    await d.press("slash")
    await d.write("verdict:new")
    assert {row.verdict for row in d.provider.rows if row.hash.text in d.text} <= {Verdict.NEW}
    assert "7 of" in d.text
    await d.press("enter", "j")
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
    await d.press("enter")
    assert d.shows(DetailScreen)
    assert PLANTED.text in d.text
    assert "6A1B 5E0C 9D27 F384 AA10 B7C3 FCAC 6356 9E8F 3F24" in d.text
    await d.press("space")
    assert d.decided(SUSPECT) is Decision.DROP
    await d.press("n")
    assert MADE_UP.text in d.text
    await d.press("N", "z", "y", "j", "k")
    assert d.decided(SUSPECT) is None
    assert d.app.clipboard == PLANTED.text
    await d.press("escape")
    assert d.shows(ReviewScreen)


async def check_copy_hash(d: Driver) -> None:
    await d.press("y")
    assert d.app.clipboard == PLANTED.text
    assert f"copied {PLANTED.text}" in d.text
    await d.press("j")
    assert "copied" not in d.text


async def check_reasons_pane_opens_provider_details(d: Driver) -> None:
    await d.press("h", "shift+tab", "enter")
    assert d.shows(DetailScreen)
    assert "claimed user ID" in d.text
    assert ">= 1.8.0, < 3.0.0" in d.text


def test_help_shows_every_key_and_every_verdict() -> None:
    async def scenario(d: Driver) -> None:
        for key in ("question_mark", "f1"):
            await d.press(key)
            assert d.shows(HelpScreen)
            assert "Undo the last decision" in d.text
            assert "left h" in d.text or "← h" in d.text
            for verdict in Verdict:
                assert verdict in d.text
            await d.press("j", "k", "escape")
            assert d.shows(ReviewScreen)

    drive(app_of(every_verdict()), scenario, size=(120, 140))


async def check_sources_and_diff_keys(d: Driver) -> None:
    await d.press("s")
    assert d.shows(SourcesScreen)
    await d.press("escape", "space", "d")
    assert d.shows(DiffScreen)
    assert "Write" not in d.text
    await d.press("escape", "w")
    assert d.shows(DiffScreen)
    await d.press("q")
    assert d.shows(ReviewScreen)


def test_rerun_keeps_decisions() -> None:
    audit = PreparedAudit(every_verdict().audits)

    async def scenario(d: Driver) -> None:
        await d.press("space", "r")
        await d.settle()
        assert len(audit.runs) == 2
        assert d.decided(SUSPECT) is Decision.DROP
        assert d.row.hash == PLANTED

    drive(app_of(every_verdict(), audit=audit), scenario)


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
    await d.until(lambda: "nothing to undo" in d.lines[-1])
    await d.run_from_palette("show only new", "Show only new hashes")
    await d.until(lambda: d.state.filter.verdicts == {Verdict.NEW})


async def check_rapid_keys_are_not_dropped(d: Driver) -> None:
    for _ in range(3):
        d.app.simulate_key("j")
    await d.handled()
    assert d.row.hash == d.provider.rows[3].hash
    await d.press("h")
    for _ in range(3):
        d.app.simulate_key("j")
    await d.handled()
    assert d.provider.address == d.state.order[3]
    assert d.review_screen.query_one(ProviderList).cursor == d.state.order[3]
    await d.press("g")
    assert d.provider.address == d.state.order[0]


async def check_rapid_typing_keeps_order(d: Driver) -> None:
    await d.press("slash")
    d.hit(*"neww", "backspace", *"er", "ctrl+a", *"a ", "end", "backspace", "enter")
    await d.until(lambda: d.state.filter.text == "a newe" and not isinstance(d.screen.focused, Input))
    await d.press("escape")


async def check_theme_change_keeps_selection(d: Driver) -> None:
    await d.press("j", "j")
    cursor = d.state.hash
    before = {style.color for style in d.styles("confirmed")}
    d.app.theme = "lockwarden-light"
    await d.settle()
    assert {style.color for style in d.styles("confirmed")} != before
    assert d.state.hash == cursor
    assert d.review_screen.query_one(HashTable).cursor == cursor


def test_status_message_does_not_trigger_reflow(monkeypatch: pytest.MonkeyPatch) -> None:
    reflows: list[object] = []
    reflow = Compositor.reflow

    def record_reflow(compositor: Compositor, parent: Widget, size: Size) -> object:
        reflows.append(parent)
        return reflow(compositor, parent, size)

    async def scenario(d: Driver) -> None:
        await d.press("space", "z")
        monkeypatch.setattr(Compositor, "reflow", record_reflow)
        await d.press("space")
        assert "drop" in d.lines[-1]
        await d.press("z")
        assert "undone" in d.lines[-1]
        await d.press("x")
        assert "Keep/drop" in d.lines[-1]
        assert reflows == []

    drive(app_of(every_verdict()), scenario)


def test_message_rewraps_on_resize() -> None:
    message = "a message that is longer than one line of a narrow screen, and shorter than one line of a wide one"

    async def scenario(d: Driver) -> None:
        d.app.show_message(message)
        for width, lines in ((120, 1), (60, 2), (110, 1)):
            await d.pilot.resize_terminal(width, 20)
            await d.settle()
            assert " ".join(" ".join(d.lines[-lines:]).split()) == message
        await d.press("x")
        assert "Keep/drop" in d.lines[-1]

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
        check_reasons_pane_opens_provider_details,
        size=(120, 60),
    )
