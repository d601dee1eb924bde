"""Render the Diff tab. Every hash line has its result, and runs without a fault of their own are folded."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby, islice
from pathlib import Path
from typing import Final

from textual.content import Content

from lockwarden.core.reports.model.concerns import Attention, list_phrases
from lockwarden.core.reports.model.diffs import Sign, compute_diff
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.review.editing.writing import find_unsaved_decisions
from lockwarden.core.review.model.decisions import Decision
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.core.workspace.changes.edited_files import EditedFile
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET, wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.root_names import name_root
from lockwarden.tui.render.styles import ATTENTION, get_result_indicator
from lockwarden.tui.render.text import join_spaced, render_plain, shorten_hash
from lockwarden.tui.state.entry_diffs import DiffRow, EntryDiff
from lockwarden.tui.state.overview import Overview
from lockwarden.tui.state.session import Session

MAX_LINES: Final = 5000
_MIN_FOLDED: Final = 2
_MIN_HASH_WIDTH: Final = 16
_NOTE_WIDTH: Final = 30
"""Reserved after every hash, so that the results line up."""
_MAX_NAMED_ROOTS: Final = 3
_HEADING: Final = "bold $text-primary"
_SIGN_STYLES: Final = {Sign.ADDED: "$text-success", Sign.REMOVED: "$text-error"}


def render_diffs(
    overview: Overview,
    selected: Sequence[EntryDiff],
    others: Sequence[EntryDiff],
    edits: Sequence[EditedFile],
    width: int,
    *,
    is_unfolded: bool,
    subject: str = "",
) -> Iterator[Content]:
    """Render the selected row's diffs, and then the rest of the change. `subject` names the row's provider."""
    heading = "The rest of the change:"
    if not selected:
        heading = f"{subject or 'The selection'} is unchanged. These entries have changed:"

    def render_all() -> Iterator[Content]:
        for index, diff in enumerate((*selected, *others)):
            if index:
                yield Content("")
            if index == len(selected):
                yield from wrap_hanging(Content(""), render_plain(heading, _HEADING), width)
            yield from _render_title(overview, diff, width)
            yield from _render_rows(diff.rows, width, is_unfolded=is_unfolded)
        for index, edit in enumerate(edits, len(selected) + len(others)):
            if index:
                yield Content("")
            yield from render_edit(edit, width)

    lines = render_all()
    yield from islice(lines, MAX_LINES)
    if next(lines, None) is not None:
        yield Content("")
        yield from wrap_hanging(Content(""), Content("The diff is cut off here. Select a row to see its part."), width)


def render_proposed_diffs(
    overview: Overview, diffs: Sequence[EntryDiff], width: int, *, is_unfolded: bool
) -> Iterator[Content]:
    """Render the diffs of a preview. A single one needs no title, because the facts above it name it."""
    for index, diff in enumerate(diffs):
        if index:
            yield Content("")
        if len(diffs) > 1:
            yield from _render_title(overview, diff, width)
        yield from _render_rows(diff.rows, width, is_unfolded=is_unfolded)


def render_inline_diffs(
    diffs: Sequence[EntryDiff], width: int, max_lines: int, *, with_context: bool
) -> tuple[Content, ...]:
    """Render one entry's diffs for the space below its hashes, or nothing if they need more than `max_lines`."""
    lines = []
    for diff in diffs:
        title = Content.styled("Diff", _HEADING) + render_plain(f" since {diff.base} ", QUIET)
        lines.append((title + Content.styled("─" * width, "$border-blurred")).truncate(width))
        rows = [row for row in diff.rows if with_context or row.sign is not Sign.SAME]
        for line in _render_rows(rows, width, is_unfolded=False, is_below_table=True):
            if len(lines) >= max_lines:
                return ()
            lines.append(line)
    return tuple(lines)


def render_edit(edit: EditedFile, width: int) -> Iterator[Content]:
    """Render the plain diff of a deleted lock file, a policy, an approvals file or a module lock."""
    title = render_plain(edit.path, "bold") + render_plain(f", since {edit.base}", QUIET)
    yield from wrap_hanging(Content(""), title, width)
    lines = compute_diff(edit.before or b"", edit.after or b"")
    for line in lines[:MAX_LINES]:
        if line.sign is Sign.HUNK:
            yield from wrap_hanging(Content(""), render_plain(line.text, QUIET), width)
        else:
            yield from _render_row(DiffRow(line.sign, line.text), width)
    if len(lines) > MAX_LINES:
        yield Content(f"… and {format_count(len(lines) - MAX_LINES, 'more line')}")


def _render_title(overview: Overview, diff: EntryDiff, width: int) -> Iterator[Content]:
    subject = "The top of the file" if diff.entry is None else overview.name_provider(diff.entry.key.address)
    roots = f" in {summarize_names(map(name_root, diff.paths), _MAX_NAMED_ROOTS)}" if overview.has_several_roots else ""
    title = render_plain(f"{subject}{roots}", "bold")
    if diff.base:
        title += render_plain(f", since {diff.base}", QUIET)
    if diff.entry is None or not diff.entry.summary.concerns:
        return wrap_hanging(Content(""), title, width)
    indicator = ATTENTION[diff.attention]
    title += render_plain(f": {', '.join(list_phrases(diff.entry.summary.concerns))}", indicator.style)
    return wrap_hanging(Content.styled(f"{indicator.glyph} ", indicator.style), title, width)


def _render_rows(
    rows: Sequence[DiffRow], width: int, *, is_unfolded: bool, is_below_table: bool = False
) -> Iterator[Content]:
    if not is_unfolded:
        rows = list(_gather_unpinned(rows))
    for _, same_kind in groupby(rows, key=lambda row: (row.sign, row.is_foldable, row.result, row.old_version)):
        run = list(same_kind)
        if run[0].is_foldable and len(run) >= _MIN_FOLDED and not is_unfolded:
            text = f"    … {len(run)} hashes{_describe_run(run[0])}"
            yield from wrap_hanging(_render_gutter(run[0]), render_plain(text, _get_text_style(run[0])), width)
        else:
            for row in run:
                yield from _render_row(row, width, is_below_table=is_below_table)


def _gather_unpinned(rows: Sequence[DiffRow]) -> Iterator[DiffRow]:
    """Move the hashes that only lack a pinned key below their neighbours, so that they fold into one line.

    Each planted hash would otherwise split the run, and the red lines in between would push it off a small screen.
    """
    for _, neighbours in groupby(rows, key=lambda row: (row.sign, row.result is None)):
        yield from sorted(neighbours, key=lambda row: row.only_lacks_pin)


def _get_text_style(row: DiffRow) -> str:
    # Green would suggest a pass. Bold is left to the hashes that have a fault of their own.
    if row.only_lacks_pin:
        return ATTENTION[Attention.FAILED].style
    if row.result is not None and _is_problem(row.result) and row.sign is not Sign.REMOVED:
        return "bold"
    return _SIGN_STYLES.get(row.sign, QUIET)


def _describe_run(row: DiffRow) -> str:
    if row.result is None:
        return f" of version {row.old_version}"
    return f", all {row.result.text}"


def _render_gutter(row: DiffRow) -> Content:
    """Render the result's symbol and the diff sign."""
    sign = Content.styled(f" {row.sign} ", _SIGN_STYLES.get(row.sign, ""))
    if row.result is None or row.result.attention is None:
        return Content(" ") + sign
    indicator = get_result_indicator(row.result)
    # Red and green text means removed and added. A problem's mark is in reverse video, which also works without colour.
    style = QUIET
    if _is_problem(row.result):
        style = f"bold reverse {indicator.style}"
    return Content.styled(indicator.glyph, style) + sign


def _is_problem(result: HashResult) -> bool:
    return result.attention is not None and result.attention.is_problem


def _render_row(row: DiffRow, width: int, *, is_below_table: bool = False) -> Iterator[Content]:
    gutter = _render_gutter(row)
    text_style = _get_text_style(row)
    note, note_style = "", QUIET
    if row.result is not None:
        note = ", ".join(filter(None, (row.result.text, row.platform)))
        if _is_problem(row.result):
            note_style = f"bold {get_result_indicator(row.result).style}"
    elif row.old_version is not None:
        note = f"version {row.old_version}"
    if not note:
        return wrap_hanging(gutter, render_plain(row.text, text_style), width)

    note_width = max(_NOTE_WIDTH, len(note) + 2)
    # The table has the result and the platform of each locked hash, which leaves more room for the hash here.
    if is_below_table and row.sign is not Sign.REMOVED:
        note, note_width = "", 0

    # Shorten a line only if it has nothing but a hash, because anything else could hide a change.
    text = row.text
    if text.count('"') == 2 and text.lstrip().startswith('"') and text.rstrip(",␍ ").endswith('"'):
        indent = text[: len(text) - len(text.lstrip())]
        available = width - gutter.cell_length - len(indent) - note_width
        text = indent + shorten_hash(text.lstrip(), max(_MIN_HASH_WIDTH, available))
    return wrap_hanging(gutter, join_spaced(render_plain(text, text_style), render_plain(note, note_style)), width)


def render_unsaved_edits(sessions: Mapping[Path, Session], width: int) -> Iterator[Content]:
    """Render the hashes that the user has chosen to add or drop, each once."""
    edits: dict[tuple[str, DiffRow], list[Path]] = {}
    for path, session in sessions.items():
        for provider, row, decision in () if session.review is None else find_unsaved_decisions(session.review):
            result = get_hash_result(provider, row)
            is_added = decision is Decision.ADD
            shown_result = None if result in {HashResult.NEW, HashResult.NOT_LOCKED} else result
            line = DiffRow(Sign.ADDED if is_added else Sign.REMOVED, f'    "{row.hash}",', shown_result)
            edits.setdefault((format_provider_name(provider.address), line), []).append(path)
    if not edits:
        return
    yield Content.styled(expand_keys("Your unsaved edits (press ⟨write⟩ to write them)"), _HEADING)
    for (name, roots), lines in groupby(edits.items(), key=lambda item: (item[0][0], len(item[1]))):
        scope = f" in {format_count(roots, 'root')}" if len(sessions) > 1 else ""
        yield from wrap_hanging(Content(""), render_plain(f"{name}{scope}", "bold"), width)
        for (_, line), _ in lines:
            yield from _render_row(line, width)
    yield Content("")
