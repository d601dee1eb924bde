"""Compute the decisions for one keypress: on a hash, a range, a provider or all suggestions.

Hashes excluded by `bulk_exclusions` are never suggested. In a range they are skipped and reported.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence

from msgspec import Struct

from lockwarden.core.review.bulk_exclusions import refusal_in_range
from lockwarden.core.review.decisions import Decision, HashKey, choices, next_choice
from lockwarden.core.review.editing.stale_rows import row_of
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.values.amounts import counted

Choice = tuple[HashKey, Decision]


class BulkDecision(Struct, frozen=True, kw_only=True):
    """The decisions from one keypress."""

    made: tuple[Choice, ...]
    summary: str
    """Status message. Contains no untrusted text."""


def decide_next(review: Review, provider: ProviderReview, keys: Sequence[HashKey], aim: HashKey) -> BulkDecision:
    """Cycle the decision of `focused` and apply it to all `keys` that allow it.

    In a range, decisions that would change nothing are skipped, so that an excluded hash cannot stall the cycle.
    """
    row = row_of(provider, aim)
    if row is None:
        return BulkDecision(made=(), summary="")
    allowed = choices(row.verdict, usable=row.hash.usable)
    first_choice = next_choice(review.decision(provider, row), allowed)
    rows = {key: hash_row for key in keys or (aim,) if (hash_row := row_of(provider, key)) is not None}
    if len(keys) < 2:
        return BulkDecision(
            made=tuple((key, first_choice) for key in _taken(first_choice, provider, rows, several=False)[0]),
            summary="",
        )
    skipped_note = ""
    start = allowed.index(first_choice)
    for decision in (*allowed[start:], *allowed[:start]):
        eligible, skipped = _taken(decision, provider, rows, several=True)
        if any(review.decision(provider, rows[key]) is not decision for key in eligible):
            decided = tuple((key, decision) for key in eligible)
            return BulkDecision(made=decided, summary=_summary(decision, len(eligible), skipped) + skipped_note)
        if not eligible:
            skipped_note += f"; “{decision}” skipped: {', '.join(skipped)}"
    eligible, skipped = _taken(first_choice, provider, rows, several=True)
    return BulkDecision(
        made=tuple((key, first_choice) for key in eligible), summary=_summary(first_choice, len(eligible), skipped)
    )


def _taken(
    chosen: Decision, provider: ProviderReview, rows: Mapping[HashKey, HashRow], *, several: bool
) -> tuple[list[HashKey], Counter[str]]:
    """Return the hashes that allow the decision, and the number skipped for each reason."""
    eligible: list[HashKey] = []
    skipped = Counter[str]()
    for key, row in rows.items():
        exclusion = refusal_in_range(row, chosen, alarmed=provider.alarmed) if several else ""
        if exclusion:
            skipped[exclusion] += 1
        elif chosen not in choices(row.verdict, usable=row.hash.usable):
            skipped[f"“{chosen}” does not apply"] += 1
        else:
            eligible.append(key)
    return eligible, skipped


def _summary(chosen: Decision, made: int, passed_over: Counter[str]) -> str:
    parts = [f"{chosen}: {counted(made, 'hash', 'hashes')}"]
    parts += [f"{count} skipped: {reason}" for reason, count in passed_over.items()]
    return "; ".join(parts)


def accept_suggested(
    review: Review,
    providers: Iterable[ProviderReview],
    seen: Review | None,
    listed: Collection[HashKey],
) -> BulkDecision:
    """Accept the suggestions for `providers` and summarise what was skipped.

    Only suggestions that were in the `displayed` review and are `visible` in the list are accepted.
    """
    selected = tuple(providers)
    suggested = review.suggested(selected)
    displayed_suggestions = frozenset(
        (HashKey.of(provider.address, row.hash), decision)
        for provider in (() if seen is None else seen.providers)
        for row, decision in provider.suggested
    )
    reviewed = tuple(choice for choice in suggested if choice in displayed_suggestions)
    accepted = tuple(choice for choice in reviewed if choice[0] in listed)
    late, hidden = len(suggested) - len(reviewed), len(reviewed) - len(accepted)
    notes = _left_over(selected) + (f"; skipped {late} that just appeared" if late else "")
    notes += f"; skipped {counted(hidden, 'hidden hash', 'hidden hashes')}" if hidden else ""
    if not accepted:
        qualifier = "more " if late else "visible " if hidden else ""
        return BulkDecision(made=(), summary=f"no {qualifier}suggestions to accept{notes}")
    provider_count = len({key.address for key, _ in accepted})
    scope = f" for {counted(provider_count, 'provider')}" if len(selected) > 1 else ""
    return BulkDecision(made=accepted, summary=f"accepted {counted(len(accepted), 'hash', 'hashes')}{scope}{notes}")


def _left_over(providers: Sequence[ProviderReview]) -> str:
    rows = [row for provider in providers if not provider.waiting for row in provider.rows]
    findings = sum(row.objects for row in rows)
    waiting = sum(provider.waiting for provider in providers)
    key_changes = sum(provider.alarmed for provider in providers)
    parts = []
    if key_changes:
        parts.append(f"skipped {counted(key_changes, 'provider')} whose signing key changed")
    if findings:
        parts.append(f"{counted(findings, 'finding')} to review individually")
    if waiting:
        parts.append(f"{counted(waiting, 'provider')} not audited yet")
    return "".join(f"; {part}" for part in parts)
