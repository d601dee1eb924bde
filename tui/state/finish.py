"""Recognise the end of a review: every problem of the change is solved, and only Git commands remain."""

from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.commands.commit_verdict import Answer, CommitVerdict
from lockwarden.core.reports.model.commit_concerns import is_rejection
from lockwarden.core.reports.model.concerns import Attention, Concern
from lockwarden.core.reports.model.release_groups import RootEntry
from lockwarden.core.reports.model.summary import Summary
from lockwarden.core.values import ProblemCode
from lockwarden.tui.state.files import Files


class Finish(NamedTuple):
    commands: tuple[str, ...]
    """A command line for each commit."""
    is_solved: bool
    """False if the change still has a warning, which does not stop the commit."""


def find_finish(files: Files, verdict: CommitVerdict, change: Summary) -> Finish | None:
    needs_rules_first = verdict.answer is Answer.RULES_FIRST
    # A change that passed from the start needs no instructions.
    is_repaired = bool(files.history) and verdict.answer in {Answer.READY, Answer.PARTLY_STAGED}
    if not (needs_rules_first or is_repaired) or files.commit.unmerged or not files.has_hook_sources:
        return None
    remaining = [problem.concern for problem in change.problems if not is_git_step(problem.concern)]
    if any(map(is_rejection, remaining)):
        return None
    from lockwarden.core.commands.commit_steps import list_git_commands  # Not needed for the first screen.

    if commands := list_git_commands(files.commit, needs_rules_first=needs_rules_first):
        return Finish(commands, is_solved=not remaining)
    return None


def is_git_step(concern: Concern) -> bool:
    """Return whether a warning only asks the user to stage or commit something."""
    asks_for_git = concern.awaits_merge or concern.code is ProblemCode.STAGED_COPY_DIFFERS
    return asks_for_git and concern.attention is Attention.WARNING


def without_git_steps(entry: RootEntry) -> RootEntry:
    concerns = tuple(concern for concern in entry.summary.concerns if not is_git_step(concern))
    if concerns == entry.summary.concerns:
        return entry
    attention = min((concern.attention for concern in concerns), default=Attention.PASSED)
    return replace(entry, summary=replace(entry.summary, attention=attention, concerns=concerns))
