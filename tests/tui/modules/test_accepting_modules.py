"""Accepting and pinning modules in the TUI, with a diff before each write."""

from __future__ import annotations

from pathlib import Path

from fakes.driving import Driver, drive
from fakes.git_commands import git
from fakes.modules import (
    DIGEST,
    FIRST,
    GIT,
    LOCK,
    MAIN,
    OCI,
    SECOND,
    Meanings,
    configuration,
    key_of,
    lock_in,
    modules_app,
    opened_modules,
    pressed,
)
from msgspec.structs import replace

from lockwarden.core.modules.model.resolution import Unresolved
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.file_diff import RESULTS_CHANGED, FileDiffScreen

SECRET = 'module "secret" {\n  source = "https://ada:s3cret@example.test/vpc.zip"\n}\n'


def test_a_moved_source_is_accepted_alone_after_a_look_at_the_difference(tmp_path: Path) -> None:
    directory = configuration(tmp_path)

    async def scenario(d: Driver) -> None:
        await opened_modules(d, "a")
        assert "has not been queried yet; press r" in d.lines[-1]
        await pressed(d, "r")
        assert "press d to see the changes and a to accept them" in d.prose
        await d.press("j")
        assert "press a to lock it" in d.prose
        await d.press("k")
        d.hit("A")
        await d.reach(FileDiffScreen)
        assert "Accepts 1 module source" in d.prose
        assert "network" not in d.prose[: d.prose.index("without being compared")]
        await d.press("enter")
        await d.settle()
        assert lock_in(directory).read_text() == LOCK
        d.hit("a")
        await d.reach(FileDiffScreen)
        assert f"network is locked at {SECOND} but now resolves to {FIRST}" in d.prose
        assert "replacing earlier entries" in d.prose
        assert f'- revision = "{SECOND}"' in d.prose
        assert f'+ revision = "{FIRST}"' in d.prose
        await d.press("right", "enter")
        await d.settle()
        assert "wrote modules.hcl" in d.lines[-1]
        assert lock_in(directory).read_text() == LOCK.replace(SECOND, FIRST).replace(
            "Grace <grace@example.test>", "Ada Example <ada@example.test>"
        ).replace("2026-05-01T08", "2026-06-01T12")
        assert "✓ at accepted revision" in d.text
        await d.press("a")
        assert "already accepted" in d.lines[-1]

    drive(modules_app(directory), scenario, size=(120, 50))


def test_what_is_new_in_a_moved_module_is_shown_file_by_file(tmp_path: Path) -> None:
    files = Meanings()

    async def scenario(d: Driver) -> None:
        await opened_modules(d, "d")
        assert "no diff to show" in d.lines[-1]
        await d.press("r")
        await d.settle()
        files.held = True
        d.hit("d")
        await d.until_shown("downloading packages")
        await d.press("escape")
        await d.settle()
        assert "cancelled" in d.lines[-1]
        files.gate.set()
        d.hit("d")
        await d.reach(FileDiffScreen)
        await d.settle()
        assert f"accepted: {SECOND}" in d.prose
        assert "changed: main.tf, 10 → 44 bytes" in d.prose
        assert '+ resource "null_resource" "run" {}' in d.prose
        assert "removed: old.tf" in d.prose
        assert "3 files changed, 1 unchanged" in d.prose
        await d.press("escape")
        files.diff_result = Unresolved(reason="the repository hangs", hint="try later")
        d.hit("d")
        await d.reach(ConfirmScreen)
        assert "the repository hangs" in d.prose

    drive(modules_app(configuration(tmp_path), files), scenario, size=(120, 40))


def test_pinning_shows_the_difference_and_writes_one_line(tmp_path: Path) -> None:
    directory = configuration(tmp_path, main=SECRET + MAIN)

    async def scenario(d: Driver) -> None:
        await opened_modules(d, "r", "j", "p")
        assert "the module changed upstream" in d.lines[-1]
        await d.press("j")
        d.hit("p")
        await d.reach(FileDiffScreen)
        assert f'- source = "{OCI}?tag=2.0"' in d.prose
        assert f'+source="{OCI}?digest={DIGEST}"' in "".join(d.prose.split())
        assert "s3cret" not in d.text
        await d.press("enter")
        await d.settle()
        assert (directory / "main.tf").read_text() == SECRET + MAIN
        d.hit("P")
        await d.reach(FileDiffScreen)
        await d.press("right", "enter")
        await d.settle()
        assert (directory / "main.tf").read_text() == SECRET + MAIN.replace("?tag=2.0", f"?digest={DIGEST}")
        assert "wrote " in d.lines[-1]
        assert key_of(d) == "cluster"
        assert "✓ immutable, oci" in d.text
        await d.press("p")
        assert "already pinned" in d.lines[-1]

    drive(modules_app(directory), scenario, size=(120, 40))


def test_what_changed_while_the_difference_was_looked_at_is_not_written(tmp_path: Path) -> None:
    directory = configuration(tmp_path)

    async def scenario(d: Driver) -> None:
        await opened_modules(d, "r", "j")
        d.hit("p")
        await d.reach(FileDiffScreen)
        (directory / "main.tf").write_text(MAIN + "# more\n")
        await d.press("right", "enter")
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert "was not written" in d.text
        await d.press("enter")
        assert (directory / "main.tf").read_text() == MAIN + "# more\n"
        d.hit("a")
        await d.reach(FileDiffScreen)
        loaded = d.app.modules.loaded
        assert loaded is not None
        calls = tuple(replace(call, version="9") for call in loaded.listing.calls)
        d.app.modules = replace(d.app.modules, loaded=replace(loaded, listing=replace(loaded.listing, calls=calls)))
        await d.press("right", "enter")
        await d.settle()
        assert RESULTS_CHANGED in d.lines[-1]
        assert lock_in(directory).read_text() == LOCK

    drive(modules_app(directory), scenario, size=(120, 40))


def changed_lock(folder: Path, text: str) -> Path:
    """Create a Git repository that commits `LOCK` and then `text` as its module lock file."""
    root = folder.parents[1]
    (root / ".git").rmdir()
    git(root, "init", "--quiet", "--initial-branch=main")
    git(root, "config", "user.name", "Ada Example")
    git(root, "config", "user.email", "ada@example.test")
    lock_in(folder).parent.mkdir(exist_ok=True)
    for lock, message in ((LOCK, "Accept"), (text, "Bump")):
        lock_in(folder).write_text(lock)
        (folder / ".terraform.lock.hcl").write_text(f"# {message}\n")
        git(root, "add", "--all")
        git(root, "commit", "--quiet", "--message", message)
    return folder


def test_what_a_change_writes_into_the_module_lock_is_told_and_advice_names_keys(tmp_path: Path) -> None:
    added = LOCK.replace(f"{GIT}?ref=v1.2.0", f"{OCI}?tag=2.0").replace(SECOND, DIGEST)
    directory = changed_lock(configuration(tmp_path), LOCK.replace(SECOND, FIRST) + added)

    async def scenario(d: Driver) -> None:
        await opened_modules(d)
        assert "module relocked" in d.prose
        assert f"Accepted            {SECOND}" in d.text
        assert "as recorded at main~1" in d.prose
        assert f"was {SECOND}, now {FIRST}" in d.prose
        assert "press d to review the module's changes. If they are expected, a maintainer" in d.prose
        await d.press("j")
        assert key_of(d) == "cluster"
        assert "the new module lock entry was not verified" in d.prose
        assert "press a to record the module's revision" in d.prose
        assert "lockwarden modules" not in d.prose
        await d.press("r")
        await d.until(lambda: "locks the module at its current upstream revision" in d.prose)

    drive(modules_app(directory, base="main~1"), scenario, size=(120, 50))
