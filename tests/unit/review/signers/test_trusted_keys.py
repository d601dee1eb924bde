"""Key trust, and the warning shown before trusting a different key."""

from fakes.pull_request import GAUGE, KILN, build_change_review, build_change_store
from msgspec.structs import replace

from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import KeyUse, collect_key_uses
from lockwarden.core.review.signers.trusted_keys import build_trust_warning, get_key_trust, is_distrusted, is_trusted
from lockwarden.core.trust.policy.model import NO_POLICY


def find_signer(review: Review, address: object) -> KeyUse:
    """Return the key that signed a provider's locked release."""
    audits = [provider.audit for provider in review.providers if provider.audit is not None]
    return next(
        use
        for use in collect_key_uses(audits)
        if any(signing.is_issuer and signing.address == address for signing in use.signings)
    )


def test_trusting_a_different_key_warns() -> None:
    review = build_change_review()
    use, policy = find_signer(review, KILN.address), review.context.policy

    assert review.get_provider(KILN.address).key_changed
    assert get_key_trust(policy, KILN.address, use.key.fingerprint) is False
    assert "different key" in build_trust_warning(policy, use)
    assert is_distrusted(policy, use)
    assert not is_trusted(policy, use)


def test_no_warning_if_key_is_pinned_or_there_are_no_pins() -> None:
    review, no_policy = build_change_review(), build_change_review(build_change_store(policy=b""))
    pinned = find_signer(review, GAUGE.address)

    assert get_key_trust(review.context.policy, GAUGE.address, pinned.key.fingerprint)
    assert build_trust_warning(review.context.policy, pinned) == ""
    assert is_trusted(review.context.policy, pinned)
    assert not is_distrusted(review.context.policy, pinned)
    assert not is_distrusted(no_policy.context.policy, pinned)
    assert build_trust_warning(no_policy.context.policy, find_signer(no_policy, KILN.address)) == ""


def test_key_must_be_pinned_by_every_policy_with_pins() -> None:
    review = build_change_review()
    pinned, other = find_signer(review, GAUGE.address), find_signer(review, KILN.address)
    policy = review.context.policy
    swapped = replace(policy, keys=tuple(replace(key, fingerprint=other.key.fingerprint) for key in policy.keys))
    fingerprint = pinned.key.fingerprint

    assert get_key_trust(replace(policy, also=(NO_POLICY,)), GAUGE.address, fingerprint)
    assert get_key_trust(replace(policy, also=(swapped,)), GAUGE.address, fingerprint) is False
    assert get_key_trust(replace(swapped, also=(policy,)), GAUGE.address, fingerprint) is False
    assert get_key_trust(NO_POLICY, GAUGE.address, fingerprint) is None
