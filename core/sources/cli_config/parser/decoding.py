"""Decode HCL items into typed values with the same leniency as Terraform and OpenTofu.

Integers and numeric strings are interchangeable, names are case-insensitive, and the last duplicate argument wins. Any
other type mismatch raises DecodeProblem.
"""

from collections.abc import Iterable, Iterator
from itertools import takewhile
from typing import Final, assert_never

from lockwarden.core.terraform.hcl.syntax import HclBody, HclItem, HclList, Literal, LiteralKind, Value
from lockwarden.core.values.text.late_patterns import LazyPattern

_INTEGER: Final = LazyPattern(
    r"(?P<sign>[+-]?)(?:0[xX](?P<hex>[0-9A-Fa-f]+)|0[oO]?(?P<oct>[0-7]+)|(?P<dec>0|[1-9][0-9]*))"
)
_MAX_INT64: Final = 2**63 - 1


class DecodeProblem(Exception):  # noqa: N818
    """A value has the wrong type."""

    def __init__(self, line: int, message: str) -> None:
        super().__init__(message)
        self.line = line
        self.message = message


def filter_by_name(items: Iterable[HclItem], name: str) -> Iterator[HclItem]:
    """Yield the items with this name, ignoring case."""
    folded = name.casefold()
    return (item for item in items if item.name.casefold() == folded)


def filter_unknown(items: Iterable[HclItem], known: Iterable[str]) -> Iterator[HclItem]:
    """Yield the items whose name is not in `known`, ignoring case."""
    names = {name.casefold() for name in known}
    return (item for item in items if item.name.casefold() not in names)


def decode_last_string(items: Iterable[HclItem], name: str) -> tuple[str, int] | None:
    """Return a string argument's value and line, or None if unset."""
    result = None
    for item in filter_by_name(items, name):
        result = (decode_string(_get_argument_value(item), name), item.line)
    return result


def decode_last_integer(items: Iterable[HclItem], name: str) -> tuple[int, int] | None:
    """Return an integer argument's value and line, or None if unset."""
    result = None
    for item in filter_by_name(items, name):
        result = (_decode_integer(_get_argument_value(item), name), item.line)
    return result


def decode_last_bool(items: Iterable[HclItem], name: str) -> tuple[bool, int] | None:
    """Return a boolean argument's value and line, or None if unset. The string `"true"` is rejected."""
    result = None
    for item in filter_by_name(items, name):
        value = _get_argument_value(item)
        if not (isinstance(value, Literal) and value.kind is LiteralKind.BOOL):
            raise _build_type_error(value, name, "`true` or `false` without quotes")
        result = (value.value == "true", item.line)
    return result


def decode_merged_list(items: Iterable[HclItem], name: str) -> tuple[str, ...] | None:
    """Concatenate every string list assigned to an argument. Return None if unset."""
    result: tuple[str, ...] | None = None
    for item in filter_by_name(items, name):
        result = (result or ()) + _decode_strings(_get_argument_value(item), name)
    return result


def decode_last_list(items: Iterable[HclItem], name: str) -> tuple[tuple[str, ...], int] | None:
    """Return a string list argument's value and line, or None if unset."""
    result = None
    for item in filter_by_name(items, name):
        result = (_decode_strings(_get_argument_value(item), name), item.line)
    return result


def decode_string(value: Value, name: str) -> str:
    """Return a string or integer literal as a string."""
    if isinstance(value, Literal) and value.kind in (LiteralKind.TEXT, LiteralKind.NUMBER):
        return value.value
    raise _build_type_error(value, name, "a string")


def iter_labelled(items: Iterable[HclItem], name: str) -> Iterator[tuple[str, HclItem]]:
    """Yield the label and item of each entry of a block type that takes one label.

    The arguments of an unlabelled block are treated as entries and come last. Raises DecodeProblem for a non-block
    value.
    """
    return (entry for body in _iter_entry_groups(items, name) for entry in body)


def _iter_entry_groups(items: Iterable[HclItem], name: str) -> Iterator[list[tuple[str, HclItem]]]:
    """Yield entries in the clients' order: all labelled blocks together, then each unlabelled block separately."""
    blocks = tuple(filter_by_name(items, name))
    yield [
        (item.labels[0], HclItem(item.labels, item.value, item.line, item.assigned)) for item in blocks if item.labels
    ]
    for block in blocks:
        if block.labels:
            continue
        if not isinstance(block.value, HclBody):
            raise _build_type_error(block.value, name, "a block with a label")
        yield [(entry.name, entry) for entry in block.value.items]


def iter_decode_steps(items: Iterable[HclItem], name: str) -> Iterator[tuple[str, tuple[tuple[HclItem, ...], ...]]]:
    """Yield each label with its entries, grouped into the steps in which the clients decode them.

    OpenTofu merges each step into the previous ones, while Terraform keeps only the last. Entries with extra labels,
    such as flattened JSON objects, form one step, after which the rest of that body is skipped.
    """
    steps_by_label: dict[str, tuple[tuple[HclItem, ...], ...]] = {}
    for body in _iter_entry_groups(items, name):
        for label in dict.fromkeys(label for label, _ in body):
            entries = [entry for entry_label, entry in body if entry_label == label]
            plain = takewhile(lambda entry: not entry.labels, entries)
            nested = tuple(entry for entry in entries if entry.labels)
            steps = (*((entry,) for entry in plain), *((nested,) if nested else ()))
            steps_by_label[label] = (*steps_by_label.get(label, ()), *steps)
    yield from steps_by_label.items()


def decode_entry_body(item: HclItem, name: str) -> tuple[HclItem, ...]:
    """Return an entry's arguments, treating extra labels as nested blocks."""
    if item.labels:
        return (HclItem(item.labels, item.value, item.line, item.assigned),)
    if not isinstance(item.value, HclBody):
        raise _build_type_error(item.value, name, "a block")
    return item.value.items


def _get_argument_value(item: HclItem) -> Value:
    if item.labels:
        raise DecodeProblem(item.line, f"“{item.name}” must be set with `=`, not written as a block with labels")
    return item.value


def _decode_strings(value: Value, name: str) -> tuple[str, ...]:
    if isinstance(value, HclBody) and not value.items:
        return ()
    if not isinstance(value, HclList):
        raise _build_type_error(value, name, "a list of strings")
    return tuple(decode_string(element, name) for element in value.elements)


def _decode_integer(value: Value, name: str) -> int:
    if isinstance(value, Literal) and value.kind in (LiteralKind.TEXT, LiteralKind.NUMBER):
        number = _parse_integer(value.value)
        if number is not None:
            return number
        raise DecodeProblem(value.line, f"the value of “{name}” is not a valid 64-bit integer")
    raise _build_type_error(value, name, "a 64-bit integer")


def _parse_integer(text: str) -> int | None:
    """Parse an octal, decimal or hexadecimal int64. Return None if invalid or out of range."""
    match = _INTEGER.fullmatch(text)
    if match is None or len(text) > 64:
        return None
    digits, base = next((match[name], base) for name, base in (("hex", 16), ("oct", 8), ("dec", 10)) if match[name])
    number = int(match["sign"] + digits, base)
    return number if -_MAX_INT64 - 1 <= number <= _MAX_INT64 else None


def _build_type_error(value: Value, name: str, expected: str) -> DecodeProblem:
    match value:
        case Literal():
            actual = {LiteralKind.TEXT: "string", LiteralKind.BOOL: "boolean"}.get(value.kind, str(value.kind))
        case HclList():
            actual = "list"
        case HclBody():
            actual = "block"
        case _:
            assert_never(value)
    return DecodeProblem(value.line, f"“{name}” must be {expected}, not a {actual}")
