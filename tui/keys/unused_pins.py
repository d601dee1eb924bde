"""Pinned keys that no registry offers for the locked releases, such as the old key after a rotation."""

from collections.abc import Collection, Iterable, Iterator

from msgspec import Struct
from textual.content import Content

from lockwarden.core.policy.model import TrustedKey
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.values import Severity
from lockwarden.tui.keys.render import render_key_list_row
from lockwarden.tui.render.prose import render_field
from lockwarden.tui.render.styles import SEVERITIES

_KEY_ID_DIGITS = 16


class UnusedPin(Struct, frozen=True, kw_only=True):
    fingerprint: str
    blocks: tuple[TrustedKey, ...]


def list_unused_pins(reviews: Iterable[Review], listed: Collection[str]) -> list[UnusedPin]:
    """Return the working tree's pins, except those with the `listed` fingerprints."""
    blocks: dict[str, dict[TrustedKey, None]] = {}
    for policy in dict.fromkeys(review.context.editable_policy for review in reviews):
        for key in policy.keys:
            if key.fingerprint not in listed:
                blocks.setdefault(key.fingerprint, {})[key] = None
    return [UnusedPin(fingerprint=fingerprint, blocks=tuple(own)) for fingerprint, own in blocks.items()]


def render_pin_row(pin: UnusedPin, width: int) -> Content:
    owner = pin.blocks[0].owner or "unknown owner"
    key_id = pin.fingerprint[-_KEY_ID_DIGITS:]
    return render_key_list_row(SEVERITIES[Severity.NOTE], owner, key_id, "pinned, not seen in this audit", width)


def render_pin_detail(pin: UnusedPin, width: int) -> Iterator[Content]:
    yield from render_field("fingerprint", format_fingerprint(pin.fingerprint), width)
    for block in pin.blocks:
        patterns = ", ".join(pattern.text for pattern in block.providers)
        yield from render_field("pinned for", f"{patterns} ({block.rule})", width)
