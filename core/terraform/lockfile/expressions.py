"""Parses constants and lists in a lock file. Other expressions are delimited but not evaluated."""

import re
from typing import Final

from lockwarden.core.terraform.hcl.native_lexer import Token, TokenKind
from lockwarden.core.terraform.lockfile.literals import InvalidEscapeError, normalise_unicode, unescape_literal
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary
from lockwarden.core.terraform.lockfile.syntax import (
    ComputedNode,
    Expression,
    Group,
    ListElement,
    ListNode,
    Null,
    Scalar,
    TextNode,
)
from lockwarden.core.terraform.lockfile.tokens import MAX_DEPTH, Cursor, LockFileSyntaxProblem, build_nesting_error

_PLAIN_LINE: Final = re.compile(r'[ \t]*"([ !#-$&-\[\]-z|}~]{1,4096})"(,)[ \t]*\r?\n')
"""A list element on its own line, without escapes, templates or non-ASCII characters."""
_TOKENS_PER_LINE: Final = 3
_OPENERS: Final = frozenset("([{")
_CLOSERS: Final = frozenset(")]}")


def read_expression(cursor: Cursor, *, nested: bool = False, depth: int = 0) -> Expression:
    """Parse an expression. `nested` means inside brackets, where newlines are ignored."""
    first = cursor.token
    value = _read_operand(cursor, depth)
    if nested:
        cursor.skip_newlines()
    if cursor.token.kind is TokenKind.OPERATOR or cursor.at("[") or cursor.at("("):
        return _read_rest(cursor, value, first, nested=nested)
    return value


def _read_operand(cursor: Cursor, depth: int) -> Expression:
    token = cursor.token
    if depth > MAX_DEPTH:
        raise build_nesting_error(token.start)
    match token.kind:
        case TokenKind.STRING:
            cursor.advance()
            return _read_string(cursor, token)
        case TokenKind.TEMPLATE:
            cursor.advance()
            return _read_template(cursor, token, depth)
        case TokenKind.NUMBER:
            source = cursor.source
            cursor.advance()
            return Scalar(token.start, token.end, _format_number(source))
        case TokenKind.NAME:
            return _read_name(cursor)
        case TokenKind.OPERATOR if cursor.source in ("-", "!"):
            return ComputedNode(token.start, token.end, *_UNSUPPORTED_EXPRESSION, token.start)
    if cursor.at("["):
        return _read_list(cursor, depth)
    if cursor.at("("):
        return _read_group(cursor, depth)
    if cursor.at("{"):
        return ComputedNode(token.start, _skip_brackets(cursor), *_UNSUPPORTED_EXPRESSION, token.start)
    raise LockFileSyntaxProblem(
        token.start,
        LockFileSummary.INVALID_EXPRESSION,
        "expected a value",
        hint="use a quoted string or a list of strings",
    )


_UNSUPPORTED_EXPRESSION: Final = (
    LockFileSummary.UNSUPPORTED_EXPRESSION,
    "Lockwarden supports only literal values in a lock file",
)
_NO_VARIABLES: Final = (LockFileSummary.VARIABLES_NOT_ALLOWED, "a variable cannot be used in a lock file")
_NO_FUNCTIONS: Final = (LockFileSummary.FUNCTION_CALLS_NOT_ALLOWED, "a function cannot be called in a lock file")
_NO_FOR: Final = (LockFileSummary.INVALID_EXPRESSION, "a `for` expression cannot be used in a lock file")


def _format_number(source: str) -> str:
    """Convert a number to a string as HCL does. Exponents are not expanded, since no number is a valid version."""
    if "e" in source.lower():
        return source
    whole, _, fraction = source.partition(".")
    fraction = fraction.rstrip("0")
    return (whole.lstrip("0") or "0") + (f".{fraction}" if fraction else "")


def _read_string(cursor: Cursor, token: Token) -> TextNode:
    return TextNode(token.start, token.end, normalise_unicode(string_value(cursor.text, token.start, token.end)))


def string_value(text: str, start: int, end: int) -> str:
    """Decode a quoted string without Unicode normalisation. Raises LockFileSyntaxProblem for an invalid escape."""
    try:
        return unescape_literal(text[start + 1 : end - 1])
    except InvalidEscapeError as error:
        raise LockFileSyntaxProblem(
            start + 1 + error.position, LockFileSummary.INVALID_ESCAPE_SEQUENCE, str(error)
        ) from error


def _read_name(cursor: Cursor) -> Expression:
    token, source = cursor.token, cursor.source
    cursor.advance()
    match source:
        case "null":
            return Null(token.start, token.end)
        case "true" | "false":
            return Scalar(token.start, token.end, source)
    problem = _NO_FUNCTIONS if cursor.at("(") else _NO_VARIABLES
    return ComputedNode(token.start, token.end, *problem, token.start)


def _read_group(cursor: Cursor, depth: int) -> Group:
    start = cursor.token.start
    cursor.advance()
    cursor.skip_newlines()
    inner = read_expression(cursor, nested=True, depth=depth + 1)
    if not cursor.at(")"):
        raise LockFileSyntaxProblem(
            cursor.token.start, LockFileSummary.UNBALANCED_PARENTHESES, "expected a closing parenthesis"
        )
    end = cursor.token.end
    cursor.advance()
    return Group(start, end, inner)


def _read_list(cursor: Cursor, depth: int) -> ListNode | ComputedNode:
    start = cursor.token.start
    items: list[ListElement] = []
    cursor.advance()
    cursor.skip_newlines()
    if cursor.token.kind is TokenKind.NAME and cursor.source == "for":
        cursor.jump(start)
        return ComputedNode(start, _skip_brackets(cursor), *_NO_FOR, start)
    while True:
        _read_plain_lines(cursor, items)
        cursor.skip_newlines()
        if cursor.at("]"):
            break
        value = read_expression(cursor, nested=True, depth=depth + 1)
        comma = cursor.token.start if cursor.at(",") else None
        items.append(ListElement(value, comma))
        if comma is not None:
            cursor.advance()
        elif not cursor.at("]"):
            raise LockFileSyntaxProblem(
                cursor.token.start,
                LockFileSummary.MISSING_ITEM_SEPARATOR,
                "expected a comma or the end of the list",
                hint="separate hashes with commas",
            )
    end = cursor.token.end
    cursor.advance()
    return ListNode(start, end, tuple(items))


def _read_plain_lines(cursor: Cursor, items: list[ListElement]) -> None:
    """Consume consecutive one-per-line elements. This is only a fast path and does not change the result."""
    text, position, initial_count = cursor.text, cursor.token.start, len(items)
    while match := _PLAIN_LINE.match(text, position):
        start, end = match.span(1)
        items.append(ListElement(TextNode(start - 1, end + 1, match[1]), match.start(2)))
        position = match.end()
    if position != cursor.token.start:
        cursor.scanner.count(_TOKENS_PER_LINE * (len(items) - initial_count), position)
        cursor.jump(position)


def _skip_brackets(cursor: Cursor) -> int:
    """Skip past the matching closing bracket and return its end offset."""
    depth = 0
    while True:
        if cursor.token.kind is TokenKind.END:
            raise LockFileSyntaxProblem(
                cursor.token.start, LockFileSummary.UNBALANCED_BRACKETS, "unclosed bracket at the end of the file"
            )
        if cursor.token.kind is TokenKind.MARK:
            depth += (cursor.source in _OPENERS) - (cursor.source in _CLOSERS)
            if depth > MAX_DEPTH:
                raise build_nesting_error(cursor.token.start)
        end = cursor.token.end
        cursor.advance()
        if depth == 0:
            return end


def _read_rest(cursor: Cursor, value: Expression, first: Token, *, nested: bool) -> ComputedNode:
    """Skip the remainder of a non-constant expression."""
    end = value.end
    while not _is_expression_end(cursor, nested=nested):
        if cursor.token.kind is TokenKind.MARK and cursor.source in _OPENERS:
            end = _skip_brackets(cursor)
        else:
            end = cursor.token.end
            cursor.advance()
        if nested:
            cursor.skip_newlines()
    if isinstance(value, ComputedNode):
        return ComputedNode(first.start, end, value.summary, value.message, value.at)
    return ComputedNode(first.start, end, *_UNSUPPORTED_EXPRESSION, first.start)


def _is_expression_end(cursor: Cursor, *, nested: bool) -> bool:
    match cursor.token.kind:
        case TokenKind.END:
            return True
        case TokenKind.NEWLINE:
            return not nested
        case TokenKind.MARK:
            return cursor.source in _CLOSERS or cursor.source in (",", "=")
        case _:
            return False


def _read_template(cursor: Cursor, token: Token, depth: int) -> Expression:
    """Parse a string template, evaluating it if every interpolation is constant."""
    text, scanner = cursor.text, cursor.scanner
    parts: list[str] = []
    position = token.start + 1
    while True:
        plain_end = scanner.find_literal_end(position)
        parts.append(string_value(text, position - 1, plain_end + 1))
        if text[plain_end] == '"':
            return TextNode(token.start, token.end, normalise_unicode("".join(parts)))
        end = scanner.find_interpolation_end(plain_end)
        if text[plain_end] == "%" or text[plain_end + 2] == "~":
            return ComputedNode(token.start, token.end, *_UNSUPPORTED_EXPRESSION, plain_end)
        inner = Cursor(scanner, plain_end + 2)
        inner.skip_newlines()
        value = read_expression(inner, nested=True, depth=depth + 1)
        if inner.token.end != end:
            return ComputedNode(token.start, token.end, *_UNSUPPORTED_EXPRESSION, inner.token.start)
        if plain_end == token.start + 1 and end == token.end - 1:
            return _unwrap_interpolation(token, value)
        match value:
            case TextNode() | Scalar():
                parts.append(value.value)
            case _:
                return ComputedNode(token.start, token.end, *_describe_unsupported(value))
        position = end


def _unwrap_interpolation(token: Token, value: Expression) -> Expression:
    """Evaluate a template that is a single interpolation, preserving the value's type."""
    match value:
        case TextNode(value=content):
            return TextNode(token.start, token.end, content)
        case Scalar(value=content):
            return Scalar(token.start, token.end, content)
        case Null():
            return Null(token.start, token.end)
        case _:
            return ComputedNode(token.start, token.end, *_describe_unsupported(value))


def _describe_unsupported(value: Expression) -> tuple[LockFileSummary, str, int]:
    if isinstance(value, ComputedNode):
        return (value.summary, value.message, value.at)
    return (*_UNSUPPORTED_EXPRESSION, value.start)
