"""Process-wide garbage collector and import tuning.

A full collection scans every object, which slows commands and delays key presses in the TUI.
"""

from __future__ import annotations

import gc
import sys
from importlib.util import find_spec
from typing import Final

_SELDOM: Final = 100_000
"""Allocations between collections. Most commands finish after only a few."""
_SHORT: Final = 2_000
"""Keeps pauses to a few milliseconds. Collecting 100,000 objects takes about 100 ms."""
_MIDDLE: Final = 10
_OLD: Final = 1_000
"""Keeps full collections rare: one takes about 100 ms in a large review."""


def collect_rarely(*, on_screen: bool = False) -> None:
    """Freeze existing objects and collect less often.

    The data model has no cycles, so reference counting frees almost everything.
    """
    gc.freeze()
    gc.set_threshold(_SHORT if on_screen else _SELDOM, _MIDDLE, _OLD)


def collect_no_more() -> None:
    """Skip the collections at interpreter shutdown, which take about 10% of a short command's time."""
    gc.freeze()
    gc.disable()


def do_without_absent_modules() -> None:
    """Make optional imports fail immediately.

    httpcore searches `sys.path` for sniffio whenever it creates a lock, and httpx's own CLI takes longer to import than
    the rest of httpx.
    """
    absent = ["httpx._main"]
    if find_spec("sniffio") is None:
        absent.append("sniffio")
    for name in absent:
        sys.modules.setdefault(name, None)  # type: ignore[arg-type]  # None makes the import fail
