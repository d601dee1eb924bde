"""File-by-file diff of two module or provider packages.

Package content is untrusted. The diff is size-limited and reports what it omits. Callers must escape control
characters.
"""

import hashlib
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from msgspec import Struct

from lockwarden.core.review.contents.build_comparison import BuildComparison, compare_builds
from lockwarden.core.values.go_builds import DeclaredBuild
from lockwarden.core.values.text.labels import LabelledEnum

MAX_TEXT_BYTES: Final = 256 * 1024
"""Larger files are compared by digest only."""
_MAX_LINE_LENGTH: Final = 400
_MAX_LINES_PER_FILE: Final = 500
MAX_TOTAL_LINES: Final = 5_000
MAX_FILES: Final = 1_000
_CONTEXT: Final = 3
_MAX_PAIRS_PER_FILE: Final = 1_000_000
"""Limit on old lines times new lines. Above it, the file is shown as fully replaced."""
_MAX_TOTAL_PAIRS: Final = 10_000_000
"""Limits the whole diff to a few seconds."""


@dataclass(slots=True)
class _DiffBudget:
    lines: int = MAX_TOTAL_LINES
    pairs: int = _MAX_TOTAL_PAIRS


class PackageFile(Struct, frozen=True, kw_only=True):
    digest: str
    """SHA-256, in hexadecimal digits."""
    size: int | None = None
    """In bytes. None if only the digest is known."""
    content: bytes | None = None
    """None if the file exceeds `MAX_TEXT_BYTES` or only its digest is known."""
    mode: int | None = None
    """Permission bits, if the package records them."""
    program: str = ""
    """Format of the provider executable, such as `ELF x86-64`. Empty for other files."""

    @classmethod
    def from_content(cls, content: bytes) -> PackageFile:
        retained = content if len(content) <= MAX_TEXT_BYTES else None
        return cls(digest=hashlib.sha256(content).hexdigest(), size=len(content), content=retained)


class PackageTree(Struct, frozen=True, kw_only=True):
    """A package's display name and its files by path."""

    name: str
    files: Mapping[str, PackageFile]
    build: DeclaredBuild | None = None
    """The build information that a provider's executable declares. None if that was not read."""

    @property
    def digests(self) -> Mapping[str, str]:
        return {path: file.digest for path, file in self.files.items()}


class FileChange(LabelledEnum):
    ADDED = "added", "added"
    REMOVED = "removed", "removed"
    CHANGED = "changed", "changed"
    MODE_CHANGED = "mode changed", "mode changed"
    """Only the permissions differ."""


class FileDiff(Struct, frozen=True, kw_only=True):
    """An added, removed or changed file."""

    path: str
    change: FileChange
    before: PackageFile | None
    after: PackageFile | None
    lines: tuple[str, ...] = ()
    """Unified diff without file headers. Long lines are truncated. Control characters are not escaped."""
    omission: str = ""
    """Why some or all lines are omitted. Empty if the diff is complete."""


class PackageDiff(Struct, frozen=True, kw_only=True):
    """How one package differs from another."""

    before: str
    """Display name of the old package."""
    after: str
    files: tuple[FileDiff, ...]
    """Sorted by path."""
    unchanged: int
    """Number of identical files."""
    omitted: int = 0
    """Number of differing files beyond `MAX_FILES`."""
    builds: BuildComparison | None = None
    """None unless the builds of both packages were read."""


def diff_packages(before: PackageTree, after: PackageTree) -> PackageDiff:
    """Compare files by digest, and differing text files line by line."""
    paths = sorted(before.files.keys() | after.files.keys())
    differing = [path for path in paths if not _is_identical(before.files.get(path), after.files.get(path))]
    budget = _DiffBudget()
    files = [_diff_file(path, before.files.get(path), after.files.get(path), budget) for path in differing[:MAX_FILES]]
    builds = None
    if before.build is not None and after.build is not None:
        builds = compare_builds(before.build, after.build)
    return PackageDiff(
        before=before.name,
        after=after.name,
        files=tuple(files),
        unchanged=len(paths) - len(differing),
        omitted=len(differing) - len(files),
        builds=builds,
    )


def _is_identical(before: PackageFile | None, after: PackageFile | None) -> bool:
    if before is None or after is None:
        return False
    return (before.digest, before.mode) == (after.digest, after.mode)


def _diff_file(path: str, before: PackageFile | None, after: PackageFile | None, budget: _DiffBudget) -> FileDiff:
    change = FileChange.CHANGED
    if before is None or after is None:
        change = FileChange.ADDED if before is None else FileChange.REMOVED
    elif before.digest == after.digest:
        return FileDiff(path=path, change=FileChange.MODE_CHANGED, before=before, after=after)
    lines, omission = _diff_lines(before, after, budget)
    return FileDiff(path=path, change=change, before=before, after=after, lines=lines, omission=omission)


def _diff_lines(
    before: PackageFile | None, after: PackageFile | None, budget: _DiffBudget
) -> tuple[tuple[str, ...], str]:
    """Return the diff lines and the reason for any omission."""
    texts: list[list[str]] = []
    for file in (before, after):
        if file is not None and file.content is None:
            return (), "content no longer available" if file.size is None else "file too large"
        text = [] if file is None or file.content is None else _decode_lines(file.content)
        if text is None:
            return (), "binary file"
        texts.append(text)
    if budget.lines <= 0:
        return (), "diff size limit reached"
    old, new = texts
    lines = [_format_line(line) for line in _compute_unified_diff(old, new, budget)]
    included = tuple(lines[: min(_MAX_LINES_PER_FILE, budget.lines)])
    budget.lines -= len(included)
    omitted = len(lines) - len(included)
    return included, f"{omitted} more lines are not shown" if omitted else ""


def _decode_lines(content: bytes) -> list[str] | None:
    """Split text into lines, or return None for binary data. A trailing newline marks an unterminated last line."""
    if b"\0" in content:
        return None
    try:
        lines = content.decode().split("\n")
    except UnicodeDecodeError:
        return None
    end = lines.pop()
    return [*lines, f"{end}\n"] if end else lines


def _compute_unified_diff(before: list[str], after: list[str], budget: _DiffBudget) -> list[str]:
    import difflib  # few commands need it

    pairs = len(before) * len(after)
    if pairs > min(_MAX_PAIRS_PER_FILE, budget.pairs):
        return [*(f"-{line}" for line in before), *(f"+{line}" for line in after)]
    budget.pairs -= pairs
    return list(difflib.unified_diff(before, after, n=_CONTEXT, lineterm=""))[2:]


def _format_line(line: str) -> str:
    line = line.replace("\n", " (no newline at end of file)")
    return (
        line
        if len(line) <= _MAX_LINE_LENGTH
        else f"{line[:_MAX_LINE_LENGTH]}… ({len(line) - _MAX_LINE_LENGTH} more characters)"
    )
