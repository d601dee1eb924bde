"""Parse a JSON configuration into the same syntax tree as native HCL.

In JSON, only the context distinguishes a block from an attribute. Unlike most JSON parsers, HCL keeps duplicate keys,
and so does this module.
"""

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any, Final

from lockwarden.core.tfconfig.parsing.syntax import (
    COMPUTED,
    Attribute,
    Block,
    Body,
    Span,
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


_TOKEN: Final = re.compile(r'"(?>[^"\\\n]|\\.)*+"(?P<colon>\s*:)?|[{}\n]')


class _Object(list[tuple[str, Any]]):
    """A JSON object's pairs in order, with each key's line and each string value's span."""

    locations: tuple[tuple[int, Span | None], ...] = ()


def parse_json_body(text: str) -> Body:
    """Return the file's top-level body. Raises UnreadableProblem."""
    locations = iter(_scan_locations(text))

    def build_object(pairs: list[tuple[str, Any]]) -> _Object:
        json_object = _Object(pairs)
        json_object.locations = next(locations, ())
        return json_object

    try:
        check_json_depth(text)
        document = json.loads(text, object_pairs_hook=build_object)
    except ValueError as error:
        raise UnreadableProblem("invalid JSON", line=getattr(error, "lineno", 0)) from error
    except RecursionError as error:
        raise UnreadableProblem("the JSON is nested too deeply") from error
    return _build_body(document, "")


def _scan_locations(text: str) -> list[tuple[tuple[int, Span | None], ...]]:
    """Return each object's key locations, in the order that objects close and `object_pairs_hook` sees them."""
    line = 1
    colon_end = -1
    stack: list[list[tuple[int, Span | None]]] = []
    closed: list[tuple[tuple[int, Span | None], ...]] = []
    for match in _TOKEN.finditer(text):
        if match["colon"] and stack:
            stack[-1].append((line, None))
            colon_end = match.end()
        elif match[0] == "{":
            stack.append([])
        elif match[0] == "}" and stack:
            closed.append(tuple(stack.pop()))
        elif stack and stack[-1] and not text[colon_end : match.start()].strip() and match[0] != "\n":
            stack[-1][-1] = (stack[-1][-1][0], match.span())
        line += match[0].count("\n")
    return closed


def _build_body(value: object, parent_type: str) -> Body:
    attributes: list[Attribute] = []
    blocks: list[Block] = []
    for name, member, (line, span) in _iter_members(value):
        labels = _LABELS.get(parent_type, {}).get(name)
        if labels is None:
            constant = _convert_value(member)
            attributes.append(Attribute(name, constant, line, span if isinstance(constant, Text) else None))
        else:
            blocks += _iter_blocks(name, member, labels, (), line)
    return Body(tuple(attributes), tuple(blocks))


def _iter_blocks(
    type_: str, value: object, remaining_labels: int, labels: tuple[str, ...], line: int
) -> Iterator[Block]:
    if remaining_labels:
        for name, member, (label_line, _) in _iter_members(value):
            if name != "//":
                yield from _iter_blocks(type_, member, remaining_labels - 1, (*labels, name), label_line)
        return
    for member in value if isinstance(value, list) and not isinstance(value, _Object) else [value]:
        if member is not None:
            yield Block(type_, labels, _build_body(member, type_), line)


def _iter_members(value: object) -> Iterator[tuple[str, object, tuple[int, Span | None]]]:
    """Yield the key, value and location of each member of an object or list of objects."""
    if isinstance(value, _Object):
        yield from _iter_object_members(value)
    elif isinstance(value, list):
        for element in value:
            if not isinstance(element, _Object):
                raise UnreadableProblem("expected a JSON object")
            yield from _iter_object_members(element)
    elif value is not None:
        raise UnreadableProblem("expected a JSON object")


def _iter_object_members(value: _Object) -> Iterator[tuple[str, object, tuple[int, Span | None]]]:
    for (name, member), location in zip(value, value.locations, strict=True):
        yield name, member, location


def _convert_value(value: object) -> Value:
    if isinstance(value, str):
        return COMPUTED if "${" in value or "%{" in value else Text(value)
    if isinstance(value, _Object):
        return Table(tuple((name, _convert_value(member)) for name, member in value))
    return COMPUTED
