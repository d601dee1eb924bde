"""Fixtures for TUI snapshots. Only one Python version may update them, to keep them stable."""

import sys
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from fakes.lazy_rendering import render_on_demand, share_styles

from lockwarden.tui.app import LockwardenApp

SNAPSHOT_PYTHON = (3, 14)


@pytest.fixture(autouse=True)
def require_snapshot_python(pytestconfig: pytest.Config) -> None:
    """Reject `--snapshot-update` on any other Python version."""
    if pytestconfig.getoption("--snapshot-update") and sys.version_info[:2] != SNAPSHOT_PYTHON:
        pytest.fail(f"snapshots are updated with Python {SNAPSHOT_PYTHON[0]}.{SNAPSHOT_PYTHON[1]} only")


@pytest.fixture
def snap_compare(snap_compare: Callable[..., bool]) -> Iterator[Callable[..., bool]]:
    """Compare the app with its snapshot, rendering only the final frame."""

    def compare(app: LockwardenApp, **options: Any) -> bool:
        share_styles(app)
        return snap_compare(app, **options)

    with render_on_demand():
        yield compare
