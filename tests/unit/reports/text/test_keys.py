"""Text output for signing keys: fingerprints, user IDs and signatures."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

from builders.audits import FINGERPRINT, LINUX, ORIGIN, SUMS, audit, reported, signed, zh
from builders.run_results import KEY, SIGNATURE
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import DocumentSignature, Outcome, SourceResult
from lockwarden.core.reports.text.keys import format_keys, format_unknown_issuers, summarize_key
from lockwarden.core.review.signers.key_use import KeyUse, collect_key_uses, find_unknown_issuers
from lockwarden.core.values.signing_keys import KeyEvaluation, KeySeen, KeyState, SignatureState

SUBKEY = "F" * 40
OTHER = replace(KEY, fingerprint="9" * 40, key_id="9" * 16, user_ids=("Somebody Else",))


def used(signature: DocumentSignature = SIGNATURE, *keys: KeySeen) -> tuple[KeyUse, ...]:
    result = SourceResult(
        source=ORIGIN,
        outcome=Outcome.ANSWERED,
        observations=((zh("a"), signed(LINUX)), (zh("b"), signed()), (zh("b"), reported())),
        signatures=(signature,),
        keys=keys or (KEY,),
    )
    return collect_key_uses([audit(result)])


def judged(**changes: Any) -> DocumentSignature:
    return replace(SIGNATURE, judgements=(replace(SIGNATURE.judgements[0], **changes),))


def test_a_key_covers_the_hashes_of_the_documents_that_it_signed() -> None:
    (use,) = used()
    assert use.signed_hashes == {zh("a"), zh("b")}
    (signing,) = use.signings
    assert (signing.document, signing.source, str(signing.version)) == (SUMS.name, "direct", "1.2.3")


def test_the_lines_have_fingerprint_owner_dates_and_what_was_signed() -> None:
    lines = list(format_keys(used()))
    assert lines == [
        "Key 0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567",
        "  ID 89ABCDEF01234567, rsa4096, created 2024-01-02, never expires, valid now",
        "  user ID (unverified): Example Releases <releases@example.test>",
        (
            "  signed registry.example.test/acme/widget 1.2.3: SHA256SUMS from registry.example.test, "
            "on 2026-05-01: good"
            ", key valid at signing time"
        ),
        "    covers 2 hashes",
    ]


def test_a_subkey_that_signed_is_named() -> None:
    lines = list(format_keys(used(judged(signing_fingerprint=SUBKEY))))
    assert "    using subkey " + " ".join(["FFFF"] * 10) in lines


def test_a_key_that_expired_after_it_signed_says_both() -> None:
    key = replace(KEY, expires=datetime(2026, 6, 1, tzinfo=UTC), state=KeyState.EXPIRED)
    text = "\n".join(format_keys(used(judged(state=SignatureState.EXPIRED_KEY), key)))
    assert "expires 2026-06-01, expired now" in text
    assert "expired key, key valid at signing time" in text


def test_a_signature_that_does_not_count_covers_nothing() -> None:
    bad = judged(state=SignatureState.BAD, valid_when_signed=False)
    result = SourceResult(
        source=ORIGIN,
        outcome=Outcome.ANSWERED,
        observations=((zh("a"), signed(LINUX, state=SignatureState.BAD)),),
        signatures=(bad,),
        keys=(KEY,),
    )
    (use,) = collect_key_uses([audit(result)])
    assert use.signed_hashes == frozenset()
    assert "bad signature, key not valid at signing time" in "\n".join(format_keys([use]))


def test_a_key_that_was_offered_in_vain_is_listed_too() -> None:
    unknown_issuer = KeyEvaluation(position=0, state=SignatureState.UNKNOWN_ISSUER, keys=(OTHER,))
    signature = replace(SIGNATURE, judgements=(unknown_issuer, *SIGNATURE.judgements))
    uses = used(signature, KEY, OTHER)
    assert [use.key.fingerprint for use in uses] == [FINGERPRINT, "9" * 40]
    text = "\n".join(format_keys(uses[1:]))
    assert "signed none of the checked releases" in text
    assert "(unknown issuer)" in text


def test_a_key_of_several_audits_is_listed_once_with_all_it_signed() -> None:
    result = SourceResult(source=ORIGIN, outcome=Outcome.ANSWERED, signatures=(SIGNATURE,), keys=(KEY,))
    other = replace(audit(result), version=type(audit(result).version).parse("1.2.4"))
    (use,) = collect_key_uses([audit(result), audit(result), other])
    assert [str(signing.version) for signing in use.signings] == ["1.2.3", "1.2.4"]


def test_several_keys_stand_apart_and_what_is_unknown_is_said() -> None:
    undated = replace(OTHER, created=None)
    lines = list(format_keys(used(SIGNATURE, KEY, undated)))
    assert lines[lines.index("") + 1].startswith("Key 9999")
    assert "created (date unknown)" in "\n".join(lines)


def test_a_block_that_cannot_be_decoded_belongs_to_no_key() -> None:
    undecodable = KeyEvaluation(position=0, state=SignatureState.UNDECODABLE_KEY)
    (use,) = used(replace(SIGNATURE, judgements=(undecodable, *SIGNATURE.judgements)))
    assert len(use.signings) == 1


def test_one_key_on_one_line_has_its_owner_and_its_state() -> None:
    assert summarize_key(KEY) == (
        "0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567  Example Releases <releases@example.test>"
        "  rsa4096, created 2024-01-02, never expires, valid"
    )
    assert "  no user ID  " in summarize_key(replace(KEY, user_ids=()))


def test_what_the_policy_says_of_a_key_is_told_where_it_says_anything() -> None:
    pinned = list(format_keys(used(), lambda _use: ".lockwarden.hcl line 3"))
    assert pinned[2:4] == [
        "  user ID (unverified): Example Releases <releases@example.test>",
        "  trusted by .lockwarden.hcl line 3",
    ]
    assert "  not pinned by the policy for this provider" in format_keys(used(), lambda _use: False)
    assert not any("polic" in line or "trusted" in line for line in format_keys(used()))


def test_the_reason_of_a_revocation_is_told_with_both_facts_about_its_validity() -> None:
    revoked = judged(state=SignatureState.REVOKED, detail="superseded", valid_when_signed=True)
    (line,) = [text for text in format_keys(used(revoked)) if text.startswith("  signed")]
    assert line.endswith("on 2026-05-01: revoked key, superseded, key valid at signing time")


UNKNOWN = replace(
    SIGNATURE,
    issuers=(SUBKEY,),
    judgements=(KeyEvaluation(position=0, state=SignatureState.UNKNOWN_ISSUER, keys=(KEY, OTHER)),),
)


def test_a_signature_by_a_key_that_nobody_offered_stands_beside_the_keys_that_were() -> None:
    result = SourceResult(source=ORIGIN, outcome=Outcome.ANSWERED, signatures=(UNKNOWN,), keys=(KEY, OTHER))
    (unknown,) = find_unknown_issuers([audit(result)])
    assert (unknown.issuers, unknown.offered) == ((SUBKEY,), (KEY.fingerprint, OTHER.fingerprint))
    assert list(format_unknown_issuers([unknown])) == [
        "",
        "Unknown signing key for registry.example.test/acme/widget 1.2.3 (SHA256SUMS at registry.example.test)",
        "  the signature names key " + " ".join(["FFFF"] * 10),
        "  published key: 0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567",
        "  published key: " + " ".join(["9999"] * 10),
    ]


def test_a_signature_whose_maker_was_found_is_none_of_those() -> None:
    result = SourceResult(source=ORIGIN, outcome=Outcome.ANSWERED, signatures=(SIGNATURE,), keys=(KEY,))
    assert find_unknown_issuers([audit(result)]) == ()
    no_issuer = replace(UNKNOWN, issuers=())
    assert find_unknown_issuers([audit(replace(result, signatures=(no_issuer,)))]) == ()
