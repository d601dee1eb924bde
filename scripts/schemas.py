"""Generate docs/*.schema.json from the JSON report structs: schemas.py DIRECTORY

Class and field docstrings become descriptions. Objects allow additional properties, because fields may be added
without a new schema version.
"""

import ast
import inspect
import json
import re
import sys
import textwrap
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any, Final

from msgspec import NODEFAULT, Struct
from msgspec import inspect as types

from lockwarden.cli.config.json_report import ConfigJson
from lockwarden.core.extras.compare.json_report import RegistriesJson
from lockwarden.core.extras.conflicts.json_report import ResolutionJson
from lockwarden.core.extras.organisation.reports.json_report import OrganisationJson
from lockwarden.core.reports.filled_mirror import MirrorJson
from lockwarden.core.reports.json.explanation import ExplanationJson
from lockwarden.core.reports.json.keys import KeysJson
from lockwarden.core.reports.json.provenance import WhyJson
from lockwarden.core.reports.json.provider_diff import ProviderDiffJson
from lockwarden.core.reports.json.provider_list import ProviderListJson
from lockwarden.core.reports.json.report import ReportJson
from lockwarden.core.reports.modules.json_listing import ModulesJson

Schema = dict[str, Any]
ROOTS: Final[dict[str, type[Struct]]] = {
    "config.schema.json": ConfigJson,
    "explanation.schema.json": ExplanationJson,
    "keys.schema.json": KeysJson,
    "list.schema.json": ProviderListJson,
    "mirror.schema.json": MirrorJson,
    "modules.schema.json": ModulesJson,
    "package-diff.schema.json": ProviderDiffJson,
    "registries.schema.json": RegistriesJson,
    "organisation.schema.json": OrganisationJson,
    "report.schema.json": ReportJson,
    "resolution.schema.json": ResolutionJson,
    "why.schema.json": WhyJson,
}
_DIALECT: Final = "https://json-schema.org/draft/2020-12/schema"
_SIMPLE: Final[dict[type[types.Type], str]] = {
    types.NoneType: "null",
    types.BoolType: "boolean",
    types.IntType: "integer",
    types.StrType: "string",
}
_WIDTH: Final = 120


def schemas() -> dict[str, str]:
    """Return the text of each schema, keyed by file name."""
    return {name: f"{_format_json(_build_document(root))}\n" for name, root in ROOTS.items()}


def main(folder: Path) -> None:
    """Write the schemas to `folder`."""
    for name, text in schemas().items():
        (folder / name).write_text(text, encoding="utf-8", newline="\n")


def _build_document(root: type[Struct]) -> Schema:
    objects: dict[str, type[Struct]] = {}
    schema = _build_object(root, objects)
    definitions: Schema = {}
    while pending := sorted(set(objects) - set(definitions)):
        for name in pending:
            definitions[name] = _build_object(objects[name], objects)
    title = schema["properties"]["schema"]["const"]
    return {"$schema": _DIALECT, "title": title} | schema | {"$defs": dict(sorted(definitions.items()))}


def _build_object(struct: type[Struct], objects: dict[str, type[Struct]]) -> Schema:
    """Build a struct's schema, and add the structs that it references to `objects`."""
    type_info: Any = types.type_info(struct)
    descriptions = dict(_iter_field_descriptions(struct))
    members = {
        field.encode_name: _build_schema(field.type, objects) | descriptions.get(field.name, {})
        for field in type_info.fields
    }
    if type_info.tag_field is not None:
        members = {type_info.tag_field: {"const": type_info.tag}} | members
    optional = {field.encode_name for field in type_info.fields if not field.required and field.default is NODEFAULT}
    return {
        "type": "object",
        "description": _collapse_whitespace(struct.__doc__ or ""),
        "required": [name for name in members if name not in optional],
        "properties": members,
    }


def _build_schema(type_info: types.Type, objects: dict[str, type[Struct]]) -> Schema:
    match type_info:
        case types.Metadata():
            return _build_schema(type_info.type, objects) | (type_info.extra_json_schema or {})
        case types.StructType():
            name = re.sub(r"(?<=[a-z])(?=[A-Z])", "_", type_info.cls.__name__.removesuffix("Json")).lower()
            if objects.setdefault(name, type_info.cls) is not type_info.cls:
                raise ValueError(f"duplicate schema definition name: {name}")
            return {"$ref": f"#/$defs/{name}"}
        case types.EnumType():
            return {"enum": [enum.value for enum in type_info.cls]}
        case types.LiteralType(values=(value,)):
            return {"const": value}
        case types.ListType():
            return {"type": "array", "items": _build_schema(type_info.item_type, objects)}
        case types.UnionType():
            return _build_union([_build_schema(member, objects) for member in type_info.types])
        case types.StrType(pattern=str() as pattern):
            return {"type": "string", "pattern": pattern}
        case _:
            return {"type": _SIMPLE[type(type_info)]}


def _build_union(parts: list[Schema]) -> Schema:
    """Build a union as a list of types or a nullable enum if possible, otherwise as `oneOf`."""
    merged: Schema = {}
    for part in parts:
        merged |= part
    if all(part.keys() <= {"type", "items", "pattern", "description"} for part in parts):
        return merged | {"type": [part["type"] for part in parts]}
    if "enum" in merged and len(parts) == 2 and {"type": "null"} in parts:
        del merged["type"]
        return merged | {"enum": [*merged["enum"], None]}
    return {"oneOf": parts}


def _iter_field_descriptions(struct: type[Struct]) -> Iterator[tuple[str, Schema]]:
    """Yield the field docstrings of a struct and its base classes."""
    for base in struct.__mro__:
        if not issubclass(base, Struct) or base is Struct:
            continue
        class_node: Any = ast.parse(textwrap.dedent(inspect.getsource(base))).body[0]
        for field, next_node in pairwise(class_node.body):
            match field, next_node:
                case ast.AnnAssign(target=ast.Name(id=name)), ast.Expr(value=ast.Constant(value=str(text))):
                    yield name, {"description": _collapse_whitespace(text)}


def _collapse_whitespace(text: str) -> str:
    return " ".join(text.split())


def _format_json(value: Any, indent: str = "", column: int = 0) -> str:
    """Format JSON on one line if it fits after `column` characters with a trailing comma. Otherwise, wrap it."""
    line = json.dumps(value, ensure_ascii=False)
    if not isinstance(value, dict | list) or column + len(line) < _WIDTH:
        return line
    inner = f"{indent}  "
    if isinstance(value, list):
        parts = [f"{inner}{_format_json(member, inner, len(inner))}" for member in value]
    else:
        names = [f"{inner}{json.dumps(name)}: " for name in value]
        parts = [
            f"{name}{_format_json(member, inner, len(name))}"
            for name, member in zip(names, value.values(), strict=True)
        ]
    opening, closing = "[]" if isinstance(value, list) else "{}"
    return "\n".join([opening, ",\n".join(parts), f"{indent}{closing}"])


if __name__ == "__main__":
    main(Path(sys.argv[1]))
