"""Apply the treatments of `changes/scope.py` to the entries of a lock file."""

from functools import partial

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.changes.scope import Treatment, decide_scope
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.runs.default_branch_faults import is_fault_of_default_branch
from lockwarden.core.review.verdicts.manifests import is_manifest_hash
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.trust.policy.in_house import find_common_declarations, list_requirements
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count


def find_skipped_providers(
    lock_file: LockFile, context: ReviewContext, evaluator: BatchEvaluator, *, despite_new_rules: bool = False
) -> frozenset[ProviderAddress]:
    """Return the providers that need no audit.

    If the change edits the rules, only a caller that compares the old and the new rules may skip an entry.
    """
    if context.proposed is not None and not despite_new_rules:
        return frozenset()
    skipped = set()
    for entry in lock_file.entries:
        scope = decide_scope(entry, context.change, partial(_fails_offline, entry, context, evaluator))
        if scope.treatment is Treatment.SKIP:
            skipped.add(entry.address)
    return frozenset(skipped)


def _fails_offline(entry: LockedProvider, context: ReviewContext, evaluator: BatchEvaluator) -> bool:
    if _has_too_few_hashes(entry, context) or _has_lapsed_approval(entry, context):
        return True
    return evaluator.review(entry, None, platforms=frozenset(), context=context).has_failed


def _has_too_few_hashes(entry: LockedProvider, context: ReviewContext) -> bool:
    """Return whether the number of hashes is too low for the schemes and platforms that a policy requires."""
    declared = find_common_declarations((context.policy, *context.deciding_policies))
    is_in_house = any(pattern.matches(entry.address) for pattern in declared)
    requirements = list_requirements(context.policy, entry.address, is_in_house=is_in_house)
    if not requirements:
        return False
    schemes = [hash_.scheme for hash_ in entry.hash_set if hash_.usable and not is_manifest_hash(hash_)]
    return any(
        len(schemes) < len(requirement.platforms)
        or any(schemes.count(scheme) < max(1, len(requirement.platforms)) for scheme in requirement.schemes)
        for requirement in requirements
    )


def _has_lapsed_approval(entry: LockedProvider, context: ReviewContext) -> bool:
    if not context.approvals.records:
        return False
    return any(context.find_expired_approval(entry, hash_, frozenset()) for hash_ in entry.hash_set)


def explain_inherited_skip(provider: ProviderReview, review: Review, context: ReviewContext) -> Problem | None:
    """Return the warning that replaces an audited entry's result under `context`, or None if the result applies."""
    if _is_skipped_as_unreachable(provider, context):
        return _report_skip(provider)
    if is_fault_of_default_branch(provider, review, context):
        return _report_inherited_fault(provider)
    return None


def _is_skipped_as_unreachable(provider: ProviderReview, context: ReviewContext) -> bool:
    """Return whether an audited entry is skipped after all, because a source did not respond."""
    if decide_scope(provider.entry, context.change).treatment is not Treatment.VERIFY_IF_REACHABLE:
        return False
    # A rule that needs no source, such as a ban on the version, applies to a skipped entry too.
    if provider.audit is None or provider.has_failed:
        return False
    # Some private registries answer a request without a token with "not found".
    if provider.incomplete and any(problem.code is ProblemCode.NOT_AT_ORIGIN for problem in provider.problems):
        return True
    answers = provider.audit.source_answers
    outcomes = {answer.outcome for answer in answers}
    outcomes.update(package.outcome for answer in answers for package in answer.packages)
    return Outcome.NO_ANSWER in outcomes or Outcome.NOT_ASKED in outcomes


def skip_inherited_entries(review: Review) -> Review:
    """Replace the review of each entry that a merge or a push skips with a warning."""
    warnings = {}
    for provider in review.providers:
        if warning := explain_inherited_skip(provider, review, review.context):
            warnings[provider.address] = warning
    if not warnings:
        return review
    return replace(
        review,
        providers=tuple(provider for provider in review.providers if provider.address not in warnings),
        skipped_in_merge=tuple(provider.entry for provider in review.providers if provider.address in warnings),
        context=replace(review.context, problems=(*review.context.problems, *warnings.values())),
    )


def _report_inherited_fault(provider: ProviderReview) -> Problem:
    causes = [problem.message for problem in provider.problems if problem.severity is Severity.ERROR]
    if rejected := sum(row.is_blocking for row in provider.rows):
        hashes = format_count(rejected, "locked hash", "locked hashes")
        causes.append(f"no trusted source confirms {hashes}, but `init` will accept a matching package")
    cause = next(iter(causes), "its hashes could not be verified")
    return Problem(
        code=ProblemCode.MERGED_ENTRY_SKIPPED,
        severity=Severity.WARNING,
        message=f"{provider.address} {provider.entry.version}, from the default branch, fails the check: {cause}",
        details=(cause,),
        hint="run `lockwarden check` in this root for the details. Repair the entry on the default branch",
        subject=str(provider.address),
    )


def _report_skip(provider: ProviderReview) -> Problem:
    causes = tuple(problem.message for problem in provider.problems if problem.cause is not None)[:1]
    message = f"the hashes of {provider.address} {provider.entry.version}, from another commit, were not verified"
    return Problem(
        code=ProblemCode.MERGED_ENTRY_SKIPPED,
        severity=Severity.WARNING,
        message=": ".join((message, *causes)),
        details=causes,
        subject=str(provider.address),
    )
