"""The summary at the top of a hash's details. It is the answer of `lockwarden why`."""

from collections.abc import Iterator
from typing import Final

from textual.content import Content

from lockwarden.core.reports.model.provenance import Answer, LockedIn, Status, trace_hash
from lockwarden.core.reports.text.provenance import (
    HELP,
    UNVERIFIED,
    format_headline,
    format_summary,
    has_claims,
    list_rows,
)
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.tui.render.facts import Fact, render_facts
from lockwarden.tui.render.hints import render_hint_text
from lockwarden.tui.render.prose import QUIET, wrap_hanging
from lockwarden.tui.render.text import format_relative_path, render_plain
from lockwarden.tui.state.view import View

_STYLES: Final = {Status.FAILED: "bold $text-error"}


def build_answer(view: View, row: HashRow, commit: HashCommit | None) -> Answer | None:
    """Return None for a hash that is not locked. `commit` has added it to the selected root."""
    review, provider, selected = view.review, view.provider, view.entry
    if review is None or provider is None or selected is None or not row.locked:
        return None
    # The roots of a variant have the same hashes, policy and result.
    variants = (variant for group in view.overview.groups if group.key == selected.key for variant in group.variants)
    paths = [path for variant in variants if variant.summary == selected.summary for path in variant.paths]
    own = LockedIn(path=format_relative_path(view.files.current), line=row.line, commit=commit)
    others = (
        LockedIn(path=format_relative_path(view.overview.paths[path]), line=None, commit=None)
        for path in paths
        if path != selected.path
    )
    return Answer(provenance=trace_hash(review, provider, row), lock_files=(own, *others))


def render_answer(answer: Answer, width: int) -> Iterator[Content]:
    style = _STYLES.get(answer.provenance.status, "bold")
    yield from wrap_hanging(Content(""), render_plain(format_headline(answer.provenance), style), width)
    rows = ((label, render_hint_text(text) if label == HELP else text) for label, text in list_rows(answer))
    yield from render_facts((Fact(label, render_plain(text)) for label, text in rows), width)
    if has_claims(answer):
        yield from wrap_hanging(Content(""), Content.styled(UNVERIFIED, QUIET), width)
    yield Content("")


def format_answer(answer: Answer) -> str:
    """Return the text to copy. It may be pasted into a terminal."""
    lines = [*format_summary(answer), *([UNVERIFIED] if has_claims(answer) else [])]
    return "\n".join(map(escape_controls, lines))
