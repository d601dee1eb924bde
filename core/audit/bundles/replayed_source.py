"""Limit a replayed source to the releases that its bundle was recorded for.

A bundle also holds each provider's version list. A release that was published later is missing from that list. It would
look withdrawn, or like an in-house build that a mirror may confirm by itself.
"""

from collections.abc import Sequence

from lockwarden.core.audit.bundles.replay import ReplayedPlan
from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.sources.interface import OpenRelease, Source
from lockwarden.core.sources.missing_release import AbsentRelease
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem


class ReplayedSource:
    def __init__(self, source: Source, plan: ReplayedPlan) -> None:
        self.ref = source.ref
        self._source = source
        self._plan = plan

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
    ) -> OpenRelease:
        if self._plan.has_release(address, version):
            return await self._source.open(address, version, platforms=platforms, report=report)

        cause = Cause(code=ProblemCode.NOT_IN_EVIDENCE, subject=f"{address} {version}")
        problem = Problem(
            code=cause.code,
            severity=Severity.WARNING,
            message="the release is not in the evidence bundle",
            hint="on a machine with network access, run `lockwarden bundle` with the same lock files and options",
            source=self.ref.id,
            cause=cause,
        )
        return AbsentRelease(self.ref, Outcome.NO_ANSWER, problem.message, (problem,), hint=problem.hint, cause=cause)
