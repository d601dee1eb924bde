"""Read what a Terragrunt unit passes to the client: options of `init`, and values for variables."""

import dataclasses
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.terraform.configuration.evaluation.expressions import (
    LazyObject,
    get_attribute,
    list_term_values,
    to_partial_string,
    to_string,
)
from lockwarden.core.terraform.configuration.inputs.root_inputs import describe_assignments
from lockwarden.core.terraform.configuration.inputs.variable_files import VARIABLE_FILE_SUFFIXES
from lockwarden.core.terraform.configuration.parsing.members import find_member
from lockwarden.core.terraform.configuration.parsing.syntax import Attribute, Block, Body, UnreadableProblem
from lockwarden.core.terraform.configuration.terragrunt.scope import Evaluation, Scope
from lockwarden.core.terraform.configuration.terragrunt_model.unit import UpgradeArgument

_UPGRADE: Final = re.compile(r"(?<!\S)--?upgrade(?:=(?!(?:false|False|FALSE|f|F|0)\b)\S+)?(?!\S)")
_INIT_VARIABLE: Final = re.compile(r"\bTF_CLI_ARGS(?:_init)?\b")
INIT_COMMAND_LIST: Final = re.compile(r"\b(?:get_terraform_commands_that_need_input|accept_input)\b")
"""The only one of Terragrunt's command lists that has `init`, as a function and as a field of `commands`."""
_PRECEDENCE_SETTINGS: Final = ("kind", "nullable")
"""The arguments of a `variables` block that decide whether an input wins over a variable file or a default."""


def _list_extra_arguments(scopes: Sequence[Scope]) -> list[tuple[Scope, Block]]:
    """A later block replaces one with the same label."""
    by_label = {}
    for scope in scopes:
        for terraform in scope.body.get_blocks("terraform"):
            for block in terraform.body.get_blocks("extra_arguments"):
                by_label[block.labels] = scope, block
    return list(by_label.values())


def iter_upgrade_arguments(
    scopes: Sequence[Scope], list_definitions: Callable[[Scope, Attribute], list[str]]
) -> Iterator[UpgradeArgument]:
    """Yield the `extra_arguments` that pass `-upgrade` to `init`, under any condition.

    `list_definitions` returns an attribute's expression, and the expressions that it refers to.
    """
    for scope, block in _list_extra_arguments(scopes):
        commands = block.body.get_attribute("commands")
        if commands is None or not _has_init(list_definitions(scope, commands)):
            continue
        for attribute in block.body.attributes:
            if attribute.name not in {"arguments", "env_vars"}:
                continue
            definitions = list_definitions(scope, attribute)
            reaches_init = attribute.name == "arguments" or any(map(_INIT_VARIABLE.search, definitions))
            if reaches_init and any(map(_UPGRADE.search, _iter_strings(definitions))):
                yield UpgradeArgument(path=str(scope.path), line=attribute.line)


def _has_init(definitions: Sequence[str]) -> bool:
    return "init" in _iter_strings(definitions) or any(map(INIT_COMMAND_LIST.search, definitions))


def _iter_strings(expressions: Sequence[str]) -> Iterator[str]:
    """Yield the string literals. A search of the text would also find those in comments."""
    for expression in expressions:
        yield from map(to_partial_string, list_term_values(expression, lambda *_: None))


def list_input_bodies(scope: Scope) -> list[Body]:
    """Return the bodies that have `inputs`: the file's own, and those of its `variables` blocks."""
    bodies = (scope.body, *(block.body for block in scope.body.get_blocks("variables")))
    return [body for body in bodies if body.get_values("inputs")]


def list_precedence_settings(body: Body) -> tuple[Attribute, ...]:
    return tuple(attribute for attribute in body.attributes if attribute.name in _PRECEDENCE_SETTINGS)


def find_input(scope: Scope, body: Body, name: str) -> str | None:
    """Return one value of a body's `inputs`, an empty string if the body does not set it, or None if it is unknown."""
    inputs = scope.evaluate(body, "inputs")
    if not isinstance(inputs, LazyObject):
        return None
    if inputs.names is not None and name not in inputs.names:
        return ""
    return to_string(get_attribute(inputs, name))


def isolate_input(body: Body, name: str) -> Attribute:
    """Return a body's `inputs`, reduced to one value if possible. Most changes edit some other input."""
    inputs = next(attribute for attribute in body.attributes if attribute.name == "inputs")
    return dataclasses.replace(inputs, expression=find_member(inputs, name) or inputs.expression)


def iter_argument_assignments(
    scopes: Sequence[Scope], name: str, directory: Path, evaluation: Evaluation
) -> Iterator[str]:
    """Yield the texts through which the `extra_arguments` of the unit in `directory` may set a variable."""
    evaluation.trace = []
    for scope, block in _list_extra_arguments(scopes):
        scope.evaluate_all(block.body)
    assignment = re.compile(rf"\bTF_VAR_{re.escape(name)}\b|\b{re.escape(name)}=")
    if any(map(assignment.search, evaluation.trace)):
        yield from evaluation.trace
    for text in evaluation.traced_strings:
        if text.endswith((*VARIABLE_FILE_SUFFIXES, ".json")):
            path = evaluation.locate(directory / text.removeprefix("-var-file="))
            with suppress(UnreadableProblem):  # An optional file need not exist.
                yield describe_assignments(path, name, evaluation.files)
