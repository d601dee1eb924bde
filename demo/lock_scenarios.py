"""Demo scenarios with locked hashes that the origin registry does not publish."""

from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.scenario import (
    BUILT_AGAIN,
    FOUR_PLATFORMS,
    OPENTOFU,
    OTHER,
    WITHOUT_WINDOWS,
    DemoScenario,
    build_demo_packages,
    expect_verdict,
    get_h1_hashes,
    publish_release,
)
from lockwarden.demo.scenario import signed_hashes as signed
from lockwarden.demo.signers import Notary, Role


def build_rerelease(notary: Notary) -> DemoScenario:
    address, version = f"{OTHER}/acme/ledger", "1.0.3"
    before = build_demo_packages(address, version, WITHOUT_WINDOWS, size=40_000, build="first")
    packages = build_demo_packages(address, version, WITHOUT_WINDOWS, size=40_000, build="second", modified=BUILT_AGAIN)
    first = publish_release(notary, address, version, before, signer=Role.BUILDS, offered=(), days_ago=90)
    release = publish_release(
        notary, address, version, packages, signer=Role.BUILDS, offered=(Role.BUILDS,), days_ago=3
    )
    old = [text for text in signed(first) if text not in signed(release)]
    unchanged = [text for text in signed(first) if text in signed(release)]
    fresh = [text for text in signed(release) if text not in signed(first)]
    content = get_h1_hashes(before, "linux_amd64")
    return DemoScenario(
        title="Republished version",
        description="The publisher replaced and re-signed the packages after this version was locked.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 1.0", hashes=(*signed(first), *content)),
        verdicts=expect_verdict("disowned", old)
        | expect_verdict("confirmed", unchanged)
        | expect_verdict("new", fresh)
        | expect_verdict("unexplained", content),
    )


def build_planted_hashes(notary: Notary) -> DemoScenario:
    address, version = f"{OPENTOFU}/acme/gauge", "0.3.7"
    packages = build_demo_packages(address, version, FOUR_PLATFORMS, size=50_000)
    hostile = build_demo_packages(address, version, FOUR_PLATFORMS, size=50_000, build="by nobody")["linux_amd64"]
    release = publish_release(
        notary, address, version, packages, signer=Role.RELEASES, offered=(Role.RELEASES,), days_ago=60
    )
    genuine = (*signed(release), *get_h1_hashes(packages, "linux_amd64", "windows_amd64"))
    return DemoScenario(
        title="Two planted hashes",
        description="Someone added the hashes of a package that the publisher never released. `init` would accept it.",
        release=release,
        lock=LockEntry(address=address, version=version, hashes=(*genuine, *hostile.hashes)),
        verdicts=expect_verdict("confirmed", genuine) | {hostile.zh: "disowned", hostile.h1: "unexplained"},
    )


SCENARIOS = (build_rerelease, build_planted_hashes)
