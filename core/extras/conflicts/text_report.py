"""Describe how `resolve` merges the sides. The caller must escape control characters."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from lockwarden.core.extras.conflicts.merge import Candidate, ResolvedProvider
from lockwarden.core.extras.conflicts.resolution import ResolvedFile
from lockwarden.core.reports.model.diffs import DiffLine, Sign, compute_diff
from lockwarden.core.reports.model.reason_lines import GLYPHS, format_hash_row, format_reasons
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.reports.model.suggested_commands import NO_OPTIONS, RepeatedOptions, complete_commands
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile, ConflictKind
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MAX_LISTED_HUNKS: Final = 12


def render_resolution_text(resolved_file: ResolvedFile, options: RepeatedOptions = NO_OPTIONS) -> Iterator[str]:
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
        for note in provider.notes:
            yield f"    · {complete_commands(note, [resolved_file.path], options)}"
    if resolved_file.after is not None:
        yield ""
        yield "Diff"
        for line in compute_diff(result.conflict.data, resolved_file.after):
            yield f"  {format_diff_line(line)}"
    for edit in resolved_file.edits:
        yield ""
        yield f"Diff of {edit.path}"
        yield from (f"  {format_diff_line(line)}" for line in compute_diff(edit.before, edit.after))
    for conflict in resolved_file.editor_conflicts:
        yield ""
        yield conflict.describe()


def convert_to_result(resolved_file: ResolvedFile) -> FileResult:
    """Return the input of the report that all commands share, which has the findings and the result line."""
    if resolved_file.review is not None:
        return FileResult(path=resolved_file.path, review=resolved_file.review)
    unresolved = resolved_file.resolution.unresolved
    problems = (problem for provider in unresolved for problem in resolved_file.list_problems(provider))
    checked = f"the sides of {resolved_file.path}, which stays in conflict"
    return FileResult(path=resolved_file.path, problems=tuple(problems), checked=checked)


def describe_conflict(conflict: ConflictedLockFile) -> str:
    if conflict.kind is not ConflictKind.MARKERS:
        return conflict.kind.label
    ranges = [f"{hunk.first}-{hunk.last}" for hunk in conflict.hunks]
    return f"{conflict.kind.label} at lines {summarize_names(ranges, _MAX_LISTED_HUNKS)}"


def render_resolved_provider(provider: ResolvedProvider) -> Iterator[str]:
    yield str(provider.address)
    for candidate in provider.candidates:
        is_rejected = provider.is_rejected and candidate.entry.version == provider.version
        yield f"  {format_candidate(candidate)}" + (" before the merge" if is_rejected else "")
    yield f"  {format_selected_version(provider)}"
    for text in render_omitted_hashes(provider):
        yield f"    {text}"


def format_candidate(candidate: Candidate) -> str:
    entry = candidate.entry
    constraints = f" ({entry.constraints})" if entry.constraints else ""
    counts = format_row_verdicts(row for row in candidate.review.rows if row.locked) or "no hashes"
    return f"{candidate.side} {entry.version}{constraints}, line {entry.line}: {counts}"


def format_row_verdicts(rows: Iterable[HashRow]) -> str:
    """Format the number of hashes per verdict, most severe first. Approved hashes are counted separately."""
    counts: Mapping[Verdict | None, int] = Counter(None if _is_approved(row) else row.verdict for row in rows)
    parts = [f"{GLYPHS[verdict]} {counts[verdict]} {verdict}" for verdict in Verdict if counts.get(verdict)]
    if approved := counts.get(None):
        parts.append(f"{GLYPHS[Verdict.CONFIRMED]} {approved} approved")
    return ", ".join(parts)


def _is_approved(row: HashRow) -> bool:
    return row.is_accepted and row.verdict is not Verdict.CONFIRMED


def format_selected_version(provider: ResolvedProvider) -> str:
    if provider.is_undecided:
        return "✗ no version was selected"
    if provider.entry is None:
        return f"✗ {provider.version}, {provider.reason}: cannot be locked"
    return f"→ {provider.version}, {provider.reason}: {count_retained_hashes(provider)}"


def count_retained_hashes(provider: ResolvedProvider) -> str:
    if provider.is_rejected:
        return format_count(len(provider.retained), "hash", "hashes") + " of a signer that the merged policy rejects"
    confirmed = sum(row.verdict is Verdict.CONFIRMED for row in provider.retained)
    text = format_count(confirmed, "confirmed hash", "confirmed hashes")
    unchecked = sum(not row.is_accepted for row in provider.retained)
    if approved := len(provider.retained) - confirmed - unchecked:
        text += f", {approved} approved"
    if unchecked:
        text += f", {unchecked} unchecked that both sides have"
    return text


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
