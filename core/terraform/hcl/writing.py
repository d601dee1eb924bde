"""Formats blocks in `terraform fmt` style and appends them to files."""

from collections.abc import Iterable, Sequence
from typing import Final

from lockwarden.core.values.text.line_ends import choose_line_end

type NamedValue = tuple[str, str | bool | int | Sequence[str]]

_WIDTH: Final = 100
"""Lists that reach this width are written one element per line."""
_BMP_END: Final = 0x10000


def escape_hcl_string(value: str) -> str:
    """Escape a string's characters, except for the template sequences `${` and `%{`."""
    return "".join(map(_escape_character, value))


def quote_hcl_string(value: str) -> str:
    """Quote a string, avoiding sequences that HCL 1 and HCL 2 interpret differently."""
    text = escape_hcl_string(value).replace("${", r"\u0024{").replace("%{", r"\u0025{")
    return f'"{text}"'


def format_hcl_block(name: str, label: str, settings: Iterable[NamedValue]) -> str:
    """Format a block with a trailing newline. An empty label is omitted."""
    lines = [f"{name} {quote_hcl_string(label)} {{" if label else f"{name} {{"]
    aligned: list[tuple[str, str]] = []
    for key, value in settings:
        if isinstance(value, bool):
            aligned.append((key, "true" if value else "false"))
        elif isinstance(value, int):
            aligned.append((key, str(value)))
        elif isinstance(value, str):
            aligned.append((key, quote_hcl_string(value)))
        elif _fits_on_line(key, value):
            aligned.append((key, f"[{', '.join(map(quote_hcl_string, value))}]"))
        else:
            lines += _align_arguments(aligned)
            aligned = []
            lines += [f"  {key} = [", *(f"    {quote_hcl_string(element)}," for element in value), "  ]"]
    return "\n".join([*lines, *_align_arguments(aligned), "}", ""])


def append_hcl_block(data: bytes, text: str, *, like: bytes = b"") -> bytes:
    """Append `text` after a blank line, using the dominant line ending of `like`, or else of `data`."""
    line_end = choose_line_end(like or data).encode()
    separator = b""
    if data:
        separator += b"" if data.endswith(b"\n") else line_end
        separator += b"" if data.endswith((b"\n\n", b"\n\r\n")) else line_end
    return data + separator + text.encode("utf-8", "replace").replace(b"\n", line_end)


def _fits_on_line(key: str, values: Sequence[str]) -> bool:
    return len(values) < 2 or len(key) + sum(len(value) + len('"", ') for value in values) < _WIDTH


def _align_arguments(settings: Iterable[tuple[str, str]]) -> list[str]:
    pairs = list(settings)
    width = max((len(key) for key, _ in pairs), default=0)
    return [f"  {key:<{width}} = {value}" for key, value in pairs]


def _escape_character(char: str) -> str:
    match char:
        case "\n":
            return r"\n"
        case "\r":
            return r"\r"
        case "\t":
            return r"\t"
        case '"' | "\\":
            return "\\" + char
    if char.isprintable():
        return char
    code = ord(char)
    return f"\\u{code:04x}" if code < _BMP_END else f"\\U{code:08x}"
