"""Hints from a real audit reach the TUI with their action."""

from __future__ import annotations

import os
from datetime import UTC, datetime
from pathlib import Path

from fakes.driving import Driver, drive

from lockwarden.cli.interactive.launch import ReviewOnScreen, app_for
from lockwarden.core.audit.options import GivenOptions, read_options
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.sources.offline import ASK
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.render.hints import on_screen


def test_offline_audit_shows_the_tui_hint(folder: Path) -> None:
    given = GivenOptions(source=("direct",), offline=True)
    options = read_options(given, directory=folder, current=Platform("linux", "amd64"))
    runtime = Runtime(environ={"PATH": os.environ["PATH"]}, now=lambda: datetime.now(UTC), cache_folder=None)

    async def scenario(driver: Driver) -> None:
        await driver.settle()
        await driver.until_shown(on_screen(ASK))
        assert ASK not in "\n".join(driver.lines)

    review = ReviewOnScreen(paths=(folder / ".terraform.lock.hcl",), options=options, runtime=runtime)
    drive(app_for(review), scenario, size=(200, 50))
