"""Render package diffs as plain text. Callers must escape control characters."""

from collections.abc import Iterable, Iterator
from typing import Final

from lockwarden.core.reports.model.limits import truncate_text
from lockwarden.core.reports.model.module_lines import format_call_name
from lockwarden.core.review.contents.package_diff import FileDiff, PackageDiff, PackageFile
from lockwarden.core.review.modules.model.listing import DiffedCall
from lockwarden.core.review.modules.model.resolution import Unresolved
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.values.urls.source_redaction import redact_committed_source

_MAX_PATH_LENGTH: Final = 200


def render_module_diffs(diffs: Iterable[DiffedCall] | None) -> Iterator[str]:
    """Yield the diff of each moved source. None means that no diff was requested."""
    if diffs is None:
        return
    count = 0
    for diff in diffs:
        count += 1
        call = diff.listed.call
        yield ""
        yield f"{call.path}:{call.line}  {format_call_name(diff.listed)}  {redact_committed_source(call.source)}"
        if isinstance(diff.diff, Unresolved):
            yield f"  ? diff unavailable: {diff.diff.reason}"
            yield f"    → {diff.diff.hint}"
        else:
            yield from render_package_diff(diff.diff)
    if not count:
        yield ""
        yield "No diff to show: no module was found to have changed since it was locked"


def render_package_diff(diff: PackageDiff) -> Iterator[str]:
    yield f"  - {diff.before}"
    yield f"  + {diff.after}"
    total = len(diff.files) + diff.omitted
    yield f"  {total} file{'s'[: total != 1]} differ{'s'[: total == 1]}, {diff.unchanged} unchanged"
    for file in diff.files:
        yield from _render_file(file)
    if diff.omitted:
        yield f"  … {format_count(diff.omitted, 'more file differs', 'more files differ')}"


def _render_file(file: FileDiff) -> Iterator[str]:
    yield (
        f"  {file.change.label}: "
        f"{truncate_text(file.path, _MAX_PATH_LENGTH)}{_format_executable(file)}"
        f"{_format_sizes(file)}{format_mode_change(file)}"
    )
    yield from (f"    {line}" for line in file.lines)
    if file.omission:
        yield f"    … {file.omission}"
        for sign, package_file in (("-", file.before), ("+", file.after)):
            if package_file is not None:
                yield f"    {sign} sha256 {package_file.digest}"


def _format_sizes(file: FileDiff) -> str:
    sizes = [
        _format_size(package_file)
        for package_file in (file.before, file.after)
        if package_file is not None and package_file.size is not None
    ]
    return f", {' → '.join(sizes)} bytes" if sizes else ""


def _format_executable(file: FileDiff) -> str:
    formats = dict.fromkeys(
        package_file.program
        for package_file in (file.before, file.after)
        if package_file is not None and package_file.program
    )
    return f" (executable, {' → '.join(formats)})" if formats else ""


def format_mode_change(file: FileDiff) -> str:
    modes = [
        package_file.mode
        for package_file in (file.before, file.after)
        if package_file is not None and package_file.mode is not None
    ]
    return f", mode {' → '.join(f'{mode:o}' for mode in modes)}" if len(set(modes)) > 1 else ""


def _format_size(file: PackageFile) -> str:
    return str(file.size)
