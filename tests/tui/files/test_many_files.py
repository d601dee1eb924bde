"""Several lock files: one shared audit, and the lists by release and by root."""

from pathlib import Path

import pytest
from fakes.audit_runner import SOURCES, PreparedAudit
from fakes.driver import Driver, drive
from fakes.lock_files import EDGE, TIME
from fakes.many_files import (
    AUDITS,
    BROKEN,
    EDGE_ENTRY,
    LONE,
    NULL_ENTRY,
    OLD,
    PROD,
    STAGE,
    TEST,
    FilesOnDisk,
    drop_the_planted_hash,
    files_app,
    identical_files,
    join_entries,
    line_with,
    repository,
)

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import ToolError
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.sources.screen import SourcesScreen
from lockwarden.tui.state.progress import Phase


def get_status(d: Driver, path: Path) -> Attention:
    return d.view.overview.roots[path].attention


async def check_roots_with_the_same_problem_share_a_row(d: Driver) -> None:
    assert "Failed" in d.lines[0]
    assert d.app.files.current == BROKEN
    await d.press("j")
    assert list(d.view.row.paths) == [PROD, STAGE, TEST]
    await d.press("enter", "j", "j")
    assert list(d.view.row.paths) == [STAGE]
    assert d.review.lock_file.path == str(STAGE)


async def check_list_by_root(d: Driver) -> None:
    await d.select(EDGE.address, STAGE)
    await d.press("L")
    assert [row.key for row in d.view.listing.rows] == [PROD, STAGE, TEST, BROKEN, OLD, LONE]
    assert d.state.row == STAGE
    assert "✗ infra/prod" in d.text
    assert "✓ infra/old" in d.text
    assert d.prose.count("differs from most roots") == 1  # A missing h1 hash alone is not drift.
    await d.press("L")
    assert (d.state.root, d.state.provider) == (STAGE, EDGE.address)


def test_unreadable_file_does_not_block_other_files() -> None:
    disk = FilesOnDisk({PROD: repository()[PROD], BROKEN: repository()[BROKEN]})

    async def scenario(d: Driver) -> None:
        assert "line 3: an argument named “odd”" in d.detail
        assert "line 4" in d.detail
        await d.press("j")
        assert "there is no lock file at infra/lone" in d.detail
        await d.press("j")
        assert d.review.counts[Verdict.DISOWNED] == 1
        disk.data[BROKEN] = repository()[TEST]
        disk.data[LONE] = repository()[LONE]
        await d.press("r")
        await d.settle()
        assert ProblemCode.LOCK_FILE_UNREADABLE not in d.codes
        await d.press("q")
        await d.settle()

    assert drive(files_app(disk, missing=(LONE,)), scenario) == 1


def test_each_release_is_audited_once() -> None:
    audit = PreparedAudit(AUDITS)

    async def scenario(d: Driver) -> None:
        assert len(audit.audited) == len(set(audit.audited)) == 4
        for root in (PROD, STAGE):
            await d.select(EDGE.address, root)
            assert d.review.counts[Verdict.DISOWNED] == 1
        assert len(audit.runs) == 1
        await d.press("r")
        await d.settle()
        assert len(audit.runs) == 2
        assert len(audit.audited) == 8

    drive(files_app(repository(), audit=audit), scenario)


def test_results_arrive_in_every_root_and_the_cursor_stays() -> None:
    audit = PreparedAudit(AUDITS, held=True, held_after=1)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        assert (d.app.files.progress.done, d.app.files.progress.total) == (1, 4)
        assert (get_status(d, TEST), get_status(d, LONE)) == (Attention.PENDING, Attention.PASSED)
        await d.select(EDGE.address, STAGE)
        assert "querying registry" in d.detail
        audit.gate.set()
        await d.settle()
        assert get_status(d, TEST) is Attention.FAILED
        assert (d.state.root, d.state.provider) == (STAGE, EDGE.address)

    drive(files_app(repository(), audit=audit), scenario, settled=False)


def test_escape_closes_a_tab_before_it_cancels_the_audit() -> None:
    audit = PreparedAudit(AUDITS, held=True, held_after=1)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        await d.press("d", "escape")
        assert d.app.files.progress.phase is Phase.RUNNING
        await d.press("escape")
        await d.settle()
        assert audit.cleaned_up == 1
        assert d.app.files.progress.phase is Phase.CANCELLED
        await d.press("L")
        assert "? infra/test" in d.text

    drive(files_app(repository(), audit=audit), scenario, settled=False)


async def check_drift_details(d: Driver) -> None:
    await d.select(EDGE.address, PROD)
    await d.press("D")
    assert d.shows(DetailScreen)
    assert "this file locks registry.opentofu.org/acme/time at 0.12.1" in d.prose
    assert "By comparison, this file has 1 extra hash (h1:" in d.prose
    assert "0.11.0 in 1 other file: infra/old" in d.prose
    await d.press("escape", "j", "D")
    assert "By comparison, this file lacks 1 hash (h1:" in d.prose
    await d.press("escape", "j", "D")
    assert d.app.files.current == TEST
    assert "this file locks" not in d.prose


@pytest.mark.parametrize(
    ("paths", "code"),
    [
        ((OLD, LONE), 0),
        ((BROKEN, PROD), 2),
        ((OLD, PROD), 1),
        ((LONE, OLD, BROKEN), 2),
    ],
)
def test_exit_code_reflects_worst_file(paths: tuple[object, ...], code: int) -> None:
    async def scenario(d: Driver) -> None:
        await d.press("q")
        await d.settle()

    assert drive(files_app({path: data for path, data in repository().items() if path in paths}), scenario) == code


def test_source_change_applies_to_all_files() -> None:
    audit = PreparedAudit(AUDITS)

    async def scenario(d: Driver) -> None:
        await d.press("s")
        assert d.shows(SourcesScreen)
        await d.press("j", "x", "r")
        await d.settle()
        assert audit.runs[-1][0] == SOURCES[:1]
        assert {session.sources for session in d.app.files.sessions.values()} == {SOURCES[:1]}
        assert "re-running the audit" in d.message

    drive(files_app(repository(), audit=audit), scenario)


def test_audit_failure_is_shown_and_no_root_passes() -> None:
    audit = PreparedAudit(AUDITS, failure=ToolError("gpg is missing", hint="install it"))

    async def scenario(d: Driver) -> None:
        await d.press("L")
        assert "? infra/lone" in d.text
        assert "✓" not in d.text
        await d.press("G")
        assert "The audit failed: gpg is missing" in d.text

    drive(files_app(repository(), audit=audit), scenario)


@pytest.mark.parametrize("count", [100, 1000])
def test_decision_and_undo_scale_to_many_files(count: int) -> None:
    disk = FilesOnDisk(identical_files(count))
    audit = PreparedAudit(AUDITS)

    async def scenario(d: Driver) -> None:
        assert f"  {count:,} roots" in d.text
        assert len(audit.audited) == 3
        assert disk.reads == count
        await d.press("L", "G")
        assert f"stack-{count - 1:04}" in d.text
        assert "stack-0000" not in d.text
        await d.press("pageup", "g", "j", "space")
        assert d.app.files.current.parent.name == "stack-0001"
        assert len(d.app.files.unwritten) == count
        assert f"● {count:,} unsaved edits" in d.text
        await d.press("z")
        assert "unsaved" not in d.text

    drive(files_app(disk, audit=audit), scenario)


async def check_status_is_visible_at_any_width(d: Driver) -> None:
    await drop_the_planted_hash(d)
    await d.press("L", "g")
    for width in (60, 70, 100, 120):
        await d.pilot.resize_terminal(width, 36)
        await d.handled()
        assert "Failed" in d.lines[0]
        assert "✗ infra/prod" in d.text
        assert "3 unsaved edits" in d.prose
        assert not d.screen.query_one("#list").show_horizontal_scrollbar


def test_long_root_name_is_shortened_in_the_middle() -> None:
    long = PROD.parent / "a-directory-with-a-very-long-name" / "and-another-long-one" / "last" / PROD.name
    files = {long: join_entries(EDGE_ENTRY), OLD: join_entries(NULL_ENTRY)}

    async def scenario(d: Driver) -> None:
        await d.press("L")
        line = line_with(d, "▸✗")
        assert line.index("infra/") < line.index("…") < line.index("/last")

    drive(files_app(files), scenario, size=(60, 20))


def test_filter_matches_decomposed_unicode_path() -> None:
    decomposed = PROD.parent / "e\N{COMBINING ACUTE ACCENT}clair" / PROD.name

    async def scenario(d: Driver) -> None:
        await d.press("slash", *"Éc")
        assert [list(row.paths) for row in d.view.listing.rows] == [[decomposed]]
        assert d.app.files.current == decomposed

    drive(files_app({OLD: join_entries(EDGE_ENTRY), decomposed: join_entries(NULL_ENTRY)}), scenario)


def test_drift_variants_are_truncated() -> None:
    files = {
        PROD.parent / f"stack-{number}" / PROD.name: join_entries(EDGE_ENTRY.replace('"2.0.0"', f'"2.0.{number}"'))
        for number in range(20)
    }

    async def scenario(d: Driver) -> None:
        await d.press("D")
        assert "2.0.19 in 1 other file" in d.prose
        assert "and 9 more differences" in d.prose

    drive(files_app(files), scenario, size=(120, 50))


async def check_n_cycles_through_problems(d: Driver) -> None:
    stops = []
    for key in "nnnN":
        await d.press(key)
        stops.append((d.state.root, d.state.provider))
    assert stops == [(PROD, EDGE.address), (STAGE, TIME.address), (BROKEN, None), (STAGE, TIME.address)]


def test_navigation_in_several_roots() -> None:
    drive(
        files_app(repository()),
        check_roots_with_the_same_problem_share_a_row,
        check_list_by_root,
        check_drift_details,
        check_n_cycles_through_problems,
        check_status_is_visible_at_any_width,
    )
