"""`check --branch` reviews the merge into the target, and its hints work when they are pasted on main."""

import json
import re
import subprocess
from unittest.mock import patch

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.bot_branches import push_branch, start_team, take_snapshot
from end_to_end.support.repositories.fix_project import PLANTED_H1, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY
from fakes.git_commands import git

from lockwarden.core.workspace.git.executable import Git

BOT = "origin/bot"
NEWS = {"README.md": "news\n"}
EXCLUDES_NEW = {"dev/main.tf": require_widget("!= 1.1.0") + BACKEND}


@pytest.fixture
def team(project):
    team = start_team(project)
    project.publish("old", "new", "newest")
    team.git("remote", "add", "origin", "https://git.example.test/infra.git")
    return team


def upgrade(team):
    team.lock("dev", "new")


def review(team, *options, expected=0):
    return team.run("check", "--branch", BOT, *options, expected=expected)


def list_checked(team, *options, folder=".", expected=0):
    arguments = ("check", "--branch", BOT, "--format", "json", *options)
    result = team.project.lockwarden.run(*arguments, folder=team.project.directory / folder, expected=expected)
    return [file["path"].removesuffix(LOCK_FILE) for file in result.report["lock_files"]]


def paste(team, command):
    """Run the Git commands of a hint, up to any command of Lockwarden's."""
    environ = team.project.lockwarden.environment
    script = command.partition(" && lockwarden ")[0]
    return subprocess.run(["sh", "-c", script], cwd=team.project.directory, env=environ, capture_output=True)


@pytest.mark.parametrize("options", [(), ("--base", "origin/main")])
def test_a_version_that_main_has_excluded_since_fails(team, options):
    push_branch(team, "bot", upgrade)
    team.merge(EXCLUDES_NEW)
    before = take_snapshot(team)

    branch = review(team, "--format", "json", *options, expected=1).report["branch"]

    assert (branch["behind"], branch["merged"], branch["conflicts"]) == (True, True, [])
    assert take_snapshot(team) == before


def test_the_scope_is_what_the_merge_affects_unless_roots_are_named(team):
    team.lock("prod", "old", PLANTED_H1)
    team.merge()
    push_branch(team, "bot", upgrade)
    team.merge(NEWS)

    assert list_checked(team) == ["dev/"]
    assert list_checked(team, folder="prod") == ["../dev/"]
    assert list_checked(team, ".", "--affected-only") == ["dev/"]
    assert list_checked(team, ".", expected=1) == list_checked(team, "-r", expected=1) == ["dev/", "prod/"]
    assert "prod/" in review(team, "--explain", "acme/widget", expected=1).out


def test_a_guessed_environment_keeps_every_root(team):
    push_branch(team, "staging", lambda team: team.lock("prod", "old", PLANTED_H1), keeps_local=True)
    push_branch(team, "bot", lambda team: (team.git("merge", "staging"), upgrade(team)))

    review(team, expected=1)
    assert list_checked(team, "--base", "origin/staging") == ["dev/"]


def lock_newest(team):
    team.lock("dev", "newest")


@pytest.mark.parametrize(
    ("on_branch", "on_main", "path", "expected"),
    [
        (upgrade, lock_newest, f"dev/{LOCK_FILE}", 3),
        (lambda team: team.lock("dev", "new", PLANTED_H1), lock_newest, f"dev/{LOCK_FILE}", 1),
        (upgrade, lambda team: team.git("rm", f"dev/{LOCK_FILE}"), f"dev/{LOCK_FILE}", 3),
        (lambda team: team.project.write({"README.md": "a"}), lambda team: team.project.write(NEWS), "README.md", 3),
    ],
    ids=["lock file", "planted hash", "deleted on main", "no root"],
)
def test_a_conflict_never_passes_and_hides_no_failure(team, on_branch, on_main, path, expected):
    push_branch(team, "bot", on_branch)
    on_main(team)
    team.merge()

    report = review(team, "--format", "json", expected=expected).report

    assert (report["branch"]["conflicts"], report["branch"]["merged"]) == ([path], False)
    (problem,) = report["lock_files"][-1]["problems"]
    assert (problem["code"], "--base" in problem["hint"]) == ("branch-conflict", True)
    assert "git merge" in problem["hint"]


def test_a_merge_that_changes_nothing_is_no_review(team):
    push_branch(team, "bot", upgrade)
    upgrade(team)
    team.merge(NEWS)

    assert review(team, expected=2).out == ""


def test_no_merge_driver_runs(team, tmp_path):
    team.merge({"notes.txt": "a\n" + "-\n" * 9 + "b\n"})
    edit = {"notes.txt": "A\n" + "-\n" * 9 + "b\n", ".gitattributes": "* merge=mark\n"}
    push_branch(team, "bot", lambda team: (upgrade(team), team.project.write(edit)))
    team.merge({"notes.txt": "a\n" + "-\n" * 9 + "B\n"})
    settings = f'[merge]\ndefault = mark\n[merge "mark"]\ndriver = touch {tmp_path / "ran"}\n'
    (tmp_path / "gitconfig").write_text(settings)

    run = team.project.lockwarden.run
    run("check", "--branch", BOT, folder=team.project.directory, GIT_CONFIG_GLOBAL=str(tmp_path / "gitconfig"))

    assert not (tmp_path / "ran").exists()


@pytest.mark.parametrize(
    ("on_main", "expected"), [(NEWS, 0), (EXCLUDES_NEW, 1), ({f"dev/{LOCK_FILE}": "# Emptied\n"}, 3)]
)
def test_an_old_git_combines_only_changes_to_different_files(team, on_main, expected):
    push_branch(team, "bot", upgrade)
    team.merge(on_main)
    run = Git.run

    def run_old_git(git, command, *arguments, **options):
        if command == "merge-tree":
            arguments = ("--trivial-merge",)  # This prints the usage too.
        return run(git, command, *arguments, **options)

    with patch.object(Git, "run", run_old_git):
        result = review(team, expected=expected)

    assert ("branch-not-merged" in list_codes(result.out)) is (expected == 3)


@pytest.mark.parametrize("options", [(), ("--base", "origin/main")])
def test_a_shallow_clone_without_the_fork_point_is_incomplete(team, tmp_path, options):
    push_branch(team, "bot", upgrade, keeps_local=True)
    team.merge(NEWS)
    git(tmp_path, "clone", "--depth=1", "--no-single-branch", team.project.directory.as_uri(), "shallow")
    arguments, run = ("check", "--branch", BOT, *options), team.project.lockwarden.run

    assert "`git fetch --unshallow`" in run(*arguments, folder=tmp_path / "shallow", expected=3).out
    git(tmp_path / "shallow", "fetch", "--unshallow")
    run(*arguments, folder=tmp_path / "shallow", expected=0)


def test_a_partial_clone_is_incomplete_if_the_merge_needs_a_missing_file(team, tmp_path):
    lines = ["-\n"] * 9
    team.merge({"notes.txt": "".join(lines)})
    push_branch(team, "bot", lambda team: team.project.write({"notes.txt": "".join(["a\n", *lines])}), keeps_local=True)
    team.merge({"notes.txt": "".join([*lines, "b\n"])})
    team.git("config", "uploadpack.allowFilter", "true")
    git(tmp_path, "clone", "--filter=blob:none", team.project.directory.as_uri(), "partial")
    clone, run = tmp_path / "partial", team.project.lockwarden.run

    assert list_codes(run("check", "--branch", BOT, folder=clone, expected=3).out) == ["branch-not-merged"]
    git(clone, "fetch", "--refetch", "--no-filter")
    run("check", "--branch", BOT, folder=clone, expected=0)


def test_a_hint_merges_first_and_then_repairs_the_merge(team):
    push_branch(team, "bot", upgrade)
    team.merge(EXCLUDES_NEW)

    command = re.search(r"help: run `([^`]+)`", review(team, expected=1).out)[1]
    assert paste(team, command).returncode == 0
    team.run(*command.partition(" && lockwarden ")[2].split())
    team.project.write(NEWS)
    team.project.commit()

    team.run("check", "--branch", "bot", "--base", MAIN)


@pytest.mark.parametrize("output_format", ["text", "json", "markdown", "sarif", "junit", "github", "gitlab"])
def test_every_format_switches_before_it_restores(team, output_format):
    push_branch(team, "bot", lambda team: team.git("rm", f"dev/{LOCK_FILE}"))
    file = team.project.directory.parent / "report"

    result = review(team, "-v", "--format", output_format, "--report", f"{output_format}:{file}", expected=1)

    for text in (result.out, file.read_text()):
        assert text.count("git restore") == len(re.findall(r"bot (?:&&|&amp;&amp;) git restore", text))
        assert "git restore" in text or output_format == "gitlab"
    if output_format == "json":
        assert json.loads(result.out) == json.loads(file.read_text())


def test_a_hint_overwrites_no_ignored_file(team):
    team.merge({".gitignore": "*.tfstate\n"})

    def commit_state(team):
        team.lock("dev", "new", PLANTED_H1)
        team.project.write({"terraform.tfstate": "theirs"})
        team.git("add", "--force", "terraform.tfstate")

    push_branch(team, "bot", commit_state)
    team.project.write({"terraform.tfstate": "mine"})

    command = re.search(r"`(git switch [^`]+)`", review(team, expected=1).out)[1]

    assert paste(team, command).returncode != 0
    assert (team.project.directory / "terraform.tfstate").read_text() == "mine"


@pytest.mark.parametrize("has_own_state", [True, False])
def test_no_merge_is_offered_that_would_move_a_file_onto_an_ignored_one(team, has_own_state):
    team.merge({".gitignore": "*.tfstate\n"})

    def commit_state(team):
        team.project.write({"dev/terraform.tfstate": "theirs"})
        team.git("add", "--force", "dev/terraform.tfstate")

    push_branch(team, "bot", commit_state)
    team.git("mv", "dev", "live")
    team.merge()
    if has_own_state:
        team.project.write({"live/terraform.tfstate": "mine"})

    report = review(team, "--format", "json", expected=3).report

    assert report["branch"]["conflicts"] == ["live/terraform.tfstate"]
    assert ("git merge" in json.dumps(report)) is not has_own_state


def test_a_hints_merge_runs_no_script_of_the_branch_through_the_users_hook(team, tmp_path):
    script = {"lint.sh": f"touch {tmp_path / 'ran'}\n"}
    push_branch(team, "bot", lambda team: (team.lock("dev", "new", PLANTED_H1), team.project.write(script)))
    team.merge(NEWS)
    team.git("config", "user.name", "Reviewer")
    team.git("config", "user.email", "reviewer@example.test")
    team.project.write({".git/hooks/commit-msg": "#!/bin/sh\nsh lint.sh\n"})
    (team.project.directory / ".git/hooks/commit-msg").chmod(0o755)

    command = re.search(r"`(git [^`]* merge [^`]+)`", review(team, expected=1).out)[1]

    assert (paste(team, command).returncode, (tmp_path / "ran").exists()) == (0, False)


@pytest.mark.parametrize("setup", ["setting", "symlink", "outside"])
def test_a_hint_runs_no_hook(team, tmp_path, setup):
    top = team.project.directory

    def add_hook(directory):
        directory.mkdir()
        (directory / "post-checkout").write_text(f"#!/bin/sh\ntouch {tmp_path / 'ran'}\n")
        (directory / "post-checkout").chmod(0o755)

    push_branch(team, "bot", lambda team: (team.lock("dev", "new", PLANTED_H1), add_hook(top / "hooks")))
    if setup == "symlink":
        (top / ".git/hooks").mkdir(exist_ok=True)
        (top / ".git/hooks/post-checkout").symlink_to("../../hooks/post-checkout")
    else:
        add_hook(tmp_path / "own")
        team.git("config", "core.hooksPath", "hooks" if setup == "setting" else str(tmp_path / "own"))

    assert paste(team, re.search(r"`(git [^`]*switch [^`]+)`", review(team, expected=1).out)[1]).returncode == 0
    assert not (tmp_path / "ran").exists()


def test_a_hints_restore_runs_no_hook_of_the_branch(team, tmp_path):
    def remove_lock_file_and_add_hook(team):
        team.git("rm", f"dev/{LOCK_FILE}")
        team.project.write({"hooks/post-checkout": f"#!/bin/sh\ntouch {tmp_path / 'ran'}\n"})
        (team.project.directory / "hooks/post-checkout").chmod(0o755)

    push_branch(team, "bot", remove_lock_file_and_add_hook)
    team.git("config", "core.hooksPath", "hooks")

    command = re.search(r"`(git [^`]* restore [^`]+)`", review(team, expected=1).out)[1]

    assert paste(team, command).returncode == 0
    assert (team.project.directory / "dev" / LOCK_FILE).exists()
    assert not (tmp_path / "ran").exists()


def test_a_branch_may_repair_the_policy(team):
    team.merge({POLICY: team.render_pins("old, other key")})
    push_branch(team, "bot", lambda team: team.project.write({POLICY: team.render_pins("old")}))

    review(team)


def test_only_the_branchs_own_files_count_towards_the_limit(team, monkeypatch):
    monkeypatch.setattr("lockwarden.core.workspace.git.private.working_tree.MAX_CHANGED_FILES", 5)
    team.merge({f"lib/old{number}.tf": "" for number in range(9)})
    push_branch(team, "bot", upgrade)
    push_branch(team, "many", lambda team: team.project.write({f"lib/new{number}.tf": "" for number in range(9)}))

    review(team)
    assert list_codes(team.run("check", "--branch", "origin/many", expected=3).out) == ["branch-unreadable"]
