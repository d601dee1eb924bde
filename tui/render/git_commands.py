"""Say how to end a review: with the key that commits, or with Git commands that still work when they are pasted."""

from collections.abc import Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.commands.commit_preview.commit_verdict import Answer, CommitVerdict
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET, format_sentence
from lockwarden.tui.render.styles import ATTENTION, SEVERITIES
from lockwarden.tui.render.text import measure_width, render_plain
from lockwarden.tui.state.commit_offer import CommitOffer
from lockwarden.tui.state.finish import Finish
from lockwarden.tui.state.overview import Overview

_MAX_COMMAND_LINES: Final = 4
_MAX_SHOWN_FILES: Final = 2
_MAX_PRINTED_FILES: Final = 20
_CONTINUATION: Final = " \\"
_KEY_INTRODUCTIONS: Final = {
    False: "To finish, press ⟨commit⟩ to preview the commit.",
    True: "To finish, press ⟨commit⟩ to preview the commits. The new rules must merge first.",
}
_STAGING_INTRODUCTIONS: Final = {
    Answer.UNMERGED: "When none of these files has a conflict left, run:",
    Answer.PARTLY_STAGED: "To stage the rest, run:",
}


def render_finish(overview: Overview, offer: CommitOffer, width: int) -> Iterator[Content]:
    finish = overview.finish
    if finish is None:
        return
    indicator = ATTENTION[Attention.PASSED]
    if not finish.is_solved:
        indicator = SEVERITIES[Severity.NOTE]
    introduction = _introduce(overview)
    lines = [line for words in finish.commands for line in wrap_command(words, width)]
    if offer.request is not None:
        introduction, lines = expand_keys(_KEY_INTRODUCTIONS[offer.request.needs_rules_first]), []
    elif offer.needs_signature:
        indicator, introduction, lines = SEVERITIES[Severity.NOTE], format_sentence(offer.refusal), []
    # Half a command would still run.
    elif len(lines) > _MAX_COMMAND_LINES or max(map(measure_width, lines), default=0) > width:
        introduction, lines = "To finish, quit and run the printed Git commands.", []
        if overview.verdict is not None and overview.verdict.answer is Answer.RULES_FIRST:
            introduction = "To finish, quit and make two commits with the printed Git commands."
    yield render_plain(f"{indicator.glyph} {introduction}", indicator.style)
    yield from (render_plain(line, "$foreground") for line in lines)
    yield from (render_plain(note, QUIET) for note in _note_left_out(finish, _MAX_SHOWN_FILES))


def list_printed_steps(overview: Overview) -> tuple[str, ...]:
    """Return the lines to print after quitting. They must not be wrapped."""
    finish = overview.finish
    if finish is None:
        return _list_staging_steps(overview.verdict)
    lines = (f"  {' '.join(words)}" for words in finish.commands)
    return *_note_left_out(finish, _MAX_PRINTED_FILES), _introduce(overview), *lines


def _list_staging_steps(verdict: CommitVerdict | None) -> tuple[str, ...]:
    """The result line has the command only for a single file."""
    if verdict is None or verdict.answer not in _STAGING_INTRODUCTIONS or len(verdict.subjects) == 1:
        return ()
    from lockwarden.core.commands.commit_preview.commit_steps import format_git_add  # Not needed for the first screen.

    return _STAGING_INTRODUCTIONS[verdict.answer], f"  {format_git_add(verdict.subjects)}"


def _introduce(overview: Overview) -> str:
    """Return the line above the Git commands of `overview.finish`."""
    if overview.verdict is not None and overview.verdict.answer is Answer.MERGE_RULES_FIRST:
        step = expand_keys("run `lockwarden` in a terminal and press ⟨commit⟩")
        return f"To put your edit to the {overview.verdict.subjects[0]} on a branch of its own, {step}."
    if overview.verdict is not None and overview.verdict.answer is Answer.RULES_FIRST:
        return "Make two commits. Merge the first on its own, as CI uses the base's policy:"
    return "To finish, run:"


def _note_left_out(finish: Finish, limit: int) -> Iterator[str]:
    if finish.left_out:
        yield f"Not added: {summarize_names(finish.left_out, limit)}"


def wrap_command(words: Sequence[str], width: int) -> Iterator[str]:
    line = f"  {words[0]}"
    for word in words[1:]:
        if measure_width(f"{line} {word}{_CONTINUATION}") > width:
            yield line + _CONTINUATION
            line = "   "
        line += f" {word}"
    yield line
