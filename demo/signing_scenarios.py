"""Demo scenarios about signing keys."""

from __future__ import annotations

from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.mirrors import Mirrored
from lockwarden.demo.releases import HashesShape
from lockwarden.demo.scenario import (
    FIVE,
    FOUR,
    OPENTOFU,
    OTHER,
    WITHOUT_WINDOWS,
    Story,
    all_are,
    contents,
    packages_of,
    published,
)
from lockwarden.demo.scenario import signed_hashes as signed
from lockwarden.demo.signers import Notary, Role


def plain(notary: Notary) -> Story:
    address, version = f"{OPENTOFU}/acme/widget", "3.2.1"
    packages = packages_of(address, version, FIVE, size=180_000)
    release = published(
        notary,
        address,
        version,
        packages,
        signer=Role.RELEASES,
        offered=(Role.RELEASES,),
        days_ago=30,
        extra_hashes=HashesShape.PACKAGES,
    )
    locked = (*signed(release), *contents(packages, *FIVE))
    mirrored = Mirrored(address=address, version=version, packages=packages)
    return Story(
        title="Healthy release",
        tells="The release is signed and the origin registry confirms every locked hash.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 3.2", hashes=locked),
        mirrored=mirrored,
        in_folders=mirrored,
        verdicts=all_are("confirmed", locked),
    )


def two_keys(notary: Notary) -> Story:
    address, version = f"{OPENTOFU}/acme/relay", "1.8.0"
    packages = packages_of(address, version, FOUR, size=60_000)
    release = published(
        notary,
        address,
        version,
        packages,
        signer=Role.RELEASES,
        offered=(Role.RETIRED, Role.RELEASES),
        days_ago=12,
    )
    locked = (*signed(release), *contents(packages, "linux_amd64", "darwin_arm64"))
    mirrored = Mirrored(address=address, version=version, packages=packages)
    return Story(
        title="Rotated signing key",
        tells="The registry still lists an expired key, but the current key signed this release.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints=">= 1.6.0", hashes=locked),
        mirrored=mirrored,
        in_folders=mirrored,
        verdicts=all_are("confirmed", locked),
    )


def signing_subkey(notary: Notary) -> Story:
    address, version = f"{OTHER}/acme/beacon", "0.9.4"
    packages = packages_of(address, version, FIVE, size=90_000)
    release = published(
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
    return Story(
        title="Locked for Linux only",
        tells="A subkey signed this release. The signed hashes of the other platforms can be added.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 0.9.0", hashes=locked),
        verdicts=all_are("confirmed", locked)
        | all_are("new", missing)
        | all_are("offered", contents(packages, "windows_amd64")),
    )


def no_keys(notary: Notary) -> Story:
    address, version = f"{OPENTOFU}/acme/lantern", "2.0.0"
    packages = packages_of(address, version, WITHOUT_WINDOWS, size=45_000)
    release = published(notary, address, version, packages, signer=Role.UNPUBLISHED, offered=(), days_ago=200)
    locked = (*signed(release), *contents(packages, "linux_amd64"))
    return Story(
        title="Unsigned release",
        tells="The registry publishes no signing key, so these hashes rely on the registry alone.",
        release=release,
        lock=LockEntry(address=address, version=version, hashes=locked),
        verdicts=all_are("confirmed", locked),
    )


STORIES = (plain, two_keys, signing_subkey, no_keys)
