"""Large generated files. The tests count bytes and tokens, which do not depend on the machine's load."""

import json
import tracemalloc
from collections.abc import Callable
from pathlib import Path

import pytest
from builders.configurations.on_disk import MAIN, read

from lockwarden.core.terraform.configuration.parsing import lexer
from lockwarden.core.terraform.configuration.parsing.json_parser import parse_json_body
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import COMPUTED, SourceFile, Table, Text, UnreadableProblem
from lockwarden.core.terraform.configuration.requirements import build_module
from lockwarden.core.values import Client


class CountedText(str):  # noqa: SLOT000 - it has a counter
    """Counts the characters that are copied or searched outside regular expressions and the JSON decoder."""

    visited = 0

    def __getitem__(self, key):
        piece = super().__getitem__(key)
        self.visited += len(piece)
        return piece

    def count(self, needle, start=0, end=None):
        return self[start:end].count(needle)


def measure_peak(run: Callable[[], object]) -> int:
    tracemalloc.start()
    try:
        run()
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("value", [["10.0.0.0/24"] * 2000, {f"key{number}": "value" for number in range(2000)}])
def test_json_is_read_in_one_pass(value: object) -> None:
    text = CountedText(json.dumps({"locals": {"long": value}, "last": "x"}, indent=2))
    assert parse_json_body(text).attributes[-1].line == 2006
    assert text.visited <= 2 * len(text)


@pytest.mark.parametrize("arguments", [{"name": "abc", "tags": {"a": "b", "c": "d"}}, {"name": "a"}])
def test_json_resources_take_little_memory(arguments: dict[str, object]) -> None:
    text = json.dumps({"resource": {"widget_thing": {f"r{number}": arguments for number in range(3000)}}})
    peak = measure_peak(lambda: build_module([SourceFile(body=parse_json_body(text))]))
    assert peak < 20 * len(text)  # 300 MB for a file of 15 MB.


def test_json_keeps_locations_and_what_selects_a_provider() -> None:
    text = r"""[{"resource": {"//": 1, "a_b": [{"c": [null, {"x": ["}", {"provider": "no"}],
      "pro\u0076ider" :
      "d.e"}]}], "f_g": null}, "import": {"id": "1", "to": "h_i.j"}},
      {"k": {"l": "${m}", "l": "\"", "n": [1e5, true]}}]"""
    body = parse_json_body(text)
    resource, imported = body.blocks
    (provider,) = resource.body.attributes
    assert (resource.labels, resource.line, provider.name, provider.line) == (("a_b", "c"), 1, "provider", 2)
    assert provider.span is not None
    assert text[slice(*provider.span)] == '"d.e"'
    assert [(attribute.name, attribute.line) for attribute in imported.body.attributes] == [("to", 3)]
    assert body.get_values("k") == (Table((("l", COMPUTED), ("l", Text('"')), ("n", COMPUTED))),)


@pytest.mark.parametrize(
    "text", ["", "1", "[null]", '{"resource": [[]]}', '{"data": {"a": {"b": {"c": [1,]}}}}', "{}x"]
)
def test_invalid_json_is_rejected_even_where_it_is_skipped(text: str) -> None:
    with pytest.raises(UnreadableProblem):
        parse_json_body(text)


@pytest.mark.parametrize("client", Client)
@pytest.mark.parametrize(
    "block",
    [
        'import {{\n  to = widget_thing.r["{key}"]\n  id = "a"\n  identity = {{\n    to = [{numbers}]\n  }}\n}}\n',
        'import {{\n  for_each = [{numbers}]\n  provider = gauge.west\n  to = widget_thing.r{key}\n  id = "a"\n}}\n',
        "removed {{\n  from = widget_thing.r{key}\n  lifecycle {{\n    destroy = [{numbers}]\n  }}\n}}\n",
        'ephemeral "widget_secret" "r{key}" {{\n  ports = [{numbers}]\n}}\n',
    ],
)
def test_blocks_are_skimmed(block: str, client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    text = "".join(block.format(key=key, numbers="1," * 50) for key in range(10))
    full = build_module([SourceFile(body=parse_native_body(text))], client)
    assert full.requirements or full.removed_blocks
    monkeypatch.setattr(lexer, "MAX_TOKENS", 200)
    monkeypatch.setattr(lexer, "_CHARACTERS_PER_TOKEN", len(text))
    assert build_module([SourceFile(body=parse_native_body(text, outline=True))], client) == full


@pytest.mark.parametrize(
    ("address", "needs_tokens"),
    [
        ("a_b.c", False),
        ('module.m["x.y]"].module.n[0].a_b.c-d[1]  ', False),
        ("a_b.c[each.key]", True),
        ('a_b.c["${d}"]', True),
        ("a_b.c # why", True),
        ("a_b.c\u0301", True),
        ("f(a_b.c)", True),
    ],
)
def test_plain_address_needs_no_tokens(address: str, needs_tokens: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    text = f"\nimport {{\r\n  to = {address}\r\n}}\r\n" * 20
    full, outline = (parse_native_body(text, outline=flag).blocks[-1].body.attributes[0] for flag in (False, True))
    assert (outline, outline.line, outline.expression) == (full, full.line, full.expression)
    if not needs_tokens:
        monkeypatch.setattr(lexer, "MAX_TOKENS", 10)
        monkeypatch.setattr(lexer, "_CHARACTERS_PER_TOKEN", len(text))
        assert len(parse_native_body(text, outline=True).blocks) == 20


@pytest.mark.parametrize(
    ("text", "is_over_limit"), [("a = 1" + "+1" * 200, True), ("a = " + "[" * 70 + "]" * 70, True), ("a = ]", False)]
)
def test_limit_is_not_a_syntax_error(text: str, is_over_limit: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(lexer, "MAX_TOKENS", 200)
    required = read(tmp_path, {MAIN: text})
    assert [file.is_over_limit for file in required.invalid_files] == [is_over_limit]
    assert [(part.is_over_limit, part.may_hide_constraints) for part in required.unread_parts] == [
        (is_over_limit, True)
    ]
