"""Read a generated configuration past the `%{ if }` and `%{ for }` directives that cannot be evaluated.

Most of them only set a provider's role or tags. To find out, the template is rendered once with every such directive
off, and once with each of them on. A directive is skipped if the file requires the same either way.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import lru_cache
from typing import Final, NamedTuple

from lockwarden.core.terraform.configuration.evaluation.expressions import (
    MAX_LENGTH,
    TRUNCATED,
    Piece,
    Rendered,
    Template,
    iter_pieces,
)
from lockwarden.core.terraform.configuration.parsing.files import parse_configuration
from lockwarden.core.terraform.configuration.parsing.syntax import Block, Body, SourceFile, UnreadableProblem
from lockwarden.core.terraform.configuration.requirements import build_module

_MAX_COMPARED_LENGTH: Final = 512 * 1024
"""Limit on all renderings of one template together, because each is parsed."""
_VALUE_BLOCKS: Final = ("locals", "variable", "module")
"""The blocks whose values can reach a `source` or a `version` in another file."""


class Contents(NamedTuple):
    text: str
    source_lines: tuple[int, ...] = ()
    """The template's line for each line of the text. Empty if they are the same."""


class _Effect(NamedTuple):
    """What a file contributes to the requirements of its module."""

    constraints: frozenset[object]
    providers: frozenset[object]
    settings: tuple[object, ...]


def read_contents(rendered: Rendered, name: str) -> Contents:
    """Return the configuration that a `generate` block writes to the file `name`. Never raises."""
    template, text = rendered.template, rendered.text
    if template is None:
        return Contents(text)
    keeps_lines = "%{" not in template.source and template.source.count("\n") == text.count("\n")
    if keeps_lines:
        return Contents(text)

    pieces = _list_pieces(template)
    if text.endswith(TRUNCATED):
        with suppress(UnreadableProblem):
            text = _skip_directives(pieces, name)
    if template.is_quoted:
        return Contents(text)
    return Contents(text, _list_source_lines(_select(pieces)))


def _list_pieces(template: Template) -> list[Piece]:
    pieces: list[Piece] = []
    length = 0
    for piece in iter_pieces(template):
        length += len(piece.value.text)
        if length > MAX_LENGTH:
            return [*pieces, Piece(Rendered(TRUNCATED, is_complete=False), piece.line)]
        pieces.append(piece)
    return pieces


def _skip_directives(pieces: Sequence[Piece], name: str) -> str:
    """Return the text that no directive affects. Raises UnreadableProblem if a constraint may vary."""
    # A nested directive can be on only together with those around it.
    cases = dict.fromkeys(piece.needs_on for piece in pieces if piece.needs_on)
    everything = _join(pieces)
    if TRUNCATED in everything or len(cases) * (len(everything) + len(pieces)) > _MAX_COMPARED_LENGTH:
        raise UnreadableProblem("the template is invalid or too large")

    text = _join(_select(pieces))
    usual = _find_effect(_render(pieces), name)
    effects = {case: _find_effect(_render(pieces, case), name) for case in cases}

    # 1. A constraint that exists only sometimes must not look absent or certain.
    if any(effect.constraints != usual.constraints for effect in effects.values()):
        raise UnreadableProblem("a directive changes a version constraint")

    # 2. Usually no directive matters.
    relevant = [case for case, effect in effects.items() if effect != usual]
    if not relevant:
        return text

    # 3. Otherwise only the blocks that never change are certain, and the root is partly read.
    certain = _keep_constant_blocks(_render(pieces), [_join(_select(pieces, case)) for case in relevant], name)
    if _find_effect(certain, name).constraints != usual.constraints:
        raise UnreadableProblem("a directive changes a block that has a version constraint")
    return certain.text + TRUNCATED


def _keep_constant_blocks(usual: Contents, others: Iterable[str], name: str) -> Contents:
    """Empty the lines of each block that another rendering lacks or changes."""
    blocks = _parse(usual.text, name).blocks
    constant = set(map(_identify, blocks))
    for text in others:
        constant.intersection_update(map(_identify, _parse(text, name).blocks))

    is_constant_by_line = {block.line: _identify(block) in constant for block in blocks}
    lines, is_constant = usual.text.split("\n"), True
    for index in range(len(lines)):
        is_constant = is_constant_by_line.get(index + 1, is_constant)
        if not is_constant:
            lines[index] = ""
    return usual._replace(text="\n".join(lines))


def _identify(block: Block) -> object:
    """Blocks compare equal even if their computed values differ."""
    return block, tuple(attribute.expression for attribute in block.body.attributes)


def _render(pieces: Iterable[Piece], on: frozenset[int] = frozenset()) -> Contents:
    selected = _select(pieces, on)
    return Contents(_join(selected), _list_source_lines(selected))


def _select(pieces: Iterable[Piece], on: frozenset[int] = frozenset()) -> list[Piece]:
    return [piece for piece in pieces if piece.needs_on <= on and piece.needs_off.isdisjoint(on)]


def _join(pieces: Iterable[Piece]) -> str:
    return "".join(piece.value.text for piece in pieces)


def _parse(text: str, name: str) -> Body:
    return parse_configuration(text.encode(errors="replace"), name)


@lru_cache(maxsize=256)  # Units mostly share their templates.
def _find_effect(contents: Contents, name: str) -> _Effect:
    """Raises UnreadableProblem."""
    body = _parse(contents.text, name)
    module = build_module([SourceFile(body=body)])
    requirements = module.requirements
    if module.own_gaps or any(item.constraints is None for item in requirements):
        raise UnreadableProblem("two unknown requirements cannot be compared")

    values = list(map(_identify, body.get_blocks(*_VALUE_BLOCKS)))
    # If both branches repeat a constraint, an edit would reach only one of them. So its line must be the same too.
    constraints = [
        (item.addresses, item.constraints, contents.source_lines[item.version_line - 1])
        for item in requirements
        if item.constraints
    ]
    return _Effect(
        constraints=frozenset(constraints),
        providers=frozenset((item.local_name, item.addresses, item.is_implied) for item in requirements),
        settings=(values, module.remote_backend, module.has_language_block, body.get_blocks("removed")),
    )


def _list_source_lines(pieces: Iterable[Piece]) -> tuple[int, ...]:
    """A generated line belongs to the template's line that has its first visible character."""
    lines, is_blank = [1], True
    for piece in pieces:
        line = piece.line
        for index, text in enumerate(piece.value.text.split("\n")):
            if index:
                # All lines of an interpolated value belong to the line of its `${`.
                if piece.is_literal:
                    line += 1
                lines.append(line)
                is_blank = True
            if is_blank and text.strip():
                lines[-1], is_blank = line, False
    return tuple(lines)
