"""Parse a JSON configuration into the same syntax tree as native HCL.

In JSON, only the context distinguishes a block from an attribute. Unlike most JSON parsers, HCL keeps duplicate keys,
and so does this module. Generated files are large, so the tree is built straight from the text, and leaves out the
arguments of resources that do not select a provider.
"""

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any, Final

from lockwarden.core.terraform.configuration.parsing.syntax import (
    COMPUTED,
    Attribute,
    Block,
    Body,
    ParserLimitProblem,
    Table,
    Text,
    UnreadableProblem,
    Value,
)
from lockwarden.core.values.json_depth import check_json_depth

_LABELS: Final[Mapping[str, Mapping[str, int]]] = {
    "": {
        "terraform": 0,
        "provider": 1,
        "mock_provider": 1,
        "resource": 2,
        "data": 2,
        "ephemeral": 2,
        "action": 2,
        "list": 2,
        "module": 1,
        "import": 0,
        "removed": 0,
        "language": 0,
        "check": 1,
        "run": 1,
    },
    "terraform": {"required_providers": 0},
    "check": {"data": 2},
    "run": {"module": 0},
}
"""Label counts of the block types that affect requirements, by parent block type."""
_RESOURCE_BLOCKS: Final = frozenset({"resource", "data", "ephemeral", "action", "list", "import"})
_PROVIDER_ARGUMENTS: Final = frozenset({"provider", "to"})
"""The arguments of those blocks that select a provider."""
_COMMENT: Final = "//"
_EMPTY_BODY: Final = Body()
_SEPARATORS: Final = re.compile(r"[ \t\r\n,:]*+")


def _discard(_value: object) -> None:
    return None


_DECODER: Final = json.JSONDecoder(object_pairs_hook=_discard, parse_int=_discard, parse_float=_discard)
"""Checks a value and finds its end. The result is of use only for a string."""


def parse_json_body(text: str) -> Body:
    """Return the file's top-level body. Raises UnreadableProblem."""
    try:
        check_json_depth(text)
        _DECODER.decode(text)
    except json.JSONDecodeError as error:
        raise UnreadableProblem("invalid JSON", line=error.lineno) from error
    except RecursionError as error:
        raise ParserLimitProblem("the JSON is nested too deeply") from error
    return _read_body(_Cursor(text), "")


class _Cursor:
    """Moves forward through valid JSON. It always rests at a key, a value or a closing bracket."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._line, self._counted_until = 1, 0
        self.position = 0
        self.value_end = 0
        self._move_past(0)

    def is_at(self, start: str) -> bool:
        return self._text.startswith(start, self.position)

    def count_lines(self) -> int:
        """Return the current line."""
        if newlines := self._text.count("\n", self._counted_until, self.position):
            self._line += newlines
        self._counted_until = self.position
        return self._line

    def read_string(self) -> str:
        value: str = self._decode()
        return value

    def skip_value(self) -> None:
        self._decode()

    def iter_elements(self) -> Iterator[None]:
        """Stop at each element of a list, or once at any other value. The caller must read or skip it."""
        if not self.is_at("["):
            yield
            return
        self._move_past(self.position + 1)
        while not self.is_at("]"):
            yield
        self._move_past(self.position + 1)

    def iter_members(self) -> Iterator[tuple[str, int]]:
        """Yield each key of an object, with its line. The caller must read or skip the value."""
        if not self.is_at("{"):
            raise UnreadableProblem("expected a JSON object")
        self._move_past(self.position + 1)
        while not self.is_at("}"):
            line = self.count_lines()
            yield self.read_string(), line
        self._move_past(self.position + 1)

    def _decode(self) -> Any:
        value, end = _DECODER.raw_decode(self._text, self.position)
        self._move_past(end)
        return value

    def _move_past(self, end: int) -> None:
        separators = _SEPARATORS.match(self._text, end)
        self.value_end = end
        self.position = separators.end() if separators else end


def _read_body(cursor: _Cursor, block_type: str) -> Body:
    attributes: list[Attribute] = []
    blocks: list[Block] = []
    child_types = _LABELS.get(block_type, {})
    for name, line in _iter_merged_members(cursor):
        if name in child_types:
            blocks += _iter_blocks(cursor, name, child_types[name], (), line)
        elif block_type in _RESOURCE_BLOCKS and name not in _PROVIDER_ARGUMENTS:
            cursor.skip_value()
        else:
            start = cursor.position
            value = _read_value(cursor)
            span = (start, cursor.value_end) if isinstance(value, Text) else None
            attributes.append(Attribute(name, value, line, span))
    if not attributes and not blocks:
        return _EMPTY_BODY
    return Body(tuple(attributes), tuple(blocks))


def _iter_blocks(
    cursor: _Cursor, type_: str, remaining_labels: int, labels: tuple[str, ...], line: int
) -> Iterator[Block]:
    if remaining_labels:
        for name, label_line in _iter_merged_members(cursor):
            if name == _COMMENT:
                cursor.skip_value()
            else:
                yield from _iter_blocks(cursor, type_, remaining_labels - 1, (*labels, name), label_line)
        return
    for _ in cursor.iter_elements():
        if cursor.is_at("null"):
            cursor.skip_value()
        else:
            yield Block(type_, labels, _read_body(cursor, type_), line)


def _iter_merged_members(cursor: _Cursor) -> Iterator[tuple[str, int]]:
    """Where HCL expects an object, it also accepts a list of objects, and null."""
    if cursor.is_at("null"):
        cursor.skip_value()
        return
    for _ in cursor.iter_elements():
        yield from cursor.iter_members()


def _read_value(cursor: _Cursor) -> Value:
    if cursor.is_at('"'):
        text = cursor.read_string()
        return COMPUTED if "${" in text or "%{" in text else Text(text)
    if cursor.is_at("{"):
        entries = [(name, _read_value(cursor)) for name, _ in cursor.iter_members()]
        return Table(tuple(entries))
    cursor.skip_value()
    return COMPUTED
