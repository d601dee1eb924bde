"""Group the things that must change together."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Sequence

from lockwarden.core.commands.repair_plans.model import FixedFile


def find_connected[Member: Hashable](groups: Iterable[Sequence[Member]]) -> list[list[Member]]:
    """Merge the groups that have a member in common. No group may be empty."""
    neighbours: defaultdict[Member, list[Member]] = defaultdict(list)
    for first, *others in groups:
        neighbours[first] += others
        for other in others:
            neighbours[other].append(first)

    merged = []
    for start in list(neighbours):
        members, pending = [], [start]
        while pending:
            member = pending.pop()
            if member in neighbours:
                members.append(member)
                pending += reversed(neighbours.pop(member))
        if members:
            merged.append(members)
    return merged


def group_by_shared_files(files: Sequence[FixedFile]) -> list[list[FixedFile]]:
    """Group the lock files that depend on edits to the same configuration files. Any other one is alone."""
    by_path = {file.result.path: file for file in files}
    links = ([path, *(edit.file.path for edit in file.constraint_edits)] for path, file in by_path.items())
    return [[by_path[path] for path in paths if path in by_path] for paths in find_connected(links)]
