"""Prompts before discarding decisions, source changes or a running audit."""

from datetime import timedelta

import pytest
from fakes.audit_runner import NOW, Disk, PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import MADE_UP, every_verdict
from msgspec.structs import replace
from textual.events import Paste
from textual.widgets import Input

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.choice import ChoiceScreen, QuitScreen
from lockwarden.tui.screens.diff import DiffScreen
from lockwarden.tui.sources.screen import SourcesScreen
from lockwarden.tui.state.progress import Phase

MIRROR = "https://new.example.test/"


@pytest.mark.parametrize("size", [(60, 20), (80, 24), (120, 40)])
def test_unsaved_count_is_visible(size: tuple[int, int]) -> None:
    async def scenario(d: Driver) -> None:
        assert "unsaved" not in d.text
        await d.press("space")
        assert "● 1 unsaved edit" in d.text
        await d.press("d")
        assert MADE_UP.text[:12] in d.detail
        await d.press("escape", "z")
        assert "unsaved" not in d.text

    drive(app_of(every_verdict()), scenario, size=size)


def test_quit_prompt_offers_cancel_write_and_quit() -> None:
    disk = Disk(every_verdict().data)

    async def scenario(d: Driver) -> None:
        await d.press("space", "q")
        assert d.shows(QuitScreen)
        assert "Quit without saving 1 decision?" in d.text
        for label in ("Cancel (esc)", "Write (w)", "Quit (y)"):
            assert label in d.text
        await d.press("enter")
        assert d.shows(ReviewScreen)
        await d.press("q", "escape")
        assert d.shows(ReviewScreen)
        await d.press("q", "w")
        assert d.shows(DiffScreen)
        await d.press("escape", "q", "y")
        await d.settle()

    assert drive(app_of(every_verdict(), disk=disk), scenario) == 1
    assert not disk.saved


async def check_escape_unfocuses_input(d: Driver) -> None:
    await d.press("s", "i")
    assert isinstance(d.screen.focused, Input)
    await d.press("escape")
    assert d.shows(SourcesScreen)
    assert not isinstance(d.screen.focused, Input)
    await d.press("escape")
    assert d.shows(ReviewScreen)


async def check_typing_and_pasting_focus_input(d: Driver) -> None:
    await d.press("s", "h")
    assert isinstance(d.screen.focused, Input)
    assert d.screen.focused.value == "h"
    await d.fill("")
    await d.press("escape")
    d.app.post_message(Paste(f"{MIRROR}\n"))
    await d.handled()
    assert isinstance(d.screen.focused, Input)
    assert d.screen.focused.value == MIRROR


@pytest.mark.parametrize(
    ("submit_before_discard", "submit_before_rerun"),
    [(True, False), (False, True)],
)
def test_unapplied_source_changes_prompt_on_close(submit_before_discard: bool, submit_before_rerun: bool) -> None:
    audit = PreparedAudit(every_verdict().audits)

    async def scenario(d: Driver) -> None:
        await d.press("s", "i")
        await d.fill(MIRROR)
        await d.press("enter") if submit_before_discard else await d.press("escape")
        await d.press("escape")
        assert d.shows(ChoiceScreen)
        for label in ("Keep editing (esc)", "Re-run audit (r)", "Discard (y)"):
            assert label in d.text
        await d.press("escape")
        assert d.shows(SourcesScreen)
        await d.press("q", "y")
        assert d.shows(ReviewScreen)
        assert len(audit.runs) == 1
        await d.press("s", "i")
        await d.fill(MIRROR)
        await d.press("enter") if submit_before_rerun else await d.press("escape")
        await d.press("escape", "r")
        await d.settle()
        assert d.shows(ReviewScreen)
        assert MIRROR in [spec.location for spec in audit.runs[-1][0]]

    drive(app_of(every_verdict(), audit=audit), scenario)
    assert len(audit.runs) == 2


async def check_invalid_source_stays_in_input(d: Driver) -> None:
    await d.press("s", "i")
    await d.fill("nonsense")
    await d.press("escape", "escape", "r")
    assert d.shows(SourcesScreen)
    assert "is not a source" in d.text
    assert "nonsense" in d.text


def make_paused_app(seconds: float) -> tuple[LockwardenApp, PreparedAudit]:
    """Return an app with a paused audit and a clock that advances by `seconds` after its first reading."""
    audit = PreparedAudit(every_verdict().audits, held=True)
    app = app_of(every_verdict(), audit=audit)
    times = iter([NOW])
    app.setup = replace(app.setup, now=lambda: next(times, NOW + timedelta(seconds=seconds)))
    return app, audit


def test_cancelling_long_audit_needs_confirmation() -> None:
    app, audit = make_paused_app(5)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        await d.press("escape")
        assert d.shows(ChoiceScreen)
        assert "Keep running (esc)" in d.text
        await d.press("escape")
        assert d.phase() is Phase.RUNNING
        await d.press("escape", "y")
        await d.settle()
        assert d.phase() is Phase.CANCELLED

    drive(app, scenario, settled=False)


def test_short_audit_is_cancelled_immediately() -> None:
    app, audit = make_paused_app(4.9)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        await d.press("escape")
        await d.settle()
        assert d.phase() is Phase.CANCELLED

    drive(app, scenario, settled=False)


def test_audit_finished_during_prompt_is_not_cancelled() -> None:
    app, audit = make_paused_app(60)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        await d.press("escape")
        audit.gate.set()
        await d.settle()
        await d.press("y")
        assert d.phase() is Phase.FINISHED
        assert "cancelled" not in d.text

    drive(app, scenario, settled=False)


def test_source_input_is_not_lost() -> None:
    drive(
        app_of(every_verdict()),
        check_escape_unfocuses_input,
        check_typing_and_pasting_focus_input,
        check_invalid_source_stays_in_input,
    )
