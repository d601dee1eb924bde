"""Answer "can I commit this?" as the commit hook would. The answer never decides the exit code."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.policy.model import Policy, Rule, SavedSources
from lockwarden.core.reports.model.commit_concerns import is_rejection, may_block_commit, name_edited_rules
from lockwarden.core.reports.model.concerns import Attention, Concern, convert_problem
from lockwarden.core.reports.model.entry_summaries import EntrySummarizer
from lockwarden.core.reports.model.release_groups import RootEntry
from lockwarden.core.review.applied_rules import Rules
from lockwarden.core.review.batch_evaluation import BatchEvaluator
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.skipped_entries import find_skipped_providers, is_skipped_as_unreachable
from lockwarden.core.values import ClientSettings
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.session import Session

READY: Final = "Ready to commit"
_CANNOT_COMMIT: Final = "Cannot commit"


class CommitVerdict(NamedTuple):
    attention: Attention
    label: str
    reason: str = ""

    @property
    def is_ready(self) -> bool:
        return self.label == READY


class _Known(NamedTuple):
    providers: tuple[ProviderReview, ...]
    head: ReviewContext
    objections: list[CommitVerdict]


class CommitJudge:
    """Reviews a lock file again only if its results or HEAD's context have changed."""

    def __init__(self) -> None:
        self._known: dict[Path, _Known] = {}
        self._evaluators: dict[ClientSettings, BatchEvaluator] = {}
        self._summarizer = EntrySummarizer()

    def decide(
        self, files: Files, entries: Mapping[Path, Sequence[RootEntry]], *, is_pending: bool
    ) -> CommitVerdict | None:
        """`entries` has each lock file's results, with the warnings that `CommitChecker` adds."""
        commit = files.commit
        has_nothing_to_commit = not commit.has_changes and not commit.staged
        if has_nothing_to_commit or is_pending or not all(session.is_loaded for session in files.sessions.values()):
            return None

        # 1. The hook would reject the working tree. An error comes before the advice to make two commits.
        self._evaluators, self._summarizer = {}, EntrySummarizer()
        objections = [_reject(item) for root in commit.unlocked_roots for item in _list_rejections(root.problems)]
        for path, head in commit.contexts.items():
            objections += self._judge_file(path, files.sessions[path], head, entries[path])
        if objections:
            return min(objections, key=lambda objection: objection.attention)

        # 2. The working tree passes, but Git would commit something else.
        if commit.staged:
            return CommitVerdict(Attention.WARNING, "Stage the fix", "the index has another version")
        if commit.unopened:
            others = format_count(commit.unopened, "other lock file")
            return CommitVerdict(Attention.WARNING, "Partly reviewed", f"{others} changed")
        return CommitVerdict(Attention.PASSED, READY)

    def _judge_file(
        self, path: Path, session: Session, head: ReviewContext, entries: Sequence[RootEntry]
    ) -> list[CommitVerdict]:
        rejections = _list_rejections(head.problems)
        if session.edit is not None:
            return [_reject(concern)._replace(reason="lock file deleted") for concern in rejections]
        review = session.review
        if review is None or session.failed:
            return list(map(_reject, _list_rejections(session.load_problems)))

        known = self._known.get(path)
        if known is None or known.providers is not review.providers or known.head is not head:
            objections = [*map(_reject, rejections), *self._judge_entries(review, head, entries)]
            known = self._known[path] = _Known(review.providers, head, objections)
        return known.objections

    def _judge_entries(
        self, review: Review, head: ReviewContext, entries: Sequence[RootEntry]
    ) -> Iterator[CommitVerdict]:
        context = review.context
        on_disk = context.with_rules(
            Rules(policy=context.rules.editable_policy, approvals=context.rules.editable_approvals)
        )
        edited_rules = name_edited_rules(on_disk, head)

        # 1. Under the same rules, the list has already marked each entry that the hook could reject.
        is_relocated = any(side.is_relocated for side in head.sides)
        has_same_rules = not edited_rules and not head.policy.also and not is_relocated
        if has_same_rules and not any(may_block_commit(entry.summary) for entry in entries):
            return

        # 2. Review the entries that the hook does not skip, under HEAD's rules.
        evaluator = self._evaluators.setdefault(review.settings, BatchEvaluator(review.settings))
        head = replace(head.with_audits_from(context).with_run(context.in_run), proposed_rules=None)
        skipped = find_skipped_providers(review.lock_file, head, evaluator)
        # The hook would query the sources that HEAD's policy names, so this audit cannot predict its result.
        has_other_sources = bool(edited_rules) and _list_sources(head.policy) != _list_sources(context.policy)

        for provider in review.providers:
            if provider.address in skipped:
                continue
            at_head = evaluator.review(provider.entry, provider.audit, platforms=review.platforms, context=head)
            passes_at_head = at_head.exit_code is ExitCode.OK or is_skipped_as_unreachable(at_head, head)
            if passes_at_head and not has_other_sources:
                continue

            passes_under_new_rules = (provider.proposed or provider).exit_code is ExitCode.OK
            if passes_at_head or (edited_rules and passes_under_new_rules):
                yield CommitVerdict(Attention.WARNING, f"Commit the {edited_rules} first")
            else:
                summary = self._summarizer.summarize(replace(review, context=head), at_head)
                yield _reject(summary.concerns[0])


def _list_sources(policy: Policy) -> list[SavedSources]:
    return [replace(block, rule=Rule("", 0)) for block in policy.sources]


def _list_rejections(problems: Iterable[Problem]) -> list[Concern]:
    return list(filter(is_rejection, map(convert_problem, problems)))


def _reject(concern: Concern) -> CommitVerdict:
    return CommitVerdict(concern.attention, _CANNOT_COMMIT, concern.phrase)
