"""Requirements through Terragrunt, installed modules and override files."""

import json
from pathlib import Path

import pytest
from builders.configurations.blocks import INCLUDE, declare, generate
from builders.configurations.on_disk import UNIT, summarize

from lockwarden.core.terraform.configuration.evaluation.expressions import evaluate_expression, to_string
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile, UnreadableProblem
from lockwarden.core.terraform.configuration.requirements import (
    ConfigurationRequirements,
    ProviderRequirement,
    build_module,
    merge_requirements,
)
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.workspace.files.configuration_files import read_requirements_from_disk

RESOURCE = 'resource "cloud_server" "a" {}\n'
SOURCE = 'terraform {\n  source = "../../modules//app"\n}\n'


def read(top: Path, files: dict[str, str], client: Client = Client.TERRAFORM) -> ConfigurationRequirements:
    for name, text in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
    return read_requirements_from_disk(top / "live/app", within=top, client=client)


@pytest.mark.parametrize(
    "source",
    [
        "../../modules//app",
        "${get_repo_root()}/modules/${basename(get_terragrunt_dir())}",
        "${get_path_to_repo_root()}//modules/app",
        '${dirname(find_in_parent_folders("root.hcl", "fallback"))}/modules/app',
        "${get_parent_terragrunt_dir()}/modules/app",
        '${path_relative_from_include("root")}/modules/app',
        "${include.root.locals.modules}/app",
    ],
)
def test_terragrunt_local_source_is_followed(tmp_path: Path, source: str) -> None:
    files = {
        "root.hcl": 'locals {\n  modules = "${get_parent_terragrunt_dir()}/modules"\n}\nterraform {}\n',
        UNIT: f'{INCLUDE}terraform {{\n  source = "{source}" # comment\n}}\n',
        "modules/app/main.tf": 'module "db" {\n  source = "../db"\n}\n',
        "modules/db/main.tf": declare("1.0"),
    }
    required = read(tmp_path, files)
    assert required.is_complete
    assert [(Path(item.path), item.line) for item in required.requirements] == [(tmp_path / "modules/db/main.tf", 3)]


@pytest.mark.parametrize(
    ("parent", "version", "is_complete"),
    [
        (generate(declare("2.0")), "2.0", True),
        (generate(declare("2.0"), "a_override.tf"), "2.0", True),
        (generate(declare("${local.v}")) + 'locals {\n  v = "2.0"\n}\n', "2.0", True),
        (generate(declare("2.0"), settings='if_exists = "skip"'), "1.0", True),
        (generate(declare("2.0"), settings="disable = true"), "1.0", True),
        (generate('provider "cloud" {\n  ids = [${local.id}]\n}\n', "provider.tf"), "1.0", True),
        (generate(declare("2.0") + "%{ if local.x }\nprovider other {}\n%{ endif }\n"), "2.0", False),
        (generate(declare("2.0"), settings="disable = local.x"), None, False),
        (generate("${local.x}\n", "a_override.tf"), None, False),
        (generate("", "${local.x}"), None, False),
        ("generate = local.common.generate\n", None, False),
        ("invalid", "1.0", False),
    ],
)
def test_generated_files_replace_requirements(
    tmp_path: Path, parent: str, version: str | None, is_complete: bool
) -> None:
    module = {"modules/app/versions.tf": declare("1.0"), "modules/app/main.tf": RESOURCE}
    required = read(tmp_path, {"root.hcl": parent, UNIT: INCLUDE + SOURCE, **module})
    assert summarize(required) == ([f"acme/cloud {version}"] if version else [])
    assert required.is_complete is is_complete


def test_generated_requirement_is_located_in_its_block(tmp_path: Path) -> None:
    (requirement,) = read(tmp_path, {UNIT: generate(declare("1.0.0-${local.x}"))}).requirements
    assert (Path(requirement.path), requirement.line) == (tmp_path / UNIT, 7)
    assert requirement.has_unknown_constraint


def test_parent_configuration_generates_nothing_beside_itself(tmp_path: Path) -> None:
    child = "include {\n  path = find_in_parent_folders()\n}\n"
    required = read(tmp_path, {UNIT: generate('provider "cloud" {}\n'), "live/app/eu/db/terragrunt.hcl": child})
    assert not required.requirements
    assert not required.is_complete


def test_unmerged_include_is_ignored(tmp_path: Path) -> None:
    unit = INCLUDE.replace("}", '  merge_strategy = "no_merge"\n}')
    assert summarize(read(tmp_path, {"root.hcl": SOURCE, UNIT: unit, "live/app/a.tf": RESOURCE})) == ["hashicorp/cloud"]


@pytest.mark.parametrize(
    "unit",
    [
        'terraform { source = "tfr:///acme/app/cloud?version=1.0.0" }',
        'terraform { source = get_env("SOURCE") }',
        "terraform { source = dependency.a.b }",
        "terraform { source = local.a.locals.b }",
        "terraform { source = local.a.locals.b }\nlocals { a = read_terragrunt_config(local.path) }",
        "terraform { source = local.a }\nlocals { a = local.a }",
        'include { path = "../root.hcl.json" }',
        'include { path = "\\u0000" }',
        SOURCE,
        INCLUDE,
        "invalid",
    ],
)
def test_unreadable_unit_implies_no_provider(tmp_path: Path, unit: str) -> None:
    required = read(tmp_path, {UNIT: unit, "live/app/extra.tf": RESOURCE})
    assert required.gaps
    assert summarize(required) == []


@pytest.mark.parametrize(
    ("source", "version", "is_used"),
    [
        ("acme/net/cloud", '"~> 1.0"', True),
        ("acme/net/cloud", '"~> 2.0"', False),
        ("acme/net/cloud", "var.version", False),
        ("acme/other/cloud", '"~> 1.0"', False),
        ("not a source", '"~> 1.0"', False),
    ],
)
def test_installed_module_is_used_only_if_current(tmp_path: Path, source: str, version: str, is_used: bool) -> None:
    directory = ".terraform/modules/a.net"
    entry = {"Key": "a.net", "Source": "registry.terraform.io/acme/net/cloud", "Version": "1.2.0", "Dir": directory}
    files = {
        "live/app/main.tf": 'module "a" {\n  source = "./a"\n}\n',
        "live/app/a/main.tf": f'module "net" {{\n  source = "{source}"\n  version = {version}\n}}\n',
        "live/app/.terraform/modules/modules.json": json.dumps({"Modules": [entry]}),
        f"live/app/{directory}/main.tf": declare("1.0"),
    }
    required = read(tmp_path, files)
    assert (summarize(required), required.is_complete) == (["acme/cloud 1.0"] if is_used else [], is_used)


def test_override_replaces_single_arguments(tmp_path: Path) -> None:
    files = {
        "live/app/main.tf": 'resource "a_b" "c" { provider = beta }\nprovider "beta" { version = "1.0" }\n',
        "live/app/override.tf": 'resource "a_b" "c" { count = 1 }\nprovider "beta" { version = "2.0" }\n',
    }
    assert summarize(read(tmp_path, files)) == ["hashicorp/beta", "hashicorp/beta 2.0"]


@pytest.mark.parametrize(("client", "names"), [(Client.TERRAFORM, "beta"), (Client.OPENTOFU, "a beta tested")])
def test_clients_differ_on_imports_and_tests(tmp_path: Path, client: Client, names: str) -> None:
    files = {
        "live/app/main.tf": 'resource "a_b" "c" { provider = beta }\nimport { to = a_b.c }\n',
        "live/app/a.tftest.hcl": 'provider "tested" {}\nmock_provider "mocked" {}\n',
    }
    assert summarize(read(tmp_path, files, client)) == [f"hashicorp/{name}" for name in names.split()]


@pytest.mark.parametrize(("client", "names"), [(Client.TERRAFORM, "beta"), (Client.OPENTOFU, "a beta j")])
def test_clients_differ_on_imports_into_a_module(tmp_path: Path, client: Client, names: str) -> None:
    """The expected providers are those of `terraform providers` 1.15 and `tofu providers` 1.11."""
    files = {
        "live/app/main.tf": 'module "m" { source = "./m" }\nimport { to = module.m.a_b.c }\n',
        "live/app/imports.tf.json": json.dumps({"import": [{"to": "module.m.j_b.c"}]}),
        "live/app/m/main.tf": 'resource "a_b" "c" { provider = beta }\nresource "j_b" "c" { provider = beta }\n',
    }
    assert sorted(set(summarize(read(tmp_path, files, client)))) == [f"hashicorp/{name}" for name in names.split()]


@pytest.mark.parametrize(
    ("name", "text", "types"),
    [
        ("main.tf", "removed {\n  from = google_disk.a\n}\n", ["google", "google-beta"]),
        ("main.tf", "removed {\n  from = module.a.module.b.aws_vpc.a\n}\n", ["aws"]),
        ("main.tf", "removed {\n  from = module.a\n}\n", ["aws", "awscc", "google", "google-beta"]),
        ("main.tf.json", json.dumps({"removed": [{"from": "awscc_vpc.a"}]}), ["awscc"]),
    ],
)
def test_removed_block_implies_providers_of_the_state(tmp_path: Path, name: str, text: str, types: list[str]) -> None:
    required = read(tmp_path, {"live/app/call.tf": 'module "m" { source = "./m" }\n', f"live/app/m/{name}": text})
    shared = merge_requirements([ConfigurationRequirements(), required])
    locked = [ProviderAddress.parse(f"acme/{type_}") for type_ in ("aws", "awscc", "google", "google-beta")]
    assert [address.type for address in locked if shared.find_removed_block(address)] == types
    assert [block.path for block in required.removed_blocks] == [str(tmp_path / "live/app/m" / name)]


@pytest.mark.parametrize(
    ("expression", "value"),
    [('"$${a}\\t${a}"', "${a}\tA"), ("f(\n  a,\n)", "F"), ('a ? "b" : "c"', None), ("a + 1", None), ('"a', None)],
)
def test_string_expressions(expression: str, value: str | None) -> None:
    assert to_string(evaluate_expression(expression, lambda name, _: name.upper() if name.isalpha() else None)) == value


@pytest.mark.parametrize(
    "body",
    [
        "provider = beta.west",
        "/* } */ provider = beta",
        'a = "}${f("}", { b = 1 })}$${"\n  provider = beta',
        "a = <<EOF\n}\n  provider = wrong\nEOF",
        "nested { # }\n  provider = wrong\n}\n  a = 1 / 2 < 3 // {",
    ],
)
def test_outline_has_the_same_requirements(body: str) -> None:
    text = f'locals {{\n}}\n# comment\nresource "a_b" "c" {{\n  {body}\n}}\n{RESOURCE}'
    full, outline = (build_module([SourceFile(body=parse_native_body(text, outline=flag))]) for flag in (False, True))
    assert outline == full
    assert len(outline.requirements) == 2


def test_outline_rejects_an_unclosed_block() -> None:
    with pytest.raises(UnreadableProblem):
        parse_native_body("locals {\n", outline=True)


def test_sibling_module_is_read_without_a_repository(tmp_path: Path) -> None:
    read(tmp_path, {"live/app/main.tf": 'module "a" { source = "../a" }', "live/a/main.tf": declare("1.0")})
    required = read_requirements_from_disk(tmp_path / "live/app", within=Path("/"), client=Client.TERRAFORM)
    assert summarize(required) == ["acme/cloud 1.0"]


def test_constraints_of_one_line_are_in_a_fixed_order() -> None:
    """A set's order changes with each process, and `list` prints the requirements in this order."""
    address = ProviderAddress.parse("registry.terraform.io/acme/widget")
    constraints = [None, *(frozenset({f">= 1.{minor}"}) for minor in range(10))]
    copies = (ProviderRequirement(addresses=frozenset({address}), constraints=each) for each in constraints)
    grouped = ConfigurationRequirements(requirements=frozenset(copies)).group_by_provider(Client.TERRAFORM)
    assert [requirement.constraints for requirement in grouped[address]] == constraints
