"""Immutable progress events that an audit passes to its `report` callback.

`AuditPlanned` comes first and lists every provider so that the TUI can lay out its rows. Observers cannot influence the
audit.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from msgspec import Struct

from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.values.errors import Stage

if TYPE_CHECKING:
    from lockwarden.core.authentication.evidence.source_answers import Audit


class AuditPlanned(Struct, frozen=True, kw_only=True):
    """The audit is about to start on these provider versions, in this order."""

    releases: tuple[tuple[ProviderAddress, Version], ...]
    package_counts: tuple[int, ...] = ()
    """For each release, the number of packages that it is expected to need. An `h1` can take a few more."""


class LookupStarted(Struct, frozen=True, kw_only=True):
    """A source is being queried for release metadata."""

    address: ProviderAddress
    version: Version
    source: str


class DownloadsPlanned(Struct, frozen=True, kw_only=True):
    """Packages are about to be downloaded. `sizes` has those whose size is known."""

    address: ProviderAddress
    version: Version
    source: str
    sizes: tuple[tuple[Platform, int], ...]
    avoidable: int = 0
    """How many of these bytes `--trust-registry-hashes` would save."""
    overrides_trust: bool = False
    """Whether the user has asked for that saving, but a pin or a required signature needs the packages."""


class PackageProgress(Struct, frozen=True, kw_only=True):
    """Download progress for one package. `total` is None if the size is unknown."""

    address: ProviderAddress
    version: Version
    source: str
    platform: Platform
    received: int
    total: int | None


class PackageChecked(Struct, frozen=True, kw_only=True):
    """Hashing a package finished or failed. `outcome` is display text."""

    address: ProviderAddress
    version: Version
    source: str
    platform: Platform
    outcome: str


class RequestSent(Struct, frozen=True, kw_only=True):
    """A request was sent and is awaiting a response."""

    number: int
    """Identifies the request in later events of this run."""
    host: str
    """Normalised hostname, including a non-default port."""
    stage: Stage


class BytesArrived(Struct, frozen=True, kw_only=True):
    """Download progress for one request. `total` is None if the size is unknown."""

    number: int
    received: int
    total: int | None


class RequestEnded(Struct, frozen=True, kw_only=True):
    """A request completed, failed or was cancelled."""

    number: int


class RetryScheduled(Struct, frozen=True, kw_only=True):
    """A request failed with a transient error and will be retried after `delay` seconds."""

    url: str
    stage: Stage
    attempt: int
    delay: float
    reason: str
    host: str = ""
    """As in `RequestSent`."""


class ProviderPartlyAudited(Struct, frozen=True, kw_only=True):
    """The results so far for a release whose metadata has been read.

    The audit lacks packages, so it cannot show that anything passes. See `core/review/evaluation/final_errors.py`.
    """

    audit: Audit
    paths: frozenset[str] | None = None
    """As in `ProviderAudited`."""
    is_progress: bool = False
    """Whether the event only updates a display. Errors are looked for only once a run is slow or is cancelled."""


class ProviderAudited(Struct, frozen=True, kw_only=True):
    """The audit of one release is complete."""

    audit: Audit
    paths: frozenset[str] | None = None
    """The lock files that the audit applies to, or None for all. Policies can give files different sources."""
    is_cancelled: bool = False
    """Whether the run was cancelled first. The audit then marks its remaining checks as skipped."""


class EarlierAudited(Struct, frozen=True, kw_only=True):
    """Metadata and signatures of the previously locked versions were audited. Their packages were not."""

    audits: tuple[Audit, ...]


class ModuleProgress(Struct, frozen=True, kw_only=True):
    """Remote modules are being downloaded. `total` grows as nested calls are found."""

    done: int
    total: int


class AuditFinished(Struct, frozen=True, kw_only=True):
    """The final event."""


AuditEvent = (
    AuditPlanned
    | LookupStarted
    | DownloadsPlanned
    | PackageProgress
    | PackageChecked
    | RequestSent
    | BytesArrived
    | RequestEnded
    | RetryScheduled
    | ProviderPartlyAudited
    | ProviderAudited
    | EarlierAudited
    | ModuleProgress
    | AuditFinished
)
EventCallback = Callable[[AuditEvent], None]


def ignore_event(event: AuditEvent) -> None:
    """Discard the event."""
