"""Values that `init` rejects. Terraform 1.15.5 and OpenTofu 1.11.5 agree on each, except where a client is named."""

from pathlib import Path

import pytest
from builders.configurations.blocks import cloud, local, variable
from builders.configurations.on_disk import MAIN, read

from lockwarden.core.terraform.configuration.evaluation.expressions import UNKNOWN_TEXT
from lockwarden.core.terraform.configuration.parsing.files import parse_configuration
from lockwarden.core.terraform.configuration.requirements import SourceFile, build_module
from lockwarden.core.terraform.configuration.unknowns.invalid_values import check_constraint, check_source
from lockwarden.core.values import Client


@pytest.mark.parametrize("text", ["1.2.3-beta", "1.2.3+a", "~>1", "01.2.3", ">1.0,<2"])
def test_valid_constraint(text: str) -> None:
    assert check_constraint(text) is None


@pytest.mark.parametrize(
    ("text", "correction"),
    [
        ("v2.0.0", "2.0.0"),
        ("v0.2.3", "0.2.3"),
        ("v2.0.0-rc1", "2.0.0-rc1"),
        ("~> v2.0", "~> 2.0"),
        ("^2.0", "~> 2.0"),
        ("^2.1.0", "~> 2.1"),
        ("^2.1.3", ">= 2.1.3, < 3.0.0"),
        ("^0.2.3", "~> 0.2.3"),
        ("~2.1", "~> 2.1.0"),
        ("~2", "~> 2.0"),
        ("2.x", "~> 2.0"),
        ("2.x.x", "~> 2.0"),
        ("2.1.*", "~> 2.1.0"),
        (">= 2.x", ">= 2"),
        (">= 1 < 3", ">= 1, < 3"),
        (">=  2.0", ">= 2.0"),
        (">= 1.0,", ">= 1.0"),
        ("=> 1.0", ">= 1.0"),
        ("== 1.0", "= 1.0"),
        ("1.0 - 2.0", ">= 1.0, <= 2.0"),
    ],
)
def test_constraint_is_corrected(text: str, correction: str) -> None:
    assert check_constraint(text).hint == f'write "{correction}"'


@pytest.mark.parametrize("text", ["", " ", "*", "latest"])
def test_any_version_needs_no_argument(text: str) -> None:
    assert check_constraint(text).hint.startswith("remove")


@pytest.mark.parametrize("text", ["1.2.3.4", ">=1 || <3", "<> 1.0", "stable", "v1, " * 100])
def test_unclear_constraint_gets_examples(text: str) -> None:
    assert "such as" in check_constraint(text).hint


@pytest.mark.parametrize(
    ("text", "correction"),
    [
        ("https://registry.terraform.io/providers/acme/widget/latest/docs", "registry.terraform.io/acme/widget"),
        ("github.com/acme/terraform-provider-widget", "acme/widget"),
        (" acme/widget/", "acme/widget"),
        ("acme/widget@1.0", "acme/widget"),
        ("a/b/c/d", "NAMESPACE/TYPE"),
    ],
)
def test_source_is_corrected(text: str, correction: str) -> None:
    assert check_source(text, Client.TERRAFORM).hint.startswith(f'write "{correction}"')


def test_source_is_judged_for_its_client() -> None:
    assert check_source("acme/opentofu-widget", Client.TERRAFORM) is None
    assert check_source("acme/opentofu-widget", Client.OPENTOFU) is not None


def test_password_in_a_source_is_not_repeated() -> None:
    assert "hunter2" not in str(check_source("https://me:hunter2@example.test/acme/widget", Client.TERRAFORM))


@pytest.mark.parametrize(
    ("entry", "lines"),
    [
        ('{\n # version = "1"\n source = "a/b/c/d"\n version = "^1"\n}', [5, 6]),
        ("{\n version = 2.0\n}", [4]),
        ('"2.x"', [3]),
        ("2.0", []),
        ('{ version = "2.0" } # version = 2,', []),
        ("{ version = var.widget }", []),
        (f'{{ source = "{UNKNOWN_TEXT}", version = "~> {UNKNOWN_TEXT}" }}', []),
    ],
)
def test_lines_of_invalid_values(entry: str, lines: list[int]) -> None:
    text = f"terraform {{\n required_providers {{\n widget = {entry}\n }}\n}}\n"
    module = build_module([SourceFile(body=parse_configuration(text.encode(), "main.tf"), line_offset=10)])
    assert [invalid.line - 10 for invalid in module.invalid_requirements] == lines


@pytest.mark.parametrize(
    ("configuration", "is_mistake"),
    [
        *((cloud(f"version = {value}"), True) for value in ('"^1.1"', '"*"', '"latest"', '""', "1.1")),
        (cloud('verison = "1.1"'), True),
        (cloud("", '"https://registry.terraform.io/acme/cloud"'), True),
        (cloud("version = local.v") + local('"^1.1"'), True),
        (cloud('version = "__VERSION__"'), False),
        (cloud("", '"__SOURCE__"'), False),
        (cloud("version = var.v") + variable('default = ""'), False),
    ],
)
def test_only_a_value_that_nothing_replaces_is_a_mistake(tmp_path: Path, configuration: str, is_mistake: bool) -> None:
    (invalid,) = read(tmp_path, {MAIN: configuration}).invalid_requirements
    assert invalid.is_mistake is is_mistake


def test_value_that_an_unread_file_may_replace_is_no_mistake(tmp_path: Path) -> None:
    files = {MAIN: cloud('version = "latest"'), "live/app/override.tf": "terraform {"}
    assert [invalid.is_mistake for invalid in read(tmp_path, files).invalid_requirements] == [False]
