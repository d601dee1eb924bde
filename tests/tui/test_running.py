"""Interacting with the TUI while an audit is running."""

import pytest
from fakes.audit_runner import LINUX, SOURCES, Disk, PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import EDGE, MADE_UP, NULL, RANDOM, RELAY, TIME, every_verdict, many

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.sources.screen import SourcesScreen
from lockwarden.tui.state.progress import Phase


def make_paused_audit(after: int = 2) -> PreparedAudit:
    return PreparedAudit(every_verdict().audits, held=True, held_after=after)


async def wait_for_pause(d: Driver, audit: PreparedAudit) -> None:
    await d.until_held(audit)


def test_partial_results_and_progress_are_shown() -> None:
    audit = make_paused_audit()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        assert "2 of 6" in d.lines[0]
        assert "━" in d.lines[0]
        await d.select(EDGE.address)
        assert "querying registry" in d.detail
        assert d.review.get_provider(NULL.address).audit is not None
        audit.gate.set()
        await d.settle()
        assert "of 6" not in d.lines[0]

    drive(app_of(every_verdict(), audit=audit), scenario, settled=False)


def test_pending_hash_cannot_be_decided_and_stays_selected() -> None:
    audit = make_paused_audit(after=0)

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.press("l", "space")
        assert "not been audited yet" in d.message
        assert not d.review.decisions.current
        await d.select_hash(TIME.address)
        await d.press("j", "R")
        assert "not been audited yet" in d.message
        cursor = (d.state.provider, d.state.hash)
        assert d.state.provider == TIME.address
        audit.gate.set()
        await d.settle()
        assert (d.state.provider, d.state.hash) == cursor
        assert "not been audited yet" not in d.message
        assert d.review_screen.query_one("#table").has_focus

    drive(app_of(every_verdict(), audit=audit), scenario, settled=False)


def test_any_key_pins_the_selection() -> None:
    audit = make_paused_audit(after=1)

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        selected = d.state.provider
        await d.press("z")
        audit.gate.set()
        await d.settle()
        assert d.state.provider == selected
        assert d.listed[0] == RELAY.address != selected

    drive(app_of(every_verdict(), audit=audit), scenario, settled=False)


def test_escape_cancels_audit_and_keeps_results() -> None:
    audit = make_paused_audit()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.press("escape")
        await d.settle()
        assert d.phase() is Phase.CANCELLED
        assert audit.cleaned_up == 1
        assert d.review.get_provider(NULL.address).counts[Verdict.NEW] == 5
        assert "The audit was cancelled" in d.text
        assert "not checked" in d.text
        assert "Failed" in d.text
        await d.press("y", "n")
        audit.held = False
        await d.press("r")
        await d.settle()
        assert d.phase() is Phase.FINISHED
        assert "cancelled" not in d.text

    drive(app_of(every_verdict(), audit=audit), scenario, settled=False)


def test_cancelled_audit_without_findings_is_incomplete() -> None:
    audit = make_paused_audit(after=1)

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.press("escape")
        await d.settle()
        assert "Incomplete" in d.text

    code = drive(app_of(every_verdict(), audit=audit), scenario, settled=False)
    assert code == -1


def test_quit_cancels_audit_without_writing() -> None:
    audit = make_paused_audit(after=1)
    disk = Disk(every_verdict().data)

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.press("q")
        await d.settle()

    assert drive(app_of(every_verdict(), audit=audit, disk=disk), scenario, settled=False) == 3
    assert audit.cleaned_up == 1
    assert not disk.saved


def test_changing_sources_restarts_audit() -> None:
    audit = make_paused_audit()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.press("s")
        assert d.shows(SourcesScreen)
        audit.held = False
        await d.press("j", "x", "r")
        await d.settle()
        assert audit.runs[-1][0] == SOURCES[:1]
        assert audit.cleaned_up == 2
        assert d.phase() is Phase.FINISHED
        assert "cancelled the running audit" in d.message

    drive(app_of(every_verdict(), audit=audit), scenario, settled=False)


def test_restarted_audit_stays_pending_until_new_results() -> None:
    audit = make_paused_audit(after=0)

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        audit.waiting.clear()
        d.app.audits.start()
        await wait_for_pause(d, audit)
        assert all(provider.is_pending for provider in d.review.providers)
        assert d.app.session.progress.running
        audit.gate.set()
        await d.settle()
        assert not any(provider.is_pending for provider in d.review.providers)

    drive(app_of(every_verdict(), audit=audit), scenario, settled=False)


def test_added_source_is_validated_and_audited() -> None:
    audit = PreparedAudit(every_verdict().audits)

    async def scenario(d: Driver) -> None:
        await d.press("s", "i")
        await d.write("nowhere")
        await d.press("enter")
        assert "“nowhere” is not a source" in d.text
        assert "write direct, or an https:// URL" in d.text
        await d.press(*["backspace"] * 7)
        await d.write("https://other.example.test/")
        await d.press("enter")
        assert "other.example.test" in d.text
        assert "not queried yet" in d.text
        await d.press("i")
        await d.write("https://other.example.test/")
        await d.press("enter")
        assert "this source is already listed" in d.text
        await d.press("escape", "escape", "y")
        assert len(audit.runs) == 1

        await d.press("s", "i")
        await d.write("https://other.example.test/")
        await d.press("enter", "r")
        await d.settle()
        assert [spec.location for spec in audit.runs[-1][0]][-1] == "https://other.example.test/"

    drive(app_of(every_verdict(), audit=audit), scenario)


def test_selected_platforms_are_audited() -> None:
    audit = PreparedAudit(every_verdict().audits)

    async def scenario(d: Driver) -> None:
        await d.press("s")
        d.screen.query_one("#mode").focus()
        await d.press("down", "down", "enter", "r")
        await d.settle()
        assert audit.runs[-1][1] == PlatformChoice(requested=frozenset({LINUX}), all_platforms=True)

        await d.press("s")
        d.screen.query_one("#mode").focus()
        await d.press("end", "space", "tab", "down", "space", "tab")
        await d.write("plan9")
        await d.press("enter")
        assert "invalid platform “plan9”" in d.text
        await d.write("_mips")
        await d.press("enter")
        assert "[x] plan9_mips" in d.text or d.screen.query_one("#ticks").max_scroll_y > 0
        d.screen.query_one("#sources").focus()
        await d.press("r")
        await d.settle()
        assert audit.runs[-1][1].requested == {LINUX, Platform("darwin", "arm64"), Platform("plan9", "mips")}

    drive(app_of(every_verdict(), audit=audit), scenario)


def test_rerun_requires_source_and_platform() -> None:
    audit = PreparedAudit(every_verdict().audits)

    async def scenario(d: Driver) -> None:
        await d.press("s", "x", "x", "x", "r")
        assert "add at least one source" in d.text
        await d.press("escape", "y", "s")
        d.screen.query_one("#mode").focus()
        await d.press("end", "enter", "tab", "enter", "tab", "tab", "tab", "enter")
        assert "choose at least one platform" in d.text

    drive(app_of(every_verdict(), audit=audit), scenario)
    assert len(audit.runs) == 1


@pytest.mark.parametrize("count", [60, 300])
def test_large_lock_file_can_be_navigated_and_filtered(count: int) -> None:
    world = many(count, 17)
    app = app_of(world)

    async def scenario(d: Driver) -> None:
        assert d.review.counts[Verdict.DISOWNED] == count
        await d.press("n", "n", "N", "j", "space")
        assert len(d.review.decisions.current) == 1
        await d.press("slash")
        await d.write(f"p{count - 1:04}")
        assert len(d.provider.rows) == 17
        assert d.provider.address.type == f"p{count - 1:04}"

    drive(app, scenario)


async def check_layout_fits_all_widths(d: Driver) -> None:
    for width in (40, 60, 69, 70, 80, 99, 100, 120, 200):
        await d.pilot.resize_terminal(width, 24)
        await d.handled()
        assert "Failed" in d.text
        table = d.review_screen.query_one("#table")
        assert not table.show_horizontal_scrollbar
        assert table.virtual_size.width <= table.size.width
        assert f"✗ {MADE_UP.text[:6]}" in d.detail
    assert d.provider.address == RELAY.address


async def check_non_default_host_is_shown(d: Driver) -> None:
    await d.press("end", "up")
    assert d.provider.address == RANDOM.address
    assert "registry.example.test/acme/random 3.6.0" in d.detail


def test_layout_fits_width_and_shows_host() -> None:
    drive(
        app_of(every_verdict()),
        check_layout_fits_all_widths,
        check_non_default_host_is_shown,
    )
