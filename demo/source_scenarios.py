"""Demo scenarios with incorrect, inconsistent or unavailable sources."""

from __future__ import annotations

from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.mirrors import Mirrored
from lockwarden.demo.packages import zipped
from lockwarden.demo.releases import HashesShape
from lockwarden.demo.scenario import (
    BUILT_AGAIN,
    FIVE,
    FOUR,
    OPENTOFU,
    OTHER,
    Story,
    all_are,
    contents,
    packages_of,
    published,
)
from lockwarden.demo.scenario import signed_hashes as signed
from lockwarden.demo.signers import Notary, Role
from lockwarden.demo.world import Response


def lying_registry(notary: Notary) -> Story:
    address, version = f"{OPENTOFU}/acme/compass", "5.1.0"
    packages = packages_of(address, version, FIVE, size=70_000)
    other = packages_of(address, version, FIVE, size=70_000, build="never released")["darwin_arm64"]
    wrong_h1 = other.h1
    release = published(
        notary,
        address,
        version,
        packages,
        signer=Role.RELEASES,
        offered=(Role.RELEASES,),
        days_ago=9,
        extra_hashes=HashesShape.PACKAGES,
        reported={"darwin_arm64": (packages["darwin_arm64"].zh, wrong_h1)},
    )
    genuine = (*signed(release), *contents(packages, *(name for name in FIVE if name != "darwin_arm64")))
    return Story(
        title="Registry reports a wrong h1",
        tells="The darwin_arm64 h1 does not match the signed package. `tofu init` records it without checking.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints=">= 5.0.0, < 6.0.0", hashes=(*genuine, wrong_h1)),
        verdicts=all_are("confirmed", genuine),
    )


def other_bytes(notary: Notary) -> Story:
    address, version = f"{OPENTOFU}/acme/ferry", "1.4.2"
    packages = packages_of(address, version, FOUR, size=110_000)
    mirror_package = packages_of(address, version, FOUR, size=110_000, build="by the mirror")["linux_amd64"]
    release = published(notary, address, version, packages, signer=Role.RELEASES, offered=(Role.RELEASES,), days_ago=48)
    locked = (*signed(release), *contents(packages, "linux_amd64"))
    return Story(
        title="Mirror package mismatch",
        tells="The mirror's linux_amd64 package contains different files from the signed original.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 1.4", hashes=locked),
        mirrored=Mirrored(address=address, version=version, packages=packages | {"linux_amd64": mirror_package}),
        verdicts=all_are("confirmed", locked) | all_are("offered", mirror_package.hashes),
    )


def repacked(notary: Notary) -> Story:
    address, version = f"{OPENTOFU}/acme/kiln", "2.2.0"
    packages = packages_of(address, version, FOUR, size=55_000)
    rezipped = zipped(packages["linux_amd64"].files, modified=BUILT_AGAIN)
    release = published(
        notary, address, version, packages, signer=Role.RELEASES, offered=(Role.RELEASES,), days_ago=100
    )
    genuine = (*signed(release), *contents(packages, "linux_amd64"))
    return Story(
        title="Repackaged by a mirror",
        tells="The mirror zipped the same files again. The h1 matches, but the publisher never signed the locked zh.",
        release=release,
        lock=LockEntry(address=address, version=version, hashes=(*genuine, rezipped.zh)),
        mirrored=Mirrored(address=address, version=version, packages=packages | {"linux_amd64": rezipped}),
        verdicts=all_are("confirmed", genuine) | {rezipped.zh: "disowned"},
    )


def withdrawn_platform(notary: Notary) -> Story:
    address, version = f"{OTHER}/acme/anvil", "4.0.0"
    packages = packages_of(address, version, FOUR, size=35_000)
    release = published(notary, address, version, packages, signer=Role.BUILDS, offered=(Role.BUILDS,), days_ago=20)
    gone = Response.of_status(404, text="not found\n")
    locked = (*signed(release), *contents(packages, "linux_amd64"))
    unverifiable = packages["darwin_arm64"].h1
    return Story(
        title="Withdrawn platform",
        tells="The registry no longer serves the darwin_arm64 package, so its h1 cannot be verified.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="4.0.0", hashes=(*locked, unverifiable)),
        answers={release.metadata_path("darwin_arm64"): gone, release.package_path("darwin_arm64"): gone},
        verdicts=all_are("confirmed", locked) | {unverifiable: "unchecked"},
    )


def no_answer(notary: Notary) -> Story:
    address, version = f"{OTHER}/acme/signal", "0.3.0"
    packages = packages_of(address, version, FOUR, size=65_000)
    release = published(notary, address, version, packages, signer=Role.BUILDS, offered=(Role.BUILDS,), days_ago=5)
    # Allow immediate retries to keep the demo fast.
    busy = Response.of_status(503, text="try again later\n", headers=(("Retry-After", "0"),))
    locked = (*signed(release), *contents(packages, "linux_amd64"))
    unverifiable = packages["darwin_arm64"].h1
    return Story(
        title="Failed download",
        tells="The server returns HTTP 503 for darwin_arm64, so that h1 remains unchecked.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 0.3.0", hashes=(*locked, unverifiable)),
        answers={release.package_path("darwin_arm64"): busy},
        verdicts=all_are("confirmed", locked) | {unverifiable: "unchecked"},
    )


STORIES = (lying_registry, other_bytes, repacked, withdrawn_platform, no_answer)
