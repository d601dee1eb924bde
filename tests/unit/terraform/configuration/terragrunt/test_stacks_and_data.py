"""Terragrunt's data functions and stacks. Expected values are those of `terraform console`."""

import json
from pathlib import Path

import pytest
from builders.configurations.on_disk import write_files
from builders.configurations.stacks import GENERATE, PROVIDERS, place, read_constraints
from builders.tables import table

from lockwarden.core.terraform.configuration.evaluation.data_files import decode_json, decode_yaml
from lockwarden.core.terraform.configuration.evaluation.expressions import MAX_LENGTH, list_term_values, to_string
from lockwarden.core.workspace.layout.roots import RepositoryModel

INCLUDE = 'include "root" {\n  path = find_in_parent_folders("root.hcl")\n}\n'


@table(
    ("text", "expected"),
    [
        *(("1.2.3", "1.2.3"), ("~> 5.0", "~> 5.0"), ('"1.10"', "1.10"), ("'y'", "y"), ("true", "true")),
        *(("5.0", "5"), ("1.10", "1.1"), ("0.50", "0.5"), ("20", "20"), ("10.0", "10")),
        *((text, None) for text in ("yes", "y", "007", "1e3", "1_000", "2024-01-01", "1:20", "null", '!!int "1"')),
        *(("!!str 1.10", "1.10"), ("|-\n  1.2.3", "1.2.3"), ("|\n  1.10\n", "1.10\n"), ("12ab", "12ab")),
        *((text, None) for text in ("|-\n  1.10", ">-\n  true", "|-", "-0", "1p2", "+inf", "2024-1-2", "e\u0301")),
    ],
)
def test_yaml_scalar_is_unknown_unless_terraform_agrees(text: str, expected: str | None) -> None:
    assert to_string(decode_yaml(f"a: {text}").get("a")) == expected


def test_yaml_aliases_lists_and_merge_keys() -> None:
    document = decode_yaml("base: &b {x: one, z: two}\nitems: [*b]\nmerged: {<<: *b, x: three}\ncycle: &c [*c]")
    assert document.get("items").get("0").get("x") == "one"
    assert [document.get("merged").get(name) for name in "xz"] == ["three", "two"]
    assert document.get("cycle").get("0") is None

    levels = "".join(f"l{n + 1}: &l{n + 1} [{f'*l{n}, ' * 9}]\n" for n in range(40))
    assert decode_yaml(f"l0: &l0 a\n{levels}").get("l1").get("8") == "a"


@table(
    ("mapping", "expected"),
    [
        ("{x: own, z: own, <<: *a}", [None, "own"]),
        ("{x: one, z: own, <<: *a}", ["one", "own"]),
        ("{<<: *a, <<: *b}", [None, "three"]),
        ("{x: true, z: own, <<: {x: 1}}", [None, "own"]),
    ],
)
def test_key_above_a_merge_is_unknown_if_the_merge_overrides_it(mapping: str, expected: list[str | None]) -> None:
    merged = decode_yaml(f"a: &a {{x: one}}\nb: &b {{x: two, z: three}}\nc: {mapping}").get("c")
    assert [merged.get(name) for name in "xz"] == expected


@table(
    "mapping",
    ["{x: a, '<<': {x: b}}", "{x: a, <<: [{x: b}]}", "{x: a, <<: b}", "{x: a, ! <<: {x: b}}", "{[k]: {x: b}}"],
)
def test_mapping_with_an_unusual_merge_is_unknown(mapping: str) -> None:
    assert decode_yaml(mapping) is None


def test_large_yaml_is_read_in_linear_time() -> None:
    for text in ("1" * 200_000 + "x", "1:" * 100_000 + "x", "2024-01-01" + " " * 200_000 + "x"):
        assert decode_yaml(f"a: {text}").get("a") == text
    keys = ", ".join(f"k{number}: 1" for number in range(1000))
    assert decode_yaml(f"a: &a {{{keys}}}\nb: [{'{<<: *a}, ' * 1000}]") is None


@table("text", ["", "a: [", "1: a", "[&a x, &a z]", "[" * 200_000, "a: " + "b" * MAX_LENGTH, "a: 1\n---\nb: 2"])
def test_unusable_yaml_is_unknown(text: str) -> None:
    assert decode_yaml(text) is None


def test_json_values() -> None:
    document = decode_json('{"a": [1.10, 2, true, null, "x"]}')
    assert [document.get("a").get(str(index)) for index in range(5)] == ["1.1", 2, True, None, "x"]
    assert [decode_json(text) for text in ("{", "[" * 5000, json.dumps("a" * MAX_LENGTH))] == [None] * 3


def test_terms_are_found_in_syntax_that_is_not_evaluated() -> None:
    expression = '[for x in f("a", "${g(local.b)}")[x] : <<EOT\n%{ for y in "c" }%{ endfor }\nEOT\n]'
    assert {"a", "c"} <= set(list_term_values(expression, lambda *_: None))
    assert list_term_values("(", lambda *_: None) == []


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ('merge({ v = "1.0.0" }, { v = "2.0.0" }, { w = 1 }).v', "2.0.0"),
        ('merge(get_env("A"), { v = "2.0.0" }).v', "2.0.0"),
        ('merge({ v = "1.0.0" }, get_env("A")).v', None),
        ('merge({ v = "1.0.0" }).w', None),
        ('merge({ v = "1.0.0" }, read_terragrunt_config("../env.hcl").locals).v', "3.0.0"),
        ('merge({ v = "1.0.0" }, read_terragrunt_config("../env.hcl").inputs).v', None),
        ('jsondecode(local.json)["v"]', "4.0.0"),
    ],
)
def test_merge_and_decode_in_a_constraint(tmp_path: Path, expression: str, expected: str | None) -> None:
    unit = f'locals {{\n  json = "{{\\"v\\": \\"4.0.0\\"}}"\n  v = {expression}\n}}\n' + GENERATE % "${local.v}"
    environment = INCLUDE + 'locals {\n  v = "3.0.0"\n}\ninputs = { w = 1 }\n'
    files = {"catalog/unit/terragrunt.hcl": unit, "catalog/env.hcl": environment}
    assert read_constraints(tmp_path, files) == {expected}


def test_unit_is_read_in_every_place_where_a_stack_runs_it(tmp_path: Path) -> None:
    files = {"catalog/unit/terragrunt.hcl": INCLUDE}
    for name, version in (("dev", "1.0.0"), ("prod", "2.0.0")):
        files[f"live/{name}/terragrunt.stack.hcl"] = place("../../catalog/unit")
        files[f"live/{name}/root.hcl"] = GENERATE % version
    assert read_constraints(tmp_path, files) == {"1.0.0", "2.0.0"}


def test_nested_stack_passes_its_values_on(tmp_path: Path) -> None:
    files = {
        "live/terragrunt.stack.hcl": place("../catalog/stack", '  values = { v = "3.0.0" }\n', "stack"),
        "catalog/stack/terragrunt.stack.hcl": place("../unit", "  values = { version = values.v }\n"),
        "catalog/unit/terragrunt.hcl": GENERATE % "${values.version}",
    }
    assert read_constraints(tmp_path, files) == {"3.0.0"}


@pytest.mark.parametrize(
    ("source", "extra"),
    [("../../modules/a", "  no_dot_terragrunt_stack = true\n"), ("../../../modules/a", ""), ("./inner", "")],
)
def test_relative_source_starts_where_the_unit_runs(tmp_path: Path, source: str, extra: str) -> None:
    files = {
        "live/terragrunt.stack.hcl": place("../catalog/deep/er/unit", extra),
        "catalog/deep/er/unit/terragrunt.hcl": f'terraform {{\n  source = "{source}"\n}}\n',
        "catalog/deep/er/unit/inner/main.tf": PROVIDERS % "1.0.0",
        "modules/a/main.tf": PROVIDERS % "1.0.0",
    }
    assert read_constraints(tmp_path, files, "catalog/deep/er/unit") == {"1.0.0"}


def test_stack_that_contains_itself_ends(tmp_path: Path) -> None:
    write_files(tmp_path, {"live/terragrunt.stack.hcl": place(str(tmp_path / "live"), kind="stack")})
    assert RepositoryModel({}, None).inspect(tmp_path / "live").gaps


def test_unit_that_runs_under_two_clients_declares_none(tmp_path: Path) -> None:
    files = {"catalog/unit/terragrunt.hcl": INCLUDE}
    for binary in ("terraform", "tofu"):
        files[f"live/{binary}/terragrunt.stack.hcl"] = place("../../catalog/unit")
        files[f"live/{binary}/root.hcl"] = f'terraform_binary = "{binary}"\n'
    write_files(tmp_path, files)
    model = RepositoryModel({}, None)
    model.list_directories(tmp_path)
    assert model.inspect(tmp_path / "catalog/unit").client is None


def test_stack_with_a_missing_unit_is_partly_read(tmp_path: Path) -> None:
    write_files(tmp_path, {"live/terragrunt.stack.hcl": place("../catalog/none")})
    assert RepositoryModel({}, None).inspect(tmp_path / "live").gaps
