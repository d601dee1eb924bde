"""The Git commands at the end of a review. Git runs them, and the check judges the result."""

import shlex
from contextlib import chdir

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.fix_project import PLANTED_ZH, drop_zh
from end_to_end.rule_changes import POLICY, Team
from end_to_end.tui_state import audit_in_tui_state
from msgspec.structs import replace

from lockwarden.tui.render.run_result import CommitStatement, state_commit_verdict
from lockwarden.tui.state.history import Write

ROTATED = "new, other key"


def finish(team: Team, *, is_own_work: bool = True) -> CommitStatement:
    with chdir(team.project.directory):
        files = audit_in_tui_state(team.project.build_setup(team.project.publish("old", ROTATED), paths=(".",)))
    if is_own_work:
        files = replace(files, history=(Write(name="the fix", files=()),), own_pins={team.fingerprint(ROTATED)})
    return state_commit_verdict(files)


def rotate_key(team: Team) -> None:
    team.merge({POLICY: team.render_pins("old")})
    team.project.write({POLICY: team.render_pins("old", ROTATED)})
    team.lock("dev", ROTATED)


def run_line(team: Team, line: str) -> None:
    for command in line.split(" && "):
        _, name, *arguments = shlex.split(command)
        if name == "commit":
            arguments.append("--message=Step")
        team.git(name, *arguments)


@pytest.mark.parametrize("is_staged", [False, True])
def test_commands_commit_the_rules_and_then_the_roots(two_roots: Team, is_staged: bool) -> None:
    rotate_key(two_roots)
    two_roots.lock("-new root", "old")
    if is_staged:
        two_roots.git("add", "dev", "./-new root")
    two_roots.project.write({"dev/secret.tfvars": ""})
    statement = finish(two_roots)
    assert statement.has_passed
    _, rules, roots = statement.steps

    run_line(two_roots, rules)
    assert two_roots.git("show", "--name-only", "--format=").split() == [POLICY]
    two_roots.run("check", "--base=HEAD", expected=0)
    run_line(two_roots, roots)
    assert two_roots.git("status", "--short").split() == ["??", "dev/secret.tfvars"]


def test_repair_of_a_staged_file_is_staged_too(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.git("add", "--all")
    two_roots.lock("dev", "old")
    assert not finish(two_roots, is_own_work=False).steps
    statement = finish(two_roots)
    assert statement.has_passed
    run_line(two_roots, statement.steps[1])
    assert not two_roots.git("status", "--short")


def test_pin_that_came_with_the_change_is_not_called_solved(two_roots: Team) -> None:
    rotate_key(two_roots)
    assert not finish(two_roots, is_own_work=False).has_passed


def test_no_commands_if_the_second_commit_would_fail(two_roots: Team) -> None:
    """Only the comparison with HEAD finds the removed hashes, whichever rules apply."""
    rotate_key(two_roots)
    two_roots.project.write({f"prod/app/{LOCK_FILE}": drop_zh(two_roots.project.render("old"))})
    statement = finish(two_roots)
    assert (statement.has_passed, statement.steps) == (False, ())
    two_roots.git("commit", "--message=Pin", POLICY)
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=1)
