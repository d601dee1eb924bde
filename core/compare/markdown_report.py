"""Markdown output of `compare-registries`: a table followed by the differences."""

from collections.abc import Iterable, Iterator

from lockwarden.core.compare.registry_comparison import ComparedFile, Likeness, PackageComparison, RegistryComparison
from lockwarden.core.compare.text_report import (
    COMPARISON_LABELS,
    MARKS,
    format_availability,
    format_hash_comparisons,
    format_package_comparisons,
)
from lockwarden.core.evidence.source_answers import Outcome
from lockwarden.core.reports.markdown.escaping import escape_markdown, format_code_span, format_table_row

_COLUMNS = ("Provider", "Version", "Platforms", "Signers", "Packages", "Locked hashes")
_MAX_DETAIL_LINES = 2_000


def render_registries_markdown(files: Iterable[ComparedFile]) -> str:
    return "".join(f"{line}\n" for file in files for line in _render_file(file))


def _render_file(file: ComparedFile) -> Iterator[str]:
    status = COMPARISON_LABELS[file.exit_code] if file.comparisons else "nothing was compared"
    yield f"### {format_code_span(file.path)}: {status}"
    yield ""
    if not file.comparisons:
        return
    hosts = dict.fromkeys(
        host for comparison in file.comparisons for host in (comparison.first.host, comparison.second.host)
    )
    yield f"Compared: {', '.join(map(format_code_span, hosts))}"
    yield ""
    yield format_table_row(_COLUMNS)
    yield format_table_row("---" for _ in _COLUMNS)
    for comparison in file.comparisons:
        yield _render_row(comparison)
    yield ""
    details = [line for comparison in file.comparisons for line in _render_details(comparison)]
    yield from details[:_MAX_DETAIL_LINES]
    if len(details) > _MAX_DETAIL_LINES:
        yield f"- {len(details) - _MAX_DETAIL_LINES} more lines omitted"
    if details:
        yield ""


def _render_row(compared: RegistryComparison) -> str:
    identical_packages = sum(package.result is PackageComparison.SAME_BYTES for package in compared.packages)
    matching_hashes = sum(hash_.result is Likeness.SAME for hash_ in compared.hashes)
    packages = f"{identical_packages} of {len(compared.packages)} identical" if compared.packages else "?"
    return format_table_row(
        (
            format_code_span(str(compared.locked)),
            format_code_span(str(compared.version)),
            f"{MARKS[compared.platforms]} {compared.platforms.label}",
            f"{MARKS[compared.signers]} {compared.signers.label}",
            packages,
            f"{matching_hashes} of {len(compared.hashes)} match both",
        )
    )


def _render_details(compared: RegistryComparison) -> Iterator[str]:
    lines = [
        format_availability(registry)
        for registry in (compared.first, compared.second)
        if registry.outcome is not Outcome.ANSWERED
    ]
    lines = [] if compared.availability is Likeness.SAME else lines
    for line in (
        *lines,
        *format_package_comparisons(compared, skip_same=True),
        *format_hash_comparisons(compared, skip_same=True),
    ):
        yield f"- {format_code_span(f'{compared.locked.namespace}/{compared.locked.type}')} {escape_markdown(line)}"
