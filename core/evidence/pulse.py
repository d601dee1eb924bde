"""Track and format audit progress for the TUI and stderr. The caller supplies the clock."""

from collections import deque
from collections.abc import Iterator
from operator import itemgetter
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.evidence.events import (
    AuditEvent,
    AuditPlanned,
    BytesArrived,
    DownloadsPlanned,
    ModuleProgress,
    PackageChecked,
    PackageProgress,
    ProviderAudited,
    RequestEnded,
    RequestSent,
    RetryScheduled,
)
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.values.amounts import format_size
from lockwarden.core.values.errors import Stage

STALL_SECONDS: Final = 1.0
"""Time without data after which a host is reported as stalled."""
_RATE_WINDOW_SECONDS: Final = 5.0
_LOG_INTERVAL_SECONDS: Final = 30.0
_LARGE_DOWNLOAD_BYTES: Final = 1000**3


class StalledRequest(Struct, frozen=True, kw_only=True):
    """A request whose response has not started or has stopped arriving."""

    host: str
    stage: Stage
    seconds: float


class ScheduledRetry(Struct, frozen=True, kw_only=True):
    """A request that will be sent again."""

    host: str
    seconds: float
    """Time until the retry."""
    attempt: int
    reason: str


class ProgressSnapshot(Struct, frozen=True, kw_only=True):
    """Audit progress: elapsed time, bytes downloaded, stalled hosts and pending retries."""

    elapsed: float
    done: int = 0
    total: int = 0
    """Number of releases to audit."""
    received: int = 0
    """Package bytes downloaded."""
    size: int | None = None
    """Total size of the downloads started or planned so far, or None if any size is unknown."""
    rate: float = 0.0
    """Recent bytes per second."""
    silent: tuple[StalledRequest, ...] = ()
    """One stalled request per host, longest first."""
    retries: tuple[ScheduledRetry, ...] = ()
    """Pending retries, soonest first."""
    modules: ModuleProgress | None = None
    """None unless modules are being downloaded."""
    is_size_final: bool = True
    """False if more downloads are expected than `size` includes."""

    @property
    def left(self) -> float | None:
        """Estimated seconds until the downloads finish, or None if unknown."""
        if self.size is None or not self.is_size_final:
            return None
        if self.rate <= 0 or self.size <= self.received:
            return None
        return (self.size - self.received) / self.rate


class _Request(Struct):
    host: str
    stage: Stage
    last_activity: float
    received: int = 0
    total: int | None = None
    is_package: bool = False


class ProgressTracker(Struct):
    """Accumulates timestamped audit events into progress snapshots."""

    begun: float
    """Start time, on the same clock as the event timestamps."""
    _done: int = 0
    _planned: int = 0
    _requests: dict[int, _Request] = msgspec.field(default_factory=dict)
    _completed_bytes: int = 0
    _samples: deque[tuple[float, int]] = msgspec.field(default_factory=deque)
    _retries: dict[str, tuple[float, RetryScheduled]] = msgspec.field(default_factory=dict)
    _modules: ModuleProgress | None = None
    _queued: dict[tuple[ProviderAddress, Version, str, Platform], int] = msgspec.field(default_factory=dict)
    """The sizes of the planned downloads that have not started."""
    expected_releases: int = 0
    """The number of releases in the run, if it plans them in several steps."""
    _unannounced: dict[tuple[ProviderAddress, Version], int] = msgspec.field(default_factory=dict)
    """For each unfinished release, the number of packages that it is expected to need and has not asked for."""
    _announced: set[tuple[ProviderAddress, Version, Platform]] = msgspec.field(default_factory=set)
    _estimated_size: int = 0
    _is_open_ended: bool = False
    """Whether a release has needed more packages than expected, so that any estimate could jump."""

    def record_event(self, event: AuditEvent, now: float) -> None:
        match event:
            case AuditPlanned():
                self._planned += len(event.releases)
                self._unannounced.update(zip(event.releases, event.package_counts, strict=False))
            case ProviderAudited():
                self._done += 1
                self._unannounced.pop((event.audit.address, event.audit.version), None)
            case DownloadsPlanned():
                for platform, size in event.sizes:
                    self._queued[event.address, event.version, event.source, platform] = size
                    self._announce(event.address, event.version, platform)
            case PackageProgress() | PackageChecked():
                self._queued.pop((event.address, event.version, event.source, event.platform), None)
                self._announce(event.address, event.version, event.platform)
            case ModuleProgress():
                self._modules = event if event.done < event.total else None
            case RequestSent():
                self._requests[event.number] = _Request(event.host, event.stage, now)
            case BytesArrived() if (request := self._requests.get(event.number)) is not None:
                self._sample(event.received - request.received, now)
                request.received, request.total = event.received, event.total
                request.last_activity, request.is_package = now, True
            case RequestEnded() if (request := self._requests.pop(event.number, None)) is not None:
                self._completed_bytes += request.received
            case RetryScheduled():
                self._retries[event.url] = (now + event.delay, event)
            case _:
                pass

    def _announce(self, address: ProviderAddress, version: Version, platform: Platform) -> None:
        release = (address, version)
        if (*release, platform) in self._announced or release not in self._unannounced:
            return
        self._announced.add((*release, platform))
        self._unannounced[release] -= 1

    def _is_size_final(self, size: int) -> bool:
        """Packages are found one by one. An estimate for the first few would jump when the next one starts."""
        is_announced = self._planned >= self.expected_releases and all(
            count <= 0 for count in self._unannounced.values()
        )
        # A hash that matches no package makes the audit try them all. Stop estimating instead of correcting upwards.
        if self._estimated_size and size > self._estimated_size:
            self._is_open_ended = True
        if not is_announced or self._is_open_ended:
            return False
        self._estimated_size = size
        return True

    def _sample(self, size: int, now: float) -> None:
        self._samples.append((now, size))
        while self._samples and self._samples[0][0] < now - _RATE_WINDOW_SECONDS:
            self._samples.popleft()

    def take_snapshot(self, now: float) -> ProgressSnapshot:
        packages = [request for request in self._requests.values() if request.is_package]
        unknown = any(package.total is None for package in packages)
        received = self._completed_bytes + sum(package.received for package in packages)
        total_size = self._completed_bytes + sum(package.total or 0 for package in packages)
        total_size += sum(self._queued.values())
        window = min(_RATE_WINDOW_SECONDS, now - self.begun)
        recent_bytes = sum(size for at, size in self._samples if at > now - _RATE_WINDOW_SECONDS)
        due = sorted(((at, retry) for at, retry in self._retries.values() if at > now), key=itemgetter(0))
        return ProgressSnapshot(
            elapsed=max(0.0, now - self.begun),
            done=self._done,
            total=self._planned,
            modules=self._modules,
            received=received,
            size=None if unknown else total_size,
            is_size_final=self._is_size_final(total_size),
            rate=recent_bytes / window if window > 0 else 0.0,
            silent=tuple(self._find_stalled(now)),
            retries=tuple(
                ScheduledRetry(
                    host=retry.host or "a server", seconds=at - now, attempt=retry.attempt, reason=retry.reason
                )
                for at, retry in due
            ),
        )

    def _find_stalled(self, now: float) -> Iterator[StalledRequest]:
        reported: set[str] = set()
        for request in sorted(self._requests.values(), key=lambda request: request.last_activity):
            seconds = now - request.last_activity
            if seconds >= STALL_SECONDS and request.host not in reported:
                reported.add(request.host)
                yield StalledRequest(host=request.host, stage=request.stage, seconds=seconds)

    # Aliases for backward compatibility.
    hear = record_event
    moment = take_snapshot


class DownloadAdvisor(Struct):
    """Notices when a run is about to download much that `--trust-registry-hashes` would avoid."""

    _total: int = 0
    _avoidable: int = 0
    _has_advised: bool = False

    def find_savings(self, event: AuditEvent) -> int:
        """Return the avoidable bytes once per run, when the downloads exceed the threshold. Otherwise return 0."""
        if not isinstance(event, DownloadsPlanned) or self._has_advised:
            return 0
        self._total += sum(size for _, size in event.sizes)
        self._avoidable += event.avoidable
        self._has_advised = self._total > _LARGE_DOWNLOAD_BYTES and self._avoidable > 0
        return self._avoidable if self._has_advised else 0


def describe_progress(pulse: ProgressSnapshot) -> Iterator[str]:
    """Yield progress messages, most urgent first. Yields nothing during the first second."""
    if pulse.elapsed < STALL_SECONDS:
        return
    yield format_duration(pulse.elapsed)
    if pulse.modules is not None:
        yield f"downloading modules ({pulse.modules.done} of {pulse.modules.total})"
    yield from map(describe_stall, pulse.silent)
    yield from map(describe_retry, pulse.retries)
    if pulse.received or pulse.size:
        yield describe_download(pulse)


def describe_stall(silent: StalledRequest) -> str:
    return f"waiting for {silent.host} ({silent.stage.label}, {format_duration(silent.seconds)})"


def describe_retry(retry: ScheduledRetry) -> str:
    return f"retrying {retry.host} in {format_duration(retry.seconds)} (attempt {retry.attempt}): {retry.reason}"


def describe_download(pulse: ProgressSnapshot) -> str:
    """Format the downloaded size, rate and remaining time."""
    if pulse.size is None or pulse.size <= pulse.received:
        text = format_size(pulse.received)
    else:
        text = f"{format_size(pulse.received)} of {format_size(pulse.size)}"
    if pulse.rate >= 1:
        text += f", {format_size(int(pulse.rate))}/s"
    return text if pulse.left is None else f"{text}, {format_duration(pulse.left)} left"


def format_duration(seconds: float) -> str:
    """Format whole seconds as `4 s`, `1:05` or `2:00:00`."""
    whole = int(seconds)
    if whole < 60:
        return f"{whole} s"
    minutes, rest = divmod(whole, 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{rest:02}" if hours else f"{minutes}:{rest:02}"


def is_due(begun: float, told: float | None, now: float) -> bool:
    """Return whether the next progress line is due. `told` is the time of the previous one."""
    return now - (begun if told is None else told) >= _LOG_INTERVAL_SECONDS


# Aliases for backward compatibility.
PATIENCE = STALL_SECONDS
Silent = StalledRequest
Pulse = ProgressSnapshot
Watch = ProgressTracker
pulse_in_words = describe_progress
silent_words = describe_stall
retry_words = describe_retry
arriving_words = describe_download
duration = format_duration
