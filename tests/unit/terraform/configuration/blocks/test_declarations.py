"""Expressions in `required_providers`, and constraints that are unknown rather than absent."""

import json
from pathlib import Path

import pytest
from builders.configurations.blocks import CLOUD, INCLUDE, OTHER, call, cloud, declare, generate, local, unit, variable
from builders.configurations.on_disk import COMPUTED, MAIN, UNIT, UNREADABLE, read, summarize

from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.configuration.unknowns.unknown_constraints import UnknownCause

DEFINITIONS = "live/app/definitions.tf"


@pytest.mark.parametrize(
    ("version", "definitions"),
    [
        ("local.v # A comment.", local('"~> 2.0"')),
        ("local.v # version = 1.0", local('"~> 2.0"')),
        ('"~> ${local.v}.0"', local("2")),
        ('local.v["cloud"].version', local('{ cloud = { version = "~> 2.0" }, other = f() }')),
        ("local.v.cloud", local("{ cloud = var.v }") + variable('default = "~> 2.0"')),
        ("var.v.cloud", variable('default = { cloud = "~> 2.0" }')),
        ('var.v == "old" ? "~> 1.0" : "~> 2.0"', variable('default = "new"')),
    ],
)
def test_version_is_evaluated(tmp_path: Path, version: str, definitions: str) -> None:
    root = read(tmp_path, {MAIN: cloud(f"version = {version}"), DEFINITIONS: definitions})
    assert (root.get_constraints(CLOUD), root.find_unknown_constraint(CLOUD), root.unread_parts) == ("~> 2.0", None, ())
    assert {item.local_name for item in root.requirements if item.is_evaluated} == {"cloud"}


def test_source_is_evaluated(tmp_path: Path) -> None:
    root = read(tmp_path, {MAIN: cloud('version = "1.0"', '"${var.v}/cloud"') + variable('default = "acme"')})
    assert (summarize(root), root.is_complete) == (["acme/cloud 1.0", "acme/other"], True)
    assert not any(item.is_evaluated for item in root.requirements)


def test_each_call_passes_its_own_constraint(tmp_path: Path) -> None:
    calls = call("./child", 'v = "< 2.0.0"') + call("./child").replace('"a"', '"b"')
    child = cloud("version = var.v") + variable('default = ">= 1.0.0"')
    root = read(tmp_path, {MAIN: calls, "live/app/child/main.tf": child})
    assert root.get_constraints(CLOUD) == ">= 1.0.0, < 2.0.0"


def test_evaluation_keeps_other_gaps(tmp_path: Path) -> None:
    main = cloud("version = var.v") + variable('default = "1.0"')
    root = read(tmp_path, {MAIN: main, "live/app/a.tfstack.json": "{}"})
    assert (summarize(root)[0], len(root.gaps), len(root.unread_parts)) == ("acme/cloud 1.0", 1, 1)


@pytest.mark.parametrize(
    ("text", "cause", "line"),
    [
        (cloud('version = ">= 1.1 < 2.0"'), UNREADABLE, 5),
        (cloud("version = 2"), UNREADABLE, 5),
        (cloud("version = >= 1.1"), UNREADABLE, 5),
        (cloud('version = ["< 2.0"]'), UNREADABLE, 5),
        (cloud('version = ">= 1.1", "< 2.0"'), UNREADABLE, 5),
        (cloud('verison = "< 2.0"'), UNREADABLE, 5),
        (cloud("version = local.v") + local('"^1.0"'), UNREADABLE, 5),
        (cloud('version = "< 2.0"', '"acme//cloud"'), UNREADABLE, 4),
        (cloud("version = f()") + 'provider "cloud" {\n  version = "1.x"\n}\n', UNREADABLE, 11),
        (cloud("version = local.v") + local('lower("1.0")'), COMPUTED, 5),
        (cloud("version = local.v") + local("{ a = local.v.a }"), COMPUTED, 5),
        (cloud("version = var.v") + variable(""), COMPUTED, 5),
        (cloud('version = "< 2.0"', "var.v"), COMPUTED, 5),
        (cloud('version = "< 2.0"', "var.v").replace("cloud", "renamed"), COMPUTED, 5),
        (cloud('version = "< 2.0"').replace("cloud = ", "cloud "), COMPUTED, 3),
    ],
)
def test_unknown_constraint_concerns_only_its_provider(
    tmp_path: Path, text: str, cause: UnknownCause, line: int
) -> None:
    root = read(tmp_path, {MAIN: text})
    unknown = root.find_unknown_constraint(CLOUD)
    assert (unknown.cause, unknown.path, unknown.line) == (cause, str(tmp_path / MAIN), line)
    assert f"main.tf:{line}" in unknown.describe(str)
    assert bool(root.invalid_requirements) == (cause is UNREADABLE)
    assert (root.is_complete, root.find_unknown_constraint(OTHER)) == (False, None)


@pytest.mark.parametrize(
    ("files", "cause"),
    [
        ({DEFINITIONS: "terraform {\n"}, UNREADABLE),
        ({DEFINITIONS: call("./child"), "live/app/child/main.tf": "terraform {\n"}, UNREADABLE),
        ({DEFINITIONS: call("./child"), "live/app/child/main.tf": cloud('version = "1"', "f()")}, COMPUTED),
        ({UNIT: "terraform {\n"}, UNREADABLE),
        ({UNIT: INCLUDE, "root.hcl": "terraform {\n"}, UNREADABLE),
        ({UNIT: generate("terraform {\n")}, UNREADABLE),
        ({UNIT: generate(declare('${get_env("V")}'))}, COMPUTED),
        ({UNIT: generate('${get_env("V")}\n')}, None),
        ({UNIT: INCLUDE}, None),
        ({DEFINITIONS: call("a/b/c")}, None),
    ],
)
def test_unknown_constraint_in_another_file(tmp_path: Path, files: dict[str, str], cause: UnknownCause | None) -> None:
    unknown = read(tmp_path, {MAIN: declare("1.0"), **files}).find_unknown_constraint(CLOUD)
    assert (unknown and unknown.cause) == cause


@pytest.mark.parametrize("files", [{MAIN: call("a/b/c")}, {UNIT: unit('"tfr:///a/b/c"')}])
@pytest.mark.parametrize("text", [declare("^1"), cloud('version = "1"', "f()"), "terraform {\n"])
def test_downloaded_module_is_only_partly_read(tmp_path: Path, files: dict[str, str], text: str) -> None:
    (unread,) = read(tmp_path, files).unread_calls
    downloads = DownloadedModules()
    downloads.directories[unread.call] = downloads.add_package({"main.tf": text.encode()})
    root = read(tmp_path, {}, downloads)
    assert (root.is_complete, root.find_unknown_constraint(CLOUD)) == (False, None)


def test_installed_module_is_only_partly_read(tmp_path: Path) -> None:
    source = "git::https://example.test/m.git"
    installed = {"Modules": [{"Key": "a", "Source": source, "Dir": ".terraform/modules/a"}]}
    files = {
        MAIN: call(source),
        "live/app/.terraform/modules/modules.json": json.dumps(installed),
        "live/app/.terraform/modules/a/main.tf": cloud("version = f()"),
    }
    root = read(tmp_path, files)
    assert (root.requires(CLOUD), root.is_complete, root.find_unknown_constraint(CLOUD)) == (True, False, None)


@pytest.mark.parametrize(
    ("argument", "is_known"),
    [
        ('channel = "beta"', False),
        ('version = "1"\nprotocol = "6"', False),
        ("configuration_aliases = [cloud.a]", True),
    ],
)
def test_unknown_argument_makes_the_root_partly_read(tmp_path: Path, argument: str, *, is_known: bool) -> None:
    root = read(tmp_path, {MAIN: cloud(argument)})
    assert (root.is_complete, not root.unread_parts) == (is_known, is_known)
    assert (root.requires(CLOUD), root.find_unknown_constraint(CLOUD)) == (True, None)


def test_text_in_objects_is_limited(tmp_path: Path) -> None:
    comparisons = '${local.v.text == "" ? "" : ""}' * 100
    main = cloud(f'version = "1.0{comparisons}"') + local(f'{{ text = "{"a" * 100_000}" }}')
    assert read(tmp_path, {MAIN: main}).find_unknown_constraint(CLOUD).is_computed
