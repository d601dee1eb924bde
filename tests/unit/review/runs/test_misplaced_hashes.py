"""Findings name the owner of a hash that belongs to another provider's package."""

from builders.audits import (
    ADDRESS,
    DARWIN,
    LINUX,
    ORIGIN,
    audit,
    h1,
    make_source_result,
    origin_with,
    reported,
    signed,
    zh,
    zh_list,
)
from builders.policies import TODAY, approval
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import NOT_A_PACKAGE
from lockwarden.core.review.review import Review
from lockwarden.core.review.runs.misplaced_hashes import annotate_misplaced_hashes
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.approvals.model import Approvals
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

OTHER = ProviderAddress.parse("registry.example.test/acme/gauge")
FOREIGN = (zh("linux_amd64"), h1("linux_amd64"))
OTHER_AUDIT = audit(origin_with(LINUX), address=OTHER, version=Version.parse("1.4.0"))
WIDGET_AUDIT = audit(origin_with(DARWIN))
OWNER_NOTE = f"this hash belongs to {OTHER} 1.4.0, according to that provider's registry or mirror"


def make_review(
    locked: tuple[Hash, ...],
    *audits: Audit,
    others: tuple[Hash, ...] = FOREIGN,
    context: ReviewContext = EMPTY_CONTEXT,
) -> Review:
    blocks = (entry_text(*locked), entry_text(*others, address=str(OTHER), version="1.4.0"))
    review = Review.start(lock_file(*blocks), settings=ClientSettings(), platforms=[LINUX, DARWIN], context=context)
    for result in audits:
        review = review.with_audit(result)
    return review


def list_reasons(provider: ProviderReview, hash_: Hash) -> list[str]:
    (row,) = [hash_row for hash_row in provider.rows if hash_row.hash == hash_]
    return [reason.text for reason in row.reasons]


def test_finding_names_the_owner_and_keeps_its_verdict() -> None:
    before = make_review(FOREIGN, WIDGET_AUDIT, OTHER_AUDIT)
    (after,) = annotate_misplaced_hashes([before])
    old, new = before.get_provider(ADDRESS), after.get_provider(ADDRESS)
    for hash_ in FOREIGN:
        assert list_reasons(new, hash_)[0] == OWNER_NOTE
        assert list_reasons(new, hash_)[1:-1] == list_reasons(old, hash_)[:-1]
        assert "other provider's package" in list_reasons(new, hash_)[-1]
    assert {row.verdict for row in new.rows if row.hash in FOREIGN} == {Verdict.DISOWNED, Verdict.UNEXPLAINED}
    assert [(row.hash, row.verdict, row.approval) for row in new.rows] == [
        (row.hash, row.verdict, row.approval) for row in old.rows
    ]
    assert (new.problems, new.sort_key, after.exit_code) == (old.problems, old.sort_key, before.exit_code)
    assert after.get_provider(OTHER) is before.get_provider(OTHER)
    assert annotate_misplaced_hashes([after]) == (after,)


def test_owner_is_found_in_another_file_even_if_hash_is_unlocked() -> None:
    first = replace(make_review(FOREIGN, WIDGET_AUDIT), providers=make_review(FOREIGN, WIDGET_AUDIT).providers[:1])
    second = make_review((zh("own"),), OTHER_AUDIT, others=())
    annotated, unchanged = annotate_misplaced_hashes([first, second])
    assert list_reasons(annotated.get_provider(ADDRESS), FOREIGN[0])[0] == OWNER_NOTE
    assert unchanged is second


def test_locking_a_hash_does_not_prove_ownership() -> None:
    for others, audits in ((FOREIGN, ()), ((zh("planted"),), (OTHER_AUDIT,))):
        initial = make_review(others, WIDGET_AUDIT, *audits, others=others)
        assert annotate_misplaced_hashes([initial]) == (initial,)


def test_manifest_hash_has_no_owner() -> None:
    manifest = zh("manifest")
    observations = ((manifest, signed(file_name="manifest.json")), (manifest, reported(file_name="manifest.json")))
    audit_result = audit(
        make_source_result(ORIGIN, *observations, lists=[zh_list(manifest)]),
        address=OTHER,
        version=Version.parse("1.4.0"),
    )
    initial = make_review((manifest,), WIDGET_AUDIT, audit_result, others=(manifest,))
    (row,) = initial.get_provider(OTHER).rows
    assert (row.verdict, row.label) == (Verdict.CONFIRMED, NOT_A_PACKAGE)
    assert annotate_misplaced_hashes([initial]) == (initial,)


def test_approved_hash_gets_a_note_and_stays_approved() -> None:
    unlisted = audit(origin_with(DARWIN, authenticated=False))
    context = build_context(approvals=Approvals(records=(approval(FOREIGN[0]),)), today=TODAY)
    (after,) = annotate_misplaced_hashes([make_review(FOREIGN, unlisted, OTHER_AUDIT, context=context)])
    (row,) = [hash_row for hash_row in after.get_provider(ADDRESS).rows if hash_row.hash == FOREIGN[0]]
    assert row.verdict is Verdict.UNEXPLAINED
    assert not row.is_blocking
    assert row.reasons[0].tone is Tone.FOR
    assert (row.reasons[-1].tone, row.reasons[-1].text) == (Tone.NOTE, OWNER_NOTE)


def test_owners_are_sorted_and_truncated_after_two() -> None:
    others = [ProviderAddress.parse(f"registry.example.test/acme/{name}") for name in ("d", "a", "c", "b")]
    blocks = [entry_text(*FOREIGN), *(entry_text(*FOREIGN, address=str(address)) for address in others)]
    review = Review.start(lock_file(*blocks), settings=ClientSettings(), platforms=[LINUX])
    for result in (WIDGET_AUDIT, *(audit(origin_with(LINUX), address=address) for address in others)):
        review = review.with_audit(result)
    (after,) = annotate_misplaced_hashes([review])
    assert (
        "acme/a 1.2.3 and to registry.example.test/acme/b 1.2.3 and to 2 more"
        in list_reasons(after.get_provider(ADDRESS), FOREIGN[0])[0]
    )


def test_only_findings_are_annotated() -> None:
    shared = make_review(FOREIGN, audit(origin_with(LINUX)), OTHER_AUDIT)
    assert annotate_misplaced_hashes([shared]) == (shared,)
    unaudited = make_review(FOREIGN, OTHER_AUDIT)
    assert annotate_misplaced_hashes([unaudited]) == (unaudited,)
