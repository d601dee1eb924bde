"""The organisation report as plain text. Repositories that passed are only counted."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from lockwarden.core.organisation.reports.messages import (
    amount,
    answer_in_words,
    answers_line,
    counts_in_words,
    drift_words,
    numbers_of,
    some_of,
    standards_words,
    trust_words,
)
from lockwarden.core.organisation.reports.result import OrganisationResult
from lockwarden.core.organisation.reports.rows import SEVERITY_SIGNS, OrganisationTables, RepositoryAnswer
from lockwarden.core.organisation.reports.shared_findings import SharedFinding
from lockwarden.core.reports.model.configuration_lines import configuration_line
from lockwarden.core.reports.model.limits import bounded_text, first_of
from lockwarden.core.review.signers.signing import Signing
from lockwarden.core.values.printable import printed
from lockwarden.core.values.severity import Severity

MAX_SIZE: Final = 40_000_000
_NAMES: Final = 5
_REASONS: Final = 8
_WELL: Final = frozenset({RepositoryAnswer.GOOD, RepositoryAnswer.EMPTY})


def text_organisation(tables: OrganisationTables) -> str:
    result = tables.result
    lines = [f"{answer_in_words(result)}: {counts_in_words(tables)}", answers_line(tables)]
    for title, section in (
        ("Repositories", _repositories(tables)),
        ("Findings", _findings(tables, Severity.ERROR)),
        ("Warnings and incomplete checks", _findings(tables, Severity.WARNING)),
        ("Approved", _findings(tables, Severity.NOTE)),
        ("Unsigned", _unsigned(tables)),
        ("Drift", _drift(tables)),
        ("Signing keys", _keys(result)),
        ("Used by one repository only", _lone(result)),
    ):
        section_lines = list(section)
        lines += ["", title, *(f"  {line}" for line in section_lines)] if section_lines else []
    lines += ["", f"Policy: {standards_words(result)}"]
    if result.run.configuration is not None:
        lines.append(configuration_line(result.run.configuration))
    return bounded_text(map(printed, lines), MAX_SIZE)


def _repositories(tables: OrganisationTables) -> Iterator[str]:
    for row in tables.repositories:
        if row.answer in _WELL:
            continue
        numbers = ", ".join(numbers_of(row))
        yield f"{row.answer.sign} {row.repository.label}: {row.answer.label}{f': {numbers}' if numbers else ''}"
        for problem in row.repository.problems:
            yield f"    {problem.severity}: {problem.message}"
            yield from _hint(problem.hint)


def _findings(tables: OrganisationTables, severity: Severity) -> Iterator[str]:
    for finding in tables.grouped_findings:
        if finding.finding.severity is severity:
            code = finding.finding.code
            subject = f" in {finding.release}" if finding.release else ""
            yield f"{SEVERITY_SIGNS[severity]} {finding.finding.name}{subject}: {finding.message} [{code}]"
            yield from (f"    {line}" for line in first_of(finding.finding.lines, _REASONS))
            if finding.releases:
                yield f"    affects {len(finding.releases)} releases: {some_of(finding.releases, _NAMES)}"
            yield f"    {_held_by(finding)}"


def _held_by(shared: SharedFinding) -> str:
    labels = shared.labels
    return f"in {amount(len(labels), 'repository', 'repositories')}: {some_of(labels, _NAMES)}"


def _unsigned(tables: OrganisationTables) -> Iterator[str]:
    for use in tables.unsigned:
        for release in use.releases:
            if release.signing is Signing.UNSIGNED:
                yield f"{use.address} {release.version}: {some_of(release.labels, _NAMES)}"


def _drift(tables: OrganisationTables) -> Iterator[str]:
    last = None
    for row in tables.drift:
        if row.drift is not last:
            yield str(row.drift.address)
            last = row.drift
        hashes = amount(len(row.form.hashes), "hash", "hashes")
        yield f"  {row.form.version} with {hashes}, {drift_words(row.form)}: {some_of(row.labels, _NAMES)}"


def _keys(result: OrganisationResult) -> Iterator[str]:
    for key in result.reliance.keys:
        names = ", ".join(key.key.user_ids) or "no user ID"
        yield f"{key.key.key_id}  {names}"
        yield f"    {key.key.fingerprint}, {key.key.state.label} now; {trust_words(key)}"
        yield (
            f"    {amount(len(key.repositories), 'repository', 'repositories')}, {amount(key.files, 'lock file')},"
            f" {amount(len(key.providers), 'provider')}, {amount(key.releases, 'version')},"
            f" {amount(key.hashes, 'locked hash', 'locked hashes')}"
        )


def _lone(result: OrganisationResult) -> Iterator[str]:
    for use in result.reliance.lone:
        versions = ", ".join(str(release.version) for release in use.releases)
        yield f"{use.address} {versions}: {use.repositories[0]}"


def _hint(hint: str) -> Iterable[str]:
    return (f"    → {hint}",) if hint else ()
