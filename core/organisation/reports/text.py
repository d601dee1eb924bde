"""The organisation report as plain text. Repositories that passed are only counted."""

from collections.abc import Iterable, Iterator
from typing import Final

from lockwarden.core.organisation.reports.messages import (
    describe_drift_variant,
    describe_key_policy,
    describe_policies,
    format_overall_status,
    format_quantity,
    format_repository_counts,
    format_status_counts,
    format_totals,
    join_truncated,
)
from lockwarden.core.organisation.reports.result import OrganisationResult
from lockwarden.core.organisation.reports.rows import SEVERITY_SIGNS, OrganisationTables, RepositoryStatus
from lockwarden.core.organisation.reports.shared_findings import SharedFinding
from lockwarden.core.reports.model.configuration_lines import format_configuration_line
from lockwarden.core.reports.model.limits import join_within_limit, truncate_lines
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.signers.signing import Signing
from lockwarden.core.values.printable import escape_log_line
from lockwarden.core.values.severity import Severity

MAX_SIZE: Final = 40_000_000
_MAX_NAMES: Final = 5
_MAX_REASONS: Final = 8
_UNLISTED_STATUSES: Final = frozenset({RepositoryStatus.GOOD, RepositoryStatus.EMPTY})


def render_organisation_text(tables: OrganisationTables) -> str:
    result = tables.result
    lines: list[str] = []
    for title, section in (
        ("Repositories", _format_repositories(tables)),
        ("Findings", _format_findings(tables, Severity.ERROR)),
        ("Warnings and incomplete checks", _format_findings(tables, Severity.WARNING)),
        ("Approved", _format_findings(tables, Severity.NOTE)),
        ("Unsigned", _format_unsigned(tables)),
        ("Drift", _format_drift(tables)),
        ("Signing keys", _format_keys(result)),
        ("Used by one repository only", _format_single_user_providers(result)),
    ):
        section_lines = list(section)
        lines += [title, *(f"  {line}" for line in section_lines), ""] if section_lines else []
    footer = [f"Policy: {describe_policies(result)}"]
    if result.run.configuration is not None:
        footer.append(format_configuration_line(result.run.configuration))
    footer.append(f"Repositories by result ({format_status_counts(tables)})")
    footer.append(f"{format_overall_status(result)}: {format_totals(tables)}")
    return join_within_limit(map(escape_log_line, lines), MAX_SIZE) + join_escaped(footer)


def _format_repositories(tables: OrganisationTables) -> Iterator[str]:
    for row in tables.repositories:
        if row.status in _UNLISTED_STATUSES:
            continue
        numbers = ", ".join(format_repository_counts(row))
        yield f"{row.status.glyph} {row.repository.label}: {row.status.label}{f': {numbers}' if numbers else ''}"
        for problem in row.repository.problems:
            yield f"    {problem.severity}: {problem.message}"
            yield from _format_hint(problem.hint)


def _format_findings(tables: OrganisationTables, severity: Severity) -> Iterator[str]:
    for finding in tables.grouped_findings:
        if finding.finding.severity is severity:
            code = finding.finding.code
            subject = f" in {finding.release}" if finding.release else ""
            yield f"{SEVERITY_SIGNS[severity]} {finding.finding.name}{subject}: {finding.message} [{code}]"
            yield from (f"    {line}" for line in truncate_lines(finding.finding.lines, _MAX_REASONS))
            if finding.releases:
                yield f"    affects {len(finding.releases)} releases: {join_truncated(finding.releases, _MAX_NAMES)}"
            yield f"    {_format_affected(finding)}"


def _format_affected(shared: SharedFinding) -> str:
    labels = shared.labels
    return f"in {format_quantity(len(labels), 'repository', 'repositories')}: {join_truncated(labels, _MAX_NAMES)}"


def _format_unsigned(tables: OrganisationTables) -> Iterator[str]:
    for use in tables.unsigned:
        for release in use.releases:
            if release.signing is Signing.UNSIGNED:
                yield f"{use.address} {release.version}: {join_truncated(release.labels, _MAX_NAMES)}"


def _format_drift(tables: OrganisationTables) -> Iterator[str]:
    last = None
    for row in tables.drift:
        if row.drift is not last:
            yield str(row.drift.address)
            last = row.drift
        hashes = format_quantity(len(row.form.hashes), "hash", "hashes")
        yield (
            f"  {row.form.version} with {hashes}, {describe_drift_variant(row.form)}: "
            f"{join_truncated(row.labels, _MAX_NAMES)}"
        )


def _format_keys(result: OrganisationResult) -> Iterator[str]:
    for key in result.inventory.keys:
        names = ", ".join(key.key.user_ids) or "no user ID"
        yield f"{key.key.key_id}  {names}"
        yield f"    {key.key.fingerprint}, {key.key.state.label} now; {describe_key_policy(key)}"
        yield (
            f"    {format_quantity(len(key.repositories), 'repository', 'repositories')}, "
            f"{format_quantity(key.files, 'lock file')},"
            f" {format_quantity(len(key.providers), 'provider')}, {format_quantity(key.releases, 'version')},"
            f" {format_quantity(key.hashes, 'locked hash', 'locked hashes')}"
        )


def _format_single_user_providers(result: OrganisationResult) -> Iterator[str]:
    for use in result.inventory.single_user_providers:
        versions = ", ".join(str(release.version) for release in use.releases)
        yield f"{use.address} {versions}: {use.repositories[0]}"


def _format_hint(hint: str) -> Iterable[str]:
    return (f"    → {hint}",) if hint else ()
