"""Name the places where Terragrunt stacks run a unit. See `terragrunt/stacks.py`."""

from pathlib import Path
from typing import NamedTuple


class BlockName(NamedTuple):
    """Identifies a `unit` or `stack` block, or one element of its `expansion`."""

    type: str
    label: str
    key: str | None = None
    """The element's key or index. Without one, a single copy stands for all elements."""


class Placement(NamedTuple):
    """Identifies one copy of a unit in any revision."""

    stack: Path
    """The directory of the outermost stack."""
    blocks: tuple[BlockName, ...]
    """Each `stack` block on the way, and the `unit` block."""
    is_generated_root: bool = False
    """Whether the root is the generated directory itself. Its files are then read from the unit's `source`."""


class PlacedUnit(NamedTuple):
    source: Path
    """The directory that is copied: a unit, or a nested stack."""
    placement: Placement
    directory: Path | None = None
    """The directory that is generated for a unit. None for a nested stack, and if the path is unknown."""
    partial_directory: str = ""
    """For a unit whose path is unknown, the directory with `UNKNOWN_TEXT` in place of each unknown part."""
    is_expanded: bool = False
    """Whether any block that leads to this copy has an `expansion`."""
