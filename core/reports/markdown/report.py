"""Render a report as Markdown for a pull request comment or a CI job summary."""

from typing import Final

from lockwarden.core.reports.markdown.escaping import escape_markdown, format_code_span, format_table_row
from lockwarden.core.reports.markdown.page import MarkdownPage, Rank
from lockwarden.core.reports.model.editing_commands import prefix_edits
from lockwarden.core.reports.model.limits import truncate_lines
from lockwarden.core.reports.model.report import (
    OLD_PROBLEMS_TITLE,
    SEVERITY_MARKS,
    Item,
    Report,
    ReportDiagnostic,
    Section,
)
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.builder import build_report
from lockwarden.core.values import Severity
from lockwarden.core.values.urls.web_links import web_link

LIMIT: Final = 60_000
"""Bytes. GitHub accepts 65,536 characters per comment, and a bot may add its own text."""
_MAX_DETAILS: Final = 14
_MAX_CHECKLIST: Final = 100
_MAX_LOCATIONS: Final = 40
_ERRORS_SHARE: Final = 0.8
"""A long list of errors must leave space for the changes."""
_OVERVIEW_SHARE: Final = 0.5
"""A long list of changes must leave space for the warnings."""
_RANKS: Final = {Severity.ERROR: Rank.HIGH, Severity.WARNING: Rank.MEDIUM, Severity.NOTE: Rank.LOW}


def markdown_report(result: RunResult, *, verbose: bool = False, quiet: bool = False) -> str:
    page = render_markdown(build_report(result, verbose=verbose, quiet=quiet))
    return page if result.branch is None else prefix_edits(page, result.branch.switch_command)


def render_markdown(report: Report) -> str:
    """Render a report within `LIMIT` bytes. The result line is never omitted."""
    page = MarkdownPage(limit=LIMIT)
    conclusion = report.conclusion
    if report.headline:
        headline = escape_markdown(report.headline)
        page.add_section([f"### {conclusion.mark} {conclusion.label}: {headline}"], rank=Rank.HIGH)
    if report.edits is not None and report.edits.items:
        _add_section(page, report.edits, Rank.HIGH, _OVERVIEW_SHARE)
    _add_diagnostics(page, report, Severity.ERROR)
    for section in report.overview:
        _add_section(page, section, Rank.UNCHANGED if section.collapsed else Rank.HIGH, _OVERVIEW_SHARE)
    _add_diagnostics(page, report, Severity.WARNING)
    _add_diagnostics(page, report, Severity.NOTE)
    if old := report.old_diagnostics:
        head = ["", f"#### {OLD_PROBLEMS_TITLE}", ""]
        page.add_section(head, map(_render_diagnostic, old), count=len(old), rank=Rank.MEDIUM, name="old findings")
    for section in report.details:
        _add_section(page, section, Rank.UNCHANGED if section.collapsed else Rank.LOW)
    page.add_section(
        [], (["", escape_markdown(line)] for line in report.context), count=len(report.context), rank=Rank.MEDIUM
    )
    page.footer = ["", f"**{conclusion.label}**: {escape_markdown(conclusion.text)}"]
    return str(page).lstrip("\n")


def _add_diagnostics(page: MarkdownPage, report: Report, severity: Severity) -> None:
    if diagnostics := report.select_diagnostics(severity):
        head = ["", f"#### {severity.capitalize()}s", ""]
        items = map(_render_diagnostic, diagnostics)
        share = _ERRORS_SHARE if severity is Severity.ERROR and report.overview else 1.0
        page.add_section(head, items, count=len(diagnostics), share=share, rank=_RANKS[severity], name=f"{severity}s")


def _add_section(page: MarkdownPage, section: Section, rank: Rank, share: float = 1.0) -> None:
    head = ["", f"#### {escape_markdown(section.title)}", ""] if section.title else [""]
    tail = []
    if section.collapsed:
        # Code spans do not escape anything inside <summary>, so the title stays outside.
        head += ["<details>", f"<summary>Show all ({len(section.items)})</summary>", ""]
        tail = ["", "</details>"]
    if section.header:
        head += [format_table_row(section.header), format_table_row("---" for _ in section.header)]
    items = map(_render_row if section.header else _render_item, section.items)
    page.add_section(head, items, tail, count=len(section.items), rank=rank, share=share)


def _render_row(item: Item) -> list[str]:
    return [format_table_row(map(escape_markdown, (item.name, *item.columns, *item.details)))]


def _render_item(item: Item) -> list[str]:
    name = escape_markdown(item.name)
    if item.mark is not None and not item.is_sentence:
        name = format_code_span(item.name)
    columns = [escape_markdown(column) for column in item.columns if column]
    if web_link(item.link):
        columns.append(f"[release notes](<{item.link}>)")
    lines = [" ".join(filter(None, ("-", item.mark, name, ", ".join(columns))))]
    lines += (f"  - {escape_markdown(detail)}" for detail in truncate_lines(item.details, _MAX_DETAILS))
    if item.table:
        header, *rows = (f"  {format_table_row(map(escape_markdown, row))}" for row in item.table)
        lines += ["", header, f"  {format_table_row('---' for _ in item.table[0])}", *rows, ""]
    return lines


def _render_diagnostic(diagnostic: ReportDiagnostic) -> list[str]:
    locations = [
        format_code_span(str(location))
        + (f": {format_code_span(location.source_line.strip())}" if location.source_line else "")
        for location in diagnostic.locations
    ]
    # Each location may have a note that names its hash, which must not push out the reasons.
    max_notes = _MAX_DETAILS + min(len(locations), _MAX_LOCATIONS)
    if diagnostic.is_checklist:
        max_notes = _MAX_CHECKLIST
    details = (
        *truncate_lines(locations, _MAX_LOCATIONS),
        *map(escape_markdown, truncate_lines(diagnostic.notes, max_notes)),
        *(f"**help**: {escape_markdown(hint)}" for hint in diagnostic.hints),
    )
    title = (
        f"- {SEVERITY_MARKS[diagnostic.severity]} "
        f"{format_code_span(diagnostic.label)}: {escape_markdown(diagnostic.message)}"
    )
    return [title, *(f"  - {detail}" for detail in details)]
