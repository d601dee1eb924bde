"""What each row of the hash table says, and the counts of its boxes."""

from collections import Counter
from collections.abc import Mapping, Sequence
from enum import Enum

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.reports.model.hash_facts import FactValue, collect_listed_schemes, get_listed, get_verified
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow, Moved
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.archive_signers import find_archive_signers
from lockwarden.core.values.hashes import H1, Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.state.mismatches import find_mismatched_hashes


class LockState(Enum):
    """Whether the lock file has a hash, now and after the next write. The value follows a count."""

    LOCKED = "locked"
    NOT_LOCKED = "not locked"
    TO_ADD = "to add"
    TO_DROP = "to drop"

    @property
    def will_be_locked(self) -> bool:
        return self in {LockState.LOCKED, LockState.TO_ADD}


def get_lock_state(review: Review, provider: ProviderReview, row: HashRow) -> LockState:
    decision = review.get_decision(provider, row)
    if row.locked:
        return LockState.TO_DROP if decision is Decision.DROP else LockState.LOCKED
    return LockState.TO_ADD if decision is Decision.ADD else LockState.NOT_LOCKED


def describe_lock_states(review: Review, provider: ProviderReview) -> str:
    """Count each row once, as in "15 locked, 6 not locked, 1 to drop"."""
    counts = Counter(get_lock_state(review, provider, row) for row in provider.rows)
    shown = (state for state in LockState if counts[state] or state is LockState.LOCKED)
    return ", ".join(f"{counts[state]:,} {state.value}" for state in shown)


class HashLine(Struct, frozen=True, kw_only=True):
    key: HashKey
    row: HashRow
    result: HashResult
    lock_state: LockState
    marked: bool
    listed: FactValue
    verified: FactValue
    archive_signers: tuple[str, ...]
    """For an h1, the signers of the archive that it was computed from."""
    is_added: bool
    """Whether the change adds the hash beside older ones. In an upgrade, every hash is new."""
    is_waiting: bool = False
    """Whether the running audit has yet to download the package."""


def build_hash_lines(
    review: Review, provider: ProviderReview, rows: Mapping[HashKey, HashRow], marked: frozenset[HashKey]
) -> tuple[HashLine, ...]:
    listed_schemes = collect_listed_schemes(provider.rows)
    mismatched = find_mismatched_hashes(provider, review.context)
    # Two versions often have the same manifest.
    has_older_hashes = any(row.locked and row.moved is None and row.platforms for row in provider.rows)
    return tuple(
        HashLine(
            key=key,
            row=row,
            result=mismatched.get(row.hash) or get_hash_result(provider, row),
            lock_state=get_lock_state(review, provider, row),
            marked=key in marked,
            listed=get_listed(provider, row, listed_schemes),
            verified=get_verified(provider, row),
            archive_signers=find_archive_signers(row, provider.rows),
            is_added=has_older_hashes and row.moved is Moved.ADDED,
        )
        for key, row in rows.items()
    )


def add_early_facts(
    lines: Sequence[HashLine], early: Mapping[Hash, HashRow], requested: frozenset[Platform], *, is_running: bool
) -> tuple[HashLine, ...]:
    """Fill the pending lines from the rows of an unfinished audit. Their result stays pending."""
    listed_schemes = collect_listed_schemes(early.values())

    def fill(line: HashLine) -> HashLine:
        row, is_scheme_listed = line.row, line.row.hash.scheme in listed_schemes
        if line.result is not HashResult.PENDING:
            is_unlisted = line.listed is FactValue.NOT_APPLICABLE and is_scheme_listed
            return replace(line, listed=FactValue.NO) if is_unlisted else line
        found = early.get(row.hash, row)
        if found.observations:
            row = replace(row, disposition=found.disposition, platforms=found.platforms, label=found.label)
        # A later download can turn any "no" into a "yes".
        listed = FactValue.UNKNOWN
        if row.disposition.reported_by_registry:
            listed = FactValue.YES
        elif listed_schemes and not is_scheme_listed:
            listed = FactValue.NOT_APPLICABLE
        # A signed `zh` needs no download, unless its platform was requested.
        needs_package = row.hash.scheme == H1 or not found.observations or bool(found.platforms & requested)
        return replace(
            line,
            row=row,
            listed=listed,
            verified=FactValue.YES if row.disposition.verified_locally else FactValue.UNKNOWN,
            archive_signers=find_archive_signers(found, early.values()),
            is_waiting=is_running and needs_package,
        )

    return tuple(map(fill, lines))
