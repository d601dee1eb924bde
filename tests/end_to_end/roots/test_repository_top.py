"""Every command finds the same roots at the top of a repository, with and without `--recursive`."""

import re

import click
import pytest
from builders.versioned_releases import LOCK_FILE
from command_docs import walk_commands
from end_to_end.support.repositories.fix_project import (
    UPGRADE,
    Project,
    list_codes,
    list_commands,
    list_hints,
    require_widget,
)

from lockwarden.cli.definitions.review import review_

ROOT = 'terraform {\n  backend "local" {}\n}\n' + require_widget()
ROOTS = ("envs/dev", "envs/prod")
ARGUMENTS = {
    "review": [()],
    "check": [("check",), ("check", "--modules")],
    "fix": [("fix", "--dry-run", *UPGRADE)],
    "lock": [("lock", "--dry-run")],
    "list": [("list",), ("list", "acme/widget@1.0.0")],
    "keys": [("keys",), ("keys", "--release=widget=1.1.0")],
    "pin": [("pin", "widget", "FINGERPRINT")],
    "upgrade": [("upgrade", "widget", "--dry-run")],
    "resolve": [("resolve",)],
    "init": [("init",)],
    "bundle": [("bundle", "--output=../evidence.tar")],
    "fill-mirror": [("fill-mirror", "--output=../providers", "--dry-run")],
    "modules": [("modules",), ("modules", "--pin")],
    "compare-registries": [("compare-registries",)],
}


def insert_fingerprint(project: Project, arguments: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(word.replace("FINGERPRINT", project.releases["old"].offered[0].fingerprint) for word in arguments)


def run(project: Project, *arguments: str, expected: int | None = 0):
    return project.lockwarden.run(*arguments, folder=project.directory, expected=expected)


@pytest.fixture
def repository(project: Project) -> Project:
    """Two roots, and no configuration at the top."""
    project.publish("old", "new", "old for tofu")
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    for root in ROOTS:
        project.write({f"{root}/main.tf": ROOT, f"{root}/{LOCK_FILE}": project.render("old")})
    project.commit()
    return project


def remove_lock_files(project: Project) -> None:
    for root in ROOTS:
        (project.directory / root / LOCK_FILE).unlink()
    project.commit()


def test_every_command_that_takes_paths_is_covered() -> None:
    commands: list[click.Command] = [review_, *dict(walk_commands()).values()]
    names = {command.name for command in commands if any(param.name == "paths" for param in command.params)}
    # `why` always searches the whole repository, so it has no `--recursive`.
    assert names == {*ARGUMENTS, "why"}


@pytest.mark.parametrize("arguments", [item for items in ARGUMENTS.values() for item in items], ids=" ".join)
def test_recursive_changes_nothing_at_the_top(repository: Project, arguments: tuple[str, ...]) -> None:
    arguments = insert_fingerprint(repository, arguments)
    run(repository, *arguments, "-r", expected=None)  # Reports say whether a package came from the cache.
    explicit = run(repository, *arguments, "-r", expected=None)
    assert explicit.code != 2
    implied = run(repository, *arguments, expected=explicit.code)
    # A bundle records the second in which it was made, so its digest varies.
    digest = re.compile(r"sha256 [0-9a-f]{64}")
    assert digest.sub("", implied.out) == digest.sub("", explicit.out)


@pytest.mark.parametrize("arguments", ["check", "list", "keys", "modules", "compare-registries"])
def test_lock_file_at_the_top_hides_no_root_from_a_reader(repository: Project, arguments: str) -> None:
    repository.write({"main.tf": ROOT, LOCK_FILE: repository.render("old")})
    repository.commit()
    run(repository, arguments, "-r", expected=None)
    assert run(repository, arguments, expected=None).out == run(repository, arguments, "-r", expected=None).out


@pytest.mark.parametrize("command", ["check", "lock", "keys", "resolve"])
def test_lock_file_of_a_module_does_not_stand_in_for_a_lost_one(repository: Project, command: str) -> None:
    repository.write({"envs/main.tf": require_widget()})
    run(repository, command, "envs", expected=2)


def test_directory_outside_a_repository_is_not_searched(project: Project) -> None:
    project.write({"all/dev/main.tf": ROOT, f"all/dev/{LOCK_FILE}": project.render("old")})
    assert "--recursive" in project.run("fix", "all", expected=2).out


def test_parent_terragrunt_file_does_not_hide_the_roots(repository: Project) -> None:
    repository.write({"terragrunt.hcl": "locals {}\n"})
    assert "envs/dev" in run(repository, "modules").out


class TestConfigurationAtTheTop:
    def test_stray_file_gets_no_lock_file(self, repository: Project) -> None:
        repository.write({"main.tf": require_widget("1.0.0")})
        assert "`-r`" not in run(repository, "fix").err
        remove_lock_files(repository)
        run(repository, "fix")
        assert not repository.lock_file.exists()

    def test_root_gets_one_and_commands_that_write_count_what_they_leave_out(self, repository: Project) -> None:
        repository.write({"main.tf": ROOT})
        assert "`-r`" in run(repository, "fix").err
        repository.write({"envs/new/main.tf": ROOT, "unused/main.tf": require_widget(), "examples/a/main.tf": ROOT})
        assert "envs/new" in run(repository, "check").out
        for arguments in (["lock"], ["upgrade", "--all", "-q"]):
            assert "3 roots" in run(repository, *arguments).out.rpartition("Passed:")[2]

    def test_named_or_tracked_lock_file_is_created(self, repository: Project) -> None:
        repository.write({"main.tf": require_widget("1.0.0")})
        (command,) = list_commands(run(repository, "fix").err)
        run(repository, *command)
        repository.commit()
        repository.lock_file.unlink()
        run(repository, "fix")
        assert repository.lock_file.exists()

    def test_lock_file_of_a_called_module_is_no_root(self, project: Project) -> None:
        project.publish("old", "old for tofu")
        project.lock_file.unlink()
        module = {"modules/a/main.tf": require_widget(), f"modules/a/{LOCK_FILE}": project.render("old")}
        project.write({"main.tf": 'module "a" {\n  source = "./modules/a"\n}\n', **module})
        project.commit()
        run(project, "fix")
        assert project.lock_file.exists()

    def test_ignored_lock_file_does_not_hide_the_roots(self, repository: Project) -> None:
        top = {".gitignore": f"{LOCK_FILE}\n", "main.tf": require_widget(), LOCK_FILE: repository.render("old")}
        repository.write({**top, "envs/prod/main.tf": require_widget("1.1.0")})
        assert "version-not-allowed" in list_codes(run(repository, "check", expected=1).out)
        # A local `init` uses the ignored file, so it is checked too.
        repository.write({"main.tf": require_widget("1.1.0"), "envs/prod/main.tf": ROOT})
        assert not run(repository, "check", expected=1).err
        repository.write(top)
        # If Git ignores every lock file, a search would find none.
        remove_lock_files(repository)
        run(repository, "check")


def test_every_command_accepts_an_ignored_lock_file_at_the_top(repository: Project) -> None:
    repository.write({".gitignore": f"/{LOCK_FILE}\n", "main.tf": ROOT, LOCK_FILE: repository.render("old")})
    for arguments in (item for items in ARGUMENTS.values() for item in items):
        assert run(repository, *insert_fingerprint(repository, arguments), expected=None).code != 2, arguments


class TestWithoutAnyLockFile:
    @pytest.mark.parametrize("top", [{}, {"versions.tf": require_widget()}])
    def test_check_suggests_a_command_that_creates_them(self, repository: Project, top: dict[str, str]) -> None:
        repository.write(top)
        remove_lock_files(repository)
        result = run(repository, "check", expected=2)
        assert list_codes(result.out) == ["lock-file-missing"]
        assert "terraform init" not in result.out + result.err
        (command,) = list_commands(result.err)
        run(repository, *command)
        assert list_codes(run(repository, "check").out) == []

    def test_check_names_a_directory_that_may_be_a_root(self, repository: Project) -> None:
        repository.write({f"{root}/main.tf": require_widget() for root in ROOTS})
        remove_lock_files(repository)
        (hint,) = list_hints(run(repository, "check", expected=2).err)
        assert "envs/dev" in hint

    def test_fix_creates_the_lock_file_at_the_top_if_no_root_is_recognised(self, repository: Project) -> None:
        repository.write({f"{root}/main.tf": require_widget() for root in (*ROOTS, ".")})
        remove_lock_files(repository)
        run(repository, "fix")
        assert [path.parent for path in repository.directory.rglob(LOCK_FILE)] == [repository.directory]

    def test_client_selects_the_registry_of_a_named_release(self, repository: Project) -> None:
        remove_lock_files(repository)
        output = run(repository, "keys", "--client=terraform", "--release=acme/widget=1.1.0").out
        assert "registry.terraform.io/acme/widget" in output


class TestSharedOptions:
    def test_affected_only_compares_with_head_by_default(self, repository: Project) -> None:
        repository.write({"envs/prod/main.tf": require_widget("1.1.0")})
        repository.commit()
        assert list_codes(run(repository, "check", "--affected-only").out) == []
        repository.write({"envs/dev/main.tf": require_widget("1.1.0")})
        assert list_codes(run(repository, "check", "--affected-only", expected=1).out) == ["version-not-allowed"]
        run(repository, "fix", "--affected-only")
        assert repository.read_lock("envs/dev") == repository.render("new", constraints="1.1.0")
        assert repository.read_lock("envs/prod") == repository.render("old")

    @pytest.mark.parametrize("arguments", [("fix", *UPGRADE), ("lock", "--platform=all")], ids=" ".join)
    def test_quiet_prints_only_the_result(self, repository: Project, arguments: tuple[str, ...]) -> None:
        (result,) = run(repository, *arguments, "-q").out.splitlines()
        assert result.startswith(("Passed: Changed 2 lock files", "Passed: Upgraded 2 lock files"))

    @pytest.mark.parametrize("arguments", [("fix", "-v"), ("lock", "--diff")], ids=" ".join)
    def test_quiet_excludes_details(self, repository: Project, arguments: tuple[str, ...]) -> None:
        run(repository, *arguments, "-q", expected=2)

    def test_resolve_counts_the_files_without_a_conflict(self, repository: Project) -> None:
        assert run(repository, "resolve").out == "2 lock files: nothing to resolve\n"
