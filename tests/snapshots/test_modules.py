"""Snapshots of the modules screen. Inspect a changed snapshot before accepting it."""

from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
from fakes.driver import Driver
from fakes.modules import MAIN, FakeModuleFiles, configuration, modules_app
from textual.pilot import Pilot

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.screens.file_diff import FileDiffScreen

Compare = Callable[..., bool]
WIDE = [(120, 40), (80, 24)]
SMALL = [(120, 40), (80, 24)]
IDS = ["120x40", "80x24"]


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A configuration at the stable relative path infra/prod."""
    secret = '\nmodule "files" {\n  source = "https://ada:s3cret@example.test/files.zip"\n}\n'
    configuration(tmp_path, main=MAIN + secret)
    monkeypatch.chdir(tmp_path)
    return Path("infra/prod")


def press_keys(app: LockwardenApp, *keys: str, writing: bool = False) -> Callable[[Pilot[int]], Awaitable[None]]:
    """Open the modules screen, then press keys, waiting for the app to settle after each."""

    async def before(pilot: Pilot[int]) -> None:
        driver = Driver(app, pilot)
        await driver.settle()
        for key in ("M", *(keys[:-1] if writing else keys)):
            await driver.press(key)
            await driver.settle()
        if writing:
            driver.hit(keys[-1])
            await driver.reach(FileDiffScreen)

    return before


@pytest.mark.parametrize("size", WIDE, ids=IDS)
def test_modules(snap_compare: Compare, folder: Path, size: tuple[int, int]) -> None:
    app = modules_app(folder)
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "r"))


@pytest.mark.parametrize("size", SMALL, ids=IDS)
def test_accept_moved_module(snap_compare: Compare, folder: Path, size: tuple[int, int]) -> None:
    app = modules_app(folder)
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "r", "a", writing=True))


@pytest.mark.parametrize("size", WIDE, ids=IDS)
def test_package_diff(snap_compare: Compare, folder: Path, size: tuple[int, int]) -> None:
    app = modules_app(folder)
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "r", "d"))


@pytest.mark.parametrize("size", SMALL, ids=IDS)
def test_pinning(snap_compare: Compare, folder: Path, size: tuple[int, int]) -> None:
    app = modules_app(folder)
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "r", "P", writing=True))


def test_query_progress(snap_compare: Compare, folder: Path) -> None:
    app = modules_app(folder, FakeModuleFiles(held=True))

    async def before(pilot: Pilot[int]) -> None:
        driver = Driver(app, pilot)
        await driver.settle()
        await driver.press("M")
        await driver.settle()
        driver.hit("r")
        await driver.until_shown("queried 1 of 3")

    assert snap_compare(app, terminal_size=(80, 24), run_before=before)


def test_invalid_module_lock(snap_compare: Compare, folder: Path) -> None:
    Path(".lockwarden/modules.hcl").write_text("modul {}\n")
    app = modules_app(folder)
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app))
