import pytest
from builders.tables import table

from lockwarden.core.authentication.keys.signing_keys import (
    Conclusion,
    ConclusionKind,
    KeyEvaluation,
    SignatureReport,
    SignatureState,
    predict_client_result,
)
from lockwarden.core.values.clients import OPENTOFU_REGISTRY, Client, ClientSettings

FIRST = "A" * 24 + "1111222233334444"
SECOND = "B" * 24 + "5555666677778888"
TOFU = ClientSettings(client=Client.OPENTOFU)
TERRAFORM = ClientSettings(client=Client.TERRAFORM)
FATAL_STATES = (
    SignatureState.REVOKED,
    SignatureState.BAD,
    SignatureState.UNDECODABLE_KEY,
    SignatureState.UNDECODABLE_SIGNATURE,
)


def evaluation(
    state: SignatureState, fingerprint: str = FIRST, *, position: int = 0, detail: str = ""
) -> KeyEvaluation:
    signer = fingerprint if state is not SignatureState.UNKNOWN_ISSUER else ""
    return KeyEvaluation(position=position, state=state, fingerprint=signer, valid_when_signed=True, detail=detail)


def predict(
    *states: SignatureState, settings: ClientSettings = TOFU, host: str = "registry.example.test"
) -> Conclusion:
    evaluations = tuple(
        evaluation(state, (FIRST, SECOND)[position], position=position) for position, state in enumerate(states)
    )
    return predict_client_result(SignatureReport(judgements=evaluations), host=host, settings=settings)


@pytest.mark.parametrize("settings", [TOFU, TERRAFORM])
def test_good_signature_reports_primary_key_id(settings: ClientSettings) -> None:
    conclusion = predict(SignatureState.GOOD, settings=settings)
    assert conclusion == Conclusion(kind=ConclusionKind.ACCEPTED, key_id="1111222233334444")


@pytest.mark.parametrize("settings", [TOFU, TERRAFORM])
def test_keys_that_did_not_sign_are_skipped(settings: ClientSettings) -> None:
    conclusion = predict(SignatureState.UNKNOWN_ISSUER, SignatureState.GOOD, settings=settings)
    assert (conclusion.kind, conclusion.key_id) == (ConclusionKind.ACCEPTED, "5555666677778888")


@pytest.mark.parametrize("settings", [TOFU, TERRAFORM])
def test_unknown_issuer_is_rejected(settings: ClientSettings) -> None:
    conclusion = predict(SignatureState.UNKNOWN_ISSUER, settings=settings)
    assert conclusion.kind is ConclusionKind.REFUSED
    assert "unknown issuer" in conclusion.reason


@table("settings", [TOFU, TERRAFORM])
@table("state", FATAL_STATES)
def test_fatal_error_before_good_key_rejects(state: SignatureState, settings: ClientSettings) -> None:
    conclusion = predict(state, SignatureState.GOOD, settings=settings)
    assert conclusion.kind is ConclusionKind.REFUSED
    assert conclusion.reason.endswith(f"signing key number 1: {state.label}")


@table("settings", [TOFU, TERRAFORM])
@table("state", FATAL_STATES)
def test_fatal_error_after_good_key_is_ignored(state: SignatureState, settings: ClientSettings) -> None:
    assert predict(SignatureState.GOOD, state, settings=settings).kind is ConclusionKind.ACCEPTED


def test_rejection_includes_detail() -> None:
    report = SignatureReport(judgements=(evaluation(SignatureState.REVOKED, detail="compromised"),))
    conclusion = predict_client_result(report, host="registry.example.test", settings=TOFU)
    assert "compromised" in conclusion.reason


@pytest.mark.parametrize("state", [SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE])
class TestExpiryInOpenTofu:
    def test_accepted_as_expired_without_good_key(self, state: SignatureState) -> None:
        conclusion = predict(state, SignatureState.UNKNOWN_ISSUER)
        assert conclusion == Conclusion(kind=ConclusionKind.ACCEPTED, key_id="1111222233334444", expired=True)

    def test_later_good_key_is_preferred(self, state: SignatureState) -> None:
        conclusion = predict(state, SignatureState.GOOD)
        assert conclusion == Conclusion(kind=ConclusionKind.ACCEPTED, key_id="5555666677778888")

    def test_first_expired_key_is_reported(self, state: SignatureState) -> None:
        assert predict(state, state).key_id == "1111222233334444"

    def test_later_bad_signature_rejects(self, state: SignatureState) -> None:
        assert predict(state, SignatureState.BAD).kind is ConclusionKind.REFUSED

    def test_rejected_when_expiry_is_enforced(self, state: SignatureState) -> None:
        conclusion = predict(state, settings=ClientSettings(enforce_expiration=True))
        assert conclusion.kind is ConclusionKind.REFUSED
        assert str(state) in conclusion.reason

    def test_later_good_key_is_accepted_when_enforced(self, state: SignatureState) -> None:
        conclusion = predict(state, SignatureState.GOOD, settings=ClientSettings(enforce_expiration=True))
        assert conclusion.kind is ConclusionKind.ACCEPTED


def test_terraform_accepts_expired_key_immediately() -> None:
    conclusion = predict(SignatureState.EXPIRED_KEY, SignatureState.GOOD, settings=TERRAFORM)
    assert conclusion == Conclusion(kind=ConclusionKind.ACCEPTED, key_id="1111222233334444", expired=True)


def test_terraform_rejects_expired_signature_immediately() -> None:
    conclusion = predict(SignatureState.EXPIRED_SIGNATURE, SignatureState.GOOD, settings=TERRAFORM)
    assert conclusion.kind is ConclusionKind.REFUSED


def test_opentofu_skips_keyless_release_on_own_registry() -> None:
    assert predict(host=OPENTOFU_REGISTRY).kind is ConclusionKind.SKIPPED


@table(
    ("settings", "host"),
    [
        (TOFU, "registry.example.test"),
        (TOFU, "registry.terraform.io"),
        (ClientSettings(enforce_validation=True), OPENTOFU_REGISTRY),
        (TERRAFORM, OPENTOFU_REGISTRY),
        (TERRAFORM, "registry.terraform.io"),
    ],
)
def test_keyless_release_is_otherwise_rejected(settings: ClientSettings, host: str) -> None:
    conclusion = predict(settings=settings, host=host)
    assert conclusion.kind is ConclusionKind.REFUSED
    assert "no signing key" in conclusion.reason


def test_key_id_is_fingerprint_suffix() -> None:
    assert evaluation(SignatureState.GOOD).key_id == "1111222233334444"
    assert evaluation(SignatureState.UNKNOWN_ISSUER).key_id == ""


@table("state", list(SignatureState))
def test_only_good_or_expired_signatures_are_accepted(state: SignatureState) -> None:
    accepted = {SignatureState.GOOD, SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE}
    assert evaluation(state).is_accepted is (state in accepted)


@pytest.mark.parametrize("state", [SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE])
def test_signature_outside_key_validity_is_rejected(state: SignatureState) -> None:
    assert not KeyEvaluation(position=0, state=state, fingerprint=FIRST, valid_when_signed=False).is_accepted


def test_report_includes_good_key_after_bad_key() -> None:
    bad = evaluation(SignatureState.BAD)
    good = evaluation(SignatureState.GOOD, SECOND, position=1)
    assert SignatureReport(judgements=(bad, good)).accepted_evaluations == (good,)
