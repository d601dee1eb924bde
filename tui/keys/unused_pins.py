"""Pinned keys that no registry offers for the locked releases, such as the old key after a rotation."""

from collections.abc import Collection, Iterator, Sequence

from msgspec import Struct
from textual.content import Content

from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.trust.policy.model import TrustedKey
from lockwarden.core.values import Severity
from lockwarden.tui.keys.render import render_key_list_row
from lockwarden.tui.render.prose import render_field
from lockwarden.tui.render.styles import SEVERITIES

_KEY_ID_DIGITS = 16


class UnusedPin(Struct, frozen=True, kw_only=True):
    fingerprint: str
    blocks: tuple[TrustedKey, ...]
    seen: KeySeen | None = None
    """The key, if a registry offers it for a version that the base locks."""


def list_unused_pins(reviews: Sequence[Review], listed: Collection[str]) -> list[UnusedPin]:
    """Return the working tree's pins, except those with the `listed` fingerprints."""
    blocks: dict[str, dict[TrustedKey, None]] = {}
    for policy in dict.fromkeys(review.context.rules.editable_policy for review in reviews):
        for key in policy.keys:
            if key.fingerprint not in listed:
                blocks.setdefault(key.fingerprint, {})[key] = None
    earlier = {id(audit): audit for review in reviews for audit in review.context.change.audits}
    seen = {use.key.fingerprint: use.key for use in collect_key_uses(earlier.values())}
    return [
        UnusedPin(fingerprint=fingerprint, blocks=tuple(own), seen=seen.get(fingerprint))
        for fingerprint, own in blocks.items()
    ]


def render_pin_row(pin: UnusedPin, width: int) -> Content:
    owner, status = pin.blocks[0].owner or "unknown owner", "pinned, not seen in this audit"
    if pin.seen is not None:
        owner, status = next(iter(pin.seen.user_ids), owner), "pinned, key of the old version"
    key_id = pin.fingerprint[-_KEY_ID_DIGITS:]
    return render_key_list_row(SEVERITIES[Severity.NOTE], owner, key_id, status, width)


def render_pin_detail(pin: UnusedPin, width: int) -> Iterator[Content]:
    yield from render_field("fingerprint", format_fingerprint(pin.fingerprint), width)
    for block in pin.blocks:
        patterns = ", ".join(pattern.text for pattern in block.providers)
        yield from render_field("pinned for", f"{patterns} ({block.rule})", width)
