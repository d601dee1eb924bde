"""CLI progress messages, tested with a fake clock."""

import os
import select
import threading

import pytest
from fakes.audit_runner import LINUX
from fakes.lock_files import EDGE, every_verdict

from lockwarden.cli.shared.progress import SharedProgress, format_log_line, show_progress
from lockwarden.core.authentication.evidence.events import (
    AuditEvent,
    AuditPlanned,
    BytesArrived,
    DownloadsPlanned,
    LookupStarted,
    PackageChecked,
    ProviderAudited,
    RequestEnded,
    RequestSent,
    RetryScheduled,
)
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.errors import Stage

PLANNED = AuditPlanned(releases=((EDGE.address, EDGE.version),))
SENT = RequestSent(number=1, host="mirror.example.test", stage=Stage.PACKAGE)
LOOKUP = LookupStarted(address=EDGE.address, version=EDGE.version, source="direct")


def make_progress(*events: AuditEvent) -> tuple[SharedProgress, list[float]]:
    times = [0.0]
    progress = SharedProgress(lambda: times[0])
    for event in events:
        progress.report(event)
    return progress, times


def test_status_shows_activity_and_stalled_host() -> None:
    progress, times = make_progress(PLANNED, LOOKUP, SENT)

    assert progress.format_status() == "corp/edge 2.0.0: querying registry.opentofu.org"
    times[0] = 4.5
    assert progress.format_status() == "4 s · waiting for mirror.example.test (package, 4 s)"
    progress.report(BytesArrived(number=1, received=2_000, total=None))
    progress.report(RequestEnded(number=1))
    checked = PackageChecked(
        address=EDGE.address, version=EDGE.version, source="direct", platform=LINUX, outcome="hashed"
    )
    progress.report(checked)
    assert progress.format_status() == "4 s · 2.0 kB, 444 B/s · corp/edge 2.0.0 linux_amd64: hashed"


def test_retry_reason_is_escaped() -> None:
    retry = RetryScheduled(url="https://x/", stage=Stage.SUMS, attempt=2, delay=9.0, reason="503 \x1b]0;x", host="x")
    progress, times = make_progress(retry)
    times[0] = 2.0

    assert progress.format_status() == "2 s · retrying x in 7 s (attempt 2): 503 <U+001B>]0;x"


def test_log_line_shows_progress() -> None:
    progress, times = make_progress(PLANNED, SENT)
    times[0] = 40.0
    assert format_log_line(progress) == "0 of 1 release; 40 s; waiting for mirror.example.test (package, 40 s)"

    audit = next(result for result in every_verdict().audits if result.address == EDGE.address)
    progress.report(ProviderAudited(audit=audit))
    progress.report(RequestEnded(number=1))
    assert format_log_line(progress) == "1 of 1 release; 40 s"


class TestUnderPreCommit:
    @pytest.fixture(autouse=True)
    def line_is_due(self, monkeypatch) -> threading.Event:
        was_due = threading.Event()

        def is_due(*_) -> bool:
            was_due.set()
            return True

        monkeypatch.setenv("PRE_COMMIT", "1")
        monkeypatch.setattr("lockwarden.cli.shared.progress.is_due", is_due)
        monkeypatch.setattr("lockwarden.cli.shared.progress._POLL_SECONDS", 0.01)
        monkeypatch.setattr("lockwarden.core.audit.progress.STALL_SECONDS", 0)
        return was_due

    def test_escaped_line_goes_to_the_terminal(self, monkeypatch, capsys) -> None:
        screen, terminal = os.openpty()
        monkeypatch.setattr("lockwarden.cli.shared.progress._TERMINAL", os.ttyname(terminal))
        shown = b""
        with os.fdopen(screen, "rb", buffering=0) as reader, os.fdopen(terminal, "wb"), show_progress() as report:
            report(RequestSent(number=1, host="\x1b[2Jmirror.example.test", stage=Stage.PACKAGE))
            while b"mirror.example.test" not in shown:
                assert select.select([reader], [], [], 10)[0]
                assert len(shown) < 10_000
                shown += reader.read(1000)
        assert b"\x1b" not in shown
        assert capsys.readouterr() == ("", "")

    def test_note_goes_to_the_terminal_before_the_download(self, monkeypatch, capsys) -> None:
        screen, terminal = os.openpty()
        monkeypatch.setattr("lockwarden.cli.shared.progress._TERMINAL", os.ttyname(terminal))
        monkeypatch.setattr("lockwarden.cli.shared.progress.is_due", lambda *_: False)
        address, version = ProviderAddress.parse("acme/widget"), Version.parse("1.0.0")
        sizes = ((LINUX, 2_400_000_000),)
        shown = b""
        with os.fdopen(screen, "rb", buffering=0) as reader, os.fdopen(terminal, "wb"):
            with show_progress(offers_deferral=True) as report:
                report(DownloadsPlanned(address=address, version=version, source="origin", sizes=sizes))
            while b"--defer-other-platforms" not in shown:
                assert select.select([reader], [], [], 10)[0]
                shown += reader.read(1000)
        assert b"2.4 GB" in shown
        assert capsys.readouterr() == ("", "")

    def test_nothing_is_written_without_a_terminal(self, monkeypatch, capsys, tmp_path, line_is_due) -> None:
        monkeypatch.setattr("lockwarden.cli.shared.progress._TERMINAL", str(tmp_path / "tty"))
        with show_progress():
            assert line_is_due.wait(10)
        assert not (tmp_path / "tty").exists()
        assert capsys.readouterr() == ("", "")
