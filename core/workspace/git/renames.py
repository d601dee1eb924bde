"""Detect renamed files by comparing their contents.

A rename source is a deleted file with identical contents, or with the same filename and at least 50% similarity. Git's
own detection would read the working tree and run its filters.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator
from itertools import takewhile
from typing import Final

from msgspec import Struct

from lockwarden.core.values.text.line_ends import convert_crlf_to_lf
from lockwarden.core.workspace.git.errors import build_missing_object_error
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.listing import read_commit_listing
from lockwarden.core.workspace.git.objects import compute_object_id, read_object, read_object_sizes

MIN_SIMILARITY: Final = 0.5
"""Git's default rename threshold."""
_CANDIDATE_BYTES: Final = 64 * 1024 * 1024
"""Limit on the total size of the compared files."""
_REGULAR: Final = (b"100644 blob ", b"100755 blob ", b"100664 blob ")
"""Prefixes of `ls-tree` records for regular files. The ID, a tab and the path follow."""
_PREFIX_LENGTH: Final = 12


class _Candidate(Struct, frozen=True, kw_only=True):
    """A possible rename source."""

    path: bytes
    id: str


def find_rename_source(
    git: Git,
    commit: str,
    path: bytes,
    current_data: bytes,
    *,
    filter_existing: Callable[[Collection[bytes]], Collection[bytes]],
) -> bytes | None:
    """Return the path that the file had at a full commit ID, or None if no file is similar. Raises GitError.

    `filter_existing` selects the paths that still exist and so were not renamed. Detection is heuristic, as in Git, so
    callers should display the old path.
    """
    operation = f"look for a renamed file at {commit[:12]}"
    identical_ids = (
        {compute_object_id("blob", data, like=commit) for data in (current_data, convert_crlf_to_lf(current_data))}
        if current_data
        else set()
    )
    candidates = _find_candidates(git, commit, names={_get_basename(path)}, ids=identical_ids, operation=operation)
    existing = filter_existing([candidate.path for candidate in candidates])
    deleted = sorted(
        (candidate for candidate in candidates if candidate.path != path and candidate.path not in existing),
        key=lambda candidate: (candidate.id not in identical_ids, *_rank_path(candidate.path, path)),
    )
    if deleted and deleted[0].id in identical_ids:
        return deleted[0].path
    return _find_most_similar(git, deleted[: git.limits.candidates], current_data, operation)


def filter_committed_paths(git: Git, commit: str, paths: Collection[bytes]) -> set[bytes]:
    """Return the paths that are regular files at a commit. Raises GitError."""
    candidates = _find_candidates(
        git, commit, names={_get_basename(path) for path in paths}, operation=f"list the files of {commit[:12]}"
    )
    return {candidate.path for candidate in candidates}.intersection(paths)


def find_files_by_name(git: Git, commit: str, name: bytes) -> set[bytes]:
    """Return the paths of a commit's regular files with this filename. Raises GitError."""
    return {
        candidate.path
        for candidate in _find_candidates(git, commit, names={name}, operation=f"list the files of {commit[:12]}")
    }


def compute_similarity(first: bytes, second: bytes) -> float:
    """Return the fraction of the larger file's bytes that are in shared lines, ignoring line endings."""
    left, right = (Counter(convert_crlf_to_lf(text).splitlines()) for text in (first, second))
    largest = max(_count_bytes(left), _count_bytes(right))
    return _count_bytes(left & right) / largest if largest else 1.0


def _count_bytes(lines: Counter[bytes]) -> int:
    return sum((len(line) + 1) * count for line, count in lines.items())


def _find_candidates(
    git: Git, commit: str, *, names: Collection[bytes], ids: Collection[str] = (), operation: str
) -> list[_Candidate]:
    """Return a commit's regular files that match one of the filenames or blob IDs."""
    listing = read_commit_listing(git, commit, operation=operation) if names else b""
    needles = [separator + name + b"\0" for name in names for separator in (b"/", b"\t")]
    lines = {
        line
        for needle in (*needles, *(f" {id_}\t".encode() for id_ in ids))
        for line in _search_listing(listing, needle)
    }
    candidates = [
        _Candidate(path=path, id=head[_PREFIX_LENGTH:].decode())
        for head, _, path in (line.partition(b"\t") for line in lines)
        if head.startswith(_REGULAR)
    ]
    return [candidate for candidate in candidates if _get_basename(candidate.path) in names or candidate.id in ids]


def _search_listing(listing: bytes, needle: bytes) -> Iterator[bytes]:
    """Yield the NUL-terminated records that contain `needle`. Matches are rare, so this is faster than splitting."""
    position = listing.find(needle)
    while position >= 0:
        end = listing.find(b"\0", position)
        yield listing[listing.rfind(b"\0", 0, position) + 1 : end]
        position = listing.find(needle, end)


def _find_most_similar(git: Git, candidates: list[_Candidate], current_data: bytes, operation: str) -> bytes | None:
    """Return the most similar path that meets the threshold. The first wins a tie."""
    best: tuple[float, bytes] | None = None
    budget = _CANDIDATE_BYTES
    headers = read_object_sizes(git, [file.id for file in candidates], operation=operation) if candidates else []
    for candidate, size in zip(candidates, headers, strict=True):
        if size is None:
            raise build_missing_object_error(operation, is_partial=git.is_partial_clone())
        if not _are_sizes_comparable(size[1], len(current_data)) or size[1] > budget:
            continue
        budget -= size[1]
        data = read_object(git, candidate.id, "blob", limit=size[1], operation=operation)
        score = compute_similarity(data, current_data)
        if score >= MIN_SIMILARITY and (best is None or score > best[0]):
            best = score, candidate.path
    return None if best is None else best[1]


def _are_sizes_comparable(first: int, second: int) -> bool:
    """Return whether files of these sizes could meet the threshold, allowing for different line endings."""
    return max(first, second) * MIN_SIMILARITY <= min(first, second) * 2


def _get_basename(path: bytes) -> bytes:
    return path.rpartition(b"/")[2]


def _rank_path(path: bytes, other: bytes) -> tuple[int, int, bytes]:
    """Return a sort key that prefers the longest common suffix, then the longest common prefix."""
    parts, others = path.split(b"/"), other.split(b"/")
    return -_count_common_prefix(parts[::-1], others[::-1]), -_count_common_prefix(parts, others), path


def _count_common_prefix(parts: list[bytes], others: list[bytes]) -> int:
    return sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], zip(parts, others, strict=False)))
