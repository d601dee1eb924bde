"""Evaluate the HCL expressions that commonly build a module source or a generated file.

Literals, templates, references, function calls, objects, lists, conditionals and equality are supported. Any other
expression is unknown, and so is every value that depends on it.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from msgspec import Struct

from lockwarden.core.terraform.configuration.parsing.lexer import MAX_DEPTH, ConfigScanner, ConfigToken, ConfigTokenKind
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem
from lockwarden.core.terraform.hcl.identifiers import NAME_CHARACTER


class Rendered(Struct, frozen=True):
    """The result of a template or the contents of a file."""

    text: str
    is_complete: bool = True
    """If False, `text` has a placeholder for each unknown interpolation, and may end with `TRUNCATED`."""
    path: Path | None = None
    """The file that the whole text came from, if any."""
    line: int = 0
    """The number of lines before the text in that file."""
    template: Template | None = None
    """What the text was rendered from, if it has an interpolation or a directive."""


class Template(Struct, frozen=True):
    source: str
    resolve: Resolver
    is_quoted: bool


class Piece(NamedTuple):
    """Literal text of a template, or the value of an interpolation.

    A directive that cannot be evaluated has a number. It is "on" if its condition holds, or if its loop runs.
    """

    value: Rendered
    line: int
    """The template's line on which the piece starts."""
    is_literal: bool = False
    needs_on: frozenset[int] = frozenset()
    needs_off: frozenset[int] = frozenset()


class LazyObject(Struct, frozen=True):
    """An object whose attributes are evaluated on demand, because most are never needed."""

    get: Callable[[str], Evaluated]
    names: tuple[str, ...] | None = None
    """All its attributes, if they are known."""
    length: int | None = None
    """Set for a list, which is indexed like an object. It has no names, so that nothing mistakes it for one."""


type Evaluated = str | bool | int | Rendered | LazyObject | None
"""None means unknown."""
type Resolver = Callable[[str, Sequence[Evaluated] | None], Evaluated]
"""Returns the value of a function call, or of a name such as `local` if the arguments are None."""
type Guess = Callable[[], bool | None]
"""Returns the result to assume for the next unknown condition."""

CONDITION: Final = "?"
"""Resolve this name to True or False to guess the result of every condition that is unknown."""
TRUNCATED: Final = "\n# truncated at a template directive"

HEREDOC: Final = re.compile(rf"<<-?{NAME_CHARACTER}+\r?\n(|.*\n)[^\n]*", re.DOTALL)
TEMPLATE_MARK: Final = re.compile(r"\$\$\{|%%\{|[$%]\{")
_REFERENCE: Final = re.compile(rf"\b(?:local|var)(?:\.{NAME_CHARACTER}+)+")
_SPACE_TO_LINE_END: Final = re.compile(r"[ \t\r]*\n?")
_IF: Final = re.compile(r"if\b")
_FOR: Final = re.compile(rf"for\s++({NAME_CHARACTER}++)(?:\s*,\s*+({NAME_CHARACTER}++))?\s+in\b")
MAX_LENGTH: Final = 256 * 1024
MAX_STORED_LENGTH: Final = 4 * 1024 * 1024
"""Limit on the evaluated text that one scope retains. A short file can define very many long strings."""
_MAX_ITEMS: Final = 100
"""Limit on the terms and operators of one expression outside brackets, because evaluating them is quadratic."""
_MAX_DIGITS: Final = 18
_MAX_OUTCOMES: Final = 16
UNKNOWN_TEXT: Final = "run--time_value"
"""Valid as an HCL identifier, but not in a provider address or a version constraint."""
_CLOSING: Final = {"(": ")", "[": "]", "{": "}"}
_NEWLINE: Final = ConfigToken(ConfigTokenKind.NEWLINE, "\n")
_COMMA: Final = ConfigToken(ConfigTokenKind.MARK, ",")
_ASSIGNMENT: Final = ConfigToken(ConfigTokenKind.MARK, "=")


def evaluate_expression(expression: str, resolve: Resolver) -> Evaluated:
    """Return the value of an expression. Heredocs keep their indentation. Never raises."""
    try:
        return _evaluate(_parse(expression), resolve)
    except UnreadableProblem, RecursionError:
        return None


def get_attribute(value: LazyObject, name: str) -> Evaluated:
    """Evaluate an object's attribute from outside an expression. Never raises."""
    try:
        return value.get(name)
    except UnreadableProblem, RecursionError:
        return None


def to_string(value: Evaluated) -> str | None:
    """Convert a value as HCL does in a template. Return None if it is an object or not fully known."""
    rendered = to_rendered(value)
    return rendered.text if rendered is not None and rendered.is_complete else None


def to_rendered(value: Evaluated) -> Rendered | None:
    """Like `to_string`, but accepts a string that is only partly known."""
    match value:
        case Rendered():
            return value
        case bool():
            return Rendered("true" if value else "false")
        case str() | int():
            return Rendered(str(value))
        case _:
            return None


def to_partial_string(value: Evaluated) -> str:
    """Like `to_string`, but put `UNKNOWN_TEXT` in place of whatever is unknown."""
    rendered = to_rendered(value)
    if rendered is None:
        return UNKNOWN_TEXT
    return rendered.text.replace(TRUNCATED, UNKNOWN_TEXT)


def make_no_guess() -> None:
    """A `Guess` that leaves every condition unknown."""


def list_outcomes[Outcome](evaluate: Callable[[Guess], Outcome]) -> list[Outcome]:
    """Evaluate once for each way in which the unknown conditions can turn out.

    If there are too many ways, an evaluation without guesses stands for the rest.
    """
    pending: list[list[bool]] = [[]]
    planned: list[bool] = []
    made: list[bool] = []

    def guess() -> bool | None:
        if len(made) >= _MAX_OUTCOMES:
            return None
        if len(made) == len(planned):  # No earlier evaluation has come to this condition.
            pending.append([*made, False])
            planned.append(True)
        made.append(planned[len(made)])
        return made[-1]

    outcomes: list[Outcome] = []
    while pending and len(outcomes) < _MAX_OUTCOMES:
        planned, made = pending.pop(), []
        outcomes.append(evaluate(guess))
    if pending:
        outcomes.append(evaluate(make_no_guess))
    return outcomes


def list_references(expression: str) -> list[str]:
    """Return everything in an expression that looks like a reference to a local or a variable."""
    return _REFERENCE.findall(expression)


def merge_objects(objects: Sequence[Evaluated]) -> LazyObject:
    """Implement `merge`. An unknown object may replace any attribute of those before it."""

    def look_up(name: str) -> Evaluated:
        for candidate in reversed(objects):
            if not isinstance(candidate, LazyObject):
                return None
            if candidate.names is None or name in candidate.names:
                return candidate.get(name)
        return None

    names: dict[str, None] = {}
    for candidate in objects:
        if not isinstance(candidate, LazyObject) or candidate.names is None:
            return LazyObject(look_up)
        names |= dict.fromkeys(candidate.names)
    return LazyObject(look_up, tuple(names))


def convert_to_set(value: Evaluated) -> LazyObject | None:
    """Implement `toset` for a list of known strings. As in `for_each`, every string is its own key."""
    if not isinstance(value, LazyObject) or value.length is None:
        return None
    members: dict[str, Evaluated] = {}
    for index in range(value.length):
        member = value.get(str(index))
        text = to_string(member)
        if text is None or not isinstance(member, str | Rendered):
            return None
        members[text] = text
    return LazyObject(members.get, tuple(members))


def list_term_values(expression: str, resolve: Resolver) -> list[Evaluated]:
    """Return the value of every string, reference and call in an expression, even in a `for`. Never raises."""
    values: list[Evaluated] = []
    with suppress(UnreadableProblem, RecursionError):
        for term in _iter_terms(_parse(expression)):
            with suppress(UnreadableProblem):
                values.append(_evaluate(term, resolve))
    return values


class _Group(NamedTuple):
    """The contents of a pair of brackets."""

    bracket: str
    items: list[_Item]


class _Heredoc(NamedTuple):
    template: str


type _Item = ConfigToken | _Group | _Heredoc


def _parse(expression: str) -> list[_Item]:
    """Split an expression into tokens and bracketed groups. Newlines matter only in objects."""
    text = f"{expression}\n"  # A heredoc ends with a newline.
    scanner = ConfigScanner(text)
    groups = [_Group("", [])]
    while True:
        start = scanner.position
        token = scanner.next()
        group = groups[-1]
        is_mark = token.kind is ConfigTokenKind.MARK
        if token.kind is ConfigTokenKind.END:
            break
        if token.kind is ConfigTokenKind.NEWLINE:
            if group.bracket == "{":
                group.items.append(_NEWLINE)
        elif is_mark and token.value in _CLOSING:
            scanner.enter(len(groups))
            inner = _Group(token.value, [])
            group.items.append(inner)
            groups.append(inner)
        elif is_mark and token.value == _CLOSING.get(group.bracket):
            groups.pop()
        elif heredoc := HEREDOC.fullmatch(text[start : scanner.position].lstrip()):
            group.items.append(_Heredoc(heredoc[1]))
        else:
            group.items.append(token)
    if len(groups) > 1:
        raise scanner.build_error("unclosed bracket")
    return groups[0].items


def _iter_terms(items: list[_Item]) -> Iterator[list[_Item]]:
    """Yield each string, and each name with the arguments and attributes that follow it."""
    for index, item in enumerate(items):
        match item:
            case _Group(_, inner):
                yield from _iter_terms(inner)
            case _Heredoc(template):
                yield from _iter_template_terms(template, quoted=False)
            case ConfigToken(ConfigTokenKind.TEMPLATE, template):
                yield [item]
                yield from _iter_template_terms(template, quoted=True)
            case ConfigToken(ConfigTokenKind.TEXT):
                yield [item]
            case ConfigToken(ConfigTokenKind.NAME) if items[index - 1 : index] != [_operator(".")]:
                yield _take_traversal(items[index : index + _MAX_ITEMS])


def _iter_template_terms(template: str, *, quoted: bool) -> Iterator[list[_Item]]:
    for mark, source, _ in _iter_parts(template, quoted=quoted):
        if mark:
            yield from _iter_terms(_parse(source))


def _take_traversal(items: list[_Item]) -> list[_Item]:
    """Return a name with its arguments and `.name` steps. An index ends it, because that may be a loop variable."""
    end = 1
    while True:
        match items[end:]:
            case [_Group("(", _), *_] if end == 1:
                end += 1
            case [ConfigToken(ConfigTokenKind.OPERATOR, "."), ConfigToken(ConfigTokenKind.NAME), *_]:
                end += 2
            case _:
                return items[:end]


def _operator(symbol: str) -> ConfigToken:
    return ConfigToken(ConfigTokenKind.OPERATOR, symbol)


def _split(items: Sequence[_Item], *separators: ConfigToken) -> list[list[_Item]]:
    parts: list[list[_Item]] = [[]]
    for item in items:
        if item in separators:
            parts.append([])
        else:
            parts[-1].append(item)
    return parts


def _evaluate(items: list[_Item], resolve: Resolver) -> Evaluated:
    """Apply the operator with the lowest precedence."""
    if len(items) > _MAX_ITEMS:
        return None
    if _operator("?") in items:
        return _evaluate_conditional(items, resolve)
    for symbol, combine in (("||", any), ("&&", all)):
        if _operator(symbol) in items:
            operands = [_evaluate(part, resolve) for part in _split(items, _operator(symbol))]
            return combine(operands) if all(isinstance(operand, bool) for operand in operands) else None
    for symbol in ("==", "!="):
        if len(sides := _split(items, _operator(symbol))) == 2:
            is_equal = _compare(_evaluate(sides[0], resolve), _evaluate(sides[1], resolve))
            return None if is_equal is None else is_equal == (symbol == "==")
    if items[:1] == [_operator("!")]:
        operand = _evaluate(items[1:], resolve)
        return not operand if isinstance(operand, bool) else None
    return _evaluate_traversal(items, resolve)


def _compare(left: Evaluated, right: Evaluated) -> bool | None:
    texts = to_string(left), to_string(right)
    # Terraform converts a variable to its declared type, which we do not read. So `1 == "1"` may go either way.
    is_same_type = isinstance(left, str | Rendered) == isinstance(right, str | Rendered)
    if None in texts or not is_same_type:
        return None
    # The absolute path of a stack's copy is a string, but has a placeholder for each computed part.
    if any(UNKNOWN_TEXT in text for text in filter(None, texts)):
        return None
    return texts[0] == texts[1]


def _evaluate_conditional(items: list[_Item], resolve: Resolver) -> Evaluated:
    question = items.index(_operator("?"))
    condition = _evaluate(items[:question], resolve)
    if not isinstance(condition, bool):
        condition = resolve(CONDITION, None)
    if not isinstance(condition, bool):
        return None
    depth = 0
    for index in range(question, len(items)):
        depth += (items[index] == _operator("?")) - (items[index] == _operator(":"))
        if depth == 0:
            return _evaluate(items[question + 1 : index] if condition else items[index + 1 :], resolve)
    return None


def _evaluate_traversal(items: list[_Item], resolve: Resolver) -> Evaluated:
    """Evaluate a term that is followed by any number of `.name` and `[key]`."""
    match items:
        case [ConfigToken(ConfigTokenKind.NAME, function), _Group("(", arguments), *rest]:
            value = resolve(function, [_evaluate(part, resolve) for part in _split(arguments, _COMMA) if part])
        case [first, *rest]:
            value = _evaluate_term(first, resolve)
        case _:
            return None
    while rest:
        key: str | None
        match rest:
            case [ConfigToken(ConfigTokenKind.OPERATOR, "."), ConfigToken(ConfigTokenKind.NAME, name), *rest]:
                key = name
            case [_Group("[", index), *rest]:
                key = to_string(_evaluate(index, resolve))
            case _:
                return None
        if key is None or not isinstance(value, LazyObject):
            return None
        value = value.get(key)
    return value


def _evaluate_term(item: _Item, resolve: Resolver) -> Evaluated:
    match item:
        case _Heredoc(template):
            return render_template(template, resolve)
        case _Group("(", items):
            return _evaluate(items, resolve)
        case _Group("{", items):
            return _build_object(items, resolve)
        case _Group("[", items):
            return _build_list(items, resolve)
        case ConfigToken(ConfigTokenKind.TEXT, text):
            return text
        case ConfigToken(ConfigTokenKind.TEMPLATE, template) if template:
            return render_template(template, resolve, quoted=True)
        case ConfigToken(ConfigTokenKind.NUMBER, digits) if digits.isdigit() and len(digits) <= _MAX_DIGITS:
            return int(digits)
        case ConfigToken(ConfigTokenKind.NAME, "true" | "false" as name):
            return name == "true"
        case ConfigToken(ConfigTokenKind.NAME, name):
            return resolve(name, None)
        case _:
            return None


def _build_object(items: list[_Item], resolve: Resolver) -> LazyObject | None:
    """Return None for a `for` expression, or for a computed key, which could replace any attribute."""
    members: dict[str, list[_Item]] = {}
    for entry in filter(None, _split(items, _COMMA, _NEWLINE)):
        match entry:
            case [ConfigToken(ConfigTokenKind.NAME | ConfigTokenKind.TEXT, key), separator, *value] if separator in (
                _ASSIGNMENT,
                _operator(":"),
            ):
                members[key] = value
            case _:
                return None
    return memoize(lambda key: _evaluate(members.get(key, []), resolve), tuple(members))


def _build_list(items: list[_Item], resolve: Resolver) -> LazyObject | None:
    """Return None for a `for` expression."""
    if items[:1] == [ConfigToken(ConfigTokenKind.NAME, "for")]:
        return None
    members = {str(index): member for index, member in enumerate(filter(None, _split(items, _COMMA)))}
    return LazyObject(memoize(lambda index: _evaluate(members.get(index, []), resolve)).get, length=len(members))


def memoize(look_up: Callable[[str], Evaluated], names: tuple[str, ...] | None = None) -> LazyObject:
    """Evaluate each attribute once. Without this, a few lines that refer to each other take exponential time."""
    values: dict[str, Evaluated] = {}
    stored_length = 0

    def get(name: str) -> Evaluated:
        nonlocal stored_length
        if name not in values and stored_length <= MAX_STORED_LENGTH:
            values[name] = None  # Ends a reference cycle.
            value = values[name] = look_up(name)
            if rendered := to_rendered(value):
                stored_length += len(rendered.text)
        return values.get(name)

    return LazyObject(get, names)


class _Part(NamedTuple):
    """Literal text, or the source of an interpolation or a directive."""

    mark: str
    """`${`, `%{`, or empty for literal text."""
    text: str
    line: int


class _Directive(NamedTuple):
    """An `if` or a `for` that is still open."""

    number: int
    closer: str
    condition: bool | None = None
    is_in_else: bool = False
    variables: tuple[str, ...] = ()

    @property
    def is_skipped(self) -> bool:
        return self.condition is self.is_in_else


def render_template(template: str, resolve: Resolver, *, quoted: bool = False) -> Rendered:
    """Render as much of a template as is known. Raises UnreadableProblem for invalid syntax.

    The result stops at a `for` directive and at an `if` whose condition is unknown.
    """
    origin = Template(template, resolve, quoted)
    text = ""
    is_complete = True
    parts = _list_parts(origin)
    for piece in _evaluate_parts(parts, resolve):
        value = piece.value
        if len(parts) == 1 and not piece.needs_on:
            return value  # `"${file(…)}"` is still the contents of that file.
        text += value.text
        is_complete &= value.is_complete
        if piece.needs_on or len(text) > MAX_LENGTH or (not value.is_complete and text.endswith(TRUNCATED)):
            return Rendered(text.removesuffix(TRUNCATED) + TRUNCATED, is_complete=False, template=origin)
    return Rendered(text, is_complete, template=origin)


def iter_pieces(template: Template) -> Iterator[Piece]:
    """Yield every piece that a template may produce, with the body of each loop once."""
    return _evaluate_parts(_list_parts(template), template.resolve)


def _list_parts(template: Template) -> list[_Part]:
    return [part for part in _iter_parts(template.source, quoted=template.is_quoted) if part.mark or part.text]


def _evaluate_parts(parts: Sequence[_Part], outer: Resolver) -> Iterator[Piece]:
    """A directive yields an empty piece, so that a caller can stop before its body is evaluated."""
    directives: list[_Directive] = []
    for number, (mark, source, line) in enumerate(parts):
        resolve = partial(_resolve_in_loops, tuple(directives), outer)
        if mark == "%{" and not _apply_directive(source, number, directives, resolve):
            yield Piece(Rendered(TRUNCATED, is_complete=False), line)
            return
        if any(directive.is_skipped for directive in directives):
            continue

        if mark == "${":
            value = to_rendered(evaluate_expression(source, resolve)) or Rendered(UNKNOWN_TEXT, is_complete=False)
        elif mark == "%{":
            value = Rendered("")
        else:
            value = Rendered(source)
        unknown = [directive for directive in directives if directive.condition is None]
        yield Piece(
            value,
            line,
            is_literal=not mark,
            needs_on=frozenset(directive.number for directive in unknown if not directive.is_in_else),
            needs_off=frozenset(directive.number for directive in unknown if directive.is_in_else),
        )


def _resolve_in_loops(
    directives: Sequence[_Directive], resolve: Resolver, name: str, arguments: Sequence[Evaluated] | None
) -> Evaluated:
    """A loop's variable is unknown, and hides a variable of `templatefile` that has its name."""
    if arguments is None and any(name in directive.variables for directive in directives):
        return None
    return resolve(name, arguments)


def _apply_directive(source: str, number: int, directives: list[_Directive], resolve: Resolver) -> bool:
    """Update the open directives. Return False if the rest of the template cannot be rendered."""
    if _IF.match(source):
        condition = None
        if not any(directive.is_skipped for directive in directives):
            condition = evaluate_expression(source.removeprefix("if"), resolve)
        if not isinstance(condition, bool):
            condition = None
        directives.append(_Directive(number, "endif", condition))
    elif loop := _FOR.match(source):
        directives.append(_Directive(number, "endfor", variables=loop.groups("")))
    elif directives and source == "else":
        directives[-1] = directives[-1]._replace(is_in_else=True)
    elif directives and source == directives[-1].closer:
        directives.pop()
    else:
        return False
    return len(directives) <= MAX_DEPTH


def _iter_parts(template: str, *, quoted: bool) -> Iterator[_Part]:
    scanner = ConfigScanner(template)
    decode = scanner.unescape if quoted else str
    position, line = 0, 1
    while mark := TEMPLATE_MARK.search(template, position):
        literal = decode(template[position : mark.start()])
        mark_line = line + template.count("\n", position, mark.start())
        if mark[0] in {"$${", "%%{"}:
            yield _Part("", literal + mark[0][1:], line)
            position, line = mark.end(), mark_line
            continue
        position = scanner.find_interpolation_end(mark.start())
        source = template[mark.end() : position - 1]
        # A `~` strips the adjacent white space, but in a file or a heredoc only from one line.
        if source.startswith("~"):
            earlier_lines, newline, last_line = literal[:-1].rpartition("\n")
            literal = literal.rstrip() if quoted else earlier_lines + newline + (last_line + literal[-1:]).rstrip()
        if source.endswith("~") and (space := _SPACE_TO_LINE_END.match(template, position)):
            position = space.end()
        yield _Part("", literal, line)
        yield _Part(mark[0], source.strip("~").strip(), mark_line)
        line = mark_line + template.count("\n", mark.start(), position)
    yield _Part("", decode(template[position:]), line)
