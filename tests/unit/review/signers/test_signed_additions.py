"""Non-GPG signers in write warnings, policy proposals and problems."""

from datetime import UTC, date, datetime
from pathlib import Path

from builders.audits import (
    COSIGN_KEY,
    DARWIN,
    LINUX,
    MIRROR,
    audit,
    computed,
    make_source_result,
    non_gpg_signed,
    package,
    seen_signature,
    zh,
)
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file, review
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Observation
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme, Signer
from lockwarden.core.review.editing.write_warnings import Consequence, collect_write_warnings, describe_signed_additions
from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.signers.policy_proposal import propose_policy
from lockwarden.core.review.signers.signers_proposal import propose_other_signers
from lockwarden.core.trust.policy.model import OtherKey, Policy, Rule
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.trust.policy.signature_problems import report_other_signatures
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.severity import Severity

RULE = OtherKey(
    rule=Rule("policy.hcl", 3),
    scheme=SignatureScheme.COSIGN_KEY,
    fingerprint=COSIGN_KEY,
    owner="",
    providers=(ProviderPattern.parse("*/*/*"),),
)
CONTEXT = build_context(policy=Policy(path="policy.hcl", other_keys=(RULE,)), now=datetime(2027, 1, 1, tzinfo=UTC))


def audit_mirror(*states: EvidenceState) -> Audit:
    signatures = tuple(seen_signature(state=state) for state in states or (EvidenceState.GOOD,))
    observations: list[tuple[Hash, Observation]] = [
        (zh("linux"), computed(LINUX, source=MIRROR, package_zh=zh("linux"))),
        *(
            (zh(seed), non_gpg_signed(platform, signature=signature))
            for seed, platform in (("linux", LINUX), ("darwin", DARWIN))
            for signature in signatures
        ),
    ]
    packages = [package(LINUX, zh=zh("linux"), promised=[zh("linux")])]
    return audit(replace(make_source_result(MIRROR, *observations, packages=packages), other_signatures=signatures))


def test_write_warning_names_the_signer() -> None:
    initial = review([], audit_mirror(), standards=CONTEXT)
    (provider,) = initial.providers
    keys = [(HashKey.from_hash(provider.address, hash_), Decision.ADD) for hash_ in (zh("linux"), zh("darwin"))]
    decided = initial.with_decisions(Decisions().decide(keys))
    warnings = [
        warning for warning in collect_write_warnings(decided) if warning.consequence is Consequence.SIGNED_OTHERWISE
    ]
    signer = f"{COSIGN_KEY} (cosign-key), trusted by policy.hcl line 3"
    assert [warning.text for warning in warnings] == [
        f"2 hashes signed by {signer} (`init` would not add 1 of these hashes)"
    ]
    assert not warnings[0].removes_protection
    assert [*describe_signed_additions(provider, [zh("linux")])] == [f"1 hash signed by {signer}"]
    assert [*describe_signed_additions(provider, [])] == []


def test_untrusted_signer_is_not_mentioned() -> None:
    (provider,) = review([], audit_mirror()).providers
    assert [*describe_signed_additions(provider, [zh("linux"), zh("darwin")])] == []


def test_observed_signer_is_proposed_only_in_comments() -> None:
    written = propose_policy(
        [audit_mirror(EvidenceState.NO_KNOWN_KEY)], [lock_file(entry_text(zh("linux")))], today=date(2027, 1, 1)
    )
    assert f'# signing_key "{COSIGN_KEY}" {{\n#   scheme     = "cosign-key"\n'.encode() in written
    assert b'#   public_key = "keys/aaaaaaaaaaaaaaaa.pub"\n' in written
    assert read_policy(written, path="policy.hcl", folder=Path("/")).other_keys == ()


def test_proposal_for_unnamed_key_and_identities() -> None:
    identity = Signer(
        scheme=SignatureScheme.SIGSTORE,
        issuer="https://token.example.test",
        subject="https://git.example.test/release",
        source_repository="https://git.example.test",
        source_ref="refs/tags/v1",
    )
    bare = replace(identity, source_repository="", source_ref="", subject="mail/")
    signatures = (
        seen_signature(state=EvidenceState.NO_KNOWN_KEY, fingerprint=""),
        seen_signature(state=EvidenceState.NO_KNOWN_KEY, fingerprint="", scheme=SignatureScheme.SIGSTORE),
        seen_signature(state=EvidenceState.BAD),
        *(replace(seen_signature(state=EvidenceState.IDENTITY_MISMATCH), signer=signer) for signer in (identity, bare)),
    )
    full, with_bare, nameless = propose_other_signers(
        [audit(replace(make_source_result(MIRROR), other_signatures=signatures))]
    )
    assert 'signing_identity "release" {' in with_bare
    assert 'signing_identity "release" {' in full
    assert '  source_repository = "https://git.example.test"' in full
    assert nameless == (
        (
            "registry.example.test/acme/widget has a cosign signature that does not identify its key. "
            "Ask the signer for the public key."
        ),
    )


def test_failed_lookup_warns_only_if_policy_has_a_rule() -> None:
    gap = replace(make_source_result(MIRROR), signature_gaps=("the tag x could not be asked for",))
    (named,), (bare,) = (tuple(report_other_signatures(audit(gap), ruled=ruled)) for ruled in (True, False))
    assert (named.severity, bare.severity) == (Severity.WARNING, Severity.NOTE)
    assert named.code == "signatures-unasked"
    assert gap.signature_gaps[0] in named.message


def test_signature_states_map_to_codes_and_severities() -> None:
    states = [state for state in EvidenceState if state is not EvidenceState.GOOD]
    signatures = tuple(seen_signature(state=state) for state in states)
    audit_result = audit(replace(make_source_result(MIRROR), other_signatures=signatures))
    problems = dict(zip(states, report_other_signatures(audit_result, ruled=True), strict=True))
    notes = {state for state in states if problems[state].severity is Severity.NOTE}
    assert notes == {EvidenceState.NO_KNOWN_KEY, EvidenceState.IDENTITY_MISMATCH}
    warnings = {state for state in states if problems[state].severity is Severity.WARNING}
    assert warnings == {EvidenceState.UNSUPPORTED, EvidenceState.LOG_PROOF_MISSING, EvidenceState.LOG_UNKNOWN}
    assert len({problem.code for problem in problems.values()}) == 9
    signed = replace(audit_result.source_answers[0], other_signatures=(*signatures, seen_signature(rule="policy")))
    assert {problem.severity for problem in report_other_signatures(audit(signed), ruled=True)} == {Severity.NOTE}
