"""The organisation report as size-limited Markdown, with findings first."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from lockwarden.core.organisation.reports.inventory import InventoryKey, ProviderUse
from lockwarden.core.organisation.reports.messages import (
    describe_drift_variant,
    describe_key_policy,
    describe_policies,
    format_overall_status,
    format_repository_counts,
    format_status_counts,
    format_totals,
)
from lockwarden.core.organisation.reports.rows import SEVERITY_SIGNS, OrganisationTables, RepositoryRow
from lockwarden.core.organisation.reports.shared_findings import SharedFinding
from lockwarden.core.reports.markdown.escaping import escape_markdown, format_code_span, format_table_row
from lockwarden.core.reports.markdown.page import MarkdownPage, Rank
from lockwarden.core.reports.model.limits import truncate_lines
from lockwarden.core.values.severity import Severity

LIMIT: Final = 60_000
"""Maximum bytes, chosen to fit in a pull request comment."""
_MAX_NAMES: Final = 10
_MAX_REASONS: Final = 8
_MAX_SECTION_SHARE: Final = 0.6


def render_organisation_markdown(tables: OrganisationTables, *, limit: int = LIMIT) -> str:
    """Render the report. Over `limit`, the least important items are omitted and counted."""
    result = tables.result
    page = MarkdownPage(limit=limit)
    head = [
        f"## Lockwarden: {escape_markdown(format_overall_status(result))}",
        "",
        f"{escape_markdown(format_totals(tables))}  ",
        escape_markdown(format_status_counts(tables)),
    ]
    page.add_section(head, rank=Rank.RESULT)
    errors = [finding for finding in tables.grouped_findings if finding.finding.severity is Severity.ERROR]
    _add_list(page, "Findings", map(_format_finding, errors), len(errors), rank=Rank.HIGH)
    _add_table(
        page,
        "Repositories",
        ("Repository", "Commit", "Lock files", "Result", "Details"),
        [_format_repository(repository) for repository in tables.repositories],
        rank=Rank.HIGH,
    )
    others = [finding for finding in tables.grouped_findings if finding.finding.severity is not Severity.ERROR]
    _add_list(
        page, "Warnings, approvals and incomplete checks", map(_format_finding, others), len(others), rank=Rank.MEDIUM
    )
    _add_table(
        page,
        "Signing keys",
        ("Key ID", "User ID (unverified)", "State", "Policy", "Repositories", "Providers", "Locked hashes"),
        [_format_key(key) for key in result.inventory.keys],
    )
    _add_table(
        page,
        "Providers",
        ("Provider", "Versions", "Signed", "Repositories", "Lock files"),
        [_format_provider(provider) for provider in result.inventory.providers],
    )
    drift = [
        format_table_row(
            (
                format_code_span(str(row.drift.address)),
                format_code_span(str(row.form.version)),
                str(len(row.form.hashes)),
                escape_markdown(describe_drift_variant(row.form)),
                _format_names(row.labels),
            )
        )
        for row in tables.drift
    ]
    _add_table(page, "Drift", ("Provider", "Version", "Hashes", "Differs in", "Repositories"), drift)
    page.add_section(["", f"Policy: {escape_markdown(describe_policies(result))}"], rank=Rank.LOW)
    return str(page)


def _add_list(page: MarkdownPage, title: str, items: Iterable[Sequence[str]], count: int, *, rank: Rank) -> None:
    if count:
        page.add_section(
            ["", f"### {title}: {count}", ""],
            items,
            count=count,
            share=_MAX_SECTION_SHARE,
            rank=rank,
            name=title.lower(),
        )


def _add_table(
    page: MarkdownPage, title: str, columns: Sequence[str], rows: Sequence[str], *, rank: Rank = Rank.LOW
) -> None:
    if not rows:
        return
    head = [
        "",
        "<details>",
        f"<summary>{title}: {len(rows)}</summary>",
        "",
        format_table_row(columns),
        format_table_row("---" for _ in columns),
    ]
    tail = ["", "</details>"]
    page.add_section(
        head, [[row] for row in rows], tail, count=len(rows), share=_MAX_SECTION_SHARE, rank=rank, name=title.lower()
    )


def _format_finding(shared: SharedFinding) -> list[str]:
    finding = shared.finding
    subject = f" in {format_code_span(shared.release)}" if shared.release else ""
    lines = (
        (
            f"- {SEVERITY_SIGNS[finding.severity]} "
            f"**{escape_markdown(finding.name)}**{subject}: "
            f"{escape_markdown(shared.message)}"
        ),
        *(f"  - {escape_markdown(line)}" for line in truncate_lines(finding.lines, _MAX_REASONS)),
        *(
            [f"  - affects {len(shared.releases)} releases: {_format_names(shared.releases)}"]
            if shared.releases
            else []
        ),
        f"  - {_format_names(shared.labels)}",
    )
    return list(lines)


def _format_repository(row: RepositoryRow) -> str:
    repository = row.repository
    details = [*format_repository_counts(row), *(problem.message for problem in repository.problems)]
    return format_table_row(
        (
            format_code_span(repository.label),
            format_code_span(repository.commit[:12]),
            str(row.files),
            f"{row.status.glyph} {row.status.label}",
            "; ".join(map(escape_markdown, details)) or "-",
        )
    )


def _format_key(usage: InventoryKey) -> str:
    key = usage.key
    return format_table_row(
        (
            format_code_span(key.key_id),
            ", ".join(map(format_code_span, key.user_ids[:3])) or "none",
            key.state.label,
            escape_markdown(describe_key_policy(usage)),
            str(len(usage.repositories)),
            str(len(usage.providers)),
            str(usage.hashes),
        )
    )


def _format_provider(use: ProviderUse) -> str:
    return format_table_row(
        (
            format_code_span(str(use.address)),
            ", ".join(format_code_span(str(release.version)) for release in use.releases),
            use.signing.label,
            f"only {format_code_span(use.repositories[0])}" if use.has_single_user else str(len(use.repositories)),
            str(use.files),
        )
    )


def _format_names(names: Sequence[str]) -> str:
    return ", ".join(_truncate_names(names)) or "-"


def _truncate_names(names: Sequence[str]) -> Iterator[str]:
    yield from map(format_code_span, names[:_MAX_NAMES])
    if len(names) > _MAX_NAMES:
        yield f"{len(names) - _MAX_NAMES} more"
