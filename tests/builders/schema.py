"""Validate JSON against the subset of JSON Schema that the project uses. Other keywords are errors."""

import json
import re
from collections.abc import Iterator, Mapping
from functools import cache, lru_cache
from pathlib import Path
from typing import Any

DOCS = Path(__file__).parents[2] / "docs"

_Location = tuple[()] | tuple[Any, str | int]
"""The parent location and a key or index, or empty for the root."""
_TYPES: Mapping[str, type] = {
    "string": str,
    "boolean": bool,
    "integer": int,
    "null": type(None),
    "array": list,
    "object": dict,
}
_KEYWORDS = {
    "$schema",
    "$defs",
    "title",
    "description",
    "type",
    "required",
    "properties",
    "items",
    "enum",
    "const",
    "oneOf",
}
_KEYWORDS |= {"pattern", "$ref"}


@cache
def load_published_schema(name: str) -> Any:
    """Load a schema from docs/ by name, such as `report`."""
    return json.loads((DOCS / f"{name}.schema.json").read_text(encoding="utf-8"))


@lru_cache(maxsize=4)
def find_schema_errors(text: str) -> tuple[str, ...]:
    """Validate a Lockwarden document against its published schema. Other JSON is not checked."""
    document = json.loads(text)
    name = re.fullmatch(r"lockwarden\.(\w+)/1", document.get("schema", ""))
    return () if name is None else tuple(violations(document, load_published_schema(name[1])))


def violations(
    value: Any, schema: Mapping[str, Any], root: Mapping[str, Any] | None = None, at: _Location = ()
) -> Iterator[str]:
    """Yield each schema violation. Properties missing from the schema are violations too."""
    root = schema if root is None else root
    if not _KEYWORDS.issuperset(schema):
        yield f"{_path(at)}: the schema has {set(schema) - _KEYWORDS}, which is not checked here"
    if "$ref" in schema:
        yield from violations(value, root["$defs"][schema["$ref"].removeprefix("#/$defs/")], root, at)
        return
    if "oneOf" in schema:
        matches = [option for option in schema["oneOf"] if not any(violations(value, option, root, at))]
        if len(matches) != 1:
            yield f"{_path(at)}: {value!r} fits {len(matches)} of the alternatives"
        return
    if "const" in schema and value != schema["const"]:
        yield f"{_path(at)}: {value!r} is not {schema['const']!r}"
    if "enum" in schema and value not in schema["enum"]:
        yield f"{_path(at)}: {value!r} is none of {schema['enum']}"
    if "type" in schema:
        yield from _check_type(value, schema, root, at)


def _check_type(value: Any, schema: Mapping[str, Any], root: Mapping[str, Any], at: _Location) -> Iterator[str]:
    names = (schema["type"],) if isinstance(schema["type"], str) else schema["type"]
    if type(value) not in [_TYPES[name] for name in names]:
        yield f"{_path(at)}: {value!r} is no {' or '.join(names)}"
        return
    if isinstance(value, str) and "pattern" in schema and not re.search(schema["pattern"], value):
        yield f"{_path(at)}: {value!r} does not match {schema['pattern']}"
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from violations(item, schema["items"], root, (at, index))
    if isinstance(value, dict):
        properties = schema["properties"]
        for name in schema["required"]:
            if name not in value:
                yield f"{_path(at)}: {name} is missing"
        for name, member in value.items():
            if name not in properties:
                yield f"{_path(at)}: {name} is not described"
            else:
                yield from violations(member, properties[name], root, (at, name))


def _path(at: _Location) -> str:
    """Format a location as a JSON path. This is deferred because few locations are ever printed."""
    if not at:
        return "$"
    parent, last = at
    return f"{_path(parent)}{f'[{last}]' if isinstance(last, int) else f'.{last}'}"
