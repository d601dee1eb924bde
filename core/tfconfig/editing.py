"""Replace string literals in a configuration file, preserving all other bytes."""

import json
from collections.abc import Mapping

from lockwarden.core.hcl.writing import quote_hcl_string
from lockwarden.core.tfconfig.json_parser import parse_json_body
from lockwarden.core.tfconfig.native_parser import parse_native_body
from lockwarden.core.tfconfig.syntax import Attribute, Block, Body, Span, Text, UnreadableProblem
from lockwarden.core.values.errors import OwnFileEditError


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
