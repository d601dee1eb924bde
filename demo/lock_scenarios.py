"""Demo scenarios with locked hashes that the origin registry does not publish."""

from __future__ import annotations

from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.scenario import (
    BUILT_AGAIN,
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


def released_again(notary: Notary) -> Story:
    address, version = f"{OTHER}/acme/ledger", "1.0.3"
    before = packages_of(address, version, WITHOUT_WINDOWS, size=40_000, build="first")
    packages = packages_of(address, version, WITHOUT_WINDOWS, size=40_000, build="second", modified=BUILT_AGAIN)
    first = published(notary, address, version, before, signer=Role.BUILDS, offered=(), days_ago=90)
    release = published(notary, address, version, packages, signer=Role.BUILDS, offered=(Role.BUILDS,), days_ago=3)
    old = [text for text in signed(first) if text not in signed(release)]
    unchanged = [text for text in signed(first) if text in signed(release)]
    fresh = [text for text in signed(release) if text not in signed(first)]
    content = contents(before, "linux_amd64")
    return Story(
        title="Re-released version",
        tells="The publisher replaced and re-signed the packages after this version was locked.",
        release=release,
        lock=LockEntry(address=address, version=version, constraints="~> 1.0", hashes=(*signed(first), *content)),
        verdicts=all_are("disowned", old)
        | all_are("confirmed", unchanged)
        | all_are("new", fresh)
        | all_are("unexplained", content),
    )


def planted(notary: Notary) -> Story:
    address, version = f"{OPENTOFU}/acme/gauge", "0.3.7"
    packages = packages_of(address, version, FOUR, size=50_000)
    hostile = packages_of(address, version, FOUR, size=50_000, build="by nobody")["linux_amd64"]
    release = published(notary, address, version, packages, signer=Role.RELEASES, offered=(Role.RELEASES,), days_ago=60)
    genuine = (*signed(release), *contents(packages, "linux_amd64", "windows_amd64"))
    return Story(
        title="Two planted hashes",
        tells="Someone added the h1 and zh of an unpublished package. `init` keeps both and would accept that package.",
        release=release,
        lock=LockEntry(address=address, version=version, hashes=(*genuine, *hostile.hashes)),
        verdicts=all_are("confirmed", genuine) | {hostile.zh: "disowned", hostile.h1: "unexplained"},
    )


STORIES = (released_again, planted)
