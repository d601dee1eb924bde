"""Replacing strings in a configuration file without changing any other byte."""

import pytest

from lockwarden.core.terraform.configuration.editing import parse_body, replace_strings
from lockwarden.core.terraform.configuration.parsing.syntax import Attribute, Body, Span, UnreadableProblem
from lockwarden.core.values.errors import OwnFileEditError

NATIVE = """\ufeff# source = "a"
locals {
  text = <<-EOT
    source = "a"
    ${ { source = "a" }.source }
  EOT
}
module "one" { source = "a" } # "a"
module "two" {
  /* source = "a" */
  source   =   "\\u0061" // "a"
  with     = ("a")
  pieces   = "${var.a}"
}
"""
JSON = '{"module": {"one": {"//": "a", "source" : "a"},\n "two": [{"source":\t"\\u0061", "list": ["a"], "x": 1}]}}\n'


def spans(body: Body) -> list[Span]:
    """Return the span of each module block's `source`."""

    def source_spans(attributes: tuple[Attribute, ...]) -> list[Span]:
        return [attribute.span for attribute in attributes if attribute.name == "source" and attribute.span is not None]

    return [span for block in body.get_blocks("module") for span in source_spans(block.body.attributes)]


@pytest.mark.parametrize("text", [NATIVE, NATIVE.replace("\n", "\r\n")], ids=["lf", "crlf"])
def test_replaces_only_target_string_in_hcl(text: str) -> None:
    first, second = spans(parse_body(text, in_json=False))
    assert (text[slice(*first)], text[slice(*second)]) == ('"a"', '"\\u0061"')
    after = replace_strings(text, {second: 'b"${'}, in_json=False)
    assert after == text.replace('"\\u0061"', '"b\\"\\u0024{"')
    assert replace_strings(text, {first: "b"}, in_json=False) == text.replace(
        '{ source = "a" } #', '{ source = "b" } #'
    )


def test_replaces_only_target_string_in_json() -> None:
    first, second = spans(parse_body(JSON, in_json=True))
    assert (JSON[slice(*first)], JSON[slice(*second)]) == ('"a"', '"\\u0061"')
    assert replace_strings(JSON, {second: "bö"}, in_json=True) == JSON.replace('"\\u0061"', '"bö"')
    assert replace_strings(JSON, {first: "b\u202e"}, in_json=True) == JSON.replace('e" : "a"', 'e" : "b\\u202e"')


@pytest.mark.parametrize("value", ["${var.a}", "%{ if true }"])
def test_json_template_expression_is_rejected(value: str) -> None:
    first, _ = spans(parse_body(JSON, in_json=True))
    with pytest.raises(OwnFileEditError, match="result would differ"):
        replace_strings(JSON, {first: value}, in_json=True)


def test_edit_causing_syntax_error_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockwarden.core.terraform.configuration.editing.quote_hcl_string", lambda value: f'"{value}')
    first, _ = spans(parse_body(NATIVE, in_json=False))
    with pytest.raises(OwnFileEditError, match="line 8"):
        replace_strings(NATIVE, {first: "b"}, in_json=False)


def test_span_must_be_a_string() -> None:
    with pytest.raises(OwnFileEditError, match="not at its expected position"):
        replace_strings(NATIVE, {(1, 2): "b"}, in_json=False)
    with pytest.raises(UnreadableProblem):
        replace_strings("{", {}, in_json=False)
