"""The header's answer to "can I commit this?". The hook is the reference."""

import re

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.fix_project import (
    MIRROR_URL,
    PLANTED_ZH,
    drop_zh,
    require_widget,
)
from end_to_end.rule_changes import MAIN, POLICY, Team, render_ban
from end_to_end.tui_state import audit_in_tui_state, tui_without_screen

from lockwarden.tui.state.commit_verdict import CommitJudge
from lockwarden.tui.state.overview import OverviewBuilder


def ask(team: Team, *arguments: str) -> str:
    with tui_without_screen():
        output = team.run(*arguments, expected=None).out
    return re.match(r"Header: ([\w ]*)", output)[1].strip()


def upgrade(team: Team) -> None:
    team.lock("dev", "new")


def plant(team: Team) -> None:
    team.lock("dev", "old", PLANTED_ZH)


def delete(team: Team) -> None:
    team.git("rm", f"dev/{LOCK_FILE}")


def corrupt(team: Team) -> None:
    team.project.write({f"dev/{LOCK_FILE}": "provider {"})


def move_without_lock_file(team: Team) -> None:
    (team.project.directory / "stage").mkdir()
    team.git("mv", "dev/main.tf", "stage")


def tighten_constraint(team: Team) -> None:
    team.project.write({"dev/main.tf": require_widget("> 1.0.0")})


def ban(team: Team) -> None:
    team.project.write({POLICY: render_ban("1.0.0")})


def upgrade_beside_old_problem(team: Team) -> None:
    team.lock("prod/app", "old", PLANTED_ZH)
    team.merge()
    upgrade(team)


def pin_and_upgrade(team: Team) -> None:
    team.project.publish("old", "new, other key")
    team.merge({POLICY: team.render_pins("old")})
    team.project.write({POLICY: team.render_pins("old", "new, other key")})
    team.lock("dev", "new, other key")


def pin_beside_planted_hash(team: Team) -> None:
    pin_and_upgrade(team)
    team.lock("prod/app", "old", PLANTED_ZH)


def remove_zh(team: Team) -> None:
    """This is an error only with a base, so the TUI's own review passes."""
    team.project.write({f"dev/{LOCK_FILE}": drop_zh(team.project.render("old"))})


def remove_zh_under_ignore_block(team: Team) -> None:
    team.merge({POLICY: 'ignore {\n  codes = ["change-protection-removed"]\n  reason = "Only h1"\n}\n'})
    remove_zh(team)


def downgrade(team: Team) -> None:
    upgrade(team)
    team.merge()
    team.lock("dev", "old")


def lift_ban_and_upgrade(team: Team) -> None:
    team.merge({POLICY: render_ban("1.1.0")})
    team.project.write({POLICY: ""})
    upgrade(team)


def move_old_problem(team: Team) -> None:
    plant(team)
    team.merge()
    team.git("mv", "dev", "stage")


def move_out_of_ban(team: Team) -> None:
    team.merge({f"prod/{POLICY}": render_ban("1.0.0")})
    team.git("mv", "prod/app", "app")


@pytest.mark.parametrize(
    ("change", "verdict", "hook"),
    [
        (upgrade, "Ready to commit", 0),
        (ban, "Ready to commit", 0),
        (upgrade_beside_old_problem, "Ready to commit", 0),
        (pin_and_upgrade, "Commit the policy first", 1),
        (pin_beside_planted_hash, "Cannot commit", 1),
        (downgrade, "Ready to commit", 0),
        (lift_ban_and_upgrade, "Commit the policy first", 1),
        (remove_zh, "Cannot commit", 1),
        (remove_zh_under_ignore_block, "Cannot commit", 1),
        (move_out_of_ban, "Cannot commit", 1),
        (move_old_problem, "Cannot commit", 1),
        (plant, "Cannot commit", 1),
        (delete, "Cannot commit", 1),
        (corrupt, "Cannot commit", 2),
        (move_without_lock_file, "Cannot commit", 1),
        (tighten_constraint, "Cannot commit", 1),
    ],
)
def test_verdict_is_the_hooks(two_roots: Team, change, verdict: str, hook: int) -> None:
    change(two_roots)
    assert ask(two_roots) == ask(two_roots, "--base=HEAD") == verdict
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=hook)


def test_no_verdict_without_a_change_or_with_another_base(two_roots: Team) -> None:
    assert ask(two_roots) == ""
    upgrade(two_roots)
    assert ask(two_roots, f"--base={MAIN}") == ""


def test_change_outside_the_review_is_not_called_ready(two_roots: Team) -> None:
    upgrade(two_roots)
    assert ask(two_roots, "dev") == "Ready to commit"
    two_roots.lock("prod/app", "old", PLANTED_ZH)
    assert ask(two_roots, "dev") == "Partly reviewed"


@pytest.mark.parametrize("name", [f"dev/{LOCK_FILE}", POLICY])
@pytest.mark.parametrize("is_removed", [False, True])
def test_third_version_in_the_index_must_be_replaced(two_roots: Team, name: str, is_removed: bool) -> None:
    two_roots.merge({POLICY: two_roots.render_pins("old")})
    file = two_roots.project.directory / name
    committed = file.read_text()
    if is_removed:
        two_roots.git("rm", "--cached", name)
    else:
        file.write_text("# Staged\n")
        two_roots.git("add", name)
    file.write_text(committed + "\n")
    assert ask(two_roots) == "Stage the fix"
    two_roots.git("add", name)
    assert ask(two_roots) == "Ready to commit"


def test_intent_to_add_stages_no_version(two_roots: Team) -> None:
    two_roots.lock("stage", "old")
    two_roots.git("add", "--intent-to-add", "stage")
    assert ask(two_roots) == "Ready to commit"


def test_commit_that_would_be_incomplete_is_marked(two_roots: Team) -> None:
    """HEAD's pin needs the origin registry. The working tree has dropped the pin, and passes with the mirror."""
    project = two_roots.project
    world = project.publish(mirrored=["old", "new"])
    two_roots.merge({POLICY: two_roots.render_pins("old")})
    project.write({POLICY: "", f"dev/{LOCK_FILE}": drop_zh(project.render("new"))})
    files = audit_in_tui_state(project.build_setup(world, "dev", source=(MIRROR_URL,)))
    overview = OverviewBuilder().build(files)

    (entry,) = overview.roots[project.directory / "dev" / LOCK_FILE].entries
    assert files.exit_code == 0
    assert [concern.code for concern in entry.summary.concerns if concern.awaits_merge] == ["unchecked"]
    assert not overview.verdict.is_ready
    two_roots.git("add", "--all")
    two_roots.run_hook(f"--source={MIRROR_URL}", expected=3)


def test_no_verdict_while_the_audit_runs(two_roots: Team) -> None:
    upgrade(two_roots)
    project = two_roots.project
    files = audit_in_tui_state(project.build_setup(project.publish("old", "new"), "dev"))
    entries = {path: root.entries for path, root in OverviewBuilder().build(files).roots.items()}
    assert CommitJudge().decide(files, entries, is_pending=False).is_ready
    assert CommitJudge().decide(files, entries, is_pending=True) is None
