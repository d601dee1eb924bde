"""A provider that moves between the default registries is reported as one change."""

from builders.audits import FOLDER, LINUX, MIRROR, audit, computed, h1, make_source_result, origin_with, zh
from builders.policies import base
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceKind
from lockwarden.core.review.changes.kinds import ChangeContext, ChangeKind
from lockwarden.core.review.changes.move_rules import compare_across_registries
from lockwarden.core.review.changes.registry_moves import find_registry_moves, iter_equivalent_addresses
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.severity import Severity

OLD, NEW = "registry.terraform.io/acme/widget", "registry.opentofu.org/acme/widget"
THIRD_PARTY = "registry.example.test/acme/widget"
A, B = h1("a"), h1("b")
CACHE = replace(FOLDER, kind=SourceKind.INSTALLED)


def review_change(before: str, after: str) -> Review:
    old_file, new_file = lock_file(before), lock_file(after)
    side = replace(base(old_file, name="main"), moved=find_registry_moves(old_file, new_file))
    return Review.start(new_file, settings=ClientSettings(), platforms=[], context=build_context(sides=(side,)))


@table(("old", "new"), [(OLD, NEW), (NEW, OLD)])
@table(
    ("version", "kinds"),
    [
        ("1.2.3", [ChangeKind.REGISTRY_MOVED]),
        ("1.2.4", [ChangeKind.REGISTRY_MOVED, ChangeKind.UPGRADE]),
        ("1.2.2", [ChangeKind.VERSION_DOWN, ChangeKind.REGISTRY_MOVED]),
    ],
)
def test_move_is_one_change(old: str, new: str, version: str, kinds: list[ChangeKind]) -> None:
    review = review_change(entry_text(A, address=old), entry_text(B, address=new, version=version))
    assert [change.kind for change in review.providers[0].changes] == kinds
    assert review.removed == ()
    moved = next(change for change in review.providers[0].changes if change.kind is ChangeKind.REGISTRY_MOVED)
    assert f"{old} (at main) to {new}" in moved.message
    assert ("still 1.2.3" in moved.message) is (version == "1.2.3")


@table(
    ("version", "kept", "expected"),
    [
        ("1.2.3", (B,), [(ChangeKind.PROTECTION_REMOVED, Severity.WARNING)]),
        ("1.2.4", (B,), [(ChangeKind.PROTECTION_REMOVED, Severity.WARNING)]),
        ("1.2.3", (), [(ChangeKind.PROTECTION_REMOVED, Severity.ERROR)]),
        ("1.2.3", (B, zh("c")), []),
    ],
)
def test_lost_protection_has_same_severity_as_in_an_upgrade(
    version: str, kept: tuple[Hash, ...], expected: list[tuple[ChangeKind, Severity]]
) -> None:
    review = review_change(entry_text(A, zh("a"), address=OLD), entry_text(*kept, address=NEW, version=version))
    lost = [
        (change.kind, change.severity)
        for change in review.providers[0].changes
        if change.kind is ChangeKind.PROTECTION_REMOVED
    ]
    assert lost == expected
    # The removed hashes belonged to different packages.
    assert "restore the removed hashes from Git" not in {change.hint for change in review.providers[0].changes}


def test_move_reports_changed_constraints_and_stale_hashes() -> None:
    review = review_change(
        entry_text(A, zh("a"), address=OLD, constraints="~> 1.0"),
        entry_text(A, zh("a"), address=NEW, version="1.2.4", constraints=">= 1.0.0"),
    )
    (provider,) = review.providers
    assert ChangeKind.CONSTRAINTS_CHANGED in {change.kind for change in provider.changes}
    (stale,) = (problem for problem in provider.problems if problem.code == "hashes-of-another-version")
    assert f"belong to 1.2.3, as locked at main for {OLD}" in stale.message
    same = review_change(entry_text(A, zh("a"), address=OLD), entry_text(A, zh("a"), address=NEW))
    assert "hashes-of-another-version" not in {problem.code for problem in same.providers[0].problems}


def test_carried_over_hash_mentions_old_address() -> None:
    review = review_change(entry_text(A, address=OLD), entry_text(A, B, address=NEW))
    reasons = {row.hash: row.reasons[-1].text for row in review.providers[0].rows}
    assert reasons == {
        A: f"added in this change: in main, the hash was locked under the provider's previous address, {OLD}",
        B: "added in this change: the hash is not locked at main",
    }


def test_duplicate_or_third_party_entry_is_not_a_move() -> None:
    both = review_change(entry_text(A, address=OLD), entry_text(B, address=NEW) + entry_text(A, address=OLD))
    assert ChangeKind.NEW_PROVIDER in {change.kind for row in both.providers for change in row.changes}
    other = review_change(entry_text(A, address=THIRD_PARTY), entry_text(B, address=NEW))
    assert ChangeKind.NEW_PROVIDER in {change.kind for change in other.providers[0].changes}
    assert [str(provider.address) for provider in other.removed] == [THIRD_PARTY]
    had_both = review_change(entry_text(A, address=OLD) + entry_text(B, address=NEW), entry_text(A, address=NEW))
    assert [str(provider.address) for provider in had_both.removed] == [OLD]


def test_only_default_registries_have_equivalent_addresses() -> None:
    assert [str(address) for address in iter_equivalent_addresses(ProviderAddress.parse(OLD))] == [NEW]
    assert list(iter_equivalent_addresses(ProviderAddress.parse(THIRD_PARTY))) == []


@table(("kept", "kinds"), [((), [ChangeKind.HASHES_SWAPPED]), ((B,), [])])
def test_dropped_own_build_is_reported_without_the_old_registry(kept: tuple[Hash, ...], kinds) -> None:
    old_file = lock_file(entry_text(A, B, address=OLD))
    (after,) = lock_file(entry_text(A, *kept, address=NEW)).providers
    evidence = Evidence(audit(origin_with(), address=after.address))
    context = ChangeContext(side=base(old_file, name="main"), evidence=evidence, approved_before=frozenset({B}))
    changes = compare_across_registries(old_file.providers[0], after, context)
    assert [change.kind for change in changes] == kinds


@table(
    ("dropped", "source", "origin_responds", "is_reported"),
    [(B, MIRROR, True, True), (zh("b"), MIRROR, True, False), (B, MIRROR, False, False), (B, CACHE, True, False)],
)
def test_only_other_files_on_a_mirror_are_an_own_build(dropped, source, origin_responds, is_reported) -> None:
    old_file = lock_file(entry_text(A, dropped, address=OLD))
    (before,), (after,) = old_file.providers, lock_file(entry_text(A, address=NEW)).providers
    origin = origin_with(LINUX)
    if not origin_responds:
        origin = make_source_result(outcome=Outcome.NO_ANSWER, platforms=None)
    copy = make_source_result(source, (dropped, computed(LINUX, source=source, package_zh=zh("b"))))
    side = replace(base(old_file, name="main"), audits=(audit(origin, copy, address=before.address),))
    context = ChangeContext(side=side, evidence=Evidence(audit(origin_with(), address=after.address)))
    assert bool(list(compare_across_registries(before, after, context))) is is_reported
