"""The placeholder for a release that is missing or could not be queried."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

from lockwarden.core.authentication.evidence.left_out_origin import LeftOutOrigin
from lockwarden.core.authentication.evidence.source_answers import (
    ListedVersions,
    Outcome,
    PackageFacts,
    SourceRef,
    SourceResult,
    Unlisted,
)
from lockwarden.core.values import Hash, Platform, ProviderAddress, Severity, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import NotThereError, SourceError, Stage
from lockwarden.core.values.problem import Problem

_NO_CLAIMS: Final[Mapping[Platform, frozenset[Hash]]] = MappingProxyType({})


def describe_source_error(error: SourceError, source_name: str) -> str:
    """Describe a failed request, naming the source unless the error already does."""
    if error.stage is Stage.FOLDER:
        return f"cannot search {source_name}: {error.message}"
    target = "" if error.host == source_name else f" for {source_name}"
    return f"{error.stage.label} request failed{target}: {error.message}"


class AbsentRelease:
    """An OpenRelease with a fixed result and no packages to check."""

    def __init__(
        self,
        source: SourceRef,
        outcome: Outcome,
        detail: str,
        problems: tuple[Problem, ...] = (),
        *,
        hint: str = "",
        cause: Cause | None = None,
        ended_at: Stage | None = None,
        unlisted: Unlisted | None = None,
        packages: tuple[PackageFacts, ...] = (),
        versions: ListedVersions | None = None,
    ) -> None:
        self._result = SourceResult(
            source=source,
            outcome=outcome,
            detail=detail,
            hint=hint,
            cause=cause,
            problems=problems,
            ended_at=ended_at,
            unlisted=unlisted,
            packages=packages,
            versions=versions,
        )

    @classmethod
    def from_error(
        cls,
        source: SourceRef,
        error: SourceError,
        problems: tuple[Problem, ...] = (),
        *,
        address: ProviderAddress,
        version: Version,
        unlisted: Unlisted | None = None,
        packages: tuple[PackageFacts, ...] = (),
        versions: ListedVersions | None = None,
    ) -> AbsentRelease:
        """Convert a source error to a result. Every error except "not found" adds a problem.

        `packages` has any results that were obtained despite the error.
        """
        if isinstance(error, NotThereError):
            return cls(
                source,
                Outcome.NOT_THERE,
                error.message,
                problems,
                hint=error.hint,
                ended_at=error.stage,
                unlisted=unlisted,
            )
        host = address.hostname.ascii if source.is_origin else ""
        cause = Cause.from_error(error, source=source.id, subject=f"{address} {version}", default_host=host)
        problem = Problem(
            code=cause.code,
            severity=Severity.WARNING,
            message=describe_source_error(error, host or source.id),
            hint=error.hint,
            source=source.id,
            cause=cause,
        )
        return cls(
            source,
            Outcome.NO_ANSWER,
            error.message,
            (*problems, problem),
            cause=cause,
            hint=error.hint,
            ended_at=error.stage,
            packages=packages,
            versions=versions,
        )

    @property
    def platforms(self) -> frozenset[Platform] | None:
        return None

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        return _NO_CLAIMS

    async def check(self, platform: Platform) -> None:
        """Do nothing, because there are no packages."""

    def build_result(self) -> SourceResult:
        return self._result


class LeftOutRelease(AbsentRelease):
    """The release of an implied origin registry that was not queried."""

    def __init__(self, source: SourceRef, reason: LeftOutOrigin) -> None:
        super().__init__(source, Outcome.NOT_ASKED, reason.label)
        self.reason = reason
