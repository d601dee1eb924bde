"""Hints from a real audit reach the TUI with their action."""

import os
from datetime import UTC, datetime
from pathlib import Path

from fakes.driver import Driver, drive

from lockwarden.cli.interactive.launch import LaunchOptions, build_app
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.sources.offline import QUERY_ONLINE_HINT
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.render.hints import render_hint_text


def test_offline_audit_shows_the_tui_hint(folder: Path) -> None:
    raw_options = RawOptions(source=("direct",), offline=True)
    options = parse_audit_options(raw_options, directory=folder, current=Platform("linux", "amd64"))
    runtime = Runtime(environ={"PATH": os.environ["PATH"]}, now=lambda: datetime.now(UTC), cache_dir=None)

    async def scenario(driver: Driver) -> None:
        await driver.settle()
        assert render_hint_text(QUERY_ONLINE_HINT).lower() in driver.detail.lower()
        assert QUERY_ONLINE_HINT.lower() not in driver.detail.lower()

    review = LaunchOptions(paths=(folder / ".terraform.lock.hcl",), options=options, runtime=runtime)
    drive(build_app(review), scenario, size=(200, 50))
