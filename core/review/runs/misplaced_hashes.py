"""Annotate findings whose hash belongs to another provider in the same run.

Verdicts do not change. Being locked does not prove ownership, so the other provider's sources must confirm the hash.
Only packages are considered, because many providers can share a manifest.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from typing import Final

from msgspec.structs import replace

from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, ProviderAddress, Version

_MAX_LISTED_OWNERS: Final = 2
_REMOVE_HINT: Final = Reason(
    kind=ReasonKind.HINT,
    tone=Tone.ADVICE,
    text="remove this hash. With it, `init` would accept the other provider's package in place of this one",
)
_Owner = tuple[ProviderAddress, Version]


def annotate_misplaced_hashes(reviews: Iterable[Review]) -> tuple[Review, ...]:
    """Add the owning release to each finding that belongs to another provider. Idempotent."""
    all_reviews = tuple(reviews)
    suspect_hashes = {
        row.hash for review in all_reviews for provider in review.providers for row in _iter_findings(provider)
    }
    if not suspect_hashes:
        return all_reviews
    owners = _find_owners(all_reviews, suspect_hashes)
    return tuple(_annotate_review(review, owners) for review in all_reviews) if owners else all_reviews


def _annotate_review(review: Review, owners: Mapping[Hash, frozenset[_Owner]]) -> Review:
    providers = tuple(_annotate_provider(provider, owners) for provider in review.providers)
    unchanged = all(annotated is provider for annotated, provider in zip(providers, review.providers, strict=True))
    return review if unchanged else replace(review, providers=providers)


def _iter_findings(provider: ProviderReview) -> Iterable[HashRow]:
    # Most entries have no finding, and the counts show that without reading every row.
    if not any(verdict.is_finding for verdict in provider.counts):
        return ()
    return (row for row in provider.rows if row.verdict.is_finding and row.hash.usable)


def _find_owners(reviews: Iterable[Review], hashes: set[Hash]) -> Mapping[Hash, frozenset[_Owner]]:
    """Map each hash to the releases for which it is a verified package hash."""
    index: defaultdict[Hash, set[_Owner]] = defaultdict(set)
    for review in reviews:
        for provider in review.providers:
            for row in provider.rows:
                if row.hash in hashes and row.platforms and row.verdict in {Verdict.CONFIRMED, Verdict.NEW}:
                    index[row.hash].add((provider.address, provider.entry.version))
    return {hash_: frozenset(owners) for hash_, owners in index.items()}


def _annotate_provider(provider: ProviderReview, owners: Mapping[Hash, frozenset[_Owner]]) -> ProviderReview:
    other_owners = {
        row.hash: others
        for row in _iter_findings(provider)
        if (others := [owner for owner in owners.get(row.hash, ()) if owner[0] != provider.address])
    }
    if not other_owners:
        return provider
    rows = tuple(
        _annotate_row(row, other_owners[row.hash]) if row.hash in other_owners else row for row in provider.rows
    )
    return provider if rows == provider.rows else replace(provider, rows=rows)


def _annotate_row(row: HashRow, owners: Iterable[_Owner]) -> HashRow:
    text = f"this hash belongs to {_format_owners(owners)}, according to that provider's registry or mirror"
    if any(reason.text == text for reason in row.reasons):
        return row
    if not row.is_blocking:
        return replace(row, reasons=(*row.reasons, Reason(kind=ReasonKind.OTHER_PROVIDER, tone=Tone.NOTE, text=text)))
    reasons = tuple(reason for reason in row.reasons if reason.tone is not Tone.ADVICE)
    return replace(
        row, reasons=(Reason(kind=ReasonKind.OTHER_PROVIDER, tone=Tone.AGAINST, text=text), *reasons, _REMOVE_HINT)
    )


def _format_owners(owners: Iterable[_Owner]) -> str:
    names = [f"{address} {version}" for address, version in sorted(owners, key=_get_sort_key)]
    more = len(names) - _MAX_LISTED_OWNERS
    return " and to ".join([*names[:_MAX_LISTED_OWNERS], *([f"{more} more"] if more > 0 else [])])


def _get_sort_key(owner: _Owner) -> tuple[tuple[str, str, str], Version]:
    return owner[0].sort_key, owner[1]
