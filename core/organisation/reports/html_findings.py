"""The findings and repositories tables of the HTML report."""

from __future__ import annotations

from typing import Final

from lockwarden.core.organisation.reports.html_tables import (
    Anchors,
    Cell,
    HtmlColumn,
    Row,
    TableRoom,
    address_of,
    badge,
    folded,
    number,
    table,
    where_cell,
)
from lockwarden.core.organisation.reports.rows import (
    SEVERITY_SIGNS,
    OrganisationTables,
    RepositoryAnswer,
    RepositoryRow,
)
from lockwarden.core.organisation.reports.shared_findings import SharedFinding
from lockwarden.core.reports.html_text import (
    NOTHING,
    Html,
    element,
    foreign,
    foreign_code,
    foreign_path,
    together,
    words,
)
from lockwarden.core.reports.model.limits import first_of
from lockwarden.core.values.severity import Severity

_REASONS: Final = 40
_DIGITS: Final = 12
_ANSWER_TONES: Final = {
    RepositoryAnswer.UNREADABLE: "bad",
    RepositoryAnswer.PARTLY: "bad",
    RepositoryAnswer.FINDINGS: "bad",
    RepositoryAnswer.INCOMPLETE: "open",
    RepositoryAnswer.GOOD: "good",
    RepositoryAnswer.EMPTY: "quiet",
    RepositoryAnswer.NOT_LOOKED_AT: "quiet",
}
_SEVERITY_TONES: Final = {Severity.ERROR: "bad", Severity.WARNING: "warn", Severity.NOTE: "quiet"}


_FINDING_CHOICES: Final = {
    "disowned": "Disowned",
    "unexplained": "Unexplained",
    "error": "Other errors",
    "warning": "Warnings",
    "open": "Not checked",
    "approved": "Approved",
}


def findings_section(tables: OrganisationTables, anchors: Anchors, room: TableRoom) -> Html:
    columns = (
        HtmlColumn("Severity"),
        HtmlColumn("Finding"),
        HtmlColumn("Provider"),
        HtmlColumn("Version"),
        HtmlColumn("Details"),
        HtmlColumn("Repositories", number=True),
    )
    caption = "Errors, warnings and incomplete checks. Each is listed once, with the repositories it affects."
    rows = (_finding(finding, anchors) for finding in tables.grouped_findings)
    return table(
        "findings",
        "Findings",
        caption,
        columns,
        rows,
        room,
        choices=_FINDING_CHOICES,
        empty="No findings.",
    )


def _finding(shared: SharedFinding, anchors: Anchors) -> Row:
    finding = shared.finding
    severity = finding.severity
    releases = folded(f"{len(shared.releases):,} releases", shared.releases)
    severity_badge = badge(SEVERITY_SIGNS[severity], severity.value, _SEVERITY_TONES[severity])
    if shared.subject and finding.reasons:
        message = element("p", foreign_code(shared.subject), foreign(f": {finding.reasons[0].text}"))
    else:
        message = element("p", foreign(shared.message))
    return Row(
        cells=(
            Cell(content=severity_badge, sort=str(list(Severity).index(severity))),
            Cell(content=words(finding.name), head=True),
            Cell(content=releases if shared.address is None else address_of(shared.address)),
            Cell(content=NOTHING if shared.version is None else foreign_code(str(shared.version))),
            Cell(content=together(message, folded("Cause and fix", first_of(finding.lines, _REASONS)))),
            where_cell(shared.where, anchors),
        ),
        tags=(shared.kind,),
    )


def repositories_section(tables: OrganisationTables, anchors: Anchors, room: TableRoom) -> Html:
    columns = (
        HtmlColumn("Repository"),
        HtmlColumn("Result"),
        *(
            HtmlColumn(head, number=True)
            for head in (
                "Files",
                "Disowned",
                "Unexplained",
                "Errors",
                "Unchecked",
                "Unsigned",
                "Drifting",
                "Approved",
            )
        ),
    )
    caption = (
        "Disowned, Unexplained, Unchecked and Approved count hashes. Unsigned and Drifting count provider "
        "entries. Errors counts all other errors."
    )
    choices = {status.name.lower(): status.label for status in RepositoryAnswer if status in tables.counts}
    rows = (_repository(repository, anchors) for repository in tables.repositories)
    return table(
        "repositories", "Repositories", caption, columns, rows, room, choices=choices, empty="No repositories."
    )


def _repository(row: RepositoryRow, anchors: Anchors) -> Row:
    repository = row.repository
    order = list(RepositoryAnswer).index(row.answer)
    problems = [
        line
        for problem in repository.problems
        for line in (problem.message, *((f"→ {problem.hint}",) if problem.hint else ()))
    ]
    notes = element("ul", *(element("li", foreign(problem)) for problem in problems)) if problems else NOTHING
    status = badge(row.answer.sign, row.answer.label, _ANSWER_TONES[row.answer])
    commit = element("p", foreign_code(repository.commit[:_DIGITS]), class_="commit") if repository.commit else NOTHING
    return Row(
        cells=(
            Cell(content=together(foreign_path(repository.label), commit), head=True, sort=repository.label),
            Cell(content=together(status, notes, folded("Policy", row.standards)), sort=str(order)),
            number(row.files),
            number(row.disowned),
            number(row.unexplained),
            number(row.errors),
            number(row.unchecked),
            number(row.unsigned),
            number(row.drifting),
            number(row.approved),
        ),
        tags=(row.answer.name.lower(),),
        id=anchors.id(repository.label),
    )
