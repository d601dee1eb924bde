"""A module call as the module checks and their reports see it."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Final

from msgspec.structs import replace as replace_struct

from lockwarden.core.review.modules.model.pinning import (
    Pinning,
    SourceClassification,
    classify_invalid_source,
    classify_module_source,
    classify_unknown_source,
)
from lockwarden.core.review.modules.model.sources import ModuleSource, parse_module_source
from lockwarden.core.terraform.configuration.blocks.calls import ChildModule
from lockwarden.core.terraform.configuration.parsing.syntax import Reference, Span, Text, Value
from lockwarden.core.values.errors import ModuleSourceError

_MAX_QUOTED_LENGTH: Final = 100


@dataclass(frozen=True, slots=True, kw_only=True)
class ModuleCall:
    """A `module` block with its overrides applied."""

    name: str
    path: str
    """The file that sets `source`, or else the file that declares the block."""
    line: int
    file: str = ""
    """The absolute path."""
    span: Span | None = None
    """The position of the source string. None if it is not a literal."""
    source: str = field(default="", repr=False)
    """May contain secrets. Empty if it is not constant."""
    version: str = ""
    """The version constraint. Empty if it is absent or not constant."""
    versioned: bool = False
    source_unknown: str = ""
    """Why the source cannot be determined, or an empty string."""
    version_unknown: str = ""
    invalid_reason: str = ""
    """Why `init` would reject the call regardless of its source, or an empty string."""
    test: bool = False
    """Whether the call is in a test's `run` block."""
    is_indirect: bool = False
    """Whether the source is not written at `path` and `line`, because it is computed or is in a downloaded package."""
    is_terragrunt: bool = False
    """Whether this is the `source` of a Terragrunt unit."""
    variables: frozenset[str] = frozenset()
    """The root module variables that were used to evaluate `source` and `version`."""

    def parse_source(self, default_registry: str) -> ModuleSource:
        """Parse the source address. Raises ModuleSourceError."""
        return parse_module_source(self.source, versioned=self.versioned, default_registry=default_registry)

    def classify(self, default_registry: str) -> SourceClassification:
        """Determine how tightly the call pins its module."""
        if self.invalid_reason:
            return SourceClassification(kind="", pinning=Pinning.REFUSED, reason=self.invalid_reason)
        if self.source_unknown:
            return classify_unknown_source(self.source_unknown)
        try:
            classification = classify_module_source(self.parse_source(default_registry), self.version)
        except ModuleSourceError as error:
            return classify_invalid_source(error)
        if self.version_unknown and classification.pinning is not Pinning.REFUSED:
            return replace_struct(classification, pinning=Pinning.UNKNOWN, reason=self.version_unknown)
        return classification


def describe_call(child: ChildModule, format_path: Callable[[str], str]) -> ModuleCall:
    """`format_path` converts an absolute path for display."""
    file = child.source_path or child.path
    call = ModuleCall(
        name=child.name,
        path=format_path(file),
        file=file,
        line=child.line,
        source=child.source,
        version=child.version or "",
        test=child.is_test,
        variables=child.variables,
    )
    if version := child.arguments.get("version"):
        call = replace(call, versioned=True)
        if child.version is None:
            call = replace(call, version_unknown=_explain_unknown_value("version", version.value))

    source = child.arguments.get("source")
    if child.overrides_nothing:
        return replace(call, invalid_reason="the override file overrides a `module` block that does not exist")
    if source is None:
        return replace(call, invalid_reason="the `module` block has no `source`")
    call = replace(call, line=source.line, span=source.span)
    is_literal = isinstance(source.value, Text)
    if child.source:
        return replace(call, is_indirect=not is_literal)
    if is_literal:
        return replace(call, invalid_reason="`source` is empty")
    return replace(call, source_unknown=_explain_unknown_value("source", source.value))


def _explain_unknown_value(name: str, value: Value) -> str:
    if isinstance(value, Reference):
        return f"`{name}` depends on {'.'.join(value.names)[:_MAX_QUOTED_LENGTH]}, which is only known at run time"
    return f"`{name}` is an expression that is only known at run time"
