"""Replace string literals in a configuration file, preserving all other bytes."""

import json
import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from itertools import islice
from typing import Final, NamedTuple

from lockwarden.core.terraform.configuration.parsing.files import parse_configuration
from lockwarden.core.terraform.configuration.parsing.json_parser import parse_json_body
from lockwarden.core.terraform.configuration.parsing.names import STACK_SUFFIXES, is_configuration
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import (
    Attribute,
    Block,
    Body,
    Span,
    Table,
    Text,
    UnreadableProblem,
)
from lockwarden.core.terraform.configuration.terragrunt.literals import iter_template_bodies
from lockwarden.core.terraform.hcl.writing import quote_hcl_string
from lockwarden.core.values.errors import OwnFileEditError

_MAX_OCCURRENCES: Final = 20
"""Each costs a parse of the file."""
_PROBE: Final = "lockwarden-probe"


class VersionLiteral(NamedTuple):
    """A provider's version constraint that is written as a string."""

    local_name: str
    line: int
    """The line of the `required_providers` entry, or of the `version` argument in a `provider` block."""
    value: str


def parse_body(text: str, *, in_json: bool) -> Body:
    """Parse JSON or native HCL syntax. Raises UnreadableProblem."""
    return parse_json_body(text) if in_json else parse_native_body(text)


def replace_strings(text: str, replacements: Mapping[Span, str], *, in_json: bool) -> str:
    """Replace string literals by span, then reparse the result to verify that nothing else changed.

    Raises OwnFileEditError if verification fails or a span is not a string literal, and UnreadableProblem if the input
    cannot be parsed.
    """
    before = parse_body(text, in_json=in_json)
    edited = splice_spans(text, {span: _quote(value, in_json=in_json) for span, value in replacements.items()})
    applied: set[Span] = set()
    expected = _replace_in_body(before, replacements, applied)
    if applied != replacements.keys():
        raise OwnFileEditError(
            "cannot edit the configuration file: the string to replace is not at its expected position",
            hint="reload the file and try again",
        )
    try:
        after = parse_body(edited, in_json=in_json)
    except UnreadableProblem as problem:
        raise OwnFileEditError(
            f"the edit was not applied because it would make the file invalid: {problem}"
        ) from problem
    if after != expected:
        raise OwnFileEditError(
            "the configuration file was not edited, because the result would differ from the requested change"
        )
    return edited


def splice_spans(text: str, pieces: Mapping[Span, str]) -> str:
    """Replace non-overlapping spans of the text."""
    parts, position = [], 0
    for (begin, end), piece in sorted(pieces.items()):
        parts += [text[position:begin], piece]
        position = end
    return "".join([*parts, text[position:]])


def _quote(value: str, *, in_json: bool) -> str:
    return json.dumps(value, ensure_ascii=not value.isprintable()) if in_json else quote_hcl_string(value)


def _replace_in_body(body: Body, replacements: Mapping[Span, str], applied: set[Span]) -> Body:
    return Body(
        tuple(_replace_in_attribute(attribute, replacements, applied) for attribute in body.attributes),
        tuple(
            Block(block.type, block.labels, _replace_in_body(block.body, replacements, applied), block.line)
            for block in body.blocks
        ),
    )


def _replace_in_attribute(attribute: Attribute, replacements: Mapping[Span, str], applied: set[Span]) -> Attribute:
    if attribute.span is None or attribute.span not in replacements:
        return attribute
    applied.add(attribute.span)
    return Attribute(attribute.name, Text(replacements[attribute.span]), attribute.line, attribute.span)


@lru_cache(maxsize=64)  # Roots often have identical files.
def find_version_spans(data: bytes, name: str, literal: VersionLiteral) -> tuple[Span, ...]:
    """Return the byte offsets of a constraint, or nothing if the file does not have it as a plain string.

    The same text may be in a comment, or belong to another provider. So each occurrence is replaced on trial, and the
    parser shows whether that changed the constraint. There are several spans only if one line repeats the constraint.
    """
    expected = list_version_literals(data, name).count(literal)
    line_start = len(data) - len(data.split(b"\n", literal.line - 1)[-1])
    occurrences = re.compile(re.escape(f'"{literal.value}"'.encode())).finditer(data, line_start)
    spans = []
    for match in islice(occurrences, _MAX_OCCURRENCES):
        trial = data[: match.start()] + f'"{_PROBE}"'.encode() + data[match.end() :]
        after = list_version_literals(trial, name)
        if literal._replace(value=_PROBE) in after and after.count(literal) == expected - 1:
            spans.append(match.span())
            if len(spans) == expected:
                return tuple(spans)
    return ()


def is_template(name: str) -> bool:
    """Return whether a file's constraints can reach the client only through a `generate` block."""
    return not is_configuration(name) and not name.endswith(STACK_SUFFIXES)


def list_version_literals(data: bytes, name: str) -> list[VersionLiteral]:
    if is_template(name):
        return [literal for body in iter_template_bodies(data, name) for literal in _iter_version_literals(body)]
    try:
        return list(_iter_version_literals(parse_configuration(data, name, outline=True)))
    except UnreadableProblem:
        return []


def _iter_version_literals(body: Body) -> Iterator[VersionLiteral]:
    # A Terraform Stack has `required_providers` at the top level.
    parents = (body, *(block.body for block in body.get_blocks("terraform")))
    declarations = (block for parent in parents for block in parent.get_blocks("required_providers"))
    for entry in (entry for block in declarations for entry in block.body.attributes):
        value = entry.value
        if isinstance(value, Table):
            # A template can have a `version` in each branch, and the entry's line does not tell them apart.
            versions = [member for key, member in value.entries if key == "version"]
            if len(versions) != 1:
                continue
            (value,) = versions
        if isinstance(value, Text):
            yield VersionLiteral(entry.name.lower(), entry.line, value.value)

    for block in body.get_blocks("provider"):
        version = block.body.get_attribute("version")
        if block.labels and version is not None and isinstance(version.value, Text):
            yield VersionLiteral(block.labels[0].lower(), version.line, version.value.value)
