"""A relock with a local build is the entry's fault. Only a release that has changed deserves a ban."""

import re
import shlex

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, render_entry, render_header
from end_to_end.support.repositories.fix_project import PLANTED_H1, PLANTED_ZH, Project, drop_zh
from end_to_end.support.repositories.rule_changes import MAIN, Team

pytestmark = pytest.mark.for_coverage


def relock(project: Project, other_entries: str = "") -> None:
    text = render_header() + other_entries + render_entry(project.releases["old"], [PLANTED_H1])
    project.write({f"dev/{LOCK_FILE}": text})


@pytest.mark.parametrize("options", [(), ("--base", MAIN)])
def test_advised_command_restores_the_entry(two_roots: Team, options: tuple[str, ...]) -> None:
    project = two_roots.project
    relock(project)
    if options:
        project.commit()

    output = project.run("fix", *options, "dev", expected=1).out

    assert not re.search(r"deny \{|the publisher|lockwarden upgrade", output)
    (command,) = set(re.findall(r"`git (restore .*?)`", output))
    two_roots.git(*shlex.split(command))
    assert project.read_lock("dev") == project.render("old")


@pytest.mark.parametrize("situation", ["other edit", "move", "symlink"])
def test_no_command_is_advised_if_it_could_lose_work_or_fail(two_roots: Team, situation: str) -> None:
    project, root = two_roots.project, "renamed"
    relock(project)
    if situation == "move":
        two_roots.git("mv", "dev", root)
    elif situation == "symlink":
        (project.directory / root).symlink_to("dev")
    else:
        root = "dev"
        project.publish("old", "old gadget")
        relock(project, other_entries=project.render("old gadget").removeprefix(render_header()))

    output = project.run("fix", root, expected=1).out

    assert "restore the entry" in output
    assert "git restore" not in output


@pytest.mark.parametrize(
    "doubt", ["no commit", "other version", "missing platform", "bad base", "reverted replacement", "zh"]
)
def test_ban_is_still_advised_if_the_base_does_not_clear_the_release(project: Project, doubt: str) -> None:
    team = Team.create(project, dev="old")
    original, replaced = project.render("old"), project.render("darwin replaced")
    history = {
        "no commit": [],
        "other version": [project.render("new")],
        "missing platform": [drop_zh(project.render("old", platforms=[LINUX]))],
        "bad base": [project.render("darwin replaced", PLANTED_ZH)],
        "reverted replacement": [original, replaced],
        "zh": [replaced],
    }
    for text in history[doubt]:
        team.merge({f"dev/{LOCK_FILE}": text})
    project.write({f"dev/{LOCK_FILE}": original if doubt == "zh" else drop_zh(original)})
    project.publish("darwin replaced", "new")

    output = project.run("fix", "dev", expected=1).out

    assert "deny {" in output
    assert "restore the entry" not in output
