"""Progress tracking with a simulated clock."""

from builders.tables import table

from lockwarden.core.audit.progress import ProgressTracker, describe_progress, format_duration, is_due
from lockwarden.core.authentication.evidence.events import (
    AuditEvent,
    AuditFinished,
    AuditPlanned,
    BytesArrived,
    DownloadsPlanned,
    LookupStarted,
    PackageChecked,
    PackageProgress,
    ProviderAudited,
    RequestEnded,
    RequestSent,
    RetryScheduled,
)
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.values import Platform
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.versions import Version

ACME = ProviderAddress.parse("registry.example.test/acme/edge")
VERSION = Version(1, 0, 0)
PLANNED = AuditPlanned(releases=((ACME, VERSION), (ACME, Version(2, 0, 0))))
AUDITED = ProviderAudited(audit=Audit(address=ACME, version=VERSION, source_answers=()))


def sent(number: int = 1, host: str = "mirror.example.test", stage: Stage = Stage.VERSIONS) -> RequestSent:
    return RequestSent(number=number, host=host, stage=stage)


def arrived(received: int, total: int | None = None, number: int = 1) -> BytesArrived:
    return BytesArrived(number=number, received=received, total=total)


def retry(delay: float, host: str = "registry.example.test", url: str = "https://x/") -> RetryScheduled:
    return RetryScheduled(url=url, stage=Stage.SUMS, attempt=2, delay=delay, reason="it answered 503", host=host)


def render_at(now: float, *events: tuple[float, AuditEvent]) -> list[str]:
    tracker = ProgressTracker(begun=100.0)
    for at, event in events:
        tracker.record_event(event, 100.0 + at)
    return list(describe_progress(tracker.take_snapshot(100.0 + now)))


def test_no_progress_in_first_second() -> None:
    assert render_at(0.9, (0, PLANNED), (0, sent())) == []
    assert render_at(-5) == []


def test_stalled_request_is_shown_until_it_ends() -> None:
    waiting = "waiting for mirror.example.test"
    assert render_at(1.0, (0.5, sent())) == ["1 s"]
    assert render_at(1.5, (0.5, sent())) == ["1 s", f"{waiting} (version list, 1 s)"]
    assert render_at(70, (0.5, sent())) == ["1:10", f"{waiting} (version list, 1:09)"]
    assert render_at(70, (0.5, sent()), (69, RequestEnded(number=1))) == ["1:10"]


def test_slow_hosts_are_listed_once_longest_first() -> None:
    assert render_at(9, (3, sent(1)), (1, sent(2, "b.example.test", Stage.SUMS)), (2, sent(3))) == [
        "9 s",
        "waiting for b.example.test (SHA256SUMS, 8 s)",
        "waiting for mirror.example.test (version list, 7 s)",
    ]


def test_download_shows_size_rate_and_time_left() -> None:
    package = sent(stage=Stage.PACKAGE)
    events = ((0, package), (2, arrived(1_000_000, 20_000_000)), (4, arrived(5_000_000, 20_000_000)))
    assert render_at(4.5, *events) == ["4 s", "5.0 MB of 20.0 MB, 1.1 MB/s, 13 s left"]
    assert render_at(4.5, *events[:2]) == [
        "4 s",
        "waiting for mirror.example.test (package, 2 s)",
        "1.0 MB of 20.0 MB, 222.2 kB/s, 1:25 left",
    ]


def test_rate_uses_recent_window() -> None:
    package = sent(stage=Stage.PACKAGE)
    events = ((0, package), (1, arrived(10_000_000, 40_000_000)), (20, arrived(15_000_000, 40_000_000)))
    assert render_at(20, *events)[-1] == "15.0 MB of 40.0 MB, 1.0 MB/s, 25 s left"
    assert render_at(40, *events)[-1] == "15.0 MB of 40.0 MB"


def test_unknown_total_has_no_time_estimate() -> None:
    events = ((0, sent(1)), (0, sent(2)), (9, arrived(2_000_000, None, 1)), (9, arrived(1_000_000, 9_000_000, 2)))
    assert render_at(9.5, *events) == ["9 s", "3.0 MB, 600.0 kB/s"]


def test_finished_downloads_stay_in_total() -> None:
    events = ((0, sent(1)), (1, arrived(500, 500)), (2, RequestEnded(number=1)))
    assert render_at(3, *events)[-1] == "500 B, 166 B/s"
    assert (
        render_at(99, *events, (98.5, sent(2)), (99, arrived(100, 1_000, 2)))[-1]
        == "600 B of 1.5 kB, 20 B/s, 45 s left"
    )


def test_pending_retries_are_listed_soonest_first() -> None:
    later = "retrying b.example.test in 7 s (attempt 2): it answered 503"
    events = ((1, retry(8, "b.example.test", "https://b/")), (1, retry(4)))
    assert render_at(1.5, *events) == [
        "1 s",
        "retrying registry.example.test in 3 s (attempt 2): it answered 503",
        later,
    ]
    assert render_at(5.0, *events) == ["5 s", later.replace("7 s", "4 s")]
    assert render_at(9.0, *events) == ["9 s"]
    assert render_at(2, (1.5, retry(4, host="")))[1].startswith("retrying a server in 3 s")


def test_host_with_many_retries_is_listed_once() -> None:
    retries = [(1, retry(4 + number, url=f"https://x/{number}")) for number in range(20)]
    assert render_at(2, *retries) == render_at(2, retries[0])
    stalled = (0, sent(host="registry.example.test"))
    assert render_at(2, stalled, *retries) == render_at(2, stalled)


def test_tracker_counts_audits_and_ignores_unknown_requests() -> None:
    tracker = ProgressTracker(begun=0.0)
    for event in (arrived(5, 5, 7), RequestEnded(number=7), AuditFinished(), PLANNED, AUDITED, AUDITED):
        tracker.record_event(event, 1.0)
    snapshot = tracker.take_snapshot(2.0)
    assert (snapshot.done, snapshot.total, snapshot.received, snapshot.left) == (1, 2, 0, None)


@table(("seconds", "expected"), [(0.99, "0 s"), (59.9, "59 s"), (60, "1:00"), (3599, "59:59"), (3600, "1:00:00")])
def test_durations(seconds: float, expected: str) -> None:
    assert format_duration(seconds) == expected


@table(("last", "now", "due"), [(None, 29.9, False), (None, 30, True), (30.0, 59, False), (30.0, 60, True)])
def test_log_progress_is_throttled(last: float | None, now: float, due: bool) -> None:
    assert is_due(0.0, last, now) is due


def test_total_includes_planned_downloads_that_have_not_started() -> None:
    release = {"address": ProviderAddress.parse("a.test/b/c"), "version": Version.parse("1.0.0"), "source": "direct"}
    linux, mac = Platform.parse("linux_amd64"), Platform.parse("darwin_arm64")
    tracker = ProgressTracker(begun=0)
    tracker.record_event(DownloadsPlanned(**release, sizes=((linux, 100), (mac, 200))), 0)
    assert tracker.take_snapshot(1).size == 300
    for event in (
        RequestSent(number=1, host="a.test", stage=Stage.PACKAGE),
        BytesArrived(number=1, received=40, total=100),
        PackageProgress(**release, platform=linux, received=40, total=100),
    ):
        tracker.record_event(event, 1)
    assert (tracker.take_snapshot(1).received, tracker.take_snapshot(1).size) == (40, 300)
    tracker.record_event(PackageChecked(**release, platform=mac, outcome="unavailable"), 2)
    assert tracker.take_snapshot(2).size == 100


def download(tracker: ProgressTracker, number: int, platform: str, size: int, *, received: int) -> None:
    """Start a download of the first release at second `number`. It ends at once if it has received everything."""
    package = {"address": ACME, "version": VERSION, "source": "direct", "platform": Platform.parse(platform)}
    events = [sent(number, stage=Stage.PACKAGE), arrived(received, size, number)]
    events.append(PackageProgress(**package, received=received, total=None))
    if received == size:
        events += [RequestEnded(number=number), PackageChecked(**package, outcome="hashed")]
    for event in events:
        tracker.record_event(event, number)


def test_packages_are_counted_from_the_start_and_estimated_at_their_average_size() -> None:
    tracker = ProgressTracker(begun=0.0)
    tracker.record_event(AuditPlanned(releases=PLANNED.releases, package_counts=(3, 7)), 0.0)
    tracker.record_event(LookupStarted(address=ACME, version=VERSION, source="direct"), 0.0)
    assert list(describe_progress(tracker.take_snapshot(1))) == [
        "1 s",
        "querying release 1 of 2",
        "0 of about 10 packages",
    ]

    download(tracker, 10, "linux_amd64", 1000, received=1000)
    download(tracker, 12, "darwin_arm64", 3000, received=1000)
    # 2,000 bytes in 2 seconds. 2,000 bytes remain of the second package, and 8 packages of 2,000 bytes after it.
    assert list(describe_progress(tracker.take_snapshot(12))) == [
        "12 s",
        "1 of about 10 packages, 18 s left",
        "2.0 kB, 1.0 kB/s",
    ]

    tracker.record_event(AUDITED, 13)  # The first release has needed fewer packages than expected.
    snapshot = tracker.take_snapshot(13)
    assert (snapshot.packages_done, snapshot.packages_total) == (1, 8)


def test_search_for_a_hash_that_matches_no_package_has_no_time_estimate() -> None:
    tracker = ProgressTracker(begun=0.0)
    tracker.record_event(AuditPlanned(releases=((ACME, VERSION),), package_counts=(1,)), 0.0)
    download(tracker, 1, "linux_amd64", 1000, received=500)
    assert tracker.take_snapshot(2).left == 1

    download(tracker, 2, "darwin_arm64", 1000, received=500)
    snapshot = tracker.take_snapshot(3)
    assert (snapshot.packages_total, snapshot.left) == (2, None)


def test_progress_names_a_host_that_only_trickles() -> None:
    trickle = [(0, sent(stage=Stage.PACKAGE)), *((second, arrived(second)) for second in range(1, 71))]
    assert "mirror.example.test" in render_at(70, *trickle)[1]
    assert "mirror.example.test" not in "".join(render_at(70, *trickle, (70, arrived(50_000))))
