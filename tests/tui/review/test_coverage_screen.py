"""The coverage screen, which predicts whether `init` succeeds for each platform and source."""

from __future__ import annotations

from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import HEADER, block
from fakes.lock_files import World as LockWorld
from fakes.releases import MIRROR, audit, mirror, origin, release

from lockwarden.tui.review.coverage_screen import CoverageScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.help import HelpScreen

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


def test_coverage_lists_selected_provider_first_with_hints() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("h", "j")
        first = d.provider.address.short
        await d.press("c")
        assert d.shows(CoverageScreen)
        assert "Would `init` succeed?" in d.lines[0]
        text = d.text
        assert "2 providers: ✗ 1 would fail to install" in text
        names = ["acme/disk 1.0.0", "acme/zeta 2.0.0"]
        assert min(names, key=text.index).startswith(first)
        await d.press("j" if first.endswith("zeta") else "k")
        assert "acme/disk 1.0.0 on linux_amd64" in d.text
        assert "✓ origin: accepted" in d.prose
        assert f"✗ {MIRROR.id}: rejected" in d.prose
        await d.press("l")
        assert "acme/disk 1.0.0 on darwin_arm64" in d.text
        assert "✗ origin: rejected" in d.prose
        await d.press("question_mark")
        assert d.shows(HelpScreen)
        await d.press("escape", "c")
        assert d.shows(ReviewScreen)

    drive(app_of(WORLD), scenario, size=(120, 50))


def test_coverage_updates_during_audit() -> None:
    prepared = PreparedAudit(WORLD.audits, held=True, held_after=1)

    async def scenario(d: Driver) -> None:
        await d.until_held(prepared)
        await d.press("c")
        await d.until_shown("… 1 not audited yet")
        await d.press("end")
        await d.until_shown("… not audited yet")
        prepared.gate.set()
        await d.settle()
        await d.until(lambda: "not audited yet" not in d.text)
        await d.press("j", "j", "k", "escape")
        assert d.shows(ReviewScreen)

    drive(app_of(WORLD, audit=prepared), scenario, size=(80, 24), settled=False)
