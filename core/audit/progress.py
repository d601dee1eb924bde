"""Track and format audit progress for the TUI and stderr. The caller supplies the clock."""

from collections import Counter, deque
from collections.abc import Iterator
from operator import itemgetter
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.authentication.evidence.events import (
    AuditEvent,
    AuditPlanned,
    BytesArrived,
    DownloadsPlanned,
    LookupStarted,
    ModuleProgress,
    PackageChecked,
    PackageProgress,
    ProviderAudited,
    RequestEnded,
    RequestSent,
    RetryScheduled,
)
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.text.amounts import format_count, format_size

STALL_SECONDS: Final = 1.0
"""Time without data after which a host is reported as stalled."""
_MIN_ACTIVITY_BYTES: Final = 1000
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
    queried: int = 0
    """Number of releases whose metadata has been requested."""
    packages_done: int = 0
    packages_total: int = 0
    """An estimate, because an `h1` does not say which packages it takes to explain it."""
    unknown_size: int | None = 0
    """The estimated size of the expected downloads that `size` does not include, or None if there is no estimate."""

    @property
    def left(self) -> float | None:
        """Estimated seconds until the downloads finish, or None if unknown."""
        if self.size is None or self.unknown_size is None:
            return None
        remaining = self.size + self.unknown_size - self.received
        if self.rate <= 0 or remaining <= 0:
            return None
        return remaining / self.rate


class _ReleasePackages(Struct):
    """The platforms of one release. A mirror's copy of a package does not count again."""

    expected: int
    started: set[Platform] = msgspec.field(default_factory=set)
    done: set[Platform] = msgspec.field(default_factory=set)

    @property
    def not_started(self) -> int:
        return max(self.expected - len(self.started), 0)


class _Request(Struct):
    host: str
    stage: Stage
    last_activity: float
    received: int = 0
    total: int | None = None
    is_package: bool = False
    received_at_activity: int = 0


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
    _running: Counter[tuple[ProviderAddress, Version]] = msgspec.field(default_factory=Counter)
    """The audits that have no result yet. Lock files with different sources audit a release separately."""
    _queried: set[tuple[ProviderAddress, Version]] = msgspec.field(default_factory=set)
    _unfinished: dict[tuple[ProviderAddress, Version], _ReleasePackages] = msgspec.field(default_factory=dict)
    _finished_packages: int = 0
    """The packages of the releases that have finished."""
    _completed_downloads: int = 0
    _first_download_at: float | None = None

    def record_event(self, event: AuditEvent, now: float) -> None:
        match event:
            case AuditPlanned():
                self._planned += len(event.releases)
                self._running.update(event.releases)
                for release, count in zip(event.releases, event.package_counts, strict=False):
                    self._unfinished[release] = _ReleasePackages(expected=count)
            case LookupStarted():
                self._queried.add((event.address, event.version))
            case ProviderAudited():
                self._finish((event.audit.address, event.audit.version))
            case DownloadsPlanned():
                for platform, size in event.sizes:
                    self._queued[event.address, event.version, event.source, platform] = size
                    self._record_package(event.address, event.version, platform, is_done=False)
            case PackageProgress() | PackageChecked():
                self._queued.pop((event.address, event.version, event.source, event.platform), None)
                is_done = isinstance(event, PackageChecked)
                self._record_package(event.address, event.version, event.platform, is_done=is_done)
            case ModuleProgress():
                self._modules = event if event.done < event.total else None
            case RequestSent():
                self._requests[event.number] = _Request(event.host, event.stage, now)
                if event.stage is Stage.PACKAGE and self._first_download_at is None:
                    self._first_download_at = now
            case BytesArrived() if (request := self._requests.get(event.number)) is not None:
                self._sample(event.received - request.received, now)
                request.received, request.total = event.received, event.total
                request.is_package = True
                # A scanner sends a few bytes to keep the connection open. We are still waiting for that host.
                if event.received - request.received_at_activity >= _MIN_ACTIVITY_BYTES:
                    request.last_activity, request.received_at_activity = now, event.received
            case RequestEnded() if (request := self._requests.pop(event.number, None)) is not None:
                self._completed_bytes += request.received
                self._completed_downloads += request.is_package
            case RetryScheduled():
                self._retries[event.url] = (now + event.delay, event)
            case _:
                pass

    def _finish(self, release: tuple[ProviderAddress, Version]) -> None:
        if not self._running[release]:
            return  # A broken release is reported again once its alternatives are known.
        self._running[release] -= 1
        self._done += 1
        if packages := self._unfinished.pop(release, None):
            self._finished_packages += len(packages.done)

    def _record_package(self, address: ProviderAddress, version: Version, platform: Platform, *, is_done: bool) -> None:
        packages = self._unfinished.get((address, version))
        if packages is None:
            return
        packages.started.add(platform)
        if is_done:
            packages.done.add(platform)

    def _estimate_unknown_size(self, known_size: int, known_downloads: int) -> int | None:
        """Assume that the packages that have not started are of average size."""
        releases = self._unfinished.values()
        not_started = sum(release.not_started for release in releases)
        if not_started and known_downloads:
            return not_started * known_size // known_downloads
        # A hash that matches no package makes the audit try them all, one by one. Each would seem to be the last.
        is_open_ended = any(len(release.started) > release.expected for release in releases)
        if not_started or is_open_ended:
            return None
        return 0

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
        downloads = self._completed_downloads + len(packages) + len(self._queued)
        unfinished = self._unfinished.values()
        # The time before the first download says nothing about the link's speed.
        window = min(_RATE_WINDOW_SECONDS, now - (self._first_download_at or self.begun))
        recent_bytes = sum(size for at, size in self._samples if at > now - _RATE_WINDOW_SECONDS)
        due = sorted(((at, retry) for at, retry in self._retries.values() if at > now), key=itemgetter(0))
        return ProgressSnapshot(
            elapsed=max(0.0, now - self.begun),
            done=self._done,
            total=self._planned,
            modules=self._modules,
            received=received,
            size=None if unknown else total_size,
            unknown_size=self._estimate_unknown_size(total_size, downloads),
            queried=len(self._queried),
            packages_done=self._finished_packages + sum(len(release.done) for release in unfinished),
            packages_total=self._finished_packages
            + sum(len(release.started) + release.not_started for release in unfinished),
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


class DownloadAdvisor(Struct):
    """Notices when a run is about to download more than its user may expect. Each method answers once per run."""

    _total: int = 0
    _avoidable: int = 0
    _has_named_total: bool = False
    _has_named_savings: bool = False
    _overridden: ProviderAddress | None = None
    _has_named_override: bool = False

    def record_event(self, event: AuditEvent) -> None:
        if not isinstance(event, DownloadsPlanned):
            return
        self._total += sum(size for _, size in event.sizes)
        self._avoidable += event.avoidable
        if event.overrides_trust:
            self._overridden = event.address

    def take_total(self) -> int:
        """Return the planned bytes when they become large. Otherwise return 0."""
        if self._has_named_total or self._total <= _LARGE_DOWNLOAD_BYTES:
            return 0
        self._has_named_total = True
        return self._total

    def take_savings(self) -> int:
        """Return the bytes that `--trust-registry-hashes` would avoid, if the total is large. Otherwise return 0."""
        if self._has_named_savings or self._total <= _LARGE_DOWNLOAD_BYTES or not self._avoidable:
            return 0
        self._has_named_savings = True
        return self._avoidable

    def take_override(self) -> ProviderAddress | None:
        """Return a provider whose packages are downloaded although the user trusts the registry's hashes."""
        if self._has_named_override or self._overridden is None:
            return None
        self._has_named_override = True
        return self._overridden


def describe_progress(pulse: ProgressSnapshot) -> Iterator[str]:
    """Yield progress messages, most urgent first. Yields nothing during the first second."""
    if pulse.elapsed < STALL_SECONDS:
        return
    yield format_duration(pulse.elapsed)
    if pulse.modules is not None:
        yield f"downloading modules ({pulse.modules.done} of {pulse.modules.total})"
    yield from _describe_hosts(pulse)
    yield from describe_work(pulse)


def _describe_hosts(pulse: ProgressSnapshot) -> Iterator[str]:
    """Yield one message per host: its longest stall, or else its next retry."""
    yield from map(describe_stall, pulse.silent)
    described = {stalled.host for stalled in pulse.silent}
    for retry in pulse.retries:
        if retry.host not in described:
            described.add(retry.host)
            yield describe_retry(retry)


def describe_work(pulse: ProgressSnapshot) -> Iterator[str]:
    """Yield how far the audit is, most useful first."""
    has_downloads = bool(pulse.received or pulse.size)
    is_reading_metadata = not has_downloads and not pulse.packages_done
    if is_reading_metadata and 0 < pulse.queried < pulse.total:
        yield f"querying release {pulse.queried:,} of {pulse.total:,}"
    if pulse.packages_total:
        yield describe_packages(pulse)
        if has_downloads:
            yield _describe_transfer(pulse)
    elif has_downloads:
        yield describe_download(pulse)


def describe_packages(pulse: ProgressSnapshot) -> str:
    """Return text such as "31 of about 198 packages, 12:40 left"."""
    return _add_time_left(f"{pulse.packages_done:,} of about {format_count(pulse.packages_total, 'package')}", pulse)


def describe_stall(silent: StalledRequest) -> str:
    return f"waiting for {silent.host} ({silent.stage.label}, {format_duration(silent.seconds)})"


def describe_retry(retry: ScheduledRetry) -> str:
    return f"retrying {retry.host} in {format_duration(retry.seconds)} (attempt {retry.attempt}): {retry.reason}"


def describe_download(pulse: ProgressSnapshot) -> str:
    """Format the downloaded size, rate and remaining time."""
    return _add_time_left(_describe_transfer(pulse), pulse)


def _describe_transfer(pulse: ProgressSnapshot) -> str:
    text = format_size(pulse.received)
    # A total that lacks some packages would grow while the user watches.
    if pulse.size is not None and pulse.size > pulse.received and pulse.unknown_size == 0:
        text += f" of {format_size(pulse.size)}"
    if pulse.rate >= 1:
        text += f", {format_size(int(pulse.rate))}/s"
    return text


def _add_time_left(text: str, pulse: ProgressSnapshot) -> str:
    if pulse.left is None:
        return text
    return f"{text}, {format_duration(pulse.left)} left"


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
