"""With `--branch`, a committed mirror confirms only with the packages that the target has.

A job only warns if a pull request edits the mirror, because its reviewer sees that edit. Here, the user has not.
"""

import os
from collections.abc import Iterator

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ComputedLocally, Observation
from lockwarden.core.commands.check.late_findings import add_late_findings, remove_late_findings
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.system.on_demand import is_from_branch
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def report_branch_packages(result: RunResult) -> RunResult:
    """Make each lock file incomplete that has a hash which only the branch's own package confirms."""
    return replace(result, files=tuple(map(_mark, result.files)))


def _mark(file: FileResult) -> FileResult:
    review = file.review
    if review is None:
        return file
    problems = [_report(provider, package) for provider in review.providers if (package := _find_package(provider))]
    if not problems:
        return file
    # These replace the warning that the mirror was edited.
    review = replace(review, context=remove_late_findings(review.context))
    return replace(file, review=add_late_findings(review, *problems))


def _find_package(provider: ProviderReview) -> str:
    return next(_iter_sole_witnesses(provider), "")


def _iter_sole_witnesses(provider: ProviderReview) -> Iterator[str]:
    """Yield the branch's packages on which a confirmed hash depends."""
    supported = {row.hash for row in provider.rows if row.approval or any(map(_is_independent, row.observations))}
    for row in provider.rows:
        if not row.locked or row.verdict is not Verdict.CONFIRMED or row.hash in supported:
            continue
        packages = [item for item in row.observations if isinstance(item, ComputedLocally) and item.vouches]
        # It does not matter who has supplied an archive whose checksum the publisher has signed.
        if not any(package.package_zh in supported for package in packages):
            yield from (package.location for package in packages)


def _is_independent(observation: Observation) -> bool:
    if isinstance(observation, ComputedLocally):
        return observation.vouches and not is_from_branch(observation.location)
    return observation.vouches


def _report(provider: ProviderReview, package: str) -> Problem:
    return Problem(
        code=ProblemCode.SOURCE_ADDED,
        severity=Severity.WARNING,
        message=f"only a package that this branch brings confirms a hash of {provider.address} "
        f"{provider.entry.version}: {os.path.relpath(package)}",
        hint="review that package in a checkout of the branch, because its author could supply any package",
        subject=str(provider.address),
    )
