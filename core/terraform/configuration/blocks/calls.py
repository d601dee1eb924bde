"""Extract the `module` blocks of a directory, and evaluate their `source` and `version`."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from lockwarden.core.terraform.configuration.evaluation.constants import ConstantScope
from lockwarden.core.terraform.configuration.parsing.names import TESTS
from lockwarden.core.terraform.configuration.parsing.syntax import Attribute, Block, SourceFile, Text

_LOCAL_PREFIXES: Final = ("./", "../", ".\\", "..\\")


@dataclass(frozen=True, slots=True, kw_only=True)
class ChildModule:
    """A `module` block with its overrides applied."""

    name: str
    """For a test, the name of the `run` block."""
    source: str = ""
    """Empty if it is computed or missing. May contain secrets."""
    version: str | None = ""
    """Empty if absent, and None if computed."""
    definitions: str = ""
    """The expressions that a computed source or version depends on."""
    possible_sources: frozenset[str] = frozenset()
    """The possible values of a computed source, with `UNKNOWN_TEXT` for each unknown part. May contain secrets."""
    variables: frozenset[str] = frozenset()
    """The root module variables that were used to evaluate `source` and `version`."""
    path: str = ""
    line: int = 0
    """With `path`, the location of the block, or of the override that sets its `version`."""
    source_path: str = ""
    """The file that sets `source`."""
    arguments: Mapping[str, Attribute] = field(default_factory=dict, compare=False, repr=False)
    is_test: bool = False
    overrides_nothing: bool = False
    """Whether the block is in an override file, but no other file declares it."""

    @property
    def key(self) -> str:
        """The last part of the module's key in `modules.json`."""
        if not self.is_test:
            return self.name
        path = Path(self.path)
        stem = path.name.rsplit(".", 2)[0]
        if path.parent.name == TESTS:
            return f"test.{TESTS}.{stem}.{self.name}"
        return f"test.{stem}.{self.name}"

    @property
    def is_local(self) -> bool:
        return self.source.startswith(_LOCAL_PREFIXES)

    @property
    def is_computed(self) -> bool:
        return not self.source or self.version is None

    @property
    def has_expression(self) -> bool:
        """Whether `source` or `version` is not a string literal, even if its value is known."""
        arguments = (self.arguments[name] for name in ("source", "version") if name in self.arguments)
        return any(_get_literal(argument) is None for argument in arguments)


def extract_calls(files: Iterable[SourceFile]) -> tuple[ChildModule, ...]:
    """Return the calls in file order. Duplicates are preserved, although `init` rejects them."""
    calls: list[ChildModule] = []
    overrides = []
    for file in files:
        for name, block in _iter_module_blocks(file):
            call = ChildModule(name=name, path=file.path, line=file.line_offset + block.line, is_test=file.test)
            if file.override and not file.test:
                overrides.append((call, file, block))
            else:
                calls.append(_apply_arguments(call, file, block))

    indexes: dict[str, list[int]] = {}
    for index, call in enumerate(calls):
        if not call.is_test:
            indexes.setdefault(call.name, []).append(index)
    for override, file, block in overrides:
        if override.name not in indexes:
            calls.append(replace(override, overrides_nothing=True))
        for index in indexes.get(override.name, ()):
            calls[index] = _apply_arguments(calls[index], file, block)
    return tuple(calls)


def _iter_module_blocks(file: SourceFile) -> Iterator[tuple[str, Block]]:
    if not file.test:
        for block in file.body.get_blocks("module"):
            yield "".join(block.labels[:1]), block
        return
    for run in file.body.get_blocks("run"):
        for block in run.body.get_blocks("module"):
            yield "".join(run.labels[:1]), block


def _apply_arguments(call: ChildModule, file: SourceFile, block: Block) -> ChildModule:
    """An override replaces single arguments of the block that it matches."""
    arguments = {attribute.name: attribute for attribute in block.body.attributes}
    call = replace(call, arguments={**call.arguments, **arguments})
    if source := arguments.get("source"):
        call = replace(call, source=_get_literal(source) or "", source_path=file.path)
    if version := arguments.get("version"):
        call = replace(call, version=_get_literal(version), path=file.path, line=file.line_offset + block.line)
    return call


def _get_literal(attribute: Attribute) -> str | None:
    if isinstance(attribute.value, Text):
        return attribute.value.value
    return None


def evaluate_call(call: ChildModule, scope: ConstantScope) -> ChildModule:
    """Fill in a computed `source` and `version`, or else record what they depend on."""
    # The clients evaluate nothing in the `module` block of a test.
    if not call.is_computed or call.is_test:
        return call
    source_argument, version_argument = call.arguments.get("source"), call.arguments.get("version")
    if not call.source and (source := scope.evaluate(source_argument)):
        call = replace(call, source=source.value, variables=call.variables | source.variables)
    if call.version is None and (version := scope.evaluate(version_argument)):
        call = replace(call, version=version.value, variables=call.variables | version.variables)
    if not call.source and source_argument is not None:
        call = replace(call, possible_sources=scope.list_possible_values(source_argument))
    if call.is_computed:
        return replace(call, definitions=scope.describe(source_argument, version_argument))
    return replace(call, definitions="")
