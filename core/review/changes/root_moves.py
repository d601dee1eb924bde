"""Match the roots that a change adds with those that it deletes.

A new root is a deleted one that has moved if:

1. both have the same state address, and no other root has it, or
2. they share most of their configuration, and no root that still exists explains the new one better.

A deleted root has at most one successor. `docs/changes.md` states the same rule.
"""

import posixpath
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple, Self

from msgspec import Struct

_MOST: Final = 0.5
_STATE_BLOCK: Final = re.compile(rb'^[ \t]*(?:backend[ \t]+"[\w-]+"|cloud|remote_state)[ \t]*\{', re.MULTILINE)
_BRACE: Final = re.compile(rb"[{}]")
_SETTING: Final = re.compile(rb'\b(\w+)[ \t]*=[ \t]*"([^\n]*)"')
_STATE_NAMES: Final = frozenset({b"key", b"path", b"prefix", b"name", b"address"})
_STATE_PLACES: Final = frozenset({b"bucket", b"container_name", b"storage_account_name", b"organization"})
_MAX_STATE_BLOCK_BYTES: Final = 8192
_BOILERPLATE: Final = re.compile(
    rb'(?:#|//).*|[\s{}\[\](),]*|(?:\w+|(?:backend|include|provider) "[\w-]+") ?\{\}?|path = find_in_parent_folders\(.*'
)
"""Comments, brackets and the lines that nearly every root has."""


class RootContent(Struct, frozen=True, kw_only=True):
    directory: str
    lines: frozenset[bytes]
    state: frozenset[tuple[bytes, bytes]]
    """The backend settings that identify its state. Empty if they are missing or computed."""
    lock_file_id: str
    """Equal for identical lock files. Empty if the root has none."""

    @classmethod
    def parse(cls, directory: str, files: Sequence[bytes], lock_file_id: str) -> Self:
        lines = {b" ".join(line.split()) for text in files for line in text.splitlines()}
        content = frozenset(line for line in lines if not _BOILERPLATE.fullmatch(line))
        state = next(filter(None, map(_find_state_address, files)), frozenset())
        return cls(directory=directory, lines=content, state=state, lock_file_id=lock_file_id)


def _find_state_address(text: bytes) -> frozenset[tuple[bytes, bytes]]:
    start = _STATE_BLOCK.search(text)
    if start is None:
        return frozenset()
    block, depth = text[start.start() : start.start() + _MAX_STATE_BLOCK_BYTES], 0
    for brace in _BRACE.finditer(block):
        depth += 1 if brace[0] == b"{" else -1
        if depth == 0:
            block = block[: brace.end()]
            break
    settings = {name: value for name, value in _SETTING.findall(block) if name in _STATE_NAMES | _STATE_PLACES}
    is_computed = any(b"${" in value for value in settings.values())
    if is_computed or _STATE_NAMES.isdisjoint(settings):
        return frozenset()
    return frozenset(settings.items())


class _Match(NamedTuple):
    """How well a root of the base explains a new one. Matches compare in the order of these fields."""

    has_same_state: bool
    similarity: float
    has_same_name: bool
    has_same_lock_file: bool


def match_moved_roots(
    added: Sequence[RootContent], deleted: Sequence[RootContent], kept: Sequence[RootContent]
) -> dict[str, str]:
    """Return the old directory of each added root that has moved. `deleted` and `kept` have the base's content."""
    index = _BaseRoots([*deleted, *kept])
    deleted_directories = {root.directory for root in deleted}
    candidates = []
    for new in added:
        matches = list(index.iter_matches(new))
        copies = [match for old, match in matches if old.directory not in deleted_directories]
        best_copy = max(copies, default=None)
        for old, match in matches:
            if old.directory in deleted_directories and _is_move(old, new, match, best_copy):
                candidates.append((match, new.directory, old.directory))

    moves: dict[str, str] = {}
    for _, new_directory, old_directory in sorted(candidates, key=lambda candidate: candidate[0], reverse=True):
        if new_directory not in moves and old_directory in deleted_directories:
            moves[new_directory] = old_directory
            deleted_directories.remove(old_directory)
    return moves


def _is_move(old: RootContent, new: RootContent, match: _Match, best_copy: _Match | None) -> bool:
    if best_copy is None or match > best_copy:
        return True
    # Environments are often twins. Then a copy is no better an explanation, unless the new root has another state.
    has_other_state = bool(old.state and new.state) and old.state != new.state
    return match == best_copy and not has_other_state


class _BaseRoots:
    """Finds the similar roots without comparing every pair line by line, which takes minutes for 500 roots."""

    def __init__(self, roots: Sequence[RootContent]) -> None:
        self._roots = roots
        self._sizes = [_measure(root.lines) for root in roots]
        counts = Counter(root.state for root in roots)
        self._by_state = {root.state: n for n, root in enumerate(roots) if root.state and counts[root.state] == 1}
        owners: defaultdict[bytes, list[int]] = defaultdict(list)
        for number, root in enumerate(roots):
            for line in root.lines:
                owners[line].append(number)
        # Lines that the same roots have are counted together.
        groups: dict[tuple[int, ...], int] = {}
        self._group_by_line = {line: groups.setdefault(tuple(found), len(groups)) for line, found in owners.items()}
        self._owners = list(groups)

    def iter_matches(self, new: RootContent) -> Iterator[tuple[RootContent, _Match]]:
        """Yield each root that has the same state, or most of the same content."""
        size_by_group = Counter[int]()
        for line in new.lines & self._group_by_line.keys():
            size_by_group[self._group_by_line[line]] += len(line)
        shared = [0] * len(self._roots)
        for group, size in size_by_group.items():
            for number in self._owners[group]:
                shared[number] += size

        own_size, name = _measure(new.lines), posixpath.basename(new.directory)
        same_state = self._by_state.get(new.state)
        for number, old in enumerate(self._roots):
            similarity = shared[number] / max(own_size, self._sizes[number], 1)
            if number == same_state or similarity > _MOST:
                has_same_name = posixpath.basename(old.directory) == name
                has_same_lock_file = bool(new.lock_file_id) and old.lock_file_id == new.lock_file_id
                yield old, _Match(number == same_state, similarity, has_same_name, has_same_lock_file)


def _measure(lines: Iterable[bytes]) -> int:
    return sum(map(len, lines))
