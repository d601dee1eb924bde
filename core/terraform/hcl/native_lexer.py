"""The lexer for HCL 2 native syntax, which lock files and configurations share.

It follows HCL's own scanner, including strings nested in interpolations. Unknown input is an error, because misjudging
the end of a string could hide a hash or a provider requirement.
"""

import re
from abc import ABC, abstractmethod
from enum import Enum, StrEnum, auto
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.hcl.identifiers import NAME_CHARACTER, measure_identifier

_SURROGATES: Final = "\ud800-\udfff"
"""These stand for bytes that are not UTF-8."""
_MAX_PIECES: Final = 4096
"""Limits one match within a string, so that a reader can reject a long string early."""
# Possessive quantifiers prevent backtracking, which keeps matching linear.
_PLAIN: Final = rf'[^"\\$%\r\n{_SURROGATES}]++|\\[^\r\n{_SURROGATES}]|\$\$\{{|%%\{{|[$%](?!\{{)'
_TOKEN: Final = re.compile(
    rf"""[ \t]*+(?:
        (?P<newline>(?:\#|//)[^\n]*(?:\n|\Z)|\r?\n)
      | (?P<comment>/\*)
      | (?P<string>"(?>{_PLAIN}){{0,{_MAX_PIECES}}}+")
      | (?P<quote>")
      | (?P<name>[A-Za-z_][A-Za-z0-9_-]*+(?![^\x00-\x7f]))
      | (?P<number>[0-9]+(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?)
      | (?P<heredoc><<-?(?![0-9-])(?P<anchor>{NAME_CHARACTER}++)\r?\n)
      | (?P<mark>[{{}}\[\](),]|=(?![=>]))
      | (?P<operator>==|=>|!=|<=|>=|&&|\|\||::|\.\.\.|[-+*/%!<>?:.~])
      | (?P<unicode_name>{NAME_CHARACTER}++)
      | (?P<end>\Z)
    )""",
    re.VERBOSE,
)
_LITERAL_RUN: Final = re.compile(rf"(?>{_PLAIN}){{0,{_MAX_PIECES + 1}}}+")


class TokenKind(StrEnum):
    NEWLINE = "newline"
    STRING = "string"
    """A quoted string without interpolation."""
    TEMPLATE = "template"
    """A quoted string that contains `${…}` or `%{…}`."""
    HEREDOC = "heredoc"
    NAME = "name"
    NUMBER = "number"
    MARK = "mark"
    """A bracket, comma or equals sign."""
    OPERATOR = "operator"
    END = "end"


_SIMPLE_KINDS: Final = {name: TokenKind(name) for name in ("name", "number", "mark", "operator", "end")}
"""The groups of `_TOKEN` that need no further step."""


class Token(Struct, frozen=True, gc=False):
    """A token and its character range."""

    kind: TokenKind
    start: int
    end: int


class Fault(Enum):
    TOO_MANY_TOKENS = auto()
    NESTED_TOO_DEEPLY = auto()
    INVALID_CHARACTER = auto()
    UNCLOSED_COMMENT = auto()
    UNCLOSED_STRING = auto()
    UNCLOSED_INTERPOLATION = auto()


class NativeLexer(ABC):
    """Finds the tokens of a text. A subclass sets the limits, and any method may raise its errors."""

    def __init__(self, text: str, *, max_tokens: int, max_depth: int) -> None:
        self.max_tokens, self.max_depth = max_tokens, max_depth
        self.text = text
        self.words = 0
        """The number of tokens scanned."""

    @abstractmethod
    def _build_fault(self, fault: Fault, offset: int) -> Exception:
        """Return the error to raise."""

    @abstractmethod
    def _find_heredoc_end(self, start: int, body_start: int, depth: int, /) -> int:
        """Return the offset after the closing anchor."""

    @abstractmethod
    def _note_string(self, start: int, end: int) -> None:
        """Called for each STRING, also for one inside an interpolation."""

    def _check_length(self, start: int, end: int) -> None:  # noqa: B027 - a limit is optional
        """Called while a long string or an interpolation is scanned."""

    def _note_comment(self, start: int, end: int) -> None:  # noqa: B027 - most readers skip comments
        """Called for each block comment."""

    def _read_newline(self, start: int, end: int) -> Token:
        """The range has a line ending, and the line comment before it, if any."""
        return Token(TokenKind.NEWLINE, start, end)

    def token_at(self, position: int, depth: int = 0) -> Token:
        """Scan the first token at or after `position`, skipping whitespace and block comments."""
        self.words += 1
        if self.words > self.max_tokens:
            raise self._build_fault(Fault.TOO_MANY_TOKENS, position)
        while True:
            match = _TOKEN.match(self.text, position)
            if match is None:
                while self.text[position] in " \t":
                    position += 1
                raise self._build_fault(Fault.INVALID_CHARACTER, position)
            group = match.lastgroup or ""
            start, end = match.span(group)
            if kind := _SIMPLE_KINDS.get(group):
                return Token(kind, start, end)
            match group:
                case "newline":
                    return self._read_newline(start, end)
                case "string":
                    self._note_string(start, end)
                    return Token(TokenKind.STRING, start, end)
                case "quote":
                    return self._scan_quoted(start, depth)
                case "comment":
                    position = self._find_comment_end(start)
                case "unicode_name":
                    self._check_name(start, end)
                    return Token(TokenKind.NAME, start, end)
                case _:
                    self._check_name(*match.span("anchor"))
                    return Token(TokenKind.HEREDOC, start, self._find_heredoc_end(start, end, depth))

    def find_literal_end(self, position: int) -> int:
        """Return the end of a run of literal characters inside a string. A very long run takes several calls."""
        match = _LITERAL_RUN.match(self.text, position)
        return match.end() if match else position

    def find_interpolation_end(self, start: int, depth: int = 0) -> int:
        """Return the offset after the brace that closes the `${` or `%{` at `start`."""
        if depth >= self.max_depth:
            raise self._build_fault(Fault.NESTED_TOO_DEEPLY, start)
        position, braces = start + 2, 1
        while braces:
            token = self.token_at(position, depth + 1)
            position = token.end
            self._check_length(start, position)
            if token.kind is TokenKind.END:
                raise self._build_fault(Fault.UNCLOSED_INTERPOLATION, start)
            if token.kind is TokenKind.MARK:
                mark = self.text[token.start]
                braces += (mark == "{") - (mark == "}")
            if braces > self.max_depth:
                raise self._build_fault(Fault.NESTED_TOO_DEEPLY, token.start)
        return position

    def _check_name(self, start: int, end: int) -> None:
        """No other token starts with a character beyond ASCII, so one that cannot be in the name is an error."""
        valid_end = start + measure_identifier(self.text[start:end])
        if valid_end < end:
            raise self._build_fault(Fault.INVALID_CHARACTER, valid_end)

    def _find_comment_end(self, start: int) -> int:
        closing = self.text.find("*/", start + 2)
        if closing < 0:
            raise self._build_fault(Fault.UNCLOSED_COMMENT, start)
        self._note_comment(start, closing + 2)
        return closing + 2

    def _scan_quoted(self, start: int, depth: int) -> Token:
        """Scan a string that has an interpolation, is very long or is invalid."""
        position, is_template = start + 1, False
        while not self.text.startswith('"', position):
            if self.text.startswith(("${", "%{"), position):
                position, is_template = self.find_interpolation_end(position, depth), True
            elif (literal_end := self.find_literal_end(position)) > position:
                position = literal_end
            elif "\ud800" <= self.text[position : position + 1] <= "\udfff":
                raise self._build_fault(Fault.INVALID_CHARACTER, position)
            else:
                raise self._build_fault(Fault.UNCLOSED_STRING, start)
            self._check_length(start, position + 1)
        if is_template:
            return Token(TokenKind.TEMPLATE, start, position + 1)
        self._note_string(start, position + 1)
        return Token(TokenKind.STRING, start, position + 1)
