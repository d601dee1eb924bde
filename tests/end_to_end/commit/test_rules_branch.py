"""Rules that must merge first get a branch of their own, which has only the user's edit."""

import subprocess

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import PLANTED_ZH
from end_to_end.support.repositories.rule_changes import APPROVALS, MAIN, POLICY
from end_to_end.support.tui.committing import add_hook, find_offer, list_files, plan, run

from lockwarden.core.commands.committing.branches import list_pushes
from lockwarden.core.commands.committing.model import (
    CommitChoices,
    CommitPlan,
    FileEdit,
    Message,
    Progress,
    RulesBranch,
    Target,
)
from lockwarden.core.commands.committing.rules_branch import RulesBranchError, apply_to_target, find_mergeable_place
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.user_git import GitCommandError

ROTATED = "new, other key"
TRUST = 'mirror "https://evil.example.test/" {\n  providers = ["acme/*"]\n  trusted = true\n}\n'
DENIAL = 'deny {\n  providers = ["acme/gauge"]\n  reason = "Abandoned"\n}\n'


@pytest.fixture(autouse=True)
def _publish_rotated_key(team):
    team.project.publish("old", ROTATED)


def read_policy(team):
    return (team.project.directory / POLICY).read_text()


def pin(team):
    team.project.write({POLICY: read_policy(team) + team.render_pins(ROTATED)})


def start_bot_branch(team, policy=None):
    team.git("switch", "--create", "bot")
    team.lock("dev", ROTATED)
    team.project.write({POLICY: policy or read_policy(team)})
    team.project.commit()


def run_job(team):
    job = {"CI": "true", "GITHUB_BASE_REF": "main"}
    team.project.lockwarden.run("check", folder=team.project.directory, expected=0, **job)


@pytest.mark.parametrize("options", [(), ("--base", "origin/main")], ids=["chosen base", "named base"])
def test_authors_rules_stay_behind_and_both_branches_merge(team, options):
    on_main = read_policy(team)
    start_bot_branch(team, TRUST + on_main)
    team.git("switch", "main")
    team.merge({"README.md": "Main has moved on\n"})
    team.git("switch", "bot")
    pin(team)
    planned = plan(team, *options)
    run(team, planned)

    name = planned.rules_branch.name
    assert team.git("show", f"{name}:{POLICY}") == on_main + team.render_pins(ROTATED)
    assert (list_files(team, name), team.git("rev-parse", f"{name}~")) == ([POLICY], team.git("rev-parse", MAIN))
    assert not team.git("for-each-ref", "--format=%(upstream)", f"refs/heads/{name}").strip()
    assert (team.git("branch", "--show-current"), team.git("status", "--short")) == ("bot\n", "")
    assert list(list_pushes(planned)) == [name, "bot"]
    team.git("merge", "--no-edit", name)


@pytest.mark.parametrize("is_staged", [False, True])
def test_rotation_on_main_leads_to_two_green_jobs(team, is_staged):
    team.lock("dev", ROTATED)
    pin(team)
    if is_staged:
        team.git("add", "--all")
    planned = plan(team)
    assert CommitChoices(stays_on_branch=True).apply(planned).rules_branch is None
    run(team, planned)
    assert (list_files(team, "HEAD~"), list_files(team, "HEAD")) == ([POLICY], [f"dev/{LOCK_FILE}"])

    team.git("switch", planned.rules_branch.name)
    run_job(team)
    team.git("update-ref", MAIN, "HEAD")
    team.git("switch", planned.new_branch)
    team.git("merge", "--no-edit", MAIN)
    run_job(team)


def test_key_file_goes_with_the_pin_but_the_module_lock_does_not(team):
    start_bot_branch(team)
    key_file = f".lockwarden/keys/{team.fingerprint(ROTATED)}.asc"
    block = team.render_pins(ROTATED).replace("}", f'public_key = "{key_file}"\n}}')
    armor = team.project.releases[ROTATED].offered[0].armor
    team.project.write({POLICY: read_policy(team) + block, key_file: armor, ".lockwarden/modules.hcl": ""})
    planned = plan(team)
    run(team, planned)
    assert list_files(team, planned.rules_branch.name) == [POLICY, key_file]
    assert list_files(team, "bot") == [POLICY, key_file, ".lockwarden/modules.hcl"]


@pytest.mark.parametrize("options", [(), ("--base", "origin/main")], ids=["chosen base", "named base"])
def test_pin_does_not_excuse_a_planted_hash(team, options):
    start_bot_branch(team, TRUST + read_policy(team))
    pin(team)
    team.lock("prod", ROTATED, PLANTED_ZH)
    assert find_offer(team, *options).request is None


def test_second_attempt_reuses_the_branch_and_no_hook_runs_for_it(team):
    start_bot_branch(team)
    pin(team)
    add_hook(team, "pre-commit", "exit 1")
    add_hook(team, "reference-transaction", "exit 1")
    first, progress = plan(team), Progress()
    with pytest.raises(GitCommandError):
        run(team, first, progress)
    assert (len(progress.done), len(progress.remaining)) == (1, 1)
    assert read_policy(team).endswith(team.render_pins(ROTATED))
    again = plan(team)
    assert (again.rules_branch.name, again.rules_branch.exists) == (first.rules_branch.name, True)
    for name in ("pre-commit", "reference-transaction"):
        add_hook(team, name, "exit 0")
    run(team, again)
    assert list_files(team, "bot") == [POLICY]


def test_deleted_file_is_deleted_on_the_branch_only(team):
    target = Target("main", team.git("rev-parse", "main").strip())
    edits = (FileEdit(POLICY, read_policy(team).encode(), None),)
    branch = RulesBranch(name="rules", target=target, message=Message("Delete the policy"), edits=edits)
    run(team, CommitPlan(top=team.project.directory, rules_branch=branch))
    assert team.git("diff", "--name-status", "main", "rules").split() == ["D", POLICY]
    assert not team.git("status", "--short")


def test_existing_branch_is_never_moved(team):
    start_bot_branch(team)
    pin(team)
    planned = plan(team)
    team.git("branch", planned.rules_branch.name, "bot")
    with pytest.raises(GitCommandError):
        run(team, planned)
    assert team.git("rev-parse", planned.rules_branch.name) == team.git("rev-parse", "bot")
    assert plan(team).rules_branch.name == f"{planned.rules_branch.name}-2"


def append_on_main(team, block):
    team.git("switch", "main")
    team.merge({POLICY: read_policy(team) + block})
    team.git("switch", "bot")


@pytest.mark.parametrize(
    ("by_target", "by_author", "is_staged"), [(DENIAL, "", False), ("", TRUST, True)], ids=["target", "author"]
)
def test_pin_moves_up_if_another_block_was_appended(team, by_target, by_author, is_staged):
    on_main, block = read_policy(team), team.render_pins(ROTATED)
    start_bot_branch(team, on_main + by_author)
    if by_target:
        append_on_main(team, by_target)
    pin(team)
    if is_staged:
        team.git("add", POLICY)
    planned = plan(team)
    assert read_policy(team).endswith(block)
    run(team, planned)

    name, moved = planned.rules_branch.name, f"{block.strip()}\n\n"
    assert team.git("show", f"{name}:{POLICY}").replace(moved, "") == on_main + by_target
    assert not team.git("status", "--short")
    team.git("merge", "--no-edit", name)
    assert read_policy(team).count(moved) == 1
    assert read_policy(team).replace(moved, "") == on_main + by_target + by_author


def test_pin_that_the_target_has_by_now_is_refused(team):
    start_bot_branch(team)
    append_on_main(team, f"# Another reason\n{team.render_pins(ROTATED)}")
    git = Git.create(team.project.directory, team.project.lockwarden.environment)
    before = read_policy(team).encode()
    edit = FileEdit(POLICY, before, before + team.render_pins(ROTATED).encode())
    target = Target("main", team.git("rev-parse", "main").strip())
    with pytest.raises(RulesBranchError):
        apply_to_target(git, [find_mergeable_place(git, edit, target)], target)


def test_edit_that_does_not_apply_is_refused(team):
    """The first block for a mirror wins, so the user's cannot move above the author's."""
    start_bot_branch(team, read_policy(team) + TRUST)
    pin(team)
    team.project.write({POLICY: read_policy(team) + TRUST.replace("evil", "other")})
    with pytest.raises(RulesBranchError, match="does not apply"):
        plan(team)


def test_policy_that_is_a_symlink_on_the_target_is_refused(team):
    policy = team.project.directory / POLICY
    policy.rename(policy.with_name("rules.hcl"))
    policy.symlink_to("rules.hcl")
    team.merge()
    git = Git.create(team.project.directory, team.project.lockwarden.environment)
    edit = FileEdit(POLICY, policy.read_bytes(), policy.read_bytes() + b"# More\n")
    with pytest.raises(GitError) as raised:
        apply_to_target(git, [edit], Target("main", team.git("rev-parse", "main").strip()))
    assert raised.value.code == "not-a-file"


def test_signed_approvals_apply_only_as_a_whole(team):
    """The signature would not fit a file that lacks the record of the branch's author."""
    team.merge({APPROVALS: "# 1\n\n\n\n"})
    git = Git.create(team.project.directory, team.project.lockwarden.environment)
    target = Target("main", team.git("rev-parse", "main").strip())
    approvals = FileEdit(APPROVALS, b"# Author\n# 1\n\n\n\n", b"# Author\n# 1\n\n\n\n# User\n")
    assert apply_to_target(git, [approvals], target)[0].after == b"# 1\n\n\n\n# User\n"
    with pytest.raises(RulesBranchError):
        apply_to_target(git, [approvals, FileEdit(f"{APPROVALS}.sig", None, b"Signature")], target)


def test_commit_is_signed_if_git_is_set_to_sign(team, tmp_path):
    key = tmp_path / "key"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    start_bot_branch(team)
    for name, value in {"gpg.format": "ssh", "user.signingKey": str(key), "commit.gpgSign": "true"}.items():
        team.git("config", name, value)
    pin(team)
    planned = plan(team)
    run(team, planned)
    assert "BEGIN SSH SIGNATURE" in team.git("cat-file", "commit", planned.rules_branch.name)
