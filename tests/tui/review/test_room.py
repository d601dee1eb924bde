"""What the review screen keeps in view on a small and on a large terminal."""

import re

from fakes.driver import Driver, drive
from fakes.pull_request import GAUGE, change_app


def test_hashes_keys_and_diff_get_their_room() -> None:
    async def scenario(d: Driver) -> None:
        for address in d.listed:
            await d.select(address)
            if d.view.provider is not None:
                rows = re.findall(r"^│ \[.\] . (?:h1|zh):", d.text, re.MULTILINE)
                assert len(rows) >= min(6, len(d.visible_hashes)), d.text

        await d.select(GAUGE.address)
        before = d.lines
        await d.press("w")
        assert d.message
        assert (d.lines[:-2], d.lines[-1]) == (before[:-2], before[-1])
        await d.press("h")
        assert d.lines == before

        await d.pilot.resize_terminal(140, 40)
        await d.until_shown("Diff since")
        assert re.search("[0-9A-F]{16} via zh", d.text)
        assert d.lines[-1].index("Re-run") < d.lines[-1].index("Deny")

    drive(change_app(), scenario, size=(80, 24))
