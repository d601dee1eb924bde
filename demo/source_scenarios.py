"""Demo scenarios with incorrect, inconsistent or unavailable sources."""

from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.mirrors import MirroredRelease
from lockwarden.demo.packages import zip_package
from lockwarden.demo.releases import HashesShape
from lockwarden.demo.scenario import (
    BUILT_AGAIN,
    FIVE_PLATFORMS,
    FOUR_PLATFORMS,
    OPENTOFU,
    OTHER,
    DemoScenario,
    build_demo_packages,
    expect_verdict,
    get_h1_hashes,
    publish_release,
)
from lockwarden.demo.scenario import signed_hashes as signed
from lockwarden.demo.signers import Notary, Role
from lockwarden.demo.world import Response


def build_wrong_h1(notary: Notary) -> DemoScenario:
    address, version = f"{OPENTOFU}/acme/compass", "5.1.0"
    packages = build_demo_packages(address, version, FIVE_PLATFORMS, size=70_000)
    other = build_demo_packages(address, version, FIVE_PLATFORMS, size=70_000, build="never released")["darwin_arm64"]
    wrong_h1 = other.h1
    release = publish_release(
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
    genuine = (*signed(release), *get_h1_hashes(packages, *(name for name in FIVE_PLATFORMS if name != "darwin_arm64")))
    return DemoScenario(
        title="Registry reports a wrong h1 hash",
        description="The h1 hash for darwin_arm64 does not match the signed package. `tofu init` records it without "
        "checking.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints=">= 5.0.0, < 6.0.0", hashes=(*genuine, wrong_h1)),
        verdicts=expect_verdict("confirmed", genuine),
    )


def build_mirror_mismatch(notary: Notary) -> DemoScenario:
    address, version = f"{OPENTOFU}/acme/ferry", "1.4.2"
    packages = build_demo_packages(address, version, FOUR_PLATFORMS, size=110_000)
    mirror_package = build_demo_packages(address, version, FOUR_PLATFORMS, size=110_000, build="by the mirror")[
        "linux_amd64"
    ]
    release = publish_release(
        notary, address, version, packages, signer=Role.RELEASES, offered=(Role.RELEASES,), days_ago=48
    )
    locked = (*signed(release), *get_h1_hashes(packages, "linux_amd64"))
    return DemoScenario(
        title="Mirror package mismatch",
        description="The mirror's linux_amd64 package contains different files from the signed original.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 1.4", hashes=locked),
        mirrored=MirroredRelease(address=address, version=version, packages=packages | {"linux_amd64": mirror_package}),
        verdicts=expect_verdict("confirmed", locked) | expect_verdict("offered", mirror_package.hashes),
    )


def build_repacked_archive(notary: Notary) -> DemoScenario:
    address, version = f"{OPENTOFU}/acme/kiln", "2.2.0"
    packages = build_demo_packages(address, version, FOUR_PLATFORMS, size=55_000)
    rezipped = zip_package(packages["linux_amd64"].files, modified=BUILT_AGAIN)
    release = publish_release(
        notary, address, version, packages, signer=Role.RELEASES, offered=(Role.RELEASES,), days_ago=100
    )
    genuine = (*signed(release), *get_h1_hashes(packages, "linux_amd64"))
    return DemoScenario(
        title="Repackaged by a mirror",
        description="The mirror re-zipped the files. Their h1 hash still matches, but the locked zh hash was never "
        "signed.",
        release=release,
        lock=LockEntry(address=address, version=version, hashes=(*genuine, rezipped.zh)),
        mirrored=MirroredRelease(address=address, version=version, packages=packages | {"linux_amd64": rezipped}),
        verdicts=expect_verdict("confirmed", genuine) | {rezipped.zh: "disowned"},
    )


def build_withdrawn_platform(notary: Notary) -> DemoScenario:
    address, version = f"{OTHER}/acme/anvil", "4.0.0"
    packages = build_demo_packages(address, version, FOUR_PLATFORMS, size=35_000)
    release = publish_release(
        notary, address, version, packages, signer=Role.BUILDS, offered=(Role.BUILDS,), days_ago=20
    )
    gone = Response.from_status(404, text="not found\n")
    locked = (*signed(release), *get_h1_hashes(packages, "linux_amd64"))
    unverifiable = packages["darwin_arm64"].h1
    return DemoScenario(
        title="Withdrawn platform",
        description="The registry no longer serves the darwin_arm64 package, so its h1 hash cannot be verified.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="4.0.0", hashes=(*locked, unverifiable)),
        overrides={release.metadata_path("darwin_arm64"): gone, release.package_path("darwin_arm64"): gone},
        verdicts=expect_verdict("confirmed", locked) | {unverifiable: "unchecked"},
    )


def build_failed_download(notary: Notary) -> DemoScenario:
    address, version = f"{OTHER}/acme/signal", "0.3.0"
    packages = build_demo_packages(address, version, FOUR_PLATFORMS, size=65_000)
    release = publish_release(
        notary, address, version, packages, signer=Role.BUILDS, offered=(Role.BUILDS,), days_ago=5
    )
    # Allow immediate retries to keep the demo fast.
    busy = Response.from_status(503, text="try again later\n", headers=(("Retry-After", "0"),))
    locked = (*signed(release), *get_h1_hashes(packages, "linux_amd64"))
    unverifiable = packages["darwin_arm64"].h1
    return DemoScenario(
        title="Failed download",
        description="The darwin_arm64 download fails with HTTP 503, so that package's h1 hash remains unchecked.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 0.3.0", hashes=(*locked, unverifiable)),
        overrides={release.package_path("darwin_arm64"): busy},
        verdicts=expect_verdict("confirmed", locked) | {unverifiable: "unchecked"},
    )


SCENARIOS = (
    build_wrong_h1,
    build_mirror_mismatch,
    build_repacked_archive,
    build_withdrawn_platform,
    build_failed_download,
)
