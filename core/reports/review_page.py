"""Render a report as a self-contained HTML page.

All text is escaped and no URL becomes a link. As a second defence, the Content Security Policy forbids scripts,
frames, forms and external resources.
"""

import re
from collections.abc import Iterable, Iterator
from html import escape
from typing import Final

from lockwarden.core.reports.html_text import compute_csp_hash
from lockwarden.core.reports.model.report import (
    OLD_PROBLEMS_TITLE,
    SEVERITY_MARKS,
    Mark,
    Report,
    ReportDiagnostic,
    Section,
)
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.builder import build_report
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.values.text.printable import escape_controls

MAX_ROWS: Final = 20_000
"""The maximum number of hashes listed."""
_STYLE: Final = """
body { font: 15px/1.5 system-ui, sans-serif; margin: 2rem auto; max-width: 80rem; padding: 0 1rem; }
body { color: #1c2430; background: #fff; }
li, pre { white-space: pre-wrap; overflow-wrap: anywhere; }
code, pre, td { font-family: ui-monospace, monospace; font-size: 13px; overflow-wrap: anywhere; }
table { border-collapse: collapse; width: 100%; margin: .5rem 0 1.5rem; }
th, td { text-align: left; vertical-align: top; padding: .15rem .6rem .15rem 0; border-bottom: 1px solid #d5dae1; }
.failed, td.disowned, td.unexplained { color: #a3122a; }
.warning, .unchecked { color: #7a4b00; }
.passed, td.confirmed { color: #0b5f2c; }
@media (prefers-color-scheme: dark) {
  body { color: #dde3ea; background: #14181d; }
  th, td { border-color: #343c46; }
  .failed, td.disowned, td.unexplained { color: #ff8b98; }
  .warning, .unchecked { color: #f0b866; }
  .passed, td.confirmed { color: #7fd69b; }
}
"""
_POLICY: Final = f"default-src 'none'; style-src {compute_csp_hash(_STYLE)}; base-uri 'none'; form-action 'none'"
_DISCLAIMER: Final = (
    "A confirmed hash belongs to a package that a registry or mirror lists or serves. That does not prove "
    "the package is safe. Decisions to keep, add or remove a hash are the reviewer's own and are not "
    "verified."
)


def render_review_page(result: RunResult, *, version: str) -> str:
    report = build_report(result, verbose=True)
    conclusion = report.conclusion
    lines = [
        "<!doctype html>",
        '<html lang="en"><head><meta charset="utf-8">',
        f'<meta http-equiv="Content-Security-Policy" content="{_POLICY}">',
        '<meta name="referrer" content="no-referrer"><meta name="viewport" content="width=device-width">',
        f"<title>Lockwarden: {conclusion.label}</title><style>{_STYLE}</style></head><body>",
        f"<h1>{conclusion.label}: {_render_message(report.headline)}</h1>",
        f"<p>Lockwarden {_escape(version)}. {_DISCLAIMER}</p>",
        *_render_diagnostics(report.select_diagnostics(Severity.ERROR)),
        *_render_sections(report.overview),
        *_render_diagnostics(report.select_diagnostics(Severity.WARNING, Severity.NOTE)),
        *_render_old_problems(report),
        *_render_sections(report.details),
        *(f"<p>{_escape(line)}</p>" for line in report.context),
        f"<p>{_highlight(conclusion.label, conclusion.mark)}: {_render_message(conclusion.text)}</p>",
        "</body></html>",
    ]
    return "".join(f"{line}\n" for line in lines)


def _render_sections(sections: Iterable[Section]) -> Iterator[str]:
    remaining = MAX_ROWS
    for section in sections:
        if section.title:
            yield f"<h2>{_escape(section.title)}</h2>"
        for item in section.items:
            name = (
                _render_message(item.name) if item.mark is None else _highlight(f"{item.mark} {item.name}", item.mark)
            )
            yield f"<p>{name} {_escape(', '.join(filter(None, item.columns)))}</p>"
            yield _render_list(tuple(filter(None, (item.link, *item.details))))
            if item.table:
                yield from _render_table(item.table, max(remaining, 0))
                remaining -= len(item.table) - 1


def _render_table(table: Iterable[Iterable[str]], limit: int) -> Iterator[str]:
    header, *rows = table
    yield f"<table><tr>{''.join(f'<th>{_escape(cell)}</th>' for cell in header)}</tr>"
    for row in rows[:limit]:
        verdict, *cells = map(_escape, row)
        yield f'<tr><td class="{verdict}">{verdict}</td><td>{"</td><td>".join(cells)}</td></tr>'
    yield "</table>"
    if len(rows) > limit:
        yield f"<p>{format_count(len(rows) - limit, 'more row')} omitted.</p>"


def _render_old_problems(report: Report) -> Iterator[str]:
    if report.old_diagnostics:
        yield f"<h2>{OLD_PROBLEMS_TITLE}</h2>"
        yield from _render_diagnostics(report.old_diagnostics)


def _render_diagnostics(diagnostics: Iterable[ReportDiagnostic]) -> Iterator[str]:
    for diagnostic in diagnostics:
        yield from _render_diagnostic(diagnostic)


def _render_diagnostic(diagnostic: ReportDiagnostic) -> Iterator[str]:
    label = _highlight(diagnostic.label, SEVERITY_MARKS[diagnostic.severity])
    yield f"<h3>{label}: {_render_message(diagnostic.message)}</h3>"
    for location in diagnostic.locations:
        yield f"<pre>{_escape(str(location))}\n{_escape(location.source_line)}</pre>"
    yield _render_list(f"{label}: {text}" for label, text in diagnostic.footnotes)


def _render_list(lines: Iterable[str]) -> str:
    items = "".join(f"<li>{_render_message(line)}</li>" for line in lines)
    return f"<ul>{items}</ul>" if items else ""


def _highlight(text: str, mark: Mark) -> str:
    return f'<strong class="{mark.name.lower()}">{_escape(text)}</strong>'


def _render_message(text: str) -> str:
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", _escape(text))


def _escape(text: str) -> str:
    return escape(escape_controls(text))
