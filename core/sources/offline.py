"""A placeholder for a source that is skipped, for example with `--offline`."""

from collections.abc import Sequence
from typing import Final

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceRef
from lockwarden.core.sources.interface import OpenRelease
from lockwarden.core.sources.missing_release import AbsentRelease
from lockwarden.core.values import Action, Hint, Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import NoAnswerError, Stage

_OFFLINE_REASON: Final = "network access is disabled by `--offline`"
QUERY_ONLINE_HINT: Final = Hint("run again without `--offline`", Action.QUERY_ONLINE)


class OfflineSource:
    """Replaces a registry or mirror that is not queried. Hashes that depend on it remain unchecked."""

    def __init__(self, ref: SourceRef, *, reason: str = _OFFLINE_REASON, hint: str = QUERY_ONLINE_HINT) -> None:
        self.ref = ref
        self._reason = reason
        self._hint = hint

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:  # noqa: ARG002 - required by VersionedSource
        raise NoAnswerError(self._reason, stage=Stage.VERSIONS, code=ProblemCode.OFFLINE, hint=self._hint)

    async def open(
        self,
        address: ProviderAddress,  # noqa: ARG002 - required by Source
        version: Version,  # noqa: ARG002 - required by Source
        *,
        platforms: Sequence[Platform],  # noqa: ARG002 - required by Source
        report: EventCallback,  # noqa: ARG002 - required by Source
    ) -> OpenRelease:
        return AbsentRelease(
            self.ref, Outcome.NOT_ASKED, self._reason, hint=self._hint, cause=Cause(code=ProblemCode.OFFLINE)
        )
