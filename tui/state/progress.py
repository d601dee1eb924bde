"""Reduce audit events to an immutable progress value."""

from collections.abc import Callable, Hashable, Iterable, Mapping
from enum import StrEnum
from types import MappingProxyType
from typing import Any, assert_never

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.events import (
    AuditEvent,
    AuditFinished,
    AuditPlanned,
    BytesArrived,
    DownloadsPlanned,
    EarlierAudited,
    LookupStarted,
    ModuleProgress,
    PackageChecked,
    PackageProgress,
    ProviderAudited,
    ProviderPartlyAudited,
    RequestEnded,
    RequestSent,
    RetryScheduled,
)
from lockwarden.core.authentication.evidence.source_answers import Audit, format_source
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.text.amounts import format_count, format_size


class Phase(StrEnum):
    """The overall state of an audit."""

    IDLE = "idle"
    RUNNING = "running"
    FINISHED = "finished"
    CANCELLED = "cancelled"
    FAILED = "failed"


class ProviderProgress(Struct, frozen=True, kw_only=True):
    activity: str = "waiting"
    received: int = 0
    total: int | None = None
    packages: int = 0
    """The number of packages processed, including failures."""
    done: bool = False
    is_cancelled: bool = False
    """Whether the audit ended first, so that the release has only a partial result."""
    partial_audits: tuple[ProviderPartlyAudited, ...] = ()
    """The latest result for each group of lock files. The groups have different sources."""

    def find_partial_audit(self, path: str) -> Audit | None:
        return next((event.audit for event in self.partial_audits if event.paths is None or path in event.paths), None)

    @property
    def summary(self) -> str:
        """The current activity with its percentage or byte count."""
        if self.total:
            return f"{self.activity} {min(100, self.received * 100 // self.total)}%"
        if self.received:
            return f"{self.activity} {format_size(self.received)}"
        return self.activity


WAITING = ProviderProgress()
_States = Mapping[Any, ProviderProgress]
"""Keyed by provider address, or by client settings and release for a whole run."""
_NONE: _States = MappingProxyType({})
ReleaseEvent = LookupStarted | PackageProgress | PackageChecked | ProviderPartlyAudited | ProviderAudited


class Progress(Struct, frozen=True, kw_only=True):
    """The progress of a whole audit."""

    phase: Phase = Phase.IDLE
    states: _States = msgspec.field(default_factory=lambda: _NONE)
    total: int = 0
    retries: int = 0
    """The number of retries scheduled after temporary failures."""

    @property
    def running(self) -> bool:
        return self.phase is Phase.RUNNING

    @property
    def done(self) -> int:
        """The number of providers whose audit has finished."""
        return sum(state.done for state in self.states.values())

    @property
    def has_cancelled_release(self) -> bool:
        return any(state.is_cancelled for state in self.states.values())

    def get_provider(self, address: ProviderAddress) -> ProviderProgress:
        return self.states.get(address, WAITING)

    @property
    def summary(self) -> str:
        """The release and retry counts, for the header."""
        releases = f"{self.done:,} of {format_count(self.total, 'release')} done"
        return f"{releases}, {format_count(self.retries, 'retry', 'retries')}" if self.retries else releases


def get_event_release(event: ReleaseEvent) -> tuple[ProviderAddress, Version]:
    subject = event.audit if isinstance(event, ProviderPartlyAudited | ProviderAudited) else event
    return subject.address, subject.version


def advance_provider(before: ProviderProgress, event: ReleaseEvent) -> ProviderProgress:
    match event:
        case LookupStarted():
            return replace(before, activity=f"querying {format_source(event.source, event.address)}")
        case PackageProgress():
            return replace(before, activity=f"{event.platform}", received=event.received, total=event.total)
        case PackageChecked():
            activity = f"{format_count(before.packages + 1, 'package')} inspected"
            return replace(before, activity=activity, packages=before.packages + 1, received=0, total=None)
        case ProviderPartlyAudited():
            after = replace(before, partial_audits=(*_list_other_groups(before, event), event))
            if before.packages or before.received:
                return after
            return replace(after, activity="waiting to download its packages")
        case ProviderAudited():
            return ProviderProgress(
                activity="",
                packages=before.packages,
                done=True,
                # Each group of lock files reports its own result for the release.
                is_cancelled=before.is_cancelled or event.is_cancelled,
                partial_audits=_list_other_groups(before, event),
            )
        case _:
            assert_never(event)


def _list_other_groups(
    progress: ProviderProgress, event: ProviderAudited | ProviderPartlyAudited
) -> tuple[ProviderPartlyAudited, ...]:
    return tuple(other for other in progress.partial_audits if other.paths != event.paths)


def fold_events(progress: Progress, events: Iterable[AuditEvent], key: Callable[[ReleaseEvent], Hashable]) -> Progress:
    """Apply events in order, tracking each release under `key(event)`.

    The app sets the phase itself, because one run may include an audit for each client.
    """
    states = dict(progress.states)
    retries = progress.retries
    for event in events:
        match event:
            case LookupStarted() | PackageProgress() | PackageChecked() | ProviderPartlyAudited() | ProviderAudited():
                states[key(event)] = advance_provider(states.get(key(event), WAITING), event)
            case RetryScheduled():
                retries += 1
            case AuditPlanned() | EarlierAudited() | ModuleProgress() | AuditFinished():
                pass
            case DownloadsPlanned() | RequestSent() | BytesArrived() | RequestEnded():
                pass  # Shown by the activity line.
            case _:
                assert_never(event)
    return replace(progress, states=MappingProxyType(states), retries=retries)
