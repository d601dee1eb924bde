"""Which roots and lock files the commands find in a repository, and which files stay out of reach."""

import shutil

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.repositories.fix_project import (
    REMOTE_MODULE,
    UPGRADE,
    Project,
    list_codes,
    render_rule,
    require_widget,
)
from fakes.git_commands import git

from lockwarden.core.extras.organisation import committed_tree

ROOT = 'terraform {\n  backend "local" {}\n}\n' + require_widget()
REQUIRE_LOCK_FILE = {".lockwarden.hcl": render_rule("require", "lock_file = true")}
OFFLINE_MODULES = ("check", "--modules", "--offline", "--format=json")


def list_unlocked_roots(project: Project, expected: int) -> list[str]:
    report = project.check("-r", "--format=json", expected=expected).report
    return [root["path"] for root in report.get("unlocked_roots", ())]


def list_problems(report: dict) -> list[str]:
    return [problem["code"] for file in report["lock_files"] for problem in file["problems"]]


def audit_organisation(project: Project, *arguments: str, expected: int) -> dict:
    return project.run("organisation", "--platform=auto", "--format=json", *arguments, expected=expected).report


class TestDotDirectories:
    def test_tracked_roots_are_found_but_tool_caches_are_not(self, project: Project) -> None:
        tracked = (".infra/prod", "a/.b/.c", ".terraform/modules/vpc", ".infra/.terragrunt-cache/x")
        project.write({**REQUIRE_LOCK_FILE, **{f"{directory}/main.tf": ROOT for directory in tracked}})
        project.commit()
        project.write({".infra/new/main.tf": ROOT, ".history/prod/main.tf": ROOT, ".inf/main.tf": ROOT})
        assert list_unlocked_roots(project, 1) == [".infra/new/main.tf", ".infra/prod/main.tf", "a/.b/.c/main.tf"]

    def test_outside_git_only_tool_caches_are_skipped(self, project: Project) -> None:
        project.write({".infra/main.tf": ROOT, ".external_modules/vpc/main.tf": ROOT})
        assert list_unlocked_roots(project, 0) == [".infra/main.tf"]


class TestNestedWorktrees:
    @pytest.fixture(autouse=True)
    def add_worktree(self, project: Project) -> None:
        project.write({"unlocked/main.tf": ROOT})
        project.commit()
        git(project.directory, "worktree", "add", "branches/hotfix", "-b", "hotfix")

    def test_fix_writes_only_into_the_worktree_that_it_is_given(self, project: Project) -> None:
        project.run("fix", "-r", *UPGRADE)
        assert project.read_lock(".") == project.render("new")
        assert git(project.directory / "branches/hotfix", "status", "--porcelain") == ""
        project.run("fix", "-r", "branches/hotfix", *UPGRADE)
        assert project.read_lock("branches/hotfix") == project.render("new")

    @pytest.mark.parametrize("is_orphaned", [False, True])
    def test_check_says_that_it_skipped_one(self, project: Project, is_orphaned: bool) -> None:
        if is_orphaned:
            shutil.rmtree(project.directory / ".git/worktrees")
        result = project.check("-r", "--format=json")
        assert [file["path"] for file in result.report["lock_files"]] == [LOCK_FILE]
        assert [root["path"] for root in result.report["unlocked_roots"]] == ["unlocked/main.tf"]
        assert "worktree" in result.err


class TestOtherNames:
    INSTANCE = f".dev-vpc{LOCK_FILE}"

    def test_instance_lock_file_is_compared_and_repaired(self, project: Project) -> None:
        project.lock_file.rename(project.directory / self.INSTANCE)
        project.require("1.1.0")
        assert list_codes(project.check(self.INSTANCE, expected=1).out) == ["version-not-allowed"]
        project.run("fix", self.INSTANCE)
        assert (project.directory / self.INSTANCE).read_text() == project.render("new", constraints="1.1.0")

    def test_recursive_check_says_that_it_skipped_one(self, project: Project) -> None:
        project.write({f"old{LOCK_FILE}": project.render("old")})
        assert f"*{LOCK_FILE}" in project.check("-r").err

    def test_any_other_name_is_reported_as_not_compared(self, project: Project) -> None:
        project.write({"backup.hcl": project.render("old")})
        project.require("1.1.0")
        assert list_problems(project.check("backup.hcl", "--format=json").report) == ["requirements-incomplete"]

    def test_symlink_target_is_compared_with_the_roots_that_link_to_it(self, project: Project) -> None:
        project.write({"locks/shared.hcl": project.render("old")})
        project.lock_file.unlink()
        project.lock_file.symlink_to("locks/shared.hcl")
        project.require("1.1.0")
        project.commit()
        assert list_codes(project.check("locks/shared.hcl", expected=1).out) == ["version-not-allowed"]


class TestModuleRoots:
    FILES = {  # noqa: RUF012
        "app/main.tf": render_call("../modules/network"),
        "modules/network/main.tf": REMOTE_MODULE,
        "modules/unused/main.tf": REMOTE_MODULE,
    }

    def list_roots(self, project: Project, *arguments: str) -> list[str]:
        report = project.run(*OFFLINE_MODULES, "-r", *arguments, expected=None).report
        return sorted(root["path"] for root in report["modules"]["configurations"])

    def test_leftover_lock_file_does_not_make_a_root(self, project: Project) -> None:
        project.write({**self.FILES, f"modules/network/{LOCK_FILE}": project.render("old")})
        project.commit()
        assert self.list_roots(project) == [".", "app", "modules/unused"]

    def test_module_is_checked_if_its_caller_is_not(self, project: Project) -> None:
        project.write(self.FILES)
        project.commit()
        assert self.list_roots(project, "modules") == ["modules/network", "modules/unused"]


class TestOrganisation:
    def test_reads_the_committed_configuration_of_a_bare_clone(self, project: Project) -> None:
        project.require("1.1.0")
        project.write({"dev/main.tf": ROOT, **REQUIRE_LOCK_FILE})
        project.commit()
        git(project.directory, "clone", "--bare", ".", "../bare.git")
        findings = audit_organisation(project, "../bare.git", expected=1)["findings"]
        located = {(item["code"], place["path"], place["line"]) for item in findings for place in item["where"]}
        assert located == {("version-not-allowed", "main.tf", 3), ("lock-file-missing", "dev/main.tf", None)}
        assert audit_organisation(project, "../bare.git", "--no-config", expected=0)["findings"] == []

    def test_missing_configuration_object_is_not_a_pass(self, project: Project) -> None:
        project.commit()
        blob = git(project.directory, "rev-parse", "HEAD:main.tf").strip()
        (project.directory / ".git/objects" / blob[:2] / blob[2:]).unlink()
        (repository,) = audit_organisation(project, ".", expected=2)["repositories"]
        assert [problem["code"] for problem in repository["problems"]] == ["repository-unreadable"]

    def test_too_many_configurations_are_rejected(self, project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(committed_tree, "MAX_CONFIGURATION_READS", 2)
        project.write({"a/main.tf": ROOT, "b/main.tf": ROOT})
        project.commit()
        (repository,) = audit_organisation(project, ".", expected=2)["repositories"]
        assert [problem["code"] for problem in repository["problems"]] == ["repository-too-large"]


@pytest.mark.parametrize("route", ["module source", "symlink"])
def test_configuration_outside_the_repository_is_not_read(project: Project, route: str) -> None:
    project.write({"../outside/main.tf": require_widget("1.1.0")})
    if route == "symlink":
        (project.directory / "linked.tf").symlink_to("../outside/main.tf")
    else:
        project.require("", render_call("../outside"))
    # Without a repository there is no boundary, which shows that the file would change the result.
    assert list_problems(project.check("--format=json", expected=1).report) == ["version-not-allowed"]
    project.commit()
    assert list_problems(project.check("--format=json").report) == ["requirements-incomplete"]


@pytest.mark.parametrize(
    "caller",
    [
        {"app/main.tf": render_call("../left")},
        {"app/main.tf": 'locals {\n  up = ".."\n}\nmodule "a" {\n  source = "${local.up}/left"\n}\n'},
        {"app/main.tf": 'module "a" {\n  source /* moved */ = "\\u002e./left"\n}\n'},
        {"app/main.tf.json": '{"module": {"a": {"source": "../left"}}}'},
        {"app/main.tf": "", "app/tests/a.tftest.hcl": 'run "a" {\n  module {\n    source = "../left"\n  }\n}\n'},
    ],
    ids=["literal", "computed", "escaped", "JSON", "test"],
)
def test_caller_is_found_outside_the_named_directory(project: Project, caller: dict[str, str]) -> None:
    project.write({**caller, "left/main.tf": require_widget(), f"left/{LOCK_FILE}": project.render("old")})
    git(project.directory, "init")
    report = project.check("left", "--offline", "--format=json", expected=3).report
    assert list_problems(report) == ["lock-file-unused"]
