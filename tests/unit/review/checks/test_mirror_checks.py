"""Verdicts and findings when a mirror is queried without the origin."""

from datetime import timedelta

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
    seen_signature,
    zh,
)
from builders.policies import key as gpg_key
from builders.policies import mirror, policy, requirement, signed_by
from builders.review_contexts import build_context
from builders.reviews import entry
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.recorded import RecordedEvidence
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceKind, SourceResult
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.policy.model import NO_POLICY, OtherKey, Policy, Rule
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash

AWS_MANIFEST = Hash("zh:9b12af85486a96aedd8d7984b0ff811a4b42e3d88dad1a3fb4c0b580d04fa425")
OTHER_MANIFEST = Hash("zh:f569b65999264a9416862bca5cd2a6177d94ccb0424f3a4ef424428912b9cb3c")
SERVED = replace(
    make_source_result(
        MIRROR,
        (h1("linux"), computed(LINUX, source=MIRROR, package_zh=zh("linux"))),
        packages=[package(LINUX, zh=zh("linux"), h1=h1("linux"))],
    ),
    platforms=frozenset({LINUX}),
)
REQUIRE_ORIGIN = replace(requirement(), origin=True)


def evaluate(rules: Policy, *results: SourceResult, extra: tuple[Hash, ...] = ()) -> ProviderReview:
    return review_provider(
        entry(h1("linux"), *extra),
        audit(*results),
        settings=ClientSettings(),
        platforms=frozenset({LINUX}),
        context=build_context(policy=rules),
    )


def list_codes(rules: Policy, *results: SourceResult) -> list[str]:
    return [problem.code for problem in evaluate(rules, *results).problems]


@pytest.mark.parametrize(
    ("rules", "codes", "exit_code"),
    [
        (NO_POLICY, ["mirror-only"], 0),
        (policy(REQUIRE_ORIGIN), ["origin-required"], 1),
        (policy(REQUIRE_ORIGIN, mirror()), [], 0),
    ],
)
def test_mirror_alone(rules: Policy, codes: list[str], exit_code: int) -> None:
    assert list_codes(rules, SERVED) == codes
    assert evaluate(rules, SERVED).exit_code == exit_code


def test_required_origin_must_have_the_release() -> None:
    assert "origin-required" in list_codes(
        policy(REQUIRE_ORIGIN), SERVED, make_source_result(ORIGIN, outcome=Outcome.NOT_THERE)
    )


@pytest.mark.parametrize("rules", [NO_POLICY, policy(mirror(), requirement(signed=True))])
@pytest.mark.parametrize("manifest", [AWS_MANIFEST, OTHER_MANIFEST])
def test_standard_manifest_passes_behind_a_mirror(rules: Policy, manifest: Hash) -> None:
    assert evaluate(rules, SERVED, extra=(manifest,)).exit_code == 0


def test_origin_still_disowns_an_unlisted_manifest() -> None:
    review = evaluate(NO_POLICY, signed_by(FINGERPRINT, downloaded=[LINUX]), extra=(AWS_MANIFEST,))
    assert next(row.verdict for row in review.rows if row.hash == AWS_MANIFEST) is Verdict.DISOWNED


@pytest.mark.parametrize(
    ("rules", "leftover", "verdict"),
    [
        (NO_POLICY, zh("other"), Verdict.UNCHECKED),
        (policy(mirror()), zh("other"), Verdict.UNCHECKED),
        (policy(mirror()), h1("other"), Verdict.UNEXPLAINED),
    ],
)
def test_leftover_hash_suggests_the_origin(rules: Policy, leftover, verdict: Verdict) -> None:
    row = next(row for row in evaluate(rules, SERVED, extra=(leftover,)).rows if row.hash == leftover)
    assert row.verdict is verdict
    assert "--with-origin" in row.reasons[-1].text


def test_pinned_cosign_key_warns_unless_it_signed_or_is_required() -> None:
    scheme = SignatureScheme.COSIGN_KEY
    key = OtherKey(
        rule=Rule("policy.hcl", 1), scheme=scheme, fingerprint=COSIGN_KEY, owner="", providers=mirror().providers
    )
    pinned = Policy(other_keys=(key,))
    unsigned = replace(SERVED, source=replace(MIRROR, kind=SourceKind.OCI_MIRROR))
    observations = (*unsigned.observations, (zh("linux"), non_gpg_signed(LINUX, signature=seen_signature())))
    signed = replace(unsigned, other_signatures=(seen_signature(),), observations=observations)
    another_key = Policy(other_keys=(replace(key, fingerprint=f"sha256:{'b' * 64}"),))
    required = replace(pinned, requirements=(replace(requirement(), signatures=frozenset({scheme})),))
    assert list_codes(pinned, signed) == []
    unsigned_mac = (h1("darwin"), computed(DARWIN, source=MIRROR, package_zh=zh("darwin")))
    partly_signed = replace(signed, observations=(*observations, unsigned_mac))
    assert "mirror-only" in {
        problem.code for problem in evaluate(pinned, partly_signed, extra=(h1("darwin"),)).problems
    }
    assert list_codes(pinned, unsigned) == ["signer-not-enforced", "mirror-only"]
    assert list_codes(another_key, signed) == ["signer-not-enforced", "mirror-only"]
    assert list_codes(required, unsigned) == ["signature-required", "mirror-only"]


@pytest.mark.parametrize(("locked", "exit_code"), [("linux_amd64", 0), ("darwin_arm64", 3)])
def test_unsigned_bundle_confirms_only_what_the_live_mirror_serves(locked: str, exit_code: int) -> None:
    archive, content = zh("linux_amd64"), h1("linux_amd64")
    live = replace(
        SERVED,
        observations=((content, computed(LINUX, source=MIRROR, package_zh=archive)),),
        packages=(package(LINUX, zh=archive, h1=content),),
    )
    bundle = RecordedEvidence(digest="", made=SIGNED_AT, age=timedelta(), tool="", live_sources=(MIRROR.id,))
    replayed = replace(audit(signed_by(FINGERPRINT, downloaded=[LINUX, DARWIN]), live), recorded=bundle)
    context = build_context(policy=policy(gpg_key()))
    review = review_provider(
        entry(h1(locked)), replayed, settings=ClientSettings(), platforms=frozenset({LINUX}), context=context
    )
    assert review.exit_code == exit_code
