"""Verdicts based on trusted and untrusted evidence bundles."""

from datetime import UTC, datetime, timedelta

from builders.audits import (
    DARWIN,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    SUMS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    non_gpg_signed,
    origin_with,
    package,
    reported,
    seen_signature,
    signed,
    trusted,
    zh,
    zh_list,
)
from builders.policies import STRANGER
from builders.policies import key as pinned
from builders.policy_strategies import policies, signed_worlds
from builders.review_contexts import build_context
from builders.reviews import entry
from builders.strategies import hashes
from builders.tables import table
from hypothesis import given
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.recorded import RecordedEvidence, format_age
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, RegistryDate, SourceResult
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.context import ReviewContext, build_evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.review.verdicts.recorded_evidence import (
    get_bundle_hint,
    mark_as_recorded,
    require_recorded_origin,
    restrict_untrusted_bundle,
)
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.trust.policy.model import NO_POLICY, OtherKey, Policy, Rule, SavedSources, TrustedKey
from lockwarden.core.values import ProblemCode, ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.provider_patterns import ProviderPattern

NOW = datetime(2026, 6, 4, 12, tzinfo=UTC)
UNSIGNED = RecordedEvidence(
    digest="a" * 64,
    made=datetime(2026, 6, 1, 12, tzinfo=UTC),
    age=timedelta(days=3),
    tool="1.0",
    doubt="nobody has signed it",
)
SSH = "SHA256:lbmsoA0yIEcEiVDRnMWuzm+nV+3ZEEpVIURqFoeSspg"
TRUSTED = replace(UNSIGNED, signer="alice@example.test", fingerprint=SSH, doubt="")
SIGNED = replace(UNSIGNED, fingerprint=SSH, doubt="nobody named it")


def evaluate(
    hash_: Hash, recorded: RecordedEvidence | None, *answers: SourceResult, policy: Policy = NO_POLICY
) -> Evaluation:
    release = audit(*answers)
    restricted = build_context(policy=policy, now=NOW).apply_policy_to(
        release if recorded is None else mark_as_recorded(release, recorded)
    )
    return evaluate_locked_hash(hash_, build_evidence(restricted, frozenset({LINUX})))


def policy_with(*keys: TrustedKey | OtherKey) -> Policy:
    return Policy(
        path=".lockwarden.hcl",
        keys=tuple(key for key in keys if isinstance(key, TrustedKey)),
        other_keys=tuple(key for key in keys if isinstance(key, OtherKey)),
    )


def ssh_key(providers: str = "*/*/*", *, not_after: datetime | None = None, owner: str = "Build team") -> OtherKey:
    return OtherKey(
        rule=Rule(".lockwarden.hcl", 7),
        scheme=SignatureScheme.SSHSIG,
        fingerprint=SSH,
        owner=owner,
        providers=(ProviderPattern.parse(providers),),
        not_after=not_after,
    )


def test_trusted_bundle_matches_live_verdict_and_reports_age() -> None:
    origin = origin_with(LINUX, listed_too=(DARWIN,))
    for hash_ in (zh("linux_amd64"), h1("linux_amd64"), zh("nobody"), h1("nobody")):
        live, recorded = evaluate(hash_, None, origin), evaluate(hash_, TRUSTED, origin)
        assert recorded.verdict is live.verdict
        assert len(recorded.reasons) == len(live.reasons) + 1
        last = recorded.reasons[-1]
        assert last.tone is Tone.NOTE
        assert last.kind is ReasonKind.FROM_BUNDLE
        assert all(detail in last.text for detail in ("2026-06-01 12:00 UTC", "3 days ago", "alice@example.test"))
        assert last.text.endswith("verified on this machine") is (hash_ == zh("linux_amd64"))
    message = " ".join(reason.text for reason in evaluate(h1("linux_amd64"), TRUSTED, origin).reasons)
    assert "2026-06-01" in message
    assert "not locally" in message
    assert "computed locally" not in message
    unlocked = mark_as_recorded(audit(origin), TRUSTED)
    offered = evaluate_unlocked_hash(
        zh("darwin_arm64"), build_evidence(ReviewContext().apply_policy_to(unlocked), frozenset()), recorded="x"
    )
    assert (offered.verdict, offered.reasons[-1].tone) == (Verdict.NEW, Tone.NOTE)


@table(
    ("hash_", "no_key", "matching_key", "other_key"),
    [
        (zh("linux_amd64"), Verdict.UNCHECKED, Verdict.CONFIRMED, Verdict.UNCHECKED),
        (zh("darwin_arm64"), Verdict.UNCHECKED, Verdict.CONFIRMED, Verdict.UNCHECKED),
        (h1("linux_amd64"), Verdict.UNCHECKED, Verdict.UNCHECKED, Verdict.UNCHECKED),
        (zh("nobody"), Verdict.UNCHECKED, Verdict.DISOWNED, Verdict.UNCHECKED),
        (h1("nobody"), Verdict.UNCHECKED, Verdict.UNCHECKED, Verdict.UNCHECKED),
    ],
)
def test_untrusted_bundle_requires_pinned_key_signature(
    hash_: Hash, no_key: Verdict, matching_key: Verdict, other_key: Verdict
) -> None:
    origin = origin_with(LINUX, listed_too=(DARWIN,))
    origin = replace(origin, absent=frozenset({DARWIN}))
    assert evaluate(hash_, UNSIGNED, origin).verdict is no_key
    assert evaluate(hash_, UNSIGNED, origin, policy=policy_with(pinned())).verdict is matching_key
    assert evaluate(hash_, UNSIGNED, origin, policy=policy_with(pinned(STRANGER))).verdict is other_key


def test_bundle_key_must_match_provider_and_be_current() -> None:
    origin = origin_with(LINUX)
    for key, verdict in (
        (ssh_key(), Verdict.CONFIRMED),
        (ssh_key("registry.example.test/acme/*", not_after=NOW), Verdict.CONFIRMED),
        (ssh_key("registry.example.test/other/*"), Verdict.UNCHECKED),
        (ssh_key(not_after=NOW - timedelta(seconds=1)), Verdict.UNCHECKED),
        (replace(ssh_key(), fingerprint="SHA256:another"), Verdict.UNCHECKED),
        (replace(ssh_key(), scheme=SignatureScheme.COSIGN_KEY), Verdict.UNCHECKED),
    ):
        assert evaluate(h1("linux_amd64"), SIGNED, origin, policy=policy_with(key)).verdict is verdict
        assert evaluate(h1("linux_amd64"), UNSIGNED, origin, policy=policy_with(key)).verdict is Verdict.UNCHECKED
    message = evaluate(h1("linux_amd64"), SIGNED, origin, policy=policy_with(ssh_key())).reasons[-1].text
    assert "Build team (.lockwarden.hcl line 7)" in message
    unnamed = evaluate(h1("linux_amd64"), SIGNED, origin, policy=policy_with(ssh_key(owner=""))).reasons[-1].text
    assert "key (.lockwarden.hcl line 7)" in unnamed


def test_untrusted_not_found_becomes_unavailable() -> None:
    gone = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)
    down = make_source_result(
        ORIGIN, outcome=Outcome.NO_ANSWER, detail="connection refused", hint="try again", platforms=None
    )
    (result,) = restrict_untrusted_bundle(mark_as_recorded(audit(gone), UNSIGNED), NO_POLICY, NOW).source_answers
    assert result.outcome is Outcome.NO_ANSWER
    assert UNSIGNED.doubt in result.detail
    (result,) = restrict_untrusted_bundle(mark_as_recorded(audit(down), UNSIGNED), NO_POLICY, NOW).source_answers
    assert (result.outcome, result.detail, result.hint) == (Outcome.NO_ANSWER, "connection refused", "try again")


def test_untrusted_bundle_keeps_only_signed_evidence() -> None:
    other = replace(SUMS, sha256="9" * 64)
    result = make_source_result(
        ORIGIN,
        (zh("one"), signed(LINUX)),
        (zh("one"), signed(LINUX, fingerprint=STRANGER)),
        (zh("one"), reported(LINUX)),
        (zh("two"), signed(DARWIN, refused="of another release")),
        (h1("one"), computed(LINUX, package_zh=zh("one"))),
        packages=(package(LINUX, zh=zh("one"), h1=h1("one")), package(DARWIN, outcome=Outcome.NOT_THERE)),
        platforms=(LINUX, DARWIN),
        lists=(
            zh_list(zh("one"), signers=(FINGERPRINT, STRANGER)),
            zh_list(zh("two"), documents=(other,)),
            zh_list(documents=()),
        ),
    )
    mirrored = make_source_result(MIRROR, (zh("one"), listed(LINUX)), (zh("one"), trusted(LINUX)))
    release = mark_as_recorded(audit(result, mirrored), UNSIGNED)
    origin, mirror = restrict_untrusted_bundle(release, policy_with(pinned()), NOW).source_answers
    assert [observation.vouches for _, observation in origin.observations] == [True, False, False, False, False]
    assert [hash_list.hashes for hash_list in origin.lists] == [frozenset({zh("one")})]
    assert origin.lists[0].signers == frozenset({FINGERPRINT})
    assert [download.outcome for download in origin.packages] == [Outcome.NO_ANSWER, Outcome.NOT_THERE]
    assert origin.packages[0].hashes == frozenset()
    assert not any(observation.vouches for _, observation in mirror.observations)
    assert mirror.outcome is Outcome.NO_ANSWER
    again = restrict_untrusted_bundle(
        restrict_untrusted_bundle(release, policy_with(pinned()), NOW), policy_with(pinned()), NOW
    )
    assert again == restrict_untrusted_bundle(release, policy_with(pinned()), NOW)


def test_bundle_without_origin_must_be_trusted() -> None:
    """Without an origin, a mirror can confirm a hash by itself, for example with a trusted signature."""
    observation = non_gpg_signed(LINUX, signature=seen_signature())
    result = make_source_result(MIRROR, (zh("one"), observation), (zh("two"), computed(LINUX, source=MIRROR)))
    key = replace(ssh_key(), scheme=SignatureScheme.COSIGN_KEY, fingerprint=observation.signature.signer.fingerprint)
    for hash_ in (zh("one"), zh("two")):
        for recorded, verdict in (
            (None, Verdict.CONFIRMED),
            (TRUSTED, Verdict.CONFIRMED),
            (UNSIGNED, Verdict.UNCHECKED),
        ):
            assert evaluate(hash_, recorded, result, policy=policy_with(key)).verdict is verdict
    (_, origin) = restrict_untrusted_bundle(mark_as_recorded(audit(result), UNSIGNED), NO_POLICY, NOW).source_answers
    assert (origin.source.id, origin.source.is_origin, origin.outcome) == ("direct", True, Outcome.NO_ANSWER)
    named_direct = replace(result, source=replace(MIRROR, id="direct"))
    (_, origin) = restrict_untrusted_bundle(
        mark_as_recorded(audit(named_direct), UNSIGNED), NO_POLICY, NOW
    ).source_answers
    assert origin.source.id == "direct (not recorded)"
    reasons = evaluate(zh("one"), UNSIGNED, result).reasons
    assert any("no response from the origin registry" in reason.text for reason in reasons)


def test_cosign_signature_does_not_override_signed_checksums() -> None:
    observation = non_gpg_signed(LINUX, signature=seen_signature())
    result = make_source_result(MIRROR, (zh("linux_amd64"), observation), (zh("other"), observation))
    key = replace(ssh_key(), scheme=SignatureScheme.COSIGN_KEY, fingerprint=observation.signature.signer.fingerprint)
    rules = policy_with(key, pinned())
    assert evaluate(zh("linux_amd64"), UNSIGNED, origin_with(LINUX), result, policy=rules).verdict is Verdict.CONFIRMED
    assert evaluate(zh("other"), UNSIGNED, origin_with(LINUX), result, policy=rules).verdict is Verdict.DISOWNED


def test_review_stores_restricted_audit() -> None:

    release = mark_as_recorded(audit(origin_with(LINUX)), UNSIGNED)
    evaluator = BatchEvaluator(ClientSettings())
    review = evaluator.review(entry(h1("linux_amd64")), release, platforms=frozenset({LINUX}), context=ReviewContext())
    assert review.audit is not None
    assert not any(disposition.verified_locally for disposition in review.audit.dispositions.values())
    assert [row.verdict for row in review.rows if row.locked] == [Verdict.UNCHECKED]


@given(release=signed_worlds(), hash_=hashes, rules=policies)
def test_bundle_never_confirms_more_than_live_audit(release: Audit, hash_: Hash, rules: Policy) -> None:
    live = evaluate_locked_hash(
        hash_, build_evidence(build_context(policy=rules, now=NOW).apply_policy_to(release), frozenset())
    )
    for recorded in (TRUSTED, UNSIGNED):
        restricted = build_context(policy=rules, now=NOW).apply_policy_to(mark_as_recorded(release, recorded))
        replayed = evaluate_locked_hash(hash_, build_evidence(restricted, frozenset()))
        if recorded is TRUSTED:
            assert replayed.verdict is live.verdict
        elif replayed.verdict is Verdict.CONFIRMED:
            assert live.verdict is Verdict.CONFIRMED
            assert hash_.scheme == "zh"
            assert rules.keys


@table(
    ("age", "expected"),
    [
        (timedelta(minutes=-6), "ahead of this machine's clock"),
        (timedelta(minutes=-4), "less than an hour ago"),
        (timedelta(minutes=59), "less than an hour ago"),
        (timedelta(hours=1), "1 hour ago"),
        (timedelta(hours=47, minutes=59), "47 hours ago"),
        (timedelta(days=2), "2 days ago"),
        (timedelta(days=800, hours=5), "800 days ago"),
    ],
)
def test_format_age(age: timedelta, expected: str) -> None:
    assert format_age(age) == expected


def policy_with_origin(pattern: str, *keys: TrustedKey) -> Policy:
    block = SavedSources(rule=pinned().rule, providers=(ProviderPattern.parse(pattern),), mirrors=(), with_origin=True)
    return replace(policy_with(*keys), sources=(block,))


def test_with_origin_needs_a_recorded_origin_only_for_its_providers() -> None:
    mirrored = make_source_result(MIRROR)
    recorded = mark_as_recorded(audit(mirrored), TRUSTED)
    assert require_recorded_origin(recorded, policy_with_origin("*/*/*")).origin.outcome is Outcome.NO_ANSWER
    assert require_recorded_origin(recorded, policy_with_origin("other/*")) == recorded
    assert require_recorded_origin(audit(mirrored), policy_with_origin("*/*/*")).origin is None


def test_recorded_proxy_replaces_a_public_origin_only_with_a_pinned_key() -> None:
    recorded = mark_as_recorded(audit(replace(make_source_result(ORIGIN), proxy="proxy.example.test")), TRUSTED)
    public = replace(recorded, address=ProviderAddress.parse("registry.terraform.io/acme/widget"))
    private = replace(recorded, address=ProviderAddress.parse("registry.corp.test/acme/widget"))
    key = replace(pinned(), providers=(ProviderPattern.parse("*/*/*"),))
    assert require_recorded_origin(public, policy_with_origin("*/*/*")).origin.outcome is Outcome.NO_ANSWER
    assert require_recorded_origin(public, policy_with_origin("*/*/*", key)) == public
    assert require_recorded_origin(private, policy_with_origin("*/*/*")) == private


def test_only_a_new_bundle_helps_one_that_is_too_old() -> None:
    origin, too_old = origin_with(LINUX), replace(UNSIGNED, is_too_old=True)
    assert mark_as_recorded(audit(origin), UNSIGNED).problems == ()
    (problem,) = mark_as_recorded(audit(origin), too_old).problems
    assert problem.code is ProblemCode.EVIDENCE_TOO_OLD
    assert problem.code.is_incomplete
    assert not problem.code.can_be_ignored
    reasons = evaluate(h1("linux_amd64"), too_old, origin).reasons
    assert [reason.text for reason in reasons if reason.kind is ReasonKind.HINT] == [problem.hint]
    assert not any("not signed by a trusted key" in reason.text for reason in reasons)
    assert get_bundle_hint(UNSIGNED) != problem.hint


def test_untrusted_bundle_does_not_prove_the_release_date() -> None:
    dated = replace(audit(origin_with(LINUX)), registry_date=RegistryDate(at=NOW))
    date = restrict_untrusted_bundle(mark_as_recorded(dated, UNSIGNED), NO_POLICY, NOW).registry_date
    assert date.at is None
    assert date.error
