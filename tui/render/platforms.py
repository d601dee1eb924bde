"""Render the Platforms tab: whether `init` would succeed on each platform, and why."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.authentication.evidence.source_answers import DIRECT
from lockwarden.core.reports.model.platform_concerns import list_platforms
from lockwarden.core.review.coverage.chain import ChainVerdict
from lockwarden.core.review.coverage.matrix import CoverageMatrix
from lockwarden.core.review.coverage.outcomes import Coverage, Installability
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Platform
from lockwarden.core.values.platforms import by_popularity
from lockwarden.tui.render.hints import render_hint_text
from lockwarden.tui.render.prose import QUIET, format_sentence, render_hint, wrap_hanging
from lockwarden.tui.render.styles import DASH, ColorRole, Indicator
from lockwarden.tui.render.text import measure_width, render_plain

_RESULTS: Final = {
    Installability.FAILS: (Indicator("✗", ColorRole.ERROR), "`init` would fail"),
    Installability.ANYTHING: (Indicator("✗", ColorRole.ERROR), "`init` would accept any package"),
    Installability.NEEDS_WRITING: (Indicator("▲", ColorRole.WARNING), "`init` would have to add an h1 hash"),
    Installability.OPEN: (Indicator("?", ColorRole.MUTED), "not tested"),
    Installability.WORKS: (Indicator("✓", ColorRole.SUCCESS), "`init` would succeed"),
    Installability.UNUSED: (Indicator(DASH, ColorRole.MUTED), "`init` would not use the checked sources"),
}
_WORKS_WITH_BAD_HASH: Final = (Indicator("▲", ColorRole.WARNING), "`init` would not notice the bad hash")
_WORST_FIRST: Final = list(Installability)
_DISPLAY_ORDER: Final = [item for item in Installability if item is not Installability.OPEN] + [Installability.OPEN]
_NO_HASH: Final = "none"
_LOCKED_WIDTH: Final = len("Locked hashes")

_Cell = ChainVerdict | Coverage


def render_platforms(
    provider: ProviderReview, entry: LockedProvider, matrix: CoverageMatrix | None, width: int, *, with_hints: bool
) -> Iterator[Content]:
    """Render a line per platform, problems first. `entry` includes the user's unsaved decisions.

    Omit the hints if the explanation above the tab already names the next step.
    """
    if matrix is None:
        yield Content.styled("This provider has not been checked yet.", QUIET)
        return
    if not matrix.platforms:
        yield from wrap_hanging(Content(""), Content.styled("No source lists a package of this version.", QUIET), width)
        return
    if entry is not provider.entry:
        yield Content.styled("With your unsaved edits:", "bold")

    # `init` only needs one matching hash, so it also succeeds beside a planted one. That must not look like a pass.
    has_bad_hash = any(row.is_blocking and row.hash in entry.hash_set for row in provider.rows)
    name_width = max(len("Platform"), *(measure_width(str(platform)) for platform in matrix.platforms))
    heading = f"  {'Platform':<{name_width}}  Locked hashes  Result"
    yield Content.styled(heading, QUIET).truncate(width)

    # Platforms that have the same reasons share one explanation.
    groups: defaultdict[tuple[Installability, tuple[tuple[str, str], ...]], list[Platform]] = defaultdict(list)
    for platform in sorted(matrix.platforms, key=by_popularity):
        groups[_get_result(matrix, platform), tuple(_explain(matrix, platform))].append(platform)
    for (result, reasons), platforms in sorted(groups.items(), key=lambda item: _DISPLAY_ORDER.index(item[0][0])):
        indicator, text = _RESULTS[result]
        if result is Installability.WORKS and has_bad_hash:
            indicator, text = _WORKS_WITH_BAD_HASH
        for platform in platforms:
            columns = f"{platform!s:<{name_width}}  {_list_schemes(provider, entry, platform):<{_LOCKED_WIDTH}}  "
            prefix = Content.styled(f"{indicator.glyph} ", indicator.style)
            yield from wrap_hanging(prefix, render_plain(columns) + Content.styled(text, indicator.style), width)
        # That the package was not checked would hide the more useful fact.
        unlocked = [platform for platform in platforms if _list_schemes(provider, entry, platform) == _NO_HASH]
        lead = ""
        if result is Installability.OPEN and unlocked:
            lead = f"No hash is locked for {list_platforms(unlocked)}. "
        for reason, hint in reasons:
            text, lead = lead + format_sentence(render_hint_text(reason)), ""
            yield from wrap_hanging(Content("    "), render_plain(text, QUIET), width)
            yield from render_hint(hint if with_hints else "", width, prefix="    → ")


def _get_result(matrix: CoverageMatrix, platform: Platform) -> Installability:
    """Return the result with the configured installation methods, or else the worst of any source."""
    cells: Sequence[_Cell] = [verdict for verdict in matrix.chain if verdict.platform == platform]
    cells = cells or _list_cells(matrix, platform)
    return min((cell.installability for cell in cells), key=_WORST_FIRST.index)


def _list_cells(matrix: CoverageMatrix, platform: Platform) -> Sequence[Coverage]:
    return next(row for row in matrix.rows if row[0].platform == platform)


def _explain(matrix: CoverageMatrix, platform: Platform) -> Iterator[tuple[str, str]]:
    """Yield a reason and a hint for each source from which `init` might not work."""
    cells: list[tuple[str, _Cell]] = [
        ("configured installation methods", verdict) for verdict in matrix.chain if verdict.platform == platform
    ]
    cells += ((_format_source_label(cell.source), cell) for cell in _list_cells(matrix, platform))
    works_elsewhere = _get_result(matrix, platform) is Installability.WORKS
    for source, cell in cells:
        if cell.installability is Installability.WORKS:
            continue
        if works_elsewhere:
            yield f"but not from {source}: {cell.reason}", cell.hint
        elif len(cells) > 1:
            yield f"{source}: {cell.reason}", cell.hint
        else:
            yield cell.reason, cell.hint


def _list_schemes(provider: ProviderReview, entry: LockedProvider, platform: Platform) -> str:
    locked = entry.hash_set
    schemes = {row.hash.scheme for row in provider.rows if row.hash in locked and platform in row.platforms}
    if schemes:
        return " and ".join(sorted(schemes))
    # A hash names no platform. Until a source has matched it to one, it may belong to this one.
    has_unmatched = any(row.hash in locked and row.verdict is Verdict.UNCHECKED for row in provider.rows)
    if has_unmatched:
        return "unknown"
    return _NO_HASH


def _format_source_label(source_id: str) -> str:
    """Return the source's ID, or "origin" for the configuration keyword `direct`."""
    return "origin" if source_id == DIRECT else source_id
