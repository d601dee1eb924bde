"""Cause each everyday error of `init`, follow the hints as a user would, and let the real client judge."""

import re
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

import pytest
from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.repositories.fix_project import ADDRESS, Project, list_commands, list_hints, require_widget
from servers.terraform import require_terraform

from lockwarden.core.values.platforms import current_platform

pytestmark = pytest.mark.skipif(str(current_platform()) != LINUX, reason="the situations are built for linux_amd64")
MAX_STEPS = 3
CALL = 'module "app" {\n  source = "./app"\n}\n'


@dataclass
class User:
    project: Project
    home: Path
    client: str = "terraform"
    options: tuple[str, ...] = ()
    edit: tuple[str, dict[str, str]] | None = None
    """If only the user can decide: the location that a hint must name, and the files to write."""

    def run_client(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [require_terraform(self.client), *arguments, "-no-color"],
            cwd=self.project.directory,
            env=dict(self.project.lockwarden.environment),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
        )

    def run(self, *arguments: str) -> tuple[int, str]:
        result = self.project.lockwarden.run(*arguments, folder=self.project.directory)
        return result.code, result.out + result.err

    def follow_hints(self) -> None:
        """Take one step: edit the named line, or delete the named directory and run the first command."""
        _, output = self.run("check", *self.options)
        if self.edit is not None and self.edit[0] in output:
            assert list_commands(output) == [], "`fix` cannot help"
            self.project.write(self.edit[1])
            self.edit = None
            return
        directories = re.findall(r"delete (\S+?)\.(?: |$)", "\n".join(list_hints(output)), re.MULTILINE)
        commands = list_commands(output)
        assert directories or commands, output
        for directory in set(directories):
            shutil.rmtree(self.project.directory / directory)
        for command in commands[:1]:
            code, output = self.run(*command)
            assert code == 0 or sorted(command) not in map(sorted, list_commands(output)), output


def conflicting_constraints(user: User) -> str:
    user.project.require(">= 1.1", CALL)
    user.project.write({"app/main.tf": require_widget("~> 1.0.0")})
    user.edit = "app/main.tf:3 (module.app)", {"app/main.tf": require_widget("~> 1.0")}
    return "Failed to query available provider packages"


def unpublished_version(user: User) -> str:
    user.project.require(">= 9.0")
    user.edit = "at main.tf:3", {"main.tf": require_widget(">= 1.1")}
    return "Failed to query available provider packages"


def undeclared_provider(user: User) -> str:
    user.project.require("", CALL)
    user.project.write({"app/things.tf": 'resource "widget_thing" "one" {}\n'})
    user.edit = "app/things.tf:1 (module.app)", {"app/versions.tf": require_widget()}
    return "does not have a provider named"


def undeclared_provider_without_a_lock_file(user: User) -> str:
    user.project.lock_file.unlink()
    return undeclared_provider(user)


def missing_platform(user: User) -> str:
    user.project.publish("old, darwin only", "new", "newest")
    user.project.require("~> 1.0")
    user.project.lock_file.write_text(user.project.render("old, darwin only", platforms=[DARWIN]))
    return "does not have a package available for your current platform"


def missing_platform_in_every_allowed_version(user: User) -> str:
    error = missing_platform(user)
    user.project.require("1.0.0")
    user.project.commit()  # The suggested command edits only tracked files.
    return error


def self_built_package(user: User) -> str:
    missing_platform(user)
    user.project.publish("old, darwin only")
    user.project.copy_package("old", user.home / ".terraform.d/plugins", is_unpacked=True)
    return "match any of the checksums"


def self_built_package_with_origin(user: User) -> str:
    user.options = ("--with-origin",)
    return self_built_package(user)


def self_built_package_in_a_configured_mirror(user: User) -> str:
    missing_platform(user)
    user.project.publish("old, darwin only")
    user.project.copy_package("old", user.home / "builds")
    methods = f'filesystem_mirror {{\n path = "{user.home}/builds"\n}}\ndirect {{}}\n'
    configuration = user.project.lockwarden.environment.get("TF_CLI_CONFIG_FILE", user.home / ".terraformrc")
    Path(configuration).write_text(f"provider_installation {{\n{methods}}}\n")
    return "match any of the checksums"


def stray_file(user: User) -> str:
    assert user.run_client("init").returncode == 0
    (user.project.directory / ".terraform/providers" / ADDRESS / "1.0.0" / LINUX / ".DS_Store").touch()
    return "Required plugins are not installed"


def stray_file_whose_hash_was_locked(user: User) -> str:
    stray_file(user)
    assert user.run_client("init").returncode == 0
    assert user.run("check")[0] == 1
    return ""


def hidden_registry(user: User) -> str:
    user.project.lock_file.write_text(user.project.render("new"))
    user.project.copy_package("old", user.home / ".terraform.d/plugins")
    assert user.run("fix", "--upgrade-all")[0] == 1
    return "no longer available"


def invalid_constraint(user: User) -> str:
    user.project.require("^1.1")
    (correction,) = re.findall(r'write "(.*)"', user.run("check")[1])
    user.edit = "main.tf:3", {"main.tf": require_widget(correction)}
    return "Invalid version constraint"


def invalid_source(user: User) -> str:
    source = "github.com/acme/terraform-provider-widget"
    user.project.write({"main.tf": require_widget().replace("acme/widget", source)})
    (correction,) = re.findall(r'write "(.*)"', user.run("check")[1])
    user.edit = "main.tf:3", {"main.tf": require_widget().replace("acme/widget", correction)}
    return "Invalid provider type"


def move_to_opentofu_without_a_key(user: User) -> str:
    user.project.releases["moved"] = replace(user.project.releases["old for tofu"], offered=())
    user.project.publish("old", "moved")
    user.client, user.options = "tofu", ("--client", "tofu")
    return "Provider dependency changes detected"


@pytest.mark.parametrize(
    "cause",
    [
        conflicting_constraints,
        unpublished_version,
        undeclared_provider,
        undeclared_provider_without_a_lock_file,
        missing_platform,
        missing_platform_in_every_allowed_version,
        self_built_package,
        self_built_package_with_origin,
        self_built_package_in_a_configured_mirror,
        stray_file,
        stray_file_whose_hash_was_locked,
        hidden_registry,
        invalid_constraint,
        invalid_source,
        move_to_opentofu_without_a_key,
    ],
)
def test_hints_lead_to_a_working_init(project: Project, home: Path, cause: Callable[[User], str]) -> None:
    user = User(project, home)
    error = cause(user)
    arguments = ["providers"] if cause is stray_file else ["init"]
    if user.client == "tofu":
        arguments.append("-lockfile=readonly")
    assert error in " ".join(user.run_client(*arguments).stdout.split())

    for _ in range(MAX_STEPS):
        user.follow_hints()
        locked = project.lock_file.read_text() if project.lock_file.exists() else None
        if (result := user.run_client("init")).returncode == 0:
            break
    assert result.returncode == 0, result.stdout
    assert user.edit is None
    assert user.run_client("providers").returncode == 0
    if cause in (stray_file, stray_file_whose_hash_was_locked):
        assert (project.lock_file.read_text(), user.run("check")[0]) == (locked, 0)
