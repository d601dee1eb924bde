"""Read the entries of `required_providers`. Since Terraform 1.17, they can refer to locals and variables."""

import dataclasses
import re
from collections.abc import Iterable, Iterator
from typing import Final, TypeGuard

from msgspec import Struct

from lockwarden.core.terraform.configuration.evaluation.constants import ConstantScope
from lockwarden.core.terraform.configuration.evaluation.expressions import UNKNOWN_TEXT, list_references
from lockwarden.core.terraform.configuration.parsing.members import find_member
from lockwarden.core.terraform.configuration.parsing.syntax import (
    COMPUTED,
    Attribute,
    Block,
    SourceFile,
    Table,
    Text,
    Value,
)
from lockwarden.core.terraform.configuration.unknowns.invalid_values import (
    Rejection,
    check_constraint,
    check_source,
    reject_number,
)
from lockwarden.core.terraform.configuration.unknowns.unknown_constraints import (
    UnknownConstraint,
    describe_unknown_constraint,
)
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart
from lockwarden.core.values import Client
from lockwarden.core.values.text.late_patterns import LazyPattern

_JSON_COMMENT: Final = "//"
_EVALUATED_ARGUMENTS: Final = ("source", "version")
_KNOWN_ARGUMENTS: Final = frozenset({*_EVALUATED_ARGUMENTS, "configuration_aliases", _JSON_COMMENT})
_NUMBER: Final = LazyPattern(r"[0-9][0-9.]{0,30}")
_COMPUTATION: Final = LazyPattern(rf"\b(?:local|var)\b|[(?]|[$%]\{{|<<|{UNKNOWN_TEXT}")
"""An entry without any of these computes nothing, so a value that is not a string is a mistake."""


class Declaration(Struct, frozen=True, kw_only=True):
    """One entry of `required_providers`."""

    file: SourceFile
    entry: Attribute
    arguments: tuple[tuple[str | None, Value], ...]
    """With the value of each expression that could be evaluated. A name that is not known is None."""
    uses_variable: bool = False
    default_variables: frozenset[str] = frozenset()
    """The root variables whose defaults were used to evaluate the arguments."""

    @property
    def name(self) -> str:
        return self.entry.name.lower()

    @property
    def has_computed_name(self) -> bool:
        """Whether a Terragrunt `generate` block completes the name at run time."""
        return UNKNOWN_TEXT in self.name

    def get_values(self, name: str | None) -> list[Value]:
        return [value for key, value in self.arguments if key == name]

    @property
    def sources(self) -> set[str] | None:
        """None if any is unknown."""
        values = self.get_values("source")
        if self.get_values(None) or not all(isinstance(value, Text) for value in values):
            return None
        return {value.value for value in values if isinstance(value, Text)} or {self.name}

    @property
    def versions(self) -> list[Value]:
        if self._find_misspelled_version():
            return [COMPUTED]
        return self.get_values("version")

    @property
    def has_evaluated_version(self) -> bool:
        return any(key == "version" and not isinstance(value, Text) for key, value in _list_arguments(self.entry))

    @property
    def is_computed(self) -> bool:
        """Whether an expression in `source` or `version` is left that could not be evaluated."""
        return self.sources is None or not all(isinstance(value, Text) for value in self.get_values("version"))

    @property
    def unknown_arguments(self) -> list[str]:
        return [key for key, _ in self.arguments if key is not None and key not in _KNOWN_ARGUMENTS]

    @property
    def version_offset(self) -> int:
        return self.find_offset(self._find_misspelled_version() or "version")

    def list_arguments_with_references(self) -> list[str]:
        if not list_references(self.entry.expression):
            return []  # Saves scanning the entry.
        return [name for name in _EVALUATED_ARGUMENTS if list_references(find_member(self.entry, name))]

    def find_offset(self, name: str) -> int:
        """Count the lines from the entry to one of its arguments, for which the parser keeps no line."""
        for offset, line in enumerate(self.entry.expression.split("\n")):
            is_comment = line.lstrip().startswith(("#", "//"))
            if not is_comment and re.search(rf'\b{re.escape(name)}"?\s*[=:]', line):
                return offset
        return 0

    def _find_misspelled_version(self) -> str:
        """Return the name of an unknown argument that holds the entry's only constraint."""
        if self.get_values("version"):
            return ""
        for key, value in self.arguments:
            if key and key not in _KNOWN_ARGUMENTS and is_known(value) and check_constraint(value.value) is None:
                return key
        return ""

    def check_syntax(self) -> Rejection | None:
        """Return a mistake that hides the constraint, other than one inside a string."""
        if name := self._find_misspelled_version():
            message = f"`init` rejects the argument `{name}` of provider {self.name}"
            return Rejection(message, "rename it to `version`", is_mistake=True)
        expression = self.entry.expression
        if not self.is_computed or not isinstance(self.entry.value, Table) or not expression:
            return None
        if self.has_evaluated_version and (number := _NUMBER.fullmatch(find_member(self.entry, "version"))):
            return reject_number(number[0])
        if _COMPUTATION.search(expression):
            return None
        return Rejection(
            f"`init` rejects the requirement for provider {self.name}",
            'write `source` and `version` on separate lines, each as one string, such as version = ">= 1.2, < 2.0"',
        )

    def iter_invalid_sources(self, client: Client) -> Iterator[tuple[str, Rejection]]:
        for value in self.get_values("source"):
            if is_known(value) and (rejection := check_source(value.value, client)):
                yield value.value, rejection

    def find_unassigned_constraint(self, client: Client) -> UnknownConstraint | None:
        """Return the entry's constraint, if it may have one, but the address that it applies to is not known."""
        if not self.versions and not self.get_values(None):
            return None
        for _, rejection in self.iter_invalid_sources(client):
            return describe_unknown_constraint(rejection, self.file.path, self._line + self.find_offset("source"))
        if self.sources is not None and not any(UNKNOWN_TEXT in source for source in self.sources):
            return None
        return describe_unknown_constraint(self.check_syntax(), self.file.path, self._line + self.version_offset)

    def list_gaps(self) -> list[str]:
        """An unknown `version` is no gap, because it cannot affect another provider."""
        gaps = []
        if self.sources is None:
            gaps.append(f"the `source` of provider {self.name} is not a literal string")
        if self.unknown_arguments and not self._find_misspelled_version():
            gaps.append(f"Lockwarden does not know the argument `{self.unknown_arguments[0]}` of provider {self.name}")
        return gaps

    def describe_unread(self, scope: ConstantScope) -> UnreadPart | None:
        """Describe what is unknown, so that a change to it is noticed. A mistake has a finding of its own."""
        is_fully_read = not self.is_computed and not self.unknown_arguments
        if is_fully_read or self.check_syntax():
            return None
        gaps = self.list_gaps()
        reason = next(iter(gaps), f"Lockwarden cannot evaluate the `version` of provider {self.name}")
        origin = f"{self.name}\n{self.arguments}\n{scope.describe(self.entry)}"
        return UnreadPart(
            reason=reason,
            path=self.file.path,
            line=self._line + self.version_offset,
            origin=origin,
            is_computed_version=not gaps,
        )

    @property
    def _line(self) -> int:
        return self.file.line_offset + self.entry.line


def is_known(value: Value) -> TypeGuard[Text]:
    """A string that Terragrunt completes at run time may well be valid."""
    return isinstance(value, Text) and UNKNOWN_TEXT not in value.value


def read_declarations(files: Iterable[SourceFile], scope: ConstantScope) -> list[Declaration]:
    """Return a module's entries. Override files must come last, and replace a whole entry."""
    by_name: dict[str, list[Declaration]] = {}
    for file in files:
        for entry in _iter_entries(file):
            declaration = _evaluate_entry(file, entry, scope)
            if file.override:
                by_name.pop(declaration.name, None)
            by_name.setdefault(declaration.name, []).append(declaration)
    return [declaration for declarations in by_name.values() for declaration in declarations]


def has_computed_declaration(file: SourceFile) -> bool:
    """Return whether an entry may refer to locals and variables."""
    arguments = (argument for entry in _iter_entries(file) for argument in _list_arguments(entry))
    return any(key != "configuration_aliases" and not isinstance(value, Text) for key, value in arguments)


def _iter_entries(file: SourceFile) -> Iterator[Attribute]:
    if file.test:
        return
    for terraform in file.body.get_blocks("terraform"):
        for block in terraform.body.get_blocks("required_providers"):
            yield from (entry for entry in block.body.attributes if entry.name != _JSON_COMMENT)
            yield from map(_convert_block, block.body.blocks)


def _convert_block(block: Block) -> Attribute:
    """No client accepts a block here yet, so it becomes an entry of which nothing is known."""
    expression = "\n".join(attribute.expression for attribute in block.body.attributes)
    return Attribute(block.type, COMPUTED, block.line, expression=expression)


def _list_arguments(entry: Attribute) -> tuple[tuple[str | None, Value], ...]:
    if isinstance(entry.value, Table):
        return entry.value.entries
    if isinstance(entry.value, Text):
        return (("version", entry.value),)  # The legacy syntax has only a version.
    return ((None, COMPUTED),)


def _evaluate_entry(file: SourceFile, entry: Attribute, scope: ConstantScope) -> Declaration:
    arguments = []
    variables: set[str] = set()
    for key, value in _list_arguments(entry):
        constant = None
        # `init` converts no number here, although the evaluator would.
        is_expression = not isinstance(value, Text) and not _NUMBER.fullmatch(find_member(entry, "version"))
        if key in _EVALUATED_ARGUMENTS and is_expression:
            # The parser keeps only the text of the whole entry.
            constant = scope.evaluate(dataclasses.replace(entry, expression=f"({entry.expression}\n).{key}"))
        if constant is None:
            arguments.append((key, value))
        else:
            arguments.append((key, Text(constant.value)))
            variables |= constant.variables
    return Declaration(
        file=file,
        entry=entry,
        arguments=tuple(arguments),
        uses_variable=scope.uses_variable(entry),
        default_variables=frozenset(variables),
    )
