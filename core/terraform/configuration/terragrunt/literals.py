"""Show the literal parts of Terragrunt's templates as configurations, so that their constraints can be edited."""

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from lockwarden.core.terraform.configuration.evaluation.expressions import HEREDOC, TEMPLATE_MARK
from lockwarden.core.terraform.configuration.parsing.files import parse_configuration
from lockwarden.core.terraform.configuration.parsing.lexer import ConfigScanner
from lockwarden.core.terraform.configuration.parsing.syntax import Block, Body, UnreadableProblem

_PLACEHOLDER: Final = "lockwarden_interpolation"
_PLACEHOLDER_LINE: Final = re.compile(rf"^(?>[ \t]*+{_PLACEHOLDER})++[ \t\r]*+$", re.MULTILINE)
"""Such a line inserts whole arguments or blocks, and a name alone would be a syntax error."""


def iter_template_bodies(data: bytes, name: str) -> Iterator[Body]:
    """Yield each `generate` block's heredoc, or else the whole file as a template. Lines are those of the file.

    A body has all branches of the template's directives, and a placeholder for each interpolation.
    """
    for template in _iter_templates(data, name):
        generated_name = "generated.tf"
        if template.lstrip().startswith("{"):
            generated_name = "generated.tf.json"
        with suppress(UnreadableProblem):  # A block may generate any kind of file.
            yield parse_configuration(_mask_expressions(template).encode(), generated_name)


def _iter_templates(data: bytes, name: str) -> Iterator[str]:
    blocks: tuple[Block, ...] = ()
    with suppress(UnreadableProblem):
        blocks = parse_configuration(data, name).get_blocks("generate")
    if not blocks:
        yield data.decode(errors="replace")
    for block in blocks:
        contents = block.body.get_attribute("contents")
        if contents is not None and (heredoc := HEREDOC.fullmatch(contents.expression.strip())):
            yield "\n" * contents.line + heredoc[1]


def _mask_expressions(template: str) -> str:
    scanner = ConfigScanner(template)
    parts, position = [], 0
    for mark in TEMPLATE_MARK.finditer(template):
        is_escaped = mark[0] in {"$${", "%%{"}
        if is_escaped or mark.start() < position:
            continue
        parts.append(template[position : mark.start()])
        position = scanner.find_interpolation_end(mark.start())
        if mark[0] == "${":
            parts.append(_PLACEHOLDER)
        parts.append("\n" * template.count("\n", mark.start(), position))
    return _PLACEHOLDER_LINE.sub("", "".join([*parts, template[position:]]))
