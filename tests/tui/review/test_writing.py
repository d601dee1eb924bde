"""Writing decisions to the lock file after the user confirms the diff."""

from builders.reading import parse
from fakes.audit_runner import Disk
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import EDGE, NULL, PLANTED, every_verdict, many

from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.diff import DiffScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen


def test_diff_lists_all_remaining_findings() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("space", "w")
        assert "and 2 more below the diff" in d.text
        await d.press("j", "k", "pagedown", "pageup")
        assert d.text.count("Still locked:") == 7

    drive(app_of(many(8, 4)), scenario, size=(120, 40))


def test_added_hash_is_locked_and_confirmed_after_write() -> None:
    disk = Disk(every_verdict().data)
    added = HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))

    async def scenario(d: Driver) -> None:
        await d.press("A", "w", "right", "enter")
        await d.settle()
        rows = {row.hash.text: row for row in d.review.get_provider(NULL.address).rows}
        assert rows[added.hash].locked
        assert rows[added.hash].verdict is Verdict.CONFIRMED

    drive(app_of(every_verdict(), disk=disk), scenario)
    entry = parse(disk.data, path="x").provider(NULL.address)
    assert entry is not None
    assert added.hash in {hash_.hash.text for hash_ in entry.hashes}


async def check_enter_cancels_write(d: Driver) -> None:
    await d.press("space", "w", "enter")
    await d.settle()
    assert d.shows(ReviewScreen)


async def drop_all(d: Driver, *, keep: str = "") -> None:
    """Drop every locked hash of corp/edge."""
    await d.select(EDGE.address)
    keys = [HashKey.from_hash(d.provider.address, row.hash) for row in d.provider.rows if row.locked]
    chosen = [(key, Decision.UNDECIDED if key.hash == keep else Decision.DROP) for key in keys]
    d.review_screen.decision_actions.apply(d.review.decisions.decide(chosen), "")
    await d.handled()


def test_removing_protection_needs_second_confirmation() -> None:
    disk = Disk(every_verdict().data)

    async def scenario(d: Driver) -> None:
        await drop_all(d, keep=PLANTED.text)
        await d.press("w")
        assert "✗ corp/edge: only 1 unverified hash would remain" in d.prose
        assert "`init` would start to fail on" in d.prose
        assert d.prose.index("would remain") < d.prose.index("Writing drops")
        await d.press("right", "enter")
        assert d.shows(ConfirmScreen)
        assert "Remove checksum protection from corp/edge" in d.prose
        assert "Write unprotected (y)" in d.prose
        await d.press("enter")
        await d.settle()
        assert not disk.saved
        await d.press("w", "right", "enter", "right", "enter")
        await d.settle()
        assert "wrote 1 lock file" in d.message

    drive(app_of(every_verdict(), disk=disk), scenario, size=(80, 24))
    assert len(disk.saved) == 1


async def check_dropping_all_hashes_warns(d: Driver) -> None:
    await drop_all(d)
    await d.press("w")
    assert "no h1 or zh hash would remain, so `init` would accept any package" in d.prose
    assert "fail on" not in d.prose


async def check_stale_confirmation_reopens_diff(d: Driver) -> None:
    await drop_all(d)
    await d.press("w", "right", "enter")
    await drop_all(d, keep=PLANTED.text)
    await d.press("right", "enter")
    await d.reach(DiffScreen)
    assert "review the diff again" in d.prose


async def check_platforms_include_unsaved_decisions(d: Driver) -> None:
    await d.select(EDGE.address)
    await d.press("c")
    assert "linux_amd64 h1 and zh" in d.detail
    await drop_all(d, keep=PLANTED.text)
    assert "✗ linux_amd64 none" in d.detail


def test_undo_reverts_write_and_restores_decisions() -> None:
    disk = Disk(every_verdict().data)

    async def scenario(d: Driver) -> None:
        await d.select(EDGE.address)
        await d.press("space", "w")
        assert f'-     "{PLANTED.text}",' in d.text
        await d.press("right", "enter")
        await d.settle()
        assert PLANTED not in {row.hash for row in d.provider.rows}
        assert "wrote 1 lock file" in d.message
        assert not d.review.changes
        await d.press("z")
        assert d.shows(FileDiffScreen)
        assert f'+     "{PLANTED.text}",' in d.text
        await d.press("right", "enter")
        await d.settle()
        assert "reverted the write" in d.message
        assert d.decided(HashKey.from_hash(d.review.providers[4].address, PLANTED)) is Decision.DROP
        assert len(d.review.changes) == 1
        await d.press("z", "z")
        assert "nothing to undo" in d.message

    drive(app_of(every_verdict(), disk=disk), scenario, size=(120, 40))
    line = f'    "{PLANTED.text}",\n'.encode()
    assert disk.saved == [every_verdict().data.replace(line, b""), every_verdict().data]


def test_revert_warns_about_removing_protection() -> None:
    begin, end = (every_verdict().data.index(marker) for marker in (b"  hashes = [", b"  ]\n"))
    data = every_verdict().data[:begin] + every_verdict().data[end + len(b"  ]\n") :]
    disk = Disk(data)

    async def scenario(d: Driver) -> None:
        await d.select(NULL.address)
        await d.press("a", "w", "right", "enter")
        await d.settle()
        await d.press("z")
        warning = "acme/null: no h1 or zh hash would remain, so `init` would accept any package"
        assert d.prose.index("Reverts the last write") < d.prose.index(warning) < d.prose.index('provider "')
        assert "cancel to leave the file unchanged" in d.prose
        assert "to undo" not in d.prose
        assert "Revert" in d.prose.split()
        await d.press("enter")
        await d.settle()
        assert len(disk.saved) == 1
        await d.press("z", "right", "enter")
        await d.settle()
        assert "reverted the write" in d.prose

    drive(app_of(every_verdict(), disk=disk), scenario, size=(80, 24))
    assert disk.saved[1:] == [data]


def test_externally_modified_file_is_not_reverted() -> None:
    disk = Disk(every_verdict().data)

    async def scenario(d: Driver) -> None:
        await d.press("space", "w", "right", "enter")
        await d.settle()
        disk.data = every_verdict().data + b"# by somebody else\n"
        d.app.loader.reload()
        await d.settle()
        await d.press("z")
        assert d.shows(ReviewScreen)
        assert "cannot undo the last write" in d.message

    drive(app_of(every_verdict(), disk=disk), scenario)
    assert len(disk.saved) == 1


def test_nothing_is_written_without_confirmation() -> None:
    disk = Disk(every_verdict().data)
    drive(
        app_of(every_verdict(), disk=disk),
        check_enter_cancels_write,
        check_dropping_all_hashes_warns,
        check_stale_confirmation_reopens_diff,
        check_platforms_include_unsaved_decisions,
        size=(120, 50),
    )
    assert not disk.saved
