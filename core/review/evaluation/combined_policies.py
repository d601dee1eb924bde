"""Merge a provider's reviews under several policies. The strictest result wins."""

from __future__ import annotations

from collections import Counter
from functools import reduce
from types import MappingProxyType
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from lockwarden.core.review.model.rows import HashRow, sort_hash_rows
from lockwarden.core.review.verdicts.rules import Verdict

if TYPE_CHECKING:
    from lockwarden.core.review.model.provider_review import ProviderReview

_STRICTEST_FIRST: Final = (
    Verdict.DISOWNED,
    Verdict.UNEXPLAINED,
    Verdict.UNCHECKED,
    Verdict.CONFIRMED,
    Verdict.OFFERED,
    Verdict.NEW,
)


def merge_strictest(reviews: tuple[ProviderReview, ...]) -> ProviderReview:
    """Merge reviews of the same entry and audit. The result fails or is incomplete if any input is."""
    return reduce(_merge_pair, reviews)


def _merge_pair(first: ProviderReview, second: ProviderReview) -> ProviderReview:
    second_rows = {row.hash: row for row in second.rows}
    rows = tuple(min(row, second_rows[row.hash], key=_rank_leniency) for row in first.rows)
    if rows != first.rows:
        rows = sort_hash_rows(rows)
    changes = dict.fromkeys((*first.changes, *second.changes))
    return replace(
        first,
        rows=rows,
        problems=tuple(dict.fromkeys((*first.problems, *second.problems))),
        counts=MappingProxyType(dict(Counter(row.verdict for row in rows))),
        changes=tuple(sorted(changes, key=lambda change: change.sort_key)),
        key_changed=first.key_changed or second.key_changed,
    )


def _rank_leniency(row: HashRow) -> tuple[int, ...]:
    """Sort key, strictest first. An unchecked hash is stricter than an approved finding."""
    return (
        not row.is_blocking,
        row.verdict is not Verdict.UNCHECKED,
        _STRICTEST_FIRST.index(row.verdict),
        not row.violates_policy,
        row.restriction is None,
    )
