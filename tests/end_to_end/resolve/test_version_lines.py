"""`resolve` and the TUI also merge the constraint that both sides have raised."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import Project, require_widget
from end_to_end.support.repositories.project_merges import start_merge
from end_to_end.support.repositories.rule_changes import BACKEND
from end_to_end.support.tui.live_review import LiveRepository
from fakes.driver import Driver

from lockwarden.tui.screens.file_diff import FileDiffScreen

SHARED = "shared/main.tf"
CALL = BACKEND + 'module "shared" {\n  source = "../shared"\n}\n'
BASE, OURS, THEIRS = ("old", ">= 1.0.0"), ("new", ">= 1.1.0"), ("newest", ">= 2.0.0")


def start_bumps(project: Project, *, ours=OURS, theirs=THEIRS, bumped=("dev", "prod")) -> LiveRepository:
    """Both roots read the constraint in the shared module."""
    world = project.publish(BASE[0], ours[0], theirs[0])
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()

    def render(side: tuple[str, str], roots) -> dict[str, str]:
        lock = project.render(side[0], constraints=side[1])
        return {SHARED: require_widget(side[1])} | {f"{root}/{LOCK_FILE}": lock for root in roots}

    base = render(BASE, ("dev", "prod")) | {"dev/main.tf": CALL, "prod/main.tf": CALL}
    start_merge(project, base=base, ours=render(ours, bumped), theirs=render(theirs, bumped))
    return LiveRepository(project, world)


def read_shared(project: Project) -> str:
    return (project.directory / SHARED).read_text()


def assert_resolved(project: Project, side: tuple[str, str]) -> None:
    assert read_shared(project) == require_widget(side[1])
    assert project.read_lock("dev") == project.read_lock("prod") == project.render(side[0], constraints=side[1])


@pytest.mark.parametrize(("options", "winner"), [((), THEIRS), (("--take", "ours"), OURS)])
def test_line_follows_the_selected_version(project: Project, options, winner) -> None:
    start_bumps(project)
    report = project.run("resolve", "--platform=auto", "-r", "--format=json", *options).report
    assert [[item["resolved"] for item in file["configuration_files"]] for file in report["lock_files"]] == [[True]] * 2
    assert "<<<<<<<" in read_shared(project)

    project.run("resolve", "--platform=auto", "-r", "--write", *options)
    assert_resolved(project, winner)


@pytest.mark.parametrize(
    ("setup", "path", "reason"),
    [
        ({"ours": ("new", ">= 1.1.0, != 2.0.0")}, "-r", "did more than raise"),
        ({}, "prod", "dev reads it too"),
        ({"bumped": ["prod"]}, "-r", "dev reads it too, and locks 1.0.0"),
    ],
)
def test_other_conflict_is_left_with_its_file_and_line(project: Project, setup, path: str, reason: str) -> None:
    start_bumps(project, **setup)
    before, lock = read_shared(project), project.read_lock("prod")
    line = before.splitlines().index("<<<<<<< HEAD") + 1
    output = project.run("resolve", "--platform=auto", path, "--write", expected=1).out
    assert f"{SHARED}:{line}: this conflict needs an editor" in output
    assert reason in output
    assert (read_shared(project), project.read_lock("prod")) == (before, lock)


def test_merged_line_does_not_count_as_the_choice_of_a_new_signer(project: Project) -> None:
    start_bumps(project, theirs=("newest, other key", THEIRS[1]))
    before = read_shared(project), project.read_lock("prod")
    report = project.run("resolve", "--platform=auto", "-r", "--write", "--format=json", expected=1).report
    assert [provider["resolved"] for file in report["lock_files"] for provider in file["providers"]] == [False] * 2
    assert (read_shared(project), project.read_lock("prod")) == before

    project.run("resolve", "--platform=auto", "-r", "--write", "--take", "ours")
    assert_resolved(project, OURS)


def test_tui_writes_and_reverts_the_line_with_both_roots(project: Project) -> None:
    repository = start_bumps(project)
    before = read_shared(project)

    async def scenario(d: Driver) -> None:
        await d.press("m")
        await d.until_shown(f"{SHARED} gets the constraints")
        await d.press("w")
        await d.reach(FileDiffScreen)
        await d.until_shown(f"Also resolves {SHARED}")
        await d.press("y")
        await d.settle()
        assert_resolved(project, THEIRS)

        await d.press("z")
        await d.reach(FileDiffScreen)
        await d.handled()
        await d.press("y")
        await d.settle()
        assert read_shared(project) == before

    repository.open(scenario)


def test_tui_goes_on_once_the_editor_has_resolved_the_line(project: Project) -> None:
    repository = start_bumps(project, ours=("new", ">= 1.1.0, != 1.2.0"))

    async def scenario(d: Driver) -> None:
        await d.press("m")
        await d.until_shown("needs an editor", "cannot write")
        project.write({SHARED: require_widget(THEIRS[1])})
        await d.press("r")
        await d.until_shown("to preview and write")
        assert "needs an editor" not in d.prose

    repository.open(scenario)


def test_roots_that_select_different_sides_leave_the_line(project: Project) -> None:
    start_bumps(project)
    project.write({"dev/limit.tf": require_widget("< 2.0.0")})
    before = read_shared(project)
    output = project.run("resolve", "--platform=auto", "-r", "--write", expected=1).out
    assert "does not select the same side" in output
    assert read_shared(project) == before
