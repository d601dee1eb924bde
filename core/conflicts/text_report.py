"""Text output of `resolve`. The caller must escape control characters."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from lockwarden.core.conflicts.merge import Candidate, ResolvedProvider
from lockwarden.core.conflicts.resolution import ResolvedFile
from lockwarden.core.lockfile.conflict_sides import ConflictedLockFile, ConflictKind
from lockwarden.core.reports.model.diffs import DiffLine, Sign, difference
from lockwarden.core.reports.model.headline import headline
from lockwarden.core.reports.model.reason_lines import GLYPHS, reason_lines, row_line
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.amounts import counted

_NAMED: Final = 12


def resolution_lines(made: ResolvedFile) -> Iterator[str]:
    """Render the sides, each conflicting provider and the diff."""
    result = made.resolution
    yield f"{made.path}: {conflict_words(result.conflict)}"
    for side in result.conflict.sides:
        label = f" ({side.label})" if side.label else ""
        yield f"  {side.name}{label}: {counted(len(side.lock_file.providers), 'provider')}"
    summary = (
        f"{counted(len(result.providers), 'provider')} in conflict" if result.providers else "no providers in conflict"
    )
    yield f"  {summary}, {len(result.alike)} identical"
    for provider in result.providers:
        yield ""
        yield from provider_lines(provider)
    yield ""
    if made.after is None:
        names = ", ".join(str(resolved_provider.address) for resolved_provider in result.unresolved)
        refused = any(provider.refused for provider in result.unresolved)
        yield f"Cannot write the lock file: no {'acceptable' if refused else 'confirmed'} hash for {names}"
        return
    yield "Diff"
    for line in difference(result.conflict.data, made.after):
        yield f"  {diff_line(line)}"
    if made.review is not None:
        yield ""
        yield f"After resolving: {headline(FileResult(path=made.path, review=made.review))}"


def conflict_words(conflict: ConflictedLockFile) -> str:
    """Describe the kind of conflict and its line ranges."""
    if conflict.kind is not ConflictKind.MARKERS:
        return conflict.kind.label
    ranges = [f"{hunk.first}-{hunk.last}" for hunk in conflict.hunks]
    more = f" and {len(ranges) - _NAMED} more" if len(ranges) > _NAMED else ""
    return f"{conflict.kind.label} at lines {', '.join(ranges[:_NAMED])}{more}"


def provider_lines(provider: ResolvedProvider) -> Iterator[str]:
    yield str(provider.address)
    for candidate in provider.candidates:
        yield f"  {candidate_line(candidate)}"
    yield f"  {taken_line(provider)}"
    for text in left_out_lines(provider):
        yield f"    {text}"
    yield from (f"    · {note}" for note in provider.notes)


def candidate_line(candidate: Candidate) -> str:
    entry = candidate.entry
    constraints = f" ({entry.constraints})" if entry.constraints else ""
    counts = verdict_words(row for row in candidate.review.rows if row.locked) or "no hashes"
    return f"{candidate.side} {entry.version}{constraints}, line {entry.line}: {counts}"


def verdict_words(rows: Iterable[HashRow]) -> str:
    """Format the number of hashes per verdict, most severe first."""
    counts: Mapping[Verdict, int] = Counter(row.verdict for row in rows)
    return ", ".join(f"{GLYPHS[verdict]} {counts[verdict]} {verdict}" for verdict in Verdict if counts.get(verdict))


def taken_line(provider: ResolvedProvider) -> str:
    if provider.entry is None and provider.refused:
        return f"✗ {provider.version}, {provider.why}: no hash can be accepted automatically"
    if provider.entry is None:
        return f"✗ {provider.version}, {provider.why}: cannot be locked because no hash is confirmed"
    count = counted(len(provider.entry.hash_set), "confirmed hash", "confirmed hashes")
    return f"→ {provider.version}, {provider.why}: {count}"


def left_out_lines(provider: ResolvedProvider) -> Iterator[str]:
    """List the omitted hashes. Those of other versions are only counted."""
    other_version_count = 0
    for omitted in provider.left_out:
        if omitted.other_version:
            other_version_count += 1
            continue
        yield f"omitted: {row_line(omitted.row)}, from {' and '.join(omitted.sides)}"
        yield from (f"  {line}" for line in reason_lines(omitted.row.reasons))
    if other_version_count:
        yield f"omitted: {counted(other_version_count, 'hash', 'hashes')} for another version"


def diff_line(line: DiffLine) -> str:
    return line.text if line.sign is Sign.PLACE else f"{line.sign}{line.text}"
