"""The lock file list: one shared audit, and navigation to and from each review."""

from __future__ import annotations

import pytest
from fakes.audit_runner import SOURCES, PreparedAudit
from fakes.driver import Driver, drive
from fakes.many_files import (
    AUDITS,
    BROKEN,
    EDGE_ENTRY,
    LONE,
    NULL_ENTRY,
    OLD,
    PROD,
    TEST,
    FilesOnDisk,
    drop_the_planted_hash,
    files_app,
    identical_files,
    join_entries,
    line_with,
    repository,
)

from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.errors import ToolError
from lockwarden.tui.files.screen import FilesScreen
from lockwarden.tui.releases.screen import ReleasesScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.sources.screen import SourcesScreen
from lockwarden.tui.state.progress import Phase


def test_list_shows_status_counts_and_drift() -> None:
    async def scenario(d: Driver) -> None:
        assert d.shows(FilesScreen)
        assert "Failed" in line_with(d, "infra/prod/ ")
        assert "✗ 1  + 10  ✓ 11" in line_with(d, "infra/prod/ ")
        assert "≠ drift" in line_with(d, "infra/old/ ")
        assert "≠" not in line_with(d, "infra/prod/ ")  # a missing h1 hash alone is not drift
        assert "≠" not in line_with(d, "infra/test/ ")
        assert "Passed" in line_with(d, "infra/old/ ")
        assert "✗ 3 failed" in d.text
        assert "≠ 1 with drift" in d.text
        await d.press("q")
        await d.settle()

    assert drive(files_app(repository()), scenario) == 2


def test_unreadable_file_does_not_block_other_files() -> None:
    disk = FilesOnDisk({PROD: repository()[PROD], BROKEN: repository()[BROKEN]})

    async def scenario(d: Driver) -> None:
        assert "Unreadable: line 3: an argument named “odd”" in d.text
        assert "and 1 more" in d.text
        assert "Unreadable: there is no lock file at infra/lone" in d.prose
        await d.press("j")
        assert "line 4" in d.prose
        assert "Failed" in line_with(d, "infra/prod/ ")
        await d.press("enter")
        assert d.shows(ReviewScreen)
        assert "Cannot load" in d.text
        await d.press("q")
        assert d.shows(FilesScreen)
        disk.data[BROKEN] = repository()[TEST]
        disk.data[LONE] = repository()[LONE]
        await d.press("r")
        await d.settle()
        assert "Unreadable" not in d.text
        await d.press("q")
        await d.settle()

    assert drive(files_app(disk, missing=(LONE,)), scenario) == 1


def test_each_release_is_audited_once() -> None:
    audit = PreparedAudit(AUDITS)

    async def scenario(d: Driver) -> None:
        assert len(audit.audited) == len(set(audit.audited)) == 4
        await d.press("enter")
        assert d.shows(ReviewScreen)
        assert d.review.counts[Verdict.DISOWNED] == 1
        assert "infra/prod" in d.lines[0]
        await d.press("q", "j", "enter")
        assert "infra/stage" in d.lines[0]
        assert len(audit.runs) == 1
        await d.press("r")
        await d.settle()
        assert len(audit.runs) == 2
        assert len(audit.audited) == 8

    drive(files_app(repository(), audit=audit), scenario)


def test_results_update_list_and_open_review() -> None:
    audit = PreparedAudit(AUDITS, held=True, held_after=1)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        assert "1/4 providers" in d.lines[0]
        assert "Checking" in line_with(d, "infra/test/ ")
        assert "Passed" in line_with(d, "infra/lone/ ")
        await d.press("j", "enter")
        assert "1/3 providers" in d.lines[0]
        assert "querying registry" in d.text
        audit.gate.set()
        await d.settle()
        assert "3/3 providers" in d.lines[0]
        assert "disowned" in d.text
        await d.press("escape")
        assert d.shows(FilesScreen)
        assert "4/4 providers" in d.lines[0]

    drive(files_app(repository(), audit=audit), scenario, settled=False)


def test_escape_cancels_audit_only_from_list() -> None:
    audit = PreparedAudit(AUDITS, held=True, held_after=1)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        await d.press("enter", "escape")
        assert d.shows(FilesScreen)
        assert d.app.files.progress.phase is Phase.RUNNING
        await d.press("escape")
        await d.settle()
        assert audit.cleaned_up == 1
        assert d.app.files.progress.phase is Phase.CANCELLED
        assert "Incomplete" in line_with(d, "infra/test/ ")
        await d.press("escape")
        assert d.shows(ReleasesScreen)

    drive(files_app(repository(), audit=audit), scenario, settled=False)


async def check_drift_details(d: Driver) -> None:
    assert "this file locks registry.opentofu.org/acme/time at 0.12.1" in d.prose
    assert "By comparison, this file has 1 extra hash (h1:" in d.prose
    assert "0.11.0 in 1 other file: infra/old/" in d.prose
    await d.press("j")
    assert "By comparison, this file lacks 1 hash (h1:" in d.prose
    await d.press("D")
    assert d.screen.focused is d.screen.query_one("#file-detail")
    await d.press("escape")
    assert d.screen.focused is d.screen.query_one("#files")
    await d.press("j", "D")
    assert "no drift" in d.lines[-1]


@pytest.mark.parametrize(
    ("paths", "code"),
    [
        ((OLD, LONE), 0),
        ((BROKEN, PROD), 2),
        pytest.param((OLD, PROD), 1, marks=pytest.mark.thorough),
        pytest.param((LONE, OLD, BROKEN), 2, marks=pytest.mark.thorough),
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
        assert "re-running the audit" in d.lines[-1]

    drive(files_app(repository(), audit=audit), scenario)


def test_audit_failure_is_shown_in_list_and_review() -> None:
    audit = PreparedAudit(AUDITS, failure=ToolError("gpg is missing", hint="install it"))

    async def scenario(d: Driver) -> None:
        assert "failed" in d.lines[0]
        assert "Incomplete" in line_with(d, "infra/lone/ ")
        await d.press("enter")
        assert "The audit failed: gpg is missing" in d.text

    drive(files_app(repository(), audit=audit), scenario)


@pytest.mark.parametrize("count", [100, pytest.param(1000, marks=pytest.mark.thorough)])
def test_decision_and_undo_scale_to_many_files(count: int) -> None:
    disk = FilesOnDisk(identical_files(count))
    audit = PreparedAudit(AUDITS)

    async def scenario(d: Driver) -> None:
        assert f"✗ {count:,} failed" in d.text
        assert len(audit.audited) == 3
        assert disk.reads == count
        await d.press("G")
        assert f"stack-{count - 1:04}" in d.text
        assert "stack-0000" not in d.text
        await d.press("pageup", "g", "j", "enter")
        assert "stack-0001" in d.lines[0]
        await drop_the_planted_hash(d)
        assert f"also applied to {count - 1} other lock files" in d.lines[-1]
        await d.press("q")
        assert f"● {count:,} unsaved decisions" in d.text
        await d.press("z", "enter", "z", "q")
        assert "unsaved" not in d.text

    drive(files_app(disk, audit=audit), scenario)


@pytest.mark.parametrize(
    "width", [60, 70, 100, *(pytest.param(width, marks=pytest.mark.thorough) for width in (80, 140))]
)
def test_status_is_not_truncated_at_any_width(width: int) -> None:
    async def scenario(d: Driver) -> None:
        assert "Failed" in line_with(d, "prod/ ")
        assert "Passed" in line_with(d, "old/ ")
        assert "≠" in line_with(d, "old/ ")
        assert all(len(line) <= width for line in d.lines)
        assert not d.screen.query_one("#files").show_horizontal_scrollbar
        await d.press("enter")
        await drop_the_planted_hash(d)
        await d.press("q")
        assert "● 1" in line_with(d, "prod/ ")
        assert "unsaved decisions" in d.prose

    drive(files_app(repository()), scenario, size=(width, 20))


def test_long_path_is_truncated_in_the_middle_and_shown_in_full_below() -> None:
    long = PROD.parent / "a-folder-with-a-long-name" / "and-another-one" / PROD.name
    files = {long: join_entries(NULL_ENTRY), OLD: join_entries(EDGE_ENTRY)}

    async def scenario(d: Driver) -> None:
        line = line_with(d, "-name/and-another-one/  Passed")
        assert line.index("infra/prod") < line.index("…") < line.index("-name/")
        assert str(long) in d.prose.replace(" ", "")
        await d.press("enter")
        assert "and-another-one/ " in d.lines[0]

    drive(files_app(files), scenario, size=(60, 20))


def test_path_column_grows_after_the_audit() -> None:
    long = (
        PROD.parent / "europe-west-1" / "availability-a" / "platform-services" / "cluster-of-the-first-team" / PROD.name
    )
    audit = PreparedAudit(AUDITS, held=True, held_after=1)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        assert f"{long.parent}/ " not in d.text
        assert "of-the-first-team/ " in d.text
        audit.gate.set()
        await d.settle()
        assert f"{long.parent}/  Passed  + 5  ✓ 2 " in d.text

    drive(
        files_app({long: join_entries(NULL_ENTRY), OLD: join_entries(EDGE_ENTRY)}, audit=audit),
        scenario,
        settled=False,
        size=(120, 20),
    )


def test_filter_matches_decomposed_unicode_path() -> None:
    decomposed = PROD.parent / "e\N{COMBINING ACUTE ACCENT}clair" / PROD.name

    async def scenario(d: Driver) -> None:
        await d.press("slash", *"Éc")
        assert "Lock files: 1 of 2" in d.text
        assert d.app.files.current == decomposed

    drive(files_app({OLD: join_entries(EDGE_ENTRY), decomposed: join_entries(NULL_ENTRY)}), scenario)


def test_drift_variants_are_truncated() -> None:
    files = {
        PROD.parent / f"stack-{number}" / PROD.name: join_entries(EDGE_ENTRY.replace('"2.0.0"', f'"2.0.{number}"'))
        for number in range(20)
    }

    async def scenario(d: Driver) -> None:
        assert "2.0.19 in 1 other file" in d.prose
        assert "and 9 more variants" in d.prose
        assert "≠ 19 with drift" in d.text

    drive(files_app(files), scenario, size=(120, 50))


async def check_review_restores_cursor(d: Driver) -> None:
    await d.press("enter", "h", "j", "l", "j", "j")
    cursor = (d.state.provider, d.state.hash)
    await d.press("q", "j", "enter", "q", "k", "enter")
    assert (d.state.provider, d.state.hash) == cursor


async def check_n_cycles_through_failures(d: Driver) -> None:
    await d.press("n", "n", "n")
    assert d.app.files.current == BROKEN
    await d.press("n")
    assert d.app.files.current == PROD
    await d.press("N")
    assert d.app.files.current == BROKEN


def test_help_lists_file_list_keys_first() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("question_mark")
        assert d.shows(HelpScreen)
        assert d.text.index("Lock file list") < d.text.index("write all lock files")
        assert "version or zh hashes differ from most other lock files" in d.prose
        await d.press("escape")
        assert d.shows(FilesScreen)

    drive(files_app(repository()), scenario, size=(120, 50))


async def check_click_selects_then_opens(d: Driver) -> None:
    await d.click("#files", offset=(5, 3))
    assert d.app.files.current == TEST
    await d.click("#files", offset=(5, 3))
    assert d.shows(ReviewScreen)
    assert "infra/test" in d.lines[0]


async def check_v_requires_base(d: Driver) -> None:
    await d.press("v")
    assert "no base revision is selected" in d.lines[-1]


def test_file_list_navigation() -> None:
    drive(
        files_app(repository()),
        check_drift_details,
        check_review_restores_cursor,
        check_n_cycles_through_failures,
        check_click_selects_then_opens,
        check_v_requires_base,
    )
