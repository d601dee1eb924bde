"""Outdated copies of GPG keys: merging, the policy's `public_key`, and `unexpired_keys`."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    SUMS,
    audit,
    h1,
    make_source_result,
    origin_with,
    reported,
    signed,
    zh,
)
from builders.registry_cases import MAIN_KEY, OTHER_KEY, SIGNED_AT, key, key_evaluation, signed_sums
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.expired_keys import build_expiry_warning
from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.copies import apply_key_copies, merge_key_copies, select_current_copies
from lockwarden.core.authentication.keys.signing_keys import KeyState, KeyValidity, SignatureState
from lockwarden.core.review.listing.signers import identify_signers
from lockwarden.core.review.model.context import build_evidence
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.pending_checks import suggest_next_check
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash
from lockwarden.core.trust.policy.applied_policy import apply_policy
from lockwarden.core.trust.policy.key_expiry import merge_policy_keys
from lockwarden.core.trust.policy.model import GpgKeyFile, Policy
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import Platform, Severity
from lockwarden.core.values.errors import InputError, PolicyError

DAY = timedelta(days=1)
NOW = datetime(2030, 1, 1, tzinfo=UTC)
OUTDATED = KeyValidity(
    primary=MAIN_KEY, fingerprint=MAIN_KEY, self_signed_at=SIGNED_AT - 9 * DAY, expires=SIGNED_AT - DAY
)
RENEWED = replace(OUTDATED, self_signed_at=SIGNED_AT - 2 * DAY, expires=NOW + DAY)
EXPIRED = replace(
    key_evaluation(SignatureState.EXPIRED_KEY, valid_when_signed=False),
    signed_after_expiry=True,
    keys=(replace(key(MAIN_KEY), validity=(OUTDATED,)),),
)
PIN = f'signing_key "{MAIN_KEY}" {{\n  public_key = "key.asc"\n  providers = ["*/*/*"]\n}}\n'
REQUIRE = 'require {\n  unexpired_keys = true\n  providers = ["*/*/*"]\n}\n'


def load_policy(text: str, copy: KeyValidity | None) -> Policy:
    def read_key(_: bytes) -> GpgKeyFile:
        if copy is None:
            raise InputError("not a key")
        return GpgKeyFile((copy,))

    return read_policy(text.encode(), path="policy.hcl", folder=Path("/"), named_file=str.encode, read_gpg_key=read_key)


@pytest.mark.parametrize(
    ("copy", "state"),
    [
        pytest.param(RENEWED, SignatureState.GOOD, id="renewed"),
        pytest.param(replace(RENEWED, expires=NOW), SignatureState.EXPIRED_KEY, id="expired again"),
        pytest.param(replace(RENEWED, self_signed_at=SIGNED_AT - 10 * DAY), SignatureState.EXPIRED_KEY, id="older"),
        pytest.param(replace(RENEWED, self_signed_at=NOW + DAY), SignatureState.EXPIRED_KEY, id="future-dated"),
        pytest.param(replace(RENEWED, primary=OTHER_KEY), SignatureState.EXPIRED_KEY, id="subkey of another key"),
        pytest.param(replace(OUTDATED, revoked=True), SignatureState.REVOKED, id="revoked"),
        pytest.param(
            replace(OUTDATED, primary=OTHER_KEY, revoked=True), SignatureState.EXPIRED_KEY, id="revoked by another key"
        ),
    ],
)
def test_newest_self_signature_decides(copy: KeyValidity, state: SignatureState) -> None:
    merged = merge_key_copies(EXPIRED, [copy], NOW)
    assert (merged.state, merged.client_state) == (state, SignatureState.EXPIRED_KEY)


@pytest.mark.parametrize("state", [SignatureState.REVOKED, SignatureState.BAD])
def test_renewal_does_not_rescue_a_rejected_signature(state: SignatureState) -> None:
    assert merge_key_copies(replace(EXPIRED, state=state), [RENEWED], NOW).state is state


def test_renewal_does_not_extend_the_signature() -> None:
    merged = merge_key_copies(replace(EXPIRED, signature_expiry="expired"), [RENEWED], NOW)
    assert merged.state is SignatureState.EXPIRED_SIGNATURE


def test_revoked_or_newest_copy_is_displayed() -> None:
    outdated = EXPIRED.keys[0]
    renewed, revoked = replace(outdated, validity=(RENEWED,)), replace(outdated, state=KeyState.REVOKED)
    assert select_current_copies([outdated, renewed, outdated]) == (renewed,)
    assert select_current_copies([revoked, renewed]) == (revoked,)


@pytest.mark.parametrize(
    ("text", "copy", "problems", "accepted"),
    [
        (PIN, OUTDATED, [("signing-key-expired", "warning")], True),
        (PIN, RENEWED, [], True),
        (REQUIRE, None, [("signing-key-expired", "error")], False),
        (PIN + REQUIRE, RENEWED, [], True),
        (PIN, replace(RENEWED, revoked=True), [("signing-key-revoked", "error")], False),
    ],
    ids=["same copy", "renewed", "required", "required and renewed", "revoked"],
)
def test_policy_outcome(text: str, copy: KeyValidity | None, problems: list[tuple[str, str]], accepted: bool) -> None:
    signature = signed(LINUX, state=EXPIRED.state, valid_when_signed=False, fingerprint=MAIN_KEY)
    served = replace(
        make_source_result(ORIGIN, (zh("a"), replace(signature, signed_after_expiry=True)), (zh("a"), reported(LINUX))),
        signatures=(replace(signed_sums("", EXPIRED).signature, document=SUMS),),
        problems=(build_expiry_warning(EXPIRED, source=ORIGIN.id),),
    )
    (result,) = apply_policy(load_policy(text, copy), audit(served), NOW).audit.source_answers
    assert [(problem.code, problem.severity) for problem in result.problems] == problems
    assert [observation.vouches for _, observation in result.observations] == [accepted, accepted]


def test_unexpired_keys_does_not_require_a_signature() -> None:
    unsigned = audit(make_source_result(ORIGIN, (zh("a"), reported(LINUX))))
    assert apply_policy(load_policy(REQUIRE, None), unsigned, NOW).audit == unsigned


@pytest.mark.parametrize("copy", [None, replace(RENEWED, primary=OTHER_KEY)], ids=["not a key", "another key"])
def test_public_key_must_contain_the_pinned_key(copy: KeyValidity | None) -> None:
    with pytest.raises(PolicyError) as raised:
        load_policy(PIN, copy)
    assert [diagnostic.line for diagnostic in raised.value.diagnostics] == [2]


@pytest.mark.parametrize(
    ("served_state", "copy", "state", "expires"),
    [
        (KeyState.EXPIRED, RENEWED, KeyState.VALID, RENEWED.expires),
        (KeyState.EXPIRED, OUTDATED, KeyState.EXPIRED, OUTDATED.expires),
        (KeyState.EXPIRED, replace(RENEWED, expires=NOW), KeyState.EXPIRED, NOW),
        (KeyState.EXPIRED, replace(OUTDATED, revoked=True), KeyState.REVOKED, OUTDATED.expires),
        (KeyState.REVOKED, RENEWED, KeyState.REVOKED, OUTDATED.expires),
    ],
)
def test_displayed_key_reflects_the_policys_copy(
    served_state: KeyState, copy: KeyValidity, state: KeyState, expires: datetime
) -> None:
    keys = (replace(EXPIRED.keys[0], state=served_state, expires=OUTDATED.expires),)
    served = audit(replace(make_source_result(ORIGIN), keys=keys, signatures=(signed_sums("", EXPIRED).signature,)))
    (use,) = collect_key_uses([merge_policy_keys(load_policy(PIN, copy), served, NOW)])
    assert (use.key.state, use.key.expires) == (state, expires)
    assert merge_policy_keys(load_policy(REQUIRE, None), served, NOW) is served


def test_renewal_does_not_undo_a_served_revocation() -> None:
    revoked_subkey = replace(OUTDATED, fingerprint=OTHER_KEY, revoked=True)
    served = replace(EXPIRED.keys[0], validity=(OUTDATED, revoked_subkey))
    evaluation = replace(EXPIRED, state=SignatureState.REVOKED, signing_fingerprint=OTHER_KEY, keys=(served,))
    updated = apply_key_copies(evaluation, [RENEWED, replace(RENEWED, fingerprint=OTHER_KEY)], NOW, "outdated")
    assert updated.state is SignatureState.REVOKED
    assert updated.keys[0].validity == (RENEWED, revoked_subkey)


@pytest.mark.parametrize(
    ("primary", "subkey_expires", "state"),
    [
        pytest.param(RENEWED, None, SignatureState.GOOD, id="subkey never expires"),
        pytest.param(RENEWED, NOW + DAY, SignatureState.GOOD, id="subkey expires later"),
        pytest.param(RENEWED, NOW - DAY, SignatureState.EXPIRED_KEY, id="subkey has expired since"),
        pytest.param(RENEWED, OUTDATED.expires, SignatureState.EXPIRED_KEY, id="both expired together"),
        pytest.param(replace(OUTDATED, expires=None), None, SignatureState.EXPIRED_KEY, id="no newer self-signature"),
    ],
)
def test_subkey_that_gpg_lists_with_the_expiry_of_its_primary_key(
    primary: KeyValidity, subkey_expires: datetime | None, state: SignatureState
) -> None:
    subkey = replace(OUTDATED, fingerprint=OTHER_KEY)
    served = replace(EXPIRED.keys[0], validity=(OUTDATED, subkey))
    evaluation = replace(EXPIRED, signing_fingerprint=OTHER_KEY, keys=(served,))
    assert merge_key_copies(evaluation, [primary, replace(subkey, expires=subkey_expires)], NOW).state is state


def audit_with_expired_key(*not_downloaded: Platform) -> Audit:
    """Return the audit of a release whose Linux package was hashed."""
    origin = origin_with(LINUX, listed_too=not_downloaded)
    signature = {"fingerprint": MAIN_KEY, "signing_fingerprint": MAIN_KEY, "state": EXPIRED.state}
    observations = tuple(
        (hash_, replace(observation, **signature) if isinstance(observation, SignedBy) else observation)
        for hash_, observation in origin.observations
    )
    signatures = (replace(signed_sums("", EXPIRED).signature, document=SUMS),)
    return audit(replace(origin, observations=observations, signatures=signatures))


@pytest.mark.parametrize(
    ("text", "copy"),
    [(REQUIRE, None), (PIN + REQUIRE, OUTDATED), (PIN, replace(OUTDATED, revoked=True))],
    ids=["expired", "pinned and expired", "revoked"],
)
@pytest.mark.parametrize(
    ("name", "not_downloaded", "verdict"),
    [
        ("linux_amd64", (), Verdict.UNCHECKED),
        ("darwin_arm64", (DARWIN,), Verdict.UNCHECKED),
        ("planted", (), Verdict.UNEXPLAINED),
    ],
)
def test_h1_under_a_rejected_key(
    text: str, copy: KeyValidity | None, name: str, not_downloaded: tuple[Platform, ...], verdict: Verdict
) -> None:
    applied = apply_policy(load_policy(text, copy), audit_with_expired_key(*not_downloaded), NOW)
    evaluation = evaluate_locked_hash(h1(name), build_evidence(applied, frozenset({LINUX})))
    (rejection,) = applied.audit.origin.problems
    assert evaluation.verdict is verdict
    assert (evaluation.reasons[-1].text == rejection.hint) is (verdict is Verdict.UNCHECKED)


def test_expiry_warning_does_not_explain_an_unchecked_hash() -> None:
    applied = apply_policy(load_policy(PIN, OUTDATED), audit_with_expired_key(DARWIN), NOW)
    evaluation = evaluate_locked_hash(h1("darwin_arm64"), build_evidence(applied, frozenset({LINUX})))
    (warning,) = applied.audit.origin.problems
    assert evaluation.verdict is Verdict.UNCHECKED
    assert evaluation.reasons[-1].text != warning.hint


@pytest.mark.parametrize(
    ("copy", "state", "is_accepted"),
    [
        (OUTDATED, SignatureState.EXPIRED_KEY, True),
        (replace(OUTDATED, revoked=True), SignatureState.REVOKED, False),
        (replace(OUTDATED, fingerprint=OTHER_KEY, revoked=True), SignatureState.EXPIRED_KEY, True),
    ],
    ids=["not revoked", "revoked", "unused subkey revoked"],
)
def test_listed_signer_reflects_a_revocation(copy: KeyValidity, state: SignatureState, is_accepted: bool) -> None:
    (signer,) = identify_signers(audit_with_expired_key(), load_policy(PIN, copy)).keys
    assert (signer.state, signer.is_accepted) == (state, is_accepted)


def test_error_that_the_source_reports_is_not_a_rejection_by_the_policy() -> None:
    error = replace(build_expiry_warning(EXPIRED, source=ORIGIN.id), severity=Severity.ERROR)
    origin = replace(origin_with(LINUX, listed_too=(DARWIN,)), problems=(error,))
    assert suggest_next_check(h1("darwin_arm64"), Evidence(audit(origin))) != error.hint


def test_trusted_mirror_without_the_origin_has_no_key_to_reject() -> None:
    mirror = replace(make_source_result(MIRROR), platforms=frozenset({DARWIN}))
    rule = f'mirror "{MIRROR.location}" {{\n  trusted = true\n  providers = ["*/*/*"]\n}}\n'
    applied = apply_policy(load_policy(REQUIRE + rule, None), audit(mirror), NOW)
    assert str(DARWIN) in suggest_next_check(h1("darwin_arm64"), build_evidence(applied, frozenset({LINUX})))


@pytest.mark.parametrize(("is_partly_read", "codes"), [(True, ["key-block-unreadable"]), (False, [])])
def test_unreadable_block_of_a_key_file_warns(is_partly_read: bool, codes: list[str]) -> None:
    key_file = GpgKeyFile((OUTDATED,), is_partly_read)
    policy = read_policy(
        PIN.encode(), path="policy.hcl", folder=Path("/"), named_file=str.encode, read_gpg_key=lambda _: key_file
    )
    assert [problem.code for problem in policy.warnings] == codes
