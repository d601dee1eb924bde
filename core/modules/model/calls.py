"""Extract a directory's module calls, applying override files."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from msgspec import Struct
from msgspec.structs import replace as replace_struct

from lockwarden.core.modules.model.pinning import (
    Pinning,
    SourceClassification,
    classify_invalid_source,
    classify_module_source,
    classify_unknown_source,
)
from lockwarden.core.modules.model.sources import ModuleSource, parse_module_source
from lockwarden.core.tfconfig.constants import ConstantScope
from lockwarden.core.tfconfig.syntax import Attribute, Block, Body, Reference, Span, Text, Value
from lockwarden.core.values.errors import ModuleSourceError

_MAX_QUOTED_LENGTH: Final = 100


class CallsFile(Struct, frozen=True, kw_only=True):
    """A parsed configuration file."""

    path: str
    """The display path."""
    file: str = ""
    """The absolute path."""
    body: Body
    override: bool = False
    test: bool = False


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
    arguments: Mapping[str, Attribute] = field(default_factory=dict, compare=False, repr=False)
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


def extract_module_calls(files: Iterable[CallsFile]) -> tuple[ModuleCall, ...]:
    """Return the calls in file order. Duplicates are preserved, although `init` rejects them."""
    all_files = tuple(files)
    calls = [call for file in all_files if not file.override or file.test for call in _iter_calls(file)]
    for file in all_files:
        if file.override and not file.test:
            for override in _iter_module_blocks(file):
                _apply_override(calls, file, *override)
    return tuple(calls)


def _iter_calls(file: CallsFile) -> Iterator[ModuleCall]:
    for name, block in _iter_module_blocks(file):
        empty = ModuleCall(
            name=name,
            path=file.path,
            line=block.line,
            file=file.file,
            test=file.test,
            invalid_reason="the `module` block has no `source`",
        )
        yield _apply_attributes(empty, file, block)


def _iter_module_blocks(file: CallsFile) -> Iterator[tuple[str, Block]]:
    if not file.test:
        yield from ((block.labels[0] if block.labels else "", block) for block in file.body.get_blocks("module"))
        return
    for run in file.body.get_blocks("run"):
        name = run.labels[0] if run.labels else ""
        yield from ((name, block) for block in run.body.get_blocks("module"))


def _apply_override(calls: list[ModuleCall], file: CallsFile, name: str, block: Block) -> None:
    indexes = [index for index, call in enumerate(calls) if call.name == name and not call.test]
    for index in indexes:
        calls[index] = _apply_attributes(calls[index], file, block)
    if not indexes:
        reason = "the override file overrides a `module` block that does not exist"
        calls.append(ModuleCall(name=name, path=file.path, line=block.line, file=file.file, invalid_reason=reason))


def _apply_attributes(call: ModuleCall, file: CallsFile, block: Block) -> ModuleCall:
    for attribute in block.body.attributes:
        text = attribute.value.value if isinstance(attribute.value, Text) else ""
        unknown_reason = _explain_unknown_value(attribute.name, attribute.value)
        if attribute.name == "source":
            call = replace(
                call,
                path=file.path,
                line=attribute.line,
                file=file.file,
                span=attribute.span,
                source=text,
                source_unknown=unknown_reason,
                invalid_reason="" if text or unknown_reason else "`source` is empty",
            )
        elif attribute.name == "version":
            call = replace(call, version=text, versioned=True, version_unknown=unknown_reason)
    return replace(
        call, arguments={**call.arguments, **{attribute.name: attribute for attribute in block.body.attributes}}
    )


def _explain_unknown_value(name: str, value: Value) -> str:
    """Return why a value cannot be determined, or an empty string for a literal."""
    if isinstance(value, Text):
        return ""
    if isinstance(value, Reference):
        return f"`{name}` depends on {'.'.join(value.names)[:_MAX_QUOTED_LENGTH]}, which is only known at run time"
    return f"`{name}` is an expression that is only known at run time"


def evaluate_call(call: ModuleCall, scope: ConstantScope) -> ModuleCall:
    """Fill in the call's `source` and `version` if they are constant expressions."""
    if call.source_unknown and (source := scope.evaluate(call.arguments.get("source"))):
        call = replace(call, source=source.value, source_unknown="", is_indirect=True, variables=source.variables)
    if call.version_unknown and (version := scope.evaluate(call.arguments.get("version"))):
        call = replace(call, version=version.value, version_unknown="", variables=call.variables | version.variables)
    return call
