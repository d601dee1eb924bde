"""Find the expression of one member of an object. The parser keeps only the text of the whole object."""

from collections.abc import Iterator

from lockwarden.core.terraform.configuration.parsing.lexer import ConfigScanner, ConfigToken, ConfigTokenKind
from lockwarden.core.terraform.configuration.parsing.syntax import Attribute, Table


def find_member(attribute: Attribute, name: str) -> str:
    """Return an empty string unless the attribute is an object with constant keys that has the member."""
    if not isinstance(attribute.value, Table) or any(key is None for key, _ in attribute.value.entries):
        return ""
    text = f"{attribute.expression}\n"
    expression = ""
    for member in _iter_members(text):
        match member:
            case [(key, _), (_, start), *_, (_, end)] if key.value == name:
                expression = text[start:end].strip()
    return expression


def _iter_members(text: str) -> Iterator[list[tuple[ConfigToken, int]]]:
    """Yield the tokens of each `key = value`, with the offsets at which they end."""
    scanner = ConfigScanner(text)
    member: list[tuple[ConfigToken, int]] = []
    depth = 0
    while (token := scanner.next()).kind is not ConfigTokenKind.END:
        is_mark = token.kind is ConfigTokenKind.MARK
        is_separator = token.kind is ConfigTokenKind.NEWLINE or (is_mark and token.value in {",", "}"})
        if depth == 1 and is_separator:
            yield member
            member = []
        elif depth > 0:
            member.append((token, scanner.position))

        if is_mark and token.value in {"(", "[", "{"}:
            depth += 1
        elif is_mark and token.value in {")", "]", "}"}:
            depth -= 1
