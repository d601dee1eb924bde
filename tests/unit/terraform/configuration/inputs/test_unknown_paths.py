"""What is recorded about the paths that a configuration computes at run time."""

import json
from pathlib import Path

import pytest
from builders.configurations.blocks import calls, uses
from builders.configurations.on_disk import types, write_files
from builders.configurations.remote_modules import SOURCE, read, unit

from lockwarden.core.terraform.configuration.inputs.unknown_paths import PathPattern
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationLimits
from lockwarden.core.values.clients import Client
from lockwarden.core.workspace.files.configuration_files import read_requirements_from_disk

MODULES = {"modules/a", "modules/b", "library/a"}
FILES = {"pins/dev.yaml", "pins/dev.json", "other/dev.yaml", "root/dev.yaml"}
YAML_FILES = FILES - {"pins/dev.json"}
PIN = 'terraform {\n  required_providers {\n    a = { version = "${%s}" }\n  }\n}\n'


def generate(contents: str) -> str:
    return f'generate "a" {{\n  path = "a.tf"\n  if_exists = "overwrite"\n  contents = <<EOT\n{contents}EOT\n}}\n'


def list_fitting(repo: Path, files: dict[str, str]) -> set[str]:
    """Return the modules and files that the root may read through a computed path."""
    fitting = set()
    for unknown in read(repo, files).inputs.unknown:
        names = MODULES if unknown.pattern.is_module else FILES
        fitting.update(name for name in names if unknown.pattern.matches(str(repo / name)))
    return fitting


@pytest.mark.parametrize("is_unit", [True, False])
@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ('"../modules/a"', set()),
        ('format("../modules/%s", "a")', MODULES),
        ('"../modules/${lower("A")}"', {"modules/a", "modules/b"}),
        ('"../mod${lower("A")}"', {"modules/a", "modules/b"}),
        ('"${local.modules}/a"', {"modules/a"}),
        ('"${local.undefined}//a/."', {"modules/a", "library/a"}),
        ('"${lower("A")}/x/../b"', {"modules/b"}),
        ('"./${lower("A")}"', MODULES),
        ('"../modules/${lower("../library/a")}"', MODULES),
        ('"../modules/a?ref=${lower("A")}"', {"modules/a"}),
        ('"../modules/%{ for a in [] }a%{ endfor }"', {"modules/a", "modules/b"}),
        ('lower("A") == "a" ? "../modules/a" : "git::https://example.test/a"', {"modules/a"}),
        ('f() ? (g() ? "../modules/a" : "../library/a") : "../modules/b"', MODULES),
        ('"../modules/' + '${f() ? "x" : "y"}' * 20 + '"', {"modules/a", "modules/b"}),
        ('"git::https://example.test/a?ref=${lower("A")}"', set()),
        ("local.remote", set()),
    ],
)
def test_computed_source(tmp_path: Path, source: str, expected: set[str], is_unit: bool) -> None:
    definitions = 'locals {\n  modules = "../${f() ? "modules" : "x"}"\n  remote = "git::https://a.test/${f()}"\n}\n'
    files = {"root/main.tf": f'{definitions}module "a" {{\n  source = {source}\n}}\n'}
    if is_unit:
        files = {"root/terragrunt.hcl": definitions + unit(source)}
    assert list_fitting(tmp_path, files) == expected


@pytest.mark.parametrize(
    ("version", "expected"),
    [
        ('get_env("A")', set()),
        ('file(format("%s", "a"))', FILES),
        ('yamldecode(file("${get_repo_root()}/pins/${get_env("A")}.yaml")).a', {"pins/dev.yaml"}),
        ('try(sops_decrypt_file("../pins/${get_env("A")}"), "")', {"pins/dev.yaml", "pins/dev.json"}),
        ('read_terragrunt_config("${get_terragrunt_dir()}/${get_env("A")}.yaml").locals.a', YAML_FILES),
        ('run_cmd("cat", "${get_env("A")}.json")', {"pins/dev.json"}),
        ('file(find_in_parent_folders("absent.yaml"))', set()),
        ('file(find_in_parent_folders("absent.yaml", "dev.json"))', {"pins/dev.json"}),
        ("file()", set()),
    ],
)
def test_computed_file_of_a_unit(tmp_path: Path, version: str, expected: set[str]) -> None:
    assert list_fitting(tmp_path, {"root/terragrunt.hcl": generate(PIN % version), "root/main.tf": ""}) == expected


def test_computed_file_that_no_requirement_needs_is_no_input(tmp_path: Path) -> None:
    text = generate('provider "a" {\n  region = "${file(get_env("A"))}"\n}\n') + 'inputs = { a = file(get_env("A")) }\n'
    assert list_fitting(tmp_path, {"root/terragrunt.hcl": text, "root/main.tf": ""}) == set()


def test_computed_include(tmp_path: Path) -> None:
    text = 'include {\n  path = "../pins/${get_env("A")}.json"\n  expose = true\n}\n'
    assert list_fitting(tmp_path, {"root/terragrunt.hcl": text}) == {"pins/dev.json"}


def test_computed_source_in_a_generated_file(tmp_path: Path) -> None:
    files = {"root/terragrunt.hcl": generate(calls('../modules/${get_env("A")}')), "root/main.tf": ""}
    assert list_fitting(tmp_path, files) == {"modules/a", "modules/b"}


@pytest.mark.parametrize(
    ("version", "expected"),
    [
        ('lower("1.0.0")', set()),
        ('yamldecode(file("dev.yaml")).a', {"root/dev.yaml"}),
        ('yamldecode(file("${path.root}/../pins/dev.yaml")).a', {"pins/dev.yaml"}),
        ('yamldecode(file("${path.module}/dev.yaml")).a', {"root/dev.yaml", "other/dev.yaml"}),
        ('yamldecode(file("${local.a}.yaml")).a', YAML_FILES),
        ('file(format("%s", "a"))', FILES),
    ],
)
def test_file_that_a_caller_passes_to_a_version(tmp_path: Path, version: str, expected: set[str]) -> None:
    files = {
        "root/main.tf": f'module "a" {{\n  source = "../other"\n  pin = {version}\n}}\n',
        "other/main.tf": f'variable "pin" {{}}\nmodule "b" {{\n  source = "{SOURCE}"\n  version = var.pin\n}}\n',
    }
    assert list_fitting(tmp_path, files) == expected


def test_known_variable_is_part_of_the_path(tmp_path: Path) -> None:
    variables = 'variable "a" {\n  const = true\n  default = "library"\n}\nvariable "b" {}\n'
    files = {"root/main.tf": variables + calls("../${var.a}/${var.b}")}
    assert list_fitting(tmp_path, files) == {"library/a"}


def test_downloaded_module_reads_no_file_of_the_checkout(tmp_path: Path) -> None:
    required = read(tmp_path, {"root/terragrunt.hcl": unit(f'"{SOURCE}"')}, {"main.tf": calls("${var.a}")})
    assert required.unread_calls
    assert not required.inputs.unknown


def test_source_may_be_anything_if_the_unit_exceeds_a_limit(tmp_path: Path) -> None:
    write_files(tmp_path, {"terragrunt.hcl": unit('"../modules/${f()}"')})
    limits = ConfigurationLimits(files=2)
    required = read_requirements_from_disk(tmp_path, within=tmp_path, client=Client.TERRAFORM, limits=limits)
    assert [unknown.pattern for unknown in required.inputs.unknown] == [PathPattern(is_module=True)]


@pytest.mark.parametrize(
    ("pattern", "expected"),
    [
        (PathPattern(), {"/r/a", "/r/a/b", "/r/ab"}),
        (PathPattern(start="/r/a/"), {"/r/a", "/r/a/b"}),
        (PathPattern(start="/r/a", is_exact=True), {"/r/a"}),
        (PathPattern(start="/r/a/b/c", is_exact=True), {"/r/a", "/r/a/b"}),
    ],
)
def test_directories_that_a_pattern_may_lead_into(pattern: PathPattern, expected: set[str]) -> None:
    assert set(filter(pattern.may_lead_into, ("/r/a", "/r/a/b", "/r/ab"))) == expected


@pytest.mark.parametrize(
    ("contents", "is_template"),
    [("${f()}\n", True), ('provider "a" {\n%{ for a in [] }${a}%{ endfor }}\n', True), ("provider {{\n", False)],
)
def test_only_an_evaluated_template_can_have_a_syntax_error(tmp_path: Path, contents: str, is_template: bool) -> None:
    required = read(tmp_path, {"root/terragrunt.hcl": generate(contents), "root/main.tf": ""})
    (part,) = required.unread_parts
    assert (part.is_template, required.gaps == (part.reason,)) == (is_template, is_template)


LIBRARY_CALLS = calls("./.terraform/modules/m1/net", SOURCE)


def test_call_into_a_package_follows_the_call_that_downloads_it(tmp_path: Path) -> None:
    files = {"root/main.tf": LIBRARY_CALLS, "root/.terraform/modules/m1/net/main.tf": uses("outdated")}
    required = read(tmp_path, files, {"net/main.tf": uses("a") + calls("../b"), "b/main.tf": uses("b")})
    assert types(required) == {"a", "b"}
    assert required.is_complete

    required = read(tmp_path, files)
    assert (types(required), required.is_complete, required.unread_parts) == (set(), False, ())
    assert [unread.call.source for unread in required.unread_calls] == [SOURCE, SOURCE]
    assert len({unread.origin for unread in required.unread_calls}) == 2


def test_call_into_an_installed_package_reads_the_installed_copy(tmp_path: Path) -> None:
    installed = {"Key": "m1", "Source": f"registry.terraform.io/{SOURCE}", "Dir": ".terraform/modules/m1"}
    files = {
        "root/main.tf": LIBRARY_CALLS,
        "root/.terraform/modules/modules.json": json.dumps({"Modules": [installed]}),
        "root/.terraform/modules/m1/net/main.tf": uses("a"),
    }
    required = read(tmp_path, files)
    assert (types(required), required.is_complete) == ({"a"}, True)


@pytest.mark.parametrize("source", ["./.terraform/modules/m1/absent", "./.terraform/modules/x", "./.terraform/modules"])
def test_call_that_leads_to_no_module_of_a_package_is_a_gap(tmp_path: Path, source: str) -> None:
    assert read(tmp_path, {"root/main.tf": calls(source, SOURCE)}, {"main.tf": "\n"}).gaps
