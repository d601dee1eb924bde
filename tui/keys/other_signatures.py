"""Render non-GPG signatures in the Key tab."""

from collections.abc import Iterator
from typing import Final

from textual.content import Content

from lockwarden.core.authentication.evidence.seen_signatures import describe_other_signature
from lockwarden.core.authentication.evidence.source_answers import format_source
from lockwarden.core.authentication.keys.schemes import EvidenceState
from lockwarden.core.review.signers.other_signatures import OtherSigning
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.keys.render import render_key_list_row
from lockwarden.tui.render.prose import QUIET, render_field, render_heading, render_message, wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import DASH, ColorRole, Indicator
from lockwarden.tui.render.text import join_lines, render_plain

_ACCEPTED: Final = Indicator("✓", ColorRole.SUCCESS)
_NEUTRAL: Final = Indicator("·", ColorRole.MUTED)
_UNVERIFIED: Final = Indicator(DASH, ColorRole.WARNING)
_ALARM: Final = Indicator("✗", ColorRole.ERROR)
_SEVERE_STATES: Final = frozenset(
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
_INVALID_HINT: Final = (
    "this signature failed verification, and no policy can override that. Contact the signer directly, not "
    "through the registry"
)
_UNTRUSTED_HINT: Final = (
    "registries do not publish keys for this type of signature. To trust the signature, get the key or "
    "identity directly from its owner and add it to your policy"
)
_UNVERIFIED_STATES: Final = frozenset(
    {EvidenceState.UNSUPPORTED, EvidenceState.LOG_PROOF_MISSING, EvidenceState.LOG_UNKNOWN}
)


def is_severe_signature(signing: OtherSigning) -> bool:
    """Return True if the signature is invalid and should be listed first."""
    return signing.signature.state in _SEVERE_STATES


def render_signature_row(signing: OtherSigning, width: int) -> Content:
    signature = signing.signature
    name = (
        "unknown key" if signature.state is EvidenceState.NO_KNOWN_KEY else signature.signer.label or "unknown signer"
    )
    text = (
        f"{'trusted by policy' if signature.counts else signature.state.label}, {format_provider_name(signing.address)}"
    )
    return render_key_list_row(_get_indicator(signing), name, signature.scheme, text, width)


def render_signature_detail(signing: OtherSigning, width: int) -> Content:
    return join_lines(*_render_detail_lines(signing, width))


def _get_indicator(signing: OtherSigning) -> Indicator:
    if signing.signature.counts:
        return _ACCEPTED
    if is_severe_signature(signing):
        return _ALARM
    return _UNVERIFIED if signing.signature.state in _UNVERIFIED_STATES else _NEUTRAL


def _render_detail_lines(signing: OtherSigning, width: int) -> Iterator[Content]:
    signature = signing.signature
    source = format_source(signing.source, signing.address)
    release = f"{format_provider_name(signing.address)} {signing.version} at {source}"
    yield from render_message(_get_indicator(signing), f"{release}: {describe_other_signature(signature)}", width)
    yield from render_field("signature type", str(signature.scheme), width)
    signer = signature.signer
    if signer.fingerprint:
        key_label = "claimed key" if signature.state is EvidenceState.NO_KNOWN_KEY else "key"
        yield from render_field(key_label, render_plain(signer.fingerprint, "bold"), width)
    for label, value in (
        ("identity", signer.subject),
        ("issuer", signer.issuer),
        ("built from", signer.source_repository),
        ("source ref", signer.source_ref),
    ):
        if value:
            yield from render_field(label, value, width)
    yield from render_field("signed content", f"{signature.document.kind} {signature.document.digest}", width)
    yield from render_field("location", signature.found_at, width)
    yield from render_field(
        "signed on",
        f"{signature.signed_at:%Y-%m-%d %H:%M} UTC" if signature.signed_at else "no verified timestamp",
        width,
    )
    yield from render_field("transparency log", signature.log.label, width)
    for name, value in signature.claims:
        yield from render_field("signer's claim", f"{name}: {value}", width)
    yield from render_heading("Trust", width)
    yield from _render_trust(signing, width)
    if signing.hashes:
        yield from render_heading(
            f"Signs {format_count(len(signing.hashes), 'published hash', 'published hashes')}", width
        )
        for hash_ in sorted(signing.hashes):
            yield from wrap_hanging(Content(""), render_plain(hash_.text), width)


def _render_trust(signing: OtherSigning, width: int) -> Iterator[Content]:
    signature = signing.signature
    if signature.counts:
        yield from render_message(
            _ACCEPTED, f"{signature.rule} trusts this signer for {format_provider_name(signing.address)}", width
        )
        return
    hint = _INVALID_HINT if is_severe_signature(signing) else _UNTRUSTED_HINT
    yield from wrap_hanging(Content("→ "), render_plain(hint, QUIET), width)
