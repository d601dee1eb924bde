"""The organisation report as size-limited Markdown, with findings first."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from lockwarden.core.organisation.reports.inventory import KeyReliance, ProviderUse
from lockwarden.core.organisation.reports.messages import (
    answer_in_words,
    answers_line,
    counts_in_words,
    drift_words,
    numbers_of,
    standards_words,
    trust_words,
)
from lockwarden.core.organisation.reports.rows import SEVERITY_SIGNS, OrganisationTables, RepositoryRow
from lockwarden.core.organisation.reports.shared_findings import SharedFinding
from lockwarden.core.reports.markdown.escaping import code, prose, table_row
from lockwarden.core.reports.markdown.page import MarkdownPage, Rank
from lockwarden.core.reports.model.limits import first_of
from lockwarden.core.values.severity import Severity

LIMIT: Final = 60_000
"""Maximum bytes, chosen to fit in a pull request comment."""
_NAMES: Final = 10
_REASONS: Final = 8
_SHARE: Final = 0.6


def markdown_organisation(tables: OrganisationTables, *, limit: int = LIMIT) -> str:
    """Render the report. Over `limit`, the least important items are omitted and counted."""
    result = tables.result
    page = MarkdownPage(limit=limit)
    head = [
        f"## Lockwarden: {prose(answer_in_words(result))}",
        "",
        f"{prose(counts_in_words(tables))}  ",
        prose(answers_line(tables)),
    ]
    page.section(head, rank=Rank.ANSWER)
    errors = [finding for finding in tables.grouped_findings if finding.finding.severity is Severity.ERROR]
    _list(page, "Findings", map(_finding, errors), len(errors), rank=Rank.LOUD)
    _table(
        page,
        "Repositories",
        ("Repository", "Commit", "Lock files", "Result", "Details"),
        [_repository(repository) for repository in tables.repositories],
        rank=Rank.LOUD,
    )
    others = [finding for finding in tables.grouped_findings if finding.finding.severity is not Severity.ERROR]
    _list(page, "Warnings, approvals and incomplete checks", map(_finding, others), len(others), rank=Rank.OPEN)
    _table(
        page,
        "Signing keys",
        ("Key ID", "User ID (unverified)", "State", "Policy", "Repositories", "Providers", "Locked hashes"),
        [_key(key) for key in result.reliance.keys],
    )
    _table(
        page,
        "Providers",
        ("Provider", "Versions", "Signed", "Repositories", "Lock files"),
        [_provider(provider) for provider in result.reliance.providers],
    )
    drift = [
        table_row(
            (
                code(str(row.drift.address)),
                code(str(row.form.version)),
                str(len(row.form.hashes)),
                prose(drift_words(row.form)),
                _names(row.labels),
            )
        )
        for row in tables.drift
    ]
    _table(page, "Drift", ("Provider", "Version", "Hashes", "Differs in", "Repositories"), drift)
    page.section(["", f"Policy: {prose(standards_words(result))}"], rank=Rank.QUIET)
    return str(page)


def _list(page: MarkdownPage, title: str, items: Iterable[Sequence[str]], count: int, *, rank: Rank) -> None:
    if count:
        page.section(["", f"### {title}: {count}", ""], items, count=count, share=_SHARE, rank=rank, name=title.lower())


def _table(
    page: MarkdownPage, title: str, columns: Sequence[str], rows: Sequence[str], *, rank: Rank = Rank.QUIET
) -> None:
    if not rows:
        return
    head = [
        "",
        "<details>",
        f"<summary>{title}: {len(rows)}</summary>",
        "",
        table_row(columns),
        table_row("---" for _ in columns),
    ]
    tail = ["", "</details>"]
    page.section(head, [[row] for row in rows], tail, count=len(rows), share=_SHARE, rank=rank, name=title.lower())


def _finding(shared: SharedFinding) -> list[str]:
    finding = shared.finding
    subject = f" in {code(shared.release)}" if shared.release else ""
    lines = (
        f"- {SEVERITY_SIGNS[finding.severity]} **{prose(finding.name)}**{subject}: {prose(shared.message)}",
        *(f"  - {prose(line)}" for line in first_of(finding.lines, _REASONS)),
        *([f"  - affects {len(shared.releases)} releases: {_names(shared.releases)}"] if shared.releases else []),
        f"  - {_names(shared.labels)}",
    )
    return list(lines)


def _repository(row: RepositoryRow) -> str:
    repository = row.repository
    details = [*numbers_of(row), *(problem.message for problem in repository.problems)]
    return table_row(
        (
            code(repository.label),
            code(repository.commit[:12]),
            str(row.files),
            f"{row.answer.sign} {row.answer.label}",
            "; ".join(map(prose, details)) or "-",
        )
    )


def _key(reliance: KeyReliance) -> str:
    key = reliance.key
    return table_row(
        (
            code(key.key_id),
            ", ".join(map(code, key.user_ids[:3])) or "none",
            key.state.label,
            prose(trust_words(reliance)),
            str(len(reliance.repositories)),
            str(len(reliance.providers)),
            str(reliance.hashes),
        )
    )


def _provider(use: ProviderUse) -> str:
    return table_row(
        (
            code(str(use.address)),
            ", ".join(code(str(release.version)) for release in use.releases),
            use.signing.label,
            f"only {code(use.repositories[0])}" if use.lone else str(len(use.repositories)),
            str(use.files),
        )
    )


def _names(names: Sequence[str]) -> str:
    return ", ".join(_named(names)) or "-"


def _named(names: Sequence[str]) -> Iterator[str]:
    yield from map(code, names[:_NAMES])
    if len(names) > _NAMES:
        yield f"{len(names) - _NAMES} more"
