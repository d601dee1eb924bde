"""Recursive-descent parser for HCL 1."""

from __future__ import annotations

from typing import Final, assert_never

from lockwarden.core.hcl.lexer import HclScanner, HclToken, HclTokenKind
from lockwarden.core.hcl.syntax import HclBody, HclItem, HclList, Literal, LiteralKind, SyntaxProblem, Value

MAX_DEPTH: Final = 32
"""Maximum nesting of braces and brackets. A real configuration needs four levels."""

_BOOLS: Final = frozenset({"true", "false"})
_LITERALS: Final = {
    HclTokenKind.TEXT: LiteralKind.TEXT,
    HclTokenKind.HEREDOC: LiteralKind.TEXT,
    HclTokenKind.NUMBER: LiteralKind.NUMBER,
    HclTokenKind.FLOAT: LiteralKind.FLOAT,
}


def read_hcl(text: str) -> tuple[HclItem, ...]:
    """Parse the top-level items. Raises SyntaxProblem at the first error."""
    return _Reader(HclScanner(text.replace("\r\n", "\n"))).items(depth=0)


def too_deep(line: int) -> SyntaxProblem:
    return SyntaxProblem(line, f"braces and brackets are nested more than {MAX_DEPTH} levels deep")


class _Reader:
    def __init__(self, scanner: HclScanner) -> None:
        self._scanner = scanner
        self._word = scanner.next()

    def items(self, *, depth: int) -> tuple[HclItem, ...]:
        """Parse items up to a closing brace, or to the end of the file at depth 0."""
        items: list[HclItem] = []
        lines: dict[tuple[HclTokenKind, str], int] = {}
        while not (self._ended or (depth and self._at("}"))):
            name = (self._word.kind, self._word.value)
            item = self._item(depth)
            if item.assigned and name in lines:
                message = f"this argument is already set on line {lines[name]}"
                raise SyntaxProblem(item.line, message, hint="remove one of the definitions")
            if item.assigned:
                lines[name] = item.line
            items.append(item)
            if self._at(","):
                self._advance()
        return tuple(items)

    def _item(self, depth: int) -> HclItem:
        line = self._word.line
        keys = self._keys()
        assigned = self._at("=")
        if not assigned:
            return HclItem(keys, self._body(depth), line, assigned=False)
        if len(keys) > 1:
            raise SyntaxProblem(self._word.line, "unexpected `=` after a block label")
        self._advance()
        return HclItem(keys, self._value(depth), line, assigned=True)

    def _keys(self) -> tuple[str, ...]:
        keys: list[str] = []
        while self._word.kind is HclTokenKind.TEXT or (
            self._word.kind is HclTokenKind.NAME and self._word.value not in _BOOLS
        ):
            keys.append(self._word.value)
            self._advance()
        if not keys:
            raise self._unexpected("an argument or block name")
        if not (self._at("=") or self._at("{")):
            raise self._unexpected("“=” or “{”")
        return tuple(keys)

    def _value(self, depth: int) -> Value:
        token = self._word
        if token.kind in _LITERALS:
            self._advance()
            return Literal(_LITERALS[token.kind], token.value, token.line)
        if token.kind is HclTokenKind.NAME and token.value in _BOOLS:
            self._advance()
            return Literal(LiteralKind.BOOL, token.value, token.line)
        if self._at("{"):
            return self._body(depth)
        if self._at("["):
            return self._list(depth)
        raise self._unexpected("a value", hint="put strings in double quotes")

    def _body(self, depth: int) -> HclBody:
        line = self._word.line
        self._enter(depth)
        items = self.items(depth=depth + 1)
        if not self._at("}"):
            raise SyntaxProblem(line, "unclosed block", hint="close the block with `}`")
        self._advance()
        return HclBody(items, line)

    def _list(self, depth: int) -> HclList:
        line = self._word.line
        self._enter(depth)
        elements: list[Value] = []
        while not self._at("]"):
            if self._at(","):
                self._advance()
                continue
            if self._ended:
                raise SyntaxProblem(line, "unclosed list", hint="close the list with `]`")
            elements.append(self._value(depth + 1))
            if not (self._at(",") or self._at("]")):
                raise self._unexpected("a comma or the end of the list")
        self._advance()
        return HclList(tuple(elements), line)

    def _enter(self, depth: int) -> None:
        if depth >= MAX_DEPTH:
            raise too_deep(self._word.line)
        self._advance()

    @property
    def _ended(self) -> bool:
        return self._word.kind is HclTokenKind.END

    def _advance(self) -> None:
        self._word = self._scanner.next()

    def _at(self, mark: str) -> bool:
        return self._word.kind is HclTokenKind.MARK and self._word.value == mark

    def _unexpected(self, expected: str, *, hint: str = "") -> SyntaxProblem:
        return SyntaxProblem(self._word.line, f"expected {expected}, found {_shown(self._word)}", hint=hint)


def _shown(word: HclToken) -> str:
    """Describe a token without quoting its value, because even a bare word may be a secret."""
    match word.kind:
        case HclTokenKind.TEXT | HclTokenKind.HEREDOC:
            return "a string"
        case HclTokenKind.NAME:
            return "an unquoted word"
        case HclTokenKind.NUMBER | HclTokenKind.FLOAT:
            return "a number"
        case HclTokenKind.MARK:
            return f"“{word.value}”"
        case HclTokenKind.END:
            return "the end of the file"
        case _:
            assert_never(word.kind)
