"""Describe one change to a provider, however many roots make it. Each fact appears once."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from typing import Final

from lockwarden.core.reports.model.entry_summaries import HashCounts
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.reports.model.release_groups import ReleaseGroup, summarize_roots
from lockwarden.core.reports.model.summary import summarize_release
from lockwarden.core.reports.text.signers import Entries, describe_signer_change
from lockwarden.core.review.bumps import find_bumps
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, Platform, ProblemCode, Severity
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import by_popularity

_SUMMARIZED_CHANGES: Final = frozenset(
    {ChangeKind.UPGRADE, ChangeKind.HASHES_ADDED, ChangeKind.HASHES_REMOVED, ChangeKind.PLATFORMS_ADDED}
)
"""Changes that the versions, hash counts and platforms already show."""
_MAX_ROOTS: Final = 5
_MAX_SIMILAR_NOTES: Final = 3

_Facts = dict[str, Collection[str]]
"""Lines of text, each with the lock files that it is true for."""


def describe_change(group: ReleaseGroup, *, name_roots: bool, verbose: bool) -> Iterator[str]:
    """Yield the problems first, then the signers, hashes, platforms and other edits, and last the roots."""
    max_roots = None if verbose else _MAX_ROOTS
    members = [entry for variant in group.variants for entry in variant.entries]
    entries = [(entry.review, entry.provider) for entry in members if entry.provider is not None]

    def name_scope(paths: Collection[str]) -> str:
        return "" if len(paths) == len(members) else f" (in {summarize_roots(paths, max_roots)})"

    if entries:
        for problem in summarize_release(group).problems:
            concern = problem.concern
            # The short phrase only counts the platforms if many were lost, and no diagnostic may name them.
            is_about_platforms = concern.code is ProblemCode.CHANGE_PROTECTION_REMOVED and bool(concern.consequence)
            text = concern.sentence if is_about_platforms else concern.phrase
            yield f"{concern.attention.mark} {text}{name_scope(problem.paths)}"
        yield describe_signer_change(entries)
        yield from _count_hashes(entries)
        for facts in (_collect_platforms(entries, verbose=verbose), _collect_notes(entries, verbose=verbose)):
            yield from (f"{text}{name_scope(paths)}" for text, paths in facts.items())
    if name_roots:
        yield f"in {summarize_roots((entry.path for entry in members), max_roots)}"


def _list_old_hashes(review: Review, provider: ProviderReview) -> set[Hash]:
    previous = (side.get_previous_entry(provider.address) for side in review.context.sides)
    return {hash_ for old in previous if old is not None for hash_ in old.hash_set}


def _count_hashes(entries: Entries) -> Iterator[str]:
    """Count each distinct hash once. It is confirmed only if it is confirmed in every root that adds it."""
    added: defaultdict[Hash, set[HashResult]] = defaultdict(set)
    removed: set[Hash] = set()
    for review, provider in entries:
        old_hashes = _list_old_hashes(review, provider)
        removed |= old_hashes - provider.entry.hash_set
        for row in provider.rows:
            if row.locked and row.hash not in old_hashes:
                added[row.hash].add(get_hash_result(provider, row))

    if added:
        confirmed = [results for results in added.values() if results <= {HashResult.CONFIRMED, HashResult.REPORTED}]
        counts = HashCounts(
            total=len(added),
            confirmed=len(confirmed),
            reported=sum(HashResult.REPORTED in results for results in confirmed),
            approved=sum(results == {HashResult.APPROVED} for results in added.values()),
        )
        share = "all" if counts.confirmed == counts.total else counts.confirmed
        status = ", ".join([f"{share} confirmed", *counts.caveats])
        yield f"{format_count(counts.total, 'hash', 'hashes')} added ({status}), {len(removed)} removed"
    elif removed:
        yield f"{format_count(len(removed), 'hash', 'hashes')} removed"


def _collect_platforms(entries: Entries, *, verbose: bool) -> _Facts:
    """List the platforms that were gained, or all of them if `verbose`. Lost platforms are problems."""
    facts: defaultdict[str, list[str]] = defaultdict(list)
    for review, provider in entries:
        with_hash, with_h1 = _find_confirmed_platforms(provider, provider.entry.hash_set)
        if verbose:
            text = f"platforms: {_describe_platforms(with_h1, with_hash - with_h1) or 'none confirmed'}"
            facts[text].append(review.lock_file.path)
            continue
        had_hash, had_h1 = _find_old_platforms(review, provider)
        gained_h1 = set() if had_h1 is None else with_h1 - had_h1
        gained_zh = set() if had_hash is None else with_hash - with_h1 - had_hash
        if gained := _describe_platforms(gained_h1, gained_zh):
            facts[f"platforms added: {gained}"].append(review.lock_file.path)
    return dict(facts)


def _find_confirmed_platforms(
    provider: ProviderReview, hashes: Collection[Hash]
) -> tuple[set[Platform], set[Platform]]:
    """Return the platforms for which one of the hashes is confirmed, and those for which an `h1` is."""
    rows = [row for row in provider.rows if row.verdict is Verdict.CONFIRMED and row.hash in hashes]
    with_hash = {platform for row in rows for platform in row.platforms}
    with_h1 = {platform for row in rows if row.hash.scheme == H1 for platform in row.platforms}
    return with_hash, with_h1


def _find_old_platforms(review: Review, provider: ProviderReview) -> tuple[set[Platform] | None, set[Platform] | None]:
    """Like `_find_confirmed_platforms`, for the base. Either is None if the old version's platforms are unknown."""
    bumps = find_bumps(provider, review.context)
    if not bumps:
        return _find_confirmed_platforms(provider, _list_old_hashes(review, provider))
    return _unite([bump.old.platforms for bump in bumps]), _unite([bump.old.h1_platforms for bump in bumps])


def _unite(sides: Iterable[frozenset[Platform] | None]) -> set[Platform] | None:
    united: set[Platform] = set()
    for platforms in sides:
        if platforms is None:
            return None
        united |= platforms
    return united


def _describe_platforms(with_h1: Collection[Platform], zh_only: Collection[Platform]) -> str:
    """Separate the platforms whose `h1` hash `init` would still have to add."""
    parts = [
        prefix + ", ".join(map(str, sorted(platforms, key=by_popularity)))
        for prefix, platforms in (("", with_h1), ("zh but no confirmed h1 for ", zh_only))
        if platforms
    ]
    return "; ".join(parts)


def _collect_notes(entries: Entries, *, verbose: bool) -> _Facts:
    """List the harmless edits. Many messages of one kind, such as one per old constraint, become one line."""
    by_kind: defaultdict[ChangeKind, defaultdict[str, set[str]]] = defaultdict(lambda: defaultdict(set))
    for review, provider in entries:
        for change in provider.changes:
            if change.severity is Severity.NOTE and change.kind not in _SUMMARIZED_CHANGES:
                by_kind[change.kind][change.message].add(review.lock_file.path)
                if change.hint:
                    by_kind[change.kind][f"help: {change.hint}"].add(review.lock_file.path)

    facts: _Facts = {}
    for kind, messages in by_kind.items():
        if verbose or len(messages) <= _MAX_SIMILAR_NOTES:
            facts.update({message: sorted(paths) for message, paths in messages.items()})
        else:
            facts[f"{kind.label}, see `-v` for details"] = sorted(set().union(*messages.values()))
    return facts
