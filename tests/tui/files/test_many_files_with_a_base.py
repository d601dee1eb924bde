"""Sorting, marking and filtering changed lock files against a base revision."""

from __future__ import annotations

from fakes.audit_runner import Disk
from fakes.conflicts import CONFLICT, ConflictsInMemory
from fakes.driver import Driver, drive
from fakes.many_files import (
    NULL_ENTRY,
    PROD,
    TIME_ENTRY,
    TIME_OLD_ENTRY,
    PerPathStore,
    files_app,
    join_entries,
    line_with,
)
from msgspec.structs import replace

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.conflicts.screen import ConflictScreen


def make_app_with_two_changes() -> LockwardenApp:
    """Return an app with six valid files, of which one was upgraded and one added since the base."""
    good = join_entries(NULL_ENTRY)
    files = {PROD.parent / f"stack{number}" / PROD.name: good for number in range(6)}
    paths = list(files)
    files[paths[3]] = join_entries(NULL_ENTRY, TIME_ENTRY)
    before = {**dict.fromkeys(paths[:5], good), paths[3]: join_entries(NULL_ENTRY, TIME_OLD_ENTRY)}
    return files_app(files, keeper=PerPathStore(before), base="main")


async def check_changed_files_come_first(d: Driver) -> None:
    assert [path.parent.name for path in d.app.files.sessions] == [
        "stack3",
        "stack5",
        "stack0",
        "stack1",
        "stack2",
        "stack4",
    ]
    assert d.app.files.current.parent.name == "stack3"
    assert "± changed" in line_with(d, "stack3/ ")
    assert "± changed" in line_with(d, "stack5/ ")
    assert "±" not in line_with(d, "stack0/ ")
    assert "± 2 changed" in d.text
    await d.press("G", "n")
    assert d.app.files.current.parent.name == "stack3"
    await d.press("n")
    assert d.app.files.current.parent.name == "stack5"


async def check_change_and_path_filters(d: Driver) -> None:
    await d.press("G", "v")
    assert "Lock files: 2 of 6" in d.text
    assert "stack0/" not in d.text
    assert d.app.files.current.parent.name == "stack3"
    await d.press("v", "slash", *"stack4")
    assert "Lock files: 1 of 6" in d.text
    assert d.app.files.current.parent.name == "stack4"
    await d.press("enter", "enter", "q")
    assert "Lock files: 1 of 6" in d.text
    await d.press("escape")
    assert "stack0/" in d.text
    await d.press("slash", *"nowhere")
    assert "Lock files: 0 of 6" in d.text
    assert "no matches, esc to clear" in d.text
    await d.press("escape")
    assert "stack0/" in d.text


def test_list_marks_and_filters_changed_files() -> None:
    drive(
        make_app_with_two_changes(),
        check_changed_files_come_first,
        check_change_and_path_filters,
        size=(120, 30),
    )


def test_conflicted_file_is_listed_as_changed() -> None:
    good = join_entries(NULL_ENTRY)
    paths = [PROD.parent / f"stack{number}" / PROD.name for number in range(3)]
    app = files_app(
        {paths[0]: join_entries(TIME_ENTRY), paths[1]: good, paths[2]: CONFLICT},
        keeper=PerPathStore(dict.fromkeys(paths, good)),
        base="main",
    )
    app.setup = replace(app.setup, conflicts=ConflictsInMemory(Disk(CONFLICT)))

    async def scenario(d: Driver) -> None:
        assert d.app.files.current == paths[2]
        await d.press("v")
        assert "Lock files: 2 of 3" in d.text
        assert "press m to compare both sides" in d.prose
        await d.press("m")
        await d.until(lambda: d.shows(ConflictScreen))
        await d.press("escape", "q", "v", "G", "m")
        assert "this lock file has no merge conflict" in d.lines[-1]

    drive(app, scenario)


def test_change_filter_reports_no_changed_files() -> None:
    good = join_entries(NULL_ENTRY)
    paths = [PROD.parent / f"stack{number}" / PROD.name for number in range(2)]
    app = files_app(dict.fromkeys(paths, good), keeper=PerPathStore(dict.fromkeys(paths, good)), base="main")

    async def scenario(d: Driver) -> None:
        await d.press("v")
        assert "no lock file differs from the base revision" in d.lines[-1]

    drive(app, scenario)


def test_narrow_title_keeps_directory_and_revision() -> None:
    good = join_entries(NULL_ENTRY)
    paths = [PROD.parent / "platform-services" / f"cluster-{number:02}" / PROD.name for number in range(2)]
    app = files_app(dict.fromkeys(paths, good), keeper=PerPathStore(dict.fromkeys(paths, good)), base="main")

    async def scenario(d: Driver) -> None:
        await d.press("enter")
        assert "cluster-00/  against main" in d.lines[0]

    drive(app, scenario, size=(60, 20))
