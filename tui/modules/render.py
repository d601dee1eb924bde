"""Render the module list, detail pane and package diffs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from types import MappingProxyType
from typing import Final

from textual.content import Content

from lockwarden.core.modules.model.installed import InstalledState
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.modules.model.module_lock import LockedModule
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.modules.rules.acceptance import why_not_accepted
from lockwarden.core.modules.rules.findings import findings_of
from lockwarden.core.modules.rules.pin_plan import why_not_pinned
from lockwarden.core.reports.catalog.lookup import meaning_of
from lockwarden.core.reports.model.diffs import DiffLine, Sign
from lockwarden.core.reports.model.module_lines import GLYPHS, call_name
from lockwarden.core.review.package_diff import FileDiff, PackageDiff
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.source_redaction import redacted_source
from lockwarden.tui.render.hints import on_screen, with_keys
from lockwarden.tui.render.prose import QUIET, advice, hanging, heading, labelled, sentence
from lockwarden.tui.render.styles import TONES, WAITING, Hue, Look, glyph
from lockwarden.tui.render.text import lines, plain, shorten, shorten_start, spaced
from lockwarden.tui.state.modules import ModulesState

_SIGNS = {sign.value: sign for sign in (Sign.SAME, Sign.ADDED, Sign.REMOVED)}


def package_difference(diff: PackageDiff) -> tuple[DiffLine, ...]:
    """Return the diff lines of every changed file, or its digests if its content cannot be shown."""
    return tuple(line for file in diff.files for line in _of_file(file))


def _of_file(file: FileDiff) -> Iterator[DiffLine]:
    sizes = [
        str(package_file.size)
        for package_file in (file.before, file.after)
        if package_file is not None and package_file.size is not None
    ]
    size_note = f", {' → '.join(sizes)} bytes" if sizes else ""
    yield DiffLine(Sign.FILE, f"{file.change.label}: {file.path}{size_note}")
    for line in file.lines:
        if line.startswith("@"):
            yield DiffLine(Sign.PLACE, line)
        else:
            yield DiffLine(_SIGNS.get(line[:1], Sign.SAME), line[1:])
    if file.not_shown:
        yield DiffLine(Sign.PLACE, f"… {file.not_shown}")
        if file.before is not None:
            yield DiffLine(Sign.REMOVED, f"sha256 {file.before.digest}")
        if file.after is not None:
            yield DiffLine(Sign.ADDED, f"sha256 {file.after.digest}")


def package_notes(diff: PackageDiff) -> tuple[str, ...]:
    total = len(diff.files) + diff.left_out
    suffix = f" ({diff.left_out} changed but not shown)" if diff.left_out else ""
    return (
        f"{counted(total, 'file')} changed, {diff.alike} unchanged{suffix}",
        f"accepted: {diff.before}",
        f"current: {diff.after}",
    )


_AGAIN: Final = "press ⟨ask modules⟩ to reload"
_OTHERS: Final = "the other module calls are still listed; press ⟨ask modules⟩ to reload"
_HUES: Final = {
    Pinning.IMMUTABLE: Hue.GOOD,
    Pinning.NAMED: Hue.OPEN,
    Pinning.FLOATING: Hue.OPEN,
    Pinning.LOCAL: Hue.QUIET,
    Pinning.UNKNOWN: Hue.OPEN,
    Pinning.REFUSED: Hue.BAD,
}
CLASSES: Final = MappingProxyType({pinning: Look(GLYPHS[pinning], color) for pinning, color in _HUES.items()})
_SEVERITIES: Final = {
    Severity.ERROR: TONES[Tone.AGAINST],
    Severity.WARNING: TONES[Tone.OPEN],
    Severity.NOTE: TONES[Tone.NOTE],
}
_GOOD: Final = TONES[Tone.FOR]
_ASIDE: Final = TONES[Tone.NOTE]
_LEFT: Final = 8


def entry_rows(entry: ReadingProblem | ListedCall, width: int) -> Content:
    """Render a module call or read error on two lines."""
    if isinstance(entry, ReadingProblem):
        location = f"{entry.path}:{entry.line}" if entry.line else entry.path
        message = Content.styled(shorten(on_screen(entry.message), max(_LEFT, width - 2)), QUIET)
        short_location = plain(shorten_start(location, max(_LEFT, width - 2)))
        return Content.assemble(glyph(TONES[Tone.AGAINST]), " ", short_location, "\n  ", message)
    classification = entry.classified
    indicator = CLASSES[classification.pinning]
    kind = f", {classification.kind}" if classification.kind and classification.kind != classification.pinning else ""
    pinning_label = Content.styled(f"{classification.pinning.label}{kind}", indicator.style)
    name = plain(shorten_start(call_name(entry), max(_LEFT, width - pinning_label.cell_length - 4)), "bold")
    state, label = state_of(entry)
    status = Content.assemble(glyph(state), " ", (label, state.style)) if label else Content("")
    location = f"{entry.call.path}:{entry.call.line}"
    short_location = Content.styled(shorten_start(location, max(_LEFT, width - status.cell_length - 4)), QUIET)
    return (
        spaced(glyph(indicator) + Content(" ") + name, pinning_label) + Content("\n  ") + spaced(short_location, status)
    )


def state_of(listed: ListedCall) -> tuple[Look, str]:
    """Return the indicator and label of a call's most severe finding, or of its acceptance state."""
    findings = sorted(findings_of(listed), key=lambda finding: list(Severity).index(finding.severity))
    if findings:
        return _SEVERITIES[findings[0].severity], meaning_of(findings[0].code).name
    comparison, resolution = listed.held_against, listed.resolution
    if comparison is not None and comparison.entry is not None:
        same = isinstance(resolution, Resolved) and comparison.entry.revision == resolution.revision
        return _GOOD, "at accepted revision" if same else "accepted"
    if isinstance(resolution, Resolved):
        return _ASIDE, "resolved"
    return _ASIDE, "" if listed.classified.pinning is Pinning.LOCAL else "not queried"


def summary_line(state: ModulesState, width: int) -> Content:
    """Render the number of calls per pinning class, and the query progress."""
    listing = state.listing
    if listing is None:
        return Content("")
    counts = Counter(call.classified.pinning for call in listing.calls)
    parts = [Content.styled(counted(len(listing.calls), "module call"), "bold")]
    if state.asking is not None:
        done, total = state.asking
        parts.append(Content.assemble(glyph(WAITING), f" queried {done} of {total}"))
    if state.fetching:
        parts.append(Content.assemble(glyph(WAITING), " downloading packages"))
    if failing_count := sum(
        any(finding.severity is Severity.ERROR for finding in findings_of(call)) for call in listing.calls
    ):
        parts.append(Content.styled(f"✗ {counted(failing_count, 'finding')}", TONES[Tone.AGAINST].style))
    if listing.problems:
        parts.append(Content.styled(f"✗ {len(listing.problems)} unreadable", TONES[Tone.AGAINST].style))
    parts += [
        Content.styled(f"{CLASSES[pinning].glyph} {counts[pinning]} {pinning.label}", CLASSES[pinning].style)
        for pinning in Pinning
        if counts[pinning]
    ]
    return lines(*hanging(Content(""), spaced(*parts), width))


def problem_detail(problem: ReadingProblem, width: int, *, alone: bool) -> Iterator[Content]:
    """Render a read error. `alone` is true if it is the only entry in the list."""
    yield from labelled("File", f"{problem.path}:{problem.line}" if problem.line else problem.path, width)
    yield from sentence(TONES[Tone.AGAINST], problem.message, width)
    yield from hanging(Content("→ "), plain(with_keys(_AGAIN if alone else _OTHERS), QUIET), width)


def call_detail(listed: ListedCall, state: ModulesState, width: int) -> Iterator[Content]:
    call, classification = listed.call, listed.classified
    indicator = CLASSES[classification.pinning]
    yield from labelled("Call", plain(f"{call_name(listed)}  {call.path}:{call.line}"), width)
    if call.source:
        yield from labelled("Source", redacted_source(call.source), width)
    if call.version:
        yield from labelled("Version", call.version, width)
    kind = f", {classification.kind}" if classification.kind and classification.kind != classification.pinning else ""
    yield from labelled(
        "Pinning", Content.styled(f"{indicator.glyph} {classification.pinning.label}{kind}", indicator.style), width
    )
    yield from labelled("", plain(on_screen(classification.reason), QUIET), width)
    if listed.installed is not None:
        yield from labelled("Installed", _installed(listed, listed.installed), width)
    if classification.pinning not in {Pinning.LOCAL, Pinning.UNKNOWN, Pinning.REFUSED}:
        yield from _accepted(listed, state, width)
        yield from _today(listed, state, width)
    for finding in findings_of(listed):
        yield from sentence(_SEVERITIES[finding.severity], finding.message, width)
        yield from advice(finding.hint, width)
    yield from heading("Actions", width)
    for key, action, reason in (
        ("⟨accept module⟩", "accept this module", why_not_accepted(listed)),
        ("⟨pin module⟩", "pin this module", why_not_pinned(listed)),
    ):
        text = plain(
            f"{action} at its current revision (shows the diff first)"
            if not reason
            else f"cannot {action}: {on_screen(reason)}"
        )
        yield from hanging(
            Content.styled(f"{with_keys(key)}  ", "bold $text-accent" if not reason else QUIET), text, width
        )


def _installed(listed: ListedCall, state: InstalledState) -> str:
    version = f" {listed.version}" if listed.version else ""
    location = f" in {listed.folder}" if listed.folder and state is not InstalledState.NOT_INSTALLED else ""
    return f"{state.label}{version}{location}"


def _accepted(listed: ListedCall, state: ModulesState, width: int) -> Iterator[Content]:
    lock = None if state.found is None else state.found.lock
    base = f" at {lock.at_base}" if lock is not None and lock.at_base else ""
    entry = None if listed.held_against is None else listed.held_against.entry
    if entry is not None:
        yield from labelled("Accepted", entry.revision or "revision was unknown", width)
        for line in _of_entry(entry, base):
            yield from labelled("", plain(line, QUIET), width)
    else:
        lock_missing = lock is None or lock.lock is None
        text = f"no module lock file{base}" if lock_missing else f"no entry in the module lock file{base}"
        yield from labelled("Accepted", text, width)


def _of_entry(entry: LockedModule, base: str) -> Iterator[str]:
    if entry.files:
        yield f"{entry.h1} of {counted(len(entry.files), 'file')}"
    yield f"by {entry.by} on {entry.at:%Y-%m-%d}{f', in the module lock{base}' if base else ''}"


def _today(listed: ListedCall, state: ModulesState, width: int) -> Iterator[Content]:
    match listed.resolution:
        case Resolved() as resolution:
            yield from labelled("Resolves to", resolution.revision, width)
            if resolution.package:
                yield from labelled("", plain(f"package {resolution.package}", QUIET), width)
            yield from labelled("", plain(on_screen(resolution.how), QUIET), width)
            if resolution.pinned:
                yield from labelled("Pinned", redacted_source(resolution.pinned), width)
        case Unresolved():
            yield from labelled("Resolves to", "unknown", width)
        case None:
            status = "querying…" if state.asking is not None else with_keys("not queried yet (press ⟨ask modules⟩)")
            yield from labelled("Resolves to", status, width)


def list_title(listing: ModuleListing | None) -> str:
    return "Modules" if listing is None else f"Modules in {listing.path}"
