"""Terragrunt's `exclude_from_copy`, which keeps files out of the directory where `init` runs."""

import re
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart

_ALTERNATIVES: Final = re.compile(r"\{([^{}]*)\}")
MAX_PATTERNS: Final = 100


class CopyExclusions(Struct, frozen=True, kw_only=True):
    patterns: tuple[str, ...] | None
    """None if they are known only at run time."""
    may_not_apply: bool
    """Whether the result depends on how Terragrunt merges the unit with its includes."""
    part: UnreadPart
    """What to report if we cannot tell which files `init` sees."""

    def matches(self, path: Path, top: Path) -> bool:
        """Return whether a pattern names the file or a directory above it. Patterns start at the copied `top`."""
        if not path.is_relative_to(top):
            return False
        names = path.relative_to(top).parts
        return any(_matches(Path(pattern).parts, names) for pattern in self.patterns or ())


def expand_alternatives(patterns: list[str]) -> tuple[str, ...] | None:
    """Replace `{a,b}` with one pattern for each. Return None if there would be too many."""
    pending, expanded = list(patterns), list[str]()
    while pending:
        if len(pending) + len(expanded) > MAX_PATTERNS:
            return None
        pattern = pending.pop()
        if match := _ALTERNATIVES.search(pattern):
            pending += (pattern[: match.start()] + choice + pattern[match.end() :] for choice in match[1].split(","))
        else:
            expanded.append(pattern)
    return tuple(expanded)


def _matches(pattern: tuple[str, ...], names: tuple[str, ...]) -> bool:
    positions = {0}
    for part in pattern:
        if part == "**":
            positions = set(range(min(positions), len(names) + 1))
        else:
            positions = {index + 1 for index in positions if index < len(names) and fnmatchcase(names[index], part)}
        if not positions:
            return False
    return bool(pattern)
