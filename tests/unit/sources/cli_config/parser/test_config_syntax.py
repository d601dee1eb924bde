"""Parsing CLI configuration files in HCL 1 and JSON syntax."""

import json

import pytest
from builders.tables import table

from lockwarden.core.sources.cli_config.parser import json_grammar
from lockwarden.core.sources.cli_config.parser.reading import MAX_BYTES, parse_config_file
from lockwarden.core.terraform.hcl import lexer as words
from lockwarden.core.terraform.hcl.parser import MAX_DEPTH
from lockwarden.core.terraform.hcl.syntax import HclBody, HclItem, HclList, Literal, LiteralKind, SyntaxProblem, Value


def simplify_value(value: Value) -> object:
    match value:
        case Literal(kind=LiteralKind.TEXT):
            return value.value
        case Literal():
            return (value.kind.name.lower(), value.value)
        case HclList():
            return [simplify_value(element) for element in value.elements]
        case HclBody():
            return simplify_items(value.items)


def simplify_items(items: tuple[HclItem, ...]) -> list[object]:
    return [(item.line, *item.keys, "=" if item.assigned else "{", simplify_value(item.value)) for item in items]


def read(text: str) -> list[object]:
    return simplify_items(parse_config_file(text.encode("utf-8"), path="rc").items)


def parse_value(text: str) -> object:
    (item,) = parse_config_file(f"a = {text}\n".encode(), path="rc").items
    return simplify_value(item.value)


def get_syntax_error(data: str | bytes) -> SyntaxProblem:
    with pytest.raises(SyntaxProblem) as caught:
        parse_config_file(data if isinstance(data, bytes) else data.encode("utf-8"), path="rc")
    return caught.value


def test_single_line_blocks_and_quoted_names() -> None:
    assert read('installation { direct {} }\ncredentials "a.test" { "token" = "x" }\n') == [
        (1, "installation", "{", [(1, "direct", "{", [])]),
        (2, "credentials", "a.test", "{", [(2, "token", "=", "x")]),
    ]


def test_comma_separators_and_comments() -> None:
    text = '# one\na = 1, // two\nb /* three\n */ = "x", /* */ c {\n}\r\nd = [1, "y", # four\n]'
    assert read(text) == [
        (2, "a", "=", ("number", "1")),
        (3, "b", "=", "x"),
        (4, "c", "{", []),
        (6, "d", "=", [("number", "1"), "y"]),
    ]


@table(
    ("source", "value"),
    [
        ('""', ""),
        (r'"\a\b\f\n\r\t\v\\\""', '\a\b\f\n\r\t\v\\"'),
        (r'"\x41\101\u00e9\U0001F600"', "AAé😀"),
        (r'"\xc3\xa9"', "é"),
        (r'"\ud800"', "?"),
        ('"${a{"b"}\\n}c"', '${a{"b"}\\n}c'),
        ('"$${hostname}"', "$${hostname}"),
        ('"$x"', "$x"),
        ('"a${\n}b"', "a${\n}b"),
        ("<<EOT\n x\nEOT\n", " x\n"),
        ("<<EOT\n x\n  EOT\n", " x\n  "),
        ("<<-EOT\n    x\n   y\n  EOT\n", "  x\n y\n"),
        ("<<-EOT\n x\n   y\n  EOT\n", " x\n   y\n"),
        ("true", ("bool", "true")),
        ("-7", ("number", "-7")),
        ("0x1F", ("number", "0x1F")),
        ("010", ("number", "010")),
        ("1.5e3", ("float", "1.5e3")),
        (".5", ("float", ".5")),
        ("[]", []),
        ("[,]", []),
        ("[[1], {}]", [[("number", "1")], []]),
    ],
)
def test_literal_values(source: str, value: object) -> None:
    assert parse_value(source) == value


@table(
    ("text", "line", "message"),
    [
        ("a", 1, "“=” or “{”"),
        ("a {\nb = 1\n", 1, "unclosed block"),
        ("\na = [1,\n2", 3, "found the end of the file"),
        ("\na = [1,\n", 2, "unclosed list"),
        ("a = [1 2]", 1, "comma"),
        ("a =\nhidden", 2, "unquoted word"),
        ('a "hidden"\n"more"', 2, "“=” or “{”"),
        ('a "b" = 1', 1, "label"),
        ("a = 1\n}", 2, "“}”"),
        ("true = 1", 1, "unquoted word"),
        ('a = 1\nb = 2\na = "hidden"', 3, "line 1"),
        ("a = 1 a = 1", 1, "line 1"),
        ('a = "x\n', 1, "unterminated string"),
        ('\na = "${x', 2, "${"),
        (r'a = "\q"', 1, "escape sequence"),
        (r'a = "\777"', 1, "escape sequence"),
        (r'a = "\UFFFFFFFF"', 1, "U+FFFFFFFF"),
        ("a = <<EOT\nx\n", 1, "“EOT”"),
        ("a = <<-EOT\nx\nEOT\n", 1, "“EOT”"),
        ("a = << EOT\n", 1, "heredoc marker"),
        ("<<EOT\nx\nEOT\n = 1", 1, "found a string"),
        ("/* a\n", 1, "comment"),
        ("\n a / b", 2, "U+002F"),
        ("a = 0x", 1, "U+0030"),
        ("\n\0", 2, "U+0000"),
        ("[" * 3, 1, "“[”"),
        ("a = " + "[" * 40, 1, f"{MAX_DEPTH} levels"),
        ("a {\n" * 40, MAX_DEPTH + 1, f"{MAX_DEPTH} levels"),
    ],
)
def test_hcl_error_reports_line_without_values(text: str, line: int, message: str) -> None:
    error = get_syntax_error(text)
    assert error.line == line
    assert message in error.message
    assert "hidden" not in error.message + error.hint


@table(
    ("data", "line", "message"),
    [
        (b'a = 1\nb = "\xff"\n', 2, "invalid UTF-8"),
        ("a = 1".encode("utf-16"), 1, "UTF-16"),
        ("\ufeffa = 1".encode(), 1, "byte order mark"),
        (b" " * (MAX_BYTES + 1), 1, f"{MAX_BYTES} bytes"),
    ],
)
def test_invalid_encoding_or_size_is_rejected(data: bytes, line: int, message: str) -> None:
    assert get_syntax_error(data).line == line
    assert message in get_syntax_error(data).message


def test_json_is_detected_by_first_character() -> None:
    text = ' \n{"a": "é\\ud83d\\ude00\\ud800", "b": [1, 2.5, {"c": null}],\n "d": {"e": true, "f": {}}}'
    document = parse_config_file(text.encode(), path="rc.tfrc")
    assert document.json
    assert simplify_items(document.items) == [
        (2, "a", "{", "é😀\ufffd"),
        (2, "b", "{", [("number", "1"), ("float", "2.5"), [(2, "c", "{", "")]]),
        (3, "d", "{", [(3, "e", "{", ("bool", "true")), (3, "f", "{", [])]),
    ]
    assert not parse_config_file(b"a {}", path="rc.tfrc.json").json


def test_json_may_have_trailing_commas() -> None:
    """Terraform 1.15 and OpenTofu 1.11 accept them too."""
    clean = '{"credentials": {"a.test": {"token": "x"}}, "i": [{"exclude": ["a/b"]}]}'
    assert read(clean.replace("}", ",}").replace("]", ",]")) == read(clean)


def test_json_nesting_maps_to_labels_and_repeated_blocks() -> None:
    text = json.dumps({"credentials": {"a.test": {"token": "x"}, "b.test": {}}, "i": [{"direct": [{"p": 1}]}]})
    assert read(text) == [
        (1, "credentials", "a.test", "{", [(1, "token", "{", "x")]),
        (1, "credentials", "b.test", "{", []),
        (1, "i", "{", [(1, "direct", "{", [(1, "p", "{", ("number", "1"))])]),
    ]


@table(
    ("text", "line", "message"),
    [
        ('{"a": 1,,}', 1, "property name"),
        ('{,"a": 1}', 1, "property name"),
        ('{"a" 1}', 1, "“:”"),
        ('{"a": 1\n"b": 2}', 2, "“,”"),
        ('{"a": }', 1, "a value"),
        ('{"a": 1} {', 1, "expected the end"),
        ("{", 1, "found the end of the file"),
        ('{"a": 1\n// b\n}', 2, "U+002F"),
        ('{"a": "x\n"}', 1, "unterminated string"),
        (r'{"a": "\q"}', 1, "escape sequence"),
        ('{"a": [[1]]}', 1, "list inside a list"),
        ('{"a": [null]}', 1, "null"),
        ('{"a":\n' * 40, MAX_DEPTH + 1, f"{MAX_DEPTH} levels"),
    ],
)
def test_json_error_reports_line(text: str, line: int, message: str) -> None:
    error = get_syntax_error(text)
    assert error.line == line
    assert message in error.message


@pytest.mark.parametrize("begin", ["a = [", '{"a": ['])
def test_token_limit(begin: str, monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (words, json_grammar):
        monkeypatch.setattr(module, "MAX_TOKENS", 2_000)
    error = get_syntax_error(begin + "1," * 2_000)
    assert error.line == 1
    assert "2000" in error.message
