"""`generate` blocks that compute a provider's name, or that compete for one file."""

from pathlib import Path

import pytest
from builders.configurations.blocks import INCLUDE, call, declare, generate, required, uses
from builders.configurations.on_disk import MAIN, UNIT, read, summarize

NAME = '${get_env("NAME")}'
SKIP = 'if_exists = "skip"'
BACKEND = 'remote_state {\ngenerate = { path = "versions.tf", if_exists = "overwrite" }\n}\n'


def entry(source: str, version: str) -> str:
    return f'{NAME} = {{ source = "{source}", version = "{version}" }}\n'


def rival(contents: str, **options: str) -> str:
    return generate(contents, **options).replace('"file"', '"rival"')


@pytest.mark.parametrize(
    ("entries", "used", "expected", "is_complete"),
    [
        (entry("acme/cloud", "1"), [], ["acme/cloud 1"], True),
        (entry("acme/cloud", "1"), ["cloud"], ["acme/cloud 1"], False),
        (entry("acme/cloud", "1"), ["cloud", "random"], ["acme/cloud 1", "hashicorp/random"], False),
        (entry("acme/cloud-beta", "1"), ["cloud", "random"], ["acme/cloud-beta 1"], False),
        (entry(f"acme/{NAME}", "1"), ["cloud"], [], False),
        (entry("acme/cloud", "1") + entry("acme/other", "2"), [], ["acme/cloud 1", "acme/other 2"], True),
    ],
)
def test_computed_name_may_declare_a_provider_that_seems_implied(
    tmp_path: Path, entries: str, used: list[str], expected: list[str], *, is_complete: bool
) -> None:
    root = read(tmp_path, {UNIT: generate(required(entries)), MAIN: uses(*used)})
    assert (summarize(root), root.is_complete) == (expected, is_complete)
    assert not any("run--time" in gap for gap in root.gaps)


@pytest.mark.parametrize(
    ("parent", "own", "is_contested"),
    [
        (generate(declare("1")), rival(declare("2")), True),
        (generate(uses("a")), rival(uses("b"), path="./versions.tf"), True),
        (generate(call("acme/a/aws")), rival(""), True),
        (generate(declare("1"), settings=SKIP), rival(declare("2"), settings=SKIP), True),
        (generate('${get_env("TEXT")}\n'), rival("# nothing\n"), True),
        (generate('%{ for a in get_env("A") }${a}%{ endfor }\n'), rival("# nothing\n"), True),
        (generate("", settings='if_exists = get_env("A")'), rival("# nothing\n"), True),
        (generate(declare("1")), rival("# Europe\n" + declare("1")), False),
        (generate(uses("a")), rival(f'provider "a" {{\nregion = "{NAME}"\n}}\n'), False),
        (generate(declare("1")), generate(declare("2")), False),
        (generate(declare("1")), rival(declare("2"), settings="disable = true"), False),
        (generate(declare("1")), rival(declare("2"), settings=SKIP), False),
        (generate(declare("1"), "main.tf", SKIP), rival(declare("2"), path="main.tf", settings=SKIP), False),
        (generate(declare("1"), "a.txt"), rival(declare("2"), path="a.txt"), False),
        (generate(declare("1")) + BACKEND, rival(declare("2")), False),
    ],
)
def test_unit_is_partly_read_if_the_order_of_its_blocks_matters(
    tmp_path: Path, parent: str, own: str, *, is_contested: bool
) -> None:
    pin = required('pinned = { source = "acme/pinned", version = "3" }')
    root = read(tmp_path, {"root.hcl": parent, UNIT: INCLUDE + own, MAIN: pin})
    assert root.is_complete is not is_contested
    assert "acme/pinned 3" in summarize(root)


def test_edit_to_the_block_that_was_not_read_is_noticed(tmp_path: Path) -> None:
    def identify(version: str) -> str:
        files = {"root.hcl": generate(declare(version)), UNIT: INCLUDE + rival(declare("9")), MAIN: ""}
        (part,) = read(tmp_path, files).unread_parts
        return part.origin

    assert identify("1") == identify("1") != identify("2")
