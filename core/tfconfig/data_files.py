"""Implement `jsondecode` and `yamldecode`. A value that Terraform may read differently is unknown."""

from __future__ import annotations

import json
import re
from decimal import Decimal
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from lockwarden.core.tfconfig.expressions import MAX_LENGTH, Evaluated, LazyObject, merge_objects

if TYPE_CHECKING:
    import yaml

_INTEGER: Final = re.compile(r"-?(?:0|[1-9][0-9]{0,17})")
_DECIMAL: Final = re.compile(r"-?(?:0|[1-9][0-9]{0,17})\.[0-9]{1,18}")
_AMBIGUOUS: Final = re.compile(r"[yn]|[-+]?(?:[0-9]*\.?[0-9]+\.?(?:e[-+]?[0-9]+)?|0o[0-7]+)", re.IGNORECASE)
"""Plain scalars that are strings for PyYAML, but numbers or booleans for Terraform."""
_STRING_TAG: Final = "tag:yaml.org,2002:str"
_MERGE_TAG: Final = "tag:yaml.org,2002:merge"


class _Number(str):
    """The text of a JSON number."""

    __slots__ = ()


@lru_cache(maxsize=64)  # Many units read the same file.
def decode_json(text: str) -> Evaluated:
    if len(text) > MAX_LENGTH:
        return None
    try:
        return _convert_json(json.loads(text, parse_int=_Number, parse_float=_Number))
    except (ValueError, RecursionError):
        return None


def _convert_json(value: object) -> Evaluated:
    match value:
        case _Number():
            return _convert_number(value)
        case str() | bool():
            return value
        case dict():
            return _build_object({key: _convert_json(member) for key, member in value.items()})
        case list():
            return _build_list([_convert_json(member) for member in value])
        case _:
            return None


@lru_cache(maxsize=64)
def decode_yaml(text: str) -> Evaluated:
    import yaml  # Few configurations need it.

    if len(text) > MAX_LENGTH:
        return None
    try:
        # Composing constructs no Python objects, and keeps the spelling of each number.
        document = yaml.compose(text, Loader=yaml.SafeLoader)
        return _YamlConverter().convert(document)
    except (yaml.YAMLError, ValueError, RecursionError):
        return None


class _YamlConverter:
    """Converts each node once. Otherwise a few aliases would take exponential time."""

    def __init__(self) -> None:
        self._values: dict[int, Evaluated] = {}

    def convert(self, node: yaml.Node | None) -> Evaluated:
        if node is None:
            return None
        if id(node) not in self._values:
            self._values[id(node)] = None  # Ends a reference cycle.
            self._values[id(node)] = self._convert_node(node)
        return self._values[id(node)]

    def _convert_node(self, node: yaml.Node) -> Evaluated:
        import yaml

        if isinstance(node, yaml.ScalarNode):
            return _convert_scalar(node)
        if isinstance(node, yaml.SequenceNode):
            return _build_list([self.convert(member) for member in node.value])

        members = {}
        inherited = []
        for key_node, value_node in node.value:
            if key_node.tag == _MERGE_TAG:
                inherited.append(self.convert(value_node))
                continue
            key = self.convert(key_node)
            if not isinstance(key, str):
                return None  # Terraform converts the key, which could then replace any other.
            members[key] = self.convert(value_node)
        return merge_objects([*inherited, _build_object(members)])


def _convert_scalar(node: yaml.ScalarNode) -> Evaluated:
    text: str = node.value
    is_plain = node.style is None
    if node.tag == _STRING_TAG:
        if is_plain and _AMBIGUOUS.fullmatch(text):
            return None
        return text
    if is_plain and text in ("true", "false"):
        return text == "true"
    if is_plain:
        return _convert_number(text)
    return None


def _convert_number(text: str) -> Evaluated:
    if _INTEGER.fullmatch(text):
        return int(text)
    # An unquoted version such as 1.10 is a number, which a template renders as 1.1.
    if _DECIMAL.fullmatch(text):
        return format(Decimal(text), "f").rstrip("0").rstrip(".")
    return None


def _build_object(members: dict[str, Evaluated]) -> LazyObject:
    return LazyObject(members.get, tuple(members))


def _build_list(members: list[Evaluated]) -> LazyObject:
    """A list can be indexed like an object. It has no names, so that nothing mistakes it for one."""
    return LazyObject({str(index): member for index, member in enumerate(members)}.get)
