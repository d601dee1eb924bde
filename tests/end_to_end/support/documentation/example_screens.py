"""Let an example in the documentation show the TUI's screen."""

import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Final
from unittest.mock import patch

from fakes.driver import Driver, drive

from lockwarden.cli.interactive.launch import LaunchOptions, build_app

_SIZE: Final = (120, 30)


@contextmanager
def show_screen(keys: Sequence[str]) -> Iterator[None]:
    """Make `lockwarden` open the TUI without a terminal, press the keys, print the screen and quit."""
    lines: list[str] = []

    async def press_keys(driver: Driver) -> None:
        for key in keys:
            await driver.press(key)
            await driver.settle()
        lines.extend(driver.lines)

    def run_app(options: LaunchOptions) -> int:
        drive(build_app(options), press_keys, size=_SIZE)
        # A page need not reproduce the padding of the columns.
        sys.stdout.writelines(f"{' '.join(line.split())}\n" for line in lines)
        return 0

    with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
        yield
