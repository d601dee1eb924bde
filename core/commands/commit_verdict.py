"""Answer "can I commit this?" as the commit hook would. The answer never decides the exit code."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import Enum, auto
from pathlib import Path
from typing import NamedTuple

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
from lockwarden.core.workspace.uncommitted import PendingCommit


class Answer(Enum):
    READY = auto()
    REJECTED = auto()
    RULES_FIRST = auto()
    """The lock files pass only under the uncommitted rules."""
    OTHER_SOURCES = auto()
    """The review has queried other sources than the hook would, so its result does not predict the hook's."""
    UNMERGED = auto()
    PARTLY_STAGED = auto()
    PARTLY_REVIEWED = auto()


class CommitVerdict(NamedTuple):
    answer: Answer
    attention: Attention = Attention.WARNING
    subjects: tuple[str, ...] = ()
    """What the answer is about: the problem, the rules to commit, the files to add or the roots to open."""

    @property
    def is_ready(self) -> bool:
        return self.answer is Answer.READY


class ReviewedFile(NamedTuple):
    review: Review | None
    """None if the lock file is unreadable or deleted."""
    entries: Sequence[RootEntry] = ()
    """Its results, with the warnings that `CommitChecker` adds."""
    load_problems: Sequence[Problem] = ()
    is_deleted: bool = False


class _Known(NamedTuple):
    providers: tuple[ProviderReview, ...]
    head: ReviewContext
    has_hook_sources: bool
    objections: list[CommitVerdict]


class CommitJudge:
    """Reviews a lock file again only if its results or HEAD's context have changed."""

    def __init__(self) -> None:
        self._known: dict[Path, _Known] = {}
        self._evaluators: dict[ClientSettings, BatchEvaluator] = {}
        self._summarizer = EntrySummarizer()
        self._has_hook_sources = True

    def decide(
        self, commit: PendingCommit, files: Mapping[Path, ReviewedFile], *, has_hook_sources: bool
    ) -> CommitVerdict | None:
        """`files` has the finished review of each of `commit.contexts`. Return None if there is nothing to commit."""
        if not commit.has_changes and not commit.files_to_add:
            return None

        # 1. The hook would reject a root. An error comes before the advice to make two commits.
        self._evaluators, self._summarizer, self._has_hook_sources = {}, EntrySummarizer(), has_hook_sources
        objections = [objection for root in commit.unlocked_roots for objection in _reject_all(root.problems)]
        for path, head in commit.contexts.items():
            objections += self._judge_file(path, files[path], head)
        if objections:
            return min(objections, key=lambda objection: objection.attention)

        # 2. What was reviewed passes, but Git would commit something else, or more.
        if commit.unmerged:
            return CommitVerdict(Answer.UNMERGED, subjects=commit.unmerged)
        if commit.files_to_add:
            return CommitVerdict(Answer.PARTLY_STAGED, subjects=commit.files_to_add)
        if commit.unopened:
            return CommitVerdict(Answer.PARTLY_REVIEWED, subjects=tuple(map(str, commit.unopened)))
        return CommitVerdict(Answer.READY, Attention.PASSED)

    def _judge_file(self, path: Path, file: ReviewedFile, head: ReviewContext) -> list[CommitVerdict]:
        if file.is_deleted:
            return [objection._replace(subjects=("lock file deleted",)) for objection in _reject_all(head.problems)]
        review = file.review
        if review is None:
            return _reject_all(file.load_problems)

        known = self._known.get(path)
        has_same_results = known is not None and known.providers is review.providers and known.head is head
        if known is None or not has_same_results or known.has_hook_sources != self._has_hook_sources:
            objections = [*_reject_all(head.problems), *self._judge_entries(review, head, file.entries)]
            known = self._known[path] = _Known(review.providers, head, self._has_hook_sources, objections)
        return known.objections

    def _judge_entries(
        self, review: Review, head: ReviewContext, entries: Sequence[RootEntry]
    ) -> Iterator[CommitVerdict]:
        context = review.context
        on_disk = Rules(policy=context.rules.editable_policy, approvals=context.rules.editable_approvals)
        edited_rules = name_edited_rules(context.with_rules(on_disk), head)

        # 1. Under the same rules and sources, the summaries already mark each entry that the hook could reject.
        has_same_rules = not edited_rules and not head.policy.also and head.policy.data == context.policy.data
        is_marked = any(may_block_commit(entry.summary) for entry in entries)
        if has_same_rules and self._has_hook_sources and not is_marked:
            return

        # 2. Review the entries that the hook does not skip, under HEAD's rules.
        evaluator = self._evaluators.setdefault(review.settings, BatchEvaluator(review.settings))
        head = replace(head.with_audits_from(context).with_run(context.in_run), proposed_rules=None)
        skipped = find_skipped_providers(review.lock_file, head, evaluator)
        # The hook would query the sources that HEAD's policy names.
        has_edited_sources = bool(edited_rules) and _list_sources(head.policy) != _list_sources(context.policy)

        for provider in review.providers:
            if provider.address in skipped:
                continue
            at_head = evaluator.review(provider.entry, provider.audit, platforms=review.platforms, context=head)
            passes_at_head = at_head.exit_code is ExitCode.OK or is_skipped_as_unreachable(at_head, head)
            passes_under_new_rules = bool(edited_rules) and (provider.proposed or provider).exit_code is ExitCode.OK

            if not passes_at_head and not passes_under_new_rules:
                yield _reject(self._summarizer.summarize(replace(review, context=head), at_head).concerns[0])
            elif not passes_at_head or has_edited_sources:
                yield CommitVerdict(Answer.RULES_FIRST, subjects=(edited_rules,))
            elif not self._has_hook_sources:
                yield CommitVerdict(Answer.OTHER_SOURCES)


def _list_sources(policy: Policy) -> list[SavedSources]:
    return [replace(block, rule=Rule("", 0)) for block in policy.sources]


def _reject_all(problems: Iterable[Problem]) -> list[CommitVerdict]:
    return list(map(_reject, filter(is_rejection, map(convert_problem, problems))))


def _reject(concern: Concern) -> CommitVerdict:
    return CommitVerdict(Answer.REJECTED, concern.attention, (concern.phrase,))
