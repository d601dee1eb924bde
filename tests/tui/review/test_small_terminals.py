"""The list and the Key tab use the few lines of a small terminal well."""

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, drive
from fakes.lock_files import HOST
from fakes.many_files import PerPathStore, files_app, join_entries
from fakes.mirrored_roots import BOTH, beside_origin
from fakes.releases import release
from fakes.repositories import AUDITS, ROTATED, WIDGET, entry, lock_path, pin
from fakes.store import MemoryStore

from lockwarden.tui.keys.tab import KeyList, KeyTab

HEADING = "Other keys for acme/widget"
LONG_NAMES = ("datadog/datadog", "mongodb/mongodbatlas", "pagerduty/pagerduty")


@pytest.mark.parametrize(
    ("names", "count"),
    # Beside the longest name, a count of three digits has no room for its gap, and wraps.
    [(LONG_NAMES, 2), (LONG_NAMES, 12), (LONG_NAMES[::2], 120), (("a/b", "a/c", "a/d", "datadog/datadog"), 2)],
)
def test_upgrade_costs_the_other_releases_no_line(names, count) -> None:
    others = [release(f"{HOST}/{name}", "3.15.3", platforms=BOTH) for name in names]
    old, new = (release(f"{HOST}/cloudflare/cloudflare", version, platforms=BOTH) for version in ("4.49.1", "4.52.0"))
    paths = [lock_path(f"r{number}") for number in range(count)]
    before, after = (dict.fromkeys(paths, join_entries(*map(entry, (item, *others)))) for item in (old, new))
    audits = tuple(map(beside_origin, (old, new, *others)))

    async def scenario(d: Driver) -> None:
        if "other releases" in d.text:
            await d.press("v")
        rows = [" ".join(line.split("││")[0].split()) for line in d.lines]
        for name in names:
            assert any(f"{name} 3.15.3 {count} roots" in row for row in rows), d.text

    app = files_app(after, audit=PreparedAudit(audits, earlier=audits), keeper=PerPathStore(before), base="main")
    drive(app, scenario, size=(120, 30))


def test_key_tab_shows_a_heading_and_unpin_only_where_they_apply() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("K")
        keys, tab = d.screen.query_one(KeyList), d.screen.query_one(KeyTab)
        assert "unpin" not in tab.list_actions()
        assert f"Selected key {ROTATED.key.key_id}" in d.text
        for height in (3, 2):
            keys.limit_height(height)
            await d.until(lambda height=height: keys.size.height == height)
            assert (HEADING in d.text) is (height == 3)
        await d.press("j")
        await d.until_shown(HEADING)
        assert f"Selected key {WIDGET.key.key_id}" in d.text
        assert "unpin" in tab.list_actions()

    files = {lock_path("a"): join_entries(entry(ROTATED)), lock_path("b"): join_entries(entry(WIDGET))}
    store = MemoryStore(policy=pin(WIDGET.key.fingerprint))
    drive(files_app(files, audit=PreparedAudit(AUDITS), keeper=store), scenario, size=(80, 24))
