"""The Platforms tab, which predicts whether `init` succeeds for each platform and source."""

from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import HEADER, block
from fakes.lock_files import World as LockWorld
from fakes.releases import MIRROR, audit, mirror, origin, release

from lockwarden.tui.state.review_state import Tab

AMD, ARM = "linux_amd64", "darwin_arm64"
DISK = release("registry.opentofu.org/acme/disk", "1.0.0", platforms=(AMD, ARM))
ONLY_ZH = release("registry.opentofu.org/acme/zeta", "2.0.0", platforms=(AMD,))
WORLD = LockWorld(
    (
        HEADER
        + block(str(DISK.address), "1.0.0", [DISK.zh(AMD), DISK.h1(AMD)])
        + block(str(ONLY_ZH.address), "2.0.0", [ONLY_ZH.zh(AMD)])
    ).encode(),
    (
        audit(DISK, origin(DISK, downloaded=[AMD, ARM]), mirror(DISK, AMD, build=" again")),
        audit(ONLY_ZH, origin(ONLY_ZH, downloaded=[AMD])),
    ),
)


def test_tab_follows_the_audit_and_the_selected_row() -> None:
    prepared = PreparedAudit(WORLD.audits, held=True, held_after=1)

    async def scenario(d: Driver) -> None:
        await d.until_held(prepared)
        await d.select(ONLY_ZH.address)
        await d.press("c")
        assert d.shows_tab(Tab.PLATFORMS)
        assert "✓" not in d.detail
        prepared.gate.set()
        await d.settle()
        assert "h1 hash is missing" in d.detail
        await d.press("h", "g")
        assert d.provider.address == DISK.address
        assert d.shows_tab(Tab.PLATFORMS)
        assert f"✗ {AMD} h1 and zh `init` would fail" in d.detail
        assert f"{MIRROR.id}: " in d.detail
        assert f"✗ {ARM}" in d.detail
        await d.press("c", "c")
        assert d.shows_tab(Tab.HASHES)

    drive(app_of(WORLD, audit=prepared), scenario, size=(120, 50), settled=False)
