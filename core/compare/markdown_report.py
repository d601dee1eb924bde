"""Markdown output of `compare-registries`: a table followed by the differences."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from lockwarden.core.compare.registry_comparison import (
    ComparedFile,
    Likeness,
    PackageComparison,
    RegistryComparison,
)
from lockwarden.core.compare.text_report import IN_WORDS, MARKS, hash_lines, outcome_line, package_lines
from lockwarden.core.evidence.source_answers import Outcome
from lockwarden.core.reports.markdown.escaping import code, prose, table_row

_COLUMNS = ("Provider", "Version", "Platforms", "Signers", "Packages", "Locked hashes")
_MOST_LINES = 2_000


def markdown_registries(files: Iterable[ComparedFile]) -> str:
    return "".join(f"{line}\n" for file in files for line in _of_file(file))


def _of_file(file: ComparedFile) -> Iterator[str]:
    status = IN_WORDS[file.exit_code] if file.comparisons else "nothing was compared"
    yield f"### {code(file.path)}: {status}"
    yield ""
    if not file.comparisons:
        return
    hosts = dict.fromkeys(
        host for comparison in file.comparisons for host in (comparison.first.host, comparison.second.host)
    )
    yield f"Compared: {', '.join(map(code, hosts))}"
    yield ""
    yield table_row(_COLUMNS)
    yield table_row("---" for _ in _COLUMNS)
    for comparison in file.comparisons:
        yield _row(comparison)
    yield ""
    details = [line for comparison in file.comparisons for line in _details(comparison)]
    yield from details[:_MOST_LINES]
    if len(details) > _MOST_LINES:
        yield f"- {len(details) - _MOST_LINES} more lines omitted"
    if details:
        yield ""


def _row(compared: RegistryComparison) -> str:
    identical_packages = sum(package.standing is PackageComparison.SAME_BYTES for package in compared.packages)
    matching_hashes = sum(hash_.standing is Likeness.SAME for hash_ in compared.hashes)
    packages = f"{identical_packages} of {len(compared.packages)} identical" if compared.packages else "?"
    return table_row(
        (
            code(str(compared.locked)),
            code(str(compared.version)),
            f"{MARKS[compared.platforms]} {compared.platforms.label}",
            f"{MARKS[compared.signers]} {compared.signers.label}",
            packages,
            f"{matching_hashes} of {len(compared.hashes)} match both",
        )
    )


def _details(compared: RegistryComparison) -> Iterator[str]:
    lines = [
        outcome_line(registry)
        for registry in (compared.first, compared.second)
        if registry.outcome is not Outcome.ANSWERED
    ]
    lines = [] if compared.there is Likeness.SAME else lines
    for line in (*lines, *package_lines(compared, skip_same=True), *hash_lines(compared, skip_same=True)):
        yield f"- {code(f'{compared.locked.namespace}/{compared.locked.type}')} {prose(line)}"
