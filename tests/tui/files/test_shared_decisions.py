"""Decisions that apply across lock files, and writing or discarding them."""

from __future__ import annotations

import threading

from fakes.driver import Driver, drive
from fakes.lock_files import NULL, PLANTED
from fakes.many_files import (
    BROKEN,
    PROD,
    STAGE,
    SUSPECT,
    TEST,
    FilesOnDisk,
    drop_the_planted_hash,
    files_app,
    line_with,
    repository,
)

from lockwarden.core.review.decisions import Decision
from lockwarden.tui.files.screen import FilesScreen
from lockwarden.tui.screens.choice import QuitScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.files_diff import FilesDiffScreen


async def open_combined_diff(d: Driver, key: str) -> None:
    """Open the diff of all files and wait for the background worker to compute it."""
    await d.press(key)
    await d.settle()
    assert d.shows(FilesDiffScreen)


async def check_decision_and_undo_propagate(d: Driver) -> None:
    await d.press("enter")
    await drop_the_planted_hash(d)
    assert "also applied to 2 other lock files" in d.lines[-1]
    assert d.decision is Decision.DROP
    await d.press("q")
    for name in ("prod", "stage", "test"):
        assert "● 1 unsaved" in line_with(d, f"infra/{name}/ ")
    assert "● 3 unsaved decisions" in d.text
    assert "unsaved" not in line_with(d, "infra/lone/ ")
    await d.press("j", "j", "enter")
    assert d.decided(SUSPECT) is Decision.DROP
    await d.press("z")
    assert d.lines[-1].startswith(" undone: drop ")
    assert "of corp/edge; also applied to 2 other lock files" in d.lines[-1]
    await d.press("q")
    assert "unsaved" not in d.text
    await d.press("w")
    assert "no unsaved changes" in d.lines[-1]


def test_decisions_and_filter_survive_pending_reload() -> None:
    disk = FilesOnDisk(repository())

    async def scenario(d: Driver) -> None:
        disk.slow = threading.Event()
        await d.press("r")
        await d.until(lambda: disk.reads > len(disk.data))
        await d.press("enter")
        await drop_the_planted_hash(d)
        await d.press("q", "slash", *"prod", "enter")
        assert "Lock files: 1 of 6" in d.text
        disk.slow.set()
        await d.settle()
        assert "Lock files: 1 of 6" in d.text
        assert "● 1 unsaved" in line_with(d, "infra/prod/ ")
        assert d.app.files.current == PROD

    drive(files_app(disk), scenario)


def test_write_from_review_saves_one_file() -> None:
    disk = FilesOnDisk(repository())

    async def scenario(d: Driver) -> None:
        await d.press("enter")
        await drop_the_planted_hash(d)
        await d.press("w", "right", "enter")
        await d.settle()
        assert "wrote the lock file" in d.lines[-1]
        await d.press("q")
        assert disk.saved == [PROD]
        assert "● 2 unsaved decisions" in d.text
        assert "Passed" in line_with(d, "infra/prod/ ")
        assert "corp/edge at 2.0.0" in d.prose

    drive(files_app(disk), scenario)
    assert PLANTED.text.encode() not in disk.data[PROD]
    assert PLANTED.text.encode() in disk.data[TEST]


def test_write_from_list_shows_diff_and_saves_all_files() -> None:
    disk = FilesOnDisk(repository())

    async def scenario(d: Driver) -> None:
        await d.press("enter")
        await drop_the_planted_hash(d)
        await d.press("q")
        await open_combined_diff(d, "d")
        assert "Your decisions add 0 hashes and drop 3 in 3 files" in d.text
        await d.press("escape")
        await open_combined_diff(d, "w")
        assert "Writing adds 0 hashes and drops 3 in 3 files" in d.text
        diff_lines = [line for line in d.lines if "/.terraform.lock.hcl" in line or PLANTED.text[:20] in line]
        assert len(diff_lines) == 6
        assert [".terraform.lock.hcl" in line for line in diff_lines] == [True, False] * 3
        await d.press("enter")
        assert disk.saved == []
        await open_combined_diff(d, "w")
        await d.press("right", "enter")
        await d.settle()
        assert disk.saved == [PROD, STAGE, TEST]
        assert "wrote 3 files" in d.lines[-1]
        assert "unsaved" not in d.text
        await d.press("q")
        await d.settle()

    files = {path: data for path, data in repository().items() if path != BROKEN}
    disk.data = files
    assert drive(files_app(disk), scenario) == 0
    assert not any(PLANTED.text.encode() in data for data in disk.data.values())


def test_write_skips_file_changed_on_disk() -> None:
    disk = FilesOnDisk(repository())

    async def scenario(d: Driver) -> None:
        await d.press("enter")
        await drop_the_planted_hash(d)
        disk.data[STAGE] += b"# somebody else was here\n"
        await d.press("q")
        await open_combined_diff(d, "w")
        await d.press("right", "enter")
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert "1 of 3 files was not written" in d.prose
        assert "infra/stage/.terraform.lock.hcl has changed since it was read" in d.prose
        assert "wrote 2 files" in d.prose
        await d.press("enter")
        assert "● 1 unsaved" in line_with(d, "infra/stage/ ")
        await open_combined_diff(d, "w")
        await d.press("right", "enter")
        await d.settle()
        assert "Reload" in d.text
        await d.press("right", "enter")
        await d.settle()
        await open_combined_diff(d, "w")
        await d.press("right", "enter")
        await d.settle()
        assert "wrote 1 file" in d.lines[-1]

    drive(files_app(disk), scenario)
    assert disk.saved == [PROD, TEST, STAGE]
    assert disk.data[STAGE].endswith(b"# somebody else was here\n")
    assert PLANTED.text.encode() not in disk.data[STAGE]


def test_quit_prompts_for_unsaved_decisions_in_any_file() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("enter")
        await drop_the_planted_hash(d)
        await d.press("q", "G", "q")
        assert d.shows(QuitScreen)
        assert "Quit without saving 3 decisions in 3 files?" in d.text
        await d.press("enter")
        assert d.shows(FilesScreen)
        await d.press("q", "y")
        await d.settle()

    files = {path: data for path, data in repository().items() if path != BROKEN}
    assert drive(files_app(files), scenario) == 1


async def check_decisions_survive_rerun(d: Driver) -> None:
    await d.press("enter", "a", "q")
    count = sum(session.unwritten for session in d.app.files.sessions.values())
    assert count
    await d.press("r")
    await d.settle()
    assert sum(session.unwritten for session in d.app.files.sessions.values()) == count
    assert d.app.files.session.review is not None
    assert d.app.files.session.review.get_provider(NULL.address).audit is not None


def test_decisions_are_shared_between_files() -> None:
    drive(
        files_app(repository()),
        check_decision_and_undo_propagate,
        check_decisions_survive_rerun,
    )
