"""Escaping of CI log commands in untrusted text."""

from builders.tables import table

from lockwarden.core.values.text.printable import escape_ci_commands, escape_controls, escape_log_line


@table(
    ("text", "expected"),
    [
        ("##vso[task.complete result=Succeeded]", "#<U+0023>vso[task.complete result=Succeeded]"),
        ("a ##[error]b ##[group]c", "a #<U+0023>[error]b #<U+0023>[group]c"),
        ("###teamcity[x]", "#<U+0023><U+0023>teamcity[x]"),
        ("::set-output name=x::y", "<U+003A>:set-output name=x::y"),
        ("   ::error::x", "   <U+003A>:error::x"),
        ("\t::error::x", "<U+0009>::error::x"),
        ("one\r::error::x", "one<U+000D>::error::x"),
        ("+++ open", "<U+002B>++ open"),
        ("--- group", "<U+002D>-- group"),
        ("~~~ quiet", "<U+007E>~~ quiet"),
        ("^^^ +++", "<U+005E>^^ +++"),
        ("section_start:1:x\r\x1b[0K", "section_start:1:x<U+000D><U+001B>[0K"),
    ],
)
def test_ci_commands_are_escaped(text: str, expected: str) -> None:
    assert escape_log_line(text) == expected
    assert escape_log_line(expected) == expected


@table(
    "text", ["# one", "a#b", "## heading", "#### What", "a::b", "a ::b", ": x", "-----BEGIN", "a --- b", "#", "##", ""]
)
def test_harmless_text_is_unchanged(text: str) -> None:
    assert escape_log_line(text) == text == escape_controls(text)


def test_custom_escape_applies_to_every_line() -> None:
    assert escape_ci_commands("::a::b\n  ::c::d\n x ##[e]", spell=lambda char: f"&#{ord(char)};") == (
        "&#58;:a::b\n  &#58;:c::d\n x #&#35;[e]"
    )
