"""Render the file-level diff of two packages."""

from collections.abc import Iterator

from lockwarden.core.reports.build_summary import BUILD_HEADING, list_module_changes, summarize_builds
from lockwarden.core.reports.model.diffs import DiffLine, Sign
from lockwarden.core.review.contents.build_comparison import BuildComparison
from lockwarden.core.review.contents.package_diff import FileDiff, PackageDiff
from lockwarden.core.values.text.amounts import format_count

_SIGNS = {sign.value: sign for sign in (Sign.SAME, Sign.ADDED, Sign.REMOVED)}


def build_package_diff(diff: PackageDiff) -> tuple[DiffLine, ...]:
    """Return the diff lines of every changed file, or its digests if its content cannot be shown."""
    lines = [line for file in diff.files for line in _build_file_diff(file)]
    if diff.builds is not None:
        lines[:0] = _build_declared_changes(diff.builds)
    return tuple(lines)


def _build_declared_changes(comparison: BuildComparison) -> Iterator[DiffLine]:
    yield DiffLine(Sign.FILE, BUILD_HEADING)
    for line in (*summarize_builds(comparison), *list_module_changes(comparison)):
        yield DiffLine(Sign.HUNK, line)


def _build_file_diff(file: FileDiff) -> Iterator[DiffLine]:
    sizes = [
        str(package_file.size)
        for package_file in (file.before, file.after)
        if package_file is not None and package_file.size is not None
    ]
    size_note = f", {' → '.join(sizes)} bytes" if sizes else ""
    yield DiffLine(Sign.FILE, f"{file.change.label}: {file.path}{size_note}")
    for line in file.lines:
        if line.startswith("@"):
            yield DiffLine(Sign.HUNK, line)
        else:
            yield DiffLine(_SIGNS.get(line[:1], Sign.SAME), line[1:])
    if file.omission:
        yield DiffLine(Sign.HUNK, f"… {file.omission}")
        if file.before is not None:
            yield DiffLine(Sign.REMOVED, f"sha256 {file.before.digest}")
        if file.after is not None:
            yield DiffLine(Sign.ADDED, f"sha256 {file.after.digest}")


def summarize_package_diff(diff: PackageDiff, *, before: str, after: str) -> tuple[str, ...]:
    total = len(diff.files) + diff.omitted
    suffix = f" ({diff.omitted} changed but not shown)" if diff.omitted else ""
    return (
        f"{format_count(total, 'file')} changed, {diff.unchanged} unchanged{suffix}",
        f"{before}: {diff.before}",
        f"{after}: {diff.after}",
    )
