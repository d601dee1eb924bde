"""Mouse interaction."""

from fakes.driver import Driver, app_of, drive
from fakes.lock_files import EDGE, every_verdict
from fakes.many_files import STAGE, files_app, repository

from lockwarden.core.review.model.decisions import Decision
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.state.review_state import Pane, Tab


async def click_text(d: Driver, text: str) -> None:
    y, line = next((y, line) for y, line in enumerate(d.lines) if text in line)
    await d.click(offset=(line.index(text) + 1, y))


async def check_list_table_and_footer_are_clickable(d: Driver) -> None:
    await click_text(d, "corp/edge  ")
    assert d.provider.address == EDGE.address
    good = d.visible_hashes[3].hash
    await click_text(d, good.text[:7])
    assert d.row.hash == good
    assert d.state.is_hash_focused
    await click_text(d, good.text[:7])
    assert d.shows(DetailScreen)
    await d.press("escape")
    await d.click("#keys", offset=(d.lines[-1].index("space"), 0))
    assert d.decision is Decision.DROP


async def check_second_line_selects_its_row(d: Driver) -> None:
    await click_text(d, "more findings")
    assert d.provider.address == EDGE.address


async def check_tabs_are_clickable(d: Driver) -> None:
    for tab in (Tab.DIFF, Tab.KEY, Tab.PLATFORMS, Tab.HASHES):
        await click_text(d, f" {tab}")
        assert d.shows_tab(tab)
        assert f" {tab}]" in d.detail
        assert d.state.pane is Pane.DETAIL


def test_review_screen_clicks() -> None:
    drive(
        app_of(every_verdict()),
        check_list_table_and_footer_are_clickable,
        check_second_line_selects_its_row,
        check_tabs_are_clickable,
    )


def test_click_selects_a_root_and_a_second_click_unfolds_it() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("L")
        await click_text(d, "✗ infra/stage")
        assert d.app.files.current == STAGE
        assert not d.state.options.expanded
        await click_text(d, "✗ infra/stage")
        assert d.state.options.expanded == {STAGE}

    drive(files_app(repository()), scenario)
