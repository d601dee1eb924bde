"""Decisions on one hash, a selected range or all suggestions."""

from fakes.lock_files import EDGE, MADE_UP, NULL, RELAY, every_verdict
from fakes.other_roots import without_other_roots
from fakes.pull_request import GAUGE, KILN, POLICY, build_change_review, build_change_store
from fakes.reviews import SUSPECT, apply_choices, audited, edge, not_audited

from lockwarden.core.review.editing.bulk_decisions import BulkDecision, accept_suggested, decide_next
from lockwarden.core.review.editing.stale_rows import build_hash_keys
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash

WORLD = every_verdict()


def list_all_keys(review: Review) -> frozenset[HashKey]:
    """Return the key of every hash, as if no filter were active."""
    return frozenset(key for provider in review.providers for key in build_hash_keys(provider, provider.rows))


def test_single_hash_cycles_through_allowed_decisions() -> None:
    review = audited()
    steps = []
    for _ in range(3):
        bulk = decide_next(without_other_roots(review), edge(review), (), SUSPECT)
        review = apply_choices(review, *bulk.decisions)
        steps.append(bulk.decisions)

    assert steps == [((SUSPECT, Decision.DROP),), ((SUSPECT, Decision.KEEP),), ((SUSPECT, Decision.DROP),)]
    assert not bulk.summary


def test_unknown_hash_yields_no_decision() -> None:
    review = audited()

    assert (
        decide_next(without_other_roots(review), edge(review), (), HashKey.from_hash(EDGE.address, MADE_UP)).decisions
        == ()
    )


def test_range_needs_no_evidence_before_the_audit() -> None:
    review = not_audited()
    keys = build_hash_keys(edge(review), edge(review).rows)

    assert Decision.ADD not in dict(decide_next(review, edge(review), keys, keys[0]).decisions).values()


def test_range_applies_decision_only_where_allowed() -> None:
    review = audited()
    keys = build_hash_keys(edge(review), edge(review).rows)
    confirmed = next(
        HashKey.from_hash(EDGE.address, row.hash) for row in edge(review).rows if row.verdict is Verdict.CONFIRMED
    )
    bulk = decide_next(
        without_other_roots(review), edge(review), (*keys, HashKey.from_hash(EDGE.address, MADE_UP)), confirmed
    )

    locked = [key for key, row in zip(keys, edge(review).rows, strict=True) if row.locked]
    assert [key for key, _ in bulk.decisions] == locked
    assert {decision for _, decision in bulk.decisions} == {Decision.DROP}
    assert bulk.summary.startswith(f"drop: {len(locked)} hashes")
    assert "4 skipped" in bulk.summary


def test_finding_in_range_can_be_dropped_but_not_kept() -> None:
    review = audited()
    provider = edge(review)
    keys = build_hash_keys(provider, provider.rows)
    confirmed = HashKey.from_hash(EDGE.address, EDGE.manifest)
    dropped = apply_choices(review, *decide_next(without_other_roots(review), provider, keys, confirmed).decisions)
    kept = decide_next(without_other_roots(dropped), edge(dropped), keys, confirmed)

    assert (SUSPECT, Decision.DROP) in decide_next(without_other_roots(review), provider, keys, confirmed).decisions
    assert {decision for key, decision in kept.decisions if key != SUSPECT} == {Decision.KEEP}
    assert dict(kept.decisions)[SUSPECT] is Decision.UNDECIDED


def test_range_withdraws_the_drop_of_a_bad_hash_without_deciding_to_keep_it() -> None:
    review = audited()
    confirmed = HashKey.from_hash(EDGE.address, EDGE.manifest)
    marked = (SUSPECT, confirmed)
    steps = []
    for _ in range(3):
        bulk = decide_next(without_other_roots(review), edge(review), marked, SUSPECT)
        review = apply_choices(review, *bulk.decisions)
        steps.append((bulk.decisions, bulk.summary))

    assert steps == [
        (((SUSPECT, Decision.DROP), (confirmed, Decision.DROP)), "drop: 2 hashes"),
        (((SUSPECT, Decision.UNDECIDED), (confirmed, Decision.KEEP)), "keep: 2 hashes"),
        (((SUSPECT, Decision.DROP), (confirmed, Decision.DROP)), "drop: 2 hashes"),
    ]


def test_accept_adds_no_package_beside_a_bad_hash_and_counts_findings() -> None:
    review = audited()
    bulk = accept_suggested(without_other_roots(review), [edge(review)], review, list_all_keys(review))

    assert review.find_withheld_suggestions(edge(review)).keys() == {EDGE.zh("linux_arm64"), EDGE.zh("darwin_amd64")}
    assert bulk.decisions == ()
    assert "2 hashes" in bulk.summary
    assert "1 finding" in bulk.summary


def test_accept_all_summary_counts_providers() -> None:
    review = audited()

    assert (
        "5 hashes for 1 provider; skipped 2 hashes"
        in accept_suggested(without_other_roots(review), review.providers, review, list_all_keys(review)).summary
    )


def test_summary_reports_no_suggestions() -> None:
    review = apply_choices(
        audited(),
        *accept_suggested(
            without_other_roots(audited()), audited().providers, audited(), list_all_keys(audited())
        ).decisions,
    )

    assert accept_suggested(
        without_other_roots(review), [review.get_provider(RELAY.address)], review, list_all_keys(review)
    ) == BulkDecision(decisions=(), summary="no suggestions to add; 1 finding to review individually")


def test_summary_counts_unaudited_providers() -> None:
    pending = Review.start(WORLD.lock_file(), settings=ClientSettings(), platforms=())

    assert (
        "6 providers not audited"
        in accept_suggested(without_other_roots(pending), pending.providers, pending, list_all_keys(pending)).summary
    )


def test_bulk_accept_never_includes_findings() -> None:
    review = audited()
    findings = {
        HashKey.from_hash(provider.address, row.hash)
        for provider in review.providers
        for row in provider.rows
        if row.verdict.is_finding
    }

    assert len(findings) == 2
    assert not findings & {
        key
        for key, _ in accept_suggested(
            without_other_roots(review), review.providers, review, list_all_keys(review)
        ).decisions
    }


def test_hash_with_unknown_scheme_is_not_suggested() -> None:
    review = audited()

    assert Hash("md5:x").text not in {
        key.hash
        for key, _ in accept_suggested(
            without_other_roots(review), [review.get_provider(NULL.address)], review, list_all_keys(review)
        ).decisions
    }


def make_key_change() -> tuple[Review, ProviderReview]:
    review = build_change_review()
    return review, review.get_provider(KILN.address)


def test_key_change_disables_bulk_accept() -> None:
    review, provider = make_key_change()
    keys = build_hash_keys(provider, provider.rows)
    dropped = decide_next(without_other_roots(review), provider, keys, keys[0])
    kept = decide_next(without_other_roots(apply_choices(review, *dropped.decisions)), provider, keys, keys[0])
    single = decide_next(apply_choices(review, *dropped.decisions), provider, (), keys[0])

    assert {decision for _, decision in dropped.decisions} == {Decision.DROP}
    assert {decision for _, decision in kept.decisions} == {Decision.UNDECIDED}
    assert "7 hashes" in kept.summary
    assert single.decisions == ((keys[0], Decision.KEEP),)
    assert accept_suggested(without_other_roots(review), [provider], review, list_all_keys(review)).decisions == ()
    assert (
        "skipped 1 provider"
        in accept_suggested(without_other_roots(review), [provider], review, list_all_keys(review)).summary
    )


def test_range_skips_additions_after_key_change() -> None:
    review = build_change_review(
        build_change_store(policy=POLICY.replace(b"/acme/*", b"/acme/gauge").replace(b"6A1B", b"0A1B"))
    )
    gauge = review.get_provider(GAUGE.address)
    offered = [HashKey.from_hash(gauge.address, row.hash) for row in gauge.rows if not row.locked]
    bulk = decide_next(without_other_roots(review), gauge, offered, offered[0])

    assert gauge.key_changed
    assert bulk.decisions == ()
    assert "key changed" in bulk.summary


def test_undisplayed_suggestions_are_not_accepted() -> None:
    review = audited()
    pending = not_audited()

    assert accept_suggested(without_other_roots(review), review.providers, None, list_all_keys(review)).decisions == ()
    assert (
        "no more suggestions"
        in accept_suggested(without_other_roots(review), review.providers, pending, list_all_keys(review)).summary
    )
    assert (
        "skipped 5"
        in accept_suggested(without_other_roots(review), review.providers, pending, list_all_keys(review)).summary
    )


def test_hidden_suggestions_are_skipped() -> None:
    review = audited()
    new = [
        key
        for key, _ in accept_suggested(
            without_other_roots(review), review.providers, review, list_all_keys(review)
        ).decisions
    ]

    some = accept_suggested(without_other_roots(review), review.providers, review, list_all_keys(review) - {new[0]})
    none = accept_suggested(without_other_roots(review), review.providers, review, ())

    assert [key for key, _ in some.decisions] == new[1:]
    assert "1 hidden hash" in some.summary
    assert none.decisions == ()
    assert "no visible suggestions" in none.summary
    assert f"{len(new)} hidden hashes" in none.summary
