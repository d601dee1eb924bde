"""A change that breaks `init` fails the check, and one that does not passes. The real clients judge both."""

import json
import os
import shutil
import subprocess
from datetime import UTC, datetime

import pytest
from builders.configurations.blocks import INCLUDE, generate
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, render_entry, render_header
from end_to_end.support.repositories.fix_project import Project, list_codes, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team

from lockwarden.core.values.platforms import current_platform
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.packages import zip_package
from lockwarden.demo.releases import Release, sign_release

CONFLICT = "<<<<<<< HEAD\n  value = 1\n=======\n  value = 2\n>>>>>>> main\n"
PASSING_CALL = 'module "part" {\n  source = "./part"\n  providers = { widget = widget }\n}\n'
CLIENTS = [pytest.param(name, marks=pytest.mark.needs(name)) for name in ("terraform", "tofu")]
INVALID = "requirement-invalid"
CONFIGURATIONS = {
    "caret": ({"main.tf": require_widget("^1.0")}, INVALID),
    "star": ({"main.tf": require_widget("*")}, INVALID),
    "latest": ({"main.tf": require_widget("latest")}, INVALID),
    "empty": ({"main.tf": require_widget("X").replace("X", "")}, INVALID),
    "number": ({"main.tf": require_widget("X").replace('"X"', "1")}, INVALID),
    "misspelled": ({"main.tf": require_widget("1.0.0").replace("version", "verison")}, INVALID),
    "URL": ({"main.tf": require_widget().replace("acme/", "https://registry.terraform.io/acme/")}, INVALID),
    "conflict": ({"outputs.tf": f'output "a" {{\n{CONFLICT}}}\n'}, "configuration-conflict"),
    "conflict at the top": ({"outputs.tf": CONFLICT}, "configuration-conflict"),
    "mismatch": ({"call.tf": PASSING_CALL, "part/main.tf": 'provider "widget" {}\n'}, "provider-type-mismatch"),
    "no mismatch": ({"call.tf": PASSING_CALL, "part/main.tf": require_widget()}, None),
    "markers in text": ({"outputs.tf": f'/*\n{CONFLICT}*/\noutput "a" {{\n  value = <<EOT\n{CONFLICT}EOT\n}}\n'}, None),
}

on_linux = pytest.mark.skipif(str(current_platform()) != LINUX, reason="the releases are built for linux_amd64")


def run_client(project: Project, root: str, *command: str, **variables: str) -> subprocess.CompletedProcess:
    """The project's proxy leads only to its own registries."""
    environment = {**project.lockwarden.environment, "PATH": os.environ["PATH"], **variables}
    arguments = [shutil.which(command[0]), *command[1:], "-no-color", "-lockfile=readonly"]
    return subprocess.run(
        arguments, cwd=project.directory / root, env=environment, capture_output=True, text=True, check=False
    )


def list_errors(team: Team, *options: str) -> list[str]:
    result = team.review("--format=json", *options, expected=None)
    files = result.report["lock_files"]
    problems = [problem for file in files for part in (file, *file["providers"]) for problem in part["problems"]]
    errors = [problem["code"] for problem in problems if problem["severity"] == "error"]
    team.review(*options, expected=int(bool(errors)))
    return errors


@pytest.fixture
def team(project: Project) -> Team:
    team = Team.create(project, app="old")
    team.merge({".gitignore": ".terraform/\n.terragrunt-cache/\n"})
    return team


@pytest.mark.parametrize("client", CLIENTS)
@pytest.mark.parametrize("case", CONFIGURATIONS)
def test_configuration_fails_if_the_client_rejects_it(team: Team, client: str, case: str) -> None:
    project, (files, code) = team.project, CONFIGURATIONS[case]
    if client == "tofu":
        project.publish("old for tofu")
        team.merge({f"app/{LOCK_FILE}": project.render("old for tofu").replace("terraform init", "tofu init")})
    project.write({f"app/{name}": text for name, text in files.items()})
    errors = list_errors(team)
    init = run_client(project, "app", client, "init")
    assert (code in errors, bool(errors)) == (init.returncode == 1,) * 2, init.stderr
    assert bool(errors) is (code is not None)
    # No lock file could help, because the client rejects the configuration itself.
    assert "lock file" not in init.stderr


@pytest.mark.parametrize("client", CLIENTS)
@pytest.mark.parametrize(
    ("declaration", "key", "fails"),
    [
        ('google = { source = "hashicorp/google" }', "google", False),
        ('google = { version = ">= 1.0" }', "google", False),
        ('google = { source = "hashicorp/google" }', "google.west", True),
        ('google = { source = "acme/google" }', "google", True),
        ("", "google", True),
    ],
)
def test_provider_may_stand_in_for_a_declared_one(team: Team, client: str, declaration: str, key: str, fails: bool):
    team.project.write(
        {
            "app/main.tf": f"terraform {{\n  required_providers {{\n    {declaration}\n  }}\n}}\n",
            "app/providers.tf": 'provider "google" {}\nprovider "google-beta" {}\n',
            "app/call.tf": PASSING_CALL.replace("widget = widget", f"{key} = google-beta"),
            "app/part/main.tf": f'resource "google_a" "a" {{\n  provider = {key}\n}}\n',
        }
    )
    init = run_client(team.project, "app", client, "init", "-plugin-dir=part")
    assert ("Provider type mismatch" in init.stderr, "Failed to query" in init.stderr) == (fails, not fails)
    assert ("provider-type-mismatch" in list_codes(team.run("check", "--offline", expected=1).out)) is fails


def test_placeholder_only_warns(team: Team) -> None:
    team.project.write({"app/main.tf": require_widget("__VERSION__")})
    assert list_codes(team.review().out) == [INVALID]


@pytest.mark.parametrize("text", [CONFLICT, f'output "a" {{\n{CONFLICT}}}\n'])
def test_conflict_fails_the_hook_with_one_finding(team: Team, text: str) -> None:
    team.project.write({"app/outputs.tf": text})
    team.git("add", "--all")
    assert list_codes(team.run_hook(expected=1).out) == ["configuration-conflict"]


@on_linux
@pytest.mark.needs("terragrunt")
@pytest.mark.needs("terraform")
@pytest.mark.parametrize(
    ("name", "text", "fails"),
    [
        ("app/terragrunt.hcl", INCLUDE + CONFLICT, True),
        ("app/terragrunt.hcl", INCLUDE + f"inputs = {{\n{CONFLICT}}}\n", True),
        ("root.hcl", CONFLICT, True),
        ("root.hcl", f"locals {{\n  text = <<EOT\n{CONFLICT}EOT\n}}\n", False),
    ],
    ids=["unit", "inputs", "include", "heredoc"],
)
def test_conflict_in_a_terragrunt_file_fails(team: Team, name: str, text: str, fails: bool) -> None:
    team.merge({"root.hcl": "locals {}\n", "app/terragrunt.hcl": INCLUDE})
    team.project.write({name: text})
    assert list_errors(team) == ["configuration-conflict"] * fails
    assert run_client(team.project, "app", "terragrunt", "init", TG_TF_PATH="terraform").returncode == int(fails)


def test_resolve_ignores_the_conflict_in_another_file(team: Team) -> None:
    project = team.project
    project.publish("old", "new", "newest")
    team.git("branch", "other")
    for branch, release in (("other", "newest"), ("-", "new")):
        team.git("checkout", branch)
        team.lock("app", release)
        project.commit()
    with pytest.raises(subprocess.CalledProcessError):
        team.git("merge", "other")
    project.write({"app/main.tf": require_widget("~> 1.0") + f'output "a" {{\n{CONFLICT}}}\n'})
    assert list_codes(team.run("resolve", "--write").out) == []
    assert '"1.1.0"' in project.read_lock("app")


@pytest.mark.needs("terraform")
def test_large_file_is_read(team: Team) -> None:
    requirement = {"widget": {"source": "acme/widget", "version": "1.1.0"}}
    generated = {"//": "x" * 3_000_000, "terraform": {"required_providers": requirement}}
    team.project.write({"app/main.tf": BACKEND, "app/cdk.tf.json": json.dumps(generated)})
    assert list_errors(team) == ["version-not-allowed"]
    assert "does not match" in " ".join(run_client(team.project, "app", "terraform", "init").stderr.split())


@on_linux
@pytest.mark.needs("terraform")
@pytest.mark.parametrize("release", ["new", "new, darwin only"])
def test_upgrade_must_not_lose_this_machines_platform(team: Team, release: str) -> None:
    project = team.project
    project.publish("old", release)
    assert run_client(project, "app", "terraform", "init").returncode == 0
    new = project.releases[release]
    project.write({f"app/{LOCK_FILE}": render_header() + render_entry(new, [new.packages[DARWIN].h1])})
    assert run_client(project, "app", "terraform", "init").returncode == 1
    assert list_errors(team) == ["install-fails"]
    assert list_errors(team, "--platform=auto", f"--platform={DARWIN}") == []


@on_linux
@pytest.mark.parametrize("reason", ["policy", "never locked"])
def test_team_on_other_platforms_can_upgrade(team: Team, reason: str) -> None:
    def lock_mac(name: str) -> dict[str, str]:
        release = team.project.releases[name]
        return {f"app/{LOCK_FILE}": render_header() + render_entry(release, [release.packages[DARWIN].h1])}

    if reason == "policy":
        team.merge({POLICY: render_rule("require", f'platforms = ["{DARWIN}"]')})
    else:
        team.merge(lock_mac("old"))
    team.project.write(lock_mac("new"))
    assert list_errors(team) == []


@on_linux
@pytest.mark.needs("terraform")
def test_release_without_any_executable_fails(team: Team, key_maker: KeyMaker) -> None:
    project, old = team.project, team.project.releases["old"]
    packages = {name: zip_package({"README.md": name.encode()}, modified=datetime.now(UTC)) for name in old.packages}
    empty = Release(address=old.address, version=old.version, packages=packages, offered=old.offered)
    project.releases["old"] = sign_release(empty, maker=key_maker, key=old.offered[0], at=datetime.now(UTC))
    project.publish("old")
    team.merge({f"app/{LOCK_FILE}": project.render("old")})
    assert "executable" in run_client(project, "app", "terraform", "init").stderr
    (provider,) = team.run("check", "--format=json", expected=1).report["lock_files"][0]["providers"]
    assert ("install-fails", "error") in [(problem["code"], problem["severity"]) for problem in provider["problems"]]


@on_linux
@pytest.mark.needs("terragrunt")
@pytest.mark.needs("terraform")
@pytest.mark.needs("tofu")
@pytest.mark.parametrize("variables", [{}, {"TG_TF_PATH": "terraform"}])
def test_unit_with_only_generated_files_is_locked_for_its_client(project: Project, variables: dict[str, str]) -> None:
    team = Team.create(project)
    project.publish("old", "old for tofu")
    team.merge(
        {"root.hcl": generate(require_widget("~> 1.0") + 'provider "widget" {}\n'), "app/terragrunt.hcl": INCLUDE}
    )
    project.lockwarden.run("fix", folder=project.directory / "app", expected=0, PATH=os.environ["PATH"], **variables)
    init = run_client(project, "app", "terragrunt", "init", **variables)
    assert init.returncode == 0, init.stderr


@on_linux
@pytest.mark.needs("terragrunt")
@pytest.mark.needs("terraform")
def test_unit_with_a_computed_provider_name_passes(team: Team) -> None:
    parent = generate(require_widget("~> 1.0").replace("widget =", '${lower("WIDGET")} ='))
    team.merge({"root.hcl": parent, "app/terragrunt.hcl": INCLUDE, "app/main.tf": 'resource "widget_a" "a" {}\n'})
    assert run_client(team.project, "app", "terragrunt", "init", TG_TF_PATH="terraform").returncode == 0
    assert list_codes(team.run("check").out) == []
