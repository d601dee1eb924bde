"""Find where a Terragrunt stack places its units, and what it passes to them.

A stack copies each unit to `.terragrunt-stack/PATH`, and runs it there. A unit's includes and relative paths therefore
start from that directory, not from the catalog that holds its files and its lock file.
"""

import os
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.terraform.configuration.evaluation.expressions import UNKNOWN_TEXT, Evaluated, to_partial_string
from lockwarden.core.terraform.configuration.inputs.input_paths import RecordedFiles
from lockwarden.core.terraform.configuration.inputs.unknown_paths import build_pattern
from lockwarden.core.terraform.configuration.parsing.names import GENERATED_STACK_DIRECTORY, STACK_FILE, UNIT_FILE
from lockwarden.core.terraform.configuration.parsing.syntax import Block, UnreadableProblem
from lockwarden.core.terraform.configuration.terragrunt.expansions import read_elements
from lockwarden.core.terraform.configuration.terragrunt.scope import Evaluation, Scope, ValuesLoader, load_values_file
from lockwarden.core.terraform.configuration.terragrunt.settings import UnknownSetting, iter_unknown_settings
from lockwarden.core.terraform.configuration.terragrunt_model.invalid_stacks import InvalidStack, describe_invalid_stack
from lockwarden.core.terraform.configuration.terragrunt_model.placements import BlockName, PlacedUnit, Placement

_AUTOINCLUDE_FILE: Final = "terragrunt.autoinclude.stack.hcl"
_MAX_DEPTH: Final = 8
_MAX_BLOCKS: Final = 2_000
"""Limits per stack. A stack that contains itself has no end."""
_REMOTE_SOURCE: Final = re.compile(r"\w+::|\w+://|[\w-]+@|[\w-]+\.[\w.-]+/")
"""The start of a source such as `git::…`, `https://…`, `git@…` or `github.com/…`."""
_UNKNOWN_UNIT: Final = "the Terragrunt stack has a unit whose `source` is not a unit in this repository"


class Copy(NamedTuple):
    """A unit or nested stack, as it is after `terragrunt stack generate`."""

    directory: Path
    """Has `UNKNOWN_TEXT` in place of each unknown part. Any name there gives the same parent directories."""
    source: Path
    values: ValuesLoader | None = None
    """None if no stack sets `values`."""
    autoinclude: Scope | None = None
    """The stack's `autoinclude` block. Terragrunt evaluates its expressions in the stack's file."""
    unknown_settings: tuple[UnknownSetting, ...] = ()
    """Those of every block that leads to this copy."""
    is_expanded: bool = False
    may_be_disabled: bool = False
    """Whether a block that leads to this copy has a computed `enabled`."""

    @property
    def is_directory_known(self) -> bool:
        return UNKNOWN_TEXT not in str(self.directory)

    def open_file(self, name: str, evaluation: Evaluation) -> Scope:
        """Raises UnreadableProblem."""
        values = self.values or evaluation.cache_values(partial(load_values_file, self.directory, evaluation))
        return Scope(self.directory / name, self.directory, evaluation, load_values=values)

    def list_overrides(self, name: str, own: Scope, evaluation: Evaluation) -> list[Scope]:
        """Return the `autoinclude` block, or else the file that it would replace. Raises UnreadableProblem."""
        if self.autoinclude is not None:
            return [self.autoinclude]
        if evaluation.has_file(self.directory / name):
            return [own.open_beside(name)]
        return []


class _Component(NamedTuple):
    """A `unit` or `stack` block, with the scope of its expressions."""

    scope: Scope
    block: Block

    def list_elements(self) -> dict[str, Mapping[str, Evaluated]]:
        """Empty if the block has no `expansion`, or if its elements are unknown."""
        expansions = self.block.body.get_blocks("expansion")
        return read_elements(self.scope, expansions[0]) if expansions else {}

    def bind(self, element: Mapping[str, Evaluated]) -> _Component:
        """Return the component of one element. With an empty mapping, it stands for all elements."""
        expansions = self.block.body.get_blocks("expansion")
        return self._replace(scope=self.scope.with_expansion(expansions[0], element)) if expansions else self


class StackContents(NamedTuple):
    units: tuple[PlacedUnit, ...]
    gaps: tuple[str, ...]
    errors: tuple[InvalidStack, ...]
    replaced_directories: tuple[Path, ...]


def list_placed_units(stack: Path, files: RecordedFiles) -> StackContents:
    """Return the local units and nested stacks of a stack, and the reasons why any are missing."""
    contents = _walk_stack(stack, files, reads_elements=True)
    # Nested expansions multiply. One copy for each block is then better than none for the last blocks.
    if len(contents.units) >= _MAX_BLOCKS and any(unit.is_expanded for unit in contents.units):
        return _walk_stack(stack, files, reads_elements=False)
    return contents


def _walk_stack(stack: Path, files: RecordedFiles, *, reads_elements: bool) -> StackContents:
    units: list[PlacedUnit] = []
    gaps: list[str] = []
    errors: list[InvalidStack] = []
    replaced: list[Path] = []
    pending = [(Placement(stack, ()), Copy(stack, stack), Evaluation(files=files))]
    while pending:
        outer, stack_copy, evaluation = pending.pop()
        try:
            components = _list_components(stack_copy, evaluation, gaps)
            for file in evaluation.unknown_files:  # An `include` with a computed path may add any unit.
                pattern = build_pattern(file.text, file.directory, "", locate=evaluation.locate)
                files.note_unknown(pattern, stack_copy.source / STACK_FILE, 0)
            for name, component in _expand(components, reads_elements=reads_elements):
                placement = Placement(stack, (*outer.blocks, name))
                if len(units) >= _MAX_BLOCKS or len(placement.blocks) > _MAX_DEPTH:
                    raise UnreadableProblem(f"it has more than {_MAX_BLOCKS} units or {_MAX_DEPTH} levels")
                copy = _read_component(component, stack_copy, evaluation)
                if copy is None:
                    gaps.append(_UNKNOWN_UNIT)
                    replaced += _iter_replaced_directories(component, stack_copy)
                    continue
                unit = PlacedUnit(copy.source, placement, is_expanded=copy.is_expanded)
                if component.block.type == "stack":
                    copies = [*evaluation.copies, (copy.directory, copy.source)]
                    pending.append((placement, copy, Evaluation(files=files, copies=copies)))
                elif copy.is_directory_known:
                    unit = unit._replace(directory=copy.directory)
                else:
                    unit = unit._replace(partial_directory=str(copy.directory))
                units.append(unit)
        except UnreadableProblem as problem:
            gaps.append(f"cannot read {STACK_FILE}: {problem}")
        for path, error in evaluation.syntax_errors.items():
            invalid = describe_invalid_stack(stack_copy.source, path, error, files)
            errors += (invalid, invalid._replace(directory=stack_copy.directory))
    return StackContents(tuple(units), tuple(dict.fromkeys(gaps)), tuple(dict.fromkeys(errors)), tuple(replaced))


def place_unit(placement: Placement, evaluation: Evaluation) -> Copy | None:
    """Add a unit's copy to an evaluation. Return None if the stack no longer has it. Raises UnreadableProblem."""
    copy = Copy(placement.stack, placement.stack)
    for name in placement.blocks:
        component = _find_component(name, _list_components(copy, evaluation, []))
        if component is None:
            return None
        inner = _read_component(component, copy, evaluation)
        if inner is None:
            return None
        copy = inner
        evaluation.copies.append((copy.directory, copy.source))
        evaluation.is_expanded = copy.is_expanded
        evaluate_path = partial(component.scope.evaluate, component.block.body, "path")
        evaluation.copy_paths.append(evaluation.cache_values(evaluate_path))
    return copy


def find_unit_source(placement: Placement, files: RecordedFiles) -> Path | None:
    """Return the directory that a stack copies for a unit, or None if the stack has no such local unit."""
    with suppress(UnreadableProblem):
        if copy := place_unit(placement, Evaluation(files=files)):
            return copy.source
    return None


def _list_components(stack: Copy, evaluation: Evaluation, gaps: list[str]) -> dict[BlockName, _Component]:
    """Return a stack's blocks by type and name. An `autoinclude` replaces a whole block."""
    own = stack.open_file(STACK_FILE, evaluation)
    components = {}
    for scope in (own, *_iter_includes(own, gaps), *stack.list_overrides(_AUTOINCLUDE_FILE, own, evaluation)):
        for block in scope.body.get_blocks("unit", "stack"):
            components[BlockName(block.type, "".join(block.labels))] = _Component(scope, block)
    return components


def _expand(
    components: Mapping[BlockName, _Component], *, reads_elements: bool
) -> Iterator[tuple[BlockName, _Component]]:
    """Yield a component for each copy that the blocks make."""
    for name, component in components.items():
        elements = component.list_elements() if reads_elements else {}
        for key, element in elements.items():
            yield name._replace(key=key), component.bind(element)
        # An empty expansion keeps one copy too. Otherwise its unit would be read as if it ran in the catalog.
        if not elements:
            yield name, component.bind({})


def _find_component(name: BlockName, components: Mapping[BlockName, _Component]) -> _Component | None:
    component = components.get(name._replace(key=None))
    if component is None:
        return None
    if name.key is None:
        return component.bind({})
    # Another revision may lack the element. What does not depend on the element can still be compared.
    return component.bind(component.list_elements().get(name.key, {}))


def _iter_includes(stack: Scope, gaps: list[str]) -> Iterator[Scope]:
    """An included file can only add blocks. They are evaluated as if they were in the stack's own file."""
    for block in stack.body.get_blocks("include"):
        try:
            included = stack.open_include(block)
        except UnreadableProblem as problem:
            stack.note_if_unknown(stack.evaluate(block.body, "path"), is_relative_to_unit=True)
            gaps.append(f"cannot read the `include` at {STACK_FILE}:{block.line}: {problem}")
        else:
            yield stack.with_included_body(included)


def _iter_replaced_directories(component: _Component, stack: Copy) -> Iterator[Path]:
    """Yield the component's directory if its source is a subdirectory of a remote package, which may replace it."""
    scope, block = component
    source = to_partial_string(scope.evaluate(block.body, "source"))
    has_subdirectory = "//" in source.partition("?")[0].replace("://", "")
    if not (_REMOTE_SOURCE.match(source) and has_subdirectory):
        return
    path = scope.evaluate_string(block.body, "path")
    if path and stack.is_directory_known:
        yield Path(os.path.normpath(_find_parent_directory(component, stack) / path))


def _has_computed_enabled(scope: Scope, block: Block) -> bool:
    return bool(block.body.get_values("enabled")) and scope.evaluate_string(block.body, "enabled") is None


def _find_parent_directory(component: _Component, stack: Copy) -> Path:
    scope, block = component
    if scope.evaluate(block.body, "no_dot_terragrunt_stack") is True:
        return stack.directory
    return stack.directory / GENERATED_STACK_DIRECTORY


def _read_component(component: _Component, stack: Copy, evaluation: Evaluation) -> Copy | None:
    """Return None if the source is remote, unknown or missing."""
    scope, block = component
    source = evaluation.find_local_source(scope.evaluate_string(block.body, "source"), stack.directory)
    if source is None:
        return None
    listing = evaluation.files.list_directory(source)
    evaluation.files.note_paths([source / UNIT_FILE, source / STACK_FILE])
    if listing is None or not {UNIT_FILE, STACK_FILE}.intersection(listing.names):
        return None

    parent = _find_parent_directory(component, stack)
    path = to_partial_string(scope.evaluate(block.body, "path"))
    values = None
    if block.body.get_values("values"):
        values = evaluation.cache_values(partial(scope.evaluate, block.body, "values"))
    autoincludes = (scope.with_body(inner.body, scope.path) for inner in block.body.get_blocks("autoinclude"))
    return Copy(
        directory=Path(os.path.normpath(parent / (path or "".join(block.labels)))),
        source=listing.path,
        values=values,
        autoinclude=next(autoincludes, None),
        unknown_settings=(*stack.unknown_settings, *iter_unknown_settings(scope, block)),
        is_expanded=stack.is_expanded or bool(block.body.get_blocks("expansion")),
        may_be_disabled=stack.may_be_disabled or _has_computed_enabled(scope, block),
    )
