"""Evaluate string expressions made of literals, templates, references and function calls."""

import re
from collections.abc import Callable, Sequence
from typing import Final, TypeAlias

from lockwarden.core.tfconfig.lexer import ConfigScanner, ConfigToken, ConfigTokenKind
from lockwarden.core.tfconfig.syntax import UnreadableProblem

Resolver: TypeAlias = Callable[[str, Sequence[str] | None], str | None]
"""Returns the value of a function call, or of a dotted reference if the arguments are None. None means unknown."""

_HEREDOC: Final = re.compile(r"<<-?([\w-]+)\r?\n(|.*\n)[ \t]*\1", re.DOTALL)
_TEMPLATE_MARK: Final = re.compile(r"\$\$\{|%%\{|[$%]\{")
_REFERENCE: Final = re.compile(r"\b(?:local|var|include)(?:\.[\w-]+)+")
_MAX_LENGTH: Final = 256 * 1024
_UNKNOWN: Final = "run--time_value"
"""Valid as an HCL identifier, but not in a provider address or a version constraint."""
CONDITION: Final = "?"
"""Resolve this name to "true" or "false" to select that branch of every conditional. Conditions are not evaluated."""
TRUNCATED: Final = "\n# truncated at a template directive"


def evaluate_string(expression: str, resolve: Resolver, *, partial: bool = False) -> str | None:
    """Return the value of an expression, or None if it is unknown. Heredocs keep their indentation.

    With `partial`, the value is HCL source with a placeholder for each unknown interpolation. It stops at the first
    template directive, and then ends with `TRUNCATED`.
    """
    try:
        if heredoc := _HEREDOC.fullmatch(expression.strip()):
            return _render(heredoc[2], resolve, quoted=False, partial=partial)
        if "?" in expression and (condition := resolve(CONDITION, None)) and (branches := _split_branches(expression)):
            return evaluate_string(branches[0] if condition == "true" else branches[1], resolve, partial=partial)
        scanner = ConfigScanner(expression)
        value, following = _evaluate(scanner, _read_token(scanner), resolve, partial=partial)
    except (UnreadableProblem, RecursionError):
        return None
    return value if following.kind is ConfigTokenKind.END else None


def list_references(expression: str) -> list[str]:
    """Return everything in an expression that looks like a reference to a local, a variable or an include."""
    return _REFERENCE.findall(expression)


def _split_branches(expression: str) -> tuple[str, str] | None:
    """Return the two results of a conditional, or None for any other expression."""
    scanner = ConfigScanner(expression)
    depth, start = 0, 0
    while (token := scanner.next()).kind is not ConfigTokenKind.END:
        if token.kind is ConfigTokenKind.MARK:
            depth += (token.value in "([{") - (token.value in ")]}")
        elif depth == 0 and token == (ConfigTokenKind.OPERATOR, "?"):
            start = scanner.position
        elif depth == 0 and token == (ConfigTokenKind.OPERATOR, ":"):
            return expression[start : scanner.position - 1], expression[scanner.position :]
    stripped = expression.strip()
    return _split_branches(stripped[1:-1]) if stripped.startswith("(") and stripped.endswith(")") else None


def _read_token(scanner: ConfigScanner) -> ConfigToken:
    while (token := scanner.next()).kind is ConfigTokenKind.NEWLINE:
        pass
    return token


def _evaluate(
    scanner: ConfigScanner, token: ConfigToken, resolve: Resolver, *, partial: bool = False
) -> tuple[str | None, ConfigToken]:
    """Return the value of the term that starts at `token`, and the token after the term."""
    following = _read_token(scanner)
    if token.kind is ConfigTokenKind.TEXT:
        return token.value, following
    if token.kind is ConfigTokenKind.TEMPLATE and token.value:
        return _render(token.value, resolve, quoted=True, partial=partial), following
    if token.kind is not ConfigTokenKind.NAME:
        return None, following
    name = token.value
    while following == (ConfigTokenKind.OPERATOR, "."):
        name += f".{_read_token(scanner).value}"
        following = _read_token(scanner)
    if following != (ConfigTokenKind.MARK, "("):
        return name if name in {"true", "false"} else resolve(name, None), following
    arguments = []
    following = _read_token(scanner)
    while following != (ConfigTokenKind.MARK, ")"):
        argument, following = _evaluate(scanner, following, resolve)
        if argument is None:
            return None, following
        arguments.append(argument)
        if following == (ConfigTokenKind.MARK, ","):
            following = _read_token(scanner)
    return resolve(name, arguments), _read_token(scanner)


def _render(template: str, resolve: Resolver, *, quoted: bool, partial: bool) -> str | None:
    scanner = ConfigScanner(template)
    decode = scanner.unescape if quoted else str
    text, position = "", 0
    while mark := _TEMPLATE_MARK.search(template, position):
        text += decode(template[position : mark.start()])
        if mark[0] == "%{" or len(text) > _MAX_LENGTH:
            return text + TRUNCATED if partial else None
        if mark[0] != "${":
            text, position = text + mark[0][1:], mark.end()
            continue
        position = scanner.find_interpolation_end(mark.start())
        value = evaluate_string(template[mark.end() : position - 1], resolve)
        if value is None and not partial:
            return None
        text += _UNKNOWN if value is None else value
    return text + decode(template[position:])
