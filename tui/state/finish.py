"""Recognise the end of a review: every problem of the change is solved, and only Git commands remain."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.audit.added_sources import add_origin
from lockwarden.core.commands.commit_verdict import Answer, CommitVerdict
from lockwarden.core.reports.model.commit_concerns import is_rejection
from lockwarden.core.reports.model.concerns import Attention, Concern
from lockwarden.core.reports.model.release_groups import RootEntry
from lockwarden.core.reports.model.summary import Summary
from lockwarden.core.values import ProblemCode
from lockwarden.tui.state.files import Files


class Finish(NamedTuple):
    commands: Sequence[Sequence[str]]
    """The words of a command line for each commit."""
    left_out: Sequence[str]
    """The untracked files in the changed roots that the commands do not add."""
    is_solved: bool
    """False if the change still has a warning, which does not stop the commit."""


def find_finish(files: Files, verdict: CommitVerdict, change: Summary, entries: Iterable[RootEntry]) -> Finish | None:
    needs_rules_first = verdict.answer is Answer.RULES_FIRST
    # A change that passed from the start needs no instructions.
    is_repaired = bool(files.history) and verdict.answer in {Answer.READY, Answer.PARTLY_STAGED}
    work = files.commit.work
    if not (needs_rules_first or is_repaired) or work is None or files.commit.unmerged:
        return None
    if not files.has_hook_sources and not _has_saved_origin(files, entries):
        return None
    remaining = [problem.concern for problem in change.problems if not is_git_step(problem.concern)]
    if any(map(is_rejection, remaining)):
        return None
    # A package mismatch stays a warning after the user has approved it.
    if any(write.approved for write in files.history):
        remaining = [concern for concern in remaining if concern.code is not ProblemCode.OTHER_BYTES]
    from lockwarden.core.commands.commit_steps import list_git_commands  # Not needed for the first screen.

    if commands := list_git_commands(files.commit, needs_rules_first=needs_rules_first):
        return Finish(commands, work.left_out, is_solved=not remaining)
    return None


def _has_saved_origin(files: Files, entries: Iterable[RootEntry]) -> bool:
    """Return whether the user has only added the origin registry, and the policy now does so for these entries."""
    if files.session.sources != add_origin(files.hook_sources or ()):
        return False
    for entry in entries:
        blocks = (block for block in entry.review.context.rules.editable_policy.sources if block.with_origin)
        if not any(pattern.matches(entry.key.address) for block in blocks for pattern in block.providers):
            return False
    return True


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
