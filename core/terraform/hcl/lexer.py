"""Lexer for HCL 1, the syntax of the Terraform and OpenTofu CLI configuration.

Unlike in the HCL 2 of lock files, names may be quoted, blocks may share a line or be separated by commas, and the
content of `${…}` is preserved verbatim.
"""

import re
from bisect import bisect_left
from enum import StrEnum
from typing import Final, NamedTuple

from lockwarden.core.terraform.hcl.syntax import SyntaxProblem
from lockwarden.core.values.text.late_patterns import LazyPattern

MAX_TOKENS: Final = 200_000
"""Real files have a few hundred tokens."""

_TOKEN: Final = LazyPattern(
    r"""(?>[ \t\r\n]|(?:\#|//)[^\n]*)*+(?:
        (?P<comment>/\*)
      | (?P<name>[^\W\d](?:[\w.-])*)
      | (?P<float>-?[0-9]+(?:\.[0-9]*(?:[eE][+-]?[0-9]+)?|[eE][+-]?[0-9]+)|\.[0-9]+(?:[eE][+-]?[0-9]+)?)
      | (?P<number>-?(?:0[xX][0-9A-Fa-f]+|0[0-7]*(?![xX])|[1-9][0-9]*))
      | (?P<quote>")
      | (?P<heredoc><<-?(?P<anchor>\w+)\n)
      | (?P<mark>[{}\[\],=])
      | (?P<end>\Z)
    )""",
    re.VERBOSE,
)
_RESERVED: Final = LazyPattern("[\0\ue123\ud800-\udfff]")
_STRING_PART: Final = LazyPattern(
    r'(?P<plain>[^"\\$\n]++)|(?P<escape>\\(?:[abfnrtv\\"]|[0-7]{3}|x[0-9A-Fa-f]{2}|u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}))'
    r'|(?P<open>\$\{)|(?P<dollar>\$)|(?P<quote>")'
)
_IN_BRACES: Final = LazyPattern(r"[^{}\\]++|\\.|[{}]", re.DOTALL)
_ESCAPES: Final = {
    "a": b"\a",
    "b": b"\b",
    "f": b"\f",
    "n": b"\n",
    "r": b"\r",
    "t": b"\t",
    "v": b"\v",
    "\\": b"\\",
    '"': b'"',
}
_LAST_CODE_POINT: Final = 0x10FFFF


class HclTokenKind(StrEnum):
    NAME = "name"
    TEXT = "text"
    HEREDOC = "heredoc"
    """A multi-line string between `<<MARKER` and `MARKER`."""
    NUMBER = "number"
    FLOAT = "float"
    MARK = "mark"
    END = "end"


class HclToken(NamedTuple):
    """A token. `value` is the decoded content of a string, or the source text of any other token."""

    kind: HclTokenKind
    value: str
    line: int


class HclScanner:
    """Tokenises text with LF line endings. Any method may raise SyntaxProblem."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._position = 0
        self._token_count = 0
        self._newline_offsets = [match.start() for match in re.finditer("\n", text)]
        # Compiling the pattern takes longer than parsing a typical file.
        may_have_reserved = "\0" in text or not text.isascii()
        if may_have_reserved and (reserved := _RESERVED.search(text)):
            raise SyntaxProblem(self._get_line(reserved.start()), f"invalid character U+{ord(reserved[0]):04X}")

    def next(self) -> HclToken:
        """Return the next token, or END once the input is exhausted."""
        self._token_count += 1
        if self._token_count > MAX_TOKENS:
            raise SyntaxProblem(
                self._get_line(self._position), f"the file is too large to parse (more than {MAX_TOKENS} HCL tokens)"
            )
        while True:
            match = _TOKEN.match(self._text, self._position)
            if match is None:
                raise self._build_character_error()
            group = match.lastgroup if match.lastgroup != "anchor" else "heredoc"
            start, self._position = match.span(group or 0)
            line = self._get_line(start)
            match group:
                case "comment":
                    self._skip_comment(line)
                case "quote":
                    return HclToken(HclTokenKind.TEXT, self._scan_string(line), line)
                case "heredoc":
                    return HclToken(HclTokenKind.HEREDOC, self._scan_heredoc(match, line), line)
                case _:
                    return HclToken(HclTokenKind(group or ""), match[group or 0], line)

    def _get_line(self, position: int) -> int:
        return bisect_left(self._newline_offsets, position) + 1

    def _skip_comment(self, line: int) -> None:
        end = self._text.find("*/", self._position)
        if end < 0:
            raise SyntaxProblem(line, "unterminated comment", hint="close the comment with `*/`")
        self._position = end + 2

    def _build_character_error(self) -> SyntaxProblem:
        position = self._position
        while self._text[position] in " \t\r\n":
            position += 1
        line = self._get_line(position)
        if self._text.startswith("<<", position):
            return SyntaxProblem(line, "`<<` must be followed by a heredoc marker and a newline")
        return SyntaxProblem(line, f"unexpected character U+{ord(self._text[position]):04X}")

    def _scan_string(self, line: int) -> str:
        """Decode a string, starting after its opening quote."""
        value = bytearray()
        while match := _STRING_PART.match(self._text, self._position):
            self._position = match.end()
            match match.lastgroup:
                case "quote":
                    return value.decode("utf-8", "replace")
                case "escape":
                    value += self._decode_escape(match["escape"][1:], line)
                case "open":
                    value += b"${" + self._scan_interpolation(line).encode()
                case _:
                    value += match[0].encode()
        if self._text.startswith("\\", self._position):
            raise SyntaxProblem(self._get_line(self._position), "invalid escape sequence in string")
        raise SyntaxProblem(line, "unterminated string", hint='close the string with `"` on the same line')

    def _decode_escape(self, sequence: str, line: int) -> bytes:
        if sequence in _ESCAPES:
            return _ESCAPES[sequence]
        code = int(sequence, 8) if sequence.isdigit() else int(sequence[1:], 16)
        if sequence[0] in "uU":
            if code > _LAST_CODE_POINT:
                raise SyntaxProblem(line, f"invalid Unicode code point U+{code:X}")
            return chr(code).encode("utf-8", "replace")
        if code > 0xFF:
            raise SyntaxProblem(line, "invalid escape sequence in string")
        return bytes([code])

    def _scan_interpolation(self, line: int) -> str:
        """Return the source of an interpolation, including its closing brace."""
        start, depth = self._position, 1
        while depth and (match := _IN_BRACES.match(self._text, self._position)):
            self._position = match.end()
            depth += {"{": 1, "}": -1}.get(match[0], 0)
        if depth:
            raise SyntaxProblem(
                line,
                "unterminated `${` in string",
                hint="add the `}` that closes `${`, then the string's closing quote",
            )
        return self._text[start : self._position]

    def _scan_heredoc(self, match: re.Match[str], line: int) -> str:
        indented = match["heredoc"].startswith("<<-")
        anchor = ("+" if indented else "*") + ")" + re.escape(match["anchor"])
        end = re.compile(rf"^([ \t\v\f\r]{anchor}\r*\n", re.MULTILINE).search(self._text, self._position)
        if end is None:
            raise SyntaxProblem(line, f"unterminated heredoc: expected a closing “{match['anchor']}” line")
        content = self._text[self._position : end.start()] + end[1]
        self._position = end.end()
        return _dedent_heredoc(content) if indented else content


def _dedent_heredoc(content: str) -> str:
    """Remove the closing marker's indentation if every line starts with it."""
    *lines, prefix = content.split("\n")
    if all(line.startswith(prefix) for line in lines):
        return "".join(line.removeprefix(prefix) + "\n" for line in lines)
    return content.rstrip(" \t")
