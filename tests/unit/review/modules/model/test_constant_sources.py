"""Constant expressions and Terragrunt sources in a module listing."""

from pathlib import Path

import pytest
from builders.module_calls import build_finder

from lockwarden.core.audit.modules.listing import list_modules
from lockwarden.core.review.modules.model.listing import ModuleListing
from lockwarden.core.review.modules.model.reading import LIMITS, list_calls, list_package_calls
from lockwarden.core.review.modules.rules.findings import collect_module_findings, compute_module_exit_code
from lockwarden.core.values.clients import Client
from lockwarden.core.workspace.files.configuration_files import DirectoryFiles

URL = "https://example.test/a.zip"
CALL = 'module "m" { source = "https://example.test/${local.name}.zip" }\n'
VARIABLE = 'variable "v" { default = "a" }\nlocals { name = var.v }\n'


def read(root: Path, files: dict[str, str], client: Client = Client.OPENTOFU, **environ: str) -> ModuleListing:
    root = root.resolve()
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return list_calls(root, DirectoryFiles(root, LIMITS), display_path=".", client=client, environ=environ)


@pytest.mark.parametrize(
    ("files", "source"),
    [
        ({"x.tf": 'locals { name = "a" }'}, URL),
        ({"x.tf": 'locals { name = "b" }', "override.tf": 'locals { name = "a" }'}, URL),
        ({"x.tf": 'locals { name = "b" }', "override.tf.json": '{"locals": {"name": "a"}}'}, ""),
        ({"x.tf": "locals { name = local.name }"}, ""),
        ({"x.tf": 'locals { name = file("a") }'}, ""),
        ({"x.tf": VARIABLE, "prod.tfvars": 'other = "b"'}, URL),
        ({"x.tf": VARIABLE, "prod.tfvars": 'v = "b"'}, ""),
        ({"x.tf": VARIABLE, "prod.tfvars": "{"}, ""),
        ({"x.tf": VARIABLE, "terragrunt.hcl": ""}, ""),
        ({"x.tf": VARIABLE, "override.tf": 'variable "v" { sensitive = true }'}, ""),
    ],
)
def test_only_constant_sources_are_evaluated(tmp_path: Path, files: dict[str, str], source: str) -> None:
    listing = read(tmp_path, {"main.tf": CALL, **files})
    assert (listing.calls[0].call.source, compute_module_exit_code([listing])) == (source, 0 if source else 3)


def test_variable_default_needs_const_in_terraform_and_adds_a_note(tmp_path: Path) -> None:
    assert not read(tmp_path, {"main.tf": CALL + VARIABLE}, Client.TERRAFORM).calls[0].call.source
    (listed,) = read(tmp_path, {"override.tf": 'variable "v" { const = true }'}, Client.TERRAFORM).calls
    assert listed.call.source == URL
    assert [(finding.code, finding.severity) for finding in collect_module_findings(listed)] == [
        ("module-unknown", "note")
    ]
    assert not read(tmp_path, {}, TF_VAR_v="secret").calls[0].call.source


def test_child_variables_come_from_each_caller(tmp_path: Path) -> None:
    child = 'variable "v" { default = "1.0.0" }\nmodule "m" {\nsource = "acme/vpc/aws"\nversion = var.v\n}'
    main = 'module "a" { source = "./c" }\nmodule "b" {\nsource = "./c"\nv = "2.0.0"\n}'
    calls = read(tmp_path, {"main.tf": main, "c/main.tf": child}).calls
    assert {listed.key: listed.call.version for listed in calls[2:]} == {"a.m": "1.0.0", "b.m": "2.0.0"}
    package = tmp_path.resolve() / "c"
    assert list_package_calls(package, DirectoryFiles(package, LIMITS), Client.OPENTOFU).calls[0].call.version_unknown


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        (URL, [(URL, "")]),
        ("${local.env.locals.url}", [(URL, "")]),
        ("tfr:///acme/vpc/aws//x?version=1.0.0", [("acme/vpc/aws//x", "1.0.0")]),
        ("tfr://example.test/acme/vpc/aws?version=1.0.0", [("example.test/acme/vpc/aws", "1.0.0")]),
        ("${get_repo_root()}/a//b/c", [("./a/b/c", "")]),
        ("a/b/c", [("./a/b/c", "")]),
        (".", []),
        ('${get_env("SOURCE")}', [("", "")]),
        ("other://example.test", [("", "")]),
    ],
)
def test_terragrunt_source(tmp_path: Path, source: str, expected: list[tuple[str, str]]) -> None:
    unit = f'locals {{ env = read_terragrunt_config("env.hcl") }}\nterraform {{ source = "{source}" }}'
    listing = read(tmp_path, {"terragrunt.hcl": unit, "env.hcl": f'locals {{ url = "{URL}" }}', "a/b/c/main.tf": ""})
    assert [(listed.call.source, listed.call.version) for listed in listing.calls] == expected
    assert compute_module_exit_code([listing]) == (3 if expected == [("", "")] else 0)


@pytest.mark.parametrize(
    ("name", "text", "exit_code"),
    [
        ("terragrunt.stack.hcl", "", 3),
        ("terragrunt.hcl", 'include { path = "missing.hcl" }', 3),
        ("terragrunt.hcl", 'generate "g" {\nif_exists = "skip"\ncontents = "module m {}"\n}', 3),
        ("terragrunt.hcl", 'generate "g" {\nif_exists = "skip"\ncontents = "provider p {}"\n}', 0),
    ],
)
def test_unread_terragrunt_modules_are_reported(tmp_path: Path, name: str, text: str, exit_code: int) -> None:
    assert compute_module_exit_code([read(tmp_path, {name: text})]) == exit_code


def test_client_is_detected_from_installed_modules(tmp_path: Path) -> None:
    manifest = '{"Modules": [{"Key": "m", "Source": "registry.opentofu.org/acme/vpc/aws"}]}'
    read(tmp_path, {"main.tf": ""})
    assert list_modules([str(tmp_path)], build_finder())[0].client is Client.TERRAFORM
    read(tmp_path, {".terraform/modules/modules.json": manifest})
    assert list_modules([str(tmp_path)], build_finder())[0].client is Client.OPENTOFU
