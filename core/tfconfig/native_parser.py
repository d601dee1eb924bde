"""Parse the blocks and constant values of a native HCL configuration.

Other expressions are skipped by matching brackets and are not validated. A client may therefore reject a file that
parses here, but it never finds different blocks or attributes.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.tfconfig.lexer import ConfigScanner, ConfigToken, ConfigTokenKind
from lockwarden.core.tfconfig.syntax import COMPUTED, Attribute, Block, Body, Reference, Table, Text, Value

_CLOSING: Final = {"{": "}", "[": "]", "(": ")"}
_CLOSES: Final = frozenset(_CLOSING.values())


def read_native(text: str) -> Body:
    """Return the file's top-level body. Raises UnreadableProblem."""
    return _Reader(ConfigScanner(text)).whole()


class _Reader:
    """A recursive descent parser with one token of lookahead."""

    def __init__(self, scanner: ConfigScanner) -> None:
        self._scanner = scanner
        self._word = scanner.next()

    def whole(self) -> Body:
        body = self._body(0)
        if self._word.kind is not ConfigTokenKind.END:
            raise self._scanner.problem("unexpected closing brace")
        return body

    def _body(self, depth: int) -> Body:
        """Parse up to a closing brace or the end of the file."""
        attributes: list[Attribute] = []
        blocks: list[Block] = []
        while True:
            while self._word.kind is ConfigTokenKind.NEWLINE:
                self._advance()
            if self._at_line_end():
                return Body(tuple(attributes), tuple(blocks))
            if self._word.kind is not ConfigTokenKind.NAME:
                raise self._scanner.problem("expected an argument or block name")
            name, line = self._word.value, self._scanner.line
            self._advance()
            if self._at("="):
                value = constant([*self._expression(depth)])
                span = self._scanner.last_text if isinstance(value, Text) else None
                attributes.append(Attribute(name, value, line, span))
            else:
                blocks.append(self._block(name, depth, line))
            if not self._at_line_end():
                raise self._scanner.problem("expected a newline")

    def _block(self, name: str, depth: int, line: int) -> Block:
        labels: list[str] = []
        while self._word.kind in {ConfigTokenKind.NAME, ConfigTokenKind.TEXT}:
            labels.append(self._word.value)
            self._advance()
        if not self._at("{"):
            raise self._scanner.problem("expected “=” or “{”")
        self._advance()
        body = self._body(self._scanner.enter(depth))
        if not self._at("}"):
            raise self._scanner.problem("unclosed block")
        self._advance()
        return Block(name, tuple(labels), body, line)

    def _expression(self, depth: int) -> Iterator[ConfigToken]:
        """Yield the tokens after `=`, up to the first newline outside brackets."""
        closers: list[str] = []
        while True:
            self._advance()
            token = self._word
            if not closers and (
                token.kind in {ConfigTokenKind.NEWLINE, ConfigTokenKind.END} or token == (ConfigTokenKind.MARK, "}")
            ):
                return
            if token.kind is ConfigTokenKind.END:
                raise self._scanner.problem("unclosed bracket")
            if token.kind is ConfigTokenKind.MARK and token.value in _CLOSING:
                closers.append(_CLOSING[token.value])
                self._scanner.enter(depth + len(closers))
            elif (
                token.kind is ConfigTokenKind.MARK
                and token.value in _CLOSES
                and (not closers or closers.pop() != token.value)
            ):
                raise self._scanner.problem("mismatched brackets")
            yield token

    def _advance(self) -> None:
        self._word = self._scanner.next()

    def _at_line_end(self) -> bool:
        return self._word.kind in {ConfigTokenKind.NEWLINE, ConfigTokenKind.END} or self._at("}")

    def _at(self, mark: str) -> bool:
        return self._word == (ConfigTokenKind.MARK, mark)


def constant(words: Sequence[ConfigToken]) -> Value:
    """Evaluate an expression with balanced brackets. Return `COMPUTED` if it is not constant."""
    if len(words) == 1 and words[0].kind is ConfigTokenKind.TEXT:
        return Text(words[0].value)
    if (
        words
        and words[0].kind is ConfigTokenKind.NAME
        and words[1:2] not in ([(ConfigTokenKind.MARK, "(")], [(ConfigTokenKind.OPERATOR, "::")])
    ):
        return Reference(tuple(_leading_names(words)))
    if words and words[0] == (ConfigTokenKind.MARK, "{"):
        return _table(words)
    return COMPUTED


def _leading_names(words: Sequence[ConfigToken]) -> Iterator[str]:
    yield words[0].value
    for dot, name in zip(words[1::2], words[2::2], strict=False):
        if dot != (ConfigTokenKind.OPERATOR, ".") or name.kind is not ConfigTokenKind.NAME:
            return
        yield name.value


def _table(words: Sequence[ConfigToken]) -> Value:
    """Parse an object constructor. Any other expression that starts with a brace is `COMPUTED`."""
    entries: list[tuple[str | None, Value]] = []
    entry: list[ConfigToken] = []
    depth = 0
    for index, token in enumerate(words):
        opens = token.kind is ConfigTokenKind.MARK and token.value in _CLOSING
        closes = token.kind is ConfigTokenKind.MARK and token.value in _CLOSES
        depth += opens - closes
        if (
            depth == 1 and (token.kind is ConfigTokenKind.NEWLINE or token == (ConfigTokenKind.MARK, ","))
        ) or depth == 0:
            if entry:
                entries.append(_entry(entry))
            entry = []
            if depth == 0 and index != len(words) - 1:
                return COMPUTED
        elif index:
            entry.append(token)
    return Table(tuple(entries))


def _entry(words: Sequence[ConfigToken]) -> tuple[str | None, Value]:
    has_constant_key = words[0].kind in {ConfigTokenKind.NAME, ConfigTokenKind.TEXT}
    if (
        has_constant_key
        and len(words) > 2
        and words[1] in {(ConfigTokenKind.MARK, "="), (ConfigTokenKind.OPERATOR, ":")}
    ):
        return words[0].value, constant(words[2:])
    return None, COMPUTED
