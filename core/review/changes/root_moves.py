"""Match the roots that a change adds with those that it deletes.

A new root is a deleted one that has moved if:

1. both have the same state address, and no other root has it, or
2. they share most of their configuration, and no root that still exists explains the new one better.

The comparison ignores `../` prefixes and a new spelling of the root's name. If a kept root matches just as well, the
new root has still moved, unless the states differ by more than the roots' names.

A deleted root has at most one successor.
"""

import posixpath
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from operator import attrgetter
from typing import Final, NamedTuple, Self

from msgspec import Struct
from msgspec.structs import replace

_MOST: Final = 0.5
_STATE_BLOCK: Final = re.compile(rb'^[ \t]*(?:backend[ \t]+"[\w-]+"|cloud|remote_state)[ \t]*\{', re.MULTILINE)
_BRACE: Final = re.compile(rb"[{}]")
_SETTING: Final = re.compile(rb'\b(\w+)[ \t]*=[ \t]*"([^\n]*)"')
_STATE_NAMES: Final = frozenset({b"key", b"path", b"prefix", b"name", b"address"})
_STATE_PLACES: Final = frozenset({b"bucket", b"container_name", b"storage_account_name", b"organization"})
_MAX_STATE_BLOCK_BYTES: Final = 8192
_RELATIVE_PREFIX: Final = re.compile(rb"(?<![\w.])\.\.?/+")
_SEPARATORS: Final = re.compile(r"[\W_]+")
_BOILERPLATE: Final = re.compile(
    rb'(?:#|//).*|[\s{}\[\](),]*|(?:\w+|(?:include|provider) "[\w-]+") ?\{\}?|path = find_in_parent_folders\(.*'
)
"""Comments, brackets and the lines that nearly every root has."""


class RootContent(Struct, frozen=True, kw_only=True):
    directory: str
    lines: frozenset[bytes]
    """Its configuration, without boilerplate, the backend and the `../` of relative paths."""
    state: frozenset[tuple[bytes, bytes]]
    """The backend settings that identify its state. Empty if they are missing or computed."""
    lock_file_id: str
    """Equal for identical lock files. Empty if the root has none."""

    @classmethod
    def parse(cls, directory: str, files: Sequence[bytes], lock_file_id: str) -> Self:
        lines: set[bytes] = set()
        state: frozenset[tuple[bytes, bytes]] = frozenset()
        for text in files:
            # Unrelated roots share most of their backend settings, so those are not content.
            backend, rest = _split_off_backend(text)
            state = state or _find_state_address(backend)
            # A move to another depth changes the prefix of every relative path.
            rest = _RELATIVE_PREFIX.sub(b"", rest)
            lines.update(b" ".join(line.split()) for line in rest.splitlines())
        content = frozenset(line for line in lines if not _BOILERPLATE.fullmatch(line))
        return cls(directory=directory, lines=content, state=state, lock_file_id=lock_file_id)


def _split_off_backend(text: bytes) -> tuple[bytes, bytes]:
    """Return a file's `backend`, `cloud` or `remote_state` block, and the rest of the file."""
    start = _STATE_BLOCK.search(text)
    if start is None:
        return b"", text
    block, depth = text[start.start() : start.start() + _MAX_STATE_BLOCK_BYTES], 0
    for brace in _BRACE.finditer(block):
        depth += 1 if brace[0] == b"{" else -1
        if depth == 0:
            block = block[: brace.end()]
            break
    return block, text.replace(block, b"")


def _find_state_address(block: bytes) -> frozenset[tuple[bytes, bytes]]:
    settings = {name: value for name, value in _SETTING.findall(block) if name in _STATE_NAMES | _STATE_PLACES}
    is_computed = any(b"${" in value for value in settings.values())
    if is_computed or _STATE_NAMES.isdisjoint(settings):
        return frozenset()
    return frozenset(settings.items())


class _Match(NamedTuple):
    """How well a root of the base explains a new one. Matches compare in the order of these fields."""

    has_same_state: bool
    similarity: float
    """The share of equal lines. Their length is ignored, so that the twin with the shortest name does not win."""
    has_same_name: bool
    has_same_lock_file: bool


class _Candidate(NamedTuple):
    old: RootContent
    new: RootContent
    match: _Match
    may_be_copy: bool
    """Whether a root that still exists matches just as well."""


def match_moved_roots(
    added: Sequence[RootContent], deleted: Sequence[RootContent], kept: Sequence[RootContent]
) -> dict[str, str]:
    """Return the old directory of each added root that has moved. `deleted` and `kept` have the base's content."""
    moves: dict[str, str] = {}
    taken: set[str] = set()

    def is_open(candidate: _Candidate) -> bool:
        return candidate.new.directory not in moves and candidate.old.directory not in taken

    best_first = sorted(_iter_candidates(added, deleted, kept), key=attrgetter("match"), reverse=True)
    for _, tied in groupby(best_first, key=attrgetter("match")):
        for candidate in _break_tie(filter(is_open, tied)):
            if is_open(candidate):
                moves[candidate.new.directory] = candidate.old.directory
                taken.add(candidate.old.directory)
    return moves


def _iter_candidates(
    added: Sequence[RootContent], deleted: Sequence[RootContent], kept: Sequence[RootContent]
) -> Iterator[_Candidate]:
    """Yield the possible moves, except where a copy of a kept root is the better explanation."""
    index = _BaseRoots([*deleted, *kept])
    deleted_directories = {root.directory for root in deleted}
    for new in added:
        matches = list(index.iter_matches(new)) or list(_match_under_old_name(new, deleted, index))
        copies = [match for old, match in matches if old.directory not in deleted_directories]
        best_copy = max(copies, default=None)
        for old, match in matches:
            is_copy = best_copy is not None and best_copy > match
            if old.directory in deleted_directories and not is_copy:
                yield _Candidate(old, new, match, may_be_copy=match == best_copy)


def _match_under_old_name(
    new: RootContent, deleted: Sequence[RootContent], index: _BaseRoots
) -> Iterator[tuple[RootContent, _Match]]:
    """In a root that only calls a module, most lines hold its name. A new spelling must not hide the move."""
    name = posixpath.basename(new.directory)
    for old_name in sorted({posixpath.basename(old.directory) for old in deleted}):
        if _is_respelled(old_name, name):
            lines = frozenset(line.replace(name.encode(), old_name.encode()) for line in new.lines)
            yield from index.iter_matches(replace(new, lines=lines))


def _is_respelled(first: str, second: str) -> bool:
    """Return True for `prod` and `production`, or `stage` and `staging`."""
    shorter, longer = sorted((first, second), key=len)
    return first.isalpha() and second.isalpha() and longer.startswith(shorter.removesuffix("e"))


def _break_tie(candidates: Iterable[_Candidate]) -> Iterator[_Candidate]:
    """Yield the likelier moves first. Environments are often twins, which only their states tell apart."""
    with_other_state = []
    for candidate in candidates:
        if not _has_other_state(candidate.old, candidate.new):
            yield candidate
        elif not candidate.may_be_copy:
            with_other_state.append(candidate)
    yield from with_other_state


def _has_other_state(old: RootContent, new: RootContent) -> bool:
    """Return whether the states differ by more than the roots' names, which a rename often changes in the key too."""
    if not old.state or not new.state:
        return False
    changed_words = set(_split_words(old.directory)) ^ set(_split_words(new.directory))
    # One name may contain the other, as `production` contains `prod`.
    longest_first = sorted(changed_words, key=lambda word: (-len(word), word))
    return _describe_state(old, without=longest_first) != _describe_state(new, without=longest_first)


def _describe_state(root: RootContent, *, without: Sequence[str]) -> dict[bytes, list[str]]:
    """Return the words of each setting that identifies the root's state."""
    settings = {}
    for name, value in root.state:
        text = value.decode(errors="replace").lower()
        for word in without:
            text = text.replace(word, " ")
        settings[name] = _split_words(text)
    return settings


def _split_words(text: str) -> list[str]:
    return _SEPARATORS.sub(" ", text.lower()).split()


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
        lines_by_group: defaultdict[int, list[bytes]] = defaultdict(list)
        for line in new.lines & self._group_by_line.keys():
            lines_by_group[self._group_by_line[line]].append(line)
        shared_bytes = [0] * len(self._roots)
        shared_lines = [0] * len(self._roots)
        for group, lines in lines_by_group.items():
            size = _measure(lines)
            for number in self._owners[group]:
                shared_bytes[number] += size
                shared_lines[number] += len(lines)

        own_size, name = _measure(new.lines), posixpath.basename(new.directory)
        same_state = self._by_state.get(new.state)
        for number, old in enumerate(self._roots):
            shares_most = shared_bytes[number] > _MOST * max(own_size, self._sizes[number])
            if number == same_state or shares_most:
                similarity = shared_lines[number] / max(len(new.lines), len(old.lines), 1)
                has_same_name = posixpath.basename(old.directory) == name
                has_same_lock_file = bool(new.lock_file_id) and old.lock_file_id == new.lock_file_id
                yield old, _Match(number == same_state, similarity, has_same_name, has_same_lock_file)


def _measure(lines: Iterable[bytes]) -> int:
    return sum(map(len, lines))
