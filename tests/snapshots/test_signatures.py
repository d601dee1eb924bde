"""Snapshots of non-GPG signers and the hashes they sign. Inspect a changed snapshot before accepting it."""

from collections.abc import Awaitable, Callable

import pytest
from fakes.audit_runner import app_of
from fakes.driver import Driver
from fakes.lock_files import HEADER, World, block, signed
from fakes.oci_mirrors import OCI
from fakes.releases import audit, key, origin, release
from fakes.signed_indexes import signed_index, store_with_key_policy
from fakes.store import MemoryStore
from textual.pilot import Pilot

from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.keys.official import HASHICORP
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
        (("K",), (80, 24)),
        (("K", "j", "j"), (120, 40)),
    ],
    ids=["key-120x40", "identity-80x24", "key-80x24", "identity-120x40"],
)
def test_signers(snap_compare: Compare, size: tuple[int, int], keys: tuple[str, ...]) -> None:
    tui = make_signed_app()
    assert snap_compare(tui, terminal_size=size, run_before=press_keys(tui, *keys))


def test_signed_hashes(snap_compare: Compare) -> None:
    tui = make_signed_app()
    assert snap_compare(tui, terminal_size=(120, 40), run_before=press_keys(tui))


def test_official_pinned_and_registry_keys(snap_compare: Compare) -> None:
    pinned = key("A1" * 20, "Acme Releases <releases@acme.example>")
    signers = {
        "hashicorp/aws": key(HASHICORP.fingerprint, "HashiCorp Security"),
        "hashicorp/random": key("D4" * 20, "HashiCorp Security"),
        "acme/widget": pinned,
        "corp/edge": key("B2" * 20, "Corp Builds <builds@corp.example>"),
    }
    releases = [release(f"registry.terraform.io/{name}", "1.0.0", signing=signer) for name, signer in signers.items()]
    text = "".join(block(str(item.address), "1.0.0", signed(item)) for item in releases)
    audits = tuple(audit(item, origin(item, downloaded=["linux_amd64"])) for item in releases)
    policy = f'signing_key "{pinned.fingerprint}" {{ providers = ["registry.terraform.io/acme/*"] }}\n'
    world = World((HEADER.replace("tofu", "terraform") + text).encode(), audits)
    app = app_of(world, keeper=MemoryStore(policy=policy.encode()))
    assert snap_compare(app, terminal_size=(120, 30), run_before=press_keys(app, "K"))
