"""Render the provider list and detail pane of the merge conflict screen."""

from collections.abc import Iterator

from textual.content import Content

from lockwarden.core.extras.conflicts.merge import ResolvedProvider
from lockwarden.core.extras.conflicts.text_report import count_retained_hashes, describe_conflict, format_row_verdicts
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.review.verdicts.reasons import Reason, Tone
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.hints import expand_keys, render_hint_text
from lockwarden.tui.render.prose import (
    QUIET,
    render_evidence,
    render_field,
    render_heading,
    render_hint,
    render_message,
    wrap_hanging,
)
from lockwarden.tui.render.styles import SEVERITIES, TONES, VERDICTS, Indicator, render_glyph
from lockwarden.tui.render.text import join_lines, join_spaced, render_plain, shorten, shorten_start
from lockwarden.tui.state.resolving import ConflictState, list_candidate_versions

_MIN_NAME_WIDTH = 8


def get_conflict_indicator(provider: ResolvedProvider) -> Indicator:
    """Return the indicator for a provider: unresolvable or with findings, incomplete, or clean."""
    if provider.entry is None or provider.has_withheld_hashes:
        return TONES[Tone.AGAINST]
    if any(omitted.row.verdict.is_finding and not omitted.other_version for omitted in provider.omitted):
        return TONES[Tone.AGAINST]
    if provider.is_incomplete:
        return TONES[Tone.OPEN]
    if any(problem.severity is Severity.WARNING for problem in provider.problems):
        return SEVERITIES[Severity.WARNING]
    return TONES[Tone.FOR]


def render_conflict_row(provider: ResolvedProvider, width: int) -> Content:
    """Render a provider's selected version and hash counts on two lines."""
    indicator = get_conflict_indicator(provider)
    version = Content.styled(shorten(str(provider.version), max(_MIN_NAME_WIDTH, width // 2)), indicator.style)
    short = f"{provider.address.namespace}/{provider.address.type}"
    name = render_plain(shorten_start(short, max(_MIN_NAME_WIDTH, width - version.cell_length - 4)), "bold")
    if provider.entry is None:
        text = _describe_unresolved(provider)
    else:
        text = count_retained_hashes(provider)
    omitted_count = sum(not omitted.other_version for omitted in provider.omitted)
    suffix = f", {omitted_count} omitted" if omitted_count else ""
    second_line = Content.styled(shorten(f"{text}{suffix}", max(_MIN_NAME_WIDTH, width - 2)), QUIET)
    return join_spaced(render_glyph(indicator) + Content(" ") + name, version) + Content("\n  ") + second_line


def _describe_unresolved(*providers: ResolvedProvider) -> str:
    if any(provider.is_undecided for provider in providers):
        return "no selected version"
    # The hashes may be fine, while a rule objects to the version's signer or to the patch that it drops.
    if any(provider.retained for provider in providers):
        return "a refused version"
    if any(provider.has_withheld_hashes for provider in providers):
        return "no acceptable hashes"
    return "no confirmed hashes"


def render_conflict_summary(state: ConflictState, width: int, *, is_writing: bool = False) -> Content:
    """Render the cause of the conflict, its sides and whether the resolution can be written."""
    conflict, resolved = state.conflict, state.resolved_file
    if conflict is None:
        return Content("")
    rows = [*wrap_hanging(Content(""), render_plain(f"{state.path}: {describe_conflict(conflict)}", "bold"), width)]
    sides = ", ".join(f"{side.name} ({side.label})" if side.label else side.name for side in conflict.sides)
    rows += wrap_hanging(Content(""), render_plain(shorten(sides, max(_MIN_NAME_WIDTH, 2 * width)), QUIET), width)
    if resolved is not None and resolved.resolution.unresolved:
        names = ", ".join(
            f"{provider.address.namespace}/{provider.address.type}" for provider in resolved.resolution.unresolved
        )
        rows += render_message(
            TONES[Tone.AGAINST],
            f"cannot write the lock file: {names} would have {_describe_unresolved(*resolved.resolution.unresolved)}",
            width,
        )
    elif resolved is not None:
        key_hint = expand_keys("press ⟨write resolved⟩ to preview and write")
        if is_writing:
            key_hint = "wait until the files are written"
        unaffected = len(resolved.resolution.unchanged)
        text = f"{format_count(len(state.providers), 'provider')} in conflict, {unaffected} unaffected; {key_hint}"
        rows += render_message(TONES[Tone.FOR], text, width)
        if state.others:
            roots = summarize_roots(map(str, state.others), 3)
            rows += wrap_hanging(Content("  "), render_plain(f"The preview also covers {roots}"), width)
        for edit in resolved.edits:
            text = f"{edit.path} gets the constraints of the selected versions"
            rows += wrap_hanging(Content("  "), render_plain(text), width)
    for left in () if resolved is None else resolved.editor_conflicts:
        rows += render_message(SEVERITIES[Severity.WARNING], left.describe(), width)
    return join_lines(*rows)


def render_conflict_detail(provider: ResolvedProvider, width: int) -> Iterator[Content]:
    """Render each side's entry, the selected version, and the omitted and retained hashes."""
    yield from render_field("Provider", str(provider.address), width)
    for candidate in provider.candidates:
        entry = candidate.entry
        constraints = f" ({entry.constraints})" if entry.constraints else ""
        yield from render_field(candidate.side, f"{entry.version}{constraints}, line {entry.line}", width)
        text = format_row_verdicts(row for row in candidate.review.rows if row.locked) or "no hashes"
        yield from render_field("", render_plain(text, QUIET), width)
    indicator = TONES[Tone.AGAINST if provider.entry is None else Tone.FOR]
    selected = f"{provider.version}, {provider.reason}"
    if provider.is_undecided:
        selected = "none"
    yield from render_field("Selected", render_plain(selected, indicator.style), width)
    if len(list_candidate_versions(provider)) > 1:
        yield from render_field("", render_plain(expand_keys("press ⟨switch version⟩ to switch version"), QUIET), width)
    if refusal := provider.ruling.refusal:
        yield from render_message(TONES[Tone.AGAINST], refusal.message, width)
        yield from render_hint(refusal.hint, width)
    for problem in provider.problems:
        yield from render_message(SEVERITIES[problem.severity], problem.message, width)
    for note in provider.notes:
        yield from render_message(TONES[Tone.NOTE], note, width)
    rejected = [omitted for omitted in provider.omitted if not omitted.other_version]
    if rejected:
        yield from render_heading("Omitted hashes", width)
    for omitted_hash in rejected:
        yield from render_message(
            VERDICTS[omitted_hash.row.verdict], f"{omitted_hash.row.verdict} {omitted_hash.row.hash}", width
        )
        yield from wrap_hanging(Content("  "), render_plain(f"from {' and '.join(omitted_hash.sides)}", QUIET), width)
        for reason in omitted_hash.row.reasons:
            yield from _render_reason(reason, width)
    other_version_count = len(provider.omitted) - len(rejected)
    if other_version_count:
        yield from render_message(
            TONES[Tone.NOTE],
            f"omitted {format_count(other_version_count, 'hash', 'hashes')} for a version that was not selected",
            width,
        )
    if provider.retained:
        yield from render_heading("Hashes to write", width)
    for row in provider.retained:
        yield from render_message(VERDICTS[row.verdict], f"{row.hash}  {row.display_label}", width)


def _render_reason(reason: Reason, width: int) -> Iterator[Content]:
    if reason.tone is Tone.ADVICE:
        yield from render_hint(reason.text, width, prefix="  → ")
        return
    indent = Content("  ")
    yield from wrap_hanging(
        indent + render_glyph(TONES[reason.tone]) + Content(" "), render_plain(render_hint_text(reason.text)), width
    )
    for line in render_evidence(reason.evidence, max(1, width - 2), wrap=False):
        yield indent + line
