"""Decisions that apply across lock files, and writing or discarding them."""

import threading

from fakes.driver import Driver, drive
from fakes.lock_files import EDGE, NULL, PLANTED, block, signed
from fakes.many_files import (
    BROKEN,
    EDGE_ENTRY,
    PROD,
    STAGE,
    SUSPECT,
    TEST,
    FilesOnDisk,
    drop_the_planted_hash,
    files_app,
    join_entries,
    repository,
)

from lockwarden.core.review.model.decisions import Decision
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.choice import QuitScreen
from lockwarden.tui.screens.confirm import ConfirmScreen


async def check_decision_and_undo_propagate(d: Driver) -> None:
    await drop_the_planted_hash(d)
    assert "also applied to 2 other lock files" in d.message
    assert d.decision is Decision.DROP
    # These roots share a row because of the bad hash, although their lock files differ.
    assert list(d.app.files.unwritten) == list(d.view.row.paths) == [PROD, STAGE, TEST]
    assert "● 3 unsaved edits" in d.text
    await d.select(EDGE.address, TEST)
    assert d.decided(SUSPECT) is Decision.DROP
    await d.press("z")
    assert d.message.startswith("undone: drop ")
    assert "of corp/edge; also applied to 2 other lock files" in d.message
    assert "unsaved" not in d.text
    await d.press("w")
    assert "no unsaved changes" in d.message


def test_decisions_and_filter_survive_pending_reload() -> None:
    disk = FilesOnDisk(repository())

    async def scenario(d: Driver) -> None:
        disk.slow = threading.Event()
        await d.press("r")
        await d.until(lambda: disk.reads > len(disk.data))
        await drop_the_planted_hash(d)
        await d.apply_filter("prod")
        disk.slow.set()
        await d.settle()
        assert {path for row in d.view.listing.rows for path in row.paths} == {PROD}
        assert d.app.files.unwritten == (PROD, STAGE, TEST)
        assert d.app.files.current == PROD

    drive(files_app(disk), scenario)


def test_dropping_a_bad_hash_reaches_roots_that_lock_other_hashes_too() -> None:
    longer = block(str(EDGE.address), "2.0.0", [PLANTED, *signed(EDGE), EDGE.h1("linux_amd64")])
    disk = FilesOnDisk({PROD: join_entries(EDGE_ENTRY), STAGE: join_entries(longer)})
    before = dict(disk.data)

    async def scenario(d: Driver) -> None:
        assert set(d.view.row.paths) == {PROD, STAGE}
        await d.press("space")
        assert set(d.app.files.unwritten) == {PROD, STAGE}
        await d.press("z")
        assert not d.app.files.unwritten
        await d.press("Z", "w", "y")
        await d.settle()

    drive(files_app(disk), scenario)
    planted_line = f'    "{PLANTED.text}",\n'.encode()
    assert disk.data == {path: data.replace(planted_line, b"") for path, data in before.items()}


def test_write_shows_diff_and_saves_all_files() -> None:
    disk = FilesOnDisk(repository())

    async def scenario(d: Driver) -> None:
        await drop_the_planted_hash(d)
        await d.press("w")
        assert "Writing drops 3 hashes in 3 files" in d.text
        await d.press("d")
        diff_lines = [line for line in d.lines if "/.terraform.lock.hcl" in line or PLANTED.text[:20] in line]
        assert len(diff_lines) == 6
        assert [".terraform.lock.hcl" in line for line in diff_lines] == [True, False] * 3
        await d.press("enter")
        assert disk.saved == []
        await d.press("w")
        await d.press("right", "enter")
        await d.settle()
        assert disk.saved == [PROD, STAGE, TEST]
        assert "wrote 3 lock files" in d.message
        assert "unsaved" not in d.text
        await d.press("q")
        await d.settle()

    files = {path: data for path, data in repository().items() if path != BROKEN}
    disk.data = files
    assert drive(files_app(disk), scenario) == 0
    assert not any(PLANTED.text.encode() in data for data in disk.data.values())


def test_file_changed_on_disk_stops_the_write() -> None:
    disk = FilesOnDisk(repository())

    async def scenario(d: Driver) -> None:
        await drop_the_planted_hash(d)
        disk.data[STAGE] += b"# somebody else was here\n"
        await d.press("w")
        await d.press("right", "enter")
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert disk.saved == []
        assert "infra/stage/.terraform.lock.hcl has changed since it was read" in d.prose
        await d.press("y")
        await d.settle()
        await d.press("w")
        await d.press("right", "enter")
        await d.settle()
        assert "wrote 3 lock files" in d.message

    drive(files_app(disk), scenario)
    assert disk.saved == [PROD, STAGE, TEST]
    assert disk.data[STAGE].endswith(b"# somebody else was here\n")
    assert PLANTED.text.encode() not in disk.data[STAGE]


def test_quit_prompts_for_unsaved_decisions_in_any_file() -> None:
    async def scenario(d: Driver) -> None:
        await drop_the_planted_hash(d)
        await d.press("G", "q")
        assert d.shows(QuitScreen)
        assert "Quit without saving 3 decisions in 3 files?" in d.text
        await d.press("enter")
        assert d.shows(ReviewScreen)
        await d.press("q", "y")
        await d.settle()

    files = {path: data for path, data in repository().items() if path != BROKEN}
    assert drive(files_app(files), scenario) == 1


async def check_decisions_survive_rerun(d: Driver) -> None:
    await d.select(NULL.address)
    await d.press("a")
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
