"""Keep what only the merge base's policy objects to. Updating the branch removes those findings."""

from msgspec.structs import replace

from lockwarden.core.review.evaluation.combined_policies import merge_strictest
from lockwarden.core.review.model.provider_review import OutdatedFindings, ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Severity


def add_outdated_objections(current: ProviderReview, outdated: ProviderReview, base: str) -> ProviderReview:
    """`current` is the review under the policy that `base` has now."""
    # The messages cannot be compared, because each names a line of its own policy.
    reported = set(map(OutdatedFindings.identify, current.problems))
    reported_changes = {change.kind.code for change in current.changes}

    problems = []
    for problem in outdated.problems:
        is_settled = problem.code in reported_changes and problem.severity is not Severity.ERROR
        if OutdatedFindings.identify(problem) not in reported and not is_settled:
            problems.append(problem)
    kept_codes = {problem.code for problem in problems}
    changes = tuple(change for change in outdated.changes if change.kind.code in kept_codes)

    objections = (problem for problem in problems if problem.severity is not Severity.NOTE)
    confirmed = (row.hash for row in current.rows if row.verdict is Verdict.CONFIRMED)
    findings = OutdatedFindings(
        base,
        current.outdated.problems.union(map(OutdatedFindings.identify, objections)),
        current.outdated.hashes.union(confirmed),
    )
    merged = merge_strictest((current, replace(outdated, problems=tuple(problems), changes=changes)))
    return replace(merged, outdated=findings)
