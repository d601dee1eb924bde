"""Find what `check --base HEAD` would reject, in a review that has no base.

Without a base, the working tree's policy and approvals apply. The commit hook uses those of HEAD, so a new pin or
approval makes the review pass while the commit is still rejected.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence

from msgspec.structs import replace

from lockwarden.core.reports.model.concerns import Attention, CommitRisk, Concern, convert_problem, sort_concerns
from lockwarden.core.reports.model.entry_summaries import EntrySummary, summarize_entry
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def find_head_context(context: ReviewContext) -> ReviewContext | None:
    """Return the context of HEAD, unless the user chose a base. That base decides the result itself."""
    has_chosen_base = context.has_base and not context.change.view_only
    if has_chosen_base:
        return None
    return context.committed


def iter_root_rejections(context: ReviewContext) -> Iterator[Concern]:
    """Yield a warning for each problem of the whole lock file that only the comparison with HEAD finds."""
    head = find_head_context(context)
    if head is None:
        return
    # A deleted entry that is still required fails the check with or without a base, under two different codes.
    errors = (problem for problem in context.problems if problem.severity is Severity.ERROR)
    unlocked = {address for problem in errors for address in problem.unlocked_providers}
    for problem in head.problems:
        concern = convert_problem(problem)
        is_reported = bool(problem.unlocked_providers) and unlocked.issuperset(problem.unlocked_providers)
        if is_rejection(concern) and problem not in context.problems and not is_reported:
            yield _convert_to_warning(concern)


def describe_commit_problems(problems: Iterable[Problem], shown: Sequence[Concern]) -> Iterator[Concern]:
    """Yield a warning for each problem that blocks a commit, and that no error shows already."""
    failing = {concern.code for concern in shown if is_rejection(concern)}
    for concern in map(convert_problem, problems):
        if concern.code is ProblemCode.STAGED_COPY_DIFFERS:
            yield concern
        elif is_rejection(concern) and concern.code not in failing:
            yield _convert_to_warning(concern)


class CommitChecker:
    """Reviews entries again under HEAD's rules. Entries that share one evaluation are reviewed once."""

    def __init__(self) -> None:
        self._known: dict[Hashable, tuple[ProviderReview, EntrySummary]] = {}

    def add_rejections(self, review: Review, provider: ProviderReview, summary: EntrySummary) -> EntrySummary:
        """Return the entry's summary with a warning for each error that only HEAD's rules find."""
        context = review.context
        head = find_head_context(context)
        if head is None or provider.is_pending:
            return summary
        # An error under the working tree's own rules already says that the entry cannot be committed.
        if summary.attention <= Attention.INCOMPLETE:
            return summary
        is_changed = head.change.has_changed(provider.entry)
        if not is_changed and not _has_other_rules(context, head):
            return summary

        # The evaluation of a lock file that HEAD lacks is shared with unchanged files, so it cannot be the key.
        own_path = ""
        if is_changed and not context.change.view_only:
            own_path = review.lock_file.path
        key = (id(provider.counts), summary, head.rules.policy_files, head.rules.approval_files, own_path)
        if key not in self._known:
            self._known[key] = (provider, _add_rejections(review, provider, summary, head))
        return self._known[key][1]


def _has_other_rules(context: ReviewContext, head: ReviewContext) -> bool:
    # HEAD has a second policy for a root that was moved, although no policy was edited.
    return head.proposed is not None or bool(head.policy.also) or head.policy.data != context.policy.data


def _add_rejections(
    review: Review, provider: ProviderReview, summary: EntrySummary, head: ReviewContext
) -> EntrySummary:
    context = review.context
    edited_rules = name_edited_rules(context, head)
    head = head.with_audits_from(context).with_run(context.in_run)
    at_head = review_provider(
        provider.entry, provider.audit, settings=review.settings, platforms=review.platforms, context=head
    )
    # The proposed rules count only for a provider's first pins, which the review has considered.
    at_head = replace(at_head, proposed=None)
    head = replace(head, problems=context.problems, proposed_rules=None)
    already_marked = {concern.code for concern in summary.concerns if concern.commit_risk is CommitRisk.WOULD_FAIL}
    concerns = summarize_entry(replace(review, context=head), at_head).concerns
    rejections = [concern for concern in concerns if is_rejection(concern) and concern.code not in already_marked]
    if not rejections:
        return summary

    if edited_rules:
        warnings = [_advise_two_commits(rejections[0], edited_rules)]
    else:
        warnings = list(map(_convert_to_warning, rejections))
    return replace(summary, attention=Attention.WARNING, concerns=sort_concerns((*warnings, *summary.concerns)))


def is_rejection(concern: Concern) -> bool:
    return concern.attention <= Attention.INCOMPLETE


def may_block_commit(summary: EntrySummary) -> bool:
    """Return whether a summary from `CommitChecker` has an error, or warns of one under HEAD's rules."""
    if summary.attention <= Attention.INCOMPLETE:
        return True
    return any(concern.commit_risk is not None for concern in summary.concerns)


def name_edited_rules(context: ReviewContext, head: ReviewContext) -> str:
    names = []
    # A moved root keeps the policy of its old path, so the policies differ although there is none to commit.
    is_only_moved = head.proposed is None and any(side.renamed_from for side in head.sides)
    if head.policy.data != context.policy.data and not is_only_moved:
        names.append("policy")
    if head.approvals.records != context.approvals.records:
        names.append("approvals")
    return " and ".join(names)


def _convert_to_warning(concern: Concern) -> Concern:
    risk = CommitRisk.WOULD_FAIL
    if concern.attention is Attention.INCOMPLETE:
        risk = CommitRisk.MAY_NOT_PASS
    return replace(concern.with_commit_risk(risk), attention=Attention.WARNING)


def _advise_two_commits(concern: Concern, edited_rules: str) -> Concern:
    """The usual hint would ask for the pin or the approval that the user has just written."""
    return replace(
        concern.with_commit_risk(CommitRisk.USES_COMMITTED_RULES),
        attention=Attention.WARNING,
        subject=edited_rules,
        # The keys of a warning that `check` counts would hide this one from the changes to review.
        keys=frozenset(replace(key, details=(edited_rules, key.details)) for key in concern.keys),
        phrase=f"commit the {edited_rules} first",
        sentence=f"this passes only with your uncommitted {edited_rules}",
        hint=f"commit the {edited_rules} separately, then the lock files",
        hashes=frozenset(),
        awaits_merge=True,
    )
