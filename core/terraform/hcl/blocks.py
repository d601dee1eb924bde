"""A strict reader for files that contain only known blocks and arguments.

Terraform ignores unknown names in its CLI configuration. These files decide what is trusted, so a typo must not
silently disable a rule.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Final, assert_never

from msgspec import Struct

from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics, join_names, quote_name, suggest_name
from lockwarden.core.terraform.hcl.parser import read_hcl
from lockwarden.core.terraform.hcl.syntax import (
    HclBody,
    HclItem,
    HclList,
    Literal,
    LiteralKind,
    SyntaxProblem,
    Value,
    decode_config_text,
)
from lockwarden.core.values.errors import InputError

MAX_BLOCKS: Final = 10_000
MAX_INTEGER: Final = 10**15 - 1
_MAX_DIGITS: Final = 16
"""Enough digits to detect that a number is too large."""


class LocatedString(Struct, frozen=True):
    """A string value and its line number."""

    value: str
    line: int


class BlockSchema(Struct, frozen=True, kw_only=True):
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

    def has(self, name: str) -> bool:
        """Return whether an argument is set, even to an invalid value."""
        return name in self._settings

    def get_line(self, name: str) -> int:
        """Return the line of an argument, or of the block if the argument is not set."""
        return self._settings[name].line if name in self._settings else self.line

    def read_string(self, name: str, *, required: bool = False) -> LocatedString | None:
        """Read a non-empty string."""
        value = self._get_value(name, required=required)
        return None if value is None else self._check_string(value, name, "a quoted string")

    def read_strings(self, name: str, *, required: bool = False) -> tuple[LocatedString, ...] | None:
        """Read a non-empty list of strings, dropping invalid elements."""
        value = self._get_value(name, required=required)
        if value is None:
            return None
        if not isinstance(value, HclList):
            self._report_wrong_type(value, name, "a list of strings")
            return None
        if not value.elements:
            self.diagnostics.add(
                value.line,
                f"{quote_name(name)} must not be an empty list",
                hint="add at least one value to the list" + ("" if required else ", or remove the argument"),
            )
            return None
        texts = (self._check_string(element, name, "quoted strings") for element in value.elements)
        return tuple(text for text in texts if text is not None)

    def read_bool(self, name: str, *, required: bool = False) -> bool | None:
        value = self._get_value(name, required=required)
        if value is None:
            return None
        if isinstance(value, Literal) and value.kind is LiteralKind.BOOL:
            return value.value == "true"
        self._report_wrong_type(value, name, "`true` or `false` (unquoted)")
        return None

    def read_integer(self, name: str, *, required: bool = False) -> int | None:
        """Read an integer from 1 to MAX_INTEGER."""
        value = self._get_value(name, required=required)
        if value is None:
            return None
        if not (isinstance(value, Literal) and value.kind is LiteralKind.NUMBER):
            self._report_wrong_type(value, name, "a whole number (unquoted)")
            return None
        if not (value.value.isascii() and value.value.isdigit() and 0 < int(value.value[:_MAX_DIGITS]) <= MAX_INTEGER):
            self.diagnostics.add(value.line, f"{quote_name(name)} must be a whole number from 1 to {MAX_INTEGER}")
            return None
        return int(value.value[:_MAX_DIGITS])

    def parse[T](self, text: LocatedString | None, parser: Callable[[str], T]) -> T | None:
        """Parse a string that was read. If the parser raises InputError, add a diagnostic and return None."""
        if text is None:
            return None
        try:
            return parser(text.value)
        except InputError as error:
            self.diagnostics.add(text.line, error.message, hint=error.hint)
            return None

    def parse_each[T](self, texts: Iterable[LocatedString] | None, parser: Callable[[str], T]) -> tuple[T, ...]:
        """Parse the strings as `parse` does, dropping the invalid ones."""
        values = (self.parse(text, parser) for text in texts or ())
        return tuple(value for value in values if value is not None)

    def _get_value(self, name: str, *, required: bool) -> Value | None:
        item = self._settings.get(name)
        if item is None:
            if required:
                self.diagnostics.add(self.line, f"missing required argument {quote_name(name)} in `{self.name}` block")
            return None
        return item.value

    def _check_string(self, value: Value, name: str, expected: str) -> LocatedString | None:
        if not (isinstance(value, Literal) and value.kind is LiteralKind.TEXT):
            self._report_wrong_type(value, name, expected)
            return None
        if not value.value.strip():
            self.diagnostics.add(value.line, f"{quote_name(name)} must not contain an empty string")
            return None
        return LocatedString(value.value, value.line)

    def _report_wrong_type(self, value: Value, name: str, expected: str) -> None:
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
        self.diagnostics.add(value.line, f"{quote_name(name)} requires {expected}, not {actual}")


def read_blocks(
    data: bytes, kinds: Mapping[str, BlockSchema], diagnostics: BlockDiagnostics, *, limit: int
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
        diagnostics.add(items[MAX_BLOCKS].line, f"the file exceeds the limit of {MAX_BLOCKS} blocks")
        return ()
    blocks = (_read_block(item, kinds, diagnostics) for item in items)
    return tuple(block for block in blocks if block is not None)


def _decode_lines(data: bytes) -> str:
    """Decode a file, rejecting CR line endings. CR does not end a comment, so later rules would be silently lost."""
    text = decode_config_text(data)
    if match := re.search(r"\r[ \t]*\S", text):
        line = text.count("\n", 0, match.start()) + 1
        raise SyntaxProblem(
            line,
            "unsupported line ending: carriage return (CR) without a line feed",
            hint="use LF or CRLF line endings",
        )
    return text


def _read_block(item: HclItem, kinds: Mapping[str, BlockSchema], diagnostics: BlockDiagnostics) -> BlockReader | None:
    kind = kinds.get(item.name)
    if kind is None:
        item_type = "argument" if item.assigned else "block"
        message = f"unsupported {item_type} {quote_name(item.name)}"
        owners = [f"`{name}`" for name, schema in kinds.items() if item.name in schema.settings]
        if item.assigned and owners:
            diagnostics.add(item.line, message, hint=f"move the argument into a block: {' or '.join(owners)}")
        else:
            _report_unknown_name(item, message, kinds, diagnostics)
        return None
    if item.assigned or not isinstance(item.value, HclBody):
        diagnostics.add(
            item.line, f"`{item.name}` is a block, not an argument", hint=f"remove the `=` after `{item.name}`"
        )
        return None
    if len(item.labels) != (1 if kind.label else 0) or not all(label.strip() for label in item.labels):
        expected = f"one quoted label ({kind.label})" if kind.label else "no label"
        diagnostics.add(item.line, f"the `{item.name}` block takes {expected}")
        return None
    settings = _collect_arguments(item.value.items, item.name, kind.settings, diagnostics)
    return BlockReader(item.name, "".join(item.labels), item.line, settings, diagnostics)


def _collect_arguments(
    items: Iterable[HclItem], block: str, allowed: tuple[str, ...], diagnostics: BlockDiagnostics
) -> Mapping[str, HclItem]:
    arguments: dict[str, HclItem] = {}
    for item in items:
        if item.name not in allowed:
            _report_unknown_name(
                item, f"unsupported argument {quote_name(item.name)} in `{block}` block", allowed, diagnostics
            )
        elif not item.assigned:
            diagnostics.add(item.line, f"{quote_name(item.name)} is an argument and must be followed by `=`")
        elif item.name in arguments:
            diagnostics.add(
                item.line,
                f"{quote_name(item.name)} is already set on line {arguments[item.name].line}",
                hint="remove the duplicate argument",
            )
        else:
            arguments[item.name] = item
    return arguments


def _report_unknown_name(item: HclItem, message: str, allowed: Iterable[str], diagnostics: BlockDiagnostics) -> None:
    names = tuple(allowed)
    suggestion = suggest_name(item.name, names)
    if suggestion:
        hint = f"did you mean `{suggestion}`? If not, the file may need a newer version of Lockwarden"
    else:
        hint = f"valid names: {join_names(names)}. The file may need a newer version of Lockwarden"
    diagnostics.add(item.line, message, hint=hint)
