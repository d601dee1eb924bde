"""Replace string literals in a configuration file, preserving all other bytes."""

from __future__ import annotations

import json
from collections.abc import Mapping

from lockwarden.core.hcl.writing import quoted
from lockwarden.core.tfconfig.json_parser import read_json
from lockwarden.core.tfconfig.native_parser import read_native
from lockwarden.core.tfconfig.syntax import Attribute, Block, Body, Span, Text, UnreadableProblem
from lockwarden.core.values.errors import OwnFileEditError


def read_body(text: str, *, in_json: bool) -> Body:
    """Parse JSON or native HCL syntax. Raises UnreadableProblem."""
    return read_json(text) if in_json else read_native(text)


def with_texts(text: str, texts: Mapping[Span, str], *, in_json: bool) -> str:
    """Replace string literals by span, then reparse the result to verify that nothing else changed.

    Raises OwnFileEditError if verification fails or a span is not a string literal, and UnreadableProblem if the input
    cannot be parsed.
    """
    before = read_body(text, in_json=in_json)
    edited = spliced(text, {span: _written(value, in_json=in_json) for span, value in texts.items()})
    applied: set[Span] = set()
    expected = _with(before, texts, applied)
    if applied != texts.keys():
        raise OwnFileEditError("cannot find the string to replace", hint="reload the file and try again")
    try:
        after = read_body(edited, in_json=in_json)
    except UnreadableProblem as problem:
        raise OwnFileEditError(f"the edit would make the file invalid: {problem}") from problem
    if after != expected:
        raise OwnFileEditError("the edit would change the file in an unexpected way")
    return edited


def spliced(text: str, pieces: Mapping[Span, str]) -> str:
    """Replace non-overlapping spans of the text."""
    parts, position = [], 0
    for (begin, end), piece in sorted(pieces.items()):
        parts += [text[position:begin], piece]
        position = end
    return "".join([*parts, text[position:]])


def _written(value: str, *, in_json: bool) -> str:
    return json.dumps(value, ensure_ascii=not value.isprintable()) if in_json else quoted(value)


def _with(body: Body, texts: Mapping[Span, str], done: set[Span]) -> Body:
    return Body(
        tuple(_attribute(attribute, texts, done) for attribute in body.attributes),
        tuple(Block(block.type, block.labels, _with(block.body, texts, done), block.line) for block in body.blocks),
    )


def _attribute(attribute: Attribute, texts: Mapping[Span, str], done: set[Span]) -> Attribute:
    if attribute.span is None or attribute.span not in texts:
        return attribute
    done.add(attribute.span)
    return Attribute(attribute.name, Text(texts[attribute.span]), attribute.line, attribute.span)
