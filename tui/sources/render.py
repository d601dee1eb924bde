"""Render the table of sources, and the releases of the selected one."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from msgspec.structs import replace
from textual.content import Content

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.sources.cli_config.describe_methods import describe_selection
from lockwarden.core.values import Platform, Severity
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.hints import expand_keys, render_hint_text
from lockwarden.tui.render.prose import QUIET, wrap_hanging
from lockwarden.tui.render.styles import ATTENTION, DASH, OUTCOMES, SEVERITIES, Indicator, render_glyph
from lockwarden.tui.render.text import (
    escape_and_limit,
    join_spaced,
    measure_width,
    render_plain,
    shorten,
    shorten_middle,
)
from lockwarden.tui.sources.release_results import Comparison, ReleaseResult
from lockwarden.tui.sources.summary import SourceRelease, SourceRow, SourceSummary
from lockwarden.tui.state.files import Files, Freshness

_GAP: Final = 2
_HEADINGS: Final = (" " * _GAP).join(Comparison)
_NEUTRAL: Final = SEVERITIES[Severity.NOTE]
_VENDORED_SUFFIX: Final = "/terraform.d/plugins"
_MARKS_WIDTH: Final = 4
"""The cursor and the symbol before a source's name."""
_MIN_NAME_WIDTH: Final = 26
_MAX_REASON_WIDTH: Final = 200
_MAX_VERSION_WIDTH: Final = 10
_MIN_RESULT_WIDTH: Final = len("matches on linux_amd64, darwin_arm64")


def render_title(summary: SourceSummary, files: Files) -> Content:
    roots = format_count(files.root_count, "root")
    if summary.root_count < files.root_count:  # The others have no readable lock file.
        roots = f"{summary.root_count:,} of {roots}"
    title = f"Sources: {format_count(summary.release_count, 'release')} in {roots}"
    if summary.unfinished_count and files.progress.running:
        title += f", {summary.unfinished_count:,} still running"
    elif summary.unfinished_count:
        title += f", {summary.unfinished_count:,} not finished"
    if files.freshness is not Freshness.CURRENT:
        title += " (out of date)"
    return Content(title)


def measure_names(rows: Sequence[SourceRow], width: int) -> int:
    """Return the width of the name column."""
    wanted = max([_MIN_NAME_WIDTH, *(measure_width(row.ref.id) for row in rows)])
    return max(1, min(wanted, width - _MARKS_WIDTH - _GAP - len(_HEADINGS)))


def render_headings(name_width: int) -> Content:
    return Content.styled(" " * (_MARKS_WIDTH + name_width + _GAP) + _HEADINGS, QUIET)


def render_source(row: SourceRow, name_width: int, *, is_selected: bool) -> Content:
    indicator = _NEUTRAL
    if row.attention is Attention.WARNING:
        indicator = _choose_indicator(row.releases[0].result)
    elif row.attention is not None:
        indicator = ATTENTION[row.attention]
    cursor = "  "
    if is_selected:
        cursor = "▸ "
    name = _pad(Content.styled(_shorten_name(row.ref.id, name_width), "bold"), name_width + _GAP)

    if row.is_draft:
        counts = Content.styled("not queried yet", QUIET)
    elif not row.releases:
        counts = Content.styled("not used for any release", QUIET)
    else:
        counts = join_spaced(*(_render_count(row, comparison) for comparison in Comparison), gap=_GAP)
    return Content.assemble(cursor, render_glyph(indicator), " ", name, counts)


def _shorten_name(name: str, width: int) -> str:
    # Only the root distinguishes one vendored directory from another.
    if measure_width(name) > width and name.endswith(_VENDORED_SUFFIX):
        name = name.removesuffix(_VENDORED_SUFFIX) + "/…"
    return shorten_middle(name, width)


def _render_count(row: SourceRow, comparison: Comparison) -> Content:
    width = len(comparison)
    if row.ref.is_origin and comparison is Comparison.DIFFER:
        return Content.styled(DASH.rjust(width), QUIET)  # The other sources are compared with this one.
    results = [release.result for release in row.releases if release.result.comparison is comparison]
    style = QUIET
    if results:
        style = "bold"
        if results[0].attention.is_problem:
            style += f" {ATTENTION[results[0].attention].style}"
    return Content.styled(f"{len(results):>{width},}", style)


def render_source_title(row: SourceRow, width: int) -> Content:
    kind = f" ({row.ref.kind.label})"
    return Content(shorten_middle(row.ref.display_location, width - len(kind)) + kind)


def render_releases(row: SourceRow, width: int) -> Iterator[Content]:
    """Say where the source is configured, and list its releases."""
    if notes := "; ".join(dict.fromkeys(_iter_notes(row))):
        yield from wrap_hanging(Content(""), render_plain(notes, QUIET), width)
    if limit := _describe_limit(row):
        yield from wrap_hanging(Content(""), render_plain(limit, QUIET), width)
    if row.is_draft:
        advice = expand_keys("Press ⟨run sources⟩ to run the audit with this source.")
        yield from wrap_hanging(Content(""), render_plain(advice), width)
    elif not row.releases:
        yield from wrap_hanging(Content(""), Content("The audit has not queried this source for any release."), width)
    else:
        yield from _render_release_table(row.releases, width)


def _describe_limit(row: SourceRow) -> str:
    if row.ref.is_origin and row.counts[Comparison.MATCH]:
        return "A package that matches its checksums can come from the cache or a mirror."
    partly_compared = [release.result for release in row.releases if release.result.skipped]
    if any(result.is_recorded for result in partly_compared):
        return "Only partly compared. The bundle lacks this mirror's packages for the other locked platforms."
    if partly_compared:
        return "Only partly compared. To compare the other platforms, choose them below."
    return ""


def _iter_notes(row: SourceRow) -> Iterator[str]:
    for spec in row.specs:
        if spec.method is not None:
            yield f"{describe_selection(spec.method)}, {spec.method.origin}"
        elif spec.saved:
            yield "saved in the policy"


def _render_release_table(releases: Sequence[SourceRelease], width: int) -> Iterator[Content]:
    provider_width = _find_widest((release.name for release in releases), width // 3 + _GAP)
    version_width = _find_widest((str(release.version) for release in releases), _MAX_VERSION_WIDTH)
    name_width = len("✓ ") + provider_width + _GAP + version_width + _GAP
    roots_width = _measure_roots(releases, width - name_width)
    indent = Content(" " * (name_width + roots_width))

    for release in _explain_only_first_missing(releases):
        prefix = _render_name(release, provider_width)
        # A shortened name can look like another, so a long one takes a line of its own.
        if prefix.cell_length + _GAP > name_width:
            yield from wrap_hanging(Content(""), prefix, width)
            prefix = Content("")
        prefix = _pad(prefix, name_width)
        if roots_width:
            prefix += Content.styled(format_count(release.root_count, "root").ljust(roots_width), QUIET)

        parts = _render_result(release.result)
        one_line = Content("; ").join(parts)
        if prefix.cell_length + one_line.cell_length <= width:
            parts = [one_line]
        for part in parts:
            yield from wrap_hanging(prefix, part, width)
            prefix = indent


def _explain_only_first_missing(releases: Iterable[SourceRelease]) -> Iterator[SourceRelease]:
    """A partial mirror would otherwise fill the list with nearly the same response."""
    is_explained = False
    for release in releases:
        result = release.result
        if result.comparison is Comparison.MISSING and result.attention is Attention.WARNING and result.reason:
            if is_explained:
                result = replace(result, reason="")
            is_explained = True
        yield release._replace(result=result)


def _find_widest(texts: Iterable[str], limit: int) -> int:
    return max((width for width in map(measure_width, texts) if width <= limit), default=0)


def _measure_roots(releases: Sequence[SourceRelease], available: int) -> int:
    """Return the width of the column that counts the roots, or 0 if the platforms need the room."""
    most_roots = max(release.root_count for release in releases)
    width = len(format_count(most_roots, "root")) + _GAP
    if most_roots == 1 or available - width < _MIN_RESULT_WIDTH:
        return 0
    return width


def _render_name(release: SourceRelease, provider_width: int) -> Content:
    style = ""
    if release.result.attention is Attention.FAILED:
        style = "bold"
    glyph = render_glyph(_choose_indicator(release.result))
    provider = _pad(render_plain(release.name, style), provider_width)
    return Content.assemble(glyph, " ", provider, " " * _GAP, render_plain(str(release.version)))


def _choose_indicator(result: ReleaseResult) -> Indicator:
    if result.attention is Attention.WARNING and result.comparison is Comparison.MISSING:
        return OUTCOMES[Outcome.NOT_THERE]
    is_fully_compared = result.comparison is Comparison.MATCH and not result.skipped
    if result.attention is Attention.PASSED and not is_fully_compared:
        return _NEUTRAL
    return ATTENTION[result.attention]


def _render_result(result: ReleaseResult) -> list[Content]:
    style = ""
    if result.attention.is_problem:
        style = ATTENTION[result.attention].style
    parts = [Content.styled(text, style) for text in _iter_findings(result)]
    if result.matching:
        parts.append(render_plain(f"matches on {_format_platforms(result.matching)}", QUIET))
    return parts


def _iter_findings(result: ReleaseResult) -> Iterator[str]:
    """Yield escaped text for everything except the matching platforms."""
    if result.unapproved:
        yield f"differs on {_format_platforms(result.unapproved)}"
    if approved := result.differing - result.unapproved:
        yield f"differs on {_format_platforms(approved)} (approved)"

    reason = shorten(render_hint_text(result.reason), _MAX_REASON_WIDTH)
    if reason and result.comparison is Comparison.DIFFER:
        yield reason
    elif reason:
        yield f"{result.comparison}: {reason}"
    elif result.comparison is Comparison.MISSING and not result.missing:
        yield "missing"

    if result.missing:
        yield f"missing on {_format_platforms(result.missing)}"
    if not_compared := result.unconfirmed | result.skipped:
        yield f"not compared on {_format_platforms(not_compared)}"


def _format_platforms(platforms: Iterable[Platform]) -> str:
    return escape_and_limit(", ".join(map(str, sorted(platforms, key=by_popularity))))


def _pad(content: Content, width: int) -> Content:
    return content + Content(" " * (width - content.cell_length))
