"""The hook without pre-commit, and among a developer's own tools."""

import re
import shlex
import shutil
import sys

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.checkouts import run_shell
from end_to_end.support.repositories.fix_project import PLANTED_ZH, REMOTE_MODULE, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, ROOT, Team

HOOK = ("check", "--names-follow", "--base=HEAD", "--")
FIX_HOOK = ("fix", "--names-follow", "--")
LOCK = f"dev/{LOCK_FILE}"
PYTHON = shlex.quote(sys.executable)


def install_documented_hook(team: Team) -> None:
    script = re.search(r"#!/bin/sh\n.*--names-follow.*\n", (ROOT / "docs/hooks.md").read_text())[0]
    for name in ("pre-commit", "pre-merge-commit"):
        team.project.write({f".git/hooks/{name}": script.replace('"$HOME/tool/bin/python"', PYTHON)})
    run_shell(team, "chmod +x .git/hooks/*")


@pytest.fixture
def planted(two_roots: Team) -> Team:
    two_roots.lock("dev", "new", PLANTED_ZH)
    two_roots.git("add", "--all")
    return two_roots


@pytest.mark.parametrize("command", ["git add .; git commit", "git commit --all", f"git commit {LOCK}"])
def test_git_blocks_a_planted_hash_and_commits_an_upgrade(two_roots: Team, command: str) -> None:
    install_documented_hook(two_roots)
    two_roots.lock("dev", "new", PLANTED_ZH)
    blocked = run_shell(two_roots, f"{command} -m Plant", check=False)
    assert (blocked.returncode, list_codes(blocked.stderr)) == (1, ["disowned"])

    two_roots.lock("dev", "new")
    assert not run_shell(two_roots, f"{command} -m Upgrade").stderr


@pytest.mark.parametrize(("extra", "exit_code", "code"), [((), 0, "merged-rules-used"), ((PLANTED_ZH,), 1, "disowned")])
def test_merge_that_brings_a_new_pin(two_roots: Team, extra: tuple[str, ...], exit_code: int, code: str) -> None:
    team = two_roots
    team.project.publish("old", "new, other key")
    team.merge({POLICY: team.render_pins("old")})
    team.lock("dev", "new, other key", *extra)
    team.merge({POLICY: team.render_pins("old", "new, other key")})
    run_shell(team, "git switch --create work HEAD~; git commit --allow-empty -m Work")
    install_documented_hook(team)

    result = run_shell(team, "git merge --no-edit origin/main", check=False)

    assert result.returncode == exit_code
    assert code in list_codes(result.stderr)


def test_first_commit_is_checked(planted: Team) -> None:
    planted.git("checkout", "--orphan", "fresh")
    assert list_codes(planted.run(*HOOK, expected=1).out) == ["disowned"]


def test_excluded_and_unstaged_files_are_skipped(planted: Team) -> None:
    project = planted.project
    assert project.lockwarden.run(*HOOK, folder=project.directory, PRE_COMMIT="1").code == 0
    planted.run(*HOOK, "prod/app/main.tf")
    planted.run(*HOOK, "prod/app")
    planted.git("reset")
    planted.run(*HOOK)


def test_repair_that_is_not_staged_blocks_the_commit(planted: Team) -> None:
    planted.run(*FIX_HOOK, expected=1)
    assert planted.project.read_lock("dev") == planted.project.render("new")
    for hook in (HOOK, FIX_HOOK):
        assert f"git add -- {LOCK}" in planted.run(*hook, expected=1).err
        planted.run(*hook, "prod/app")
    planted.git("add", LOCK)
    assert not planted.run(*HOOK).err


def test_partly_staged_policy_does_not_block(two_roots: Team) -> None:
    run_shell(two_roots, f"echo '# One' >{POLICY}; git add {POLICY}; echo '# Two' >>{POLICY}")
    two_roots.run(*HOOK)


@pytest.mark.parametrize(("flags", "exit_code"), [("-I", 0), ("", 2)])
def test_empty_pythonpath_entry_is_harmless_only_if_isolated(two_roots: Team, flags: str, exit_code: int) -> None:
    script = f"PYTHONPATH=:/opt/library {PYTHON} {flags} -m lockwarden.cli {shlex.join(HOOK)}"
    assert run_shell(two_roots, script, check=False).returncode == exit_code


@pytest.mark.parametrize(("value", "inherited"), [(":/opt/library", ""), ("/opt/library", "/opt/library")])
def test_credentials_helper_inherits_only_a_trusted_pythonpath(planted: Team, value: str, inherited: str) -> None:
    script = f"""
    helper=~/.terraform.d/plugins/terraform-credentials-record
    mkdir -p ~/.terraform.d/plugins
    printf '%s\\n' '#!/bin/sh' 'echo "[$PYTHONPATH]" >~/seen; echo {{}}' >"$helper"
    chmod +x "$helper"
    echo 'credentials_helper "record" {{}}' >~/.terraformrc
    unset TF_CLI_CONFIG_FILE
    PYTHONPATH={value} {PYTHON} -I -m lockwarden.cli {shlex.join(HOOK)} >&2 || cat ~/seen
    """
    assert run_shell(planted, script).stdout == f"[{inherited}]\n"


@pytest.mark.parametrize(("inside", "outside"), [("gpg", "git"), ("git", "gpg")])
def test_program_in_the_checkout_is_named_and_not_run(planted: Team, inside: str, outside: str) -> None:
    top = planted.project.directory
    own, system = top / ".tools", top.with_name("system")
    for directory, name in ((own, inside), (system, outside)):
        directory.mkdir()
        (directory / name).symlink_to(shutil.which(name))

    run = planted.project.lockwarden.run
    assert str(own / inside) in run(*HOOK, folder=top, expected=2, PATH=f"{own}:{system}").err
    assert f"{inside} is not installed" in run(*HOOK, folder=top, expected=2, PATH=str(system)).err


def test_half_an_upgrade_is_blocked_until_the_hint_is_followed(two_roots: Team) -> None:
    two_roots.project.write({"dev/main.tf": require_widget("1.1.0") + BACKEND})
    two_roots.git("add", "--all")
    two_roots.run("fix")
    two_roots.run(*FIX_HOOK, expected=1)
    two_roots.run(*HOOK, "prod/app")

    run_shell(two_roots, re.search("`(git add .*?)`", two_roots.run(*HOOK, expected=1).err)[1])
    assert not two_roots.run(*HOOK).err


def test_lock_file_without_its_constraint_is_blocked(two_roots: Team) -> None:
    two_roots.project.write({"dev/main.tf": require_widget("1.1.0") + BACKEND})
    two_roots.run("fix")
    two_roots.git("add", LOCK)
    assert "git add -- dev/main.tf" in two_roots.run(*HOOK, expected=1).err


@pytest.mark.parametrize("staged", ["README.md", "dev/outputs.tf", "prod/app/outputs.tf"])
def test_unstaged_upgrade_does_not_block_other_work(two_roots: Team, staged: str) -> None:
    two_roots.lock("dev", "new")
    two_roots.project.write({staged: 'output "name" {\n  value = 1\n}\n'})
    two_roots.git("add", staged)
    assert not two_roots.run(*HOOK).err


def test_fix_hook_repairs_a_partly_staged_root(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.project.write({"dev/main.tf": require_widget("1.1.0") + BACKEND})
    two_roots.git("add", "dev/main.tf")
    two_roots.run(*FIX_HOOK, expected=1)
    assert two_roots.project.read_lock("dev") == two_roots.project.render("new", constraints="1.1.0")


def test_unstaged_requirement_does_not_block_a_clean_merge(two_roots: Team) -> None:
    two_roots.lock("dev", "new")
    two_roots.merge()
    run_shell(two_roots, "git switch --create work HEAD~; git commit --allow-empty -m Work")
    install_documented_hook(two_roots)
    two_roots.project.write({"dev/main.tf": require_widget(">= 1.0") + BACKEND})
    assert run_shell(two_roots, "git merge --no-edit origin/main", check=False).returncode == 0


@pytest.mark.parametrize(("option", "parents"), [("--no-commit", 2), ("--squash", 1)])
def test_hint_leaves_a_trial_upgrade_out_of_the_commit(two_roots: Team, option: str, parents: int) -> None:
    two_roots.merge({"dev/main.tf": require_widget(">= 1.0") + BACKEND})
    run_shell(two_roots, "git switch --create work HEAD~; git commit --allow-empty -m Work")
    two_roots.lock("dev", "new")
    two_roots.git("merge", option, "origin/main")

    stash, restore = re.findall("`(git stash .*?)`", two_roots.run(*HOOK, expected=1).err)
    run_shell(two_roots, stash)
    two_roots.run(*HOOK)
    two_roots.git("commit", "-m", "Merge")
    assert len(two_roots.git("log", "-1", "--format=%p").split()) == parents
    assert two_roots.git("diff", "--name-only", "HEAD~").split() == ["dev/main.tf"]
    run_shell(two_roots, restore)
    assert two_roots.project.read_lock("dev") == two_roots.project.render("new")


class TestUnstagedModuleCall:
    def stage(self, team: Team, files: dict[str, str], *, then: str = REMOTE_MODULE) -> None:
        team.project.write(files)
        team.git("add", "--all")
        team.project.write({"dev/main.tf": require_widget() + BACKEND + then})

    def test_complete_upgrade_passes(self, two_roots: Team) -> None:
        self.stage(two_roots, {LOCK: two_roots.project.render("new")})
        assert not two_roots.run(*HOOK).err

    def test_planted_hash_is_still_found(self, two_roots: Team) -> None:
        self.stage(two_roots, {LOCK: two_roots.project.render("new", PLANTED_ZH)})
        assert "disowned" in list_codes(two_roots.run(*HOOK, expected=1).out)

    def test_entry_for_that_module_is_blocked(self, two_roots: Team) -> None:
        two_roots.project.publish("old", "old gadget")
        self.stage(two_roots, {LOCK: two_roots.project.render("old gadget") + two_roots.project.render("old")})
        assert "git add -- dev/main.tf" in two_roots.run(*HOOK, expected=1).err

    def test_entry_that_a_committed_module_may_need_passes(self, two_roots: Team) -> None:
        project, committed = two_roots.project, REMOTE_MODULE.replace("vpc", "dns")
        gadget = project.render("old gadget")
        two_roots.merge({LOCK: gadget + project.render("old"), "dev/dns.tf": committed})
        self.stage(two_roots, {LOCK: gadget + project.render("new")})
        assert not two_roots.run(*HOOK).err

    @pytest.mark.parametrize("edited", ["", REMOTE_MODULE.replace("acme/vpc", "acme/network")], ids=["deleted", "new"])
    def test_edit_of_a_staged_call_is_blocked(self, two_roots: Team, edited: str) -> None:
        staged = {LOCK: two_roots.project.render("new"), "dev/main.tf": require_widget() + BACKEND + REMOTE_MODULE}
        self.stage(two_roots, staged, then=edited)
        assert "git add -- dev/main.tf" in two_roots.run(*HOOK, expected=1).err

    @pytest.mark.parametrize(("constraint", "code"), [("", 0), ("< 9.0", 1)], ids=["only a call", "also a constraint"])
    def test_first_of_two_bumps_passes_with_an_unchanged_lock_file(self, two_roots: Team, constraint, code) -> None:
        dns = REMOTE_MODULE.replace("vpc", "dns")
        two_roots.merge({"dev/main.tf": require_widget() + BACKEND + REMOTE_MODULE, "dev/dns.tf": dns})
        self.stage(two_roots, {"dev/dns.tf": dns.replace("acme/dns", "acme/zones")})
        second_bump = REMOTE_MODULE.replace("acme/vpc", "acme/network")
        two_roots.project.write({"dev/main.tf": require_widget(constraint) + BACKEND + second_bump})
        assert ("git add -- dev/main.tf" in two_roots.run(*HOOK, expected=code).err) is bool(code)
