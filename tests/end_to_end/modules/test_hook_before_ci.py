"""While CI is still to come, the modules hook only warns in three cases. Each has a neighbour that still blocks."""

import hashlib
import json
import re
import shlex
import subprocess
import sys

import pytest
from end_to_end.support.modules.module_checks import HEADER, LOCK
from end_to_end.support.modules.module_packages import HOST, call
from end_to_end.support.modules.module_team import FROM_CHANGE, registry_call, summarize_text

from lockwarden.core.review.modules.model.module_lock import read_module_lock

EXACT, RANGE, PARENT = registry_call("vpc"), registry_call("vpc", "~> 1.0"), registry_call("eks")
BACKEND = 'terraform {\n  backend "local" {}\n}\n'
NEEDS_PROVIDER = 'terraform {\n  required_providers {\n    widget = { source = "acme/widget" }\n  }\n}\n'
COPY = "dev/.terraform/modules"
FORBIDDEN = 403
"""Unlike a server error, a refusal is not retried."""


def answer(exit_code, *codes):
    return exit_code, {f"module-{code}" for code in codes}


def run_hook(team, *arguments, **variables):
    return summarize_text(team.run_git_hook(*arguments, **variables))


def edit_resource(team):
    team.write({"dev/outputs.tf": ""})


def refuse(team, path="/"):
    team.down, team.down_status = path, FORBIDDEN


def bump(team):
    team.publish("vpc", "1.1.0")
    team.root("dev", registry_call("vpc", "1.1.0"))
    team.relock("vpc")


def install_parent_and_child(team):
    team.install("dev", "eks")
    manifest = json.loads((team.top / COPY / "modules.json").read_text())
    child = {
        "Key": "eks.vpc",
        "Source": f"{HOST}/acme/vpc/aws",
        "Version": "1.0.0",
        "Dir": ".terraform/modules/eks.vpc",
    }
    manifest["Modules"].append(child)
    team.write({f"{COPY}/modules.json": json.dumps(manifest)})
    team.write({f"{COPY}/eks.vpc/main.tf": team.releases["vpc"]["1.0.0"]["main.tf"]})


@pytest.fixture
def team(module_team):
    return module_team


class TestInstalledCopy:
    @pytest.mark.parametrize("text", ["module {", NEEDS_PROVIDER, registry_call("db", "9.0.0")])
    def test_nothing_in_a_bad_copy_blocks(self, team, text):
        team.start(EXACT)
        team.install("dev", "vpc")
        team.write({f"{COPY}/vpc/main.tf": text, "dev/.terraform.lock.hcl": HEADER + "\n"})
        exit_code, codes = run_hook(team)
        assert (exit_code, "module-changed" in codes) == (0, True)

    def test_bad_copy_does_not_hide_a_required_provider(self, team):
        team.publish("vpc", "1.0.0", NEEDS_PROVIDER)
        team.start("", EXACT)
        team.root("dev", EXACT)
        team.install("dev", "vpc", is_edited=True)
        result = team.run_git_hook()
        assert (result.code, "error[provider-not-locked]" in result.out) == (1, True)

    def test_bad_copy_does_not_hide_a_moved_nested_tag(self, team):
        team.start(PARENT)
        team.install("dev", "eks", is_edited=True)
        team.publish("vpc", "1.0.0", "# moved")
        edit_resource(team)
        assert run_hook(team) == answer(1, "changed", "moved")

    def test_bad_copy_does_not_hide_the_copy_of_an_own_nested_entry(self, team):
        team.start(PARENT)
        team.drop("vpc")
        team.commit()
        team.lock()
        install_parent_and_child(team)
        team.write({f"{COPY}/eks/function.zip": ""})
        edit_resource(team)
        assert run_hook(team) == answer(0, "changed")

        team.write({f"{COPY}/eks.vpc/main.tf": "# edited\n"})
        assert run_hook(team) == answer(1, "changed")

    def test_entry_without_a_revision_is_checked_by_its_copy(self, team):
        team.start(EXACT)
        team.write({LOCK: re.sub(r"(?m)^  revision .*\n", "", team.read_lock())})
        team.commit()
        team.install("dev", "vpc")
        edit_resource(team)
        assert run_hook(team) == answer(0)

        team.publish("vpc", "1.0.0", "# moved")
        team.install("dev", "vpc")
        assert run_hook(team) == answer(1, "changed")

    def test_merged_release_beside_the_old_copy(self, team):
        team.start(RANGE)
        team.publish("vpc", "1.1.0")
        team.relock("vpc")
        edit_resource(team)
        team.merge_from_main()
        team.install("dev", "vpc")
        assert run_hook(team) == answer(0, "changed")


class TestUnavailableSource:
    @pytest.mark.parametrize("path", ["/versions", ".zip"])
    def test_edit_to_a_resource_passes(self, team, path):
        team.start(EXACT)
        edit_resource(team)
        refuse(team, path)
        assert run_hook(team) == answer(0, "unresolved")

    def test_report_does_not_call_the_root_clean(self, team):
        team.start(EXACT)
        edit_resource(team)
        refuse(team)
        result = team.run_git_hook("--verbose")
        assert result.code == 0
        assert "▲ modules of dev" in result.out
        assert "1 module warning" in result.out.splitlines()[-1]

    def test_own_entry_needs_the_source(self, team):
        team.start(EXACT)
        bump(team)
        team.install("dev", "vpc", "1.1.0")
        refuse(team)
        assert run_hook(team) == answer(3, "unresolved", "lock-unchecked")

    def test_new_call_must_be_installed(self, team):
        team.start("", EXACT)
        team.root("dev", EXACT)
        refuse(team)
        assert run_hook(team) == answer(3, "unresolved", "not-read")

        team.install("dev", "vpc")
        assert run_hook(team) == answer(0, "unresolved")

    def test_unlocked_call_blocks(self, team):
        team.start("")
        team.write({"example/main.tf": EXACT})
        refuse(team)
        assert run_hook(team) == answer(1, "unresolved", "not-locked")

    @pytest.mark.parametrize(("constraint", "exit_code"), [(RANGE, 0), (EXACT, 1)], ids=["range", "exact"])
    def test_merged_relock_passes_only_if_it_may_be_an_update(self, team, constraint, exit_code):
        team.start(constraint)
        team.publish("vpc", "1.0.0", "# moved")
        team.relock("vpc")
        edit_resource(team)
        team.merge_from_main()
        refuse(team)
        assert team.run_git_hook().code == exit_code

    def test_merged_entry_passes(self, team):
        team.start(EXACT)
        bump(team)
        team.merge_from_main()
        refuse(team, "/vpc/")
        assert run_hook(team) == answer(0, "unresolved")

    def test_deleted_release_blocks(self, team):
        team.start(EXACT)
        team.releases["vpc"].clear()
        edit_resource(team)
        assert run_hook(team) == answer(1, "absent")

    def test_pinned_archive_with_other_content_blocks(self, team):
        team.start(EXACT)
        revision = read_module_lock(team.read_lock().encode()).get_entry(f"{HOST}/acme/vpc/aws", "1.0.0").revision
        team.root("dev", call("vpc", f"https://{HOST}/m/acme/vpc/aws/1.0.0/download.zip?checksum={revision}"))
        assert team.lock().code == 0
        team.commit()
        team.publish("vpc", "1.0.0", "# replaced")
        edit_resource(team)
        assert run_hook(team) == answer(3, "unresolved")


class TestExample:
    @pytest.fixture(autouse=True)
    def _call_from_an_example(self, team):
        team.write({"example/main.tf": EXACT})

    def remove_module(self, team):
        team.start(EXACT)
        team.root("dev", "")
        team.drop("vpc")

    @pytest.mark.parametrize("arguments", [(), ("--recursive",), ("--recursive", ".")], ids=str)
    def test_example_may_lose_its_entry(self, team, arguments):
        self.remove_module(team)
        assert run_hook(team, *arguments) == answer(0, "unlocked")

    def test_example_may_lose_its_entry_with_from_change(self, team):
        team.write({".lockwarden.hcl": FROM_CHANGE})
        self.remove_module(team)
        assert run_hook(team) == answer(0, "unlocked")

    def test_untracked_lock_file_makes_no_root(self, team):
        team.write({"example/.gitignore": "*.hcl\n", "example/.terraform.lock.hcl": HEADER})
        self.remove_module(team)
        assert run_hook(team) == answer(0, "unlocked")

    @pytest.mark.parametrize(
        "files",
        [
            {"example/backend.tf": BACKEND},
            {"example/.terraform.lock.hcl": HEADER},
            {"caller/main.tf": BACKEND + call("shared", "../example")},
        ],
        ids=["backend", "lock file", "caller"],
    )
    def test_root_keeps_its_entry(self, team, files):
        team.write(files)
        self.remove_module(team)
        assert run_hook(team) == answer(1, "unlocked")

    def test_edited_example_keeps_its_entry(self, team):
        self.remove_module(team)
        team.write({"example/outputs.tf": ""})
        assert run_hook(team) == answer(1, "unlocked")

    def test_relocked_entry_of_an_example_blocks(self, team):
        team.start("")
        team.publish("vpc", "1.0.0", "# moved")
        team.relock("vpc")
        assert run_hook(team) == answer(1, "relocked")

    @pytest.mark.parametrize("arguments", [(), ("dev",)], ids=str)
    def test_whole_module_lock_must_stay(self, team, arguments):
        team.start("", "# No calls.\n")
        (team.top / LOCK).unlink()
        assert run_hook(team, *arguments) == answer(1, "unlocked")

    def test_search_covers_each_directory_in_args(self, team):
        team.write({"prod/inner/main.tf": BACKEND + EXACT})
        self.remove_module(team)
        assert run_hook(team, "dev", "prod", "--", LOCK) == answer(1, "unlocked")

    def test_search_keeps_to_the_directories_in_args(self, team):
        team.write({"example/backend.tf": BACKEND})
        self.remove_module(team)
        assert run_hook(team, "dev", "--", LOCK) == answer(0)
        assert not team.requested
        assert run_hook(team, "dev", "--", LOCK, CI="true") == answer(1, "unlocked")
        assert run_hook(team, "--recursive", "example", "--", LOCK) == answer(1, "unlocked")

    def test_update_outside_args_is_verified(self, team):
        team.write({"example/main.tf": RANGE})
        team.start("")
        team.publish("vpc", "1.1.0")
        team.relock("vpc")
        assert team.run_git_hook("dev", "--", LOCK).code == 0

        team.publish("vpc", "1.1.0", "# moved")
        assert team.run_git_hook("dev", "--", LOCK).code == 1

    def test_bump_may_delete_the_entry_of_a_root_outside_args(self, team):
        team.write({"example/backend.tf": BACKEND})
        team.start(EXACT)
        team.publish("vpc", "1.1.0")
        team.root("dev", registry_call("vpc", "1.1.0"))
        team.drop("vpc")
        assert team.run("modules", "--lock", "dev").code == 0
        assert team.run_git_hook("dev", "--", "dev/main.tf", LOCK).code == 0
        assert team.run_git_hook("--", "dev/main.tf", LOCK).code == 1


@pytest.mark.parametrize(
    ("arguments", "variables"),
    [
        ((), {"CI": "true"}),
        ((), {"GIT_INDEX_FILE": ""}),
        (("--format=json",), {}),
        (("--report=json:../report.json",), {}),
    ],
    ids=["in CI", "pre-commit run", "format", "report"],
)
def test_other_runs_stay_strict(team, arguments, variables):
    team.start(EXACT)
    team.install("dev", "vpc", is_edited=True)
    edit_resource(team)
    assert team.run_git_hook(*arguments, **variables).code == 1


@pytest.mark.parametrize(("branch", "exit_code"), [("change", 0), ("main", 1)])
def test_no_ci_follows_a_push_to_the_default_branch(team, branch, exit_code):
    team.start(EXACT)
    team.git("update-ref", "refs/remotes/origin/main", "main")
    team.git("symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/main")
    team.install("dev", "vpc", is_edited=True)
    edit_resource(team)
    team.commit()
    push = {
        "GIT_INDEX_FILE": "",
        "PRE_COMMIT_FROM_REF": team.git("rev-parse", "main").strip(),
        "PRE_COMMIT_TO_REF": team.git("rev-parse", "HEAD").strip(),
        "PRE_COMMIT_REMOTE_NAME": "origin",
        "PRE_COMMIT_REMOTE_BRANCH": f"refs/heads/{branch}",
    }
    assert run_hook(team, "--", "dev/outputs.tf", **push) == answer(exit_code, "changed")


def test_git_commits_and_shows_the_warning(team):
    team.start(EXACT)
    team.install("dev", "vpc", is_edited=True)
    edit_resource(team)
    team.git("add", "--all")
    command = f"{shlex.quote(sys.executable)} -I -m lockwarden.cli check --modules --names-follow --base HEAD --"
    team.write({".git/hooks/pre-commit": f"#!/bin/sh\n{command}\n"})
    (team.top / ".git/hooks/pre-commit").chmod(0o755)

    result = subprocess.run(
        ["git", "commit", "--message=Edit"],
        cwd=team.top,
        env=team.lockwarden.environment,
        capture_output=True,
        text=True,
        check=False,
    )

    assert result.returncode == 0, result.stderr
    assert "warning[module-changed]" in result.stderr
    assert "dev/main.tf:2" in result.stderr


def test_advised_diff_shows_a_relocked_tag(team):
    team.start(EXACT)
    team.publish("vpc", "1.0.0", "# moved")
    team.relock("vpc")
    team.commit()
    report = team.run("check", "--modules", "--base=main").out
    (command,) = (text for text in report.split("`") if text.startswith("lockwarden modules --diff"))
    digest = hashlib.sha256(team.releases["vpc"]["1.0.0"]["main.tf"].encode()).hexdigest()
    assert f"+ sha256 {digest}" in team.run(*shlex.split(command)[1:]).out
