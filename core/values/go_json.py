"""Decodes registry and mirror responses with the semantics of Go's encoding/json.

Keys match case-insensitively, and unknown keys are ignored. `null` leaves strings and numbers unchanged and clears
other types. A duplicate key merges objects, overlays lists element by element and replaces other values. By default,
data after the first JSON value is ignored. Invalid UTF-8 is replaced. A type mismatch is an error that includes its
path.
"""

import json
from collections.abc import Hashable
from functools import cache
from threading import Lock
from typing import Any, Final, NoReturn, cast

import msgspec
from msgspec import inspect

from lockwarden.core.values.json_depth import check_json_depth

_WHITESPACE: Final = " \t\r\n"
MAX_VALUES: Final = 500_000
"""Maximum values per body, estimated by counting all commas and opening brackets.

Each value needs a few hundred bytes of memory. The longest real version lists have tens of thousands.
"""
_UNSET_BY_NULL: Final = (inspect.UnionType, inspect.ListType, inspect.VarTupleType, inspect.DictType, inspect.AnyType)
"""The types that `null` resets, which correspond to Go's pointers, slices, maps and interfaces."""
_CONVERT_LOCK: Final = Lock()
"""msgspec crashes if two threads initialise the same type concurrently."""


class BodyError(ValueError):
    """A response body is invalid. The message has no subject, so callers prefix one, such as "the response"."""


class BodyLimitError(BodyError):
    """The body exceeds one of Lockwarden's limits. Terraform and OpenTofu may still accept it."""


class _Members(tuple[tuple[str, Any], ...]):
    """The members of a JSON object in order, including duplicates."""

    __slots__ = ()


def read_json[T](body: bytes, into: type[T], *, whole: bool = False) -> T:
    """Decode the first JSON value of `body` into a msgspec type. This does not authenticate the content.

    `whole` rejects trailing data, like Go's `json.Unmarshal`. Raises BodyError.
    """
    normaliser = _Normaliser()
    try:
        normalised = normaliser.normalise(_parse_first_value(body, whole=whole), _get_type_info(cast("Hashable", into)))
        with _CONVERT_LOCK:
            result = msgspec.convert(normalised, into)
    except msgspec.ValidationError as error:
        raise BodyError(f"has an unexpected JSON structure: {error}") from error
    except RecursionError as error:
        raise BodyLimitError("contains JSON that is nested too deeply") from error
    if normaliser.has_type_error:
        raise BodyError("has an unexpected JSON structure: a key is repeated, and one of its values has the wrong type")
    return result


@cache
def _get_type_info(into: type[object]) -> inspect.Type:
    return inspect.type_info(into)


def looks_like_html(body: bytes) -> bool:
    """Check whether the body is a web page, such as a proxy's login page."""
    start = body[:512].lstrip(b"\xef\xbb\xbf \t\r\n").lower()
    return start.startswith((b"<!doctype html", b"<html", b"<head", b"<body", b"<!--", b"<script", b"<title"))


def _parse_first_value(body: bytes, *, whole: bool) -> Any:
    text = body.decode(errors="replace")
    start = len(text) - len(text.lstrip(_WHITESPACE))
    if start == len(text):
        raise BodyError("is empty")
    if looks_like_html(body):
        raise BodyError("is a web page (HTML), not JSON")
    values = body.count(b",") + body.count(b"[") + body.count(b"{")
    if values > MAX_VALUES:
        raise BodyLimitError(f"is too large to parse (about {values} JSON values, the limit is {MAX_VALUES})")
    check_json_depth(body)
    decoder = json.JSONDecoder(object_pairs_hook=_Members, parse_constant=_reject_constant)
    try:
        value, end = decoder.raw_decode(text, start)
    except json.JSONDecodeError as error:
        location = f"line {error.lineno} column {error.colno}"
        raise BodyError(f"is not valid JSON: {error.msg} at {location}") from error
    except ValueError as error:
        raise BodyError("contains an unsupported JSON value: NaN, Infinity or a number with too many digits") from error
    if whole and text[end:].strip(_WHITESPACE):
        raise BodyError("has unexpected data after the JSON value")
    return value


def _reject_constant(name: str) -> NoReturn:
    raise ValueError(f"JSON does not allow the value {name}")


class _Array(list[Any]):
    """Emulates a Go slice, whose backing array is reused when a key is repeated."""

    def __init__(self) -> None:
        super().__init__()
        self.spare: list[Any] = []
        """A stack of elements left over from earlier, longer lists. A later list is decoded on top of them."""


class _Unset:
    """Marks a member that has no earlier value."""


_UNSET: Final = _Unset()
_SCALAR_TYPES: Final[tuple[tuple[type[inspect.Type], tuple[type, ...]], ...]] = (
    (inspect.StrType, (str,)),
    (inspect.BoolType, (bool,)),
    (inspect.IntType, (int,)),
    (inspect.FloatType, (int, float)),
)
"""The Python types that are accepted for each expected scalar type."""


class _Normaliser:
    """Resolves key case, duplicates and nulls for the expected types. Mismatched values pass through."""

    def __init__(self) -> None:
        self.has_type_error = False
        """Go rejects the body after any type error, even if a duplicate key overwrites the value."""

    def normalise(self, value: Any, expected: inspect.Type, previous: Any = _UNSET) -> Any:
        """Normalise a value. `previous` is the value of an earlier duplicate key and may be modified."""
        match expected:
            case inspect.UnionType(types=types):
                return None if value is None else self.normalise(value, _unwrap_optional(types), previous)
            case inspect.StructType():
                return self._normalise_struct(value, expected.cls, previous)
            case inspect.DictType(value_type=inner):
                return self._normalise_dict(value, inner, previous)
            case inspect.ListType(item_type=inner) | inspect.VarTupleType(item_type=inner):
                return self._normalise_list(value, inner, previous)
            case inspect.StrType() if isinstance(value, str):
                return _replace_surrogates(value)
            case inspect.StrType() if value is None:
                return previous if isinstance(previous, str) else ""
            case _:
                self.has_type_error |= any(
                    isinstance(expected, kind) and type(value) not in accepted for kind, accepted in _SCALAR_TYPES
                )
                return _to_builtins(value)

    def _normalise_struct(self, value: Any, cls: type, previous: Any) -> Any:
        if not isinstance(value, _Members | None):
            return self._flag_type_error(value)
        fields, folded = _index_fields(cls)
        members: dict[str, Any] = previous if isinstance(previous, dict) else {}
        for key, member in value or ():
            name = key if key in fields else folded.get(_fold_case(key))
            if name is None:
                continue
            if member is not None:
                members[name] = self.normalise(member, fields[name], members.get(name, _UNSET))
            elif isinstance(fields[name], _UNSET_BY_NULL):
                members.pop(name, None)
        return members

    def _normalise_dict(self, value: Any, inner: inspect.Type, previous: Any) -> Any:
        if not isinstance(value, _Members | None):
            return self._flag_type_error(value)
        members: dict[str, Any] = previous if isinstance(previous, dict) else {}
        members.update((_replace_surrogates(name), self.normalise(member, inner)) for name, member in value or ())
        return members

    def _normalise_list(self, value: Any, inner: inspect.Type, previous: Any) -> Any:
        if not isinstance(value, list | None):
            return self._flag_type_error(value)
        array = previous if value and isinstance(previous, _Array) else _Array()
        for index, element in enumerate(value or ()):
            if index < len(array):
                array[index] = self.normalise(element, inner, array[index])
            else:
                array.append(self.normalise(element, inner, array.spare.pop() if array.spare else _UNSET))
        while len(array) > len(value or ()):
            array.spare.append(array.pop())
        return array

    def _flag_type_error(self, value: Any) -> Any:
        self.has_type_error = True
        return _to_builtins(value)


def _unwrap_optional(types: tuple[inspect.Type, ...]) -> inspect.Type:
    return next(member for member in types if not isinstance(member, inspect.NoneType))


@cache
def _index_fields(cls: type) -> tuple[dict[str, inspect.Type], dict[str, str]]:
    """Return a struct's field types by name, and its field names by their case-folded form."""
    struct_type = cast("inspect.StructType", _get_type_info(cls))
    fields = {field.encode_name: field.type for field in struct_type.fields}
    return fields, {_fold_case(name): name for name in fields}


def _fold_case(name: str) -> str:
    folded = name.casefold()
    return folded if len(folded) == len(name) else name


def _to_builtins(value: Any) -> Any:
    match value:
        case _Members():
            return {_replace_surrogates(name): _to_builtins(child) for name, child in value}
        case list():
            return [_to_builtins(child) for child in value]
        case str():
            return _replace_surrogates(value)
        case _:
            return value


def _replace_surrogates(value: str) -> str:
    """Replace lone surrogates, which JSON can escape but UTF-8 cannot encode."""
    if value.isascii():
        return value
    return value.encode("utf-16-le", "surrogatepass").decode("utf-16-le", "replace")
