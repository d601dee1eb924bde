"""Describe one change to a provider in full, however many roots make it. Each fact appears once."""

from collections import defaultdict
from collections.abc import Collection, Iterator
from typing import Final

from lockwarden.core.reports.model.entry_summaries import HashCounts
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.reports.model.platform_changes import find_confirmed_platforms, list_old_hashes
from lockwarden.core.reports.model.platform_concerns import list_platforms
from lockwarden.core.reports.model.release_groups import ReleaseGroup, summarize_roots
from lockwarden.core.reports.model.summary import summarize_release
from lockwarden.core.reports.text.signers import Entries, describe_signer_change
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.text.amounts import format_count

_SUMMARIZED_CHANGES: Final = frozenset(
    {ChangeKind.UPGRADE, ChangeKind.HASHES_ADDED, ChangeKind.HASHES_REMOVED, ChangeKind.PLATFORMS_ADDED}
)
"""Changes that the versions, hash counts and platforms already show."""
_MAX_ROOTS: Final = 5

_Facts = dict[str, Collection[str]]
"""Lines of text, each with the lock files that it is true for."""


def describe_change(group: ReleaseGroup, *, name_roots: bool) -> Iterator[str]:
    """Yield the problems first, then the signers, hashes, platforms and other edits, and last the roots."""
    entries = [(entry.review, entry.provider) for entry in group.entries if entry.provider is not None]

    def name_scope(paths: Collection[str]) -> str:
        if len(paths) == group.root_count:
            return ""
        return f" (in {summarize_roots(paths, None)})"

    if entries:
        for problem in summarize_release(group).problems:
            concern = problem.concern
            text = concern.phrase
            # The short phrase only counts the platforms if many were lost, and no diagnostic may name them.
            if concern.code is ProblemCode.CHANGE_PROTECTION_REMOVED and concern.consequence:
                text = concern.sentence
            yield f"{concern.attention.mark} {text}{name_scope(problem.paths)}"
        yield describe_signer_change(entries)
        yield from _count_hashes(entries)
        for facts in (_collect_platforms(entries), _collect_notes(entries)):
            yield from (f"{text}{name_scope(paths)}" for text, paths in facts.items())
    if name_roots:
        yield f"in {summarize_roots((entry.path for entry in group.entries), None)}"


def list_notes(group: ReleaseGroup, *, skipped_kinds: Collection[ChangeKind]) -> Iterator[str]:
    """Yield the harmless edits that a short row does not show, such as a move to another registry."""
    entries = [(entry.review, entry.provider) for entry in group.entries if entry.provider is not None]
    for text, paths in _collect_notes(entries, skipped_kinds).items():
        if len(paths) == group.root_count:
            yield text
        else:
            yield f"{text} (in {summarize_roots(paths, _MAX_ROOTS)})"


def _count_hashes(entries: Entries) -> Iterator[str]:
    """Count each distinct hash once. It is confirmed only if it is confirmed in every root that adds it."""
    added: defaultdict[Hash, set[HashResult]] = defaultdict(set)
    removed: set[Hash] = set()
    for review, provider in entries:
        old_hashes = list_old_hashes(review, provider)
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


def _collect_platforms(entries: Entries) -> _Facts:
    facts: defaultdict[str, list[str]] = defaultdict(list)
    for review, provider in entries:
        platforms = find_confirmed_platforms(provider, provider.entry.hash_set)
        # `init` would still have to add the `h1` on some platforms.
        parts = []
        if platforms.with_h1:
            parts.append(list_platforms(platforms.with_h1))
        if platforms.zh_only:
            parts.append(f"zh but no confirmed h1 for {list_platforms(platforms.zh_only)}")
        facts[f"platforms: {'; '.join(parts) or 'none confirmed'}"].append(review.lock_file.path)
    return dict(facts)


def _collect_notes(entries: Entries, skipped_kinds: Collection[ChangeKind] = ()) -> _Facts:
    facts: defaultdict[str, set[str]] = defaultdict(set)
    for review, provider in entries:
        for change in provider.changes:
            is_shown_elsewhere = change.kind in _SUMMARIZED_CHANGES or change.kind in skipped_kinds
            if change.severity is not Severity.NOTE or is_shown_elsewhere:
                continue
            facts[change.message].add(review.lock_file.path)
            if change.hint:
                facts[f"help: {change.hint}"].add(review.lock_file.path)
    return {text: sorted(paths) for text, paths in facts.items()}
