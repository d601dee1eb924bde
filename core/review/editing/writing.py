"""Review state around a write: outstanding concerns and unsaved decisions."""

from types import MappingProxyType
from typing import Final

from msgspec import Struct

from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict

_CHANGING: Final = frozenset({Decision.ADD, Decision.DROP})


class WriteConcern(Struct, frozen=True, kw_only=True):
    """A finding that stays in the file, or an `offered` hash that is being added."""

    provider: ProviderReview
    key: HashKey
    verdict: Verdict
    decision: Decision
    explicit: bool
    """Whether the user made the decision, as opposed to leaving the default."""


def find_write_concerns(review: Review) -> tuple[WriteConcern, ...]:
    concerns = []
    for provider in review.providers:
        for row in () if provider.is_pending else provider.rows:
            decision = review.get_decision(provider, row)
            stays = row.is_blocking and decision is not Decision.DROP
            if stays or (row.verdict is Verdict.OFFERED and decision is Decision.ADD):
                key = HashKey.from_hash(provider.address, row.hash)
                explicit = review.decisions.get(key) is not None
                concerns.append(
                    WriteConcern(provider=provider, key=key, verdict=row.verdict, decision=decision, explicit=explicit)
                )
    return tuple(concerns)


def snapshot_write_concerns(review: Review) -> tuple[tuple[HashKey, Verdict, Decision], ...]:
    """Return the concerns in a form that can be compared between reviews."""
    return tuple((concern.key, concern.verdict, concern.decision) for concern in find_write_concerns(review))


def find_unsaved_decisions(review: Review) -> tuple[tuple[ProviderReview, HashRow, Decision], ...]:
    """Return the additions and removals that quitting would discard."""
    changing = {key for key, decision in review.decisions.current.items() if decision in _CHANGING}
    if not changing:
        return ()
    addresses = {key.address for key in changing}
    return tuple(
        (provider, row, decision)
        for provider in review.providers
        if str(provider.address) in addresses
        for row in provider.rows
        if HashKey.from_hash(provider.address, row.hash) in changing
        and (decision := review.get_decision(provider, row)) in _CHANGING
    )


def clear_written_decisions(decisions: Decisions) -> Decisions:
    """Clear the undo history and all decisions except KEEP."""
    return Decisions(
        MappingProxyType({key: decision for key, decision in decisions.current.items() if decision is Decision.KEEP})
    )
