"""Constraints that look absent, but are unknown."""

from pathlib import Path

import pytest
from builders.configurations.blocks import CLOUD, OTHER, call, cloud, declare, generate, local, required, unit, variable
from builders.configurations.on_disk import COMPUTED, MAIN, UNIT, UNREADABLE, read

from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.configuration.unknowns.unknown_constraints import UnknownCause


def find_cause(top: Path, files: dict[str, str]) -> UnknownCause | None:
    unknown = read(top, files).find_unknown_constraint(CLOUD)
    return unknown and unknown.cause


def loop(body: str) -> str:
    return "%{ for n, v in local.v }\n" + body + "\n%{ endfor }\n"


@pytest.mark.parametrize(
    ("template", "cause"),
    [
        (required(loop('${n} = { version = "${v}" }')), COMPUTED),
        (loop("${v}") + declare("1"), COMPUTED),
        (declare("1") + loop(""), None),
        (loop('provider "${n}" {}'), None),
    ],
)
def test_template_with_a_loop(tmp_path: Path, template: str, cause: UnknownCause | None) -> None:
    assert find_cause(tmp_path, {MAIN: cloud(""), UNIT: local('{ cloud = "1" }') + generate(template)}) is cause
    assert read(tmp_path, {}).find_unknown_constraint(OTHER) is None


@pytest.mark.parametrize(
    ("path", "text", "cause", "variables"),
    [
        (MAIN, call("a/b/c", 'v = ">= 1.1 < 2.0"'), UNREADABLE, []),
        (MAIN, call("a/b/c", "v = var.v") + variable(""), COMPUTED, ["v"]),
        (UNIT, unit('"tfr:///a/b/c"') + 'inputs = { v = "1" }\n', COMPUTED, ["v"]),
        (MAIN, call("a/b/c", 'v = "1"'), None, []),
    ],
)
def test_input_of_a_remote_module(
    tmp_path: Path, path: str, text: str, cause: UnknownCause | None, variables: list[str]
) -> None:
    (unread,) = read(tmp_path, {path: text}).unread_calls
    module = cloud("version = local.v") + local("var.v") + variable("")
    downloads = DownloadedModules()
    downloads.directories[unread.call] = downloads.add_package({"main.tf": module.encode()})
    root = read(tmp_path, {}, downloads)
    unknown = root.find_unknown_constraint(CLOUD)
    assert (unknown and unknown.cause, root.find_unknown_constraint(OTHER)) == (cause, None)
    assert [(part.variable, Path(part.path)) for part in root.unread_parts] == [
        (name, tmp_path / path) for name in variables
    ]


@pytest.mark.parametrize("version", ["", " ", "< 2.0,"])
def test_constraint_that_only_a_lock_file_may_have(tmp_path: Path, version: str) -> None:
    assert find_cause(tmp_path, {MAIN: declare(version)}) is UNREADABLE
    assert read(tmp_path, {}).get_constraints(CLOUD) is None
    assert read(tmp_path, {MAIN: cloud("")}).get_constraints(CLOUD) == ""


@pytest.mark.parametrize(
    ("source", "cause"),
    [
        ("./typo", COMPUTED),
        ("../typo/child", COMPUTED),
        ("../../submodule/child", None),
        ("../../../outside", None),
        ("./.terraform/modules/other", None),
    ],
)
def test_missing_local_module(tmp_path: Path, source: str, cause: UnknownCause | None) -> None:
    (tmp_path / "submodule").mkdir()
    assert find_cause(tmp_path, {MAIN: call(source)}) is cause
    assert find_cause(tmp_path, {MAIN: "", UNIT: unit(f'"{source}"')}) is cause


@pytest.mark.parametrize(
    ("client", "lines"),
    [("~> 1.15.0", [5]), ("1.5.7", [5]), ("< 1.17", [5]), ("~> 1.15", []), ("~> 1", []), ("1.17.0-rc1", []), ("?", [])],
)
def test_local_needs_a_recent_terraform(tmp_path: Path, client: str, lines: list[int]) -> None:
    settings = 'terraform {\n  required_version = "%s"\n}\n'
    assert not read(tmp_path, {MAIN: cloud('version = "1" # local.v') + settings % client}).invalid_requirements
    root = read(tmp_path, {MAIN: cloud("version = local.v") + local('"1"') + settings % client})
    assert [invalid.line for invalid in root.invalid_requirements] == lines
    assert not read(tmp_path, {"live/app/override.tf": settings % ">= 1.17"}).invalid_requirements


def test_constraint_that_terragrunt_completes_is_not_recorded(tmp_path: Path) -> None:
    root = read(tmp_path, {MAIN: "", UNIT: generate(declare('~> ${get_env("V")}'))})
    assert (root.requires(CLOUD), root.get_constraints(CLOUD)) == (True, None)
