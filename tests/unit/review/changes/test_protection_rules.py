"""Tests for the hint given when an upgrade locks fewer platforms."""

import re

import pytest
from builders.audits import DARWIN, LINUX, WINDOWS, audit, h1, origin_with, zh
from builders.policies import base
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file, review
from msgspec.structs import replace

from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.values import Hash, Platform, Version

OLD_VERSION = Version.parse("1.2.2")


def publish(*platforms: Platform):
    """Return the new version's audit. Only its Linux package is downloaded."""
    return audit(replace(origin_with(LINUX), platforms=frozenset(platforms)))


def suggest_after_upgrade(new_hashes: tuple[Hash, ...], *old_downloads: Platform) -> str:
    """Upgrade from macOS and Windows hashes, which only the old version's audit can identify, and return the hint."""
    before = lock_file(entry_text(h1("darwin_arm64"), h1("windows_amd64"), version=str(OLD_VERSION)))
    side = base(before, audit(origin_with(*old_downloads), version=OLD_VERSION))
    (provider,) = review(new_hashes, publish(LINUX, DARWIN, WINDOWS), standards=build_context(sides=(side,))).providers
    (change,) = (change for change in provider.changes if change.kind is ChangeKind.PROTECTION_REMOVED)
    return change.hint


@pytest.mark.parametrize(
    "new_hashes", [(h1("linux_amd64"),), (zh("linux_amd64"),), ()], ids=["fewer h1", "no h1", "no hashes"]
)
def test_hint_names_platforms_of_old_version(new_hashes: tuple[Hash, ...]) -> None:
    hint = suggest_after_upgrade(new_hashes, DARWIN, WINDOWS)
    assert re.findall(r"--platform (\w+)", hint) == ["darwin_arm64", "windows_amd64"]


def test_hint_gives_example_if_an_old_platform_is_unknown() -> None:
    hint = suggest_after_upgrade((h1("linux_amd64"),), WINDOWS)
    assert "for example" in hint
    assert "windows_amd64" not in hint


@pytest.mark.parametrize(("published", "named"), [((LINUX, DARWIN), ["darwin_arm64"]), ((LINUX,), [])])
def test_only_a_platform_that_is_still_published_is_lost(published: tuple[Platform, ...], named: list[str]) -> None:
    before = lock_file(entry_text(h1("linux_amd64"), h1("darwin_arm64"), version=str(OLD_VERSION)))
    side = base(before, audit(origin_with(LINUX, DARWIN), version=OLD_VERSION))
    current = publish(*published)
    (provider,) = review((h1("linux_amd64"),), current, standards=build_context(sides=(side,))).providers
    messages = [change.message for change in provider.changes if change.kind is ChangeKind.PROTECTION_REMOVED]
    assert [message.split()[-1] for message in messages] == named
