"""Render the demo's lock file in the format that `init` writes."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

NAME: Final = ".terraform.lock.hcl"
_HEADER: Final = """\
# This file is maintained automatically by "{command} init".
# Manual edits may be lost in future updates.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class LockEntry:
    """One provider of a lock file."""

    address: str
    version: str
    hashes: tuple[str, ...]
    """Sorted and deduplicated when rendered."""
    constraints: str = ""
    """In canonical form, or empty for none."""


def render_demo_lock_file(entries: Iterable[LockEntry], *, command: str = "tofu") -> str:
    """Render the entries sorted by address. Values are not escaped."""
    blocks = [_render_block(entry) for entry in sorted(entries, key=lambda entry: entry.address.split("/"))]
    return _HEADER.format(command=command) + "".join(blocks)


def _render_block(entry: LockEntry) -> str:
    lines = ["", f'provider "{entry.address}" {{']
    if entry.constraints:
        lines += [f'  version     = "{entry.version}"', f'  constraints = "{entry.constraints}"']
    else:
        lines += [f'  version = "{entry.version}"']
    if entry.hashes:
        lines += ["  hashes = [", *(f'    "{text}",' for text in sorted(set(entry.hashes))), "  ]"]
    return "\n".join([*lines, "}", ""])
