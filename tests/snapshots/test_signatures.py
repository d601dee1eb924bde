"""Snapshots of non-GPG signers and the hashes they sign. Inspect a changed snapshot before accepting it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from fakes.audit_runner import app_of
from fakes.driver import Driver
from fakes.oci_mirrors import OCI
from fakes.signed_indexes import signed_index, store_with_key_policy
from textual.pilot import Pilot

from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.tui.app import LockwardenApp

Compare = Callable[..., bool]


def make_signed_app() -> LockwardenApp:
    return app_of(
        signed_index(), sources=(SourceSpec(kind=OCI.kind, location=OCI.location),), keeper=store_with_key_policy()
    )


def press_keys(tui: LockwardenApp, *keys: str) -> Callable[[Pilot[int]], Awaitable[None]]:
    """Wait for the audit, then press keys."""

    async def before(pilot: Pilot[int]) -> None:
        driver = Driver(tui, pilot)
        await driver.settle()
        await driver.press(*keys)
        await driver.settle()

    return before


@pytest.mark.parametrize(
    ("keys", "size"),
    [
        (("K",), (120, 40)),
        (("K", "j", "j"), (80, 24)),
        pytest.param(("K",), (80, 24), marks=pytest.mark.thorough),
        pytest.param(("K", "j", "j"), (120, 40), marks=pytest.mark.thorough),
    ],
    ids=["key-120x40", "identity-80x24", "key-80x24", "identity-120x40"],
)
def test_signers(snap_compare: Compare, size: tuple[int, int], keys: tuple[str, ...]) -> None:
    tui = make_signed_app()
    assert snap_compare(tui, terminal_size=size, run_before=press_keys(tui, *keys))


def test_signed_hashes(snap_compare: Compare) -> None:
    tui = make_signed_app()
    assert snap_compare(tui, terminal_size=(120, 40), run_before=press_keys(tui))
