"""Find where a Terragrunt stack places its units.

A stack copies each unit to `.terragrunt-stack/PATH`, and runs it there. A unit's includes and relative paths therefore
start from that directory, not from the catalog that holds its files and its lock file.

A unit's includes and `values` are resolved from each place where the stack puts it.
"""

import os
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.tfconfig.expressions import Evaluated
from lockwarden.core.tfconfig.input_paths import RecordedFiles
from lockwarden.core.tfconfig.names import STACK_FILE, UNIT_FILE
from lockwarden.core.tfconfig.placements import PlacedUnit, Placement
from lockwarden.core.tfconfig.syntax import Block, UnreadableProblem
from lockwarden.core.tfconfig.terragrunt_scope import Evaluation, Scope

_GENERATED_DIRECTORY: Final = ".terragrunt-stack"
_MAX_DEPTH: Final = 8
_MAX_BLOCKS: Final = 2_000
"""Limits per stack. A stack that contains itself has no end."""
_UNKNOWN_UNIT: Final = "the Terragrunt stack has a unit whose `source` is not a unit in this repository"


class Copy(NamedTuple):
    """A unit or nested stack, as it is after `terragrunt stack generate`."""

    directory: Path
    source: Path
    values: Evaluated


def list_placed_units(stack: Path, files: RecordedFiles) -> tuple[tuple[PlacedUnit, ...], tuple[str, ...]]:
    """Return the local units and nested stacks of a stack, and the reasons why any are missing."""
    units: list[PlacedUnit] = []
    gaps = []
    pending = [(Placement(stack, ()), Copy(stack, stack, None), Evaluation(files=files))]
    while pending:
        outer, stack_copy, evaluation = pending.pop()
        try:
            scope = _open_stack(stack_copy, evaluation)
            for block in scope.body.get_blocks("unit", "stack"):
                placement = Placement(stack, (*outer.blocks, _name_block(block)))
                if len(units) >= _MAX_BLOCKS or len(placement.blocks) > _MAX_DEPTH:
                    raise UnreadableProblem(f"it has more than {_MAX_BLOCKS} units or {_MAX_DEPTH} levels")
                copy = _read_block(scope, block, stack_copy.directory, evaluation)
                if copy is None:
                    gaps.append(_UNKNOWN_UNIT)
                    continue
                units.append(PlacedUnit(copy.source, placement))
                if block.type == "stack":
                    copies = [*evaluation.copies, (copy.directory, copy.source)]
                    pending.append((placement, copy, Evaluation(files=files, copies=copies)))
        except UnreadableProblem as problem:
            gaps.append(f"cannot read {STACK_FILE}: {problem}")
    return tuple(units), tuple(dict.fromkeys(gaps))


def place_unit(placement: Placement, evaluation: Evaluation) -> Copy | None:
    """Add a unit's copy to an evaluation. Return None if the stack no longer has it. Raises UnreadableProblem."""
    copy = Copy(placement.stack, placement.stack, None)
    for name in placement.blocks:
        scope = _open_stack(copy, evaluation)
        block = next((block for block in scope.body.blocks if _name_block(block) == name), None)
        if block is None:
            return None
        inner = _read_block(scope, block, copy.directory, evaluation)
        if inner is None:
            return None
        copy = inner
        evaluation.copies.append((copy.directory, copy.source))
    return copy


def _open_stack(copy: Copy, evaluation: Evaluation) -> Scope:
    return Scope(copy.directory / STACK_FILE, copy.directory, evaluation, values=copy.values)


def _name_block(block: Block) -> tuple[str, str]:
    return block.type, "".join(block.labels)


def _read_block(scope: Scope, block: Block, directory: Path, evaluation: Evaluation) -> Copy | None:
    """Return None if the source is remote, unknown or missing."""
    source = evaluation.find_local_source(scope.evaluate_string(block.body, "source"), directory)
    if source is None:
        return None
    listing = evaluation.files.list_directory(source)
    evaluation.files.note_paths([source / UNIT_FILE, source / STACK_FILE])
    if listing is None or not {UNIT_FILE, STACK_FILE}.intersection(listing.names):
        return None

    # If the path is unknown, any name gives the same parent directories.
    name = scope.evaluate_string(block.body, "path") or "".join(block.labels)
    if scope.evaluate(block.body, "no_dot_terragrunt_stack") is not True:
        directory /= _GENERATED_DIRECTORY
    return Copy(Path(os.path.normpath(directory / name)), listing.path, scope.defer(block.body, "values"))
