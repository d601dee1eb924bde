"""Grouping a mirror's packages by their difference from the origin, and fitting the groups on a screen."""

import re

import pytest
from fakes.mirror_comparisons import DOWNLOADED, EXECUTABLE, FILES, OTHER, REBUILT, build_review
from msgspec.structs import replace

from lockwarden.core.review.contents.package_diff import MAX_FILES, PackageTree, diff_packages
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror, compare_mirror_for_roots
from lockwarden.core.review.mirrors.groups import (
    GroupKind,
    count_packages,
    find_difference,
    group_packages,
    remove_repeats,
)
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.mirrors.groups import render_groups
from lockwarden.tui.mirrors.state import MirrorReview
from lockwarden.tui.mirrors.subject import MirrorSubject

PACKAGE = compare_mirror(build_review(DOWNLOADED, REBUILT))[0]


def diff_files(*paths: str):
    mirrored = PackageTree(name="mirror", files=FILES | dict.fromkeys(paths, OTHER))
    return diff_packages(PackageTree(name="origin", files=FILES), mirrored)


def group_edits(*edits: list[str], others=()):
    """Each edit names the files that one package has changed. The platforms are `os_0`, `os_1` and so on."""
    packages = [replace(PACKAGE, platforms=(Platform("os", str(number)),)) for number in range(len(edits))]
    diffs = {package.identity: diff_files(*paths) for package, paths in zip(packages, edits, strict=True)}
    return group_packages([*packages, *others], diffs)


def summarize(groups) -> list[tuple]:
    return [(kind, len(packages), *(file.path for file in files)) for (kind, files, _), packages in groups]


def test_serious_and_rare_differences_come_first() -> None:
    unpublished = replace(PACKAGE, status=MirrorStatus.MIRROR_ONLY)
    groups = group_edits(["NOTICE"], ["NOTICE"], ["NOTICE", "run.sh"], ["NOTICE", EXECUTABLE], others=[unpublished])
    assert summarize(groups) == [
        (GroupKind.EXECUTABLE, 1),
        (GroupKind.NOT_AT_ORIGIN, 1),
        (GroupKind.OTHER_FILES, 1, "run.sh", "NOTICE"),
        (GroupKind.OTHER_FILES, 2, "NOTICE"),
    ]


def test_files_that_are_named_after_their_package_share_a_group() -> None:
    groups = group_edits(["widget_1.0.0_os_0.sbom", "widgets"], ["widget_1.0.0_os_1.sbom", "widgets"])
    assert summarize(groups) == [(GroupKind.OTHER_FILES, 2, "*_*_*.sbom", "widgets")]


def test_expired_approval_is_a_renewal_only_while_a_root_uses_the_build() -> None:
    """Otherwise approving would write a record, and leave out the hash that `init` needs."""
    review = build_review(DOWNLOADED, REBUILT)
    expired = replace(PACKAGE, due=object(), uses=((review, PACKAGE),))
    assert not PACKAGE.locked
    assert find_difference(expired, {}).kind is GroupKind.PENDING
    assert find_difference(replace(expired, approved=True), {}).kind is GroupKind.RENEWAL


def test_problem_selects_its_package_only_if_that_can_be_approved() -> None:
    entry = PACKAGE.provider.entry
    subject = MirrorSubject(
        mirror=None,
        address=entry.address,
        version=entry.version,
        platforms=frozenset(PACKAGE.platforms),
        hashes=PACKAGE.on_mirror.hashes,
    )
    assert MirrorReview(subject=subject).is_selected(PACKAGE)
    assert not MirrorReview(subject=subject).is_selected(replace(PACKAGE, status=MirrorStatus.REJECTED))
    assert not MirrorReview(subject=subject._replace(hashes=frozenset())).is_selected(PACKAGE)


def test_incomplete_diff_never_claims_the_same_executable() -> None:
    for diff in (LockwardenError("gone", hint="retry"), diff_files(), diff_files(*map(str, range(MAX_FILES + 1)))):
        assert find_difference(PACKAGE, {PACKAGE.identity: diff}).kind is GroupKind.UNKNOWN_FILES


def test_marks_do_not_hide_the_difference() -> None:
    groups = group_packages([replace(PACKAGE, doubt="swapped", denial="banned")], {})
    assert summarize(groups) == [(GroupKind.REPLACEMENT, 1), (GroupKind.DENIED, 1), (GroupKind.PENDING, 1)]
    assert summarize(remove_repeats(groups)) == [(GroupKind.REPLACEMENT, 1)]


def test_selection_does_not_cover_a_later_mark() -> None:
    package = compare_mirror_for_roots([build_review(DOWNLOADED, REBUILT)])[0]
    marked = replace(package, doubt="swapped")
    review = MirrorReview(packages=(package,)).select_all().with_packages([marked])
    assert not review.selection
    assert review.toggle(marked).with_packages([marked]).selection


def test_approved_package_shows_its_difference_until_it_is_locked() -> None:
    approved = replace(PACKAGE, approved=True)
    locked = replace(approved, required_hashes=PACKAGE.provider.entry.hash_set)
    assert summarize(group_packages([locked, approved], {})) == [(GroupKind.PENDING, 1), (GroupKind.APPROVED, 1)]


def test_result_counts_once_for_each_platform() -> None:
    assert count_packages([replace(PACKAGE, platforms=PACKAGE.platforms * count) for count in (0, 3)]) == 4


def test_large_group_of_executables_names_its_odd_provider_first() -> None:
    entry = replace(PACKAGE.provider.entry, address=ProviderAddress.parse("registry.opentofu.org/acme/odd"))
    packages = [*[PACKAGE] * 8, replace(PACKAGE, provider=replace(PACKAGE.provider, entry=entry))]
    groups = group_packages(packages, {package.identity: diff_files(EXECUTABLE) for package in packages})
    assert ": acme/odd " in render_groups(groups, 76, 6)[0].plain


@pytest.mark.parametrize(("height", "end"), [(1, "and 8 more"), (2, "and 6 more"), (9, "1.7.0 (4 packages)")])
def test_rarest_release_comes_first_and_the_others_fill_the_room(height: int, end: str) -> None:
    versions = [f"1.{minor}.0" for minor in range(8)] * 4 + ["2.0.0"]
    entries = (replace(PACKAGE.provider.entry, version=Version.parse(version)) for version in versions)
    packages = [replace(PACKAGE, provider=replace(PACKAGE.provider, entry=entry)) for entry in entries]
    groups = group_packages(packages, {package.identity: diff_files(EXECUTABLE) for package in packages})
    lines = [line.plain.strip() for line in render_groups(groups, 76, height)]
    assert len(lines) <= height
    assert ": acme/widget 2.0.0 (linux_amd64)" in lines[0]
    assert " ".join(lines).endswith(end)


@pytest.mark.parametrize("variants", [1, 8, 120])
def test_groups_fit_and_count_every_package(variants: int) -> None:
    others = [replace(PACKAGE, status=status) for status in (MirrorStatus.MIRROR_ONLY, MirrorStatus.UNCHECKED)]
    groups = group_edits(*([f"[b]\x1b{number}.txt"] for number in range(variants)), [EXECUTABLE], others=others)
    lines = [line.plain for line in render_groups(groups, 76, 6)]
    assert len(lines) <= 6
    assert all(len(line) <= 76 and line.isprintable() for line in lines)
    assert f"os_{variants}" in lines[0]
    assert sum(map(int, re.findall(r"[✗▲?·] (\d+) ", "\n".join(lines)))) == variants + 3
