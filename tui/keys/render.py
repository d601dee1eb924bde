"""Render the key list and detail pane of the signing keys screen."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from typing import Final

from msgspec import Struct
from textual.content import Content

from lockwarden.core.evidence.source_answers import Outcome
from lockwarden.core.policy.model import Policy
from lockwarden.core.review.signers.key_use import KeyUse, SignedByKey, UnknownIssuer
from lockwarden.core.review.signers.trusted_keys import is_distrusted, is_trusted, key_trust
from lockwarden.core.review.verdicts.reasons import fingerprint_groups
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.hints import join_hints
from lockwarden.core.values.signing_keys import KeySeen, KeyState, SignatureState
from lockwarden.tui.render.hints import on_screen
from lockwarden.tui.render.prose import QUIET, hanging, heading, labelled, sentence
from lockwarden.tui.render.reasons import provider_name
from lockwarden.tui.render.styles import DASH, KEYS, OUTCOMES, Hue, Look
from lockwarden.tui.render.text import cells, lines, plain, shorten, spaced

_ALARM: Final = Look("✗", Hue.BAD)
_TRUSTED: Final = Look("✓", Hue.GOOD)
_ASIDE: Final = Look("·", Hue.QUIET)
_WARNED: Final = Look("!", Hue.OPEN)
_NOBODY: Final = Look(DASH, Hue.OPEN)
_SIGNATURES: Final = {
    SignatureState.GOOD: Look("✓", Hue.GOOD),
    SignatureState.EXPIRED_KEY: Look("!", Hue.OPEN),
    SignatureState.EXPIRED_SIGNATURE: Look("!", Hue.OPEN),
}
_ON_ONE_LINE: Final = 64
_NAME: Final = 34
_SHORT_ID: Final = 8
"""Hex digits in a legacy short key ID. Collisions are easy to generate."""


class Keyless(Struct, frozen=True, kw_only=True):
    """A release with no known signing key."""

    name: str
    """The provider and its version."""
    why: str
    outcome: Outcome = Outcome.ANSWERED
    """The outcome of the query. Only a successful response shows that there is no key."""
    hint: str = ""
    """How to fix a failed query."""


def key_row(use: KeyUse, policy: Policy, width: int) -> Content:
    """Render a key's user ID, key ID, state and number of signatures."""
    key = use.key
    distrusted = is_distrusted(policy, use)
    indicator = _ALARM if distrusted else KEYS[key.state]
    states = ["not trusted"] if distrusted else ["trusted"] if is_trusted(policy, use) else []
    states += [] if key.state is KeyState.VALID else [key.state.label]
    signature_count = sum(signing.made_here and signing.state is not SignatureState.BAD for signing in use.signings)
    text = ", ".join([*states, f"signed {signature_count}" if signature_count else "no signatures"])
    return list_row(indicator, _owner(key), key.key_id, text, width)


def unknown_issuer_row(unknown_issuer: UnknownIssuer, width: int) -> Content:
    return list_row(_ALARM, "unknown issuer", unknown_issuer.issuers[0][-16:], unknown_issuer.address.short, width)


def keyless_row(keyless: Keyless, width: int) -> Content:
    """Render a release that has no published key, or whose key could not be fetched."""
    if keyless.outcome is Outcome.ANSWERED:
        return list_row(_NOBODY, "no key", "", keyless.name, width)
    return list_row(OUTCOMES[keyless.outcome], "key unknown", "", keyless.name, width)


def list_row(look: Look, name: str, id_: str, told: str, width: int) -> Content:
    """Lay out a list entry on one line, or on two if the list is narrow."""
    glyph, available = Content.styled(f"{look.glyph} ", look.style), max(1, width - 2)
    if width < _ON_ONE_LINE:
        first = plain(shorten(id_, available))
        second = spaced(first, plain(shorten(told, available - first.cell_length - 2 if id_ else available)))
        return lines(glyph + Content.styled(shorten(name, available), "bold"), Content("  ") + second.stylize(QUIET))
    name_width = min(_NAME, available - 16 - 4 - 22)
    first = Content.styled(shorten(name, name_width), "bold").pad_right(name_width - min(name_width, cells(name)))
    return glyph + spaced(first, plain(f"{id_:<16}"), plain(shorten(told, available - name_width - 20), QUIET))


def _owner(key: KeySeen) -> str:
    return key.user_ids[0] if key.user_ids else "no user ID"


def key_detail(use: KeyUse, others: Sequence[KeyUse], policy: Policy, width: int) -> Content:
    """Render a key's properties, trust, signatures and signed hashes.

    `others` is searched for look-alike keys.
    """
    return lines(*_key_detail(use, others, policy, width))


def _key_detail(use: KeyUse, others: Sequence[KeyUse], policy: Policy, width: int) -> Iterator[Content]:
    key = use.key
    indicator = KEYS[key.state]
    yield from labelled("fingerprint", plain(fingerprint_groups(key.fingerprint), "bold"), width)
    yield from labelled("key ID", key.key_id, width)
    for number, user_id in enumerate(key.user_ids or ("none",)):
        yield from labelled("claimed user ID" if number == 0 else "", user_id, width)
    yield from labelled("algorithm", key.algorithm, width)
    yield from labelled("created", _day(key.created), width)
    yield from labelled("expires", _day(key.expires) if key.expires else "never", width)
    yield from labelled("valid now", plain(f"{indicator.glyph} {_now(use)}", indicator.style), width)
    for subkey in key.signing_subkeys:
        yield from labelled("signing subkey", fingerprint_groups(subkey), width)
    for note in key.notes:
        yield from labelled("note", note, width)
    for text, fingerprint in _look_alikes(key, others):
        yield from sentence(_WARNED, text, width)
        yield from hanging(Content("  "), plain(fingerprint_groups(fingerprint)), width)
    yield from heading("Trust", width)
    yield from _trust(use, policy, width)
    yield from heading("Signatures", width)
    if not use.signings:
        yield from hanging(Content(""), plain("not published for any audited release", QUIET), width)
    for signing in use.signings:
        yield from _signing(signing, use, width)
    yield from _hashes(use, width)


def _look_alikes(key: KeySeen, others: Sequence[KeyUse]) -> Iterator[tuple[str, str]]:
    """Yield a warning and the fingerprint of each other key with the same user ID or short key ID."""
    for other in (use.key for use in others if use.key.fingerprint != key.fingerprint):
        if set(key.user_ids) & set(other.user_ids):
            yield "another key has the same user ID:", other.fingerprint
        elif other.fingerprint[-_SHORT_ID:] == key.fingerprint[-_SHORT_ID:]:
            yield "another key has the same short key ID:", other.fingerprint


def _now(use: KeyUse) -> str:
    """Describe whether the key is valid today, with the reason if a signature provides one."""
    if use.key.state is KeyState.VALID:
        return "yes"
    states = {KeyState.REVOKED: SignatureState.REVOKED, KeyState.EXPIRED: SignatureState.EXPIRED_KEY}
    reason = next(
        (signing.detail for signing in use.signings if signing.state is states[use.key.state] and signing.detail), ""
    )
    return f"no, {use.key.state.label}{f': {reason}' if reason else ''}"


def _trust(use: KeyUse, policy: Policy, width: int) -> Iterator[Content]:
    messages: dict[str, Look] = {}
    for signing in use.signings:
        trust = key_trust(policy, signing.address, use.key.fingerprint)
        name = provider_name(signing.address)
        if trust:
            messages[f"trusted for {name} by {trust}"] = _TRUSTED
        elif trust is False:
            rules = ", ".join(dict.fromkeys(str(key.rule) for key in policy.keys_for(signing.address)))
            if signing.made_here:
                messages[f"signed {name}, but {rules} pins a different key"] = _ALARM
            else:
                messages.setdefault(f"not trusted for {name}: {rules} pins a different key", _ASIDE)
    for text, indicator in messages.items():
        yield from sentence(indicator, text, width)
    if _ALARM in messages.values():
        hint = "confirm the key change with the maintainers through a channel other than the registry"
        yield from hanging(Content("→ "), plain(hint), width)
    if not messages:
        yield from hanging(
            Content(""),
            plain("no keys are pinned for these providers, so any key published by the registry is accepted", QUIET),
            width,
        )


def _signing(signing: SignedByKey, use: KeyUse, width: int) -> Iterator[Content]:
    release = f"{provider_name(signing.address)} {signing.version}"
    document = f"{signing.document} from {signing.source}"
    if not signing.made_here:
        reason = "" if signing.state is SignatureState.UNKNOWN_ISSUER else f": {signing.state.label}"
        yield from sentence(_ASIDE, f"{release}: key is published, but did not sign {document}{reason}", width)
        return
    indicator = _SIGNATURES.get(signing.state, _ALARM)
    state = "good signature" if signing.state is SignatureState.GOOD else signing.state.label
    reason = f", {signing.detail}" if signing.detail else ""
    yield from sentence(indicator, f"{release}: {state}{reason}, on {document}", width)
    if signing.state is SignatureState.BAD:
        yield from hanging(Content("  "), plain("the signature names this key but does not match the document"), width)
        return
    validity = "key valid at that time" if signing.valid_when_signed else "key not valid at that time"
    details = spaced(
        plain(f"signed on {_day(signing.signed_at)}, {validity}"),
        plain(f"covers {counted(len(signing.hashes), 'hash', 'hashes')}"),
        gap=2,
    )
    yield from hanging(Content("  "), details, width)
    if signing.signing_fingerprint != use.key.fingerprint:
        subkey = f"signed with subkey {fingerprint_groups(signing.signing_fingerprint)}"
        yield from hanging(Content("  "), plain(subkey, QUIET), width)


def _hashes(use: KeyUse, width: int) -> Iterator[Content]:
    """Render the full hashes that the key signed, grouped by release."""
    for signing in use.signings:
        if signing.hashes:
            yield from heading(f"Hashes of {provider_name(signing.address)} {signing.version}", width)
            for hash_ in sorted(signing.hashes):
                yield from hanging(Content(""), plain(hash_.text), width)


def unknown_issuer_detail(unknown_issuer: UnknownIssuer, width: int) -> Content:
    """Render a signature's claimed issuer next to the keys that the registry publishes."""
    return lines(*_unknown_issuer_detail(unknown_issuer, width))


def _unknown_issuer_detail(seen: UnknownIssuer, width: int) -> Iterator[Content]:
    document = f"{seen.document} of {provider_name(seen.address)} {seen.version} at {seen.source}"
    yield from sentence(_ALARM, f"{document} is signed by a key that the registry does not publish", width)
    for issuer in seen.issuers:
        yield from labelled("claimed issuer", fingerprint_groups(issuer), width)
    for offered in seen.offered or ("none",):
        yield from labelled("published key", fingerprint_groups(offered) if seen.offered else offered, width)
    hint = "the signature cannot be verified without its key. Ask the provider's maintainers to publish the key"
    yield from hanging(Content("→ "), plain(hint, QUIET), width)


def keyless_detail(keyless: Keyless, width: int) -> Content:
    if keyless.outcome is not Outcome.ANSWERED:
        hint = join_hints(("could not determine whether this release is signed", keyless.hint))
        rows = [*sentence(OUTCOMES[keyless.outcome], f"Key unknown for {keyless.name}: {keyless.why}", width)]
        return lines(*rows, *hanging(Content("→ "), plain(on_screen(hint), QUIET), width))
    hint = "no verified signature covers these hashes. Ask the provider's maintainers to publish their key"
    rows = [*sentence(_NOBODY, f"No key for {keyless.name}: {keyless.why}", width)]
    return lines(*rows, *hanging(Content("→ "), plain(hint, QUIET), width))


def _day(time: datetime | None) -> str:
    return "unknown date" if time is None else f"{time.astimezone(UTC):%Y-%m-%d}"
