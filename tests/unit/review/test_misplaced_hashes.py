"""Findings name the owner of a hash that belongs to another provider's package."""

from __future__ import annotations

from builders.audits import (
    ADDRESS,
    DARWIN,
    LINUX,
    ORIGIN,
    answer,
    audit,
    h1,
    origin_with,
    reported,
    signed,
    zh,
    zh_list,
)
from builders.policies import TODAY, approval
from builders.reviews import entry_text, lock_file
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.misplaced_hashes import annotate_misplaced_hashes
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import NOT_A_PACKAGE
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

OTHER = ProviderAddress.parse("registry.example.test/acme/gauge")
THEIRS = (zh("linux_amd64"), h1("linux_amd64"))
OF_OTHER = audit(origin_with(LINUX), address=OTHER, version=Version.parse("1.4.0"))
OF_WIDGET = audit(origin_with(DARWIN))
TOLD = f"this hash belongs to {OTHER} 1.4.0, according to that provider's registry or mirror"


def reviewed(
    locked: tuple[Hash, ...],
    *audits: Audit,
    others: tuple[Hash, ...] = THEIRS,
    standards: ReviewContext = EMPTY_CONTEXT,
) -> Review:
    blocks = (entry_text(*locked), entry_text(*others, address=str(OTHER), version="1.4.0"))
    review = Review.start(lock_file(*blocks), settings=ClientSettings(), platforms=[LINUX, DARWIN], context=standards)
    for result in audits:
        review = review.with_audit(result)
    return review


def texts(provider: ProviderReview, hash_: Hash) -> list[str]:
    (row,) = [hash_row for hash_row in provider.rows if hash_row.hash == hash_]
    return [reason.text for reason in row.reasons]


def test_finding_names_the_owner_and_keeps_its_verdict() -> None:
    before = reviewed(THEIRS, OF_WIDGET, OF_OTHER)
    (after,) = annotate_misplaced_hashes([before])
    old, new = before.get_provider(ADDRESS), after.get_provider(ADDRESS)
    for hash_ in THEIRS:
        assert texts(new, hash_)[0] == TOLD
        assert texts(new, hash_)[1:-1] == texts(old, hash_)[:-1]
        assert "other provider's package" in texts(new, hash_)[-1]
    assert {row.verdict for row in new.rows if row.hash in THEIRS} == {Verdict.DISOWNED, Verdict.UNEXPLAINED}
    assert [(row.hash, row.verdict, row.approval) for row in new.rows] == [
        (row.hash, row.verdict, row.approval) for row in old.rows
    ]
    assert (new.problems, new.sort_key, after.exit_code) == (old.problems, old.sort_key, before.exit_code)
    assert after.get_provider(OTHER) is before.get_provider(OTHER)
    assert annotate_misplaced_hashes([after]) == (after,)


def test_what_another_file_of_the_run_has_counts_and_what_it_does_not_lock_too() -> None:
    first = replace(reviewed(THEIRS, OF_WIDGET), providers=reviewed(THEIRS, OF_WIDGET).providers[:1])
    second = reviewed((zh("own"),), OF_OTHER, others=())
    annotated, unchanged = annotate_misplaced_hashes([first, second])
    assert texts(annotated.get_provider(ADDRESS), THEIRS[0])[0] == TOLD
    assert unchanged is second


def test_who_only_locks_a_hash_owns_nothing() -> None:
    for others, audits in ((THEIRS, ()), ((zh("planted"),), (OF_OTHER,))):
        initial = reviewed(others, OF_WIDGET, *audits, others=others)
        assert annotate_misplaced_hashes([initial]) == (initial,)


def test_what_is_no_package_belongs_to_nobody() -> None:
    manifest = zh("manifest")
    observations = ((manifest, signed(file_name="manifest.json")), (manifest, reported(file_name="manifest.json")))
    audit_result = audit(
        answer(ORIGIN, *observations, lists=[zh_list(manifest)]), address=OTHER, version=Version.parse("1.4.0")
    )
    initial = reviewed((manifest,), OF_WIDGET, audit_result, others=(manifest,))
    (row,) = initial.get_provider(OTHER).rows
    assert (row.verdict, row.label) == (Verdict.CONFIRMED, NOT_A_PACKAGE)
    assert annotate_misplaced_hashes([initial]) == (initial,)


def test_what_a_record_accepts_says_it_last_and_stays_accepted() -> None:
    unlisted = audit(origin_with(DARWIN, authenticated=False))
    context = ReviewContext(approvals=Approvals(records=(approval(THEIRS[0]),)), today=TODAY)
    (after,) = annotate_misplaced_hashes([reviewed(THEIRS, unlisted, OF_OTHER, standards=context)])
    (row,) = [hash_row for hash_row in after.get_provider(ADDRESS).rows if hash_row.hash == THEIRS[0]]
    assert row.verdict is Verdict.UNEXPLAINED
    assert not row.is_blocking
    assert row.reasons[0].tone is Tone.FOR
    assert (row.reasons[-1].tone, row.reasons[-1].text) == (Tone.NOTE, TOLD)


def test_several_owners_are_named_in_order_and_counted_beyond_two() -> None:
    others = [ProviderAddress.parse(f"registry.example.test/acme/{name}") for name in ("d", "a", "c", "b")]
    blocks = [entry_text(*THEIRS), *(entry_text(*THEIRS, address=str(address)) for address in others)]
    review = Review.start(lock_file(*blocks), settings=ClientSettings(), platforms=[LINUX])
    for result in (OF_WIDGET, *(audit(origin_with(LINUX), address=address) for address in others)):
        review = review.with_audit(result)
    (after,) = annotate_misplaced_hashes([review])
    assert (
        "acme/a 1.2.3 and to registry.example.test/acme/b 1.2.3 and to 2 more"
        in texts(after.get_provider(ADDRESS), THEIRS[0])[0]
    )


def test_only_findings_are_told() -> None:
    shared = reviewed(THEIRS, audit(origin_with(LINUX)), OF_OTHER)
    assert annotate_misplaced_hashes([shared]) == (shared,)
    unaudited = reviewed(THEIRS, OF_OTHER)
    assert annotate_misplaced_hashes([unaudited]) == (unaudited,)
