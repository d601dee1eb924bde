"""Rendering of signing keys, their validity and their signatures.

Key states are fixed test data. Other tests check that GnuPG reports these states.
"""

from datetime import UTC, datetime
from typing import Any

import pytest
from fakes.pull_request import KILN, KILN_UP, NAMESAKE, build_change_review, keyless
from fakes.releases import FINGERPRINT, key, zh
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.authentication.keys.signing_keys import KeySeen, KeyState, SignatureState
from lockwarden.core.review.signers.key_use import (
    KeyUse,
    SignedByKey,
    UnknownIssuer,
    collect_key_uses,
    explain_missing_key,
)
from lockwarden.core.review.signers.trusted_keys import is_distrusted
from lockwarden.core.trust.policy.model import NO_POLICY, Policy
from lockwarden.tui.keys.render import (
    KeylessRelease,
    PolicyScope,
    render_key_detail,
    render_key_row,
    render_keyless_detail,
    render_keyless_row,
    render_unknown_issuer_detail,
    render_unknown_issuer_row,
)

SUBKEY = "5B" * 20
GROUPED = "6A1B 5E0C 9D27 F384 AA10 B7C3 FCAC 6356 9E8F 3F24"
EXPIRED = replace(key(), state=KeyState.EXPIRED, expires=datetime(2025, 12, 31, tzinfo=UTC))
REVOKED = replace(key(), state=KeyState.REVOKED)
POLICY = build_change_review().context.policy


def signing(state: SignatureState = SignatureState.GOOD, **changes: Any) -> SignedByKey:
    default = SignedByKey(
        address=KILN.address,
        version=KILN.version,
        source="direct",
        document="SHA256SUMS",
        state=state,
        signing_fingerprint=FINGERPRINT,
        signed_at=datetime(2025, 3, 1, tzinfo=UTC),
        valid_when_signed=True,
        detail="",
        hashes=frozenset({zh("a"), zh("b")}),
    )
    return replace(default, **changes)


def detail_text(
    signing_key: KeySeen, *signings: SignedByKey, policy: Policy = NO_POLICY, others: tuple[KeyUse, ...] = ()
) -> str:
    use = KeyUse(key=signing_key, signings=signings)
    return render_key_detail(use, others, [PolicyScope(policy, use)], 100).plain


def row(signing_key: KeySeen, *signings: SignedByKey, policy: Policy = NO_POLICY) -> str:
    use = KeyUse(key=signing_key, signings=signings)
    return render_key_row(use, [PolicyScope(policy, use)], 78).plain


def test_valid_key_details() -> None:
    text = detail_text(key(), signing())

    assert f"fingerprint         {GROUPED}" in text
    assert "key ID              FCAC63569E8F3F24" in text
    assert "claimed user ID     Example Releases <releases@example.test>" in text
    assert "created             2024-01-02" in text
    assert "expires             2031-01-02" in text
    assert "valid now           ✓ yes" in text
    assert "✓ acme/kiln 2.2.0: good signature (SHA256SUMS from registry.opentofu.org)" in text
    assert "signed on 2025-03-01, key valid at signing time\n  signs 2 published hashes" in text
    assert zh("a").text in text


def test_key_expired_after_signing() -> None:
    detail = "the key expired on 2025-12-31"
    text = detail_text(EXPIRED, signing(SignatureState.EXPIRED_KEY, detail=detail))

    assert "valid now           ! no, expired: the key expired on 2025-12-31" in text
    assert (
        "! acme/kiln 2.2.0: expired key, the key expired on 2025-12-31 (SHA256SUMS from registry.opentofu.org)"
        in " ".join(text.split())
    )
    assert "signed on 2025-03-01, key valid at signing time" in text
    assert row(EXPIRED, signing(SignatureState.EXPIRED_KEY)).endswith("  expired")


def test_key_expired_before_signing() -> None:
    late = signing(
        SignatureState.EXPIRED_KEY,
        signed_at=datetime(2026, 2, 1, tzinfo=UTC),
        valid_when_signed=False,
        hashes=frozenset(),
    )
    text = detail_text(EXPIRED, late)

    assert "signed on 2026-02-01, key not valid at signing time\n  signs 0 published hashes" in text
    assert "valid now           ! no, expired" in text


def test_expired_signature_with_valid_key() -> None:
    text = detail_text(key(), signing(SignatureState.EXPIRED_SIGNATURE, detail="the signature expired on 2025-06-01"))

    assert "valid now           ✓ yes" in text
    assert "! acme/kiln 2.2.0: expired signature, the signature expired on 2025-06-01" in text


@pytest.mark.parametrize("reason", ["the key is compromised", "the key is superseded", ""])
def test_revoked_key_shows_reason(reason: str) -> None:
    text = detail_text(REVOKED, signing(SignatureState.REVOKED, detail=reason, hashes=frozenset()))

    assert f"valid now           ✗ no, revoked{': ' if reason else ''}{reason}\n" in text
    assert (
        f"✗ acme/kiln 2.2.0: revoked key{', ' if reason else ''}{reason} (SHA256SUMS from registry.opentofu.org)"
        in text
    )
    assert row(REVOKED, signing(SignatureState.REVOKED)).startswith("✗ ")


def test_revoked_subkey_leaves_primary_key_valid() -> None:
    text = detail_text(
        key(), signing(SignatureState.REVOKED, detail="its subkey was revoked", signing_fingerprint=SUBKEY)
    )

    assert "valid now           ✓ yes" in text
    assert "✗ acme/kiln 2.2.0: revoked key, its subkey was revoked" in text


def test_signing_subkey_is_shown() -> None:
    text = detail_text(replace(key(), signing_subkeys=(SUBKEY,)), signing(signing_fingerprint=SUBKEY))

    assert "signing subkey      5B5B 5B5B" in text
    assert "signed with subkey 5B5B 5B5B" in text
    assert "signed with subkey" not in detail_text(key(), signing())


def test_published_key_that_did_not_sign() -> None:
    offered = signing(SignatureState.UNKNOWN_ISSUER, signing_fingerprint="", signed_at=None, hashes=frozenset())

    lines = detail_text(key(), offered).splitlines()
    assert (
        "· acme/kiln 2.2.0: this key is in the registry, but did not sign SHA256SUMS from registry.opentofu.org"
        in " ".join(" ".join(lines).split())
    )
    assert row(key(), offered).endswith("  no signatures")
    assert row(key(), signing(), offered).endswith("  not pinned")


def test_bad_signature_is_not_attributed_to_the_key() -> None:
    bad = signing(SignatureState.BAD, valid_when_signed=False, hashes=frozenset())
    text = detail_text(key(), bad)

    assert "✗ acme/kiln 2.2.0: bad signature (SHA256SUMS from registry.opentofu.org)" in text
    assert "signed on" not in text
    assert row(key(), bad).endswith("  no signatures")


def test_similar_keys_show_full_fingerprints() -> None:
    namesake = KeyUse(key=key(NAMESAKE), signings=())
    short = KeyUse(key=key("11" * 16 + FINGERPRINT[-8:], "Somebody <else@example.test>"), signings=())
    other = KeyUse(key=key("22" * 20, "Nobody <no@example.test>"), signings=())
    text = detail_text(key(), others=(KeyUse(key=key(), signings=()), namesake, short, other))

    assert "! another key has the same user ID:\n  0B5E 7C9F" in text
    assert "! another key has the same short key ID:\n  1111 1111" in text
    assert "2222" not in text


def test_trusted_key_names_policy_rule() -> None:
    text = detail_text(key(), signing(), policy=POLICY)

    assert "✓ pinned for acme/kiln by .lockwarden.hcl line 2" in text
    assert row(key(), signing(), policy=POLICY).endswith("  pinned")
    assert not is_distrusted(POLICY, KeyUse(key=key(), signings=(signing(),)))


def test_unpinned_signing_key_is_distrusted() -> None:
    stranger = key(NAMESAKE)
    signs = signing(signing_fingerprint=NAMESAKE)
    text = detail_text(stranger, signs, policy=POLICY)

    assert "✗ this key signed acme/kiln, but .lockwarden.hcl line 2 pins a different key" in text
    assert "confirm the key change" in text
    assert row(stranger, signs, policy=POLICY).startswith("✗ ")
    assert row(stranger, signs, policy=POLICY).endswith("  not the pinned key")
    assert is_distrusted(POLICY, KeyUse(key=stranger, signings=(signs,)))


def test_key_change_is_reported_if_only_one_provider_and_one_policy_have_a_pin() -> None:
    pinned = signing(signing_fingerprint=NAMESAKE)
    unpinned = replace(pinned, address=replace(KILN.address, namespace="other"))
    use = KeyUse(key=key(NAMESAKE), signings=(unpinned, pinned))
    scopes = [PolicyScope(NO_POLICY, use), PolicyScope(POLICY, use)]

    assert "confirm the key change" in render_key_detail(use, [], scopes, 100).plain


def test_unpinned_key_that_did_not_sign_is_not_flagged() -> None:
    stranger, offered = key(NAMESAKE), signing(SignatureState.UNKNOWN_ISSUER, signing_fingerprint="")
    text = detail_text(stranger, offered, policy=POLICY)

    assert "· this key is not pinned for acme/kiln: .lockwarden.hcl line 2 pins a different key" in text
    assert not is_distrusted(POLICY, KeyUse(key=stranger, signings=(offered,)))


def test_any_published_key_is_accepted_without_a_policy() -> None:
    assert "No key is pinned" in " ".join(detail_text(key(), signing()).split())


def test_missing_key_metadata_shows_placeholders() -> None:
    bare = replace(key(), user_ids=(), created=None, expires=None, notes=("a photograph was left out",))
    text = detail_text(bare)

    assert "claimed user ID     none" in text
    assert "created             unknown date" in text
    assert "expires             never" in text
    assert "a photograph was left out" in text
    assert "none of the audited releases uses this key" in text
    assert "no user ID" in row(bare)


def test_unknown_issuer_is_shown_with_the_published_keys() -> None:
    stranger = UnknownIssuer(
        address=KILN.address,
        version=KILN.version,
        source="direct",
        document="SHA256SUMS",
        issuers=(NAMESAKE,),
        offered=(FINGERPRINT,),
    )
    text = render_unknown_issuer_detail(stranger, 100).plain

    assert (
        "✗ SHA256SUMS of acme/kiln 2.2.0 at registry.opentofu.org is signed by a key that the registry does not publish"
        in " ".join(text.split())
    )
    assert "claimed signer      0B5E 7C9F" in text
    assert f"published key       {GROUPED}" in text
    assert "published key       none" in render_unknown_issuer_detail(replace(stranger, offered=()), 100).plain
    assert render_unknown_issuer_row(stranger, 78).plain.startswith("✗ B2C3D4E5F6071829  unknown signing key")


def test_keyless_release_shows_reason() -> None:
    (result,) = keyless(build_change_review().get_provider(KILN_UP.address).audit).source_answers  # type: ignore[arg-type]
    release = KeylessRelease(name="acme/kiln 2.3.0", reason=explain_missing_key(result))

    assert (
        "No signing key for acme/kiln 2.3.0: the registry provides no signing key"
        in render_keyless_detail(release, 100).plain
    )
    assert render_keyless_row(release, 78).plain.split() == ["–", "no", "key", "acme/kiln", "2.3.0"]


def test_key_is_unknown_when_the_registry_is_unavailable() -> None:
    unavailable = KeylessRelease(
        name="acme/kiln 2.3.0",
        reason="no answer, the name acme.test cannot be resolved",
        outcome=Outcome.NO_ANSWER,
        hint="check the name",
    )
    text = render_keyless_detail(unavailable, 100).plain

    assert "? Cannot get the signing key for acme/kiln 2.3.0: no answer, the name" in text
    assert "could not determine whether this release is signed; check the name" in text
    assert "no verified signature" not in text
    assert render_keyless_row(unavailable, 78).plain.split() == ["?", "key", "unknown", "acme/kiln", "2.3.0"]


@pytest.mark.parametrize("width", [16, 40, 120])
def test_lines_fit_width(width: int) -> None:
    audits = [provider.audit for provider in build_change_review().providers if provider.audit is not None]
    uses = collect_key_uses(audits)
    for use in uses:
        scopes = [PolicyScope(POLICY, use)]
        for content in (render_key_row(use, scopes, width), render_key_detail(use, uses, scopes, width)):
            assert max(line.cell_length for line in content.split("\n")) <= width


def test_only_a_pinned_key_gets_a_tick() -> None:
    assert row(key(), signing(), policy=POLICY).startswith("✓ FCAC63569E8F3F24  Example Releases")
    assert row(key(), signing()).startswith("· FCAC63569E8F3F24  Example Releases")
