"""The versions that a root may be offered. `upgrade`, `fix`, `list`, the hints and the TUI all start from this list."""

import re
from collections.abc import Iterable

from lockwarden.core.values.constraints import Operator, Term
from lockwarden.core.values.levels import Level
from lockwarden.core.values.versions import Version


def list_candidates(
    versions: Iterable[Version],
    locked: Version | None,
    *,
    level: Level = Level.MAJOR,
    above: Version | None = None,
    terms: Iterable[Term] = (),
) -> list[Version]:
    """Return the candidates, newest first. The root's constraints and its policy may still exclude some.

    `terms` are the root's constraints. They only add the pre-releases that they name.
    """
    pinned = {term.boundary for term in terms if term.operator is Operator.EQUAL}

    def is_candidate(version: Version) -> bool:
        # 1. The step must have the size and the direction that the caller wants.
        if not level.allows(locked, version) or (above is not None and version <= above):
            return False
        # 2. Every root sees the stable releases. The clients cannot install 0.0.0.
        if not version.prerelease:
            return not version.unspecified
        # 3. A team that has chosen a pre-release wants its fixes, but not the pre-releases of the next version.
        return version in pinned or (locked is not None and _continues(locked, version))

    return sorted(filter(is_candidate, versions), reverse=True)


def _continues(locked: Version, prerelease: Version) -> bool:
    if (locked.major, locked.minor, locked.patch) != (prerelease.major, prerelease.minor, prerelease.patch):
        return False
    # The clients sort `rc9` after `rc10`, although it is older. So the numbers are compared by value.
    return bool(locked.prerelease) and _pad_numbers(prerelease.prerelease) >= _pad_numbers(locked.prerelease)


def _pad_numbers(text: str) -> str:
    return re.sub(r"[0-9]+", lambda number: number[0].zfill(20), text)
