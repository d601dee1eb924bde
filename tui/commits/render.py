"""Render the commits that the user is about to confirm, and what became of them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from difflib import SequenceMatcher
from pathlib import PurePosixPath
from typing import Final

from textual.content import Content

from lockwarden.core.commands.committing.model import (
    CommitFile,
    CommitPlan,
    Message,
    Progress,
    RulesBranch,
    Staging,
    Status,
)
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.tui.render.git_commands import wrap_command
from lockwarden.tui.render.prose import QUIET, format_sentence, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.styles import ATTENTION
from lockwarden.tui.render.text import render_plain

_LABEL_WIDTH: Final = 11
_MAX_NAMES: Final = 3
_MAX_UNFOLDED_LOCK_FILES: Final = 4
_WARNING: Final = ATTENTION[Attention.WARNING]
_BLANK: Final = Content("")


def _render_text(text: str, width: int, style: str = "") -> Iterator[Content]:
    return wrap_hanging(_BLANK, render_plain(text, style), width)


def _render_field(label: str, values: Iterable[Content], width: int) -> Iterator[Content]:
    for number, value in enumerate(values):
        prefix = f"  {'' if number else label}".ljust(_LABEL_WIDTH)
        yield from wrap_hanging(Content.styled(prefix, QUIET), value, width)


# The preview


def render_preview(plan: CommitPlan, notice: str, width: int, *, is_unfolded: bool) -> Iterator[Content]:
    """Whatever could surprise the user comes first, because a long preview does not fit on the screen."""
    for warning in filter(None, (notice, _warn_of_other_files(plan), *plan.notes)):
        yield from render_message(_WARNING, warning, width, _WARNING.style)

    sections: list[tuple[str, Message | None, list[Content]]] = []
    if (rules := plan.rules_branch) is not None:
        sections.append((_name_rules_branch(rules), rules.message, [render_plain(edit.name) for edit in rules.edits]))
    for number, commit in enumerate(plan.commits):
        heading = f"On {plan.commit_branch}"
        if plan.new_branch and not number:
            heading = f"On the new branch {plan.new_branch}, from {plan.branch or 'the detached HEAD'}"
        is_repeated = rules is not None and commit.message == rules.message
        files = list(_render_files(commit.files, is_unfolded=is_unfolded))
        sections.append((heading, None if is_repeated else commit.message, files))

    for number, (heading, message, files) in enumerate(sections, 1):
        prefix = f"{number}. " if len(sections) > 1 else ""
        yield from wrap_hanging(Content.styled(prefix, "bold"), render_plain(heading, "bold $text-accent"), width)
        yield from _render_field("Message", _render_message(message), width)
        yield from _render_field("Files", files, width)

    # A pin from a branch's review is written nowhere else, so the user has not seen it.
    if rules is not None and not plan.commits:
        yield from _render_field("Edit", _render_edits(rules), width)

    if notes := list(_list_notes(plan)):
        yield _BLANK
    for note in notes:
        yield from _render_text(note, width, QUIET)


def _name_rules_branch(rules: RulesBranch) -> str:
    if rules.exists:
        return f"Already made: the branch {rules.name}, from {rules.target.name}"
    return f"To merge first: the new branch {rules.name}, from {rules.target.name}"


def _render_edits(rules: RulesBranch) -> Iterator[Content]:
    for edit in rules.edits:
        before, after = ((data or b"").decode(errors="replace").splitlines() for data in (edit.before, edit.after))
        for operation, old_start, old_end, new_start, new_end in SequenceMatcher(None, before, after).get_opcodes():
            if operation != "equal":
                yield from (render_plain(f"- {line}", "$text-error") for line in before[old_start:old_end])
                yield from (render_plain(f"+ {line}", "$text-success") for line in after[new_start:new_end] if line)


def _render_message(message: Message | None) -> Iterator[Content]:
    if message is None:
        yield Content.styled("the same as in 1", QUIET)
    else:
        yield render_plain(message.subject, "bold")
        yield from map(render_plain, message.body.splitlines())


def _is_lock_file(file: CommitFile) -> bool:
    return PurePosixPath(file.name).name == LOCK_FILE_NAME


def has_folded_files(plan: CommitPlan) -> bool:
    return any(_select_folded(commit.files) for commit in plan.commits)


def _select_folded(files: Sequence[CommitFile]) -> list[CommitFile]:
    """The review has shown the edited lock files. Any other file, and a deleted one, always has its own line."""
    routine = [file for file in files if _is_lock_file(file) and file.status is Status.CHANGED]
    return routine if len(routine) > _MAX_UNFOLDED_LOCK_FILES else []


def _render_files(files: Sequence[CommitFile], *, is_unfolded: bool) -> Iterator[Content]:
    folded = [] if is_unfolded else _select_folded(files)
    if folded:
        roots = summarize_names((PurePosixPath(file.name).parent for file in folded), 1)
        yield render_plain(f"{format_count(len(folded), 'lock file')}, in {roots}")
    for file in sorted(set(files).difference(folded), key=lambda file: (not file.is_unreviewed, file.name)):
        remarks = [] if file.status is Status.CHANGED else [str(file.status)]
        if file.staging is Staging.DONE:
            remarks.append("staged")
        yield render_plain(file.name) + Content.styled(f" ({', '.join(remarks)})" if remarks else "", QUIET)


def _warn_of_other_files(plan: CommitPlan) -> str:
    names = [file.name for commit in plan.commits for file in commit.files if file.is_unreviewed]
    if not names:
        return ""
    return f"Also staged, and not part of the review: {summarize_names(names, _MAX_NAMES)}"


def _list_notes(plan: CommitPlan) -> Iterator[str]:
    if plan.rules_branch is not None and not plan.commits:
        yield "No commit hook runs for it. Your working tree, index and HEAD stay as they are."
    elif plan.rules_branch is not None:
        yield "CI uses the target's rules, so 1 must merge first. It runs no commit hook."
    elif len(plan.commits) > 1:
        yield "The rules are committed first, as the hook applies those of HEAD."
    for move in () if plan.rules_branch is None else plan.rules_branch.moves:
        yield f"Your new rules move up in {move.name}, so that Git can merge the branches."
    if plan.left_out:
        yield f"Not committed: {summarize_names(plan.left_out, _MAX_NAMES)}"


# The result


def render_pushes(plan: CommitPlan, progress: Progress, pushes: Mapping[str, str], width: int) -> Iterator[Content]:
    """`pushes` has the command for each branch, in the order of merging."""
    yield from _render_steps(progress, width)
    if (rules := plan.rules_branch) is not None:
        yield from _render_text(f"Commit hooks did not run for {rules.name}.", width, QUIET)
    for text, command in list_next_steps(plan, pushes):
        yield _BLANK
        yield from _render_text(text, width)
        if command:
            yield from map(render_plain, wrap_command(command.split(" "), width))


def list_next_steps(plan: CommitPlan, pushes: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield each instruction with its command, which may be empty."""
    rules_branches = [name for name in pushes if name != plan.commit_branch]
    for name in rules_branches:
        yield (
            "Push the rules, and merge their pull request first:" if pushes[name] else f"Merge {name} first.",
            pushes[name],
        )

    if not plan.commits:
        yield "Once the rules are merged, fetch, and check the branch under review again.", ""
    elif not pushes[plan.commit_branch]:
        yield "This repository has no remote, so there is nothing to push.", ""
    else:
        text = "Once that is merged, push the change:" if rules_branches else "Nothing has been pushed. To push, run:"
        yield text, pushes[plan.commit_branch]


def render_failure(error: LockwardenError, progress: Progress, width: int) -> Iterator[Content]:
    yield from render_message(ATTENTION[Attention.FAILED], format_sentence(error.message), width)
    yield from render_hint(error.hint, width)
    yield _BLANK
    yield from _render_steps(progress, width)
    if progress.remaining:
        yield _BLANK
        staging = ", and the commit's files stay staged" if progress.has_staged else ""
        yield from _render_text(f"Your edits are still in the working tree{staging}.", width)


def _render_steps(progress: Progress, width: int) -> Iterator[Content]:
    for step in progress.done:
        yield from render_message(ATTENTION[Attention.PASSED], step, width)
    for step in progress.remaining:
        yield from wrap_hanging(Content.styled("· Not done: ", "bold"), render_plain(step), width)


def render_commands(plan: CommitPlan, commands: Sequence[Sequence[str]], width: int) -> Iterator[Content]:
    names = summarize_names(plan.unread_files, _MAX_NAMES)
    yield from _render_text(
        f"This branch changes {names}, which a commit hook could run. "
        "A review with a named base never runs the branch's hooks.",
        width,
    )
    yield _BLANK
    yield from _render_text("If you trust those changes, commit in a shell:", width)
    for words in commands:
        yield from map(render_plain, wrap_command(words, width))
