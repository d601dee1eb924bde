"""Syntax tree and text decoding for configuration files."""

from enum import StrEnum

from msgspec import Struct


class LiteralKind(StrEnum):
    TEXT = "string"
    NUMBER = "whole number"
    FLOAT = "number"
    BOOL = "boolean"


class Literal(Struct, frozen=True):
    """A decoded string, or the source text of a number or boolean."""

    kind: LiteralKind
    value: str
    line: int


class HclList(Struct, frozen=True):
    elements: tuple[Value, ...]
    line: int


class HclBody(Struct, frozen=True):
    """The items between a pair of braces, in order. Names may repeat."""

    items: tuple[HclItem, ...]
    line: int
    """The line of the opening brace."""


type Value = Literal | HclList | HclBody


class HclItem(Struct, frozen=True):
    """One argument or block. The first key is its name; the others are labels."""

    keys: tuple[str, ...]
    value: Value
    line: int
    assigned: bool
    """Whether the item uses `=`. Always false for JSON, which does not distinguish arguments from blocks."""

    @property
    def name(self) -> str:
        """The name of the argument or the type of the block."""
        return self.keys[0]

    @property
    def labels(self) -> tuple[str, ...]:
        return self.keys[1:]


class SyntaxProblem(Exception):  # noqa: N818
    """A syntax error with a line number and an optional hint."""

    def __init__(self, line: int, message: str, *, hint: str = "") -> None:
        super().__init__(message)
        self.line = line
        self.message = message
        self.hint = hint


def decode_config_text(data: bytes) -> str:
    """Decode UTF-8, with or without a byte order mark. Raises SyntaxProblem for anything else."""
    if data.startswith((b"\xff\xfe", b"\xfe\xff")):
        raise SyntaxProblem(
            1, "the file is encoded as UTF-16, but only UTF-8 is supported", hint="save the file as UTF-8"
        )
    try:
        return data.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        raise SyntaxProblem(line, "invalid UTF-8", hint="save the file as UTF-8") from error
