"""The focus on the sources screen, and the review's cursor after the sources have changed."""

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, drive
from fakes.lock_files import PLANTED
from fakes.many_files import files_app, join_entries, line_with
from fakes.mirrored_roots import beside_origin, build_mirrored_app, serve
from fakes.repositories import ARM, OTHERS, WIDGET, entry, lock_path

from lockwarden.core.authentication.evidence.events import ProviderAudited
from lockwarden.tui.sources.widgets import SourceList
from lockwarden.tui.state.files import apply_events
from lockwarden.tui.terminal.theme import ANSI_DARK, DARK

GAUGE, RELAY = OTHERS
HONEST = tuple(beside_origin(item, serve(item)) for item in (GAUGE, RELAY, WIDGET))
SWAPPED = (*HONEST[:2], beside_origin(WIDGET, serve(WIDGET, rebuilt=[ARM])))
FILES = {
    lock_path("a"): join_entries(entry(GAUGE, PLANTED), entry(RELAY)),
    lock_path("b"): join_entries(entry(WIDGET)),
}


@pytest.mark.parametrize(
    ("results", "meanwhile", "expected"),
    [(SWAPPED, "", WIDGET), (SWAPPED, "s", WIDGET), (SWAPPED, "l", RELAY), (HONEST, "", RELAY)],
    ids=["new error", "watching the sources", "user has moved on", "only an old error"],
)
def test_cursor_goes_to_an_error_that_new_sources_reveal(results, meanwhile, expected) -> None:
    audit = PreparedAudit(HONEST)

    async def scenario(d: Driver) -> None:
        await d.select(RELAY.address)
        audit.audits, audit.held = results, True
        await d.press("s", "i")
        await d.fill("https://other.example.test/")
        await d.press("enter", "r")
        await d.until_held(audit)
        await d.press(*meanwhile)
        if meanwhile == "s":
            assert "3 still running" in d.text
            assert "✓" not in d.text
        audit.gate.set()
        await d.settle()
        if meanwhile == "s":
            assert "✗" in line_with(d, "mirror.example.test")
            assert d.state.provider == RELAY.address
            await d.press("escape")
        assert d.state.provider == expected.address
        assert len(audit.runs) == 2

    drive(files_app(FILES, audit=audit, missing=(lock_path("c"),)), scenario)


@pytest.mark.parametrize("theme", [DARK.name, ANSI_DARK.name])
def test_only_the_focused_row_looks_selected(theme) -> None:
    def looks_alike(d: Driver, first: str, second: str) -> bool:
        return d.styles(first)[0].clear_meta_and_links() == d.styles(second)[0].clear_meta_and_links()

    async def scenario(d: Driver) -> None:
        await d.press("s")
        assert not looks_alike(d, "direct", "mirror.example.test")
        assert looks_alike(d, "plus any platforms", "every platform")
        await d.press("tab", "tab")
        assert looks_alike(d, "direct", "mirror.example.test")
        assert not looks_alike(d, "plus any platforms", "every platform")
        assert "▸" not in d.text

    app = files_app(FILES, audit=PreparedAudit(HONEST))
    app.theme = theme
    drive(app, scenario)


def test_counts_follow_a_running_audit() -> None:
    audit = PreparedAudit(SWAPPED, held=True)

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        await d.press("s")
        d.app.show(apply_events(d.app.files, d.review.settings, [ProviderAudited(audit=SWAPPED[-1])]))
        await d.until_shown("2 still running", "✗ mirror.example.test", "… direct")

    drive(files_app(FILES, audit=audit), scenario, settled=False)


def test_long_list_scrolls_and_starts_at_the_worst_release() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("s", "tab", "tab", "end")
        await d.until_shown("✓ zscaler/zpa")
        await d.press("shift+tab", "shift+tab", "j")
        await d.until_shown("✗ zscaler/zpa")
        await d.press("x")
        assert [row.ref.id for row in d.screen.query_one(SourceList).rows] == ["direct"]

    drive(build_mirrored_app(), scenario, size=(80, 24))
