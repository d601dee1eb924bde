"""Share the detail pane's lines among the problems, the hashes, the facts and the diff, in that order."""

from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple

from textual.content import Content

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.entry_concerns import KEY_CODES
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.mirrors.subject import omit_repeated_mismatches
from lockwarden.tui.render import explanation
from lockwarden.tui.render.entry_diffs import render_inline_diffs
from lockwarden.tui.render.explanation import Situation
from lockwarden.tui.render.facts import (
    Fact,
    Place,
    list_cautions,
    list_facts,
    list_hash_commits,
    list_notes,
    render_facts,
)
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.root_names import name_root
from lockwarden.tui.render.styles import ATTENTION, REMOVED
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.review.steps import choose_steps
from lockwarden.tui.state.entry_diffs import list_own_diffs
from lockwarden.tui.state.listing import Row, RowKind
from lockwarden.tui.state.review_state import Pane, Tab, filter_rows
from lockwarden.tui.state.sections import Section
from lockwarden.tui.state.view import View

_REASON_LINES: Final = 2
"""Below the focused table, these explain the selected hash."""
_MAX_NAMED_ROOTS: Final = 3
_MIN_EXPLANATION_LINES: Final = 4
_MIN_FOCUSED_EXPLANATION_LINES: Final = 2
_MAX_COMMIT_LINES: Final = 6
_MIN_TAB_LINES: Final = 3
"""The hash table's header and its first two hashes."""
_MIN_HASHES: Final = 6
_MIN_FOCUSED_HASHES: Final = 8
_MIN_HASHES_ABOVE_DIFF: Final = 12
_BLANK: Final = Content("")


class PaneContent(NamedTuple):
    explanation: tuple[Content, ...]
    """The problems and facts above the tab."""
    diff: tuple[Content, ...] = ()
    """The entry's diff below the hashes, if there is room."""


def measure_essentials(view: View, situation: Situation, width: int) -> int:
    """Return the number of lines for the first problem, the names of the others, the commit and the first hashes."""
    hashes = _MIN_FOCUSED_HASHES if view.state.is_hash_focused else _MIN_HASHES
    problems = _render_problems(view, situation, width, 0)
    commits = _render_commits(view, width)
    return len(problems) + len(commits) + _measure_cautions(view, width) + _measure_table(view, hashes)


def lay_out_pane(view: View, situation: Situation, width: int, height: int) -> PaneContent:
    is_above_table = view.provider is not None and view.state.tab is Tab.HASHES
    if view.provider is None:
        room = height // 2
    elif not is_above_table:
        room = 1
    elif view.state.pane is Pane.LIST:
        room = height - _measure_table(view, _MIN_HASHES)
    else:
        room = height - _measure_table(view, _MIN_FOCUSED_HASHES)

    commits = _render_commits(view, width)
    problems = _render_problems(view, situation, width, room - len(commits) - _measure_cautions(view, width))
    facts = list(_list_facts(view))
    if view.state.tab is Tab.HASHES:
        facts = _drop_repeats(facts, view)
        other_facts = render_facts((fact for fact in facts if Place.DIFF not in fact.also_in), width)
        above = (*problems, *commits, *other_facts, _BLANK)
        if diff := _fit_diff(view, width, height - len(above)):
            return PaneContent(above, diff)

    limit = max(_MIN_EXPLANATION_LINES, height - _MIN_TAB_LINES - len(commits))
    # The user has moved to the table to decide about the hashes, so they keep their room.
    if view.state.is_hash_focused:
        limit = max(_MIN_FOCUSED_EXPLANATION_LINES, room - len(commits))
    lines = [*_cut(problems, limit), *commits]
    lines += render_facts(facts, width, room - len(lines))
    if is_above_table and len(lines) < room:
        lines.append(_BLANK)
    return PaneContent(tuple(lines))


def _render_commits(view: View, width: int) -> list[Content]:
    """The commit that added a failing hash says more than another row of confirmed hashes, so it is always shown."""
    if view.review is None or view.provider is None or view.state.tab is not Tab.HASHES:
        return []
    return render_facts(list_hash_commits(view.review, view.provider), width, _MAX_COMMIT_LINES)


def _measure_table(view: View, max_hashes: int | None = None) -> int:
    """Return the height of the hash table with its header and the selected hash's reason."""
    if view.provider is None or view.state.tab is not Tab.HASHES:
        return 0
    height = 1 + len(filter_rows(view.state, view.provider)[:max_hashes])
    if view.state.is_hash_focused:
        height += _REASON_LINES
    return height


def _measure_cautions(view: View, width: int) -> int:
    """Return the lines to keep free for them. Below the focused table, the selected hash's reason says the same."""
    state = view.state
    if view.review is None or view.provider is None or state.tab is not Tab.HASHES or state.is_hash_focused:
        return 0
    return len(render_facts(list_cautions(view.review, view.provider), width))


def _fit_diff(view: View, width: int, height: int) -> tuple[Content, ...]:
    """Return every changed line or none, because a part of a diff would read as the whole change."""
    room = height - _measure_table(view, _MIN_HASHES_ABOVE_DIFF)
    if view.review is None or view.entry is None or room <= 0:
        return ()
    diffs = list_own_diffs(view.review, view.entry)
    if not diffs:
        return ()

    # The unchanged lines and the gap are not worth hiding a hash.
    spare = height - _measure_table(view)
    lines = render_inline_diffs(diffs, width, spare - 1, with_context=True)
    if not lines:
        lines = render_inline_diffs(diffs, width, room, with_context=False)
    if lines and len(lines) < spare and view.provider is not None:
        return _BLANK, *lines
    return lines


def _cut(lines: Sequence[Content], limit: int) -> tuple[Content, ...]:
    """Keep a long message from pushing the tab out of the pane."""
    if len(lines) <= limit:
        return tuple(lines)
    return (*lines[: limit - 1], Content.styled(expand_keys("  … press ⟨about⟩ for the rest"), QUIET))


def _render_problems(view: View, situation: Situation, width: int, max_lines: int) -> list[Content]:
    concerns = view.concerns
    if view.state.tab is Tab.KEY:
        concerns = tuple(sorted(concerns, key=lambda concern: concern.code not in KEY_CODES))
    chosen = choose_steps(view, situation)
    steps = explanation.fold_mismatches({concern: chosen[concern].text for concern in concerns})
    if view.provider is not None:
        steps = {concern: steps[concern] for concern in omit_repeated_mismatches(steps, view.provider)}
    status = list(_render_status(view, width))
    room = max_lines - len(status)
    lines = explanation.render_concerns(list(steps), list(steps.values()), width, room)
    if view.state.is_hash_focused and lines and len(lines) > room > 0:
        lines = explanation.render_briefly(list(steps), next(iter(steps.values())), width, room)
    return status + lines


def _drop_repeats(facts: Sequence[Fact], view: View) -> list[Fact]:
    shown = {Place.HASH_TABLE, Place.BELOW_PROBLEMS}
    if view.row is not None and view.row.group is not None and len(view.row.group.old_versions) == 1:
        shown.add(Place.RELEASE_ROW)
    return [fact for fact in facts if shown.isdisjoint(fact.also_in)]


def _render_status(view: View, width: int) -> Iterator[Content]:
    """Say why an entry has no facts about its hashes."""
    entry, provider = view.entry, view.provider
    if entry is None:
        return
    if provider is None and not view.concerns:
        yield from explanation.render_status(REMOVED, "This change removes the provider.", "", width)
    elif provider is not None and provider.is_pending and view.overview.is_stopped:
        step = expand_keys("press ⟨rerun⟩ to run the audit again")
        yield from explanation.render_status(ATTENTION[Attention.INCOMPLETE], "Not checked.", step, width)
    elif provider is not None and provider.is_pending:
        activity = view.session.progress.get_provider(provider.address).summary or "waiting"
        yield from explanation.render_status(ATTENTION[Attention.PENDING], f"Checking: {activity}", "", width)


def _list_facts(view: View) -> Iterator[Fact]:
    review, entry, row = view.review, view.entry, view.row
    if review is not None and view.provider is not None and view.state.tab is Tab.HASHES:
        yield from list_cautions(review, view.provider)
    is_folded = row is not None and row.is_foldable and row.key not in view.state.options.expanded
    has_several_releases = row is not None and row.kind in {RowKind.RELEASES, RowKind.LOCK_FILE}
    # The other facts would otherwise read as those of the whole row.
    if row is not None and entry is not None and is_folded and has_several_releases:
        release = f"{view.overview.name_provider(entry.key.address)} {entry.key.version}"
        count = len({member.key for member in row.entries})
        yield Fact("Showing", render_plain(f"{release}, 1 of the {format_count(count, 'release')} in this row"))
    is_older_error = view.section is Section.OTHER and row is not None and row.attention is Attention.FAILED
    if is_older_error and view.overview.verdict is not None:
        yield Fact("Older", Content("does not stop this commit, but fails a check of all roots"))
    if review is not None and entry is not None:
        yield from list_facts(review, entry, view.upgrade)
    if row is not None and is_folded and not has_several_releases:
        yield Fact("Also in", render_plain(_name_other_roots(row, view.files.current)))
    if review is not None and entry is not None:
        yield from list_notes(review, entry)


def _name_other_roots(row: Row, selected: Path) -> str:
    """A row can have thousands of roots, so only those that are shown get a name."""
    others = (name_root(path) for path in row.paths if path != selected)
    text = ", ".join(islice(others, _MAX_NAMED_ROOTS))
    omitted = len(row.paths) - 1 - _MAX_NAMED_ROOTS
    if omitted > 0:
        text += f" and {format_count(omitted, 'more root')}"
    return text
