"""Mouse interaction."""

from __future__ import annotations

from fakes.driver import Driver, app_of, drive
from fakes.lock_files import RELAY, every_verdict
from fakes.many_files import OLD, PROD, files_app, repository
from msgspec.structs import replace

from lockwarden.core.review.decisions import Decision
from lockwarden.core.review.status import ReviewStatus
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.review.hash_table import HashTable
from lockwarden.tui.review.provider_list import ProviderList
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.diff import DiffScreen


async def check_count_toggles_filter(d: Driver) -> None:
    for expected in ({Verdict.UNEXPLAINED}, set()):
        await d.click("#answer", offset=(d.lines[1].index("unexplained") + 1, 0))
        assert d.state.filter.verdicts == expected


async def check_unsaved_count_opens_diff(d: Driver) -> None:
    await d.press("space")
    await d.click("#answer", offset=(d.lines[1].index("unsaved") + 1, 0))
    assert d.shows(DiffScreen)


def test_clicking_summary_count_filters_file_list() -> None:
    async def click_count(d: Driver, label: str) -> None:
        line = next(y for y, text in enumerate(d.lines) if label in text)
        region = d.screen.query_one("#summary").region
        await d.click("#summary", offset=(d.lines[line].index(label) + 1 - region.x, line - region.y))

    async def scenario(d: Driver) -> None:
        all_files = d.app.files.listed
        await click_count(d, "1 with drift")
        assert d.app.files.listed == (OLD,)
        assert d.app.files.current == OLD
        assert f"1 of {len(all_files)}" in d.text
        # The selected file stays listed even if its status no longer matches.
        assert OLD in replace(d.app.files, status_filter=str(ReviewStatus.FINDINGS)).listed
        await click_count(d, "3 failed")
        assert OLD not in d.app.files.listed
        assert PROD in d.app.files.listed
        assert d.app.files.current in d.app.files.listed
        await click_count(d, "3 failed")
        assert d.app.files.listed == all_files
        await click_count(d, "1 with drift")
        await d.press("escape")
        assert d.app.files.listed == all_files

    drive(files_app(repository()), scenario)


def test_clicking_file_count_opens_filtered_review() -> None:
    async def scenario(d: Driver) -> None:
        region = d.screen.query_one("#file-detail").region
        line = next(y for y, text in enumerate(d.lines) if y > region.y and "disowned" in text)
        await d.click("#file-detail", offset=(d.lines[line].index("disowned") + 1 - region.x, line - region.y))
        assert d.shows(ReviewScreen)
        assert d.state.filter.verdicts == {Verdict.DISOWNED}

    drive(files_app(repository()), scenario)


async def check_lists_and_footer_are_clickable(d: Driver) -> None:
    await d.click(ProviderList, offset=(4, 3))
    assert d.provider.address == RELAY.address
    await d.click(HashTable, offset=(20, 2))
    assert d.row.hash == d.provider.rows[1].hash
    await d.click(HashTable, offset=(20, 2))
    assert d.shows(DetailScreen)
    await d.press("escape")
    await d.click("#keys", offset=(d.lines[-1].index("space"), 0))
    assert d.decision is Decision.DROP


async def check_double_click_opens_details(d: Driver) -> None:
    await d.click("#why", offset=(5, 2), times=2)
    assert d.shows(DetailScreen)


def test_review_screen_clicks() -> None:
    drive(
        app_of(every_verdict()),
        check_count_toggles_filter,
        check_unsaved_count_opens_diff,
        check_lists_and_footer_are_clickable,
        check_double_click_opens_details,
    )
