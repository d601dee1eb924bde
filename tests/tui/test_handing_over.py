"""The TUI takes the terminal back from Git, however Git ends."""

from contextlib import contextmanager, nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from fakes.driver import app_of, drive
from fakes.lock_files import every_verdict
from msgspec.structs import replace

from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.user_git import GitCommandError


def test_terminal_is_taken_back_after_a_failure_and_read_only_runs_nothing(monkeypatch):
    app, events = app_of(every_verdict()), []

    @contextmanager
    def suspend():  # Like Textual's, which does not resume after an exception.
        events.append("suspended")
        yield
        events.append("resumed")

    async def wait_for_enter(_):
        events.append("paused")

    def fail(_):
        raise GitCommandError("fetch", 128)

    app.suspend = suspend
    monkeypatch.setattr("lockwarden.tui.controllers.launchers.wait_for_enter", wait_for_enter)

    async def scenario(_):
        with pytest.raises(LockwardenError):
            await app.launcher.run_git(Path(), fail)
        assert events == []
        app.setup = replace(app.setup, programs=SimpleNamespace(open_git=nullcontext))
        assert await app.launcher.run_git(Path("top"), str) == "top"
        with pytest.raises(GitCommandError):
            await app.launcher.run_git(Path(), fail)
        assert events == ["suspended", "resumed", "suspended", "paused", "resumed"]

    drive(app, scenario)
