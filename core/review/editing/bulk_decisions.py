"""Compute the decisions for one keypress: on a hash, a range, a provider or all suggestions.

Hashes excluded by `bulk_exclusions` are never suggested. In a range they are skipped and reported.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.editing.stale_rows import find_hash_row
from lockwarden.core.review.gate.additions import find_possible_replacements, report_withheld_hashes
from lockwarden.core.review.gate.decision import decide_write, propose_additions
from lockwarden.core.review.gate.model import Ruling
from lockwarden.core.review.model.bulk_exclusions import find_range_exclusion
from lockwarden.core.review.model.decisions import Decision, HashKey, cycle_decision, list_allowed_decisions
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count

Choice = tuple[HashKey, Decision]


class BulkDecision(Struct, frozen=True, kw_only=True):
    decisions: tuple[Choice, ...]
    summary: str
    """Status message. Contains no untrusted text."""
    objections: tuple[Problem, ...] = ()
    """The gate's warnings that rest on other roots, and that the review therefore does not show."""


def decide_next(
    review: Review,
    provider: ProviderReview,
    keys: Sequence[HashKey],
    focused: HashKey,
) -> BulkDecision:
    """Cycle the decision of `focused` and apply it to all `keys` that allow it.

    In a range, decisions that would change nothing are skipped, so that an excluded hash cannot stall the cycle.
    A range needs the review's `evidence`. A decision on a single hash is the user's own.
    """
    row = find_hash_row(provider, focused)
    if row is None:
        return BulkDecision(decisions=(), summary="")
    allowed = list_allowed_decisions(row.verdict, usable=row.hash.usable)
    first_choice = cycle_decision(review.get_decision(provider, row), allowed)
    rows = {key: hash_row for key in keys or (focused,) if (hash_row := find_hash_row(provider, key)) is not None}
    if len(keys) < 2:
        choices, _ = _partition_eligible(first_choice, (), provider, rows, is_range=False)
        return BulkDecision(decisions=tuple(choices), summary="")
    replacements: Collection[Hash] = ()
    if not provider.is_pending:
        replacements = find_possible_replacements(provider, review.context, review.evidence[provider.address])
    skipped_note = ""
    start = allowed.index(first_choice)
    for decision in (*allowed[start:], *allowed[:start]):
        eligible, skipped = _partition_eligible(decision, replacements, provider, rows, is_range=True)
        if any(review.get_decision(provider, rows[key]) is not choice for key, choice in eligible):
            summary = _summarize(decision, len(eligible), skipped) + skipped_note
            return BulkDecision(decisions=tuple(eligible), summary=summary)
        if not eligible:
            skipped_note += f"; “{decision}” skipped: {', '.join(skipped)}"
    eligible, skipped = _partition_eligible(first_choice, replacements, provider, rows, is_range=True)
    return BulkDecision(decisions=tuple(eligible), summary=_summarize(first_choice, len(eligible), skipped))


def _partition_eligible(
    decision: Decision,
    replacements: Collection[Hash],
    provider: ProviderReview,
    rows: Mapping[HashKey, HashRow],
    *,
    is_range: bool,
) -> tuple[list[Choice], Counter[str]]:
    """Return the hashes that allow the decision, and the number skipped for each reason."""
    eligible: list[Choice] = []
    skipped = Counter[str]()
    for key, row in rows.items():
        exclusion = find_range_exclusion(row, decision, key_changed=provider.key_changed) if is_range else ""
        if exclusion and decision is Decision.KEEP and row.locked:
            # The drop is withdrawn, but no report may say that the user has chosen to keep this hash.
            eligible.append((key, Decision.UNDECIDED))
        elif exclusion:
            skipped[exclusion] += 1
        elif is_range and decision is Decision.ADD and row.hash in replacements:
            skipped["a package that may replace a locked one must be added hash by hash"] += 1
        elif decision not in list_allowed_decisions(row.verdict, usable=row.hash.usable):
            skipped[f"“{decision}” does not apply"] += 1
        else:
            eligible.append((key, decision))
    return eligible, skipped


def _summarize(decision: Decision, total: int, skipped: Counter[str]) -> str:
    verb = "do not add" if decision is Decision.UNDECIDED else decision
    parts = [f"{verb}: {format_count(total, 'hash', 'hashes')}"]
    parts += [f"{count} skipped: {reason}" for reason, count in skipped.items()]
    return "; ".join(parts)


def accept_suggested(
    review: Review,
    providers: Iterable[ProviderReview],
    displayed: Review | None,
    visible: Collection[HashKey],
) -> BulkDecision:
    """Accept the suggestions for `providers` and summarise what was skipped.

    Only suggestions that were in the `displayed` review and are `visible` in the list are accepted.
    """
    selected = tuple(providers)
    rulings = {provider.address: _pass_gate(review, provider) for provider in selected if provider.suggested}
    withheld = {HashKey.from_hash(address, hash_) for address, ruling in rulings.items() for hash_ in ruling.withheld}
    objections = tuple(_list_objections(review, rulings))
    suggested = tuple((key, decision) for key, decision in review.list_suggestions(selected) if key not in withheld)
    displayed_suggestions = frozenset(
        (HashKey.from_hash(provider.address, row.hash), decision)
        for provider in (() if displayed is None else displayed.providers)
        for row, decision in provider.suggested
    )
    reviewed = tuple(choice for choice in suggested if choice in displayed_suggestions)
    accepted = tuple(choice for choice in reviewed if choice[0] in visible)
    late, hidden = len(suggested) - len(reviewed), len(reviewed) - len(accepted)
    notes = _describe_skipped(selected, len(withheld))
    notes += f"; skipped {format_count(late, 'suggestion')} that just appeared" if late else ""
    notes += f"; skipped {format_count(hidden, 'hidden hash', 'hidden hashes')}" if hidden else ""
    if not accepted:
        qualifier = "more " if late else "visible " if hidden else ""
        return BulkDecision(decisions=(), summary=f"no {qualifier}suggestions to add{notes}", objections=objections)
    provider_count = len({key.address for key, _ in accepted})
    scope = f" for {format_count(provider_count, 'provider')}" if len(selected) > 1 else ""
    return BulkDecision(
        decisions=accepted,
        summary=f"added {format_count(len(accepted), 'hash', 'hashes')}{scope}{notes}",
        objections=objections,
    )


def _pass_gate(review: Review, provider: ProviderReview) -> Ruling:
    return decide_write(propose_additions(provider, review.context, review.evidence[provider.address]))


def _list_objections(review: Review, rulings: Mapping[ProviderAddress, Ruling]) -> Iterator[Problem]:
    for address, ruling in rulings.items():
        provider = review.get_provider(address)
        problems = list(ruling.problems)
        if ruling.withheld and not review.find_withheld_suggestions(provider):
            problems += report_withheld_hashes(ruling, provider)
        for problem in problems:
            yield replace(problem, message=f"{address.namespace}/{address.type}: {problem.message}")


def _describe_skipped(providers: Sequence[ProviderReview], withheld: int) -> str:
    rows = [row for provider in providers if not provider.is_pending for row in provider.rows]
    findings = sum(row.is_blocking for row in rows)
    waiting = sum(provider.is_pending for provider in providers)
    key_changes = sum(provider.key_changed for provider in providers)
    parts = []
    if key_changes:
        parts.append(f"skipped {format_count(key_changes, 'provider')} whose signing key changed")
    if withheld:
        parts.append(f"skipped {format_count(withheld, 'hash', 'hashes')} that cannot be added without a review")
    if findings:
        parts.append(f"{format_count(findings, 'finding')} to review individually")
    if waiting:
        parts.append(f"{format_count(waiting, 'provider')} not audited yet")
    return "".join(f"; {part}" for part in parts)
