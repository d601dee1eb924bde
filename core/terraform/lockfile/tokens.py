"""The limits and errors with which lock files use the HCL 2 lexer. Lock files need no heredocs."""

import re
from typing import Final, NoReturn, assert_never

from lockwarden.core.terraform.hcl.native_lexer import Fault, NativeLexer, Token, TokenKind
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary

MAX_STRING: Final = 4096
"""Maximum string length. The longest valid hash has 67 characters."""
MAX_DEPTH: Final = 32
"""Maximum nesting of blocks, brackets and templates. A real lock file needs two levels."""
MAX_WORDS: Final = 600_000
"""Maximum tokens per file. A file with 5,000 providers and 30 hashes each has half as many."""

_BLANK_LINES: Final = re.compile(r"(?>[ \t]*+\r?\n)++")


class LockFileSyntaxProblem(Exception):  # noqa: N818
    """Invalid HCL, or HCL that is not allowed in a lock file."""

    def __init__(
        self, offset: int, summary: LockFileSummary, message: str, *, hint: str = "", final: bool = False
    ) -> None:
        super().__init__(message)
        self.offset = offset
        self.summary = summary
        self.message = message
        self.hint = hint
        self.final = final
        """Whether parsing must stop after this error."""


class LockScanner(NativeLexer):
    """Tokenises text and records the positions of comments. Any method may raise LockFileSyntaxProblem."""

    def __init__(self, text: str) -> None:
        super().__init__(text, max_tokens=MAX_WORDS, max_depth=MAX_DEPTH)
        self.comments: dict[int, int] = {}
        """Maps the start of each comment to its end, excluding the line ending."""

    def count(self, words: int, position: int) -> None:
        """Count tokens that were read without the lexer."""
        self.words += words
        if self.words > self.max_tokens:
            raise self._build_fault(Fault.TOO_MANY_TOKENS, position)

    def _read_newline(self, start: int, end: int) -> Token:
        if self.text[start] in "#/":
            comment_end = end - self.text.endswith("\n", start, end)
            self.comments[start] = comment_end - self.text.endswith("\r", start, comment_end)
        elif blank_lines := _BLANK_LINES.match(self.text, end):
            end = blank_lines.end()  # They merge into this token, so that they do not count towards the limit.
        return Token(TokenKind.NEWLINE, start, end)

    def _note_comment(self, start: int, end: int) -> None:
        self.count(1, start)  # Its position costs as much memory as a token.
        self.comments[start] = end

    def _note_string(self, start: int, end: int) -> None:
        self._check_length(start, end)

    def _check_length(self, start: int, end: int) -> None:
        if end - start > MAX_STRING + 2:
            raise LockFileSyntaxProblem(
                start, LockFileSummary.STRING_TOO_LONG, f"this string exceeds the limit of {MAX_STRING} characters"
            )

    def _find_heredoc_end(self, start: int, _body_start: int, _depth: int) -> NoReturn:
        raise LockFileSyntaxProblem(
            start,
            LockFileSummary.UNSUPPORTED_EXPRESSION,
            "Lockwarden does not support heredocs in lock files",
            hint="replace the heredoc with a quoted string",
        )

    def _build_fault(self, fault: Fault, offset: int) -> LockFileSyntaxProblem:
        match fault:
            case Fault.TOO_MANY_TOKENS:
                message = f"the lock file is too large to parse (more than {MAX_WORDS} HCL tokens)"
                return LockFileSyntaxProblem(offset, LockFileSummary.FILE_TOO_LARGE, message, final=True)
            case Fault.NESTED_TOO_DEEPLY:
                return build_nesting_error(offset)
            case Fault.INVALID_CHARACTER:
                return _build_character_error(self.text[offset], offset)
            case Fault.UNCLOSED_COMMENT:
                hint = "close the comment with `*/`"
                return LockFileSyntaxProblem(
                    offset, LockFileSummary.UNCLOSED_COMMENT, "unterminated comment", hint=hint, final=True
                )
            case Fault.UNCLOSED_STRING:
                hint = 'close the string with `"` on the same line'
                return LockFileSyntaxProblem(
                    offset, LockFileSummary.UNTERMINATED_STRING, "unterminated string", hint=hint
                )
            case Fault.UNCLOSED_INTERPOLATION:
                message = "unterminated `${` or `%{` in string"
                return LockFileSyntaxProblem(offset, LockFileSummary.UNTERMINATED_TEMPLATE, message)
            case _ as never:
                assert_never(never)


def _build_character_error(char: str, offset: int) -> LockFileSyntaxProblem:
    if "\ud800" <= char <= "\udfff":
        return LockFileSyntaxProblem(
            offset,
            LockFileSummary.INVALID_CHARACTER_ENCODING,
            f"invalid UTF-8 byte 0x{ord(char) - 0xDC00:02x}",
            hint="save the file as UTF-8",
        )
    return LockFileSyntaxProblem(offset, LockFileSummary.INVALID_CHARACTER, f"unexpected character U+{ord(char):04X}")


def build_nesting_error(offset: int) -> LockFileSyntaxProblem:
    return LockFileSyntaxProblem(
        offset, LockFileSummary.NESTED_TOO_DEEPLY, f"blocks and brackets are nested more than {MAX_DEPTH} levels deep"
    )


class Cursor:
    """The parser's position in the token stream. Any method may raise LockFileSyntaxProblem."""

    def __init__(self, scanner: LockScanner, position: int) -> None:
        self.scanner = scanner
        self.text = scanner.text
        self.token = scanner.token_at(position)

    def advance(self) -> None:
        self.token = self.scanner.token_at(self.token.end)

    def skip_newlines(self) -> None:
        while self.token.kind is TokenKind.NEWLINE:
            self.advance()

    def at(self, mark: str) -> bool:
        return self.token.kind is TokenKind.MARK and self.source == mark

    @property
    def source(self) -> str:
        return self.text[self.token.start : self.token.end]

    def jump(self, position: int) -> None:
        """Go to the first token at or after a position."""
        self.token = self.scanner.token_at(position)
