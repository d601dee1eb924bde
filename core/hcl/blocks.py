"""A strict reader for files that contain only known blocks and arguments.

Terraform ignores unknown names in its CLI configuration. These files decide what is trusted, so a typo must not
silently disable a rule.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Final, assert_never

from msgspec import Struct

from lockwarden.core.hcl.diagnostics import BlockDiagnostics, listed, meant, shown_name
from lockwarden.core.hcl.parser import read_hcl
from lockwarden.core.hcl.syntax import HclBody, HclItem, HclList, Literal, LiteralKind, SyntaxProblem, Value, decoded

MAX_BLOCKS: Final = 10_000
MAX_WHOLE: Final = 10**15 - 1
_DIGITS: Final = 16
"""Enough digits to detect that a number is too large."""


class PlacedText(Struct, frozen=True):
    """A string value and its line number."""

    value: str
    line: int


class BlockKind(Struct, frozen=True, kw_only=True):
    """The label and arguments that a block type accepts."""

    label: str
    """Describes the label in messages. Empty if the block takes no label."""
    settings: tuple[str, ...]


class BlockReader:
    """Typed access to a block's arguments. An invalid argument adds a diagnostic and reads as None."""

    def __init__(
        self, name: str, label: str, line: int, settings: Mapping[str, HclItem], diagnostics: BlockDiagnostics
    ) -> None:
        self.name = name
        self.label = label
        self.line = line
        self.diagnostics = diagnostics
        self._settings = settings

    def line_of(self, name: str) -> int:
        """Return the line of an argument, or of the block if the argument is not set."""
        return self._settings[name].line if name in self._settings else self.line

    def text(self, name: str, *, required: bool = False) -> PlacedText | None:
        """Read a non-empty string."""
        value = self._value(name, required=required)
        return None if value is None else self._text(value, name, "a quoted string")

    def texts(self, name: str, *, required: bool = False) -> tuple[PlacedText, ...] | None:
        """Read a non-empty list of strings, dropping invalid elements."""
        value = self._value(name, required=required)
        if value is None:
            return None
        if not isinstance(value, HclList):
            self._wrong(value, name, "a list of strings")
            return None
        if not value.elements:
            self.diagnostics.add(
                value.line,
                f"{shown_name(name)} must not be an empty list",
                hint="add at least one value" + ("" if required else ", or remove the argument"),
            )
            return None
        texts = (self._text(element, name, "quoted strings") for element in value.elements)
        return tuple(text for text in texts if text is not None)

    def truth(self, name: str, *, required: bool = False) -> bool | None:
        value = self._value(name, required=required)
        if value is None:
            return None
        if isinstance(value, Literal) and value.kind is LiteralKind.BOOL:
            return value.value == "true"
        self._wrong(value, name, "`true` or `false` (unquoted)")
        return None

    def whole(self, name: str, *, required: bool = False) -> int | None:
        """Read an integer from 1 to MAX_INTEGER."""
        value = self._value(name, required=required)
        if value is None:
            return None
        if not (isinstance(value, Literal) and value.kind is LiteralKind.NUMBER):
            self._wrong(value, name, "a whole number (unquoted)")
            return None
        if not (value.value.isascii() and value.value.isdigit() and 0 < int(value.value[:_DIGITS]) <= MAX_WHOLE):
            self.diagnostics.add(value.line, f"{shown_name(name)} must be a whole number from 1 to {MAX_WHOLE}")
            return None
        return int(value.value[:_DIGITS])

    def _value(self, name: str, *, required: bool) -> Value | None:
        item = self._settings.get(name)
        if item is None:
            if required:
                self.diagnostics.add(self.line, f"missing required argument {shown_name(name)} in `{self.name}` block")
            return None
        return item.value

    def _text(self, value: Value, name: str, wanted: str) -> PlacedText | None:
        if not (isinstance(value, Literal) and value.kind is LiteralKind.TEXT):
            self._wrong(value, name, wanted)
            return None
        if not value.value.strip():
            self.diagnostics.add(value.line, f"{shown_name(name)} must not contain an empty string")
            return None
        return PlacedText(value.value, value.line)

    def _wrong(self, value: Value, name: str, wanted: str) -> None:
        match value:
            case Literal(kind=LiteralKind.BOOL):
                actual = "a boolean"
            case Literal():
                actual = f"a {value.kind}"
            case HclList():
                actual = "a list"
            case HclBody():
                actual = "an object"
            case _:
                assert_never(value)
        self.diagnostics.add(value.line, f"{shown_name(name)} requires {wanted}, not {actual}")


def read_blocks(
    data: bytes, kinds: Mapping[str, BlockKind], diagnostics: BlockDiagnostics, *, limit: int
) -> tuple[BlockReader, ...]:
    """Return the valid blocks in file order, and add diagnostics for the rest.

    `limit` is the maximum file size in bytes. Raises TooManyDiagnostics.
    """
    if len(data) > limit:
        diagnostics.add(0, f"the file is larger than the limit of {limit} bytes")
        return ()
    try:
        items = read_hcl(_decode_lines(data))
    except SyntaxProblem as problem:
        diagnostics.add(problem.line, problem.message, hint=problem.hint)
        return ()
    if len(items) > MAX_BLOCKS:
        diagnostics.add(items[MAX_BLOCKS].line, f"the file has more than {MAX_BLOCKS} blocks")
        return ()
    blocks = (_block(item, kinds, diagnostics) for item in items)
    return tuple(block for block in blocks if block is not None)


def _decode_lines(data: bytes) -> str:
    """Decode a file, rejecting CR line endings. CR does not end a comment, so later rules would be silently lost."""
    text = decoded(data)
    if match := re.search(r"\r[ \t]*\S", text):
        line = text.count("\n", 0, match.start()) + 1
        raise SyntaxProblem(line, "carriage return (CR) without a line feed", hint="use LF or CRLF line endings")
    return text


def _block(item: HclItem, kinds: Mapping[str, BlockKind], diagnostics: BlockDiagnostics) -> BlockReader | None:
    kind = kinds.get(item.name)
    if kind is None:
        item_type = "argument" if item.assigned else "block"
        _unknown(item, f"unsupported {item_type} {shown_name(item.name)}", kinds, diagnostics)
        return None
    if item.assigned or not isinstance(item.value, HclBody):
        diagnostics.add(item.line, f"`{item.name}` is a block, not an argument", hint="remove the `=`")
        return None
    if len(item.labels) != (1 if kind.label else 0) or not all(label.strip() for label in item.labels):
        expected = f"one quoted label ({kind.label})" if kind.label else "no label"
        diagnostics.add(item.line, f"the `{item.name}` block takes {expected}")
        return None
    settings = _settings(item.value.items, item.name, kind.settings, diagnostics)
    return BlockReader(item.name, "".join(item.labels), item.line, settings, diagnostics)


def _settings(
    items: Iterable[HclItem], block: str, known: tuple[str, ...], diagnostics: BlockDiagnostics
) -> Mapping[str, HclItem]:
    arguments: dict[str, HclItem] = {}
    for item in items:
        if item.name not in known:
            _unknown(item, f"unsupported argument {shown_name(item.name)} in `{block}` block", known, diagnostics)
        elif not item.assigned:
            diagnostics.add(item.line, f"{shown_name(item.name)} is an argument and must be followed by `=`")
        elif item.name in arguments:
            diagnostics.add(
                item.line,
                f"{shown_name(item.name)} is already set on line {arguments[item.name].line}",
                hint="remove one of the definitions",
            )
        else:
            arguments[item.name] = item
    return arguments


def _unknown(item: HclItem, message: str, known: Iterable[str], diagnostics: BlockDiagnostics) -> None:
    names = tuple(known)
    suggestion = meant(item.name, names)
    hint = f"did you mean `{suggestion}`?" if suggestion else f"valid names: {listed(names)}"
    diagnostics.add(item.line, message, hint=hint)
