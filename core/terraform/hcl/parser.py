"""Recursive-descent parser for HCL 1."""

from typing import Final, assert_never

from lockwarden.core.terraform.hcl.lexer import HclScanner, HclToken, HclTokenKind
from lockwarden.core.terraform.hcl.syntax import HclBody, HclItem, HclList, Literal, LiteralKind, SyntaxProblem, Value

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
    return _Parser(HclScanner(text.replace("\r\n", "\n"))).parse_items(depth=0)


def build_nesting_error(line: int) -> SyntaxProblem:
    return SyntaxProblem(line, f"braces and brackets are nested more than {MAX_DEPTH} levels deep")


class _Parser:
    def __init__(self, scanner: HclScanner) -> None:
        self._scanner = scanner
        self._token = scanner.next()

    def parse_items(self, *, depth: int) -> tuple[HclItem, ...]:
        """Parse items up to a closing brace, or to the end of the file at depth 0."""
        items: list[HclItem] = []
        lines: dict[tuple[HclTokenKind, str], int] = {}
        while not (self._at_end or (depth and self._is_at("}"))):
            name = (self._token.kind, self._token.value)
            item = self._parse_item(depth)
            if item.assigned and name in lines:
                message = f"this argument is already set on line {lines[name]}"
                raise SyntaxProblem(item.line, message, hint="remove the duplicate argument")
            if item.assigned:
                lines[name] = item.line
            items.append(item)
            if self._is_at(","):
                self._advance()
        return tuple(items)

    def _parse_item(self, depth: int) -> HclItem:
        line = self._token.line
        keys = self._parse_keys()
        assigned = self._is_at("=")
        if not assigned:
            return HclItem(keys, self._parse_body(depth), line, assigned=False)
        if len(keys) > 1:
            raise SyntaxProblem(self._token.line, "unexpected `=` after a block label")
        self._advance()
        return HclItem(keys, self._parse_value(depth), line, assigned=True)

    def _parse_keys(self) -> tuple[str, ...]:
        keys: list[str] = []
        while self._token.kind is HclTokenKind.TEXT or (
            self._token.kind is HclTokenKind.NAME and self._token.value not in _BOOLS
        ):
            keys.append(self._token.value)
            self._advance()
        if not keys:
            raise self._build_unexpected_error("an argument or block name")
        if not (self._is_at("=") or self._is_at("{")):
            raise self._build_unexpected_error("“=” or “{”")
        return tuple(keys)

    def _parse_value(self, depth: int) -> Value:
        token = self._token
        if token.kind in _LITERALS:
            self._advance()
            return Literal(_LITERALS[token.kind], token.value, token.line)
        if token.kind is HclTokenKind.NAME and token.value in _BOOLS:
            self._advance()
            return Literal(LiteralKind.BOOL, token.value, token.line)
        if self._is_at("{"):
            return self._parse_body(depth)
        if self._is_at("["):
            return self._parse_list(depth)
        raise self._build_unexpected_error("a value", hint="put strings in double quotes")

    def _parse_body(self, depth: int) -> HclBody:
        line = self._token.line
        self._enter(depth)
        items = self.parse_items(depth=depth + 1)
        if not self._is_at("}"):
            raise SyntaxProblem(line, "unclosed block", hint="close the block with `}`")
        self._advance()
        return HclBody(items, line)

    def _parse_list(self, depth: int) -> HclList:
        line = self._token.line
        self._enter(depth)
        elements: list[Value] = []
        while not self._is_at("]"):
            if self._is_at(","):
                self._advance()
                continue
            if self._at_end:
                raise SyntaxProblem(line, "unclosed list", hint="close the list with `]`")
            elements.append(self._parse_value(depth + 1))
            if not (self._is_at(",") or self._is_at("]")):
                raise self._build_unexpected_error("a comma or the end of the list")
        self._advance()
        return HclList(tuple(elements), line)

    def _enter(self, depth: int) -> None:
        if depth >= MAX_DEPTH:
            raise build_nesting_error(self._token.line)
        self._advance()

    @property
    def _at_end(self) -> bool:
        return self._token.kind is HclTokenKind.END

    def _advance(self) -> None:
        self._token = self._scanner.next()

    def _is_at(self, mark: str) -> bool:
        return self._token.kind is HclTokenKind.MARK and self._token.value == mark

    def _build_unexpected_error(self, expected: str, *, hint: str = "") -> SyntaxProblem:
        return SyntaxProblem(self._token.line, f"expected {expected}, found {_describe_token(self._token)}", hint=hint)


def _describe_token(token: HclToken) -> str:
    """Describe a token without quoting its value, because even a bare word may be a secret."""
    match token.kind:
        case HclTokenKind.TEXT | HclTokenKind.HEREDOC:
            return "a string"
        case HclTokenKind.NAME:
            return "an unquoted word"
        case HclTokenKind.NUMBER | HclTokenKind.FLOAT:
            return "a number"
        case HclTokenKind.MARK:
            return f"“{token.value}”"
        case HclTokenKind.END:
            return "the end of the file"
        case _:
            assert_never(token.kind)
