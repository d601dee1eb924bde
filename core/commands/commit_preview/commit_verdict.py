"""Answer "can I commit this?" as the commit hook would."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import IntEnum, auto
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.reports.model.commit_concerns import is_rejection, may_block_commit, name_edited_rules
from lockwarden.core.reports.model.concerns import Attention, Concern, convert_problem
from lockwarden.core.reports.model.entry_summaries import EntrySummarizer
from lockwarden.core.reports.model.release_groups import RootEntry, format_root
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.applied_rules import Rules
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.runs.skipped_entries import explain_inherited_skip, find_skipped_providers
from lockwarden.core.terraform.lockfile.summaries import IN_CONFLICT
from lockwarden.core.trust.policy.model import Rule, SavedSources
from lockwarden.core.values import ClientSettings, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.changes.uncommitted import HookInput, PendingCommit
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile


class Answer(IntEnum):
    """The first one that applies is the verdict, so that `git add` is advised only for what was reviewed and passes."""

    REJECTED = auto()
    UNSTAGED_ERROR = auto()
    """A root is partly staged, and the hook would reject it if the rest were staged too."""
    NO_POLICY = auto()
    """The hook would apply the policy at HEAD, which cannot be read."""
    OTHER_CLIENT = auto()
    """The hook reads a lock file for another client, and so checks an entry that the review has not audited."""
    PARTLY_REVIEWED = auto()
    MERGE_RULES_FIRST = auto()
    """The topic branch passes only under the uncommitted rules, and its pull request is judged by the target's."""
    RULES_FIRST = auto()
    """The lock files pass only under the uncommitted rules."""
    OTHER_SOURCES = auto()
    """The review has queried other sources than the hook would, so its result does not predict the hook's."""
    UNMERGED = auto()
    PARTLY_STAGED = auto()
    READY = auto()


class CommitVerdict(NamedTuple):
    answer: Answer
    attention: Attention = Attention.WARNING
    subjects: tuple[str, ...] = ()
    """What the answer is about: the problem, the rules to commit, the files to add or the roots to open."""
    mismatches: tuple[str, ...] = ()
    """The providers, if the problem is a package mismatch. The problem's phrase names only the mirror."""

    @property
    def is_ready(self) -> bool:
        return self.answer is Answer.READY

    @property
    def is_undecided(self) -> bool:
        """Whether the review has its own result, which does not predict the hook's."""
        return self.answer in {Answer.NO_POLICY, Answer.OTHER_SOURCES}

    @property
    def exit_code(self) -> ExitCode:
        """Only a rejection fails. The other answers are about the order of the Git commands, or predict nothing."""
        if self.answer is not Answer.REJECTED:
            return ExitCode.OK
        return ExitCode.INCOMPLETE if self.attention is Attention.INCOMPLETE else ExitCode.FINDINGS


class ReviewedFile(NamedTuple):
    review: Review | None
    """None if the lock file is unreadable or deleted."""
    entries: Sequence[RootEntry] = ()
    """Its results, with the warnings that `CommitChecker` adds."""


class _Known(NamedTuple):
    providers: tuple[ProviderReview, ...]
    hook_input: HookInput
    has_hook_sources: bool
    objections: list[CommitVerdict]


class CommitJudge:
    """Reviews a lock file again only if its results or HEAD's context have changed."""

    def __init__(self) -> None:
        self._known: dict[Path, _Known] = {}
        self._evaluators: dict[ClientSettings, BatchEvaluator] = {}
        self._summarizer = EntrySummarizer()
        self._has_hook_sources = True
        self._hook_adds_origin = False

    def decide(
        self,
        commit: PendingCommit,
        files: Mapping[Path, ReviewedFile],
        *,
        module_problems: Iterable[Problem] = (),
        has_hook_sources: bool,
        hook_adds_origin: bool = False,
    ) -> CommitVerdict | None:
        """Return None if there is nothing to commit.

        `files` has the finished review of each of `commit.files` and `commit.at_target`. `module_problems` are those of
        the roots that the commit affects.
        """
        if not commit.has_changes and not commit.files_to_add:
            return None
        if commit.git_error:
            return CommitVerdict(Answer.REJECTED, Attention.FAILED, (commit.git_error,))
        if commit.lacks_policy:
            return CommitVerdict(Answer.NO_POLICY)
        if commit.invalid_rules:
            return CommitVerdict(Answer.REJECTED, Attention.FAILED, (f"{commit.invalid_rules} is invalid",))

        self._evaluators, self._summarizer, self._has_hook_sources = {}, EntrySummarizer(), has_hook_sources
        self._hook_adds_origin = hook_adds_origin
        verdicts = [CommitVerdict(Answer.READY, Attention.PASSED), *self._judge_roots(commit, files)]
        verdicts += _reject_all(module_problems)
        verdicts += self._judge_at_target(commit, files)
        # Git would commit something else than what was reviewed, or more.
        for answer, subjects in (
            (Answer.PARTLY_REVIEWED, tuple(map(str, commit.unopened))),
            (Answer.UNMERGED, commit.unmerged),
            (Answer.PARTLY_STAGED, commit.files_to_add),
        ):
            if subjects:
                verdicts.append(CommitVerdict(answer, subjects=subjects))
        return _select_most_urgent(verdicts)

    def _judge_roots(self, commit: PendingCommit, files: Mapping[Path, ReviewedFile]) -> Iterator[CommitVerdict]:
        by_root = [(path, _reject_all(root.problems)) for path, root in commit.unlocked_roots.items()]
        for path, hook_input in commit.files.items():
            if path not in commit.unstaged:
                by_root.append((path, self._judge_file(path, files[path], hook_input)))
        for path, objections in by_root:
            for objection in objections:
                # The hook would see the staged version, which was not reviewed.
                if path in commit.partly_staged and objection.answer is Answer.REJECTED:
                    yield objection._replace(answer=Answer.UNSTAGED_ERROR)
                else:
                    yield objection

    def _judge_at_target(self, commit: PendingCommit, files: Mapping[Path, ReviewedFile]) -> Iterator[CommitVerdict]:
        """Ask the target's rules what the hook asks those of HEAD. The review shows the other errors by itself."""
        for path, job_input in commit.at_target.items():
            review = files[path].review
            if review is None or review.settings != job_input.settings:
                continue
            for objection in self._judge_entries(review, job_input.file.context, is_suspect=False):
                if objection.answer is Answer.RULES_FIRST:
                    yield objection._replace(answer=Answer.MERGE_RULES_FIRST)
                    return

    def _judge_file(self, path: Path, file: ReviewedFile, hook_input: HookInput) -> list[CommitVerdict]:
        loaded, review = hook_input.file, file.review
        rejections = _reject_all((*loaded.problems, *loaded.context.problems))
        if loaded.is_deleted:
            return [rejection._replace(subjects=("lock file deleted",)) for rejection in rejections]
        if loaded.lock_file is None or hook_input.settings is None:
            return [CommitVerdict(Answer.REJECTED, Attention.FAILED, (_describe_unreadable(loaded),))]
        if review is None:
            return [*rejections, CommitVerdict(Answer.OTHER_CLIENT)]

        known = self._known.get(path)
        has_same_results = known is not None and known.providers is review.providers and known.hook_input is hook_input
        if known is None or not has_same_results or known.has_hook_sources != self._has_hook_sources:
            for_hook = replace(review, lock_file=loaded.lock_file, settings=hook_input.settings)
            is_suspect = for_hook.settings != review.settings
            is_suspect = is_suspect or any(may_block_commit(entry.summary) for entry in file.entries)
            objections = [*rejections, *self._judge_entries(for_hook, loaded.context, is_suspect=is_suspect)]
            objections += _reject_all(_iter_added_replacements(review, loaded.context))
            known = self._known[path] = _Known(review.providers, hook_input, self._has_hook_sources, objections)
        return known.objections

    def _judge_entries(self, review: Review, head: ReviewContext, *, is_suspect: bool) -> Iterator[CommitVerdict]:
        context = review.context
        on_disk = Rules(policy=context.rules.editable_policy, approvals=context.rules.editable_approvals)
        edited_rules = name_edited_rules(context.with_rules(on_disk), head)

        # 1. Under the same client, rules and sources, the summaries mark each entry that the hook could reject.
        has_same_rules = not edited_rules and not head.policy.also and head.policy.data == context.policy.data
        if has_same_rules and self._has_hook_sources and not is_suspect:
            return

        # 2. Review the entries that the hook does not skip, under HEAD's rules.
        evaluator = self._evaluators.setdefault(review.settings, BatchEvaluator(review.settings))
        head = head.with_audits_from(context).with_run(context.in_run)
        as_loaded, head, with_new_rules = head, replace(head, proposed_rules=None), head.proposed
        skipped = find_skipped_providers(review.lock_file, head, evaluator)
        # The hook would query the sources that HEAD's policy names.
        has_edited_sources = bool(edited_rules) and self._list_sources(head) != self._list_sources(context)

        audits = {provider.address: provider.audit for provider in review.providers}
        for entry in review.lock_file.entries:
            if entry.address in skipped:
                continue
            if entry.address not in audits:
                yield CommitVerdict(Answer.OTHER_CLIENT)
                continue
            evaluate = partial(evaluator.review, entry, audits[entry.address], platforms=review.platforms)
            at_head = evaluate(context=head)
            # The commit may bring a provider's first pins. Only a failing entry is worth the cost of both rules.
            if at_head.exit_code is not ExitCode.OK and with_new_rules is not None:
                at_head = replace(evaluate(context=as_loaded), proposed=None)
            is_skipped = explain_inherited_skip(at_head, review, head) is not None
            passes_at_head = at_head.exit_code is ExitCode.OK or is_skipped
            # A problem that remains once the rules are committed comes before the advice to commit them.
            final, final_context = at_head, head
            if not passes_at_head and edited_rules and with_new_rules is not None:
                final, final_context = evaluate(context=with_new_rules), with_new_rules

            if not passes_at_head and final.exit_code is not ExitCode.OK:
                summary = self._summarizer.summarize(replace(review, context=final_context), final)
                yield _reject_entry(summary.concerns[0], entry.address)
            elif not passes_at_head or has_edited_sources:
                yield CommitVerdict(Answer.RULES_FIRST, subjects=(edited_rules,))
            elif not self._has_hook_sources:
                yield CommitVerdict(Answer.OTHER_SOURCES)

    def _list_sources(self, context: ReviewContext) -> list[SavedSources]:
        blocks = [replace(block, rule=Rule("", 0)) for block in context.policy.sources]
        # With `--with-origin`, a block that only saves that option adds no source. `pin` writes such a block.
        return [block for block in blocks if not (self._hook_adds_origin and _only_adds_origin(block))]


def _iter_added_replacements(review: Review, head: ReviewContext) -> Iterator[Problem]:
    """These errors come from the other roots, so reviewing the entry again would not find them."""
    for provider in review.providers:
        for problem in provider.problems:
            would_fail = problem.is_relaxed or problem.severity is Severity.ERROR
            is_replacement = problem.code is ProblemCode.REPLACEMENT_ADDED
            if is_replacement and would_fail and head.change.find_added_hashes(provider.entry):
                yield replace(problem, severity=Severity.ERROR)


def _describe_unreadable(file: LoadedLockFile) -> str:
    subject = "the lock file"
    if (root := format_root(file.path)) != ".":
        subject += f" of {root}"
    conflict_codes = {summary.code for summary in IN_CONFLICT}
    if any(problem.code in conflict_codes for problem in file.problems):
        return f"{subject} has a merge conflict"
    return f"{subject} is invalid"


def _select_most_urgent(verdicts: Sequence[CommitVerdict]) -> CommitVerdict:
    first = min(verdicts, key=lambda verdict: (verdict.answer, verdict.attention))
    # Naming one provider would suggest that the mirror's other packages match.
    alike = (verdict for verdict in verdicts if verdict.subjects == first.subjects)
    providers = dict.fromkeys(provider for verdict in alike for provider in verdict.mismatches)
    return first._replace(mismatches=tuple(providers))


def _only_adds_origin(block: SavedSources) -> bool:
    return block == SavedSources(rule=block.rule, providers=block.providers, with_origin=True)


def _reject_all(problems: Iterable[Problem]) -> list[CommitVerdict]:
    return list(map(_reject, filter(is_rejection, map(convert_problem, problems))))


def _reject_entry(concern: Concern, address: ProviderAddress) -> CommitVerdict:
    if concern.code is ProblemCode.OTHER_BYTES:
        return _reject(concern)._replace(mismatches=(f"{address.namespace}/{address.type}",))
    return _reject(concern)


def _reject(concern: Concern) -> CommitVerdict:
    return CommitVerdict(Answer.REJECTED, concern.attention, (concern.phrase,))
