"""Render a key rotation, with the old key beside the new one."""

from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import Final, NamedTuple

from textual.content import Content

from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.review.hints.newer_pins import name_branch_with_pin
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import collect_key_uses, list_signer_fingerprints
from lockwarden.core.review.signers.trusted_keys import KeyKind, KeyStanding, get_key_standing, get_locked_standing
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.values import Severity
from lockwarden.tui.keys.render import format_date
from lockwarden.tui.render.prose import QUIET, wrap_hanging
from lockwarden.tui.render.styles import KEY_KINDS, SEVERITIES
from lockwarden.tui.render.text import render_plain

_LABELS: Final = ("", "Fingerprint", "Policy", "Claimed owner", "Created", "Expires")
_LABEL_WIDTH: Final = max(map(len, _LABELS)) + 2
_HALF_FINGERPRINT: Final = 24
"""Five groups of four digits, which is how GnuPG breaks a fingerprint."""
_STANDINGS: Final = {
    KeyKind.DENIED: "denied",
    KeyKind.PINNED: "pinned",
    KeyKind.PROPOSED: "pinned in this change",
    KeyKind.NOT_PINNED: "not the pinned key",
    KeyKind.REGISTRY_ONLY: "no key is pinned",
}


class _Column(NamedTuple):
    title: str
    fingerprint: str
    key: KeySeen | None
    """None if only the policy names the key."""


def render_rotation(review: Review, provider: ProviderReview, new: KeySeen, width: int) -> Iterator[Content]:
    """Render nothing unless `new` signed this release in place of an earlier or pinned key."""
    old = _find_replaced_key(review, provider, new.fingerprint)
    if old is None:
        return
    columns = (old, _Column(f"New key (signed {provider.entry.version})", new.fingerprint, new))
    old_cells, new_cells = (_describe(column, review, provider) for column in columns)
    column_width = (width - _LABEL_WIDTH) // 2
    if column_width <= _HALF_FINGERPRINT:
        yield from _render_table([old_cells], width - _LABEL_WIDTH)
        yield from _render_table([new_cells], width - _LABEL_WIDTH)
    else:
        yield from _render_table([old_cells, new_cells], column_width)


def render_comparison(review: Review, provider: ProviderReview, new: KeySeen, width: int) -> Iterator[Content]:
    """Like `render_rotation`, but render the key alone if it replaces none."""
    if table := list(render_rotation(review, provider, new, width)):
        yield from table
        return
    column = _Column(f"Key (signed {provider.entry.version})", new.fingerprint, new)
    yield from _render_table([_describe(column, review, provider)], width - _LABEL_WIDTH)


def has_new_key(review: Review, provider: ProviderReview) -> bool:
    return any(_find_replaced_key(review, provider, signer) for signer in list_signer_fingerprints(provider.audit))


def _find_replaced_key(review: Review, provider: ProviderReview, fingerprint: str) -> _Column | None:
    if fingerprint not in list_signer_fingerprints(provider.audit):
        return None
    for side in review.context.sides:
        previous = side.get_previous_entry(provider.address)
        audit = None if previous is None else side.find_audit(previous)
        audit = audit and review.context.verify(audit)
        signers = list_signer_fingerprints(audit)
        if audit is not None and signers and fingerprint not in signers:
            key = next(use.key for use in collect_key_uses([audit]) if use.key.fingerprint in signers)
            return _Column(f"Old key (signed {audit.version})", key.fingerprint, key)

    pinned = [key.fingerprint for key in review.context.policy.keys_for(provider.address)]
    return _Column("Pinned key", pinned[0], None) if pinned and fingerprint not in pinned else None


def _describe(column: _Column, review: Review, provider: ProviderReview) -> list[Content]:
    """Return one cell for each of `_LABELS`."""
    key = column.key
    owner = created = expires = "unknown"
    if key is not None:
        owner = key.user_ids[0] if key.user_ids else "none"
        created = format_date(key.created)
        expires = format_date(key.expires) if key.expires else "never"
    standing = _get_standing(column.fingerprint, review, provider)
    indicator, status = KEY_KINDS[standing.kind], _STANDINGS.get(standing.kind, standing.text)
    branch = name_branch_with_pin([review.context], provider.address, column.fingerprint)
    if standing.kind is KeyKind.NOT_PINNED and branch:
        indicator, status = SEVERITIES[Severity.WARNING], f"pinned on {branch}"
    digits = format_fingerprint(column.fingerprint)
    return [
        render_plain(column.title, "bold"),
        Content("\n").join(map(render_plain, (digits[:_HALF_FINGERPRINT], digits[_HALF_FINGERPRINT + 1 :]))),
        render_plain(f"{indicator.glyph} {status}", indicator.style),
        render_plain(owner),
        render_plain(created),
        render_plain(expires),
    ]


def _get_standing(fingerprint: str, review: Review, provider: ProviderReview) -> KeyStanding:
    policy, proposed = review.context.policy, review.context.proposed_policy
    for use in collect_key_uses(filter(None, [provider.audit])):
        if use.key.fingerprint == fingerprint:
            return get_locked_standing(policy, provider.address, provider.entry.version, use, proposed)
    return get_key_standing(policy, provider.address, fingerprint, proposed)


def _render_table(columns: Sequence[Sequence[Content]], column_width: int) -> Iterator[Content]:
    for label, *cells in zip(_LABELS, *columns, strict=True):
        wrapped = [list(wrap_hanging(Content(""), cell, max(1, column_width - 1))) for cell in cells]
        for number, parts in enumerate(zip_longest(*wrapped, fillvalue=Content(""))):
            line = Content.styled(f"{label if number == 0 else '':<{_LABEL_WIDTH}}", QUIET)
            for part in parts:
                line += part.pad_right(max(0, column_width - part.cell_length))
            yield line.rstrip()
    yield Content("")
