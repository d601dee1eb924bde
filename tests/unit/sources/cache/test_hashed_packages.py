"""When an earlier download from a network mirror is reused."""

import dataclasses

import pytest
from msgspec.structs import replace

from lockwarden.core.authentication.archives.facts import ArchiveFacts
from lockwarden.core.sources.cache.hashed_packages import HashedPackages, MirrorDownload, MirrorRequest
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version

ZH, OTHER_ZH = (Hash.parse("zh:" + digit * 64) for digit in "12")
ARCHIVE_H1, DIRECTORY_H1 = (Hash.parse(f"h1:{letter * 43}=") for letter in "AE")
FACTS = ArchiveFacts(
    h1_archive=ARCHIVE_H1, h1_directory=DIRECTORY_H1, members=1, unpacked_size=1, oddities=(), executables=()
)
PACKAGE = InspectedPackage(zh=ZH, size=1, facts=FACTS, archive_error=None)
LINUX = MirrorRequest(
    mirror="https://mirror.example.test/",
    address=ProviderAddress.parse("registry.terraform.io/acme/widget"),
    version=Version.parse("1.0.0"),
    platform=Platform.parse("linux_amd64"),
    authorization="Basic c2VjcmV0",
)
MAC = dataclasses.replace(LINUX, platform=Platform.parse("darwin_arm64"))
NEWER = dataclasses.replace(LINUX, version=Version.parse("2.0.0"))


def remember(*requests: MirrorRequest, package: InspectedPackage = PACKAGE) -> HashedPackages:
    hashed = HashedPackages()
    for request in requests:
        hashed.add(request, MirrorDownload("https://mirror.example.test/widget.zip", package))
    return hashed


@pytest.mark.parametrize(
    ("listed", "is_reused"),
    [({ZH}, True), ({ZH, ARCHIVE_H1, DIRECTORY_H1}, True), ({ARCHIVE_H1, OTHER_ZH}, False), (set(), False)],
)
def test_package_needs_every_listed_hash_and_at_least_one(listed: set[Hash], is_reused: bool) -> None:
    assert bool(remember(LINUX).find(LINUX, frozenset(listed))) is is_reused


def test_invalid_archive_is_downloaded_again() -> None:
    assert remember(LINUX, package=replace(PACKAGE, facts=None)).find(LINUX, frozenset({ZH})) is None


@pytest.mark.parametrize("change", [{"mirror": "https://mirror.example.test/other/"}, {"authorization": ""}])
def test_download_says_nothing_about_another_mirror_or_login(change: dict[str, str]) -> None:
    assert remember(LINUX).find(dataclasses.replace(LINUX, **change), frozenset({ZH})) is None
    assert LINUX.authorization not in repr(LINUX)


@pytest.mark.parametrize(("platforms", "remaining"), [(None, [NEWER]), ({LINUX.platform}, [MAC, NEWER])])
def test_only_the_named_packages_are_forgotten(platforms, remaining: list[MirrorRequest]) -> None:
    hashed = remember(LINUX, MAC, NEWER)
    hashed.forget(LINUX.address, LINUX.version, platforms)
    assert [request for request in (LINUX, MAC, NEWER) if hashed.find(request, frozenset({ZH}))] == remaining
