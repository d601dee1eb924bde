"""Resolving a lock file's merge conflict in the TUI."""

from functools import partial

import pytest
from fakes.audit_runner import Disk
from fakes.conflicts import CONFLICT, PLAIN, ConflictsInMemory, conflict_app
from fakes.driver import Driver, drive

from lockwarden.cli.interactive.read_only import make_read_only
from lockwarden.core.values.errors import LockFileChangedError
from lockwarden.tui.conflicts.screen import ConflictScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.help import HelpScreen


def test_conflict_shows_both_sides_and_writes_after_confirmation() -> None:
    app, disk = conflict_app()

    async def scenario(d: Driver) -> None:
        await d.settle()
        assert d.shows(ConflictScreen)
        assert "conflict markers at lines" in d.text
        assert "2 providers in conflict, 1 unaffected; press w to preview and write" in d.prose
        assert "Selected" in d.text
        assert "✗ 1 unexplained" in d.prose
        assert "Omitted hashes" in d.prose
        await d.press("space")
        assert "no version to switch to" in d.message
        await d.press("j")
        assert "2.3.0, the higher version" in d.prose
        await d.press("question_mark")
        assert d.shows(HelpScreen)
        assert "Merge conflict screen" in d.lines[2]
        await d.press("escape", "k")
        await d.press("w")
        await d.reach(FileDiffScreen)
        await d.press("d")
        assert "-<<<<<<< HEAD" in d.text.replace("- <", "-<")
        await d.press("escape")
        assert disk.saved == []
        await d.press("w")
        await d.reach(FileDiffScreen)
        await d.press("right", "enter")
        await d.settle()
        assert d.shows(ReviewScreen)
        assert disk.saved == [PLAIN]
        assert d.app.session.review is not None

    drive(app, scenario, size=(120, 40))


@pytest.mark.parametrize("end", ["enter", "escape"])
def test_search_writes_nothing(end: str) -> None:
    app, disk = conflict_app()

    async def scenario(d: Driver) -> None:
        await d.settle()
        for key in ("slash", *"aws", end):
            await d.press(key)
            await d.settle()
            assert d.shows(ConflictScreen)
        assert disk.saved == []

        await d.press("w")
        await d.reach(FileDiffScreen)

    drive(app, scenario)


def test_version_can_be_selected_per_provider_or_by_side() -> None:
    app, _ = conflict_app()

    async def scenario(d: Driver) -> None:
        await d.settle()
        await d.press("j")
        for keys, expected in (
            ("space", "2.2.0, the version you selected"),
            ("space", "2.3.0, the version you selected"),
            ("o", "2.2.0, selected from ours"),
            ("t", "2.3.0, selected from theirs"),
            ("u", "2.3.0, the higher version"),
        ):
            d.hit(keys)
            await d.until(partial(_is_shown, d, expected))
        await d.press("d")
        await d.reach(FileDiffScreen)
        await d.press("escape", "escape")
        assert d.shows(ReviewScreen)
        assert "has a merge conflict" in d.text
        await d.press("m")
        await d.settle()
        assert d.shows(ConflictScreen)

    drive(app, scenario, size=(80, 24))


def test_preview_shows_the_evidence_for_an_entry_from_their_side() -> None:
    app, _ = conflict_app()

    async def scenario(d: Driver) -> None:
        await d.settle()
        await d.press("t", "w")
        await d.reach(FileDiffScreen)
        assert "acme/kiln 2.2.0 → 2.3.0" in d.prose
        assert "✓ 4 of 4 confirmed" in d.prose
        assert "<<<<<<< HEAD" not in d.prose
        await d.press("d")
        assert "<<<<<<< HEAD" in d.prose

    drive(app, scenario, size=(80, 24))


def _is_shown(d: Driver, text: str) -> bool:
    return text in d.prose


def test_write_requires_confirmed_hashes() -> None:
    app, disk = conflict_app(files=ConflictsInMemory(Disk(CONFLICT), silent=True))

    async def scenario(d: Driver) -> None:
        await d.settle()
        assert "cannot write the lock file: acme/gauge, acme/kiln would have no confirmed hashes" in d.prose
        await d.press("w")
        assert "provider cannot be locked" in d.message
        assert disk.saved == []

    drive(app, scenario, size=(120, 40))


def test_external_changes_during_resolution_are_reported() -> None:
    disk = Disk(CONFLICT)
    disk.refusal = LockFileChangedError("it was changed since it was read", hint="read it again")
    app, _ = conflict_app(files=ConflictsInMemory(disk))

    async def scenario(d: Driver) -> None:
        await d.settle()
        await d.press("w")
        await d.reach(FileDiffScreen)
        await d.press("right", "enter")
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert "Nothing was written" in d.text
        await d.press("escape")
        disk.data = PLAIN
        await d.press("r")
        await d.settle()
        assert "has no merge conflict" in d.prose
        await d.press("w")
        assert "have not been audited yet" in d.message
        disk.data = CONFLICT.replace(b"=======\n", b"")
        await d.press("r")
        await d.settle()
        assert "Cannot resolve the conflict" in d.prose

    drive(app, scenario, size=(120, 40))


def test_read_only_mode_does_not_write_resolution() -> None:
    app, disk = conflict_app()
    app.setup = make_read_only(app.setup)

    async def scenario(d: Driver) -> None:
        await d.settle()
        await d.press("w")
        await d.reach(FileDiffScreen)
        await d.press("right", "enter")
        await d.settle()
        assert "read-only mode" in d.prose
        assert disk.saved == []

    drive(app, scenario, size=(80, 24))
