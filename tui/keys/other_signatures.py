"""Render non-GPG signatures on the signing keys screen."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from textual.content import Content

from lockwarden.core.evidence.seen_signatures import signature_in_words
from lockwarden.core.review.signers.other_signatures import OtherSigning
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.signature_schemes import EvidenceState
from lockwarden.tui.keys.render import list_row
from lockwarden.tui.render.prose import QUIET, hanging, heading, labelled, sentence
from lockwarden.tui.render.reasons import provider_name
from lockwarden.tui.render.styles import DASH, Hue, Look
from lockwarden.tui.render.text import lines, plain

_COUNTS: Final = Look("✓", Hue.GOOD)
_ASIDE: Final = Look("·", Hue.QUIET)
_OPEN: Final = Look(DASH, Hue.OPEN)
_ALARM: Final = Look("✗", Hue.BAD)
_LOUD: Final = frozenset(
    {
        EvidenceState.BAD,
        EvidenceState.MALFORMED,
        EvidenceState.SOMETHING_ELSE,
        EvidenceState.KEY_EXPIRED,
        EvidenceState.KEY_NOT_YET_VALID,
        EvidenceState.KEY_REVOKED,
        EvidenceState.CERTIFICATE_NOT_VALID,
    }
)
_ASK: Final = (
    "no policy can make this signature acceptable. Contact the signer through a channel other than this registry"
)
_NAME: Final = (
    "registries do not publish keys for this scheme. To trust the signature, get the key or identity "
    "directly from its owner and add it to your policy"
)
_OPEN_STATES: Final = frozenset({EvidenceState.UNSUPPORTED, EvidenceState.LOG_PROOF_MISSING, EvidenceState.LOG_UNKNOWN})


def is_loud(signing: OtherSigning) -> bool:
    """Return True if the signature is invalid and should be listed first."""
    return signing.signature.state in _LOUD


def other_row(signing: OtherSigning, width: int) -> Content:
    """Render a signature's signer, scheme, state and provider."""
    signature = signing.signature
    name = "unknown key" if signature.state is EvidenceState.NO_KNOWN_KEY else signature.signer.name or "unknown signer"
    text = f"{'trusted by policy' if signature.counts else signature.state.label}, {provider_name(signing.address)}"
    return list_row(_look(signing), name, signature.scheme, text, width)


def other_detail(signing: OtherSigning, width: int) -> Content:
    return lines(*_detail(signing, width))


def _look(signing: OtherSigning) -> Look:
    if signing.signature.counts:
        return _COUNTS
    if is_loud(signing):
        return _ALARM
    return _OPEN if signing.signature.state in _OPEN_STATES else _ASIDE


def _detail(signing: OtherSigning, width: int) -> Iterator[Content]:
    signature = signing.signature
    release = f"{provider_name(signing.address)} {signing.version} at {signing.source}"
    yield from sentence(_look(signing), f"{release}: {signature_in_words(signature)}", width)
    yield from labelled("scheme", str(signature.scheme), width)
    signer = signature.signer
    if signer.fingerprint:
        key_label = "claimed key" if signature.state is EvidenceState.NO_KNOWN_KEY else "key"
        yield from labelled(key_label, plain(signer.fingerprint, "bold"), width)
    for label, value in (
        ("identity", signer.subject),
        ("issuer", signer.issuer),
        ("built from", signer.source_repository),
        ("source ref", signer.source_ref),
    ):
        if value:
            yield from labelled(label, value, width)
    yield from labelled("document", f"{signature.document.kind} {signature.document.digest}", width)
    yield from labelled("location", signature.found_at, width)
    yield from labelled(
        "time", f"{signature.signed_at:%Y-%m-%d %H:%M} UTC" if signature.signed_at else "not verified", width
    )
    yield from labelled("log", signature.log.label, width)
    for name, value in signature.claims:
        yield from labelled("signer's claim", f"{name}: {value}", width)
    yield from heading("Trust", width)
    yield from _trust(signing, width)
    if signing.hashes:
        yield from heading(f"Covers {counted(len(signing.hashes), 'hash', 'hashes')}", width)
        for hash_ in sorted(signing.hashes):
            yield from hanging(Content(""), plain(hash_.text), width)


def _trust(signing: OtherSigning, width: int) -> Iterator[Content]:
    signature = signing.signature
    if signature.counts:
        yield from sentence(_COUNTS, f"{signature.rule} trusts this signer for {provider_name(signing.address)}", width)
        return
    hint = _ASK if is_loud(signing) else _NAME
    yield from hanging(Content("→ "), plain(hint, QUIET), width)
