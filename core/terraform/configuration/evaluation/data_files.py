"""Implement `jsondecode` and `yamldecode`. A value that Terraform may read differently is unknown."""

from __future__ import annotations

import json
import re
import unicodedata
from collections.abc import Iterator
from decimal import Decimal
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from lockwarden.core.terraform.configuration.evaluation.expressions import MAX_LENGTH, Evaluated, LazyObject
from lockwarden.core.values.json_depth import check_json_depth

if TYPE_CHECKING:
    import yaml

_INTEGER: Final = re.compile(r"-?(?:0|[1-9][0-9]{0,17})")
_DECIMAL: Final = re.compile(r"-?(?:0|[1-9][0-9]{0,17})\.[0-9]{1,18}")
_NEGATIVE_ZERO: Final = re.compile(r"-0(?:\.0+)?")
_MAY_BE_TYPED: Final = re.compile(
    r"""
      | ~ | = | null | y | n | yes | no | on | off | true | false
      | [-+]? (?: \.?inf | \.nan | \. | 0[box][0-9a-f]*+ )
      | [-+]? (?: \d++ (?>:\d++)*+ (?:\.\d*+)? | \.\d++ ) (?: [ep][-+]?\d++ )?
      | \d{4}-\d\d?-\d\d? (?: (?:t|[ \t]++) \d\d?: .*+ )?
    """,
    re.ASCII | re.IGNORECASE | re.VERBOSE,
)
"""Unquoted text that some reader takes for null, a boolean, a number or a date. Matching takes linear time."""
_TYPED_STARTS: Final = frozenset(("", *"0123456789+-.~=fFnNoOtTyY"))
_STRING_TAG: Final = "tag:yaml.org,2002:str"
_MERGE_KEY: Final = "<<"


class _Number(str):
    """The text of a JSON number."""

    __slots__ = ()


@lru_cache(maxsize=64)  # Many units read the same file.
def decode_json(text: str) -> Evaluated:
    if len(text) > MAX_LENGTH:
        return None
    try:
        check_json_depth(text)
        return _convert_json(json.loads(text, parse_int=_Number, parse_float=_Number))
    except ValueError, RecursionError:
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
    # The C parser is much faster. Its composer is not used, because deep nesting overflows the C stack.
    loader = getattr(yaml, "CBaseLoader", yaml.BaseLoader)
    try:
        return _YamlReader(iter(loader(text).get_event, None)).read_document()
    except yaml.YAMLError, ValueError, RecursionError:
        return None


class _YamlReader:
    """Converts a parser's events, which keep the spelling and style of each scalar. Methods raise ValueError."""

    def __init__(self, events: Iterator[yaml.Event]) -> None:
        import yaml

        self._yaml = yaml
        self._events = events
        self._anchors: dict[str, Evaluated] = {}
        self._merged_keys = 0

    def read_document(self) -> Evaluated:
        documents = [self._read_node(event) for event in self._events if isinstance(event, self._yaml.NodeEvent)]
        if len(documents) != 1:
            return None
        return documents[0]

    def _read_node(self, event: yaml.NodeEvent) -> Evaluated:
        anchor = event.anchor
        if anchor is None:
            return self._read_value(event)
        if isinstance(event, self._yaml.AliasEvent):
            return self._anchors.get(anchor)
        # Readers disagree on an anchor that is defined twice, or used inside its own value.
        if anchor in self._anchors:
            raise ValueError("duplicate anchor")
        self._anchors[anchor] = None
        value = self._anchors[anchor] = self._read_value(event)
        return value

    def _read_value(self, event: yaml.NodeEvent) -> Evaluated:
        if isinstance(event, self._yaml.ScalarEvent):
            return _convert_scalar(event)
        if isinstance(event, self._yaml.SequenceStartEvent):
            return _build_list([self._read_node(child) for child in self._iter_children()])
        return self._read_mapping()

    def _iter_children(self) -> Iterator[yaml.NodeEvent]:
        """Yield the first event of each node in a collection. The caller must read that node before the next."""
        while isinstance(event := next(self._events, None), self._yaml.NodeEvent):
            yield event

    def _read_mapping(self) -> Evaluated:
        members: dict[str, Evaluated] = {}
        is_known = True
        children = self._iter_children()
        for key_event in children:
            key = self._read_node(key_event)
            value = self._read_node(next(children))
            if isinstance(key, str):
                members[key] = value
            elif self._is_merge_key(key_event):
                is_known &= self._merge(members, value)
            else:
                is_known = False  # Terraform converts the key, which could then replace any other.
        if not is_known:
            return None
        return _build_object(members)

    def _is_merge_key(self, event: yaml.NodeEvent) -> bool:
        if not isinstance(event, self._yaml.ScalarEvent):
            return False
        return event.value == _MERGE_KEY and not event.style and event.tag is None

    def _merge(self, members: dict[str, Evaluated], inherited: Evaluated) -> bool:
        """Add the members of the mapping that `<<` names. Return False if they are unknown."""
        if not isinstance(inherited, LazyObject) or inherited.names is None:
            return False
        self._merged_keys += len(inherited.names)
        if self._merged_keys > MAX_LENGTH:
            raise ValueError("too many merged keys")
        for name in inherited.names:
            value = inherited.get(name)
            # In YAML, a mapping's own key always wins. In Terraform, `<<` overrides the keys above it.
            if name in members and not _is_same(members[name], value):
                value = None
            members[name] = value
        return True


def _is_same(first: Evaluated, second: Evaluated) -> bool:
    return type(first) is type(second) and first == second  # In Python, True equals 1.


def _convert_scalar(event: yaml.ScalarEvent) -> Evaluated:
    text = event.value
    if not unicodedata.is_normalized("NFC", text):
        return None  # Terraform normalises every string.
    if event.tag is not None:
        return text if event.tag == _STRING_TAG else None
    if text == _MERGE_KEY:
        return None  # Terraform merges even if the key is quoted.
    is_quoted = event.style in ("'", '"')
    if is_quoted or text[:1] not in _TYPED_STARTS or not _MAY_BE_TYPED.fullmatch(text.replace("_", "")):
        return text
    # In YAML, a block scalar is always a string. Terraform gives it a type, as it does for a plain scalar.
    if event.style:
        return None
    if text in ("true", "false"):
        return text == "true"
    return _convert_number(text)


def _convert_number(text: str) -> Evaluated:
    if _NEGATIVE_ZERO.fullmatch(text):
        return None  # Terraform keeps the sign.
    if _INTEGER.fullmatch(text):
        return int(text)
    # An unquoted version such as 1.10 is a number, which a template renders as 1.1.
    if _DECIMAL.fullmatch(text):
        return format(Decimal(text), "f").rstrip("0").rstrip(".")
    return None


def _build_object(members: dict[str, Evaluated]) -> LazyObject:
    return LazyObject(members.get, tuple(members))


def _build_list(members: list[Evaluated]) -> LazyObject:
    return LazyObject({str(index): member for index, member in enumerate(members)}.get, length=len(members))
