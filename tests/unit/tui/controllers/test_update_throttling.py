"""Throttling of audit updates in favor of keyboard input."""

import asyncio
from collections.abc import Callable
from typing import Any, cast

import pytest
from fakes.repositories import SETTINGS

from lockwarden.core.authentication.evidence.events import AuditFinished
from lockwarden.tui.controllers.audit import AuditController


class FakeApp:
    """A fake app with a manual clock that records redraws and timers."""

    def __init__(self) -> None:
        self.now = 100.0
        self.shown = 0
        self.timer: Callable[[], None] | None = None
        self.waits: list[float] = []

    def set_timer(self, wait: float, call: Callable[[], None]) -> FakeApp:
        self.timer = call
        self.waits.append(round(wait, 3))
        return self

    def stop(self) -> None:
        self.timer = None

    def run_worker(self, task, **_options) -> None:
        asyncio.run(task())

    async def apply(self, _transition: object) -> None:
        self.shown += 1

    def after(self, seconds: float) -> None:
        """Advance the clock and fire the timer."""
        self.now += seconds
        assert self.timer is not None
        self.timer()


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> FakeApp:
    host = FakeApp()
    monkeypatch.setattr("lockwarden.tui.controllers.audit.monotonic", lambda: host.now)
    return host


def make_controller(host: FakeApp) -> AuditController:
    return AuditController(cast("Any", host), cast("Any", host), cast("Any", host))


def report_event(controller: AuditController) -> None:
    controller._events.append((SETTINGS, AuditFinished()))
    controller.schedule_flush()


def test_first_flush_is_immediate_and_next_is_throttled(host: FakeApp) -> None:
    controller = make_controller(host)
    report_event(controller)
    assert (host.shown, host.waits) == (1, [])
    host.now += 0.03
    report_event(controller)
    assert (host.shown, host.waits) == (1, [0.07])
    host.after(0.07)
    assert host.shown == 2


def test_input_delays_flush(host: FakeApp) -> None:
    controller = make_controller(host)
    report_event(controller)
    host.now += 0.2
    controller.prioritize_input()
    report_event(controller)
    assert (host.shown, host.waits) == (1, [0.1])
    host.now += 0.05
    controller.prioritize_input()
    host.after(0.05)
    assert (host.shown, host.waits) == (1, [0.1, 0.05]), "somebody pressed another key meanwhile"
    host.after(0.05)
    assert host.shown == 2


def test_input_delays_flush_by_at_most_half_a_second(host: FakeApp) -> None:
    controller = make_controller(host)
    report_event(controller)
    controller.prioritize_input()
    report_event(controller)
    while host.shown < 2:
        host.now += 0.01
        controller.prioritize_input()
        host.after(host.waits[-1] - 0.01)
    assert host.now == pytest.approx(100.5)
