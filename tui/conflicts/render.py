"""Render the provider list and detail pane of the merge conflict screen."""

from __future__ import annotations

from collections.abc import Iterator

from textual.content import Content

from lockwarden.core.conflicts.merge import ResolvedProvider
from lockwarden.core.conflicts.text_report import conflict_words, verdict_words
from lockwarden.core.review.verdicts.reasons import Reason, Tone
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render.hints import on_screen, with_keys
from lockwarden.tui.render.prose import QUIET, advice, evidence, hanging, heading, labelled, sentence
from lockwarden.tui.render.styles import TONES, VERDICTS, Look, glyph
from lockwarden.tui.render.text import lines, plain, shorten, shorten_start, spaced
from lockwarden.tui.state.resolving import ResolvingState, versions_of

_LEFT = 8


def look_of(provider: ResolvedProvider) -> Look:
    """Return the indicator for a provider: unresolvable or with findings, incomplete, or clean."""
    if provider.entry is None or provider.refused:
        return TONES[Tone.AGAINST]
    if any(omitted.row.verdict.is_finding and not omitted.other_version for omitted in provider.left_out):
        return TONES[Tone.AGAINST]
    return TONES[Tone.OPEN] if provider.open else TONES[Tone.FOR]


def provider_rows(provider: ResolvedProvider, width: int) -> Content:
    """Render a provider's selected version and hash counts on two lines."""
    indicator = look_of(provider)
    version = Content.styled(shorten(str(provider.version), max(_LEFT, width // 2)), indicator.style)
    short = f"{provider.address.namespace}/{provider.address.type}"
    name = plain(shorten_start(short, max(_LEFT, width - version.cell_length - 4)), "bold")
    if provider.entry is None:
        text = "no acceptable hashes" if provider.refused else "no confirmed hashes"
    else:
        text = counted(len(provider.entry.hash_set), "confirmed hash", "confirmed hashes")
    omitted_count = sum(not omitted.other_version for omitted in provider.left_out)
    suffix = f", {omitted_count} omitted" if omitted_count else ""
    second_line = Content.styled(shorten(f"{text}{suffix}", max(_LEFT, width - 2)), QUIET)
    return spaced(glyph(indicator) + Content(" ") + name, version) + Content("\n  ") + second_line


def summary_rows(state: ResolvingState, width: int) -> Content:
    """Render the cause of the conflict, its sides and whether the resolution can be written."""
    conflict, resolved = state.conflict, state.made
    if conflict is None:
        return Content("")
    rows = [*hanging(Content(""), plain(f"{state.path}: {conflict_words(conflict)}", "bold"), width)]
    sides = ", ".join(f"{side.name} ({side.label})" if side.label else side.name for side in conflict.sides)
    rows += hanging(Content(""), plain(shorten(sides, max(_LEFT, 2 * width)), QUIET), width)
    if resolved is not None and resolved.resolution.unresolved:
        names = ", ".join(
            f"{provider.address.namespace}/{provider.address.type}" for provider in resolved.resolution.unresolved
        )
        rows += sentence(TONES[Tone.AGAINST], f"cannot write the lock file: no confirmed hashes for {names}", width)
    elif resolved is not None:
        key_hint = with_keys("press ⟨write resolved⟩ to preview and write")
        identical = len(resolved.resolution.alike)
        text = f"{counted(len(state.providers), 'provider')} in conflict, {identical} identical; {key_hint}"
        rows += sentence(TONES[Tone.FOR], text, width)
    return lines(*rows)


def provider_detail(provider: ResolvedProvider, width: int) -> Iterator[Content]:
    """Render each side's entry, the selected version, and the omitted and retained hashes."""
    yield from labelled("Provider", str(provider.address), width)
    for candidate in provider.candidates:
        entry = candidate.entry
        constraints = f" ({entry.constraints})" if entry.constraints else ""
        yield from labelled(candidate.side, f"{entry.version}{constraints}, line {entry.line}", width)
        text = verdict_words(row for row in candidate.review.rows if row.locked) or "no hashes"
        yield from labelled("", plain(text, QUIET), width)
    indicator = TONES[Tone.AGAINST if provider.entry is None else Tone.FOR]
    yield from labelled("Selected", plain(f"{provider.version}, {provider.why}", indicator.style), width)
    if len(versions_of(provider)) > 1:
        yield from labelled("", plain(with_keys("press ⟨take⟩ to switch version"), QUIET), width)
    for note in provider.notes:
        yield from sentence(TONES[Tone.NOTE], note, width)
    rejected = [omitted for omitted in provider.left_out if not omitted.other_version]
    if rejected:
        yield from heading("Omitted hashes", width)
    for omitted_hash in rejected:
        yield from sentence(
            VERDICTS[omitted_hash.row.verdict], f"{omitted_hash.row.verdict} {omitted_hash.row.hash}", width
        )
        yield from hanging(Content("  "), plain(f"from {' and '.join(omitted_hash.sides)}", QUIET), width)
        for reason in omitted_hash.row.reasons:
            yield from _reason(reason, width)
    other_version_count = len(provider.left_out) - len(rejected)
    if other_version_count:
        yield from sentence(
            TONES[Tone.NOTE],
            f"omitted {counted(other_version_count, 'hash', 'hashes')} belonging to another version",
            width,
        )
    if provider.kept:
        yield from heading("Hashes to write", width)
    for row in provider.kept:
        yield from sentence(VERDICTS[row.verdict], f"{row.hash}  {row.label}", width)


def _reason(reason: Reason, width: int) -> Iterator[Content]:
    if reason.tone is Tone.ADVICE:
        yield from advice(reason.text, width, prefix="  → ")
        return
    indent = Content("  ")
    yield from hanging(indent + glyph(TONES[reason.tone]) + Content(" "), plain(on_screen(reason.text)), width)
    for line in evidence(reason.evidence, max(1, width - 2), whole=False):
        yield indent + line
