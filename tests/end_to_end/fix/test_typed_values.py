"""`--upgrade` and `--platform` accept values as people type them."""

import pytest
from builders.versioned_releases import DARWIN, LOCK_FILE, PLATFORMS, WINDOWS, render_configuration, render_header
from end_to_end.support.repositories.fix_project import Project

pytestmark = pytest.mark.for_coverage


def render(project: Project, gadget: str, widget: str) -> str:
    return project.render(gadget) + project.render(widget).removeprefix(render_header())


@pytest.mark.parametrize(
    ("arguments", "gadget", "widget"),
    [
        (["--upgrade=acme/widget@v1.1.0"], "old gadget", "new"),
        (["--upgrade=widget=1.1, gadget"], "new gadget", "new"),
        (["--upgrade-all", "--upgrade=widget@1.1.0"], "new gadget", "new"),
        (["--upgrade", "all"], "new gadget", "newest"),
    ],
)
def test_upgrade_spellings(project: Project, arguments: list[str], gadget: str, widget: str) -> None:
    project.publish("old", "new", "newest", "old gadget", "new gadget")
    configuration = render_configuration({"acme/widget": "", "acme/gadget": ""})
    project.write({"main.tf": configuration, LOCK_FILE: render(project, "old gadget", "old")})
    project.run("fix", *arguments)
    assert project.lock_file.read_text() == render(project, gadget, widget)


def test_downgrade_needs_the_full_version(project: Project) -> None:
    project.lock_file.write_text(project.render("new"))
    for version in ("1", "v1.0"):
        project.assert_unchanged(f"--upgrade=widget={version}", expected=2)
    project.assert_fixed(project.render("old"), "--upgrade=widget=1.0.0")


def test_platform_lists(project: Project) -> None:
    project.assert_fixed(project.render("old", platforms=PLATFORMS), f"--platform={DARWIN},{WINDOWS}")
    project.check(f"--platform=auto, {WINDOWS},")
    project.check("--platform=,", expected=2)


@pytest.mark.parametrize(
    ("typed", "meant", "expected"),
    [("macos_arm64", DARWIN, 2), ("LINUX_amd64", "linux_amd64", 2), ("linux_x86_64", "linux_amd64", 2)],
)
def test_platform_in_another_spelling_gets_a_suggestion(project: Project, typed, meant, expected) -> None:
    result = project.check(f"--platform={typed}", expected=expected)
    assert f"did you mean {meant}?" in result.out + result.err
