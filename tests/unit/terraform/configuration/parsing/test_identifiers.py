"""Names beyond ASCII. The expected results are those of `terraform validate` 1.15."""

from pathlib import Path

import pytest
from builders.configurations.on_disk import MAIN, read, types

from lockwarden.core.terraform.configuration.blocks.resource_addresses import parse_resource_address
from lockwarden.core.terraform.configuration.evaluation.expressions import (
    evaluate_expression,
    list_references,
    to_string,
)
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem
from lockwarden.core.workspace.layout.call_scan import CallScanner

HINDI = "\u0928\u093e\u092e"
THAI = "\u0e0a\u0e37\u0e48\u0e2d"


@pytest.mark.parametrize("name", [HINDI, THAI, "cafe\u0301-1", "_\u0301", "a\u00b7b", "a\u203fb", "\u2118", "\u309b"])
def test_name_is_accepted(name: str) -> None:
    text = f'{name} {name} {{\n  {name} = "${{{name}}}"\n  b = <<-{name}\n  }}\n  {name}\n}}\n'
    (block,) = parse_native_body(text).blocks
    assert (block.type, block.labels) == (name, (name,))
    assert [attribute.name for attribute in block.body.attributes] == [name, "b"]


@pytest.mark.parametrize("name", ["\u0301a", "\u00b7a", "\u0967", "a\u00a0", "a\u201d", "a\u00b2", "a\ufeff"])
@pytest.mark.parametrize("template", ["\n{0} = 1\n", "\na = <<{0}\n{0}\n"])
def test_other_character_is_rejected(name: str, template: str) -> None:
    with pytest.raises(UnreadableProblem) as caught:
        parse_native_body(template.format(name))
    assert caught.value.line == 2


def test_expressions_use_the_whole_name() -> None:
    assert list(list_references(f"local.{HINDI}")) == [f"local.{HINDI}"]
    assert to_string(evaluate_expression(f"<<{HINDI}\ntext\n{HINDI}\n", lambda *_: None)) == "text\n"
    (target,) = parse_native_body(f"to = module.{HINDI}.aws_vpc.{THAI}").attributes
    assert parse_resource_address(target).labels == ("aws_vpc", THAI)


def test_requirement_is_read_through_such_a_local(tmp_path: Path) -> None:
    files = {
        MAIN: f'locals {{ {HINDI} = "./part" }}\nmodule "{THAI}" {{\n  source = local.{HINDI}\n}}\n',
        "live/app/part/main.tf": f'resource "widget_thing" "{HINDI}" {{\n}}\n',
    }
    required = read(tmp_path, files)
    assert (types(required), required.gaps) == ({"widget"}, ())


def test_estimate_notices_the_computed_version_of_such_a_module(tmp_path: Path) -> None:
    text = f'module "{HINDI}" {{\n  source = "acme/part/aws"\n  version = local.version\n}}\n'
    (tmp_path / "main.tf").write_text(text, encoding="utf-8")
    assert CallScanner().estimate_called(tmp_path, tmp_path) is None
