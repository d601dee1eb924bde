"""Comparing a lock file with a base revision or both sides of a merge."""

from builders.audits import ADDRESS, LINUX, audit, h1, origin_with, zh
from builders.policies import base
from builders.reading import parse
from builders.review_contexts import build_context
from builders.reviews import HEADER, entry, entry_text, lock_file
from builders.run_results import make_run_result
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.changes.model import EntryChange, diff_entry, find_removed_entries
from lockwarden.core.review.evaluation.classification import classify_changes
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.model.rows import Moved
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.workspace.baseline.lock_files import build_unreadable_base_problem

A, B, C = zh("a"), zh("b"), h1("c")
OTHER = "registry.example.test/acme/other"


class TestEntryChange:
    def test_absent_entry_is_unchanged(self) -> None:
        assert EntryChange.between(None, None) is None

    def test_identical_entry_is_unchanged(self) -> None:
        assert EntryChange.between(entry(A, B, constraints="~> 1.2"), entry(A, B, constraints="~> 1.2")) is None

    def test_order_duplicates_and_position_are_ignored(self) -> None:
        text = f'\nprovider "{ADDRESS}" {{\n  version = "1.2.3"\n  hashes = ["{B}", "{A}",\n "{B}"]\n}}\n'
        assert EntryChange.between(entry(A, B), lock_file(entry_text(address=OTHER), text).provider(ADDRESS)) is None

    @table(
        "after",
        [entry(A), entry(A, B, C), entry(A, C), entry(A, B, version="1.2.4"), entry(A, B, constraints="1.2.3")],
        ids=["hash removed", "hash added", "hash swapped", "version", "constraints"],
    )
    def test_hash_version_and_constraint_changes_are_detected(self, after: LockedProvider) -> None:
        assert EntryChange.between(entry(A, B), after) is not None

    def test_added_and_removed_hashes(self) -> None:
        change = EntryChange.between(entry(A, B), entry(B, C))
        assert change is not None
        assert (change.added, change.removed, change.same_version) == ({C}, {A}, True)
        assert change.address == ADDRESS

    def test_added_and_removed_entries(self) -> None:
        new, removed = EntryChange.between(None, entry(A)), EntryChange.between(entry(A), None)
        assert new is not None
        assert removed is not None
        assert (new.added, new.removed, new.same_version, new.address) == ({A}, frozenset(), False, ADDRESS)
        assert (removed.added, removed.removed, removed.same_version, removed.address) == (
            frozenset(),
            {A},
            False,
            ADDRESS,
        )

    def test_build_metadata_distinguishes_versions(self) -> None:
        change = EntryChange.between(entry(A, version="1.2.3+a"), entry(A, version="1.2.3+b"))
        assert change is not None
        assert not change.same_version


class TestSides:
    OURS, THEIRS = base(lock_file(entry_text(A)), name="HEAD"), base(lock_file(entry_text(B)), name="MERGE_HEAD")

    def test_no_changes_without_a_base(self) -> None:
        assert diff_entry(ADDRESS, entry(A), ()) == ()
        assert (
            EMPTY_CONTEXT.change.find_added_hashes(entry(A))
            == EMPTY_CONTEXT.change.find_removed_hashes(entry(A))
            == frozenset()
        )
        assert not EMPTY_CONTEXT.has_base
        assert build_context(sides=(self.OURS,)).has_base

    def test_entry_matching_either_merge_side_is_unchanged(self) -> None:
        for hash_ in (A, B):
            assert diff_entry(ADDRESS, entry(hash_), (self.OURS, self.THEIRS)) == ()

    def test_entry_matching_neither_side_is_compared_with_both(self) -> None:
        changes = diff_entry(ADDRESS, entry(A, B), (self.OURS, self.THEIRS))
        assert [(change.side.name, change.change.added) for change in changes] == [("HEAD", {B}), ("MERGE_HEAD", {A})]

    def test_missing_base_file_has_no_entries(self) -> None:
        new = base(None)
        assert new.get_entry(ADDRESS) is None
        (diff,) = diff_entry(ADDRESS, entry(A), (new,))
        assert diff.change.before is None

    def test_provider_absent_from_both_is_unchanged(self) -> None:
        assert diff_entry(ProviderAddress.parse(OTHER), None, (self.OURS,)) == ()

    def test_find_audit_matches_address_and_version(self) -> None:
        result = audit(origin_with(LINUX))
        assert base(None, result).find_audit(entry(A)) is result
        assert base(None, result).find_audit(entry(A, version="1.2.2")) is None
        assert base(None, result).find_audit(entry(A, address=OTHER)) is None

    def test_entry_is_removed_only_if_every_side_had_it(self) -> None:
        empty = lock_file()
        assert list(find_removed_entries(empty, ())) == []
        assert list(find_removed_entries(empty, (base(None),))) == []
        assert [provider.address for provider in find_removed_entries(empty, (self.OURS, self.THEIRS))] == [ADDRESS]
        assert list(find_removed_entries(empty, (self.OURS, base(empty)))) == []
        assert list(find_removed_entries(lock_file(entry_text(C)), (self.OURS,))) == []

    def test_review_lists_removed_entries(self) -> None:
        review = Review.start(
            lock_file(), settings=ClientSettings(), platforms=[], context=build_context(sides=(self.OURS,))
        )
        assert [provider.address for provider in review.removed] == [ADDRESS]


class TestAddedAndRemovedHashes:
    def test_hash_present_on_any_side_is_not_added(self) -> None:
        context = build_context(sides=(base(lock_file(entry_text(A))), base(lock_file(entry_text(B)))))
        assert context.change.find_added_hashes(entry(A, B, C)) == {C}

    def test_hash_is_removed_only_if_all_sides_had_it_for_that_version(self) -> None:
        both = base(lock_file(entry_text(A, B)))
        assert build_context(sides=(both,)).change.find_removed_hashes(entry(B)) == {A}
        assert build_context(sides=(both, base(lock_file(entry_text(A, C))))).change.find_removed_hashes(entry(B)) == {
            A
        }
        assert (
            build_context(sides=(both, base(lock_file(entry_text(B))))).change.find_removed_hashes(entry(B))
            == frozenset()
        )
        assert build_context(sides=(both, base(None))).change.find_removed_hashes(entry(B)) == frozenset()
        assert build_context(sides=(both,)).change.find_removed_hashes(entry(B, version="1.2.4")) == frozenset()

    def test_rows_mark_added_and_removed_hashes(self) -> None:
        linux_zh, linux_h1 = zh("linux_amd64"), h1("linux_amd64")
        context = build_context(sides=(base(lock_file(entry_text(linux_h1)), name="origin/main"),))
        review = Review.start(
            lock_file(entry_text(linux_zh, A)), settings=ClientSettings(), platforms=[LINUX], context=context
        )
        rows = {row.hash: row for row in review.with_audit(audit(origin_with(LINUX))).providers[0].rows}
        assert {hash_: row.moved for hash_, row in rows.items()} == {
            linux_zh: Moved.ADDED,
            A: Moved.ADDED,
            linux_h1: Moved.REMOVED,
        }
        for hash_, verb in ((A, "added"), (linux_h1, "removed")):
            reason = rows[hash_].reasons[-1]
            assert reason.kind is ReasonKind.CHANGED
            assert verb in reason.text
            assert "origin/main" in reason.text
        assert (rows[linux_h1].locked, rows[linux_h1].verdict) == (False, Verdict.NEW)

    def test_removed_unknown_hash_has_a_row(self) -> None:
        context = build_context(sides=(base(lock_file(entry_text(A, zh("linux_amd64")))),))
        review = Review.start(
            lock_file(entry_text(zh("linux_amd64"))), settings=ClientSettings(), platforms=[], context=context
        )
        rows = {row.hash: row for row in review.with_audit(audit(origin_with(LINUX))).providers[0].rows}
        assert (rows[A].moved, rows[A].verdict) == (Moved.REMOVED, Verdict.OFFERED)
        assert rows[zh("linux_amd64")].moved is None

    def test_added_hash_reason_names_both_merge_sides(self) -> None:
        sides = (base(lock_file(entry_text(A)), name="HEAD"), base(lock_file(entry_text(B)), name="MERGE_HEAD"))
        review = Review.start(
            lock_file(entry_text(A, B, C)), settings=ClientSettings(), platforms=[], context=build_context(sides=sides)
        )
        (row,) = (row for row in review.providers[0].rows if row.moved)
        assert "HEAD and MERGE_HEAD" in row.reasons[-1].text


class TestMergedChanges:
    def test_changes_are_deduplicated_and_ranked(self) -> None:
        ours = base(lock_file(entry_text(A, constraints="1.2.3")), name="HEAD")
        theirs = base(lock_file(entry_text(B, C, version="1.2.2", constraints="1.2.3")), name="MERGE_HEAD")
        changes = classify_changes(entry(B, C, constraints="~> 1.2"), None, build_context(sides=(theirs, ours)))
        assert [change.kind for change in changes] == [
            ChangeKind.HASHES_SWAPPED,
            ChangeKind.UPGRADE,
            ChangeKind.CONSTRAINTS_CHANGED,
        ]

    def test_errors_precede_warnings_of_the_same_kind(self) -> None:
        ours = base(lock_file(entry_text(C, h1("d"), version="1.2.2")), name="HEAD")
        theirs = base(lock_file(entry_text(C, A)), name="MERGE_HEAD")
        changes = classify_changes(entry(C), None, build_context(sides=(ours, theirs)))
        assert [change.severity for change in changes if change.kind is ChangeKind.PROTECTION_REMOVED] == [
            "error",
            "warning",
        ]

    def test_formatting_change_is_ignored(self) -> None:
        before = parse((HEADER + entry_text(A, B)).encode(), path="x")
        after = parse((HEADER + entry_text(A, B)).replace("  ]", "    # a comment\n  ]").encode(), path="x")
        context = build_context(sides=(base(before),))
        assert classify_changes(after.providers[0], None, context) == ()

    def test_hash_with_unknown_scheme_is_tracked(self) -> None:
        change = EntryChange.between(entry(A), entry(A, Hash("h9:x")))
        assert change is not None
        assert change.added == {Hash("h9:x")}


class TestUnreadableSide:
    BROKEN = replace(base(None, name="HEAD"), unreadable="it cannot be read")

    def test_unreadable_side_is_not_compared(self) -> None:
        context = build_context(sides=(self.BROKEN,))
        assert context.has_base
        assert not context.change.can_compare
        assert context.change.find_added_hashes(entry(A)) == context.change.find_removed_hashes(entry(A)) == frozenset()
        assert classify_changes(entry(A), None, context) == ()
        assert list(find_removed_entries(lock_file(), context.sides)) == []

    def test_other_merge_side_is_still_compared(self) -> None:
        theirs = base(lock_file(entry_text(A)), name="MERGE_HEAD")
        context = build_context(sides=(self.BROKEN, theirs), problems=(build_unreadable_base_problem(self.BROKEN),))
        assert context.change.find_added_hashes(entry(A, B)) == {B}
        current = lock_file(entry_text(A, B))
        review = Review.start(current, settings=ClientSettings(), platforms=[], context=context)
        reasons = {row.hash: row.reasons[-1].text for row in review.providers[0].rows}
        assert "added" in reasons[B]
        assert "at MERGE_HEAD" in reasons[B]
        assert "warning[base-unreadable]" in render_text_report(make_run_result(review))
        assert [provider.address for provider in find_removed_entries(lock_file(), context.sides)] == [ADDRESS]
