"""“Accept only this build” drops the publisher's hashes for the build's platform, and no others."""

from fakes.mirror_comparisons import DOWNLOADED, FAITHFUL, LINUX, MAC, REBUILT, WIDGET, build_review
from msgspec.structs import replace

from lockwarden.core.review.editing.write_warnings import apply_decisions
from lockwarden.core.review.mirrors.approval import lock_packages
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror
from lockwarden.core.review.mirrors.enforcement import assess_enforcement, drop_displaced_hashes, list_displaced_hashes
from lockwarden.core.values.platforms import Platform

OWN = WIDGET.h1(LINUX, build="rebuilt")
PUBLISHED = (WIDGET.h1(LINUX), WIDGET.zh(LINUX))
OTHERS = (WIDGET.zh(MAC), WIDGET.manifest)


def enforce(review, *, locks_build=True):
    package = compare_mirror(review)[0]
    review = drop_displaced_hashes(lock_packages(review, [package] if locks_build else []), [package])
    (provider,) = review.providers
    effect = assess_enforcement(review, provider, [package])
    return apply_decisions(review, provider).hash_set, [sorted(map(str, platforms)) for platforms in effect]


def test_build_takes_the_place_of_the_publishers_package_on_its_platform():
    hashes, effect = enforce(build_review(DOWNLOADED, REBUILT, hashes=(*PUBLISHED, *OTHERS)))
    assert hashes == {OWN, *OTHERS}
    assert effect == [[LINUX], [], [MAC]]


def test_root_that_does_not_lock_the_build_keeps_the_publishers_package():
    hashes, _ = enforce(build_review(DOWNLOADED, REBUILT, hashes=PUBLISHED), locks_build=False)
    assert hashes == set(PUBLISHED)


def test_platform_that_shares_a_dropped_hash_is_named():
    review = build_review(DOWNLOADED, REBUILT, hashes=PUBLISHED)
    (provider,) = review.providers
    both = frozenset(map(Platform.parse, (LINUX, MAC)))
    rows = tuple(replace(row, platforms=both) if row.locked else row for row in provider.rows)
    hashes, effect = enforce(replace(review, providers=(replace(provider, rows=rows),)))
    assert hashes == {OWN}
    assert effect == [[LINUX], [MAC], []]


def test_copy_of_the_publishers_package_displaces_nothing():
    packages = compare_mirror(build_review(DOWNLOADED, FAITHFUL, hashes=PUBLISHED))
    assert not any(map(list_displaced_hashes, packages))


def test_only_the_locked_hashes_of_the_publisher_are_displaced():
    other_build = WIDGET.h1(LINUX, build="earlier")
    package = compare_mirror(build_review(DOWNLOADED, REBUILT, hashes=(WIDGET.zh(LINUX), other_build)))[0]
    rows = tuple(replace(row, platforms=frozenset(package.platforms)) for row in package.provider.rows if row.locked)
    unlocked = tuple(row for row in package.provider.rows if not row.locked)
    package = replace(package, provider=replace(package.provider, rows=rows + unlocked))
    assert [row.hash for row in list_displaced_hashes(package)] == [WIDGET.zh(LINUX)]
    assert not list_displaced_hashes(replace(package, status=MirrorStatus.REPACKAGED))


def test_platform_that_was_never_locked_loses_nothing():
    _, effect = enforce(build_review(DOWNLOADED, REBUILT, hashes=PUBLISHED))
    assert effect == [[LINUX], [], []]
