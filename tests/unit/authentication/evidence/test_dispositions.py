"""Merging observations into dispositions, and the authentication summary that `init` prints."""

from builders.audits import DARWIN, FINGERPRINT, LINUX, computed, listed, reported, signed, trusted
from builders.tables import table

from lockwarden.core.authentication.evidence.dispositions import (
    EMPTY_DISPOSITION,
    HashDisposition,
    Summary,
    merge_observations,
    summarize,
)
from lockwarden.core.authentication.evidence.observations import Observation
from lockwarden.core.authentication.keys.signing_keys import SignatureState

KEY_ID = FINGERPRINT[-16:]


def test_no_observations_give_empty_disposition() -> None:
    assert merge_observations([]) == EMPTY_DISPOSITION
    assert not EMPTY_DISPOSITION.verified_locally


def test_each_observation_sets_only_its_own_fields() -> None:
    assert merge_observations([signed()]) == HashDisposition(
        signed_by_gpg_key_ids=frozenset({KEY_ID}), signed_by_fingerprints=frozenset({FINGERPRINT})
    )
    assert merge_observations([reported()]) == HashDisposition(reported_by_registry=True)
    assert merge_observations([trusted()]) == HashDisposition(reported_by_trusted_mirror=True)
    assert merge_observations([computed(LINUX)]) == HashDisposition(verified_locally=True, platforms=frozenset({LINUX}))


def test_untrusted_mirror_listing_sets_only_platform() -> None:
    assert merge_observations([listed(LINUX)]) == HashDisposition(platforms=frozenset({LINUX}))


def test_rejected_observation_sets_only_platform() -> None:
    refused: list[Observation] = [
        reported(LINUX, refused="the list is not signed"),
        trusted(LINUX, refused="wrong"),
        computed(LINUX, refused="other bytes than promised"),
        signed(LINUX, refused="expired keys are refused here"),
    ]
    assert merge_observations(refused) == HashDisposition(platforms=frozenset({LINUX}))


def test_platforms_are_merged() -> None:
    assert merge_observations([computed(LINUX), computed(DARWIN)]).platforms == {LINUX, DARWIN}


@table(
    ("state", "valid_when_signed", "accepted"),
    [
        (SignatureState.GOOD, True, True),
        (SignatureState.EXPIRED_KEY, True, True),
        (SignatureState.EXPIRED_KEY, False, False),
        (SignatureState.EXPIRED_SIGNATURE, True, True),
        (SignatureState.REVOKED, True, False),
        (SignatureState.BAD, True, False),
        (SignatureState.UNKNOWN_ISSUER, True, False),
    ],
)
def test_signature_is_accepted_only_if_key_was_valid(
    state: SignatureState, valid_when_signed: bool, accepted: bool
) -> None:
    merged = merge_observations([signed(state=state, valid_when_signed=valid_when_signed)])
    assert bool(merged.signed_by_gpg_key_ids) is accepted


@table(
    ("dispositions", "promise_kept", "summary"),
    [
        ([merge_observations([signed()]), merge_observations([reported()])], True, Summary.SIGNED),
        ([merge_observations([reported()]), merge_observations([computed(LINUX)])], True, Summary.SIGNING_SKIPPED),
        ([merge_observations([computed(LINUX)])], True, Summary.VERIFIED_CHECKSUM),
        ([merge_observations([computed(LINUX)])], False, Summary.UNAUTHENTICATED),
        ([merge_observations([trusted()])], False, Summary.UNAUTHENTICATED),
        ([], False, Summary.UNAUTHENTICATED),
    ],
)
def test_summary_uses_first_matching_rule(
    dispositions: list[HashDisposition], promise_kept: bool, summary: Summary
) -> None:
    assert summarize(dispositions, promise_kept=promise_kept) is summary
