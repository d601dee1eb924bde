"""The TUI against the demo registry, with real signatures, packages and files."""

import shutil
from pathlib import Path

import pytest
from builders.reading import read
from fakes.driver import Driver, drive

from lockwarden.cli.interactive.demo import build_demo_options, build_demo_runtime
from lockwarden.cli.interactive.launch import LaunchOptions, build_app
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.demo.builder import DemoWorld
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.state.progress import Phase


@pytest.fixture
def lock_file(demo_world: DemoWorld, tmp_path: Path) -> Path:
    """A writable copy of the demo lock file."""
    return Path(shutil.copy(demo_world.lock_file, tmp_path))


@pytest.fixture
def app(demo_world: DemoWorld, lock_file: Path) -> LockwardenApp:
    """The app as `lockwarden demo` opens it."""
    demo_app = build_app(
        LaunchOptions(
            paths=(lock_file,),
            options=build_demo_options(demo_world),
            runtime=build_demo_runtime(demo_world, latency=0.0),
            title="demo",
        )
    )
    demo_app.reaction_seconds = 0
    return demo_app


async def wait_for_audit(d: Driver) -> None:
    def finished() -> bool:
        assert d.phase() is not Phase.FAILED, d.app.session.failure
        assert d.app.session.placeholder is None or d.app.session.review is None
        return d.phase() is Phase.FINISHED

    await d.until(finished)
    await d.settle()


def split_lines(data: bytes) -> list[bytes]:
    return data.splitlines(keepends=True)


def test_demo_verdicts_match_and_decisions_are_written(
    app: LockwardenApp, demo_world: DemoWorld, lock_file: Path
) -> None:
    async def scenario(d: Driver) -> None:
        await wait_for_audit(d)
        expected = {(case.address, text): name for case in demo_world.scenarios for text, name in case.verdicts.items()}
        actual = {
            (str(provider.address), row.hash.text): str(row.verdict)
            for provider in d.review.providers
            for row in provider.rows
        }
        assert {key: actual.get(key) for key in expected} == expected
        for verdict in Verdict:
            await d.apply_filter(f"verdict:{verdict}")
            assert d.row.verdict is verdict
            await d.press("escape")
        await check_adding_mirror_hash(d, demo_world, lock_file)
        await check_dropping_planted_hash(d, lock_file)
        await check_external_edit_is_preserved(d, lock_file)

    drive(app, scenario, settled=False, size=(120, 50))


async def check_adding_mirror_hash(d: Driver, demo_world: DemoWorld, lock_file: Path) -> None:
    mismatch = next(case for case in demo_world.scenarios if case.title == "Mirror package mismatch")
    before = split_lines(lock_file.read_bytes())
    await d.apply_filter("ferry linux_amd64")
    rows = {row.hash.text: row for row in d.provider.rows if "linux_amd64" in row.label}
    zhs = [row for row in rows.values() if row.hash.scheme == "zh"]
    assert sorted(row.verdict for row in zhs) == [Verdict.CONFIRMED, Verdict.OFFERED]
    assert all(row.hash.text[:7] in d.text for row in zhs)
    assert d.view.row.attention is Attention.FAILED
    offered = next(row for row in zhs if row.verdict is Verdict.OFFERED)
    assert "serves is not in the checksums" in " ".join(reason.text for reason in offered.reasons)
    await d.press("l")
    while d.row.hash != offered.hash:
        await d.press("down")
    await d.press("space", "w")
    assert "You add" in d.text
    await d.press("right", "enter")
    await d.settle()
    assert d.app.session.review is not None

    after = split_lines(lock_file.read_bytes())
    added = f'    "{offered.hash.text}",\n'.encode()
    assert after != before
    assert [line for line in after if line != added] == before
    assert after.count(added) == 1
    entry = next(provider for provider in read(lock_file).providers if str(provider.address) == mismatch.address)
    assert offered.hash.text in {hash_.hash.text for hash_ in entry.hashes}


async def check_dropping_planted_hash(d: Driver, lock_file: Path) -> None:
    before = split_lines(lock_file.read_bytes())
    await d.press("escape")
    await d.apply_filter("verdict:unexplained")
    removed = f'    "{d.row.hash.text}",\n'.encode()
    await d.press("space", "w", "right", "enter")
    await d.settle()
    assert split_lines(lock_file.read_bytes()) == [line for line in before if line != removed] != before


async def check_external_edit_is_preserved(d: Driver, lock_file: Path) -> None:
    await d.press("escape")
    await d.apply_filter("verdict:disowned")
    await d.press("space", "w")
    lock_file.write_bytes(lock_file.read_bytes() + b"# another hand\n")
    await d.press("right", "enter")
    await d.settle()
    assert "Nothing was written" in d.text
    await d.press("enter")
    await d.settle()
    assert lock_file.read_bytes().endswith(b"# another hand\n")


def test_quit_during_audit_leaves_no_files(
    demo_world: DemoWorld, lock_file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    monkeypatch.setattr("tempfile.tempdir", str(temporary))
    before = lock_file.read_bytes()
    slow = build_app(
        LaunchOptions(
            paths=(lock_file,),
            options=build_demo_options(demo_world),
            runtime=build_demo_runtime(demo_world, latency=0.05),
        )
    )

    async def scenario(d: Driver) -> None:
        await d.until(lambda: d.app.session.progress.done)
        assert d.app.session.progress.running
        await d.press("q")
        await d.settle()

    drive(slow, scenario, settled=False)
    assert lock_file.read_bytes() == before
    assert list(temporary.iterdir()) == []
    assert sorted(path.name for path in lock_file.parent.iterdir()) == [lock_file.name, "temporary"]
