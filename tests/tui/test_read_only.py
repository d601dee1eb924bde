"""Read-only mode allows browsing and decisions, but never writes a file."""

import shlex
from collections.abc import Sequence
from pathlib import Path

import pytest
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import every_verdict

from lockwarden.cli.interactive.read_only import ReadOnlyError, make_read_only
from lockwarden.cli.interactive.serve import build_review_command, open_listener
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.review.model.decisions import Decision
from lockwarden.core.values.errors import InputError
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.state.ports import (
    ConflictReader,
    ConflictWriter,
    ContextReader,
    ContextWriter,
    ModuleReader,
    ModuleWriter,
    ReviewSetup,
)


class SpyPort:
    """A port that records method calls."""

    def __init__(self) -> None:
        self.called: list[str] = []

    def __getattr__(self, name: str) -> object:
        return lambda *_, **__: self.called.append(name)


def list_methods(port: type) -> set[str]:
    return {name for name in vars(port) if not name.startswith("_")}


@pytest.mark.parametrize(
    ("field", "reader", "writer"),
    [
        ("store", ContextReader, ContextWriter),
        ("modules", ModuleReader, ModuleWriter),
        ("conflicts", ConflictReader, ConflictWriter),
    ],
)
def test_only_reader_methods_reach_the_port(field: str, reader: type, writer: type) -> None:
    recording = SpyPort()
    port = getattr(make_read_only(_replace_ports(app_of(every_verdict()).setup, recording)), field)
    for name in (*list_methods(writer), "undeclared_method"):
        with pytest.raises(ReadOnlyError):
            getattr(port, name)()
    for name in list_methods(reader):
        getattr(port, name)()
    assert set(recording.called) == list_methods(reader)


def test_module_progress_callback_reaches_the_port() -> None:
    recording = SpyPort()
    modules = make_read_only(_replace_ports(app_of(every_verdict()).setup, recording)).modules
    assert modules is not None
    modules.report = print
    assert recording.report is print


def _replace_ports(setup: ReviewSetup, port: object) -> ReviewSetup:
    from msgspec.structs import replace

    return replace(setup, store=port, modules=port, conflicts=port)


def test_read_only_mode_survives_base_change() -> None:
    from msgspec.structs import replace

    writable = app_of(every_verdict()).setup

    def rebuild(base: str, typed: Sequence[SourceSpec], /) -> ReviewSetup:
        return replace(writable, base=base)

    setup = make_read_only(replace(writable, rebuild_for_base=rebuild))
    assert setup.rebuild_for_base is not None
    for review_setup in (setup, setup.rebuild_for_base("origin/main", ())):
        assert review_setup.programs is None
        assert review_setup.title_note
        with pytest.raises(ReadOnlyError):
            review_setup.save(Path("any"), b"", expected=b"")


def test_write_is_rejected_and_decision_is_kept() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("space")
        assert d.decision is Decision.DROP
        await d.press("w")
        await d.press("right", "enter")
        await d.until_shown("read-only mode")
        assert d.decision is Decision.DROP
        await d.press("escape")
        assert "prod (read only)" in d.lines[0]  # a narrow title omits the file name

    drive(LockwardenApp(make_read_only(app_of(every_verdict()).setup)), scenario, size=(60, 20))


def test_served_review_is_read_only_unless_write_is_enabled() -> None:
    args = ["--base", "origin/main; rm -rf ~", "a b"]
    for write in (False, True):
        argv = shlex.split(build_review_command(args, write=write))
        assert argv[1:4] == ["-I", "-m", "lockwarden.cli"]
        assert ("--read-only" in argv) is not write
        assert argv[-3:] == args


def test_port_in_use_raises_input_error() -> None:
    with open_listener(0) as first:
        with pytest.raises(InputError, match="cannot listen on port"):
            open_listener(first.getsockname()[1])
        assert first.getsockname()[0] == "127.0.0.1"
