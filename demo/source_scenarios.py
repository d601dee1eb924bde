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
        title="A registry that reports a wrong h1",
        tells="For darwin_arm64 the registry reports an h1 that its own, signed package does not have. tofu records it"
        " without a look; only who downloads the package can tell.",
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
        title="A mirror with another package",
        tells="For linux_amd64 the mirror serves other files than the origin under the same version. Its hashes are"
        " offered; nobody signed them, and neither side confirms the other.",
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
        title="A mirror that repackages",
        tells="The mirror's archive holds the same files in another zip: the h1 is the same, the zh is not. That zh is"
        " in the lock file, and the origin's signed list does not have it.",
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
        title="A platform that is gone",
        tells="The team uses darwin_arm64, and the signed list still names its package, but the registry answers that"
        " there is none. Nobody can say any more whether that platform's h1 is right.",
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
        title="A package that does not come",
        tells="The server of the packages answers 503 for darwin_arm64. The h1 of that package is neither confirmed nor"
        " unexplained: it could not be checked.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 0.3.0", hashes=(*locked, unverifiable)),
        answers={release.package_path("darwin_arm64"): busy},
        verdicts=all_are("confirmed", locked) | {unverifiable: "unchecked"},
    )


STORIES = (lying_registry, other_bytes, repacked, withdrawn_platform, no_answer)
