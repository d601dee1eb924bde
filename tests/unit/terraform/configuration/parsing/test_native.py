"""Parsing of HCL native syntax, including strings, heredocs and expressions."""

import pytest
from builders.tables import table

from lockwarden.core.terraform.configuration.parsing import lexer
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import (
    COMPUTED,
    Attribute,
    Block,
    Body,
    Reference,
    Table,
    Text,
    UnreadableProblem,
)

A = Attribute("a", Text("x"))


@table(
    ("text", "expected"),
    [
        ("", Body()),
        ("\ufeff# only a comment", Body()),
        ('a = "x"', Body((A,))),
        ('a = "x" // why\r\n\r\n/* b = "y"\n */ c {}\n', Body((A,), (Block("c", (), Body()),))),
        ('c "one" two {\n  a = "x"\n}\n', Body((), (Block("c", ("one", "two"), Body((A,))),))),
        ('c { a = "x" }\n', Body((), (Block("c", (), Body((A,))),))),
        ('a = aws.west[0].x\nb = aws\nc = aws.*.x', Body((
            Attribute("a", Reference(("aws", "west"))), Attribute("b", Reference(("aws",))),
            Attribute("c", Reference(("aws",))),
        ))),
        ("a = 1.5e3 + -2", Body((Attribute("a", COMPUTED),))),
        ('a = "${b}"', Body((Attribute("a", COMPUTED),))),
        ('a = "$${b} %%{c} $d % $"', Body((Attribute("a", Text("${b} %{c} $d % $")),))),
        (r'a = "\n\r\t\"\\\u0041\U00000042"', Body((Attribute("a", Text('\n\r\t"\\AB')),))),
        ('a = { b = "x", "c" : 1\n (d) = 2 \n e }', Body((
            Attribute("a", Table((("b", Text("x")), ("c", COMPUTED), (None, COMPUTED), (None, COMPUTED)))),
        ))),
        ('a = {}', Body((Attribute("a", Table(())),))),
        ('a = { b = [1,\n2] }', Body((Attribute("a", Table((("b", COMPUTED),))),))),
        ('a = { b = "x" }["b"]', Body((Attribute("a", COMPUTED),))),
    ],
)  # fmt: skip
def test_structure_and_constants_are_read(text: str, expected: Body) -> None:
    assert parse_native_body(text) == expected


@table(
    "value",
    [
        '<<E\nb = "y"\nE',
        "<<-E\n  }\n  E  ",
        '<<E\n${join(",", ["E", <<F\nE\nF\n])}E\n E x\n$${ %%{ $ %\nE',
        "<<E\r\nx\r\nE\r",
        "<<E\n%{ if x }\nE",
        "f(<<E\nx\nE\n, 1)",
        '"${ { a = "}" }["a"] } %{ if x }"',
        '"${"${"${1}"}"}"',
        '[for x in y : "${x}}" if x != "}"]',
        '"${ # }\n 1 /* } */ }"',
    ],
)
def test_string_content_is_not_parsed_as_structure(value: str) -> None:
    assert parse_native_body(f'a = {value}\nb = "x"\n') == Body((Attribute("a", COMPUTED), Attribute("b", Text("x"))))


@table(
    ("text", "message"),
    [
        ("a = \x00", "line 1: unexpected character"),
        ("\n/* a", "line 2: unterminated comment"),
        ('a = "x\n"', "unterminated string"),
        ('a = "${', "template"),
        ("a = <<E\nx", "heredoc “E”"),
        ("a = <<E\n\u2003E\nE\n", "unusual whitespace"),
        (r'a = "\q"', "escape sequence"),
        (r'a = "\U00110000"', "Unicode"),
        ("}", "closing brace"),
        ('"a" = 1', "block name"),
        ("a", "“=” or “{”"),
        ("a {", "unclosed block"),
        ("a {} b {}", "newline"),
        ("a = (", "unclosed bracket"),
        ("a = (]", "mismatched"),
        ("a = ]", "mismatched"),
        ("<<<<<<< HEAD", "block name"),
        ("a {\n" * 70 + "}\n" * 70, "64 levels"),
        ("a = " + "[" * 70 + "]" * 70, "64 levels"),
        ("a = " + '"${' * 70 + '}"' * 70, "64 levels"),
    ],
)
def test_syntax_error_includes_line_number(text: str, message: str) -> None:
    with pytest.raises(UnreadableProblem, match=r"^line \d+: ") as caught:
        parse_native_body(text)
    assert message in str(caught.value)


def test_token_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lexer, "MAX_TOKENS", 3)
    with pytest.raises(UnreadableProblem, match="3 HCL tokens"):
        parse_native_body("a = 1 + 1")


def test_string_with_thousands_of_escapes_is_read_whole() -> None:
    (attribute,) = parse_native_body('a = "' + "x\\n" * 5000 + '"').attributes
    assert attribute.value == Text("x\n" * 5000)


def test_large_file_may_have_more_tokens(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lexer, "MAX_TOKENS", 3)
    assert len(parse_native_body("a_long_name = another_long_name\n" * 10).attributes) == 10
