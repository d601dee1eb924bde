"""Detect renamed files by comparing their contents.

A rename source is a deleted file with identical contents, or with the same filename and at least 50% similarity. Git's
own detection would read the working tree and run its filters.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterator
from itertools import takewhile
from typing import Final

from msgspec import Struct

from lockwarden.core.git.errors import missing
from lockwarden.core.git.executable import Git
from lockwarden.core.git.listing import listing_of
from lockwarden.core.git.objects import object_id, read_object, sizes
from lockwarden.core.values.line_ends import with_line_feeds

LEAST_SIMILARITY: Final = 0.5
"""Git's default rename threshold."""
_CANDIDATE_BYTES: Final = 64 * 1024 * 1024
"""Limit on the total size of the compared files."""
_REGULAR: Final = (b"100644 blob ", b"100755 blob ", b"100664 blob ")
"""Prefixes of `ls-tree` records for regular files. The ID, a tab and the path follow."""
_HEAD: Final = 12


class _Candidate(Struct, frozen=True, kw_only=True):
    """A possible rename source."""

    path: bytes
    id: str


def source_of(
    git: Git, commit: str, path: bytes, now: bytes, *, still_there: Callable[[Collection[bytes]], Collection[bytes]]
) -> bytes | None:
    """Return the path that the file had at a full commit ID, or None if no file is similar. Raises GitError.

    `filter_existing` selects the paths that still exist and so were not renamed. Detection is heuristic, as in Git, so
    callers should display the old path.
    """
    operation = f"look for a renamed file at {commit[:12]}"
    identical_ids = {object_id("blob", data, like=commit) for data in (now, with_line_feeds(now))} if now else set()
    candidates = _files(git, commit, names={_name(path)}, ids=identical_ids, doing=operation)
    existing = still_there([candidate.path for candidate in candidates])
    deleted = sorted(
        (candidate for candidate in candidates if candidate.path != path and candidate.path not in existing),
        key=lambda candidate: (candidate.id not in identical_ids, *_distance(candidate.path, path)),
    )
    if deleted and deleted[0].id in identical_ids:
        return deleted[0].path
    return _most_similar(git, deleted[: git.limits.candidates], now, operation)


def paths_at(git: Git, commit: str, paths: Collection[bytes]) -> set[bytes]:
    """Return the paths that are regular files at a commit. Raises GitError."""
    candidates = _files(git, commit, names={_name(path) for path in paths}, doing=f"list the files of {commit[:12]}")
    return {candidate.path for candidate in candidates}.intersection(paths)


def files_named(git: Git, commit: str, name: bytes) -> set[bytes]:
    """Return the paths of a commit's regular files with this filename. Raises GitError."""
    return {candidate.path for candidate in _files(git, commit, names={name}, doing=f"list the files of {commit[:12]}")}


def similarity(one: bytes, other: bytes) -> float:
    """Return the fraction of the larger file's bytes that are in shared lines, ignoring line endings."""
    left, right = (Counter(with_line_feeds(text).splitlines()) for text in (one, other))
    largest = max(_weight(left), _weight(right))
    return _weight(left & right) / largest if largest else 1.0


def _weight(lines: Counter[bytes]) -> int:
    return sum((len(line) + 1) * count for line, count in lines.items())


def _files(
    git: Git, commit: str, *, names: Collection[bytes], ids: Collection[str] = (), doing: str
) -> list[_Candidate]:
    """Return a commit's regular files that match one of the filenames or blob IDs."""
    listing = listing_of(git, commit, doing=doing) if names else b""
    needles = [separator + name + b"\0" for name in names for separator in (b"/", b"\t")]
    lines = {
        line for needle in (*needles, *(f" {id_}\t".encode() for id_ in ids)) for line in _lines_with(listing, needle)
    }
    candidates = [
        _Candidate(path=path, id=head[_HEAD:].decode())
        for head, _, path in (line.partition(b"\t") for line in lines)
        if head.startswith(_REGULAR)
    ]
    return [candidate for candidate in candidates if _name(candidate.path) in names or candidate.id in ids]


def _lines_with(listing: bytes, mark: bytes) -> Iterator[bytes]:
    """Yield the NUL-terminated records that contain `needle`. Matches are rare, so this is faster than splitting."""
    position = listing.find(mark)
    while position >= 0:
        end = listing.find(b"\0", position)
        yield listing[listing.rfind(b"\0", 0, position) + 1 : end]
        position = listing.find(mark, end)


def _most_similar(git: Git, candidates: list[_Candidate], now: bytes, doing: str) -> bytes | None:
    """Return the most similar path that meets the threshold. The first wins a tie."""
    best: tuple[float, bytes] | None = None
    budget = _CANDIDATE_BYTES
    headers = sizes(git, [file.id for file in candidates], doing=doing) if candidates else []
    for candidate, size in zip(candidates, headers, strict=True):
        if size is None:
            raise missing(doing)
        if not _comparable(size[1], len(now)) or size[1] > budget:
            continue
        budget -= size[1]
        data = read_object(git, candidate.id, "blob", limit=size[1], doing=doing)
        score = similarity(data, now)
        if score >= LEAST_SIMILARITY and (best is None or score > best[0]):
            best = score, candidate.path
    return None if best is None else best[1]


def _comparable(one: int, other: int) -> bool:
    """Return whether files of these sizes could meet the threshold, allowing for different line endings."""
    return max(one, other) * LEAST_SIMILARITY <= min(one, other) * 2


def _name(path: bytes) -> bytes:
    return path.rpartition(b"/")[2]


def _distance(one: bytes, other: bytes) -> tuple[int, int, bytes]:
    """Return a sort key that prefers the longest common suffix, then the longest common prefix."""
    parts, others = one.split(b"/"), other.split(b"/")
    return -_shared(parts[::-1], others[::-1]), -_shared(parts, others), one


def _shared(parts: list[bytes], others: list[bytes]) -> int:
    return sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], zip(parts, others, strict=False)))
