"""Parses a lock file into blocks and attributes, resuming at the next block after a syntax error."""

import re
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.hcl.native_lexer import TokenKind
from lockwarden.core.terraform.lockfile.expressions import read_expression, string_value
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary
from lockwarden.core.terraform.lockfile.syntax import AttributeNode, BlockNode, BodyNode, Label
from lockwarden.core.terraform.lockfile.tokens import (
    MAX_DEPTH,
    Cursor,
    LockFileSyntaxProblem,
    LockScanner,
    build_nesting_error,
)
from lockwarden.core.values.text.encoding import find_text_start

MAX_PROBLEMS: Final = 100
"""Parsing stops after this many errors."""

_BLOCK_START: Final = re.compile(r"^(?:provider|module)\b", re.MULTILINE)


class SyntaxTree(Struct, frozen=True):
    """The parsed part of a file and its syntax errors."""

    body: BodyNode
    problems: tuple[LockFileSyntaxProblem, ...]
    comments: tuple[tuple[int, int], ...]
    """The start and end offsets of each comment in order, excluding line endings."""
    words: int
    """The token count."""


def read_tree(text: str) -> SyntaxTree:
    """Parse text in linear time and memory, ignoring a leading byte order mark."""
    parser = _Parser(text)
    position: int | None = find_text_start(text)
    while position is not None:
        position = parser.read_from(position)
        if position is not None and len(parser.problems) >= MAX_PROBLEMS:
            message = f"stopped after {MAX_PROBLEMS} syntax errors. The rest of the file was not read"
            parser.problems.append(LockFileSyntaxProblem(position, LockFileSummary.TOO_MANY_ERRORS, message))
            break
    comments = tuple(sorted(parser.scanner.comments.items()))
    return SyntaxTree(BodyNode(tuple(parser.items)), tuple(parser.problems), comments, parser.scanner.words)


def is_readable(text: str) -> bool:
    """Check that the text has no syntax errors, stopping at the first one."""
    parser = _Parser(text)
    parser.read_from(find_text_start(text))
    return not parser.problems


class _Parser:
    def __init__(self, text: str) -> None:
        self.scanner = LockScanner(text)
        self.items: list[AttributeNode | BlockNode] = []
        self.problems: list[LockFileSyntaxProblem] = []

    def read_from(self, position: int) -> int | None:
        """Parse up to the next error. Returns the offset at which to resume, or None when finished."""
        try:
            cursor = Cursor(self.scanner, position)
            while (item := self._read_next_item(cursor, depth=0)) is not None:
                self.items.append(item)
        except LockFileSyntaxProblem as problem:
            # Drop the traceback, which would keep the whole tree alive until the next garbage collection.
            self.problems.append(problem.with_traceback(None))
            if problem.final:
                return None
            match = _BLOCK_START.search(self.scanner.text, problem.offset + 1)
            return match.start() if match else None
        self._check_duplicates(self.items)
        return None

    def _read_next_item(self, cursor: Cursor, *, depth: int) -> AttributeNode | BlockNode | None:
        """Parse the next attribute or block. Returns None at the end of the enclosing body."""
        cursor.skip_newlines()
        token = cursor.token
        if token.kind is TokenKind.END or (depth and cursor.at("}")):
            return None
        if token.kind is not TokenKind.NAME:
            raise _build_expected_item_error(cursor)
        item = self._read_item(cursor, depth)
        if cursor.token.kind not in (TokenKind.NEWLINE, TokenKind.END):
            is_attribute = isinstance(item, AttributeNode)
            raise LockFileSyntaxProblem(
                cursor.token.start,
                LockFileSummary.MISSING_NEWLINE_AFTER_ARGUMENT
                if is_attribute
                else LockFileSummary.MISSING_NEWLINE_AFTER_BLOCK_DEFINITION,
                f"expected a newline after the {'argument' if is_attribute else 'block definition'}",
                hint="put each argument and block on its own line",
            )
        return item

    def _read_item(self, cursor: Cursor, depth: int) -> AttributeNode | BlockNode:
        token, name = cursor.token, cursor.source
        cursor.advance()
        if cursor.at("="):
            cursor.advance()
            return AttributeNode(name, token.start, read_expression(cursor))
        if cursor.at("{") or cursor.token.kind in (TokenKind.NAME, TokenKind.STRING, TokenKind.TEMPLATE):
            return self._read_block(cursor, name, token.start, depth)
        raise LockFileSyntaxProblem(
            token.start,
            LockFileSummary.ARGUMENT_OR_BLOCK_DEFINITION_REQUIRED,
            f"expected `=` or a block after “{name}”",
        )

    def _read_block(self, cursor: Cursor, name: str, start: int, depth: int) -> BlockNode:
        labels = _read_labels(cursor)
        opening = cursor.token.start
        if depth >= MAX_DEPTH:
            raise build_nesting_error(opening)
        items: list[AttributeNode | BlockNode] = []
        try:
            cursor.advance()
            if cursor.token.kind is TokenKind.NEWLINE:
                self._read_lines(cursor, items, opening, depth)
            elif not cursor.at("}"):
                items.append(_read_only_argument(cursor))
            closing = cursor.token.start
            cursor.advance()
        except LockFileSyntaxProblem as problem:
            if depth == 0:
                partial = BodyNode(tuple(item for item in items if isinstance(item, AttributeNode)))
                self.items.append(BlockNode(name, start, labels, opening, problem.offset, partial, complete=False))
            raise
        return BlockNode(name, start, labels, opening, closing, BodyNode(tuple(items)))

    def _read_lines(self, cursor: Cursor, items: list[AttributeNode | BlockNode], opening: int, depth: int) -> None:
        while (item := self._read_next_item(cursor, depth=depth + 1)) is not None:
            items.append(item)
        if cursor.token.kind is TokenKind.END:
            raise LockFileSyntaxProblem(
                opening,
                LockFileSummary.UNCLOSED_CONFIGURATION_BLOCK,
                "unclosed block",
                hint="close the block with `}` on its own line",
            )
        self._check_duplicates(items)

    def _check_duplicates(self, items: list[AttributeNode | BlockNode]) -> None:
        seen: set[str] = set()
        for item in items:
            if not isinstance(item, AttributeNode):
                continue
            if item.name in seen and len(self.problems) < MAX_PROBLEMS:
                self.problems.append(
                    LockFileSyntaxProblem(
                        item.start,
                        LockFileSummary.ATTRIBUTE_REDEFINED,
                        f"the argument “{item.name}” is already set",
                        hint="remove the duplicate argument",
                    )
                )
            seen.add(item.name)


def _build_expected_item_error(cursor: Cursor) -> LockFileSyntaxProblem:
    if cursor.token.kind in (TokenKind.STRING, TokenKind.TEMPLATE):
        return LockFileSyntaxProblem(
            cursor.token.start, LockFileSummary.INVALID_ARGUMENT_NAME, "argument names must not be quoted"
        )
    return LockFileSyntaxProblem(
        cursor.token.start, LockFileSummary.ARGUMENT_OR_BLOCK_DEFINITION_REQUIRED, "expected an argument or a block"
    )


def _read_labels(cursor: Cursor) -> tuple[Label, ...]:
    labels: list[Label] = []
    while not cursor.at("{"):
        token = cursor.token
        match token.kind:
            case TokenKind.NAME:
                value = cursor.source
            case TokenKind.STRING:
                value = string_value(cursor.text, token.start, token.end)
            case TokenKind.TEMPLATE:
                raise LockFileSyntaxProblem(
                    token.start, LockFileSummary.INVALID_STRING_LITERAL, "a block label cannot contain `${…}` or `%{…}`"
                )
            case _:
                raise LockFileSyntaxProblem(
                    token.start,
                    LockFileSummary.INVALID_BLOCK_DEFINITION,
                    "expected a label or `{` on the same line as the block type",
                )
        labels.append(Label(token.start, token.end, value))
        cursor.advance()
    return tuple(labels)


def _read_only_argument(cursor: Cursor) -> AttributeNode:
    """Parse the single argument of a one-line block."""
    token, name = cursor.token, cursor.source
    if token.kind is TokenKind.NAME:
        cursor.advance()
        if cursor.at("="):
            cursor.advance()
            value = read_expression(cursor)
            if cursor.at("}"):
                return AttributeNode(name, token.start, value)
    raise LockFileSyntaxProblem(
        cursor.token.start,
        LockFileSummary.INVALID_SINGLE_ARGUMENT_BLOCK_DEFINITION,
        "a single-line block can contain only one argument",
        hint="put each argument on its own line",
    )
