"""Parse a JSON CLI configuration into HCL 1 items.

JSON does not distinguish block labels from argument names. As in the clients, an object of objects is read as labels,
and a list of objects as repeated blocks.
"""

import json
import re
from collections.abc import Iterator
from typing import Final, NamedTuple, assert_never

from lockwarden.core.terraform.hcl.lexer import MAX_TOKENS
from lockwarden.core.terraform.hcl.parser import MAX_DEPTH, build_nesting_error
from lockwarden.core.terraform.hcl.syntax import HclBody, HclItem, HclList, Literal, LiteralKind, SyntaxProblem, Value
from lockwarden.core.values.text.late_patterns import LazyPattern

_TOKEN: Final = LazyPattern(
    r"""[ \t\r\n]*+(?:
        (?P<text>"(?>[^"\\\x00-\x1f]|\\.)*+")
      | (?P<float>-?(?:0|[1-9][0-9]*)(?:\.[0-9]+(?:[eE][+-]?[0-9]+)?|[eE][+-]?[0-9]+))
      | (?P<number>-?(?:0|[1-9][0-9]*))
      | (?P<word>true|false|null)
      | (?P<mark>[{}\[\],:])
      | (?P<end>\Z)
    )""",
    re.VERBOSE,
)
_SYNTAX_HINT: Final = "use JSON without comments. A file that starts with `{` is parsed as JSON"


_TOKEN_DESCRIPTIONS: Final = {
    "text": "a string",
    "number": "a number",
    "float": "a number",
    "word": "true, false or null",
    "end": "the end of the file",
}
"""Used in errors instead of the token's text, which may be a secret."""


class _Token(NamedTuple):
    kind: str
    source: str
    line: int


def parse_json_items(text: str) -> tuple[HclItem, ...]:
    """Return the top-level items. Raises SyntaxProblem at the first error."""
    reader = _JsonParser(text)
    body = reader.parse_object(depth=0)
    reader.expect_end()
    return _convert_to_blocks(body).items


class _JsonParser:
    """A recursive descent parser with one token of lookahead."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._position = 0
        self._line = 1
        self._token_count = 0
        self._token = self._read_token()

    def parse_object(self, *, depth: int) -> HclBody:
        line = self._token.line
        self._enter("{", depth)
        items: list[HclItem] = []
        while not self._is_at("}"):
            items.append(self._parse_member(depth))
            self._skip_separator("}")
        self._advance()
        return HclBody(tuple(items), line)

    def expect_end(self) -> None:
        if self._token.kind != "end":
            raise self._build_token_error("the end of the file")

    def _parse_member(self, depth: int) -> HclItem:
        token = self._token
        if token.kind != "text":
            raise self._build_token_error("a quoted property name")
        name = self._decode_string(token)
        self._advance()
        self._expect(":")
        return HclItem((name,), self._parse_value(depth + 1), token.line, assigned=False)

    def _parse_value(self, depth: int) -> Value:
        if self._is_at("{"):
            return self.parse_object(depth=depth)
        if self._is_at("["):
            return self._parse_list(depth)
        token = self._token
        match token.kind:
            case "text":
                literal = Literal(LiteralKind.TEXT, self._decode_string(token), token.line)
            case "number":
                literal = Literal(LiteralKind.NUMBER, token.source, token.line)
            case "float":
                literal = Literal(LiteralKind.FLOAT, token.source, token.line)
            case "word" if token.source == "null":
                literal = Literal(LiteralKind.TEXT, "", token.line)
            case "word":
                literal = Literal(LiteralKind.BOOL, token.source, token.line)
            case _:
                raise self._build_token_error("a value")
        self._advance()
        return literal

    def _parse_list(self, depth: int) -> HclList:
        line = self._token.line
        self._enter("[", depth)
        elements: list[Value] = []
        while not self._is_at("]"):
            elements.append(self._parse_element(depth + 1))
            self._skip_separator("]")
        self._advance()
        return HclList(tuple(elements), line)

    def _parse_element(self, depth: int) -> Value:
        """Parse a string, number or object. The clients drop list elements of other types."""
        token = self._token
        if self._is_at("[") or token.kind == "word":
            description = "a list" if self._is_at("[") else _TOKEN_DESCRIPTIONS["word"]
            raise SyntaxProblem(
                token.line,
                f"Terraform and OpenTofu cannot read {description} inside a list in a JSON CLI configuration",
            )
        return self._parse_value(depth)

    def _decode_string(self, token: _Token) -> str:
        try:
            value: str = json.loads(token.source)
        except ValueError as error:
            raise SyntaxProblem(token.line, "invalid escape sequence in string") from error
        return value.encode("utf-16-le", "surrogatepass").decode("utf-16-le", "replace")

    def _enter(self, punctuation: str, depth: int) -> None:
        if depth >= MAX_DEPTH:
            raise build_nesting_error(self._token.line)
        self._expect(punctuation)

    def _skip_separator(self, closing: str) -> None:
        """Both clients accept a comma after the last member, which is left when a user deletes a host by hand."""
        if not self._is_at(closing):
            self._expect(",")

    def _expect(self, punctuation: str) -> None:
        if not self._is_at(punctuation):
            raise self._build_token_error(f"“{punctuation}”")
        self._advance()

    def _is_at(self, punctuation: str) -> bool:
        return self._token.kind == "mark" and self._token.source == punctuation

    def _advance(self) -> None:
        self._token = self._read_token()

    def _read_token(self) -> _Token:
        self._token_count += 1
        if self._token_count > MAX_TOKENS:
            raise SyntaxProblem(self._line, f"the file is too large to parse (more than {MAX_TOKENS} JSON tokens)")
        match = _TOKEN.match(self._text, self._position)
        if match is None:
            raise self._build_character_error()
        kind = match.lastgroup or ""
        start = match.start(kind)
        self._line += self._text.count("\n", self._position, start)
        self._position = match.end()
        return _Token(kind, match[kind], self._line)

    def _build_character_error(self) -> SyntaxProblem:
        rest = re.compile(r"[ \t\r\n]*").match(self._text, self._position)
        position = rest.end() if rest else self._position
        line = self._line + self._text.count("\n", self._position, position)
        if self._text[position] == '"':
            return SyntaxProblem(line, "unterminated string", hint="add the closing quote")
        return SyntaxProblem(line, f"unexpected character U+{ord(self._text[position]):04X}", hint=_SYNTAX_HINT)

    def _build_token_error(self, expected: str) -> SyntaxProblem:
        token = self._token
        actual = f"“{token.source}”" if token.kind == "mark" else _TOKEN_DESCRIPTIONS[token.kind]
        return SyntaxProblem(token.line, f"expected {expected}, found {actual}", hint=_SYNTAX_HINT)


def _convert_to_blocks(body: HclBody) -> HclBody:
    """Recursively turn objects of objects into labels, and lists of objects into repeated blocks."""
    items = (block for item in body.items for block in _expand_item(item))
    return HclBody(tuple(HclItem(i.keys, _convert_value(i.value), i.line, assigned=False) for i in items), body.line)


def _convert_value(value: Value) -> Value:
    match value:
        case HclBody():
            return _convert_to_blocks(value)
        case HclList():
            return HclList(tuple(_convert_value(element) for element in value.elements), value.line)
        case Literal():
            return value
        case _:
            assert_never(value)


def _expand_item(item: HclItem) -> Iterator[HclItem]:
    """Yield the blocks that the item represents. Recursion is bounded by MAX_DEPTH."""
    match item.value:
        case HclBody(items=inner) if inner and all(isinstance(child.value, HclBody) for child in inner):
            for child in inner:
                yield from _expand_item(HclItem(item.keys + child.keys, child.value, child.line, assigned=False))
        case HclList(elements=elements) if elements and all(isinstance(child, HclBody) for child in elements):
            for element in elements:
                yield from _expand_item(HclItem(item.keys, element, item.line, assigned=False))
        case _:
            yield item
