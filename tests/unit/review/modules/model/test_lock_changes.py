"""Diffing the module lock against the base revision."""

from datetime import UTC, datetime

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.modules.model.lock_changes import (
    LockChange,
    LockChangeKind,
    diff_module_locks,
    find_merged_entries,
    find_named_release,
    list_overlapping_entries,
)
from lockwarden.core.review.modules.model.module_lock import LockedModule, ModuleLock

AT = datetime(2026, 11, 28, tzinfo=UTC)
ONE = LockedModule(source="git::https://example.test/vpc?ref=v1", revision="a" * 40, by="Ada", at=AT)
TWO = replace(ONE, revision="b" * 40)
RESPELLED = replace(TWO, source="git::https://example.test/vpc.git?ref=tags/v1")
FILES = replace(ONE, files=(("main.tf", "c" * 64),))
EDITED = replace(ONE, files=(("main.tf", "d" * 64),))
KEY = (ONE.source, "")


def lock(*entries: LockedModule) -> ModuleLock:
    return ModuleLock(modules=entries)


@table(
    ("current", "tip", "merge_base", "expected"),
    [
        ([ONE], [ONE], [ONE], None),
        ([replace(ONE, by="Eve", line=9)], [ONE], [ONE], None),
        ([TWO], [ONE], [ONE], (LockChangeKind.RELOCKED, ONE, TWO)),
        ([FILES], [ONE], [ONE], (LockChangeKind.ADDED, None, FILES)),
        ([ONE], [FILES], [FILES], (LockChangeKind.RELOCKED, FILES, ONE)),
        ([FILES], [TWO], [TWO], (LockChangeKind.RELOCKED, TWO, FILES)),
        ([EDITED], [FILES], [FILES], (LockChangeKind.RELOCKED, FILES, EDITED)),
        ([TWO], [], [], (LockChangeKind.ADDED, None, TWO)),
        ([], [ONE], [ONE], (LockChangeKind.REMOVED, ONE, None)),
        ([ONE], [TWO], [ONE], None),  # only the base branch changed
        ([], [ONE], [], None),
        ([ONE], [], [ONE], None),
        ([TWO], [TWO], [ONE], None),
        ([ONE], [TWO], [TWO], (LockChangeKind.RELOCKED, TWO, ONE)),
    ],
)
def test_diff_excludes_changes_made_on_base(
    current: list[LockedModule],
    tip: list[LockedModule],
    merge_base: list[LockedModule],
    expected: tuple[LockChangeKind, LockedModule | None, LockedModule | None] | None,
) -> None:
    changes = diff_module_locks(lock(*current), tip=lock(*tip), ancestors=[lock(*merge_base)])
    assert {key: (change.kind, change.before, change.after) for key, change in changes.items()} == (
        {} if expected is None else {KEY: expected}
    )


def test_entry_from_any_merge_parent_is_not_a_change() -> None:
    assert diff_module_locks(lock(TWO), tip=lock(ONE), ancestors=[lock(ONE), lock(TWO)]) == {}
    assert len(diff_module_locks(lock(FILES), tip=lock(ONE), ancestors=[lock(ONE), lock(TWO)])) == 1


def test_respelled_source_with_new_revision_is_relocked() -> None:
    changes = diff_module_locks(lock(ONE, RESPELLED), tip=lock(ONE), ancestors=[lock(ONE)], is_trusted=True)
    (change,) = changes.values()
    assert (change.kind, change.before, change.is_respelled, change.is_trusted) == (
        LockChangeKind.RELOCKED,
        ONE,
        True,
        True,
    )
    same = replace(RESPELLED, revision=ONE.revision)
    (change,) = diff_module_locks(lock(ONE, same), tip=lock(ONE), ancestors=[lock(ONE)]).values()
    assert (change.kind, change.before, change.is_respelled) == (LockChangeKind.ADDED, None, False)


@table(("entry", "kind"), [(ONE, LockChangeKind.ADDED), (EDITED, LockChangeKind.RELOCKED)])
def test_respelled_source_may_omit_files_but_not_change_them(entry: LockedModule, kind: LockChangeKind) -> None:
    current = lock(FILES, replace(entry, source=RESPELLED.source))
    (change,) = diff_module_locks(current, tip=lock(FILES), ancestors=[lock(FILES)]).values()
    assert change.kind is kind


def test_difference_describes_changed_field() -> None:
    def describe(before: LockedModule | None, after: LockedModule | None) -> str:
        change = LockChange(kind=LockChangeKind.RELOCKED, before=before, after=after)
        assert change.entry in {before, after}
        return change.difference

    assert describe(ONE, TWO) == f"was {'a' * 40}, now {'b' * 40}"
    assert describe(ONE, replace(ONE, revision="")) == f"was {'a' * 40}, now no revision"
    assert describe(replace(ONE, revision=""), ONE) == f"was no revision, now {'a' * 40}"
    assert describe(ONE, FILES) == f"was no files, now {FILES.h1}"
    assert describe(FILES, ONE) == f"was {FILES.h1}, now no files"
    assert (describe(None, ONE), describe(ONE, None)) == ("", "")


@table(
    ("current", "ours", "expected"),
    [
        ([ONE], [], [(LockChangeKind.ADDED, True)]),
        ([TWO], [ONE], [(LockChangeKind.RELOCKED, True)]),
        ([ONE, RESPELLED], [ONE], [(LockChangeKind.RELOCKED, True)]),
        ([], [ONE], [(LockChangeKind.REMOVED, False)]),
        ([FILES], [ONE], []),
        ([ONE], [replace(FILES, revision="")], []),
    ],
)
def test_merge_brings_new_revisions_and_removals(current, ours, expected):
    changes = find_merged_entries(lock(*current), ours=lock(*ours))
    assert [(change.kind, change.is_merged) for change in changes.values()] == expected


@table(
    ("source", "version", "release", "is_found"),
    [
        ("acme/vpc/aws", "1.0.0", "1.0.0", True),
        ("Acme/vpc/aws//modules/subnet", "= v1.0.0", "1.0.0", True),
        ("acme/vpc/aws", "~> 1.0.0", "1.0.0", False),
        ("acme/vpc/aws", "11.0.0", "1.0.0", False),
        ("acme/vpc/aws", "1.0.0", "1.0.1", False),
        ("acme/db/aws", "1.0.0", "1.0.0", False),
        ("acme/vpc/aws", "", "", False),
    ],
)
def test_only_an_exact_version_of_the_same_module_names_a_release(source, version, release, is_found) -> None:
    entry = replace(ONE, source=source, version=version)
    assert find_named_release(lock(ONE, entry), "acme/vpc/aws", release) == (entry if is_found else None)


@table(
    ("locked", "expected"),
    [
        ({"~> 1.0": "old", "": "old", ">= 1.1": "other"}, ["~> 1.0", "", ">= 1.1"]),
        ({"~> 1.0": "current", "~> 1.1": ""}, []),
        ({"~> 1.0.0": "old", "~> 2.0": "old", "1.0.0": "old"}, []),
        ({"~> 1.0": "old", "= 1.0.0": "old"}, []),
        ({"~> 1.0": "old", "0.9.0": "old", "1.0.0": "other"}, ["~> 1.0"]),
        ({"~> 1.0": "old", "1.1.0": "current"}, []),
        ({"~> 1.0": "old", "1.1.0": ""}, ["~> 1.0"]),
    ],
)
def test_entries_that_may_lock_a_release_at_another_revision(locked, expected) -> None:
    entries = [replace(ONE, source="acme/vpc/aws", version=key, revision=value) for key, value in locked.items()]
    others = [replace(ONE, source=source, version="") for source in ("acme/db/aws", "git::https://example.test/vpc")]
    overlapping = list_overlapping_entries(lock(*entries, *others), "Acme/vpc/aws//subnet", "1.1.0", "current")
    assert [entry.version for entry in overlapping] == expected


def test_source_without_releases_overlaps_with_nothing() -> None:
    assert list_overlapping_entries(lock(ONE), ONE.source, "", "current") == []
