"""Sorting, marking and filtering changed lock files against a base revision."""

from fakes.audit_runner import Disk
from fakes.conflicts import CONFLICT, ConflictsInMemory
from fakes.driver import Driver, drive
from fakes.many_files import NULL_ENTRY, OLD, PROD, TIME_ENTRY, TIME_OLD_ENTRY, PerPathStore, files_app, join_entries
from msgspec.structs import replace

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.conflicts.screen import ConflictScreen
from lockwarden.tui.state.listing import RowKind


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
    assert d.app.files.current.parent.name in {"stack3", "stack5"}
    assert "2 of 6 roots changed since main" in d.lines[0]
    await d.press("L")
    assert list_roots(d)[:2] == ["stack3", "stack5"]


def list_roots(d: Driver) -> list[str]:
    return [row.paths[0].parent.name for row in d.view.listing.rows]


async def check_path_filter(d: Driver) -> None:
    await d.press("L")
    await d.apply_filter("stack4")
    assert list_roots(d) == ["stack4"]
    assert d.app.files.current.parent.name == "stack4"
    assert len(d.visible_hashes) == len(d.provider.rows)
    await d.press("escape")
    assert len(list_roots(d)) == 6
    await d.press("slash", *"zz")
    assert not list_roots(d)
    assert "Nothing matches" in d.detail
    await d.press("escape")
    assert len(list_roots(d)) == 6


def test_list_marks_and_filters_changed_files() -> None:
    drive(
        make_app_with_two_changes(),
        check_changed_files_come_first,
        check_path_filter,
        size=(120, 30),
    )


def test_conflicted_file_comes_first() -> None:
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
        assert "press m to compare both sides" in d.detail
        await d.press("m")
        await d.until(lambda: d.shows(ConflictScreen))
        await d.press("escape", "G", "m")
        assert "this lock file has no merge conflict" in d.message

    drive(app, scenario)


def test_v_lists_the_unchanged_releases() -> None:
    unchanged = join_entries(NULL_ENTRY, TIME_ENTRY)
    before = {PROD: unchanged, OLD: join_entries(NULL_ENTRY)}
    app = files_app(
        {PROD: unchanged, OLD: join_entries(NULL_ENTRY, TIME_OLD_ENTRY)}, keeper=PerPathStore(before), base="main"
    )

    async def scenario(d: Driver) -> None:
        folded, unfolded = [RowKind.RELEASE, RowKind.RELEASES], [RowKind.RELEASE] * 3
        for expected in (folded, unfolded, folded):
            assert [row.kind for row in d.view.listing.rows] == expected
            await d.press("v")
        assert "since main" in d.lines[0]

    drive(app, scenario, size=(60, 20))
