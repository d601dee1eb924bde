"""For a random target and branch, `--branch` and its TUI give the result of a job on a real `git merge`."""

import json
import random
import subprocess

import pytest
from builders.versioned_releases import LOCK_FILE, list_hashes, render_entry
from end_to_end.support.repositories.bot_branches import push_branch
from end_to_end.support.repositories.fix_project import LOCKED, PLANTED_H1, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team, render_ban
from end_to_end.support.tui.tui_state import tui_without_screen

STRANGER = "newest, other key"
GADGET = 'terraform {\n  required_providers {\n    gadget = { source = "acme/gadget" }\n  }\n}\n'
UNIT = """
terraform_binary = "terraform"
generate "versions" {
  path      = "versions.tf"
  if_exists = "overwrite"
  contents  = <<EOT
terraform {
  required_providers {
    widget = { source = "acme/widget", version = "${yamldecode(file(find_in_parent_folders("env.yaml"))).version}" }
  }
}
EOT
}
"""


def constrain(team, layout, constraint):
    """Write the constraint of the root `dev`."""
    files = {
        "plain": {"dev/versions.tf": require_widget(constraint)},
        "module": {"dev/call.tf": 'module "m" {\n  source = "../lib"\n}\n', "lib/main.tf": require_widget(constraint)},
        "symlink": {"lib/versions.txt": require_widget(constraint)},
        "unit": {"dev/terragrunt.hcl": UNIT, "env.yaml": json.dumps({"version": constraint})},
    }
    team.project.write(files[layout])
    link = team.project.directory / "dev/versions.tf"
    if layout == "symlink" and not link.is_symlink():
        link.symlink_to("../lib/versions.txt")


def lock(team, root, widget, *planted, planted_in_gadget=()):
    """Each root has two entries, so that both sides can edit one lock file without a conflict."""
    gadget = team.project.releases["old gadget"]
    entry = render_entry(gadget, [*list_hashes(gadget, LOCKED), *planted_in_gadget], "")
    team.project.write({f"{root}/{LOCK_FILE}": team.project.render(widget, *planted) + "\n" + entry})


def add_root(team, root, widget):
    team.project.write({f"{root}/main.tf": BACKEND + GADGET + require_widget()})
    lock(team, root, widget)


def append_to_policy(team, text):
    team.project.write({POLICY: (team.project.directory / POLICY).read_text() + text})


ON_BRANCH = {
    "upgrade": lambda team, layout: lock(team, "dev", "new"),
    "upgrade both": lambda team, layout: (lock(team, "dev", "new"), lock(team, "prod", "new")),
    "plant": lambda team, layout: lock(team, "dev", "new", PLANTED_H1),
    "stranger": lambda team, layout: lock(team, "dev", STRANGER),
    "constraint": lambda team, layout: constrain(team, layout, ">= 1.1.0"),
    "delete lock file": lambda team, layout: team.git("rm", f"dev/{LOCK_FILE}"),
    "new root": lambda team, layout: add_root(team, "added", "new"),
}
ON_BRANCH_RULES = {
    "same rules": lambda team: None,
    "deny": lambda team: append_to_policy(team, render_ban("1.1.0")),
    "pin": lambda team: append_to_policy(team, team.render_pins(STRANGER)),
}
ON_MAIN = {
    "still": lambda team, layout: None,
    "exclude": lambda team, layout: constrain(team, layout, "!= 1.1.0"),
    "deny": lambda team, layout: append_to_policy(team, render_ban(">= 1.1.0")),
    "upgrade": lambda team, layout: lock(team, "dev", "new"),
    "old error in the root": lambda team, layout: lock(team, "dev", "old", planted_in_gadget=[PLANTED_H1]),
    "old error elsewhere": lambda team, layout: lock(team, "prod", "old", PLANTED_H1),
    "move": lambda team, layout: team.git("mv", "dev", "moved"),
}
SEEDS = [*range(8), *(pytest.param(seed, marks=pytest.mark.thorough) for seed in range(8, 200))]


def run_job(team):
    """Return the result of the job, or None if Git reports a conflict."""
    team.git("switch", "--detach", "main")
    try:
        team.git("merge", "--no-ff", "--no-edit", "origin/bot")
    except subprocess.CalledProcessError:
        return None
    job = {"CI": "true", "GITHUB_ACTIONS": "true", "GITHUB_EVENT_NAME": "pull_request", "GITHUB_BASE_REF": "main"}
    top = team.project.directory
    return team.project.lockwarden.run(
        "check", "--affected-only", folder=top, expected=None, GITHUB_WORKSPACE=str(top), **job
    )


@pytest.mark.parametrize("seed", SEEDS)
def test_the_result_is_that_of_the_job(project, seed):
    pick = random.Random(seed)
    layout = pick.choice(["plain", "module", "symlink", "unit"])
    change, on_main = pick.choice(list(ON_BRANCH)), pick.choice(list(ON_MAIN))
    rules = pick.choice(["same rules", *ON_BRANCH_RULES])
    project.publish("old", "new", STRANGER, "old gadget")
    team = Team.create(project)
    add_root(team, "prod", "old")
    lock(team, "dev", "old")
    project.write({"dev/main.tf": BACKEND + GADGET})
    constrain(team, layout, ">= 1.0.0")
    team.merge({POLICY: team.render_pins("old")})
    team.git("branch", "-M", "main")
    push_branch(team, "bot", lambda team: (ON_BRANCH[change](team, layout), ON_BRANCH_RULES[rules](team)))
    ON_MAIN[on_main](team, layout)
    if team.git("status", "--porcelain"):
        team.merge({"README.md": "news"})

    review = team.run("check", "--branch", "origin/bot", expected=None)
    with tui_without_screen():
        in_tui = team.run("--branch", "origin/bot", expected=None)
    job = run_job(team)

    case = f"{layout}; branch: {change}, {rules}; main: {on_main}\n{review.out}{review.err}"
    assert in_tui.code == review.code, case
    if job is None:
        assert (review.code in {1, 3}, "branch-conflict" in list_codes(review.out)) == (True, True), case
    elif not team.git("diff", "main", "HEAD"):
        assert review.code == 2, case
    else:
        assert "the pull request's target" in job.out
        assert (review.code, sorted(list_codes(review.out))) == (job.code, sorted(list_codes(job.out))), case
