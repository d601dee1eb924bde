"""The review's selection, filter, marks and focus, with pure transitions.

Rows are identified by provider address and `HashKey`, never by index, so a decision applies to the intended hash even
if the lists are reordered.
"""

from collections.abc import Callable, Sequence
from enum import StrEnum

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.editing.stale_rows import build_hash_keys, find_hash_row
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.values import ProviderAddress
from lockwarden.tui.state.filters import NO_FILTER, Filter, matches_provider, matches_row


class Pane(StrEnum):
    """The focusable panes of the review screen."""

    PROVIDERS = "providers"
    HASHES = "hashes"
    WHY = "why"


class ReviewState(Struct, frozen=True, kw_only=True):
    order: tuple[ProviderAddress, ...] = ()
    """The provider order, which changes only when an audit starts or ends."""
    provider: ProviderAddress | None = None
    hash: HashKey | None = None
    anchor: HashKey | None = None
    """The start of the marked range."""
    marks: frozenset[HashKey] = frozenset()
    """The hashes that the cursor has passed since the anchor. Rows that arrive later are not included."""
    pane: Pane = Pane.HASHES
    subject: Pane = Pane.HASHES
    """Whether the reason pane describes the selected provider or the selected hash."""
    filter: Filter = NO_FILTER
    show_unchanged: bool = False
    """Whether to list providers that are unchanged since the base revision."""
    touched: bool = False
    """Whether the user has interacted, after which the selection no longer moves automatically."""


def sort_providers(state: ReviewState, review: Review) -> ReviewState:
    """Sort providers by severity, then name, keeping the user's selection. Uncommitted changes come first."""
    by_weight = sorted(
        review.providers,
        key=lambda provider: (not review.has_failed(provider), provider.sort_key, provider.address.sort_key),
    )
    if review.context.view_only:
        by_weight.sort(key=lambda provider: not provider.changes)
    order = tuple(provider.address for provider in by_weight)
    if state.touched:
        return ensure_selection(replace(state, order=order), review)
    return ensure_selection(replace(state, order=order, provider=None, hash=None), review)


def ensure_selection(state: ReviewState, review: Review) -> ReviewState:
    """Select the first visible row if the current selection is gone or hidden."""
    listed = get_visible_providers(state, review)
    if not listed:
        return replace(state, provider=None, hash=None, anchor=None, marks=frozenset())
    provider = next((candidate for candidate in listed if candidate.address == state.provider), listed[0])
    keys = build_hash_keys(provider, get_visible_rows(state, provider))
    keep_hash = state.touched and state.hash in keys
    # Clear the marks if the cursor had to move, or the next decision would be based on a different hash.
    marks = state.marks.intersection(keys) if keep_hash and state.anchor in keys else frozenset()
    return replace(
        state,
        provider=provider.address,
        hash=state.hash if keep_hash else next(iter(keys), None),
        anchor=state.anchor if marks else None,
        marks=marks,
    )


def get_visible_providers(state: ReviewState, review: Review) -> tuple[ProviderReview, ...]:
    """Return the providers that pass the filter, in display order.

    With a base revision, unchanged providers that need no attention are hidden by default.
    """
    by_address = {provider.address: provider for provider in review.providers}
    ordered = [by_address[address] for address in state.order if address in by_address]
    if hides_unchanged(state, review):
        relevant = [provider for provider in ordered if _needs_attention(review, provider)]
        ordered = relevant or ordered
    if not state.filter.active:
        return tuple(ordered)
    return tuple(provider for provider in ordered if matches_provider(state.filter, provider))


def hides_unchanged(state: ReviewState, review: Review) -> bool:
    return review.context.can_compare and not state.show_unchanged


def _needs_attention(review: Review, provider: ProviderReview) -> bool:
    """Return True if the provider changed, or has findings, approvals or incomplete results."""
    is_incomplete = provider.incomplete and not provider.is_pending
    return bool(provider.changes) or review.has_failed(provider) or bool(provider.approved_count) or is_incomplete


def count_hidden_providers(state: ReviewState, review: Review) -> int:
    """Return how many providers are hidden because they are unchanged."""
    if not hides_unchanged(state, review):
        return 0
    untouched = sum(not _needs_attention(review, provider) for provider in review.providers)
    return untouched if untouched < len(review.providers) else 0


def get_visible_rows(state: ReviewState, provider: ProviderReview) -> tuple[HashRow, ...]:
    if not state.filter.active:
        return provider.rows
    return tuple(row for row in provider.rows if matches_row(state.filter, provider, row))


def get_visible_keys(state: ReviewState, review: Review) -> frozenset[HashKey]:
    """Return all hashes that pass the filter. Bulk decisions never apply to other hashes."""
    listed = get_visible_providers(state, review)
    return frozenset(key for provider in listed for key in build_hash_keys(provider, get_visible_rows(state, provider)))


def get_selected_provider(state: ReviewState, review: Review) -> ProviderReview | None:
    return next((provider for provider in review.providers if provider.address == state.provider), None)


def get_selected_row(state: ReviewState, review: Review) -> HashRow | None:
    provider = get_selected_provider(state, review)
    return None if provider is None or state.hash is None else find_hash_row(provider, state.hash)


def get_selected_line(state: ReviewState, review: Review) -> int:
    """Return the lock file line of the selected hash or provider, or 1 if nothing is selected."""
    provider, row = get_selected_provider(state, review), get_selected_row(state, review)
    if row is not None and row.line and state.subject is not Pane.PROVIDERS:
        return row.line
    return 1 if provider is None else provider.entry.line


def with_provider(state: ReviewState, review: Review, address: ProviderAddress) -> ReviewState:
    """Select a provider and its first hash, unless the provider is already selected."""
    if address == state.provider:
        return replace(state, touched=True)
    fresh = replace(state, provider=address, hash=None, anchor=None, marks=frozenset(), touched=True)
    return ensure_selection(fresh, review)


def go_to_provider(state: ReviewState, review: Review, address: ProviderAddress) -> ReviewState:
    """Select a provider and focus its hashes, clearing any filter that hides it."""
    if address not in {provider.address for provider in get_visible_providers(state, review)}:
        state = replace(state, filter=NO_FILTER)
    if address not in {provider.address for provider in get_visible_providers(state, review)}:
        state = replace(state, show_unchanged=True)
    return with_pane(with_provider(state, review, address), Pane.HASHES)


def with_hash(state: ReviewState, review: Review, key: HashKey) -> ReviewState:
    """Select a hash and move the end of the marked range to it.

    Only rows that the cursor passes are marked or unmarked. Rows inserted or reordered in the meantime are unaffected.
    """
    moved = replace(state, hash=key, touched=True)
    provider = get_selected_provider(state, review)
    if provider is None or state.anchor is None:
        return moved
    keys = build_hash_keys(provider, get_visible_rows(state, provider))
    passed = frozenset(_slice_between(keys, state.hash, key))
    return replace(moved, marks=(state.marks - passed) | passed.intersection(_slice_between(keys, state.anchor, key)))


def _slice_between(keys: Sequence[HashKey], start: HashKey | None, end: HashKey) -> Sequence[HashKey]:
    """Return the inclusive range between two keys in either order, or just `end` if `start` is missing."""
    if end not in keys:
        return ()
    if start not in keys:
        return (end,)
    first, last = sorted((keys.index(start), keys.index(end)))
    return keys[first : last + 1]


def with_pane(state: ReviewState, pane: Pane) -> ReviewState:
    """Move to a pane. Entering the reason pane keeps its subject."""
    return replace(state, pane=pane, subject=state.subject if pane is Pane.WHY else pane, touched=True)


def with_filter(state: ReviewState, review: Review, row_filter: Filter) -> ReviewState:
    return ensure_selection(replace(state, filter=row_filter, touched=True), review)


def toggle_changes_only(state: ReviewState, review: Review) -> ReviewState:
    return ensure_selection(replace(state, show_unchanged=not state.show_unchanged, touched=True), review)


def toggle_mark(state: ReviewState) -> ReviewState:
    """Start a marked range at the selected hash, or clear the current range."""
    anchor = state.hash if state.anchor is None else None
    return replace(state, anchor=anchor, marks=frozenset() if anchor is None else frozenset({anchor}), touched=True)


def without_marks(state: ReviewState) -> ReviewState:
    return replace(state, anchor=None, marks=frozenset())


def get_marked_keys(state: ReviewState, review: Review) -> tuple[HashKey, ...]:
    """Return the visible marked hashes in row order."""
    provider = get_selected_provider(state, review)
    if provider is None or not state.marks or state.hash is None:
        return ()
    return tuple(key for key in build_hash_keys(provider, get_visible_rows(state, provider)) if key in state.marks)


def get_target_keys(state: ReviewState, review: Review) -> tuple[HashKey, ...]:
    """Return the marked hashes, or the selected hash if none are marked."""
    return get_marked_keys(state, review) or (() if state.hash is None else (state.hash,))


_Position = tuple[ProviderAddress, HashKey | None]


def with_next_finding(state: ReviewState, review: Review, *, step: int) -> ReviewState:
    """Select the next (`step` 1) or previous (-1) finding in display order, wrapping around."""
    positions, is_finding = _list_positions(state, review)
    current: _Position | None = None if state.provider is None else (state.provider, _get_focused_hash(state))
    if not any(is_finding(position) for position in positions):
        return state
    start = positions.index(current) if current in positions else (-1 if step > 0 else len(positions))
    order = [positions[(start + step * offset) % len(positions)] for offset in range(1, len(positions) + 1)]
    address, key = next(position for position in order if is_finding(position))
    pane = Pane.PROVIDERS if key is None else Pane.HASHES
    moved = replace(without_marks(state), provider=address, hash=key, pane=pane, subject=pane, touched=True)
    return ensure_selection(moved, review)


def _get_focused_hash(state: ReviewState) -> HashKey | None:
    return None if state.subject is Pane.PROVIDERS else state.hash


def _list_positions(state: ReviewState, review: Review) -> tuple[list[_Position], Callable[[_Position], bool]]:
    """Return all selectable positions in display order, and a predicate that identifies findings."""
    positions: list[_Position] = []
    findings: set[_Position] = set()
    for provider in get_visible_providers(state, review):
        positions.append((provider.address, None))
        rows = get_visible_rows(state, provider)
        positions.extend((provider.address, key) for key in build_hash_keys(provider, rows))
        blocking_keys = {
            HashKey.from_hash(provider.address, row.hash) for row in rows if row.is_blocking and not row.awaits_pin
        }
        findings |= {(provider.address, key) for key in blocking_keys}
        if provider.key_changed or (review.has_failed(provider) and not blocking_keys):
            findings.add((provider.address, None))
    return positions, findings.__contains__


def has_finding(state: ReviewState, review: Review) -> bool:
    """Return True if any visible provider has a finding."""
    return any(map(review.has_failed, review.providers)) and any(
        map(review.has_failed, get_visible_providers(state, review))
    )
