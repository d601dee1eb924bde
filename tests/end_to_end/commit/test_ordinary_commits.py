"""The commit that the TUI makes is the one of its preview. Real Git makes it, and real hooks interfere."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import PLANTED_ZH
from end_to_end.support.repositories.rule_changes import APPROVALS, MAIN
from end_to_end.support.repositories.trust_setups import render_approvals
from end_to_end.support.tui.committing import add_hook, find_offer, list_files, plan, run

from lockwarden.core.commands.committing.branches import list_pushes
from lockwarden.core.commands.committing.model import CommitChoices, Progress, Status
from lockwarden.core.commands.committing.running import OutdatedPlanError, UnexpectedCommitError
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.user_git import GitCommandError
from lockwarden.tui.state import commit_offer

DEV, PROD = f"dev/{LOCK_FILE}", f"prod/{LOCK_FILE}"


def test_routine_bump_goes_on_a_new_branch_with_only_its_files(team):
    team.lock("dev", "new")
    team.lock("prod", "new")
    team.project.write({"README.md": "Edited\n", "dev/secret.tfvars": ""})
    planned = plan(team, "..", directory="dev")
    assert planned.left_out == ("dev/secret.tfvars",)
    run(team, planned)

    assert team.git("log", "-1", "--format=%B").strip() == "Upgrade acme/widget from 1.0.0 to 1.1.0 in 2 roots"
    assert list_files(team, "HEAD") == [DEV, PROD]
    assert team.git("rev-parse", "main") == team.git("rev-parse", MAIN) == team.git("rev-parse", "HEAD~")
    assert team.git("status", "--short").split() == ["M", "README.md", "??", "dev/secret.tfvars"]
    assert list(list_pushes(planned).values()) == ["git push -u origin upgrade-acme-widget-1.1.0"]
    assert CommitChoices(stays_on_branch=True).apply(planned).commit_branch == "main"


def test_staged_version_of_another_file_is_previewed_and_committed(team):
    team.git("switch", "--create", "topic")
    team.lock("dev", "new")
    team.project.write({"README.md": "Staged\n"})
    team.git("add", "--all")
    team.project.write({"README.md": "Not staged\n"})
    planned = plan(team)
    assert {file.name: file.is_unreviewed for file in planned.commits[0].files} == {"README.md": True, DEV: False}
    run(team, planned)
    assert (team.git("branch", "--show-current"), team.git("show", "HEAD:README.md")) == ("topic\n", "Staged\n")
    assert (team.project.directory / "README.md").read_text() == "Not staged\n"


def test_paths_are_literal_and_a_deleted_root_lists_its_files(team):
    team.project.write({"prod/run.sh": ""})
    team.merge()
    (team.project.directory / "prod").rename(team.project.directory / ":(glob)*")
    add_hook(team, "pre-commit", "git diff --cached --name-only -- '*.tf' | grep -q main.tf")
    planned = plan(team)
    run(team, planned)
    statuses = {file.name: file.status for file in planned.commits[0].files}
    assert list_files(team, "HEAD") == list(statuses)
    assert (statuses["prod/run.sh"], statuses[":(glob)*/main.tf"]) == (Status.DELETED, Status.ADDED)
    assert ":(glob)*/run.sh" not in statuses


def test_failing_hook_stops_the_run_and_loses_nothing(team):
    team.lock("dev", "new")
    add_hook(team, "pre-commit", "exit 1")
    progress = Progress()
    with pytest.raises(GitCommandError):
        run(team, plan(team), progress)
    assert (len(progress.done), len(progress.remaining), progress.has_staged) == (1, 1, True)
    assert team.project.read_lock("dev") == team.project.render("new")

    add_hook(team, "pre-commit", "exit 0")
    run(team, plan(team))
    assert list_files(team, "upgrade-acme-widget-1.1.0") == [DEV]


@pytest.mark.parametrize(
    ("hook", "script", "error"),
    [
        ("pre-commit", f"echo '# formatted' >> {DEV}; git add {DEV}", UnexpectedCommitError),
        ("pre-commit", "touch extra; git add extra", UnexpectedCommitError),
        ("commit-msg", 'echo Other > "$1"', UnexpectedCommitError),
        ("post-commit", "git -c core.hooksPath=/dev/null commit --allow-empty -m More", UnexpectedCommitError),
        ("post-checkout", f"echo '# formatted' >> {DEV}", OutdatedPlanError),
        ("post-checkout", "touch extra; git add extra", OutdatedPlanError),
    ],
)
def test_hook_that_changes_the_commit_is_noticed(team, hook, script, error):
    team.lock("dev", "new")
    add_hook(team, hook, script)
    with pytest.raises(error):
        run(team, plan(team))
    assert (team.git("rev-parse", "HEAD") == team.git("rev-parse", "main")) is (error is OutdatedPlanError)


def test_first_commit_of_a_repository(team):
    team.git("checkout", "--orphan", "first")
    run(team, plan(team))
    assert team.git("log", "--format=%s").strip() == "Lock acme/widget 1.0.0 in 2 roots"


@pytest.mark.parametrize(
    ("settings", "push"),
    [
        ({"remote": "origin", "merge": "refs/heads/topic"}, "git push origin topic"),
        ({"remote": "origin", "merge": "refs/heads/main"}, "git push -u origin topic:topic"),
        ({"remote": "https://token@git.example.test/fork", "merge": "refs/heads/topic"}, "git push"),
    ],
)
def test_push_never_goes_to_the_target(team, settings, push):
    team.git("switch", "--create", "topic")
    for name, value in settings.items():
        team.git("config", f"branch.topic.{name}", value)
    team.lock("dev", "new")
    assert list_pushes(plan(team)) == {"topic": push}


class TestRefusals:
    def test_nothing_to_commit_and_a_failing_change(self, team):
        assert find_offer(team).refusal is commit_offer.NOTHING
        team.lock("dev", "new", PLANTED_ZH)
        assert find_offer(team).refusal is commit_offer.FAILING

    def test_unfinished_merge_or_revert(self, team):
        team.git("switch", "--create", "topic")
        team.lock("dev", "new")
        team.project.commit()
        team.git("revert", "--no-commit", "HEAD")
        with pytest.raises(InputError, match="revert"):
            plan(team)
        team.git("revert", "--abort")
        team.git("switch", "main")
        team.git("merge", "--no-ff", "--no-commit", "topic")
        assert find_offer(team).refusal is commit_offer.MERGING

    @pytest.mark.parametrize("flag", ["--assume-unchanged", "--skip-worktree"])
    def test_edited_file_that_git_would_not_add(self, team, flag):
        team.lock("dev", "new")
        team.git("update-index", flag, PROD)
        assert [file.name for file in plan(team).commits[0].files] == [DEV]
        team.lock("prod", "new")
        with pytest.raises(InputError, match=PROD):
            plan(team)

    def test_signed_approvals_need_a_new_signature(self, team):
        team.project.write({APPROVALS: render_approvals(team.project)})
        assert find_offer(team).needs_signature
        team.project.write({APPROVALS: "approval" + render_approvals(team.project).partition("approval")[2]})
        assert plan(team).commits[0].message == (
            "Approve 2 hashes of acme/widget 1.0.0",
            "Reason: Built with the FIPS toolchain",
        )


class TestNamedBase:
    @pytest.mark.parametrize(
        ("name", "mode", "is_unread"),
        [
            ("dev/outputs.tf", 0o644, False),
            (".pre-commit-config.yaml", 0o644, True),
            ("hooks/a.tf", 0o755, True),
            ("units/terragrunt.hcl", 0o644, True),
        ],
    )
    def test_branch_that_could_bring_a_hook(self, team, name, mode, is_unread):
        team.git("switch", "--create", "topic")
        team.project.write({name: "# An edit\n"})
        (team.project.directory / name).chmod(mode)
        team.project.commit()
        team.lock("dev", "new")
        assert plan(team, "--base", "origin/main").unread_files == ((name,) if is_unread else ())

    def test_change_must_pass_the_rules_of_the_base(self, team):
        team.project.publish("old", "new, other key")
        team.git("switch", "--create", "topic")
        team.project.write({".lockwarden.hcl": team.render_pins("old", "new, other key")})
        team.project.commit()
        team.lock("dev", "new, other key")
        assert find_offer(team, "--base", "origin/main").refusal is commit_offer.FAILING
