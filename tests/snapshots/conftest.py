"""Fixtures for TUI snapshots. Only one Python version may update them, to keep them stable."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from fakes.unseen_pictures import quick, share_styles

from lockwarden.tui.app import LockwardenApp

OWNER = (3, 11)


@pytest.fixture(autouse=True)
def one_owner(pytestconfig: pytest.Config) -> None:
    """Reject `--snapshot-update` on any other Python version."""
    if pytestconfig.getoption("--snapshot-update") and sys.version_info[:2] != OWNER:
        pytest.fail(f"snapshots are updated with Python {OWNER[0]}.{OWNER[1]} only")


@pytest.fixture
def snap_compare(snap_compare: Callable[..., bool]) -> Iterator[Callable[..., bool]]:
    """Compare the app with its snapshot, rendering only the final frame."""

    def compare(app: LockwardenApp, **options: Any) -> bool:
        share_styles(app)
        return snap_compare(app, **options)

    with quick():
        yield compare
