"""The comparison of two builds, and its summary."""

import pytest
from builders.go_executables import build, module

from lockwarden.core.reports.build_summary import list_module_changes, summarize_builds
from lockwarden.core.review.contents.build_comparison import ModuleChange, ModuleChanges, compare_builds
from lockwarden.core.review.contents.package_diff import PackageTree, diff_packages
from lockwarden.core.values.go_builds import MissingBuild

PLAIN = module("a", checksum="h1:one")
FORKED = module("a", replacement=module("fork", "v3.0.0", "h1:fork"))


@pytest.mark.parametrize(
    ("before", "after", "kind"),
    [
        (PLAIN, module("a", "v1.1.0", "h1:two"), "updated"),
        (PLAIN, module("a", "v0.9.0", "h1:two"), "updated"),
        (PLAIN, module("a", replacement=module("a", "v0.9.0", "h1:two")), "updated"),
        (FORKED, module("a", replacement=module("fork", "v3.1.0", "h1:two")), "updated"),
        (PLAIN, FORKED, "replaced"),
        (FORKED, PLAIN, "replaced"),
        (FORKED, module("a", replacement=module("../a", "(devel)")), "replaced"),
        (PLAIN, module("a", checksum="h1:two"), "replaced"),
        (FORKED, module("a", replacement=module("fork", "v3.0.0", "h1:two")), "replaced"),
    ],
)
def test_changed_module_is_in_one_list(before, after, kind: str) -> None:
    expected = ModuleChanges(**{kind: (ModuleChange(before=before, after=after),)})
    assert compare_builds(build(before), build(after)).modules == expected


@pytest.mark.parametrize(
    ("before", "after"),
    [(PLAIN, PLAIN), (PLAIN, module("a")), (FORKED, module("a", "v2.0.0", replacement=FORKED.replacement))],
)
def test_same_code_is_unchanged(before, after) -> None:
    assert compare_builds(build(before), build(after)).modules == ModuleChanges(unchanged=1)


def test_added_and_removed_modules_are_sorted() -> None:
    modules = compare_builds(build(module("z"), module("y")), build(module("c"), module("b"))).modules
    assert modules == ModuleChanges(added=(module("b"), module("c")), removed=(module("y"), module("z")))


def test_missing_information_is_not_an_empty_list_of_modules() -> None:
    for pair in (MissingBuild.OLD_FORMAT, build(PLAIN)), (build(PLAIN), MissingBuild.OLD_FORMAT):
        comparison = compare_builds(*pair)
        assert comparison.modules is None
        assert list(list_module_changes(comparison)) == []
        assert sum(MissingBuild.OLD_FORMAT.label in line for line in summarize_builds(comparison)) == 1
    assert len(list(summarize_builds(compare_builds(MissingBuild.NOT_FOUND, MissingBuild.NOT_FOUND)))) == 1


def test_package_diff_has_builds_only_if_both_were_read() -> None:
    read, unread = PackageTree(name="a", files={}, build=build(PLAIN)), PackageTree(name="b", files={})
    assert diff_packages(read, read).builds.modules == ModuleChanges(unchanged=1)
    assert diff_packages(read, unread).builds is None
    assert diff_packages(unread, read).builds is None


def test_summary_names_new_code_and_counts_the_rest() -> None:
    before = build(PLAIN, module("gone"), module("net"), commit="93873df3c4")
    after = build(FORKED, module("net", "v1.2.0"), module("uuid"), go_version="1.26.2", commit="a7ddef3fb4")
    comparison = compare_builds(before, after)
    assert list(summarize_builds(comparison)) == [
        "Go 1.24.3 → 1.26.2, commit 93873df → a7ddef3",
        "1 module added: uuid v1.0.0",
        "1 module replaced: a",
        "1 module updated, 1 removed",
    ]
    assert list(list_module_changes(comparison)) == [
        "added     uuid v1.0.0",
        "replaced  a v1.0.0 → v1.0.0 (=> fork v3.0.0)",
        "updated   net v1.0.0 → v1.2.0",
        "removed   gone v1.0.0",
    ]


@pytest.mark.parametrize(
    ("before", "after", "fact"),
    [
        ({}, {}, "commit unknown"),
        ({"commit": "1234567a"}, {"commit": "1234567a"}, "commit 1234567 (unchanged)"),
        ({"commit": "1234567a"}, {"commit": "1234567b"}, "1234567a → 1234567b"),
        ({"main_module": "old"}, {"main_module": "new"}, "old → new"),
        ({"has_uncommitted_changes": True}, {}, "old build"),
        ({}, {"has_uncommitted_changes": True}, "new build"),
        ({"has_uncommitted_changes": True}, {"has_uncommitted_changes": True}, "Both builds"),
    ],
)
def test_summary_does_not_hide_a_different_source(before: dict, after: dict, fact: str) -> None:
    assert fact in "\n".join(summarize_builds(compare_builds(build(**before), build(**after))))
