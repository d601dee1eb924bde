"""Selecting approvable hashes and building approval records."""

from datetime import UTC, date, datetime

from builders import audits, review_contexts, reviews
from fakes.lock_files import MADE_UP, PLANTED
from fakes.pull_request import ANVIL, GAUGE, KILN, build_change_review, build_change_store, changed
from fakes.reviews import apply_choices, audited, edge, not_audited
from msgspec.structs import replace

from lockwarden.core.review.editing.recording import build_approval, filter_approvable_rows
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.values import Platform
from lockwarden.core.values.hashes import Hash

AT = datetime(2026, 6, 1, 12, tzinfo=UTC)


def make_keys(provider: ProviderReview, *hashes: Hash) -> tuple[HashKey, ...]:
    return tuple(HashKey.from_hash(provider.address, hash_) for hash_ in hashes)


def test_unexplained_and_added_hashes_are_approvable() -> None:
    review = build_change_review()
    anvil, gauge = review.get_provider(ANVIL.address), review.get_provider(GAUGE.address)
    (restored,) = make_keys(gauge, GAUGE.h1("linux_amd64"))
    added = apply_choices(review, (restored, Decision.ADD))
    disowned = edge(audited())

    assert [row.hash for row in filter_approvable_rows(review, anvil, make_keys(anvil, MADE_UP))] == [MADE_UP]
    assert filter_approvable_rows(review, anvil, make_keys(anvil, ANVIL.zh("linux_amd64"))) == ()
    assert filter_approvable_rows(review, gauge, (restored,)) == ()
    assert [row.hash for row in filter_approvable_rows(added, gauge, (restored,))] == [GAUGE.h1("linux_amd64")]
    assert filter_approvable_rows(audited(), disowned, make_keys(disowned, PLANTED)) == ()
    assert filter_approvable_rows(review, anvil, ()) == ()


def test_pending_or_unknown_hashes_are_not_approvable() -> None:
    review, pending = build_change_review(), not_audited()
    anvil, edge_pending = review.get_provider(ANVIL.address), edge(pending)

    assert filter_approvable_rows(pending, edge_pending, make_keys(edge_pending, PLANTED)) == ()
    assert (
        filter_approvable_rows(review, anvil, (*make_keys(anvil, Hash("zh:gone")), HashKey("nobody/a/b", MADE_UP.text)))
        == ()
    )


def test_range_is_approvable_unless_signing_key_changed() -> None:
    review = build_change_review()
    anvil, kiln = review.get_provider(ANVIL.address), review.get_provider(KILN.address)

    assert [
        row.hash for row in filter_approvable_rows(review, anvil, make_keys(anvil, *(r.hash for r in anvil.rows)))
    ] == [MADE_UP]
    assert kiln.key_changed
    assert filter_approvable_rows(review, kiln, make_keys(kiln, kiln.rows[0].hash, kiln.rows[1].hash)) == ()
    assert len(filter_approvable_rows(review, kiln, make_keys(kiln, kiln.rows[0].hash))) == 1


def test_unsigned_hash_is_approvable_if_signature_is_required() -> None:
    unsigned = replace(
        changed().audits[1],
        source_answers=tuple(
            replace(
                result, signatures=(), observations=tuple(o for o in result.observations if o[1].kind != "signed by")
            )
            for result in changed().audits[1].source_answers
        ),
    )
    required = b'require {\n  providers = ["*/*/*"]\n  signed    = true\n}\n'
    for policy, expected in ((required, [ANVIL.zh("linux_amd64")]), (b"", [])):
        review = build_change_review(build_change_store(policy=policy)).with_audit(unsigned)
        anvil = review.get_provider(ANVIL.address)
        assert anvil.counts[Verdict.CONFIRMED]
        assert [
            row.hash for row in filter_approvable_rows(review, anvil, make_keys(anvil, ANVIL.zh("linux_amd64")))
        ] == expected


def test_confirmed_hash_is_approvable_if_sshsig_is_required() -> None:
    providers = b'  providers  = ["*/*/*"]\n'
    for scheme, expected in (("sshsig", [ANVIL.zh("linux_amd64")]), ("cosign-key", [])):
        required = b"require {\n" + providers + f'  signatures = ["{scheme}"]\n}}\n'.encode()
        review = build_change_review(build_change_store(policy=required))
        anvil = review.get_provider(ANVIL.address)
        assert [
            row.hash for row in filter_approvable_rows(review, anvil, make_keys(anvil, ANVIL.zh("linux_amd64")))
        ] == expected


def test_approval_records_hashes_verdicts_and_author() -> None:
    review = build_change_review()
    anvil = review.get_provider(ANVIL.address)
    rows = tuple(row for row in anvil.rows if row.verdict in {Verdict.UNEXPLAINED, Verdict.CONFIRMED})
    approval = build_approval(review, anvil, rows, reason="built by us", by="Ada", at=AT, until=date(2027, 1, 31))

    assert (approval.address, approval.version) == (ANVIL.address, anvil.entry.version)
    assert approval.hashes == {row.hash for row in rows}
    assert set(approval.verdict.text.split(", ")) == {"unexplained", "confirmed"}
    assert (approval.reason, approval.by, approval.at, approval.until) == ("built by us", "Ada", AT, date(2027, 1, 31))


def test_approval_names_only_keys_that_signed_all_its_hashes() -> None:
    review = build_change_review()
    anvil = review.get_provider(ANVIL.address)

    def list_signers(*hashes: Hash) -> tuple[str, ...]:
        rows = tuple(row for row in anvil.rows if row.hash in hashes)
        return build_approval(review, anvil, rows, reason="r", by="b", at=AT, until=None).signers

    signed = ANVIL.zh("linux_amd64")
    assert list_signers(signed) == (ANVIL.key.fingerprint,)
    assert list_signers(MADE_UP) == ()
    assert list_signers(signed, MADE_UP) == ()
    assert list_signers(ANVIL.h1("linux_amd64")) == ()


def test_approval_has_no_signers_before_audit() -> None:
    pending = not_audited()
    approval = build_approval(pending, edge(pending), edge(pending).rows[:1], reason="r", by="b", at=AT, until=None)

    assert approval.signers == ()


def test_renewal_of_a_hash_that_no_source_serves_keeps_its_verdict_and_platform() -> None:
    earlier = replace(
        review_contexts.approval(audits.h1("mac")),
        verdict=ApprovalVerdict.parse("mirror only"),
        platform=Platform.parse("darwin_arm64"),
    )
    locked = reviews.review(
        [audits.h1("mac")], audits.audit(), standards=review_contexts.make_review_context(approvals=[earlier])
    )
    [provider] = locked.providers

    renewal = build_approval(locked, provider, provider.rows, reason="still ours", by="Ada", at=AT, until=None)

    assert (renewal.verdict, renewal.platform) == (earlier.verdict, earlier.platform)
