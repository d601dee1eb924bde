"""The activity line, which shows progress and stalled requests."""

from pathlib import Path

from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import every_verdict
from fakes.modules import FakeModuleFiles, configuration, modules_app
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.events import AuditEvent, BytesArrived, RequestSent, RetryScheduled
from lockwarden.core.values.errors import Stage
from lockwarden.tui.widgets.activity_line import ActivityLine

STALLED = RequestSent(number=1, host="mirror.example.test", stage=Stage.VERSIONS)
PACKAGE = RequestSent(number=2, host="registry.example.test", stage=Stage.PACKAGE)
PROGRESS = BytesArrived(number=2, received=3_000_000, total=12_000_000)
RETRY = RetryScheduled(
    url="https://other.example.test/",
    host="other.example.test",
    stage=Stage.SUMS,
    attempt=2,
    delay=9,
    reason="it answered 503",
)


def make_paused_audit(*events: AuditEvent) -> PreparedAudit:
    return PreparedAudit(every_verdict().audits, held=True, held_after=2, also=events)


async def read_line(d: Driver, clock: list[float], at: float) -> str:
    """Return the activity line at the given time, or an empty string if it is hidden."""
    line = d.review_screen.query_one(ActivityLine)
    clock[0] = at
    line.poll()
    await d.handled()
    return d.lines[line.region.y].strip() if line.display else ""


def test_stalled_host_is_shown_until_audit_ends() -> None:
    audit, clock = make_paused_audit(STALLED), [0.0]

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        assert await read_line(d, clock, 0.9) == ""
        waiting = f"waiting for mirror.example.test ({Stage.VERSIONS.label}"
        assert await read_line(d, clock, 1.0) == f"1 s  ? {waiting}, 1 s)"
        assert await read_line(d, clock, 100.0) == f"1:40  ? {waiting}, 1:40)"
        audit.gate.set()
        await d.settle()
        assert await read_line(d, clock, 101.0) == ""

    drive(app_of(every_verdict(), audit=audit, clock=lambda: clock[0]), scenario, settled=False)


def test_narrow_line_omits_least_urgent_items() -> None:
    audit, clock = make_paused_audit(PACKAGE, PROGRESS, RETRY), [0.0]
    retrying = "? retrying other.example.test in 8 s (attempt 2): it answered 503"
    waiting = f"? waiting for registry.example.test ({Stage.PACKAGE.label}, 1 s)"

    async def scenario(d: Driver) -> None:
        await d.until_held(audit)
        assert await read_line(d, clock, 1.0) == f"1 s  {waiting}"
        await d.pilot.resize_terminal(190, 36)
        await d.handled()
        assert await read_line(d, clock, 1.0) == f"1 s  {waiting}  {retrying}  3.0 MB of 12.0 MB, 3.0 MB/s, 3 s left"
        audit.gate.set()
        await d.settle()

    drive(app_of(every_verdict(), audit=audit, clock=lambda: clock[0]), scenario, size=(100, 36), settled=False)


def test_module_query_shows_stalled_host(tmp_path: Path) -> None:
    files, clock = FakeModuleFiles(held=True), [0.0]
    app = modules_app(configuration(tmp_path), files)
    app.setup = replace(app.setup, clock=lambda: clock[0])

    async def scenario(d: Driver) -> None:
        await d.press("M")
        await d.settle()
        d.hit("r")
        await d.until_shown("queried 1 of 3")
        files.report(STALLED)
        line = d.screen.query_one(ActivityLine)
        clock[0] = 3.0
        line.poll()
        await d.handled()
        assert "3 s  ? waiting for mirror.example.test" in d.text
        await d.press("escape")
        await d.settle()
        line.poll()
        await d.handled()
        assert not line.display

    drive(app, scenario)
