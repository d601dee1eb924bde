"""Every writer of the TUI with the keys that lead to its preview, and a disk that can stall or fail."""

import errno
import os
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1
from end_to_end.support.tui.hint_following import open_repository
from end_to_end.support.tui.live_review import POLICY
from fakes.driver import PATIENCE, drive
from fakes.modules import configuration, modules_app, open_modules_screen

from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.approval import ApprovalScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.version_picker import VersionPickerScreen

ROOTS = ("billing", "network")
NO_SPACE = os.strerror(errno.ENOSPC)


@dataclass
class Disk:
    """Stalls or fails the `fsync` of the files that are being saved below `top`."""

    top: Path = Path()
    is_stalled: bool = False
    room: int | None = None
    """How many more files fit."""
    error: Exception = field(default_factory=lambda: OSError(errno.ENOSPC, NO_SPACE))
    is_waiting: threading.Event = field(default_factory=threading.Event)
    resumed: threading.Event = field(default_factory=threading.Event)

    def sync(self, descriptor):
        if not self._is_being_saved(descriptor):
            return
        if self.is_stalled:
            self.is_waiting.set()
            assert self.resumed.wait(PATIENCE)
        if self.room == 0:
            raise self.error
        if self.room is not None:
            self.room -= 1

    def _is_being_saved(self, descriptor):
        for path in self.top.rglob("*.tmp"):
            with suppress(FileNotFoundError):
                if os.path.samestat(path.stat(), os.fstat(descriptor)):
                    return True
        return False

    def read(self):
        paths = (path for path in self.top.rglob("*") if path.is_file() and ".git" not in path.parts)
        return {path.relative_to(self.top).as_posix(): path.read_bytes() for path in paths}

    def list_changed(self, before):
        return {name for name, _ in self.read().items() ^ before.items()}


# Each of these prepares a repository, and returns a function that runs a scenario in its TUI.


def clean(project):
    return open_repository(project, "old", "new").open


def pinned(project):
    return open_repository(project, "old", pinned="old").open


def planted(project, *other_releases):
    repository = open_repository(project, "old", *other_releases)
    for root in ROOTS:
        repository.lock(root, "old", PLANTED_H1)
    project.commit()
    return repository.open


def deleted(project):
    repository = open_repository(project, "old")
    repository.add_root("stays")
    project.commit()
    for root in ROOTS:
        repository.delete(f"{root}/{LOCK_FILE}")
    return repository.open


def conflicted(project):
    repository = open_repository(project, "old", "new", "newest")
    for branch, release in (("theirs", "new"), ("ours", "newest")):
        repository.git("checkout", "-b", branch, "main")
        for root in ROOTS:
            repository.lock(root, release)
        project.commit()
    with pytest.raises(subprocess.CalledProcessError):
        repository.git("merge", "theirs")
    return repository.open


def mirrored(project, *copies):
    repository = open_repository(project, "old", "new", mirrored=copies or ["linux replaced"])
    return lambda scenario: repository.open(scenario, source=("direct", MIRROR_URL))


def mirrored_upgrade(project):
    return mirrored(project, "old", "new, linux replaced")


def with_modules(project):
    directory = configuration(project.directory / "modules")
    return lambda scenario: drive(modules_app(directory), scenario)


async def give_reason(d):
    await d.until(lambda: d.screen.focused is not None and not d.shows(ReviewScreen) and not d.shows(MirrorScreen))
    await d.fill("a reason")
    await d.press("enter")


async def choose_latest(d):
    await d.reach(VersionPickerScreen)
    await d.press("home", "enter")


async def settle(d):
    await d.settle()


async def trust_selected_mirror(d):
    d.app.policy_controller.trust_mirror(d.app.session.sources[-1])
    await d.until(lambda: not d.shows(ReviewScreen))


async def reach_reason(d):
    await d.reach(ApprovalScreen)


async def reach_mirror(d):
    await d.reach(MirrorScreen)
    await d.settle()


async def query_modules(d):
    await open_modules_screen(d, "r")


@dataclass
class Writer:
    prepare: Callable
    steps: tuple
    """Keys and functions that lead to the preview."""
    key: str
    """The key that would start the same write again."""
    files: set[str]


LOCK_FILES = {f"{root}/{LOCK_FILE}" for root in ROOTS}
APPROVALS = ".lockwarden/approvals.hcl"
WRITERS = {
    "decisions": Writer(planted, ("n", "space", "w"), "w", LOCK_FILES),
    "fix": Writer(planted, ("f",), "f", LOCK_FILES),
    "upgrade": Writer(clean, ("u", choose_latest), "u", LOCK_FILES),
    "restore": Writer(deleted, ("U",), "U", LOCK_FILES),
    "conflict": Writer(conflicted, ("m", settle, "w"), "w", LOCK_FILES),
    "pin": Writer(clean, ("K", "t", "y"), "t", {POLICY}),
    "unpin": Writer(pinned, ("K", "T"), "T", {POLICY}),
    "deny a version": Writer(clean, ("X", give_reason), "X", {POLICY}),
    "deny a key": Writer(clean, ("K", "X", give_reason), "X", {POLICY}),
    "trust a mirror": Writer(lambda project: mirrored(project, "old"), (trust_selected_mirror, "y"), "s", {POLICY}),
    "approve a hash": Writer(planted, ("n", "R", give_reason), "R", {APPROVALS}),
    "approve a mirror": Writer(
        mirrored, ("C", settle, "a", reach_reason, give_reason), "a", {*LOCK_FILES, APPROVALS, POLICY}
    ),
    "upgrade to a mirror's build": Writer(
        mirrored_upgrade,
        ("u", choose_latest, reach_mirror, "A", "a", reach_reason, give_reason),
        "u",
        {*LOCK_FILES, APPROVALS, POLICY},
    ),
    "lock modules": Writer(with_modules, (query_modules, "A"), "A", {"modules/.lockwarden/modules.hcl"}),
    "pin modules": Writer(with_modules, (query_modules, "P"), "P", {"modules/infra/prod/main.tf"}),
}
every_writer = pytest.mark.parametrize("writer", WRITERS.values(), ids=WRITERS)


async def take_steps(d, steps):
    for step in steps:
        if isinstance(step, str):
            await d.press(step)
        else:
            await step(d)


async def preview(d, writer):
    await take_steps(d, writer.steps)
    await d.reach(FileDiffScreen)


async def confirm_on_stalled_disk(d, disk):
    disk.is_stalled = True
    await d.press("y")
    await d.until(disk.is_waiting.is_set)


async def hit(d, *keys):
    """Unlike `press`, this does not wait for a preview."""
    for key in keys:
        d.hit(key)
        await d.handled()


async def return_to_review(d):
    while not d.shows(ReviewScreen):
        await hit(d, "escape")
