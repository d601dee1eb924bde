"""Render the rows of the branch list, and the facts about the selected branch."""

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from typing import Final, NamedTuple

from textual.content import Content

from lockwarden.core.commands.branch_review.listing import ListedBranch, ProviderChange
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.prose import QUIET, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.styles import ATTENTION
from lockwarden.tui.render.text import escape_and_limit, join_lines, measure_width, shorten, shorten_middle
from lockwarden.tui.state.branch_queue import BranchVerdict

ONE_LINE_WIDTH: Final = 124
"""On a narrower list, each branch takes two lines, so that its name and its upgrade both stay whole."""
_VERDICT_WIDTH: Final = 13
_AGE_WIDTH: Final = 9
_MAX_AUTHOR_WIDTH: Final = 16
_NAME_SHARE: Final = 0.58
_GAP: Final = "  "
_SHORT_ID_LENGTH: Final = 8
_AGE_UNITS: Final = (
    ("year", timedelta(days=365)),
    ("month", timedelta(days=31)),
    ("day", timedelta(days=1)),
    ("hour", timedelta(hours=1)),
    ("min", timedelta(minutes=1)),
)


class Columns(NamedTuple):
    is_one_line: bool
    name: int
    changes: int
    author: int


def measure_columns(branches: Sequence[ListedBranch], width: int) -> Columns:
    authors = (measure_width(escape_and_limit(branch.author)) for branch in branches)
    author = min(max([len("Author"), *authors]), _MAX_AUTHOR_WIDTH)
    if width < ONE_LINE_WIDTH:
        changes = width - author - _AGE_WIDTH - 3 * len(_GAP)
        return Columns(False, max(1, width - _VERDICT_WIDTH - len(_GAP)), max(1, changes), author)
    flexible = width - _VERDICT_WIDTH - author - _AGE_WIDTH - 4 * len(_GAP)
    names = (measure_width(escape_and_limit(branch.name)) for branch in branches)
    name = min(max([len("Branch"), *names]), int(flexible * _NAME_SHARE))
    return Columns(True, name, flexible - name, author)


def render_header(columns: Columns) -> Content:
    if not columns.is_one_line:
        return Content(_GAP.join((_pad("Branch and its upgrades", columns.name), "Verdict")))
    titles = (_pad("Branch", columns.name), _pad("Upgrades", columns.changes), _pad("Author", columns.author))
    return Content(_GAP.join((*titles, _pad("Age", _AGE_WIDTH), "Verdict")))


def render_row(branch: ListedBranch, verdict: BranchVerdict | None, columns: Columns, now: datetime) -> Content:
    name = _pad(shorten_middle(escape_and_limit(branch.name), columns.name), columns.name)
    changes = _pad(_fit_changes(branch, columns.changes), columns.changes)
    author = _pad(shorten(escape_and_limit(branch.author), columns.author), columns.author)
    origin = Content.styled(author + _GAP + _pad(format_age(branch.committed, now), _AGE_WIDTH), QUIET)
    result = Content.styled("not opened", QUIET)
    if verdict is not None:
        indicator = ATTENTION[verdict.attention]
        result = Content.styled(f"{indicator.glyph} {verdict.label}", indicator.style)
    if columns.is_one_line:
        return Content.assemble((name, "bold"), _GAP, changes, _GAP, origin, _GAP, result)
    return join_lines(Content.assemble((name, "bold"), _GAP, result), Content.assemble(_GAP, changes, _GAP, origin))


def render_details(branch: ListedBranch, verdict: BranchVerdict | None, width: int) -> Iterator[Content]:
    """The verdict comes before the changes, which can fill the pane."""
    day = "" if branch.committed is None else f", {branch.committed:%Y-%m-%d}"
    base = "" if verdict is None or verdict.base is None else f", base {verdict.base.name}"
    facts = f"{branch.commit[:_SHORT_ID_LENGTH]}{day}{base}, unverified author {branch.author}"
    if verdict is not None:
        yield from render_message(ATTENTION[verdict.attention], verdict.text, width)
        yield from render_hint(verdict.hint, width)
    yield from wrap_hanging(Content(""), Content.styled(escape_and_limit(facts), QUIET), width)
    yield from wrap_hanging(Content(""), Content(", ".join(_list_changes(branch))), width)


def format_age(committed: datetime | None, now: datetime) -> str:
    if committed is None:
        return "unknown"
    for unit, length in _AGE_UNITS:
        if (count := (now - committed) // length) > 0:
            return format_count(count, unit)
    return "just now"


def _list_changes(branch: ListedBranch) -> list[str]:
    texts = [f"{format_count(branch.unread_files, 'lock file')} not read"] if branch.unread_files else []
    texts += map(_describe_change, branch.changes)
    return texts or ["no version or hash changed"]


def _describe_change(change: ProviderChange) -> str:
    name = escape_and_limit(change.name)
    if change.old is None:
        return f"{name} {change.new} added"
    if change.new is None:
        return f"{name} {change.old} removed"
    if change.old == change.new:
        return f"{name} {change.new} hashes changed"
    return f"{name} {change.old} → {change.new}"


def _fit_changes(branch: ListedBranch, width: int) -> str:
    """Name as many changes as fit, and always count the others."""
    first, *others = _list_changes(branch)
    while others and measure_width(f"{first}, {others[0]}{_count_more(len(others) - 1)}") <= width:
        first = f"{first}, {others.pop(0)}"
    more = _count_more(len(others))
    return shorten_middle(first, max(1, width - len(more))) + more


def _count_more(count: int) -> str:
    return f" +{count:,}" if count else ""


def _pad(text: str, width: int) -> str:
    return text + " " * (width - measure_width(text))
