"""Format signing keys: their user IDs, validity and signatures."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime

from lockwarden.core.evidence.seen_signatures import signature_evidence, signature_in_words
from lockwarden.core.review.signers.key_use import KeyUse, SignedByKey, UnknownIssuer
from lockwarden.core.review.signers.other_signatures import OtherSigning
from lockwarden.core.review.signers.trusted_keys import Trust, trust_in_words
from lockwarden.core.review.verdicts.reasons import fingerprint_groups
from lockwarden.core.values.signing_keys import KeySeen


def _untold(_use: KeyUse) -> Trust:
    return None


def key_lines(uses: Iterable[KeyUse], trust: Callable[[KeyUse], Trust] = _untold) -> Iterator[str]:
    """Describe each key. User IDs are unverified claims. `trust` looks a key up in the policy."""
    for index, use in enumerate(uses):
        if index:
            yield ""
        key = use.key
        yield f"Key {fingerprint_groups(key.fingerprint)}"
        yield f"  ID {key.key_id}, {key.algorithm}, {_life(key)}, {key.state.label} now"
        yield from (f"  user ID (unverified): {user_id}" for user_id in key.user_ids)
        if trust_label := trust_in_words(trust(use)):
            yield f"  {trust_label}"
        yield from (f"  {line}" for line in _signed(use))


def unknown_issuer_lines(found: Iterable[UnknownIssuer]) -> Iterator[str]:
    """Describe signatures whose issuer is not among the published keys."""
    for issuer in found:
        yield ""
        yield f"Unknown issuer: {issuer.document} of {issuer.address} {issuer.version} at {issuer.source}"
        yield from (f"  signed by {fingerprint_groups(issuer)}" for issuer in issuer.issuers)
        yield from (f"  published key: {fingerprint_groups(offered)}" for offered in issuer.offered)


def other_lines(found: Iterable[OtherSigning]) -> Iterator[str]:
    """Describe non-GPG signatures and their verification results."""
    for signing in found:
        yield ""
        signature = signing.signature
        release = f"{signing.address} {signing.version}"
        yield f"{signature.scheme} signature for {release} at {signing.source}: {signature.state.label}"
        yield f"  {signature_in_words(signature)}"
        yield from (f"  {line}" for line in signature_evidence(signature))
        yield f"  covers {len(signing.hashes)} hashes{'' if signature.counts else ', but is not accepted'}"
        if signature.rule:
            yield f"  {signature.rule} trusts the signer"


def other_line(signing: OtherSigning) -> str:
    signature = signing.signature
    rule = f"; {signature.rule} trusts the signer" if signature.rule else ""
    return f"{signature_in_words(signature)}; covers {len(signing.hashes)} hashes{rule}"


def key_line(key: KeySeen) -> str:
    names = ", ".join(key.user_ids) or "no user ID"
    return f"{fingerprint_groups(key.fingerprint)}  {names}  {key.algorithm}, {_life(key)}, {key.state.label}"


def _life(key: KeySeen) -> str:
    expires = f"expires {_day(key.expires)}" if key.expires else "never expires"
    return f"created {_day(key.created)}, {expires}"


def _day(time: datetime | None) -> str:
    return "at an unknown time" if time is None else f"{time.astimezone(UTC):%Y-%m-%d}"


def _signed(use: KeyUse) -> Iterator[str]:
    if not any(signing.made_here for signing in use.signings):
        yield "signed none of the checked releases"
    for signing in use.signings:
        document = f"{signing.address} {signing.version}: {signing.document} of {signing.source}"
        if not signing.made_here:
            yield f"published for {document} ({signing.state.label})"
            continue
        detail = f", {signing.detail}" if signing.detail else ""
        yield f"signed {document}, on {_day(signing.signed_at)}: {signing.state.label}{detail}{_then(signing)}"
        yield f"  covers {len(signing.hashes)} hashes"
        if signing.signing_fingerprint != use.key.fingerprint:
            yield f"  using subkey {fingerprint_groups(signing.signing_fingerprint)}"


def _then(signing: SignedByKey) -> str:
    return ", key valid at signing time" if signing.valid_when_signed else ", key not valid at signing time"
