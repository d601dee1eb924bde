"""Requirements from downloaded modules, Terragrunt's generated files and stacks."""

from pathlib import Path

import pytest
from builders.configurations.blocks import calls, uses
from builders.configurations.on_disk import types, write_files
from builders.configurations.remote_modules import SOURCE, read, unit

from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.values.clients import Client


def test_downloaded_requirement_is_located_at_the_call(tmp_path: Path) -> None:
    package = {"main.tf": calls("./dir.tf"), "dir.tf/main.tf": uses("a")}
    required = read(tmp_path, {"root/main.tf": calls(SOURCE)}, package)
    (requirement,) = required.requirements
    assert required.is_complete
    assert (requirement.path, requirement.line, requirement.module) == (str(tmp_path / "root/main.tf"), 1, SOURCE)


@pytest.mark.parametrize("package", [{"main.tf": None}, {"main.tf": calls("../../x")}, {"main.tf": calls("a/b/c")}])
def test_unread_part_of_a_downloaded_module_is_a_gap(tmp_path: Path, package: dict) -> None:
    (gap,) = read(tmp_path, {"root/main.tf": calls(SOURCE)}, package).gaps
    assert gap.startswith(SOURCE)


@pytest.mark.parametrize(("pattern", "expected"), [("", ""), ("a*/m", "ab/m"), ("*", None), ("main.tf", None)])
def test_subdirectory_must_match_one_directory(pattern: str, expected: str | None) -> None:
    downloads = DownloadedModules()
    package = downloads.add_package({"main.tf": b"", "ab/m/main.tf": b"", "c/main.tf": b""})
    assert downloads.find_subdirectory(package, pattern) == (None if expected is None else package / expected)


def test_version_can_come_from_a_local(tmp_path: Path) -> None:
    main = f'locals {{\n  net = "1.2.0"\n}}\nmodule "a" {{\n  source = "{SOURCE}"\n  version = local.net\n}}\n'
    assert types(read(tmp_path, {"root/main.tf": main}, {"main.tf": uses("a")}, "1.2.0")) == {"a"}


def test_terragrunt_registry_source_is_read(tmp_path: Path) -> None:
    files = {"root/terragrunt.hcl": unit(f'"tfr:///{SOURCE}?version=1.2.0"')}
    assert types(read(tmp_path, files, {"main.tf": uses("a")}, "1.2.0")) == {"a"}


def test_windows_1252_comment_is_accepted(tmp_path: Path) -> None:
    write_files(tmp_path, {"root/empty.tf": ""})
    (tmp_path / "root/main.tf").write_bytes(f"# caf\xe9\n{uses('a')}".encode("cp1252"))
    required = read(tmp_path, {})
    assert (types(required), required.is_complete) == ({"a"}, True)


@pytest.mark.parametrize(
    ("name", "text", "expected"),
    [
        (
            "terragrunt.autoinclude.hcl",
            'generate "a" {\n  path = "a.tf"\n  if_exists = "overwrite"\n  contents = ""\n}',
            set(),
        ),
        ("terragrunt.hcl", 'remote_state {\n  generate = { path = "a.tf", if_exists = "overwrite" }\n}', set()),
        ("terragrunt.hcl", 'remote_state {\n  generate = { path = "a.tf", if_exists = "skip" }\n}', {"a"}),
    ],
)
def test_generated_file_replaces_a_source_file(tmp_path: Path, name: str, text: str, expected: set[str]) -> None:
    files = {"root/terragrunt.hcl": unit('"../app"'), "app/a.tf": uses("a"), "app/main.tf": ""}
    files[f"root/{name}"] = files.get(f"root/{name}", "") + text
    assert types(read(tmp_path, files)) == expected


@pytest.mark.parametrize(("commands", "is_complete"), [('["init"]', False), ('["plan"]', True)])
def test_hook_before_init_makes_a_unit_partly_readable(tmp_path: Path, commands: str, is_complete: bool) -> None:
    hook = f'  before_hook "a" {{\n    commands = {commands}\n  }}\n'
    required = read(tmp_path, {"root/terragrunt.hcl": unit('"../app"', hook), "app/main.tf": uses("a")})
    assert (types(required), required.is_complete) == ({"a"}, is_complete)


@pytest.mark.parametrize(
    "source", ['f(a ? 1 : 2) ? "git::x" : "../app"', '(a ? "../app" : "git::x")', '"git::../app?ref=${f()}"']
)
def test_conditional_source_is_a_possible_source(tmp_path: Path, source: str) -> None:
    required = read(tmp_path, {"root/terragrunt.hcl": unit(source), "app/main.tf": uses("a")})
    assert (required.possible_sources, types(required)) == ({tmp_path / "app"}, set())


def test_terraform_stack_requires_its_providers_and_components(tmp_path: Path) -> None:
    stack = 'required_providers {\n  a = { source = "x/a" }\n}\ncomponent "c" {\n  source = "./c"\n}\n'
    required = read(tmp_path, {"root/main.tfcomponent.hcl": stack, "root/c/main.tf": uses("b")})
    assert (types(required), required.has_state, required.client) == ({"a", "b"}, True, Client.TERRAFORM)


def test_terragrunt_stack_lists_its_local_units(tmp_path: Path) -> None:
    files = {"root/terragrunt.stack.hcl": 'unit "a" {\n  source = "../unit"\n}\n', "unit/terragrunt.hcl": ""}
    required = read(tmp_path, files)
    assert ([unit.source for unit in required.stack_units], required.gaps) == ([tmp_path / "unit"], ())
