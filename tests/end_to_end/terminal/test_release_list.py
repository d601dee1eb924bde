"""The first screen for several lock files, with the real engine: one row per change or release."""

from __future__ import annotations

import asyncio
import random
from pathlib import Path

import pytest
from end_to_end.fix_project import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    MIRROR_URL,
    PLANTED_ZH,
    WINDOWS,
    Project,
    render_rule,
    require_widget,
)
from fakes.audit_runner import app_of
from fakes.driver import Driver, drive
from fakes.lock_files import every_verdict
from fakes.many_files import files_app, repository

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.files.screen import FilesScreen
from lockwarden.tui.releases.screen import ReleasesScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.approval import ApprovalScreen
from lockwarden.tui.screens.choice import QuitScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen

ROOTS = ("a", "b", "c")

SMALL = (80, 24)


def write_roots(project: Project, *contents: str, constraint: str = "") -> None:
    for root, content in zip(ROOTS, contents, strict=True):
        project.write({f"{root}/{LOCK_FILE}": content, f"{root}/main.tf": require_widget(constraint)})


def run(project: Project, world, scenario, size=SMALL) -> int | None:
    app = LockwardenApp(project.build_setup(world, *ROOTS))
    app.animation_level, app.reaction_seconds = "none", 0
    return drive(app, scenario, size=size)


@pytest.fixture(autouse=True)
def _in_project(project: Project, monkeypatch) -> None:
    monkeypatch.chdir(project.directory)
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()


def test_bump_is_one_row_that_names_the_lost_platform_and_is_fixed_in_one_write(project: Project) -> None:
    world = project.publish("old", "new")
    write_roots(project, *[project.render("old")] * 3)
    project.commit()
    write_roots(project, project.render("new"), project.render("new"), project.render("new", platforms=[LINUX]))

    async def scenario(d: Driver) -> None:
        assert d.shows(ReleasesScreen)
        assert d.lines[3].split("  ")[:5] == [
            "▲ acme/widget",
            "1.0.0 → 1.1.0",
            "3 roots",
            "same key",
            f"{DARWIN} h1 lost in 1",
        ]
        assert d.app.files.current.parent.name == "c"
        assert d.lines[-1].startswith(" f Fix")
        await d.press("f")
        await d.reach(FileDiffScreen)
        await d.press("y")
        await d.until_shown("✓ acme/widget")
        assert "f Fix" not in d.lines[-1]

    run(project, world, scenario)
    assert {project.read_lock(root) for root in ROOTS} == {project.render("new")}


def test_root_with_another_policy_or_other_hashes_has_its_own_line(project: Project) -> None:
    world = project.publish("old")
    write_roots(project, project.render("old"), project.render("old"), project.render("old", platforms=[LINUX]))
    project.write({"b/.lockwarden.hcl": render_rule("require", "signed = true")})
    project.commit()

    async def scenario(d: Driver) -> None:
        assert "3 variants" in d.lines[3]
        seen = {d.app.files.current.parent.name}
        for key in ("tab", "j", "j"):
            await d.press(key)
            seen.add(d.app.files.current.parent.name)
        assert seen == set(ROOTS)
        assert "policy b/.lockwarden.hcl" in d.text
        await d.press("enter")
        assert type(d.screen) is ReviewScreen

    run(project, world, scenario, size=(120, 40))


def test_dropping_a_hash_reaches_every_matching_root_in_one_write(project: Project) -> None:
    world = project.publish("old")
    write_roots(project, project.render("old"), *[project.render("old", PLANTED_ZH)] * 2)

    async def scenario(d: Driver) -> None:
        assert "1 disowned in 2" in d.lines[3]
        await d.press("n", "space", "ctrl+c")
        assert d.shows(QuitScreen)
        await d.press("escape", "w")
        await d.reach(FileDiffScreen)
        await d.press("y")
        await d.until_shown("3 passed")
        await d.press("ctrl+c")
        await d.settle()

    assert run(project, world, scenario) == 0
    assert {project.read_lock(root) for root in ROOTS} == {project.render("old")}


def test_adding_new_hashes_covers_all_variants_and_is_one_undo_step(project: Project) -> None:
    world = project.publish("old")
    write_roots(project, *(project.render("old", platforms=locked) for locked in ([DARWIN], [WINDOWS], [LINUX])))

    async def scenario(d: Driver) -> None:
        for key, unsaved in (("a", "ab"), ("z", ""), ("Z", "ab")):
            await d.press(key)
            assert sorted(path.parent.name for path in d.app.files.unwritten) == list(unsaved)

    run(project, world, scenario)


def test_version_that_violates_its_constraint_fails_and_is_found(project: Project) -> None:
    world = project.publish("old", "new", "old gadget")
    write_roots(project, *[project.render("old")] * 3)
    project.write({"b/main.tf": require_widget(">= 1.1"), "c/main.tf": require_widget() + 'provider "extra" {}\n'})

    async def scenario(d: Driver) -> None:
        assert d.lines[3].startswith("✗ provider not locked")
        assert d.lines[4].startswith("✗ acme/widget")
        await d.press("n")
        assert d.app.files.current.parent.name == "b"
        await d.press("tab", "enter")
        assert type(d.screen) is ReviewScreen
        assert any(line.startswith("✗ acme/widget") for line in d.lines)
        assert not d.review_screen.explain_disabled("finding")

    run(project, world, scenario)


def test_rotated_key_is_one_finding_and_its_pin_reaches_every_policy(project: Project) -> None:
    world = project.publish("new, other key")
    write_roots(project, *[project.render("new, other key")] * 3)
    old, new = (project.releases[name].offered[0].fingerprint for name in ("old", "new, other key"))
    pin = f'signing_key "{old}" {{\n  providers = ["registry.terraform.io/acme/*"]\n}}\n'
    project.write({".lockwarden.hcl": pin, "c/.lockwarden.hcl": pin + "# Kept by another team.\n"})
    project.commit()

    async def scenario(d: Driver) -> None:
        assert "3 roots  signing key changed  " in d.lines[3]
        assert old in d.prose
        assert new in d.prose
        await d.press("K", "t", "y")
        await d.reach(FileDiffScreen)
        assert "policy of its base branch" in d.prose
        await d.press("y")
        await d.until_shown("wrote 2 files")
        await d.press("escape")
        assert "3 passed" in d.lines[1]

    run(project, world, scenario, size=(120, 40))
    project.check("-r")


@pytest.mark.parametrize("is_private_path", [False, True], ids=["URL", "directory outside the repository"])
def test_mirror_approval_reaches_every_root(project: Project, tmp_path: Path, *, is_private_path: bool) -> None:
    world = project.publish("old", mirrored=["linux replaced"])
    rebuilt = project.releases["linux replaced"].packages[LINUX]
    archive = tmp_path / "mine/registry.terraform.io/acme/widget" / f"terraform-provider-widget_1.0.0_{LINUX}.zip"
    archive.parent.mkdir(parents=True)
    archive.write_bytes(rebuilt.archive)
    write_roots(project, project.render("old"), project.render("old"), project.render("old", platforms=[LINUX]))
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("s", "a")
        await d.fill(str(tmp_path / "mine") if is_private_path else MIRROR_URL)
        await d.press("enter")
        await d.until_shown("1 different")
        await d.press("space", "a")
        await d.reach(ApprovalScreen)
        await d.fill("our build")
        await d.press("enter", "enter")
        await d.reach(FileDiffScreen)
        await d.press("y")
        await d.until(lambda: d.shows(ReleasesScreen))
        await d.settle()

    run(project, world, scenario, size=(100, 30))
    assert all(rebuilt.h1 in project.read_lock(root) for root in ROOTS)
    assert (project.directory / ".lockwarden/approvals.hcl").read_text().count(rebuilt.h1) == 1
    assert (project.directory / ".lockwarden.hcl").exists() is not is_private_path
    project.check("-r")


def test_base_applies_to_every_root(project: Project) -> None:
    world = project.publish("old", "new")
    for name in ("old", "new"):
        write_roots(project, *[project.render(name)] * 3)
        project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("b", "tab")
        await d.fill("HEAD~1")
        await d.press("enter")
        await d.until_shown("1.0.0 → 1.1.0  3 roots  same key")

    run(project, world, scenario)


def test_file_list_is_one_key_away_and_six_rows_fit_a_small_terminal() -> None:
    async def many(d: Driver) -> None:
        assert d.lines[3].startswith("✗ unreadable lock file")
        await d.press("L")
        assert d.shows(FilesScreen)
        await d.press("L")
        assert d.shows(ReleasesScreen)

    async def single(d: Driver) -> None:
        assert all(provider.address.type in "\n".join(d.lines[:12]) for provider in d.review.providers)
        assert len(d.review.providers) == 6

    drive(files_app(repository(), file_list=False), many, size=SMALL)
    drive(app_of(every_verdict()), single, size=SMALL)


@pytest.mark.parametrize("seed", range(4))
def test_keys_that_arrive_before_a_repaint_do_not_crash(seed: int) -> None:
    generator = random.Random(seed)
    keys = ["enter"] * 6 + ["escape"] * 3 + ["tab", "space", "question_mark", "slash", *"jjknlhiKcsLdvz"]
    app = files_app(repository(), file_list=False) if seed % 2 else app_of(every_verdict())

    async def scenario(d: Driver) -> None:
        for _ in range(120):
            d.hit(*generator.choices(keys, k=generator.randint(1, 3)))
            for _ in range(generator.randrange(12)):
                await asyncio.sleep(0)
        await d.until(lambda: not d.app.message_queue_size)
        assert d.app.is_running
        assert not d.app.crash_reason

    drive(app, scenario, size=SMALL)
