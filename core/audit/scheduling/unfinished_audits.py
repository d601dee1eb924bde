"""Mark what an audit has not reached, so that a timeout or a cancellation never looks like a finished check."""

from collections.abc import Iterable, Sequence
from typing import Final, Self

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceRef, SourceResult
from lockwarden.core.system.budget import AuditLimits
from lockwarden.core.values import Action, Hint, Platform, ProblemCode, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_seconds


class Interruption(Struct, frozen=True, kw_only=True):
    """Why an audit ended early."""

    code: ProblemCode
    detail: str
    hint: str

    @classmethod
    def for_timeout(cls, limits: AuditLimits) -> Self:
        return cls(
            code=ProblemCode.AUDIT_OUT_OF_TIME,
            detail=f"not checked because the audit timed out after {_describe_time_limit(limits)}",
            hint=Hint(_suggest_more_time(limits), Action.RAISE_TIMEOUT),
        )

    def skip_source(self, source: SourceRef) -> SourceResult:
        cause = Cause(code=self.code)
        return SourceResult(source=source, outcome=Outcome.NOT_ASKED, detail=self.detail, hint=self.hint, cause=cause)

    def skip_packages(self, result: SourceResult, requested: Iterable[Platform]) -> SourceResult:
        """Add a skipped package for each requested platform that has no result."""
        missing = set(requested) - {package.platform for package in result.packages}
        cause = Cause(code=self.code)
        skipped = (
            PackageFacts(platform=platform, outcome=Outcome.NOT_ASKED, detail=self.detail, hint=self.hint, cause=cause)
            for platform in sorted(missing, key=by_popularity)
        )
        return replace(result, packages=(*result.packages, *skipped))


CANCELLATION: Final = Interruption(
    code=ProblemCode.INCOMPLETE,
    detail="not checked because the audit was cancelled",
    hint=Hint("run the audit again", Action.RUN_AGAIN),
)


def report_timeout(release: str, limits: AuditLimits, unresponsive_sources: Sequence[str]) -> Problem:
    unresponsive = f" (no response from {', '.join(unresponsive_sources)})" if unresponsive_sources else ""
    time_limit = _describe_time_limit(limits)
    return Problem(
        code=ProblemCode.AUDIT_OUT_OF_TIME,
        severity=Severity.WARNING,
        message=f"the audit of {release} timed out after {time_limit} and is incomplete{unresponsive}",
        hint=Hint(
            f"{_suggest_more_time(limits)}, or find out why the registry or mirror is slow",
            Action.RAISE_TIMEOUT_OR_INVESTIGATE,
        ),
    )


def _describe_time_limit(limits: AuditLimits) -> str:
    if limits.package_seconds:
        return f"{format_seconds(limits.package_seconds)} per package"
    return format_seconds(limits.seconds)


def _suggest_more_time(limits: AuditLimits) -> str:
    if limits.package_seconds:
        return "set `--timeout` to the time that all of the release's packages need together"
    return "increase `--timeout`"
