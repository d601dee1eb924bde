"""Reads the tokens of a configuration in order, with their values, and skims the blocks that matter little."""

import re
from enum import StrEnum
from typing import Final, NamedTuple

from lockwarden.core.terraform.configuration.parsing.syntax import ParserLimitProblem, Span, UnreadableProblem
from lockwarden.core.terraform.hcl.native_lexer import Fault, NativeLexer, TokenKind
from lockwarden.core.values.text.encoding import find_text_start

MAX_DEPTH: Final = 64
"""Nesting limit for blocks, brackets and interpolations."""
MAX_TOKENS: Final = 500_000
_CHARACTERS_PER_TOKEN: Final = 4
"""A large file may have more tokens, as long as it is no denser than this."""

_MESSAGES: Final = {
    Fault.TOO_MANY_TOKENS: "the file is too large to parse (more than {max_tokens} HCL tokens)",
    Fault.NESTED_TOO_DEEPLY: f"blocks or expressions are nested more than {MAX_DEPTH} levels deep",
    Fault.INVALID_CHARACTER: "unexpected character",
    Fault.UNCLOSED_COMMENT: "unterminated comment",
    Fault.UNCLOSED_STRING: "unterminated string",
    Fault.UNCLOSED_INTERPOLATION: "unterminated template expression",
}
_LIMITS: Final = frozenset({Fault.TOO_MANY_TOKENS, Fault.NESTED_TOO_DEEPLY})

_SIMPLE_STRING: Final = r'''"(?>[^"\\$%\n]++|\\.|\$\{[^{}"\#/<]*+\})*+"'''
_OUTLINE_ARGUMENT: Final = r"[ \t]*+(?:providers?|source|version|alias|to|from)[ \t]*+=(?![=>])"
_SKIPPABLE: Final = re.compile(
    rf"""(?>
        [^{{}}"\#/<\n]++ | \n(?!{_OUTLINE_ARGUMENT}) | {_SIMPLE_STRING} | (?:\#|//)[^\n]*+
      | \{{(?>[^{{}}"\#/<]++|{_SIMPLE_STRING})*+\}}
    )*+""",
    re.VERBOSE,
)
"""Text that cannot end a block or start an argument that affects provider requirements."""
_IN_HEREDOC: Final = re.compile(r"[^$%\n]++|\$\$\{|%%\{|[$%](?!\{)|\n")
_ESCAPE: Final = re.compile(r"\\(?:u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|(.))|\$\$\{|%%\{", re.DOTALL)
_ESCAPES: Final = {"n": "\n", "r": "\r", "t": "\t", '"': '"', "\\": "\\"}
_LAST_CODE_POINT: Final = 0x10FFFF


class ConfigTokenKind(StrEnum):
    NEWLINE = "newline"
    TEXT = "text"
    """A constant quoted string."""
    TEMPLATE = "template"
    """A string with interpolation, or a heredoc."""
    NAME = "name"
    NUMBER = "number"
    MARK = "mark"
    OPERATOR = "operator"
    END = "end"


_VERBATIM_KINDS: Final = {
    TokenKind(kind): kind for kind in ConfigTokenKind if kind not in {ConfigTokenKind.TEXT, ConfigTokenKind.TEMPLATE}
}


class ConfigToken(NamedTuple):
    """A token. `value` is the decoded string for TEXT, otherwise the source text."""

    kind: ConfigTokenKind
    value: str


class ConfigScanner(NativeLexer):
    """Splits source text into tokens. Any method may raise UnreadableProblem."""

    def __init__(self, text: str) -> None:
        max_tokens = max(MAX_TOKENS, len(text) // _CHARACTERS_PER_TOKEN)
        super().__init__(text, max_tokens=max_tokens, max_depth=MAX_DEPTH)
        self._position = find_text_start(text)
        self._line_cache = (0, 1)
        """The last position whose line was computed, and that line."""
        self._known_tokens: dict[str, ConfigToken] = {}
        """By source text. Most tokens repeat, and creating one takes longer than finding it."""
        self._last_string = ""
        self.last_string_span: Span | None = None

    def next(self) -> ConfigToken:
        """Return the next token, or END at the end of the input. A line comment is returned as NEWLINE."""
        token = self.token_at(self._position)
        self._position = token.end
        source = self.text[token.start : token.end]
        if known := self._known_tokens.get(source):
            return known
        if kind := _VERBATIM_KINDS.get(token.kind):
            return self._known_tokens.setdefault(source, ConfigToken(kind, source))
        if token.kind is TokenKind.STRING:
            return ConfigToken(ConfigTokenKind.TEXT, self._last_string)
        if token.kind is TokenKind.TEMPLATE:
            return ConfigToken(ConfigTokenKind.TEMPLATE, source[1:-1])
        return ConfigToken(ConfigTokenKind.TEMPLATE, "")

    def build_error(self, message: str) -> UnreadableProblem:
        return UnreadableProblem(message, line=self.line)

    @property
    def line(self) -> int:
        """The line on which the last token ends."""
        before, line = self._line_cache
        self._line_cache = (self._position, line + self.text.count("\n", before, self._position))
        return self._line_cache[1]

    @property
    def position(self) -> int:
        """The offset at which the last token ends."""
        return self._position

    def get_source(self, start: int, last_token: ConfigToken) -> str:
        """Return the text from `start` up to the last token, which must not be a string."""
        return self.text[start : self._position - len(last_token.value)]

    def match_ahead(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        return pattern.match(self.text, self._position)

    def seek(self, position: int) -> None:
        self._position = position

    def skim_body(self) -> list[int] | None:
        """Skip past the end of the block just opened, and return the offsets of the arguments that an outline needs.

        Returns None without moving if an argument may start in the middle of a line.
        """
        text, start = self.text, self._position
        if not text.startswith(("\n", "\r\n"), start):
            return None
        offsets, depth = [], 1
        while depth and (skipped := _SKIPPABLE.match(text, self._position)):
            self._position = skipped.end()
            character = text[self._position : self._position + 1]
            if not character or text.startswith("/*", self._position):
                self._position = start
                return None
            if character in "{}\n":
                self._position += 1
                depth += (character == "{") - (character == "}")
                if character == "\n" and depth == 1:
                    offsets.append(self._position)
            else:
                self._position = self.token_at(self._position).end
        return offsets

    def enter(self, depth: int) -> int:
        """Return the next nesting depth. Raises UnreadableProblem past the limit."""
        if depth >= MAX_DEPTH:
            raise self._build_fault(Fault.NESTED_TOO_DEEPLY, self._position)
        return depth + 1

    def _build_fault(self, fault: Fault, offset: int) -> UnreadableProblem:
        self._position = offset
        problem = ParserLimitProblem if fault in _LIMITS else UnreadableProblem
        return problem(_MESSAGES[fault].format(max_tokens=self.max_tokens), line=self.line)

    def _note_string(self, start: int, end: int) -> None:
        self._position, self.last_string_span = end, (start, end)
        self._last_string = self.unescape(self.text[start + 1 : end - 1])

    def _find_heredoc_end(self, start: int, body_start: int, depth: int) -> int:
        """The newline after the closing anchor stays unread."""
        anchor = self.text[start:body_start].lstrip("<-").rstrip()
        self._position = body_start
        line_start, is_literal_line = self._position, True
        while True:
            piece = _IN_HEREDOC.match(self.text, self._position)
            if piece is None:
                if not self.text.startswith(("${", "%{"), self._position):
                    raise self.build_error(f"unterminated heredoc “{anchor}”")
                is_literal_line = False
                self._position = self.find_interpolation_end(self._position, depth)
                continue
            if piece[0] == "\n":
                content = self.text[line_start : self._position]
                if is_literal_line and content.strip() == anchor:
                    if content.strip(" \t\r") != anchor:
                        raise self.build_error(
                            f"cannot tell where the heredoc ends because of unusual whitespace around “{anchor}”"
                        )
                    return self._position
                line_start, is_literal_line = piece.end(), True
            self._position = piece.end()

    def unescape(self, source: str) -> str:
        return _ESCAPE.sub(self._decode_escape, source)

    def _decode_escape(self, match: re.Match[str]) -> str:
        if match[0] in {"$${", "%%{"}:
            return match[0][1:]
        if (digits := match[1] or match[2]) is not None:
            if (code := int(digits, 16)) > _LAST_CODE_POINT:
                raise self.build_error("invalid Unicode escape in string")
            return chr(code)
        if match[3] not in _ESCAPES:
            raise self.build_error("invalid escape sequence in string")
        return _ESCAPES[match[3]]
