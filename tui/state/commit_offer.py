"""Decide whether the TUI may commit the change, or say why it may not."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from lockwarden.core.commands.commit_preview.commit_verdict import Answer, CommitJudge, CommitVerdict, ReviewedFile
from lockwarden.core.reports.model.commit_concerns import is_rejection
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, SIGNATURE_FILES
from lockwarden.core.values import Action
from lockwarden.core.values.hints import suggests
from lockwarden.core.workspace.changes.uncommitted import PendingCommit, UnstagedWork
from lockwarden.tui.state.files import Files, Freshness, iter_reviews
from lockwarden.tui.state.overview import Overview

if TYPE_CHECKING:
    from lockwarden.core.commands.committing.model import CommitRequest

NO_SESSION: Final = "cannot commit from a read-only or web session"
HALF_SWITCHED: Final = "a failed switch has left files of its branch here; remove them and restart before you commit"
STILL_CHECKING: Final = "the change is still being checked; commit when the audit has finished"
OUT_OF_DATE: Final = "the files have changed on disk; press ⟨rerun⟩ to reload them before you commit"
CANCELLED: Final = "the audit did not finish; press ⟨rerun⟩ to run it again before you commit"
UNSAVED: Final = "you have unsaved decisions; press ⟨write⟩ to write them before you commit"
NOTHING: Final = "no root and no rule has an uncommitted change"
ONLY_STAGING: Final = "your edits take back all that is staged, so only `git add` remains"
MERGING: Final = "cannot commit during a merge, a rebase or a cherry-pick; finish it with Git"
ELSEWHERE: Final = "to commit here, start Lockwarden inside the repository, and open no other one"
UNSIGNED: Final = "sign the approvals with the `approve-sign` command before you commit them"
FAILING: Final = "the change does not pass yet; press ⟨next⟩ to see why"
LEFT_OUT: Final = "the rules must merge first, but only some changed roots are staged; stage all of them or none"
_OBJECTIONS: Final = {
    Answer.NO_POLICY: "HEAD lacks the policy, so the hook's result is unknown; commit the policy with Git",
    Answer.OTHER_CLIENT: "the hook would check the change for another client than this review; commit it with Git",
    Answer.OTHER_SOURCES: "the hook does not use the sources that you chose; restore them, or commit with Git",
    Answer.PARTLY_REVIEWED: "the commit also affects roots that are not open; restart at the top of the repository",
    Answer.PARTLY_STAGED: "a root is only partly staged; stage the rest with `git add` before you commit",
}
_NEEDS_RULES_FIRST: Final = frozenset({Answer.MERGE_RULES_FIRST, Answer.RULES_FIRST})


class CommitOffer(NamedTuple):
    """Either a request, or the reason why there is none. That text may have placeholders for keys."""

    request: CommitRequest | None = None
    refusal: str = ""

    @property
    def needs_signature(self) -> bool:
        return self.refusal is UNSIGNED

    @property
    def is_undecided(self) -> bool:
        return self.refusal is STILL_CHECKING


def decide_offer(files: Files, overview: Overview) -> CommitOffer:
    if refusal := _explain_unfinished(files, overview):
        return CommitOffer(refusal=refusal)
    commit = files.commit.under_named_base or files.commit
    verdict = overview.verdict if commit is files.commit else _judge(commit, files, overview)
    if verdict is None:
        return CommitOffer(refusal=NOTHING)

    work = commit.work
    if commit.unmerged or (work is not None and work.is_merging):
        return CommitOffer(refusal=MERGING)
    if work is not None and _lacks_signature(work, files, overview):
        return CommitOffer(refusal=UNSIGNED)
    if not _is_ready(commit, verdict, files, overview):
        is_left_out = verdict.answer in _NEEDS_RULES_FIRST and bool(commit.unstaged)
        return CommitOffer(refusal=LEFT_OUT if is_left_out else _OBJECTIONS.get(verdict.answer, FAILING))
    if work is None:
        return CommitOffer(refusal=ELSEWHERE)
    if not commit.has_changes:
        return CommitOffer(refusal=ONLY_STAGING)

    from lockwarden.core.commands.committing.model import CommitRequest  # Not needed for the first screen.

    named_base = "" if commit is files.commit else files.session.base
    rules_first = verdict.answer in _NEEDS_RULES_FIRST
    return CommitOffer(CommitRequest(commit=commit, work=work, needs_rules_first=rules_first, named_base=named_base))


def _explain_unfinished(files: Files, overview: Overview) -> str:
    if files.freshness is Freshness.OUT_OF_DATE:
        return OUT_OF_DATE
    if overview.unsaved:
        return UNSAVED
    if files.freshness is Freshness.RELOADING or files.progress.running:
        return STILL_CHECKING
    if overview.summary.is_pending:
        return CANCELLED if overview.is_stopped else STILL_CHECKING
    return "" if all(session.is_loaded for session in files.sessions.values()) else FAILING


def _judge(commit: PendingCommit, files: Files, overview: Overview) -> CommitVerdict | None:
    """Work out the hook's answer, which a review with a named base does not show."""
    reviewed = {}
    for path in (*commit.files, *commit.at_target):
        # Such a review leaves out a lock file that the branch has added and the user has deleted.
        session = files.sessions.get(path)
        is_readable = session is not None and session.edit is None and not session.failed
        reviewed[path] = ReviewedFile(None)
        if session is not None and is_readable:
            reviewed[path] = ReviewedFile(session.review, overview.roots[path].entries)
    return CommitJudge().decide(
        commit, reviewed, has_hook_sources=files.has_hook_sources, hook_adds_origin=files.hook_adds_origin
    )


def _is_ready(commit: PendingCommit, verdict: CommitVerdict, files: Files, overview: Overview) -> bool:
    # Under the base's rules, the review fails until the new ones are merged. Only the verdict has applied those.
    if verdict.answer in _NEEDS_RULES_FIRST and files.session.uses_base_rules:
        return not commit.unstaged
    if commit is files.commit:
        return overview.can_commit
    # The hook applies the branch's own rules, which the user has chosen not to trust.
    committed = commit.touched - commit.unstaged
    failures = (problem for problem in overview.summary.problems if is_rejection(problem.concern))
    if any(Path(path) in committed for problem in failures for path in problem.paths):
        return False
    return verdict.is_ready or (verdict.answer is Answer.PARTLY_STAGED and bool(files.history))


def _lacks_signature(work: UnstagedWork, files: Files, overview: Overview) -> bool:
    """Any edit voids the signature of the whole file, so the commit would revoke the earlier approvals too."""
    if not any(path.endswith(APPROVALS_FILE) for path in work.rules):
        return False
    hints = (problem.concern.hint for problem in overview.summary.problems)
    if any(suggests(hint, Action.SIGN_APPROVALS, Action.APPROVE_AND_SIGN) for hint in hints):
        return True
    contexts = [review.context for review in iter_reviews(files)]
    was_signed = any(context.rules.editable_approvals.serial for context in contexts)
    must_be_signed = any(layer.approvals_signed for context in contexts for layer in context.policy.layers)
    return (was_signed or must_be_signed) and not any(path.endswith(SIGNATURE_FILES) for path in work.rules)
