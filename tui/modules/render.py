"""Render the module list, detail pane and package diffs."""

from collections import Counter
from collections.abc import Iterator
from types import MappingProxyType
from typing import Final

from textual.content import Content

from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.reports.model.module_lines import GLYPHS, format_call_name
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.review.modules.model.module_lock import LockedModule
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.modules.rules.acceptance import find_acceptance_blocker
from lockwarden.core.review.modules.rules.findings import collect_module_findings
from lockwarden.core.review.modules.rules.pin_plan import find_pin_blocker
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.values.urls.source_redaction import redact_committed_source
from lockwarden.tui.render.hints import expand_keys, render_hint_text
from lockwarden.tui.render.prose import QUIET, render_field, render_heading, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.styles import TONES, WAITING, ColorRole, Indicator, render_glyph
from lockwarden.tui.render.text import join_lines, join_spaced, render_plain, shorten, shorten_start
from lockwarden.tui.state.modules import ModulesState

_RELOAD_HINT: Final = "fix the error above, then press ⟨query modules⟩ to reload"
_PARTIAL_RELOAD_HINT: Final = (
    "the list of modules may be incomplete; fix the error above, then press ⟨query modules⟩ to reload"
)
_PINNING_COLORS: Final = {
    Pinning.IMMUTABLE: ColorRole.SUCCESS,
    Pinning.NAMED: ColorRole.WARNING,
    Pinning.FLOATING: ColorRole.WARNING,
    Pinning.LOCAL: ColorRole.MUTED,
    Pinning.UNKNOWN: ColorRole.WARNING,
    Pinning.REFUSED: ColorRole.ERROR,
}
PINNING_INDICATORS: Final = MappingProxyType(
    {pinning: Indicator(GLYPHS[pinning], color) for pinning, color in _PINNING_COLORS.items()}
)
_SEVERITIES: Final = {
    Severity.ERROR: TONES[Tone.AGAINST],
    Severity.WARNING: TONES[Tone.OPEN],
    Severity.NOTE: TONES[Tone.NOTE],
}
_GOOD: Final = TONES[Tone.FOR]
_NEUTRAL: Final = TONES[Tone.NOTE]
_MIN_NAME_WIDTH: Final = 8


def render_module_row(entry: ReadingProblem | ListedCall, width: int) -> Content:
    """Render a module call or read error on two lines."""
    if isinstance(entry, ReadingProblem):
        location = f"{entry.path}:{entry.line}" if entry.line else entry.path
        message = Content.styled(shorten(render_hint_text(entry.message), max(_MIN_NAME_WIDTH, width - 2)), QUIET)
        short_location = render_plain(shorten_start(location, max(_MIN_NAME_WIDTH, width - 2)))
        return Content.assemble(render_glyph(TONES[Tone.AGAINST]), " ", short_location, "\n  ", message)
    classification = entry.classification
    indicator = PINNING_INDICATORS[classification.pinning]
    kind = f", {classification.kind}" if classification.kind and classification.kind != classification.pinning else ""
    pinning_label = Content.styled(f"{classification.pinning.label}{kind}", indicator.style)
    name = render_plain(
        shorten_start(format_call_name(entry), max(_MIN_NAME_WIDTH, width - pinning_label.cell_length - 4)), "bold"
    )
    state, label = get_call_status(entry)
    status = Content.assemble(render_glyph(state), " ", (label, state.style)) if label else Content("")
    location = f"{entry.call.path}:{entry.call.line}"
    short_location = Content.styled(
        shorten_start(location, max(_MIN_NAME_WIDTH, width - status.cell_length - 4)), QUIET
    )
    return (
        join_spaced(render_glyph(indicator) + Content(" ") + name, pinning_label)
        + Content("\n  ")
        + join_spaced(short_location, status)
    )


def get_call_status(listed: ListedCall) -> tuple[Indicator, str]:
    """Return the indicator and label of a call's most severe finding, or of its acceptance state."""
    findings = sorted(collect_module_findings(listed), key=lambda finding: list(Severity).index(finding.severity))
    if findings:
        return _SEVERITIES[findings[0].severity], describe_problem_code(findings[0].code).title
    comparison, resolution = listed.lock_comparison, listed.resolution
    if comparison is not None and comparison.entry is not None:
        same = isinstance(resolution, Resolved) and comparison.entry.revision == resolution.revision
        return _GOOD, "at locked revision" if same else "locked"
    if isinstance(resolution, Resolved):
        return _NEUTRAL, "resolved"
    return _NEUTRAL, "" if listed.classification.pinning is Pinning.LOCAL else "not queried"


def render_modules_summary(state: ModulesState, width: int) -> Content:
    """Render the number of calls per pinning class, and the query progress."""
    listing = state.listing
    if listing is None:
        return Content("")
    counts = Counter(call.classification.pinning for call in listing.calls)
    parts = [Content.styled(format_count(len(listing.calls), "module call"), "bold")]
    if state.query_progress is not None:
        done, total = state.query_progress
        parts.append(Content.assemble(render_glyph(WAITING), f" queried {done} of {format_count(total, 'source')}"))
    if state.fetching:
        parts.append(Content.assemble(render_glyph(WAITING), " downloading packages"))
    if failing_count := sum(
        any(finding.severity is Severity.ERROR for finding in collect_module_findings(call)) for call in listing.calls
    ):
        parts.append(Content.styled(f"✗ {format_count(failing_count, 'finding')}", TONES[Tone.AGAINST].style))
    if listing.problems:
        parts.append(
            Content.styled(f"✗ {format_count(len(listing.problems), 'read error')}", TONES[Tone.AGAINST].style)
        )
    parts += [
        Content.styled(
            f"{PINNING_INDICATORS[pinning].glyph} {counts[pinning]} {pinning.label}", PINNING_INDICATORS[pinning].style
        )
        for pinning in Pinning
        if counts[pinning]
    ]
    return join_lines(*wrap_hanging(Content(""), join_spaced(*parts), width))


def render_read_error(problem: ReadingProblem, width: int, *, alone: bool) -> Iterator[Content]:
    """Render a read error. `alone` is true if it is the only entry in the list."""
    yield from render_field("File", f"{problem.path}:{problem.line}" if problem.line else problem.path, width)
    yield from render_message(TONES[Tone.AGAINST], problem.message, width)
    yield from wrap_hanging(
        Content("→ "), render_plain(expand_keys(_RELOAD_HINT if alone else _PARTIAL_RELOAD_HINT), QUIET), width
    )


def render_call_detail(listed: ListedCall, state: ModulesState, width: int) -> Iterator[Content]:
    call, classification = listed.call, listed.classification
    indicator = PINNING_INDICATORS[classification.pinning]
    yield from render_field("Module call", render_plain(f"{format_call_name(listed)}  {call.path}:{call.line}"), width)
    if call.source:
        yield from render_field("Source", redact_committed_source(call.source), width)
    if call.version:
        yield from render_field("Version", call.version, width)
    kind = f", {classification.kind}" if classification.kind and classification.kind != classification.pinning else ""
    yield from render_field(
        "Pinning", Content.styled(f"{indicator.glyph} {classification.pinning.label}{kind}", indicator.style), width
    )
    yield from render_field("", render_plain(render_hint_text(classification.reason), QUIET), width)
    if listed.installed is not None:
        yield from render_field("Installed", _describe_installation(listed, listed.installed), width)
    if classification.pinning not in {Pinning.LOCAL, Pinning.UNKNOWN, Pinning.REFUSED}:
        yield from _render_acceptance(listed, state, width)
        yield from _render_resolution(listed, state, width)
    for finding in collect_module_findings(listed):
        yield from render_message(_SEVERITIES[finding.severity], finding.message, width)
        yield from render_hint(finding.hint, width)
    yield from render_heading("Actions", width)
    for key, action, reason in (
        ("⟨accept module⟩", "lock this module", find_acceptance_blocker(listed)),
        ("⟨pin module⟩", "pin this module", find_pin_blocker(listed)),
    ):
        text = render_plain(
            f"{action} at its current revision (shows the diff first)"
            if not reason
            else f"cannot {action}: {render_hint_text(reason)}"
        )
        yield from wrap_hanging(
            Content.styled(f"{expand_keys(key)}  ", "bold $text-accent" if not reason else QUIET), text, width
        )


def _describe_installation(listed: ListedCall, state: InstalledState) -> str:
    version = f" {listed.version}" if listed.version else ""
    location = f" in {listed.directory}" if listed.directory and state is not InstalledState.NOT_INSTALLED else ""
    return f"{state.label}{version}{location}"


def _render_acceptance(listed: ListedCall, state: ModulesState, width: int) -> Iterator[Content]:
    lock = None if state.loaded is None else state.loaded.lock
    base = f" at {lock.base_revision}" if lock is not None and lock.base_revision else ""
    entry = None if listed.lock_comparison is None else listed.lock_comparison.entry
    if entry is not None:
        yield from render_field("Locked", entry.revision or "revision not recorded", width)
        for line in _describe_lock_entry(entry, base):
            yield from render_field("", render_plain(line, QUIET), width)
    else:
        lock_missing = lock is None or lock.lock is None
        text = f"no module lock file{base}" if lock_missing else f"no entry in the module lock file{base}"
        yield from render_field("Locked", text, width)


def _describe_lock_entry(entry: LockedModule, base: str) -> Iterator[str]:
    if entry.files:
        yield f"{entry.h1} of {format_count(len(entry.files), 'file')}"
    yield f"locked by {entry.by} on {entry.at:%Y-%m-%d}{f' (as recorded{base})' if base else ''}"


def _render_resolution(listed: ListedCall, state: ModulesState, width: int) -> Iterator[Content]:
    match listed.resolution:
        case Resolved() as resolution:
            yield from render_field("Resolves to", resolution.revision, width)
            if resolution.package:
                yield from render_field("", render_plain(f"package {resolution.package}", QUIET), width)
            yield from render_field("", render_plain(render_hint_text(resolution.description), QUIET), width)
            if resolution.pinned:
                yield from render_field("Source if pinned", redact_committed_source(resolution.pinned), width)
        case Unresolved():
            yield from render_field("Resolves to", "unknown", width)
        case None:
            status = (
                "querying…"
                if state.query_progress is not None
                else expand_keys("not queried yet (press ⟨query modules⟩)")
            )
            yield from render_field("Resolves to", status, width)


def format_modules_title(listing: ModuleListing | None) -> str:
    return "Modules" if listing is None else f"Modules in {listing.path}"
