"""Non-GPG signatures are accepted only under a policy rule, and never override GPG evidence."""

from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.audits import (
    COSIGN_KEY,
    DARWIN,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    SIGNED_AT,
    audit,
    computed,
    h1,
    make_source_result,
    non_gpg_signed,
    package,
    reported,
    seen_signature,
    signed,
    zh,
    zh_list,
)
from builders.policies import policy
from builders.review_contexts import build_context
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.dispositions import Summary, merge_observations
from lockwarden.core.authentication.evidence.observations import Observation
from lockwarden.core.authentication.evidence.seen_signatures import (
    SeenSignature,
    describe_other_signature,
    list_signature_evidence,
)
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.authentication.keys.schemes import EvidenceState, LogState, SignatureScheme, Signer
from lockwarden.core.review.checks.requirements import is_signed_with
from lockwarden.core.review.model.context import build_evidence
from lockwarden.core.review.signers.other_signatures import collect_other_signings, collect_run_signings
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.trust.policy.applied_policy import apply_policy
from lockwarden.core.trust.policy.model import OtherKey, Policy, Rule, TrustedKey
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.provider_patterns import ProviderPattern

NOW = datetime(2027, 1, 1, tzinfo=UTC)
LATER = datetime(2028, 1, 1, tzinfo=UTC)
GOOD = seen_signature()
PLATFORMS = frozenset({LINUX})


def make_key(
    *, fingerprint: str = COSIGN_KEY, providers: str = "registry.example.test/acme/*", **fields: object
) -> OtherKey:
    return OtherKey(
        rule=Rule("policy.hcl", 3),
        scheme=SignatureScheme.COSIGN_KEY,
        fingerprint=fingerprint,
        owner="Acme",
        providers=(ProviderPattern.parse(providers),),
        **fields,  # type: ignore[arg-type]
    )


def make_policy(*keys: OtherKey, **fields: object) -> Policy:
    return replace(policy(), path="policy.hcl", other_keys=keys, **fields)


def make_mirror(signature: SeenSignature = GOOD, *, installed: bool = True) -> SourceResult:
    """Build a mirror result whose index lists two packages, one of them downloaded."""
    packages = [package(LINUX, zh=zh("linux"), h1=h1("linux"), promised=[zh("linux")])] if installed else []
    observations: list[tuple[Hash, Observation]] = [
        (zh("linux"), non_gpg_signed(LINUX, signature=signature)),
        (zh("darwin"), non_gpg_signed(DARWIN, signature=signature)),
        (zh("linux"), computed(LINUX, source=MIRROR, package_zh=zh("linux"))),
        (h1("linux"), computed(LINUX, source=MIRROR, package_zh=zh("linux"))),
    ]
    return replace(make_source_result(MIRROR, *observations, packages=packages), other_signatures=(signature,))


def make_origin(*seeds: str, authenticated: bool = True) -> SourceResult:
    observations = [(zh(seed), signed(LINUX) if authenticated else reported(LINUX)) for seed in seeds]
    listing = zh_list(*map(zh, seeds), authenticated=authenticated)
    return make_source_result(ORIGIN, *observations, packages=[], lists=[listing])


def evaluate(rules: Policy, audit_result: Audit, now: datetime = NOW) -> Evidence:
    return build_evidence(apply_policy(rules, audit_result, now), PLATFORMS)


def test_trusted_key_confirms_hashes_of_signed_index() -> None:
    evidence = evaluate(make_policy(make_key()), audit(make_mirror()))
    verdict = evaluate_locked_hash(zh("darwin"), evidence)
    assert verdict.verdict is Verdict.CONFIRMED
    assert "policy.hcl line 3" in verdict.reasons[0].text
    offer = evaluate_unlocked_hash(zh("darwin"), evidence, recorded="")
    assert offer.verdict is Verdict.NEW
    assert offer.reasons[0].kind is ReasonKind.TRUSTED_SIGNER
    assert all(detail in offer.reasons[0].text for detail in ("policy.hcl line 3", COSIGN_KEY))


@pytest.mark.parametrize(
    "rules",
    [
        make_policy(),
        make_policy(make_key(fingerprint=f"sha256:{'b' * 64}")),
        make_policy(make_key(providers="registry.example.test/other/*")),
    ],
    ids=["no rule", "another key", "for other providers"],
)
def test_signature_without_matching_rule_is_ignored(rules: Policy) -> None:
    evidence = evaluate(rules, audit(make_mirror()))
    assert evaluate_locked_hash(zh("darwin"), evidence).verdict is Verdict.UNCHECKED
    assert evaluate_unlocked_hash(zh("darwin"), evidence, recorded="").verdict is Verdict.OFFERED
    assert not evidence.audit.dispositions[zh("darwin")].signed_otherwise_by
    reason = evaluate_locked_hash(zh("darwin"), evidence).reasons[0].text
    assert "does not trust" in reason


def test_hash_is_only_offered_if_no_package_was_downloaded() -> None:
    evidence = evaluate(make_policy(make_key()), audit(make_mirror(installed=False)))
    assert evaluate_unlocked_hash(zh("darwin"), evidence, recorded="").verdict is Verdict.OFFERED


@pytest.mark.parametrize("outcome", [Outcome.ANSWERED, Outcome.NO_ANSWER])
def test_signature_never_overrides_or_replaces_the_origin(outcome: Outcome) -> None:
    by_origin = (
        make_origin("linux")
        if outcome is Outcome.ANSWERED
        else make_source_result(ORIGIN, outcome=outcome, detail="silent")
    )
    evidence = evaluate(make_policy(make_key()), audit(by_origin, make_mirror()))
    verdict = evaluate_locked_hash(zh("darwin"), evidence).verdict
    assert verdict is (Verdict.DISOWNED if outcome is Outcome.ANSWERED else Verdict.UNCHECKED)
    assert evaluate_unlocked_hash(zh("darwin"), evidence, recorded="").verdict is Verdict.OFFERED


def test_signature_is_accepted_if_origin_also_lists_the_hash() -> None:
    evidence = evaluate(make_policy(make_key()), audit(make_origin("linux", "darwin"), make_mirror()))
    sufficient = [
        observation
        for observation in evidence.get_observations(zh("darwin"))
        if evidence.is_sufficient(zh("darwin"), observation)
    ]
    assert len(sufficient) == 2


@table("state", list(EvidenceState))
def test_signature_state_does_not_affect_gpg_result(state: EvidenceState) -> None:
    origin_only = audit(make_origin("linux"))
    signature = seen_signature(state=state)
    with_mirror = audit(make_origin("linux"), make_mirror(signature))
    rules = make_policy(
        make_key(),
        keys=(
            TrustedKey(
                rule=Rule("policy.hcl", 1),
                fingerprint=FINGERPRINT,
                owner="",
                providers=(ProviderPattern.parse("*/*/*"),),
            ),
        ),
    )
    alone, both = evaluate(rules, origin_only), evaluate(rules, with_mirror)
    assert (
        evaluate_locked_hash(zh("linux"), alone).verdict
        is evaluate_locked_hash(zh("linux"), both).verdict
        is Verdict.CONFIRMED
    )
    for evidence in (alone, both):
        assert evidence.audit.dispositions[zh("linux")].signed_by_gpg_key_ids == {FINGERPRINT[-16:]}
        assert evidence.audit.summary is Summary.SIGNED


def test_summary_reflects_only_gpg_signatures() -> None:
    applied = apply_policy(make_policy(make_key()), audit(make_mirror()), NOW).audit
    assert applied.summary is Summary.VERIFIED_CHECKSUM
    disposition = applied.dispositions[zh("darwin")]
    assert disposition.signed_by_gpg_key_ids == frozenset()
    assert disposition.signed_otherwise_by == {Signer(scheme=SignatureScheme.COSIGN_KEY, fingerprint=COSIGN_KEY)}


def test_signers_of_one_document_are_merged() -> None:
    other = f"sha256:{'b' * 64}"
    signatures = [seen_signature(rule="policy", fingerprint=signer_id) for signer_id in (COSIGN_KEY, other)]
    observations = [non_gpg_signed(LINUX, signature=signature) for signature in signatures]
    assert {signer.fingerprint for signer in merge_observations(observations).signed_otherwise_by} == {
        COSIGN_KEY,
        other,
    }


@table(
    ("signed_at", "now", "accepted"),
    [(None, NOW, True), (None, LATER, False), (NOW, LATER, True), (LATER, NOW, False)],
    ids=["in time", "over, no time proven", "over, signed in time", "signed too late"],
)
def test_key_expiry_uses_verified_timestamp_or_now(signed_at: datetime | None, now: datetime, accepted: bool) -> None:
    rules = make_policy(make_key(not_after=datetime(2027, 6, 1, tzinfo=UTC)))
    (signing,) = collect_other_signings(
        build_context(policy=rules, now=now), audit(make_mirror(seen_signature(signed_at=signed_at)))
    )
    assert signing.signature.counts is accepted
    assert signing.signature.state is (EvidenceState.GOOD if accepted else EvidenceState.KEY_EXPIRED)
    assert accepted or "2027-06-01" in signing.signature.detail


def test_every_policy_must_trust_the_signer() -> None:
    review_ = review(
        [zh("darwin")],
        audit(make_mirror()),
        standards=build_context(policy=make_policy(make_key(), also=(make_policy(),))),
    )
    (signing,) = collect_run_signings([review_])
    assert not signing.signature.counts
    assert signing.hashes == {zh("linux"), zh("darwin")}


def test_trusted_key_replaces_gpg_pin_only_for_mirror_packages() -> None:
    pin = TrustedKey(rule=Rule("policy.hcl", 1), fingerprint=FINGERPRINT, owner="", providers=make_key().providers)
    rules = make_policy(make_key(), keys=(pin,))
    assert evaluate_locked_hash(h1("linux"), evaluate(rules, audit(make_mirror()))).verdict is Verdict.CONFIRMED
    unsigned = make_source_result(
        ORIGIN,
        (zh("linux"), reported(LINUX)),
        (zh("linux"), computed(LINUX, package_zh=zh("linux"))),
        (h1("linux"), computed(LINUX, package_zh=zh("linux"))),
        lists=[zh_list(zh("linux"), authenticated=False)],
    )
    assert (
        evaluate_locked_hash(h1("linux"), evaluate(rules, audit(unsigned, make_mirror()))).verdict
        is not Verdict.CONFIRMED
    )


def test_missing_required_signature_fails() -> None:
    rules = 'require {\n  providers = ["*/*/*"]\n  signatures = ["cosign-key"]\n}\n'

    required = read_policy(rules.encode(), path="policy.hcl", folder=Path("/")).requirements
    locked = [zh("linux"), zh("darwin"), h1("linux")]

    def list_messages(keys: tuple[OtherKey, ...], *results: SourceResult) -> list[str]:
        context = build_context(policy=make_policy(*keys, requirements=required), now=NOW)
        problems = review(locked, audit(*results), standards=context).providers[0].problems
        return [problem.message for problem in problems if problem.code == "signature-required"]

    assert list_messages((make_key(),), make_mirror()) == []
    (untrusted,) = list_messages((), make_mirror())
    assert "cosign-key" in untrusted
    assert "2 of the locked hashes" in untrusted
    (uncovered,) = list_messages((make_key(),), make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="silent"))
    assert "any locked hash" in uncovered
    assert "policy.hcl line 1" in uncovered


def test_is_signed_with_checks_only_the_given_scheme() -> None:
    evidence = evaluate(make_policy(make_key()), audit(make_origin("linux"), make_mirror()))
    assert is_signed_with(SignatureScheme.GPG, zh("linux"), evidence)
    assert is_signed_with(SignatureScheme.COSIGN_KEY, h1("linux"), evidence)
    assert not is_signed_with(SignatureScheme.SSHSIG, h1("linux"), evidence)
    assert not is_signed_with(SignatureScheme.GPG, zh("darwin"), evidence)


@table(
    ("signature", "expected"),
    [
        (
            seen_signature(rule="policy"),
            f"1.2.3, which does not identify the provider or version, is signed by {COSIGN_KEY} (cosign-key)",
        ),
        (
            seen_signature(state=EvidenceState.NO_KNOWN_KEY, fingerprint=""),
            "the index of 1.2.3 has an unverified cosign-key signature from an unknown key",
        ),
        (
            seen_signature(state=EvidenceState.NO_KNOWN_KEY),
            f"unverified cosign-key signature from an unknown key claiming to be {COSIGN_KEY}",
        ),
        (
            seen_signature(state=EvidenceState.BAD, detail="why"),
            f"by {COSIGN_KEY} on the index of 1.2.3 is not accepted (bad signature): why",
        ),
    ],
)
def test_description_matches_signature_state(signature: SeenSignature, expected: str) -> None:
    assert describe_other_signature(signature).endswith(expected)


def test_evidence_labels_claims_and_timestamps() -> None:
    signature = replace(seen_signature(claims=(("release", "1.2.3"),)), log=LogState.NOT_CHECKED)
    assert list_signature_evidence(signature)[-2:] == (
        "transparency log: not checked, no verified timestamp",
        "the signer claims release: 1.2.3",
    )
    assert ", verified timestamp" in list_signature_evidence(replace(signature, signed_at=SIGNED_AT))[3]
    assert "on 2026-05-01" in describe_other_signature(replace(signature, signed_at=SIGNED_AT))


def test_identity_name_includes_subject_issuer_and_source() -> None:
    signer = Signer(scheme=SignatureScheme.SIGSTORE, issuer="https://a.test", subject="https://b.test/release@v1")
    assert signer.name == "https://b.test/release@v1 by https://a.test"
    assert signer.short == "sigstore release"
    built = replace(signer, source_repository="https://c.test", source_ref="v1")
    assert built.name.endswith("by https://a.test, built from https://c.test at v1")
    assert Signer(scheme=SignatureScheme.COSIGN_KEY).name == ""
