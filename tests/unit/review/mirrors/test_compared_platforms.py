"""Which platforms the review of a mirror's problem compares."""

import pytest
from fakes.lock_files import signed
from fakes.mirror_comparisons import CHECKSUMS, DOWNLOADED, FAITHFUL, LINUX, MAC, REBUILT, WIDGET, build_review
from fakes.releases import mirror, origin
from msgspec.structs import replace

from lockwarden.core.review.mirrors.compared_platforms import (
    collect_audited_platforms,
    merge_comparisons,
    select_releases_to_complete,
)
from lockwarden.core.review.mirrors.comparison import compare_mirror
from lockwarden.core.values import Platform

ON_LINUX, ON_MAC = build_review(DOWNLOADED, REBUILT), build_review(CHECKSUMS, mirror(WIDGET, MAC))
[ENTRY] = ON_LINUX.lock_file.entries
RELEASE = ENTRY.address, ENTRY.version
BOTH = frozenset(map(Platform.parse, (LINUX, MAC)))


def test_audited_platforms_are_those_of_every_finished_audit() -> None:
    running = replace(ON_LINUX, providers=(replace(ON_LINUX.providers[0], audit=None),))
    assert collect_audited_platforms([running]) == {}
    assert collect_audited_platforms([running, ON_LINUX, ON_MAC]) == {RELEASE: BOTH}


@pytest.mark.parametrize("is_trusted", [True, False])
@pytest.mark.parametrize("locks_mac", [True, False])
@pytest.mark.parametrize("served", [REBUILT, FAITHFUL])
def test_review_adds_the_locked_platforms_that_trust_has_skipped(served, locks_mac: bool, is_trusted: bool) -> None:
    both = origin(WIDGET, downloaded=[LINUX, MAC])
    hashes = tuple(signed(WIDGET))
    if locks_mac:
        hashes += (both.package(Platform.parse(MAC)).h1_directory,)
    review = build_review(replace(both, packages=DOWNLOADED.packages), served, hashes=hashes)
    [provider] = review.providers
    provider = replace(provider, audit=replace(provider.audit, trusts_registry_hashes=is_trusted))
    platforms = collect_audited_platforms([replace(review, providers=(provider,))])[RELEASE]
    assert (platforms == BOTH) is (locks_mac and is_trusted)


def test_release_is_searched_again_if_an_audit_did_not_reach_a_locked_h1() -> None:
    mac_h1 = origin(WIDGET, downloaded=[MAC]).package(Platform.parse(MAC)).h1_directory
    unfinished = build_review(DOWNLOADED, FAITHFUL, hashes=(*signed(WIDGET), mac_h1))
    assert collect_audited_platforms([unfinished, ON_LINUX]) == {}


def test_unchecked_zh_needs_no_second_search() -> None:
    behind_mirror = build_review(FAITHFUL, hashes=tuple(signed(WIDGET)))
    assert behind_mirror.providers[0].incomplete
    assert RELEASE in collect_audited_platforms([behind_mirror])


@pytest.mark.parametrize(
    ("served", "listed", "expected"),
    [
        (REBUILT, BOTH, {RELEASE}),
        (REBUILT, None, set()),
        (FAITHFUL, BOTH, set()),
        (REBUILT, frozenset({Platform.parse(LINUX)}), set()),
    ],
)
def test_release_is_completed_if_it_needs_a_decision_and_has_more_packages(served, listed, expected) -> None:
    packages = compare_mirror(build_review(DOWNLOADED, replace(served, platforms=listed)))
    assert select_releases_to_complete(packages) == expected


def test_later_comparison_replaces_only_the_releases_that_it_has() -> None:
    skipped = replace(ON_LINUX, providers=(), skipped=(ENTRY,), evidence={})
    merged = merge_comparisons([ON_LINUX, ON_LINUX, skipped, skipped], [ON_MAC, skipped, ON_MAC, skipped])
    for review, expected in zip(merged, [ON_MAC, ON_LINUX, ON_MAC, skipped], strict=True):
        assert (review.providers, review.skipped) == (expected.providers, expected.skipped)
        assert review.evidence == expected.evidence
