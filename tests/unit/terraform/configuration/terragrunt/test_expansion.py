"""Units that a Terragrunt stack repeats with `expansion`."""

import json
from pathlib import Path

import pytest
from builders.configurations.blocks import declare, unit
from builders.configurations.on_disk import summarize
from builders.configurations.stacks import GENERATE, NESTED, SOURCE, STACK, inspect, place, read_constraints

MODULES = {"modules/app/main.tf": declare("1"), "modules/a/main.tf": declare("2")}
UNIT = "catalog/unit/terragrunt.hcl"


def expand(elements: str, path: str, source: str = SOURCE, kind: str = "unit", values: str = "{}") -> str:
    block = place(source, f"expansion {{\n{elements}\n}}\nvalues = {values}\n", kind)
    return block.replace('path = "a"', f"path = {path}")


@pytest.mark.parametrize(
    ("path", "source"),
    [
        ("each.key", '"../../../modules/app"'),
        ('"services/${count.index}"', '"../../../../modules/app"'),
        ('"services/${each.key}"', '"${get_terragrunt_dir()}/../../../../modules/app"'),
        ('"${each.key}/app"', '"../../../../modules/${basename(get_terragrunt_dir())}"'),
    ],
)
@pytest.mark.parametrize("elements", ['count = get_env("COUNT")', "count = 2"])
def test_known_parts_of_the_path_are_used(tmp_path: Path, path: str, source: str, elements: str) -> None:
    root = inspect(tmp_path, MODULES | {STACK: expand(elements, path), UNIT: unit(source)}, "catalog/unit")
    assert (summarize(root), root.is_complete) == (["acme/cloud 1"], True)


@pytest.mark.parametrize(
    ("path", "values", "name"),
    [
        ('"a"', "{ name = each.value }", "values.name"),
        ('"a"', "{ name = count.index }", "values.name"),
        ("each.key", "{}", "basename(get_terragrunt_dir())"),
        ("each.key", "{}", "get_path_from_repo_root()"),
        ("each.key", "{}", 'regex("[a-z]+$", get_terragrunt_dir())'),
    ],
)
@pytest.mark.parametrize("is_nested", [False, True])
def test_source_that_depends_on_the_elements_is_unknown_and_changes_with_them(
    tmp_path: Path, path: str, values: str, name: str, *, is_nested: bool
) -> None:
    files = MODULES | {UNIT: unit(f'"${{get_repo_root()}}/modules/${{{name}}}"')}
    inner = place("../unit", "values = values\n").replace('path = "a"', "path = basename(get_terragrunt_dir())")

    def identify_source(elements: str) -> str:
        stacks = {STACK: expand(elements, path, values=values)}
        if is_nested:
            stacks = {STACK: expand(elements, path, "../catalog/stack", "stack", values), NESTED: inner}
        root = inspect(tmp_path, files | stacks, "catalog/unit")
        assert (summarize(root), root.is_complete) == ([], False)
        (call,) = root.unread_calls
        return call.origin

    before = identify_source('for_each = toset(split(",", "app"))')
    assert identify_source('for_each = toset(split(",", "app"))') == before
    assert identify_source('for_each = toset(split(",", "app,db"))') != before


def test_source_that_is_unknown_for_another_reason_ignores_the_elements(tmp_path: Path) -> None:
    files = {UNIT: unit('"${get_repo_root()}/modules/${get_env("NAME")}"')}
    stacks = ({STACK: expand(f"count = {count}", "count.index")} for count in (1, 2))
    before, after = (inspect(tmp_path, files | stack, "catalog/unit").unread_calls[0].origin for stack in stacks)
    assert before == after


PINNED = {UNIT: GENERATE % "${values.v}", "catalog/unit/main.tf": ""}
BOTH, UNKNOWN = {"1.0.0", "2.0.0"}, {None}


@pytest.mark.parametrize(
    ("elements", "value", "expected"),
    [
        ('for_each = { a = "1.0.0", b = "2.0.0" }', "each.value", BOTH),
        ('for_each = { a = { v = "1.0.0" }, b = { v = get_env("V") } }', "each.value.v", {"1.0.0", None}),
        ('for_each = toset([\n"1.0.0",\n"${2}.0.0",\n"1.0.0",\n])', "each.key", BOTH),
        ('for_each = toset(true ? ["1.0.0", "2.0.0"] : [])', "each.value", BOTH),
        ('for_each = toset(yamldecode("[1.0.0, 2.0.0]"))', "each.value", BOTH),
        ("count = 2", '["1.0.0", "2.0.0", "3.0.0"][count.index]', BOTH),
        ("count = 100", '"1.0.${count.index}"', {f"1.0.{index}" for index in range(100)}),
        ("count = 101", '"1.0.${count.index}"', UNKNOWN),
        (f"for_each = toset({json.dumps([str(number) for number in range(101)])})", "each.key", UNKNOWN),
        ("count = 0", '"1.0.${count.index}"', UNKNOWN),
        ("count = 1", "each.key", UNKNOWN),
        ('for_each = { a = "1.0.0" }', "each.other", UNKNOWN),
        ('for_each = toset(["1.0.0", get_env("V")])', "each.key", UNKNOWN),
        ('for_each = toset([for a, b in ["1.0.0"] : "2.0.0"])', "each.key", UNKNOWN),
        ("for_each = toset([1])", "each.key", UNKNOWN),
        ('for_each = toset({ a = "1.0.0" })', "each.value", UNKNOWN),
        ('for_each = ["1.0.0"]', "each.value", UNKNOWN),
    ],
)
def test_each_known_element_is_read(tmp_path: Path, elements: str, value: str, expected: set) -> None:
    stack = expand(elements, '"a"', values=f"{{ v = {value} }}")
    assert read_constraints(tmp_path, PINNED | {STACK: stack}) == expected


def test_element_can_be_disabled(tmp_path: Path) -> None:
    stack = expand('for_each = { a = "1.0.0", b = "2.0.0" }', "each.key", values="{ v = each.value }")
    stack = stack.replace("expansion", 'enabled = each.key == "b"\nexpansion')
    assert read_constraints(tmp_path, PINNED | {STACK: stack}) == {"2.0.0"}


def test_nested_expansions_are_combined(tmp_path: Path) -> None:
    outer = expand("for_each = { a = 1, b = 2 }", "each.key", "../catalog/stack", "stack", "{ major = each.value }")
    inner = expand("count = 2", "count.index", "../unit", values='{ v = "${values.major}.${count.index}.0" }')
    assert read_constraints(tmp_path, PINNED | {STACK: outer, NESTED: inner}) == {"1.0.0", "1.1.0", "2.0.0", "2.1.0"}


def test_stack_with_too_many_copies_keeps_one_for_each_block(tmp_path: Path) -> None:
    outer = expand("count = 50", "count.index", "../catalog/stack", "stack")
    stack = inspect(tmp_path, PINNED | {STACK: outer, NESTED: expand("count = 50", "count.index", "../unit")}, "live")
    assert (len(stack.stack_units), stack.gaps) == (2, ())


@pytest.mark.parametrize("name", ["each", "directory"])
def test_unknown_source_changes_with_a_known_element(tmp_path: Path, name: str) -> None:
    argument = "values.name" if name == "each" else "get_terragrunt_dir()"

    def identify_source(key: str) -> str:
        stack = expand(f'for_each = toset(["{key}"])', "each.key", values="{ name = each.key }")
        (call,) = inspect(tmp_path, {STACK: stack, UNIT: unit(f"lower({argument})")}, "catalog/unit").unread_calls
        return call.origin

    assert identify_source("app") == identify_source("app") != identify_source("db")
