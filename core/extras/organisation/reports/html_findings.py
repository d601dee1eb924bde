"""The findings and repositories tables of the HTML report."""

from typing import Final

from lockwarden.core.extras.organisation.reports.html_tables import (
    Anchors,
    Cell,
    HtmlColumn,
    Row,
    TableBudget,
    build_locations_cell,
    build_number_cell,
    render_address,
    render_badge,
    render_collapsed,
    render_html_table,
)
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables, RepositoryRow, RepositoryStatus
from lockwarden.core.extras.organisation.reports.shared_findings import SharedFinding
from lockwarden.core.reports.html_text import (
    EMPTY_HTML,
    Html,
    build_element,
    escape_html,
    join_html,
    render_untrusted,
    render_untrusted_code,
    render_untrusted_path,
)
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.reports.model.limits import truncate_lines
from lockwarden.core.reports.model.report import SEVERITY_MARKS
from lockwarden.core.values import Severity

_MAX_REASONS: Final = 40
_COMMIT_DIGITS: Final = 12
_STATUS_TONES: Final = {
    RepositoryStatus.UNREADABLE: "bad",
    RepositoryStatus.PARTLY: "bad",
    RepositoryStatus.FINDINGS: "bad",
    RepositoryStatus.INCOMPLETE: "open",
    RepositoryStatus.GOOD: "good",
    RepositoryStatus.EMPTY: "quiet",
    RepositoryStatus.NOT_LOOKED_AT: "quiet",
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


def render_findings_table(tables: OrganisationTables, anchors: Anchors, budget: TableBudget) -> Html:
    columns = (
        HtmlColumn("Severity"),
        HtmlColumn("Finding"),
        HtmlColumn("Provider"),
        HtmlColumn("Version"),
        HtmlColumn("Details"),
        HtmlColumn("Repositories", number=True),
    )
    caption = "Errors, warnings and incomplete checks. Each is listed once, with the repositories it affects."
    rows = (_build_finding_row(finding, anchors, tables.provider_names) for finding in tables.grouped_findings)
    return render_html_table(
        "findings", "Findings", caption, columns, rows, budget, choices=_FINDING_CHOICES, empty="No findings."
    )


def _build_finding_row(shared: SharedFinding, anchors: Anchors, names: ProviderNames) -> Row:
    finding = shared.finding
    severity = finding.severity
    release_names = [f"{names[address]} {version}" for address, version in shared.releases]
    releases = render_collapsed(f"{len(release_names):,} releases", release_names)
    severity_badge = render_badge(SEVERITY_MARKS[severity], severity.value, _SEVERITY_TONES[severity])
    if shared.subject and finding.reasons:
        message = join_html(
            build_element("p", render_untrusted(finding.reasons[0].text)),
            build_element("p", render_untrusted_code(shared.subject), class_="digest"),
        )
    else:
        message = build_element("p", render_untrusted(shared.message))
    return Row(
        cells=(
            Cell(content=severity_badge, sort=str(list(Severity).index(severity))),
            Cell(content=escape_html(finding.name), head=True),
            Cell(content=releases if shared.address is None else render_address(names[shared.address])),
            Cell(content=EMPTY_HTML if shared.version is None else render_untrusted_code(str(shared.version))),
            Cell(
                content=join_html(
                    message, render_collapsed("Cause and fix", truncate_lines(finding.lines, _MAX_REASONS))
                )
            ),
            build_locations_cell(shared.locations, anchors),
        ),
        tags=(shared.kind,),
    )


def render_repositories_table(tables: OrganisationTables, anchors: Anchors, budget: TableBudget) -> Html:
    columns = (
        HtmlColumn("Repository"),
        HtmlColumn("Result"),
        *(
            HtmlColumn(head, number=True)
            for head in ("Files", "Disowned", "Unexplained", "Errors", "Unchecked", "Unsigned", "Drifting", "Approved")
        ),
    )
    caption = (
        "The result for each repository. Hashes are counted if they are missing from the signed checksums "
        "(Disowned), confirmed by no source (Unexplained), not verified (Unchecked) or accepted manually "
        "(Approved). Locked providers are counted if they have no signature (Unsigned) or differ from other "
        "lock files (Drifting). All other errors are under Errors."
    )
    choices = {status.name.lower(): status.label for status in RepositoryStatus if status in tables.counts}
    rows = (_build_repository_row(repository, anchors) for repository in tables.repositories)
    return render_html_table(
        "repositories", "Repositories", caption, columns, rows, budget, choices=choices, empty="No repositories."
    )


def _build_repository_row(row: RepositoryRow, anchors: Anchors) -> Row:
    repository = row.repository
    order = list(RepositoryStatus).index(row.status)
    problems = [
        line
        for problem in repository.problems
        for line in (problem.message, *((f"→ {problem.hint}",) if problem.hint else ()))
    ]
    notes = (
        build_element("ul", *(build_element("li", render_untrusted(problem)) for problem in problems))
        if problems
        else EMPTY_HTML
    )
    status = render_badge(row.status.glyph, row.status.label, _STATUS_TONES[row.status])
    commit = (
        build_element("p", render_untrusted_code(repository.commit[:_COMMIT_DIGITS]), class_="commit")
        if repository.commit
        else EMPTY_HTML
    )
    return Row(
        cells=(
            Cell(content=join_html(render_untrusted_path(repository.label), commit), head=True, sort=repository.label),
            Cell(content=join_html(status, notes, render_collapsed("Policy", row.policies)), sort=str(order)),
            build_number_cell(row.files),
            build_number_cell(row.disowned),
            build_number_cell(row.unexplained),
            build_number_cell(row.errors),
            build_number_cell(row.unchecked),
            build_number_cell(row.unsigned),
            build_number_cell(row.drifting),
            build_number_cell(row.approved),
        ),
        tags=(row.status.name.lower(),),
        id=anchors.id(repository.label),
    )
