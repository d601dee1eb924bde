"""Snapshots of a change to several roots: each tab, the list by root, and the diff before writing."""

from collections.abc import Awaitable, Callable

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver
from fakes.lock_files import PLANTED
from fakes.many_files import PerPathStore, files_app, join_entries, repository
from fakes.releases import audit, origin, release
from fakes.repositories import AMD, ARM, AUDITS, NEW_KEY, OLD, OLDEST, OTHERS, WIDGET, entry, lock_path
from textual.pilot import Pilot

from lockwarden.tui.app import LockwardenApp

Compare = Callable[..., bool]
WIDE = [(120, 40), (80, 24)]
SMALL = [(120, 40), (80, 24)]
IDS = ["120x40", "80x24"]
GAUGE, RELAY = OTHERS
RELAY_UP = release(str(RELAY.address), "3.1.0", platforms=(AMD, ARM), signing=NEW_KEY)


def upgrade_app() -> LockwardenApp:
    """Review an upgrade with a planted hash, a lost platform and a new signing key."""
    changes = {
        "envs/dev": (entry(OLD), entry(WIDGET, PLANTED)),
        "envs/prod": (entry(OLDEST), entry(WIDGET)),
        "envs/stage": (entry(OLD), entry(WIDGET, h1=[AMD])),
        "envs/test": (entry(OLD), entry(WIDGET)),
        "network": (entry(RELAY), entry(RELAY_UP)),
        "tools": (entry(GAUGE), entry(GAUGE)),
    }
    before = {lock_path(root): join_entries(old) for root, (old, _) in changes.items()}
    after = {lock_path(root): join_entries(new) for root, (_, new) in changes.items()}
    audits = (*AUDITS, audit(RELAY_UP, origin(RELAY_UP, downloaded=[AMD, ARM])))
    return files_app(after, audit=PreparedAudit(audits, earlier=AUDITS), keeper=PerPathStore(before), base="main")


def press_keys(app: LockwardenApp, *keys: str) -> Callable[[Pilot[int]], Awaitable[None]]:
    """Wait for the audit, then press keys."""

    async def before(pilot: Pilot[int]) -> None:
        driver = Driver(app, pilot)
        await driver.settle()
        await driver.press(*keys)
        await driver.settle()

    return before


@pytest.mark.parametrize("size", [(120, 40), (80, 24)], ids=IDS)
def test_hashes_tab(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = upgrade_app()
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app))


@pytest.mark.parametrize("size", SMALL, ids=IDS)
@pytest.mark.parametrize("keys", ["d", "jjjK", "jc"], ids=["diff", "key", "platforms"])
def test_other_tabs(snap_compare: Compare, keys: str, size: tuple[int, int]) -> None:
    app = upgrade_app()
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, *keys))


@pytest.mark.parametrize("size", WIDE, ids=IDS)
def test_list_by_root(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = files_app(repository())
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "L"))


@pytest.mark.parametrize("size", SMALL, ids=IDS)
def test_combined_diff(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = files_app(repository())
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "n", "space", "w"))
