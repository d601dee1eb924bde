"""Parse the blocks and constant values of a native HCL configuration.

Other expressions are skipped by matching brackets and are not validated. A client may therefore reject a file that
parses here, but it never finds different blocks or attributes.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.terraform.configuration.parsing.lexer import ConfigScanner, ConfigToken, ConfigTokenKind
from lockwarden.core.terraform.configuration.parsing.syntax import (
    COMPUTED,
    Attribute,
    Block,
    Body,
    Reference,
    Table,
    Text,
    Value,
)
from lockwarden.core.terraform.hcl.identifiers import NAME_CHARACTER
from lockwarden.core.values.text.late_patterns import LazyPattern

_CLOSING: Final = {"{": "}", "[": "]", "(": ")"}
_LINE_ENDS: Final = frozenset({ConfigTokenKind.NEWLINE, ConfigTokenKind.END})
_CLOSING_BRACE: Final = ConfigToken(ConfigTokenKind.MARK, "}")
_CLOSES: Final = frozenset(_CLOSING.values())
_SKIMMED_HEADER: Final = re.compile(
    r"(?>[ \t\r\n]++|(?:#|//)[^\n]*+)*+"
    r"(resource|data|ephemeral|action|import|removed|module|provider|variable|output|locals|moved)"
    rf'(?: "({NAME_CHARACTER}++)")?(?: "({NAME_CHARACTER}++)")? \{{'
)
_NAMES: Final = r"[A-Za-z_][\w-]*+(?:\.[A-Za-z_][\w-]*+)*+"
_KEY: Final = r"""\[(?:\d++|"[^"\\$%\r\n]*+")\]"""
_ADDRESS_ARGUMENT: Final = LazyPattern(
    rf"[ \t]*+(?P<name>\w++) *+=(?P<expression> *+(?P<names>{_NAMES})(?:{_KEY}(?:\.{_NAMES})?+)*+ *+)\r?\n", re.ASCII
)
"""A line such as `to = module.net["a"].aws_vpc.main`. A generated file can have hundreds of thousands."""
_IRRELEVANT_BLOCKS: Final = frozenset({"variable", "output", "locals", "moved"})


def parse_native_body(text: str, *, outline: bool = False) -> Body:
    """Return the file's top-level body. Raises UnreadableProblem.

    An `outline` is much faster to parse, but may omit anything that does not affect provider requirements.
    """
    return _Parser(ConfigScanner(text), outline=outline).parse()


class _Parser:
    """A recursive descent parser with one token of lookahead."""

    def __init__(self, scanner: ConfigScanner, *, outline: bool) -> None:
        self._outline = outline
        self._scanner = scanner
        self._token = ConfigToken(ConfigTokenKind.NEWLINE, "")

    def parse(self) -> Body:
        body = self._parse_body(0)
        if self._token.kind is not ConfigTokenKind.END:
            raise self._scanner.build_error("unexpected closing brace")
        return body

    def _parse_body(self, depth: int) -> Body:
        """Parse up to a closing brace or the end of the file."""
        attributes: list[Attribute] = []
        blocks: list[Block] = []
        while True:
            if self._outline and not depth and self._token.kind is ConfigTokenKind.NEWLINE:
                blocks += self._skim_blocks()
            while self._token.kind is ConfigTokenKind.NEWLINE:
                self._advance()
            if self._is_at_line_end():
                return Body(tuple(attributes), tuple(blocks))
            if self._token.kind is not ConfigTokenKind.NAME:
                raise self._scanner.build_error("expected an argument or block name")
            name, line = self._token.value, self._scanner.line
            self._advance()
            if self._is_at("="):
                attributes.append(self._parse_attribute(name, depth, line))
            else:
                blocks.append(self._parse_block(name, depth, line))
            if not self._is_at_line_end():
                raise self._scanner.build_error("expected a newline")

    def _skim_blocks(self) -> Iterator[Block]:
        """Yield the outlines of conventionally formatted blocks, up to the first block that needs the full parser."""
        scanner, newline = self._scanner, self._token
        while header := scanner.match_ahead(_SKIMMED_HEADER):
            scanner.seek(header.end())
            offsets = scanner.skim_body()
            if offsets is None:
                scanner.seek(header.start())
                break
            if header[1] in _IRRELEVANT_BLOCKS:
                continue
            end = scanner.position
            scanner.seek(header.end())
            line = scanner.line
            attributes = tuple(map(self._parse_argument_at, offsets))
            scanner.seek(end)
            yield Block(header[1], tuple(filter(None, header.group(2, 3))), Body(attributes), line)
        self._token = newline

    def _parse_argument_at(self, offset: int) -> Attribute:
        scanner = self._scanner
        scanner.seek(offset)
        if address := _ADDRESS_ARGUMENT.match(scanner.text, offset):
            value = Reference(tuple(address["names"].split(".")))
            return Attribute(address["name"], value, scanner.line, None, address["expression"])
        name = scanner.next().value
        self._advance()
        return self._parse_attribute(name, 1, scanner.line)

    def _parse_attribute(self, name: str, depth: int, line: int) -> Attribute:
        start = self._scanner.position
        value = evaluate_constant([*self._scan_expression(depth)])
        span = self._scanner.last_string_span if isinstance(value, Text) else None
        return Attribute(name, value, line, span, self._scanner.get_source(start, self._token))

    def _parse_block(self, name: str, depth: int, line: int) -> Block:
        labels: list[str] = []
        while self._token.kind in {ConfigTokenKind.NAME, ConfigTokenKind.TEXT}:
            labels.append(self._token.value)
            self._advance()
        if not self._is_at("{"):
            raise self._scanner.build_error("expected “=” or “{”")
        self._advance()
        body = self._parse_body(self._scanner.enter(depth))
        if not self._is_at("}"):
            raise self._scanner.build_error("unclosed block")
        self._advance()
        return Block(name, tuple(labels), body, line)

    def _scan_expression(self, depth: int) -> Iterator[ConfigToken]:
        """Yield the tokens after `=`, up to the first newline outside brackets."""
        closers: list[str] = []
        while True:
            self._advance()
            token = self._token
            if not closers and self._is_at_line_end():
                return
            if token.kind is ConfigTokenKind.END:
                raise self._scanner.build_error("unclosed bracket")
            if token.kind is ConfigTokenKind.MARK and token.value in _CLOSING:
                closers.append(_CLOSING[token.value])
                self._scanner.enter(depth + len(closers))
            elif (
                token.kind is ConfigTokenKind.MARK
                and token.value in _CLOSES
                and (not closers or closers.pop() != token.value)
            ):
                raise self._scanner.build_error("mismatched brackets")
            yield token

    def _advance(self) -> None:
        self._token = self._scanner.next()

    def _is_at_line_end(self) -> bool:
        return self._token.kind in _LINE_ENDS or self._token == _CLOSING_BRACE

    def _is_at(self, mark: str) -> bool:
        return self._token == (ConfigTokenKind.MARK, mark)


def evaluate_constant(tokens: Sequence[ConfigToken]) -> Value:
    """Evaluate an expression with balanced brackets. Return `COMPUTED` if it is not constant."""
    if len(tokens) == 1 and tokens[0].kind is ConfigTokenKind.TEXT:
        return Text(tokens[0].value)
    if (
        tokens
        and tokens[0].kind is ConfigTokenKind.NAME
        and tokens[1:2] not in ([(ConfigTokenKind.MARK, "(")], [(ConfigTokenKind.OPERATOR, "::")])
    ):
        return Reference(tuple(_iter_traversal(tokens)))
    if tokens and tokens[0] == (ConfigTokenKind.MARK, "{"):
        return _parse_object(tokens)
    return COMPUTED


def _iter_traversal(tokens: Sequence[ConfigToken]) -> Iterator[str]:
    yield tokens[0].value
    for dot, name in zip(tokens[1::2], tokens[2::2], strict=False):
        if dot != (ConfigTokenKind.OPERATOR, ".") or name.kind is not ConfigTokenKind.NAME:
            return
        yield name.value


def _parse_object(tokens: Sequence[ConfigToken]) -> Value:
    """Parse an object constructor. Any other expression that starts with a brace is `COMPUTED`."""
    entries: list[tuple[str | None, Value]] = []
    entry: list[ConfigToken] = []
    depth = 0
    for index, token in enumerate(tokens):
        opens = token.kind is ConfigTokenKind.MARK and token.value in _CLOSING
        closes = token.kind is ConfigTokenKind.MARK and token.value in _CLOSES
        depth += opens - closes
        if (
            depth == 1 and (token.kind is ConfigTokenKind.NEWLINE or token == (ConfigTokenKind.MARK, ","))
        ) or depth == 0:
            if entry:
                entries.append(_parse_entry(entry))
            entry = []
            if depth == 0 and index != len(tokens) - 1:
                return COMPUTED
        elif index:
            entry.append(token)
    return Table(tuple(entries))


def _parse_entry(tokens: Sequence[ConfigToken]) -> tuple[str | None, Value]:
    has_constant_key = tokens[0].kind in {ConfigTokenKind.NAME, ConfigTokenKind.TEXT}
    if (
        has_constant_key
        and len(tokens) > 2
        and tokens[1] in {(ConfigTokenKind.MARK, "="), (ConfigTokenKind.OPERATOR, ":")}
    ):
        return tokens[0].value, evaluate_constant(tokens[2:])
    return None, COMPUTED
