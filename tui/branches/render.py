"""Render the rows of the list of branches, and their totals."""

import posixpath
from collections import Counter
from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from typing import Final, NamedTuple

from textual.content import Content

from lockwarden.core.commands.branch_review.listing import BranchChanges, ListedBranch, ProviderChange
from lockwarden.core.commands.branch_review.results import BranchResult, Standing
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.report import Mark
from lockwarden.core.reports.model.upgrades import MAJOR
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.styles import ATTENTION, MAJOR_STYLE, WAITING, ColorRole, Indicator
from lockwarden.tui.render.text import escape_and_limit, measure_width, shorten, shorten_middle, shorten_start

INDICATORS: Final = {
    Standing.FAILED: ATTENTION[Attention.FAILED],
    Standing.CONFLICT: ATTENTION[Attention.WARNING],
    Standing.INCOMPLETE: ATTENTION[Attention.INCOMPLETE],
    Standing.WARNING: ATTENTION[Attention.WARNING],
    Standing.UNVERIFIED: Indicator(Mark.NOTE, ColorRole.PLAIN),
    Standing.PASSED: ATTENTION[Attention.PASSED],
}
_TOTALS: Final = {
    Standing.FAILED: "failed",
    Standing.CONFLICT: "in conflict",
    Standing.INCOMPLETE: "incomplete",
    Standing.WARNING: "with warnings",
    Standing.UNVERIFIED: "unverified",
    Standing.PASSED: "passed",
}
_GAP: Final = "  "
_ROOTS: Final = "Roots"
_RESULT_WIDTH: Final = 39
"""Enough for the usual reasons. The other columns give way to it."""
_WIDE_RESULT_WIDTH: Final = 54
"""The provider's name and the branch's prefix are shown only if this much is left."""
_MAX_RESULT_SHARE: Final = 0.55
_MIN_WIDTH: Final = 8
_MAX_NAME_WIDTH: Final = 48
_MAX_CHANGE_WIDTH: Final = 44
_AGE_UNITS: Final = (
    ("year", timedelta(days=365)),
    ("month", timedelta(days=31)),
    ("day", timedelta(days=1)),
    ("hour", timedelta(hours=1)),
    ("minute", timedelta(minutes=1)),
)


class Columns(NamedTuple):
    prefix: str
    """The start of a name that is left out, such as `origin/renovate/`."""
    name: int
    change: int
    names_provider: bool
    has_roots: bool
    result: int


class RowStatus(NamedTuple):
    result: BranchResult | None
    activity: str = ""
    """A label for the work in progress on the branch, such as "checking"."""


def measure_columns(branches: Sequence[ListedBranch], width: int) -> Columns:
    """The results do not affect the columns, so that nothing moves as they arrive."""

    def measure(prefix: str, *, names_provider: bool, has_roots: bool) -> Columns:
        names = (measure_width(_format_name(branch, prefix)) for branch in branches)
        changes = (len("".join(_describe_changes(item.changes, names_provider=names_provider))) for item in branches)
        name = min(max([len("Branch"), *names]), _MAX_NAME_WIDTH)
        change = min(max([len("Change"), *changes]), _MAX_CHANGE_WIDTH)
        used = name + change + 2 * len(_GAP) + (len(_ROOTS + _GAP) if has_roots else 0)
        return Columns(prefix, name, change, names_provider, has_roots, width - used)

    prefix = _find_prefix(branches)
    for columns, needed in (
        (measure("", names_provider=True, has_roots=True), _WIDE_RESULT_WIDTH),
        (measure(prefix, names_provider=True, has_roots=True), _WIDE_RESULT_WIDTH),
        (measure(prefix, names_provider=False, has_roots=True), _RESULT_WIDTH),
    ):
        if columns.result >= needed:
            return columns

    columns = measure(prefix, names_provider=False, has_roots=False)
    name, change, result = columns.name, columns.change, columns.result
    while result < min(_RESULT_WIDTH, width * _MAX_RESULT_SHARE) and max(name, change) > _MIN_WIDTH:
        name, change, result = (name - 1, change, result + 1) if name > change else (name, change - 1, result + 1)
    return columns._replace(name=name, change=change, result=max(1, result))


def _find_prefix(branches: Sequence[ListedBranch]) -> str:
    """Return the longest directory that most names start with. No two rows may get the same name without it."""
    names = {branch.name for branch in branches}
    counts = Counter(name[: end + 1] for name in names for end, character in enumerate(name) if character == "/")
    common = (prefix for prefix, count in counts.items() if 2 * count > len(names))
    distinct = (prefix for prefix in common if len({_remove_prefix(name, prefix) for name in names}) == len(names))
    return max(distinct, key=len, default="")


def _remove_prefix(name: str, prefix: str) -> str:
    """A name that shares only the first directories, such as the remote, loses those."""
    while not name.startswith(prefix):
        prefix = prefix[: prefix.rfind("/", 0, -1) + 1]
    return name.removeprefix(prefix)


def _format_name(branch: ListedBranch, prefix: str) -> str:
    return escape_and_limit(_remove_prefix(branch.name, prefix))


def _shorten_name(name: str, width: int) -> str:
    """A name with directories starts with its bot, and ends with its provider."""
    return shorten_start(name, width) if "/" in name else shorten_middle(name, width)


def render_header(columns: Columns) -> Content:
    roots = [_ROOTS] if columns.has_roots else []
    return Content(_GAP.join((_pad("Branch", columns.name), _pad("Change", columns.change), *roots, "Result")))


def render_row(branch: ListedBranch, status: RowStatus, columns: Columns) -> Content:
    name = _pad(_shorten_name(_format_name(branch, columns.prefix), columns.name), columns.name)
    cells = [Content.styled(name, "bold"), _render_change(branch.changes, columns)]
    if columns.has_roots:
        cells.append(Content(_pad(f"{branch.changes.roots:,}" if branch.changes.roots else "", len(_ROOTS))))
    return Content(_GAP).join([*cells, _render_result(status, columns.result)])


def _render_change(changes: BranchChanges, columns: Columns) -> Content:
    text, major, more = _describe_changes(changes, names_provider=columns.names_provider)
    room = columns.change - len(major + more)
    # The new version matters more than the old one.
    if measure_width(text) > room and not columns.names_provider and "→" in text:
        text = text[text.index("→") :]
    text = shorten_middle(text, max(1, room))
    padding = " " * (room - measure_width(text))
    return Content.assemble(text, (major, MAJOR_STYLE), more, padding)


def _render_result(status: RowStatus, width: int) -> Content:
    result = status.result
    # A failure stays visible while its branch is checked again.
    if result is None or (status.activity and result.standing is not Standing.FAILED):
        return Content.styled(shorten(f"{WAITING.glyph} {status.activity}".rstrip(), width), QUIET)
    indicator = INDICATORS[result.standing]
    text = escape_and_limit(f"{indicator.glyph} {result.reason}")
    note = escape_and_limit(result.note)
    if measure_width(text + note) > width:
        note = ""
    # The end says what was not checked, which must not get lost.
    fitted = shorten_middle(text, width) if result.standing is Standing.UNVERIFIED else shorten(text, width)
    return Content.assemble((fitted, indicator.style), (note, QUIET))


def render_totals(results: Iterable[BranchResult | None], width: int) -> Content:
    """Count the results, so that a failure is noticed wherever its row is. The least urgent lose their words first."""
    counts = Counter(None if result is None else result.standing for result in results)
    totals = [(INDICATORS[standing], counts[standing], word) for standing, word in _TOTALS.items() if counts[standing]]
    if counts[None]:
        totals.append((WAITING, counts[None], "to check"))
    for worded in range(len(totals), -1, -1):
        parts = [
            Content.styled(f"{indicator.glyph} {count:,}" + (f" {word}" if index < worded else ""), indicator.style)
            for index, (indicator, count, word) in enumerate(totals)
        ]
        line = Content(_GAP).join(parts)
        if line.cell_length <= width:
            break
    return line


def format_age(moment: datetime | None, now: datetime) -> str:
    if moment is None:
        return "at an unknown time"
    for unit, length in _AGE_UNITS:
        if (count := (now - moment) // length) > 0:
            return f"{format_count(count, unit)} ago"
    return "just now"


def list_changes(changes: BranchChanges, *, names_provider: bool = True) -> list[str]:
    """Describe every change, the one that matters most first."""
    if changes.error is not None:
        return ["unknown"]
    # A change of the rules must not hide behind an upgrade.
    texts = [escape_and_limit(posixpath.basename(path)) for path in changes.rule_files]
    if changes.unread_files:
        texts.append(f"{format_count(changes.unread_files, 'lock file')} not read")
    ordered = sorted(changes.providers, key=lambda change: not change.is_major)
    texts += (_describe_change(change, names_provider=names_provider) for change in ordered)
    if changes.has_other_requirements and not changes.providers:
        texts.append("requirements")
    return texts or ["no version or hash"]


def _describe_changes(changes: BranchChanges, *, names_provider: bool) -> tuple[str, str, str]:
    """Return the first change, its label if it is a major step, and the count of the others."""
    first, *others = list_changes(changes, names_provider=names_provider)
    starts_with_provider = not changes.rule_files and not changes.unread_files
    is_major = starts_with_provider and any(change.is_major for change in changes.providers)
    return first, f" {MAJOR}" if is_major else "", f" +{len(others):,}" if others else ""


def _describe_change(change: ProviderChange, *, names_provider: bool) -> str:
    name = f"{escape_and_limit(change.name)} " if names_provider else ""
    if change.old is None:
        return f"{name}{change.new} added"
    if change.new is None:
        return f"{name}{change.old} removed"
    if change.old == change.new:
        return f"{name}{change.new} hashes"
    return f"{name}{change.old} → {change.new}"


def _pad(text: str, width: int) -> str:
    return text + " " * (width - measure_width(text))
