"""The modules screen: listing, querying, unavailable actions and error states."""

import re
from datetime import timedelta
from pathlib import Path

import pytest
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import every_verdict
from fakes.many_files import files_app, repository
from fakes.modules import (
    DIGEST,
    FIRST,
    MAIN,
    OCI,
    SECOND,
    FakeModuleFiles,
    configuration,
    get_module_lock_path,
    get_selected_key,
    modules_app,
    open_modules_screen,
)
from msgspec.structs import replace

from lockwarden.core.audit.modules.resolve import ResolveProgress
from lockwarden.core.review.modules.model.listing import ModuleListing
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.tui.modules.screen import ModulesScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.help import HelpScreen

SECRET = 'module "secret" {\n  source = "https://ada:s3cret@example.test/vpc.zip"\n}\n'


def test_lists_module_calls_with_details(tmp_path: Path) -> None:
    directory = configuration(tmp_path, main=MAIN + SECRET)

    async def scenario(d: Driver) -> None:
        await open_modules_screen(d)
        assert d.shows(ModulesScreen)
        assert "5 module calls" in d.text
        assert "▲ network  loosely pinned, git" in d.text
        assert f"Locked              {SECOND}" in d.text
        assert "locked by Grace <grace@example.test> on" in d.text
        assert "2026-05-01" in d.text
        assert "not queried yet (press r)" in d.text
        await d.press("j", "j")
        assert get_selected_key(d) == "bucket"
        assert "Version             ~> 3.0" in d.text
        assert "no entry in the module lock file" in d.prose
        await d.press("G")
        assert "https://(secret)@example.test/vpc.zip" in d.text
        assert "s3cret" not in d.text
        await d.press("question_mark")
        assert d.shows(HelpScreen)
        assert "Modules screen" in d.lines[2]
        await d.press("escape", "n")
        assert get_selected_key(d) == "cluster"
        await d.press("N")
        assert get_selected_key(d) == "secret"
        await d.press("escape")
        assert d.shows(ReviewScreen)

    drive(modules_app(directory), scenario, size=(120, 40))


def test_query_shows_progress_and_can_be_cancelled(tmp_path: Path) -> None:
    files = FakeModuleFiles(held=True)

    async def scenario(d: Driver) -> None:
        await open_modules_screen(d)
        d.hit("r")
        await d.until_shown("queried 1 of 3", "querying")
        await d.press("r")
        assert "sources are being queried; press esc to cancel" in d.message
        await d.press("escape")
        await d.settle()
        assert d.shows(ModulesScreen)
        assert "cancelled; press r to retry" in d.message
        assert "not queried yet" in d.text
        files.gate.set()
        await d.press("r")
        await d.settle()
        assert f"Resolves to         {FIRST}" in d.text
        assert f"locked at {SECOND}, now resolves to {FIRST}" in d.prose
        assert "✗ module moved" in d.text
        await d.press("j")
        assert f"package{DIGEST}" in "".join(d.prose.split())
        await d.press("j")
        assert "cannot resolve the module source: the registry hangs" in d.prose

    drive(modules_app(configuration(tmp_path), files), scenario, size=(120, 40))


def test_closing_screen_cancels_query(tmp_path: Path) -> None:
    async def scenario(d: Driver) -> None:
        await open_modules_screen(d)
        d.hit("r")
        await d.until_shown("queried 1 of 3")
        await d.press("q")
        await d.settle()
        assert d.shows(ReviewScreen)
        assert d.app.modules.query_progress is None

    drive(modules_app(configuration(tmp_path), FakeModuleFiles(held=True)), scenario)


def test_cancelling_long_query_needs_confirmation(tmp_path: Path) -> None:
    files = FakeModuleFiles(held=True)

    async def scenario(d: Driver) -> None:
        await open_modules_screen(d)
        d.hit("r")
        await d.until_shown("queried 1 of 3", "querying")
        started_at = d.app.modules_controller.started_at
        assert started_at is not None
        d.app.setup = replace(d.app.setup, now=lambda: started_at + timedelta(seconds=6))
        for key, prompt in (
            ("escape", "Cancel querying the module sources?"),
            ("q", "Cancel the running operation and go back?"),
        ):
            await d.press(key)
            assert prompt in d.prose
            await d.press("escape")
            assert d.app.modules.query_progress is not None
        await d.press("q", "y")
        await d.until(lambda: d.shows(ReviewScreen))
        files.gate.set()

    drive(modules_app(configuration(tmp_path), files), scenario, size=(120, 40))


def test_internal_error_opens_dialog(tmp_path: Path) -> None:
    class Broken(FakeModuleFiles):
        async def resolve(self, listing: ModuleListing, told: ResolveProgress) -> ModuleListing:
            raise ZeroDivisionError

    async def scenario(d: Driver) -> None:
        await open_modules_screen(d)
        d.hit("r")
        await d.until_shown("ZeroDivisionError")
        assert isinstance(d.app.screen, ConfirmScreen)

    drive(modules_app(configuration(tmp_path), Broken()), scenario, size=(120, 40))


def test_unavailable_actions_show_reason(tmp_path: Path) -> None:
    directory = configuration(tmp_path, main='module "a" {\n  source = "./names"\n}\nmodule {\n', lock="")
    (directory / "b.tf").write_text('module "b" {\n  source = "./names"\n}\n')

    async def scenario(d: Driver) -> None:
        await open_modules_screen(d)
        assert "main.tf:5" in d.text
        assert "Read error" in d.text
        assert "may be incomplete; fix the error above, then press r to reload" in d.prose
        for key, reason in (
            ("a", "select a module call first"),
            ("p", "select a module call first"),
            ("A", "found nothing to lock"),
            ("P", "no modules can be pinned; press r"),
        ):
            await d.press(key)
            assert reason in d.message
        await d.press("j", "a")
        assert "nothing to accept:" in d.message
        await d.run_from_palette("Query all", "Query all module sources for current revisions, or retry a failed load")
        await d.until(lambda: "finished querying sources" in d.message)

    drive(modules_app(directory), scenario, size=(120, 40))


def test_loading_error_and_empty_states(tmp_path: Path) -> None:
    directory, files = configuration(tmp_path, lock="modul {}\n"), FakeModuleFiles()

    async def scenario(d: Driver) -> None:
        files.may_read.clear()
        await d.press("M")
        assert f"Reading the module calls in {directory}" in "".join(d.prose.splitlines())
        await d.press("a")
        assert "no module calls are listed" in d.message
        files.may_read.set()
        await d.settle()
        assert "Cannot check the modules" in d.text
        assert "“modul”" in d.prose
        get_module_lock_path(directory).unlink()
        (directory / "main.tf").write_text("# nothing\n")
        await d.press("r")
        await d.settle()
        assert "No module calls in" in d.prose
        (directory / "main.tf").write_text(MAIN)
        await d.press("r")
        await d.settle()
        assert "4 module calls" in d.text
        await d.press("j")
        assert get_selected_key(d) == "cluster"

    drive(modules_app(directory, files), scenario, size=(160, 40))


def test_modules_are_those_of_the_selected_root() -> None:
    app = files_app(repository())
    app.setup = replace(app.setup, modules=FakeModuleFiles())

    async def scenario(d: Driver) -> None:
        directory = d.app.files.current.parent
        await open_modules_screen(d)
        assert d.shows(ModulesScreen)
        assert f"directory “{directory}” not found" in d.prose
        await d.press("escape")
        assert d.shows(ReviewScreen)

    drive(app, scenario, size=(140, 40))


def test_directory_without_configuration_shows_error(tmp_path: Path) -> None:
    async def scenario(d: Driver) -> None:
        await open_modules_screen(d)
        assert "no configuration files found → fix the error above, then press r to reload" in d.prose

    drive(modules_app(tmp_path), scenario, size=(120, 40))


def test_modules_key_reports_missing_configuration() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("M")
        assert d.shows(ReviewScreen)
        assert "cannot list modules" in d.message

    drive(app_of(every_verdict()), scenario)


@pytest.mark.parametrize("size", [(80, 24), (120, 40), (60, 20)])
def test_hostile_text_is_inert(tmp_path: Path, size: tuple[int, int]) -> None:
    directory = configuration(
        tmp_path, main=f'module "m[/b]" {{\n  source = "{OCI}//[@click=app.quit]x[/]?tag=2.0"\n}}\n'
    )
    (directory / "x[$error @click=app.quit].tf").write_text("module {")
    raw, files = "\x1b]0;owned\x07\u202e[/b][@click=app.quit]x[/]", FakeModuleFiles()
    source = f"{OCI}//[@click=app.quit]x[/]?tag=2.0"
    files.meanings = {
        source: Resolved(revision=DIGEST, description=raw, pinned=source.replace("tag=2.0", f"digest={DIGEST}"))
    }

    async def scenario(d: Driver) -> None:
        await open_modules_screen(d)
        for keys in ((), ("j",), ("r",), ("l",), ("p",)):
            d.hit(*keys)
            await d.handled()
            assert not re.search(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e]", d.text)
            assert not [text for text, meta in d.segments if "@click" in meta]
        await d.reach(FileDiffScreen)
        assert "[@click=app.quit]x[/]" in "".join(d.prose.split())

    drive(modules_app(directory, files), scenario, size=size)
