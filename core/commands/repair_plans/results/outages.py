"""Tell an outage from a lasting problem, so that a scheduled job knows whether to keep its previous result."""

from collections.abc import Sequence
from typing import Final

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.commands.repair_plans.jobs import FixJob
from lockwarden.core.commands.repair_plans.model import EntryFix
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.causes import is_outage

_UNRELATED_TO_OUTAGES: Final = frozenset({ProblemCode.CHANGE_NEAR_NAME, ProblemCode.MIRROR_NOT_QUERIED})


def has_outage(jobs: Sequence[FixJob], exit_code: ExitCode) -> bool:
    """Return whether a source that did not respond, or refused access, may have changed the result."""
    failures = (unread.failure for job in jobs for unread in job.target.requirements.unread_calls)
    if any(failure.is_outage for failure in failures if failure is not None):
        return True

    # A clean run did not need its failed requests. An unavailable old release may give only a warning.
    has_warnings = any(_may_warn_about_outage(fix) for job in jobs for fix in job.fixes)
    if exit_code is ExitCode.OK and not has_warnings:
        return False

    for releases in {job.releases for job in jobs}:
        if any(is_outage(error.code, error.status) for error in releases.list_version_errors()):
            return True
        if any(map(_audit_has_outage, releases.audits.values())):
            return True
    return False


def _may_warn_about_outage(fix: EntryFix) -> bool:
    return bool(fix.warnings) or any(problem.code not in _UNRELATED_TO_OUTAGES for problem in fix.problems)


def _audit_has_outage(audit: Audit) -> bool:
    causes = []
    for result in audit.source_answers:
        causes.append(result.cause)
        causes.extend(package.cause for package in result.packages)
        causes.extend(problem.cause for problem in result.problems)
    is_date_unavailable = audit.registry_date is not None and audit.registry_date.is_outage
    return is_date_unavailable or any(is_outage(cause.code, cause.status) for cause in causes if cause is not None)
