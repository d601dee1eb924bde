"""Text output of `resolve`. The caller must escape control characters."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from lockwarden.core.conflicts.merge import Candidate, ResolvedProvider
from lockwarden.core.conflicts.resolution import ResolvedFile
from lockwarden.core.lockfile.conflict_sides import ConflictedLockFile, ConflictKind
from lockwarden.core.reports.model.diffs import DiffLine, Sign, compute_diff
from lockwarden.core.reports.model.headline import format_headline
from lockwarden.core.reports.model.reason_lines import GLYPHS, format_hash_row, format_reasons
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Severity
from lockwarden.core.values.amounts import format_count, summarize_names

_MAX_LISTED_HUNKS: Final = 12


def render_resolution_text(resolved_file: ResolvedFile) -> Iterator[str]:
    result = resolved_file.resolution
    yield f"{resolved_file.path}: {describe_conflict(result.conflict)}"
    for side in result.conflict.sides:
        label = f" ({side.label})" if side.label else ""
        yield f"  {side.name}{label}: {format_count(len(side.lock_file.providers), 'provider')}"
    summary = (
        f"{format_count(len(result.providers), 'provider')} in conflict"
        if result.providers
        else "no providers in conflict"
    )
    yield f"  {summary}, {len(result.unchanged)} unaffected"
    yield from (
        f"  {address}: left out because one side of the merge removed this provider" for address in result.removed
    )
    for provider in result.providers:
        yield ""
        yield from render_resolved_provider(provider)
    yield ""
    if undecided := [str(provider.address) for provider in result.unresolved if provider.unknown_constraint]:
        yield f"Cannot write the lock file: no version was selected for {', '.join(undecided)}"
        yield "  help: correct the configuration first, or choose a version with `--take`"
        return
    if resolved_file.after is None:
        names = ", ".join(str(resolved_provider.address) for resolved_provider in result.unresolved)
        refused = any(provider.has_withheld_hashes or provider.may_be_replaced for provider in result.unresolved)
        yield (
            f"Cannot write the lock file: the hashes of {names} need manual review"
            if refused
            else f"Cannot write the lock file: no confirmed hash for {names}"
        )
        return
    yield "Diff"
    for line in compute_diff(result.conflict.data, resolved_file.after):
        yield f"  {format_diff_line(line)}"
    if resolved_file.review is not None:
        yield ""
        yield f"After resolving: {format_headline(FileResult(path=resolved_file.path, review=resolved_file.review))}"
        for problem in resolved_file.review.problems:
            if problem.severity is Severity.ERROR:
                yield f"  error[{problem.code}]: {problem.message}"
                yield f"    help: {problem.hint}"


def describe_conflict(conflict: ConflictedLockFile) -> str:
    if conflict.kind is not ConflictKind.MARKERS:
        return conflict.kind.label
    ranges = [f"{hunk.first}-{hunk.last}" for hunk in conflict.hunks]
    return f"{conflict.kind.label} at lines {summarize_names(ranges, _MAX_LISTED_HUNKS)}"


def render_resolved_provider(provider: ResolvedProvider) -> Iterator[str]:
    yield str(provider.address)
    for candidate in provider.candidates:
        yield f"  {format_candidate(candidate)}"
    yield f"  {format_selected_version(provider)}"
    for text in render_omitted_hashes(provider):
        yield f"    {text}"
    yield from (f"    · {note}" for note in provider.notes)


def format_candidate(candidate: Candidate) -> str:
    entry = candidate.entry
    constraints = f" ({entry.constraints})" if entry.constraints else ""
    counts = format_row_verdicts(row for row in candidate.review.rows if row.locked) or "no hashes"
    return f"{candidate.side} {entry.version}{constraints}, line {entry.line}: {counts}"


def format_row_verdicts(rows: Iterable[HashRow]) -> str:
    """Format the number of hashes per verdict, most severe first."""
    counts: Mapping[Verdict, int] = Counter(row.verdict for row in rows)
    return ", ".join(f"{GLYPHS[verdict]} {counts[verdict]} {verdict}" for verdict in Verdict if counts.get(verdict))


def format_selected_version(provider: ResolvedProvider) -> str:
    if provider.unknown_constraint:
        return f"✗ no version was selected: {provider.unknown_constraint}"
    if provider.may_be_replaced:
        return (
            f"✗ the packages of {provider.version} may have been replaced since they were locked. Review the "
            "hashes listed below, then resolve the conflict in an editor"
        )
    if provider.entry is None and provider.has_withheld_hashes:
        return f"✗ {provider.version}, {provider.reason}: no hash can be locked automatically, for the reasons below"
    if provider.entry is None:
        return (
            f"✗ {provider.version}, {provider.reason}: cannot be locked because no hash is confirmed by a "
            "registry or mirror"
        )
    count = format_count(len(provider.entry.hash_set), "confirmed hash", "confirmed hashes")
    return f"→ {provider.version}, {provider.reason}: {count}"


def render_omitted_hashes(provider: ResolvedProvider) -> Iterator[str]:
    """List the omitted hashes. Those of other versions are only counted."""
    other_version_count = 0
    for omitted in provider.omitted:
        if omitted.other_version:
            other_version_count += 1
            continue
        yield f"omitted: {format_hash_row(omitted.row)}, from {' and '.join(omitted.sides)}"
        yield from (f"  {line}" for line in format_reasons(omitted.row.reasons))
    if other_version_count:
        yield f"omitted: {format_count(other_version_count, 'hash', 'hashes')} for a version that was not selected"


def format_diff_line(line: DiffLine) -> str:
    return line.text if line.sign is Sign.HUNK else f"{line.sign}{line.text}"
