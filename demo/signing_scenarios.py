"""Demo scenarios about signing keys."""

from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.mirrors import MirroredRelease
from lockwarden.demo.releases import HashesShape, Release
from lockwarden.demo.scenario import (
    FIVE_PLATFORMS,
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


def build_healthy_release(notary: Notary) -> DemoScenario:
    address, version = f"{OPENTOFU}/acme/widget", "3.2.1"
    packages = build_demo_packages(address, version, FIVE_PLATFORMS, size=180_000)
    release = publish_release(
        notary,
        address,
        version,
        packages,
        signer=Role.RELEASES,
        offered=(Role.RELEASES,),
        days_ago=30,
        extra_hashes=HashesShape.PACKAGES,
    )
    locked = (*signed(release), *get_h1_hashes(packages, *FIVE_PLATFORMS))
    mirrored = MirroredRelease(address=address, version=version, packages=packages)
    return DemoScenario(
        title="Healthy release",
        description="The release is signed and the origin registry confirms every locked hash.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 3.2", hashes=locked),
        previous=publish_release(
            notary,
            address,
            "3.2.0",
            build_demo_packages(address, "3.2.0", WITHOUT_WINDOWS, size=9_000),
            signer=Role.RELEASES,
            offered=(Role.RELEASES,),
            days_ago=90,
            extra_hashes=HashesShape.PACKAGES,
        ),
        mirrored=mirrored,
        on_disk=mirrored,
        verdicts=expect_verdict("confirmed", locked),
    )


def build_rotated_key(notary: Notary) -> DemoScenario:
    address, version = f"{OPENTOFU}/acme/relay", "1.8.0"
    packages = build_demo_packages(address, version, FOUR_PLATFORMS, size=60_000)
    release = publish_release(
        notary, address, version, packages, signer=Role.RELEASES, offered=(Role.RETIRED, Role.RELEASES), days_ago=12
    )
    locked = (*signed(release), *get_h1_hashes(packages, "linux_amd64", "darwin_arm64"))
    mirrored = MirroredRelease(address=address, version=version, packages=packages)
    return DemoScenario(
        title="Rotated signing key",
        description="The registry still lists an expired key, but the current key signed this release.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints=">= 1.6.0", hashes=locked),
        previous=publish_release(
            notary,
            address,
            "1.7.2",
            build_demo_packages(address, "1.7.2", FIVE_PLATFORMS, size=9_000),
            signer=Role.RETIRED,
            offered=(Role.RETIRED,),
            days_ago=200,
            extra_hashes=HashesShape.PACKAGES,
        ),
        mirrored=mirrored,
        on_disk=mirrored,
        verdicts=expect_verdict("confirmed", locked),
    )


def build_signing_subkey(notary: Notary) -> DemoScenario:
    address, version = f"{OTHER}/acme/beacon", "0.9.4"
    packages = build_demo_packages(address, version, FIVE_PLATFORMS, size=90_000)
    release = publish_release(
        notary,
        address,
        version,
        packages,
        signer=Role.OFFLINE,
        offered=(Role.OFFLINE,),
        days_ago=75,
        extra_hashes=HashesShape.PACKAGES,
    )
    locked = (packages["linux_amd64"].zh, packages["linux_arm64"].zh, packages["linux_amd64"].h1)
    missing = [text for text in signed(release) if text not in locked]
    return DemoScenario(
        title="Locked for Linux only",
        description="The lock file covers only Linux. `lockwarden lock` can add signed hashes for other platforms.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 0.9.0", hashes=locked),
        verdicts=expect_verdict("confirmed", locked)
        | expect_verdict("new", missing)
        | expect_verdict("offered", get_h1_hashes(packages, "windows_amd64")),
    )


def build_unsigned_release(notary: Notary) -> DemoScenario:
    address, version = f"{OPENTOFU}/acme/lantern", "2.0.0"
    packages = build_demo_packages(address, version, WITHOUT_WINDOWS, size=45_000)
    release = publish_release(notary, address, version, packages, signer=Role.UNPUBLISHED, offered=(), days_ago=200)
    locked = (*signed(release), *get_h1_hashes(packages, "linux_amd64"))
    return DemoScenario(
        title="Unsigned release",
        description="The registry publishes no signing key, so the hashes match the registry but have no verified "
        "signature.",
        release=release,
        lock=LockEntry(address=address, version=version, hashes=locked),
        verdicts=expect_verdict("confirmed", locked),
    )


SCENARIOS = (build_healthy_release, build_rotated_key, build_signing_subkey, build_unsigned_release)


def build_too_new_release(notary: Notary) -> DemoScenario:
    """Build the scenario that needs the demo's policy."""
    address = f"{OPENTOFU}/acme/beacon"

    def publish(version: str, days_ago: int) -> Release:
        packages = build_demo_packages(address, version, FIVE_PLATFORMS, size=9_000)
        keys = (Role.RELEASES,)
        return publish_release(notary, address, version, packages, signer=keys[0], offered=keys, days_ago=days_ago)

    release = publish("2.1.0", days_ago=2)
    locked = (*signed(release), *get_h1_hashes(release.packages, *FIVE_PLATFORMS))
    return DemoScenario(
        title="Release too new",
        description="Every hash is confirmed, but the policy lets new releases wait seven days.",
        release=release,
        lock=LockEntry(address=address, version=release.version, constraints="~> 2.0", hashes=locked),
        previous=publish("2.0.0", days_ago=40),
        mirrored=MirroredRelease(address=address, version=release.version, packages=release.packages),
        verdicts=expect_verdict("confirmed", locked),
        policy=f'require {{\n  providers    = ["{address}"]\n  min_age_days = 7\n}}\n',
    )
