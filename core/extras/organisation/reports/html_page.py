"""The organisation report as a self-contained HTML page that also works without JavaScript.

All external text is escaped. As a second defence, a Content-Security-Policy allows only the bundled script and
stylesheet.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Final

from lockwarden.core.extras.organisation.reports.html_findings import render_findings_table, render_repositories_table
from lockwarden.core.extras.organisation.reports.html_inventory import (
    render_drift_table,
    render_keys_table,
    render_providers_table,
)
from lockwarden.core.extras.organisation.reports.html_tables import Anchors, TableBudget
from lockwarden.core.extras.organisation.reports.messages import describe_policies, format_overall_status, format_totals
from lockwarden.core.extras.organisation.reports.result import OrganisationResult
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables, RepositoryStatus
from lockwarden.core.reports.html_text import (
    EMPTY_HTML,
    Html,
    build_element,
    build_raw_element,
    compute_csp_hash,
    escape_html,
    join_html,
    render_untrusted,
)
from lockwarden.core.reports.model.configuration_lines import describe_host_overrides, describe_used_file
from lockwarden.core.reports.model.json_values import encode_time
from lockwarden.core.review.exit_codes import ExitCode

MAX_SIZE: Final = 45_000_000
_GLYPHS: Final = {ExitCode.UNUSABLE_INPUT: "✗", ExitCode.FINDINGS: "✗", ExitCode.INCOMPLETE: "?", ExitCode.OK: "✓"}
_TONES: Final = {
    ExitCode.UNUSABLE_INPUT: "bad",
    ExitCode.FINDINGS: "bad",
    ExitCode.INCOMPLETE: "open",
    ExitCode.OK: "good",
}
_TITLE: Final = "Lockwarden organisation report"


def render_organisation_html(
    tables: OrganisationTables, *, style: str, script: str, version: str = "", generated_at: datetime | None = None
) -> str:
    """Render the page. `style` and `script` are embedded verbatim and must be trusted."""
    result = tables.result
    anchors = Anchors(row.repository.label for row in tables.repositories)
    budget = TableBudget(MAX_SIZE)
    sections = (
        render_findings_table(tables, anchors, budget),
        render_repositories_table(tables, anchors, budget),
        render_providers_table(tables, anchors, budget),
        render_keys_table(tables, budget),
        render_drift_table(tables, anchors, budget),
        _render_about(result, version),
    )
    policy = (
        "default-src 'none'; base-uri 'none'; form-action 'none'; "
        "require-trusted-types-for 'script'; trusted-types 'none'; "
        f"style-src {compute_csp_hash(style)}; script-src {compute_csp_hash(script)}"
    )
    head = build_element(
        "head",
        build_element("meta", charset="utf-8"),
        build_element("meta", http_equiv="Content-Security-Policy", content=policy),
        build_element("meta", name="viewport", content="width=device-width, initial-scale=1"),
        build_element("meta", name="referrer", content="no-referrer"),
        build_element("meta", name="color-scheme", content="light dark"),
        build_element("title", escape_html(_TITLE)),
        build_raw_element("style", style),
    )
    body = build_element(
        "body",
        build_element("a", escape_html("Skip to findings"), href="#findings", class_="skip"),
        _render_header(tables, generated_at),
        build_element("main", *sections),
        build_raw_element("script", script),
    )
    return f"<!doctype html>\n{build_element('html', head, body, lang='en')}\n"


def _render_header(tables: OrganisationTables, generated_at: datetime | None) -> Html:
    result = tables.result
    code = result.exit_code
    timestamp = encode_time(generated_at)
    stamp = (
        EMPTY_HTML
        if timestamp is None
        else join_html(escape_html(" · "), build_element("time", escape_html(timestamp), datetime=timestamp))
    )
    title = build_element(
        "h1",
        build_element("span", escape_html(_GLYPHS[code]), class_=f"sign {_TONES[code]}", aria_hidden="true"),
        escape_html(" "),
        escape_html(format_overall_status(result)),
    )
    summary = build_element("p", escape_html(format_totals(tables)), stamp, class_="counts")
    links = build_element("nav", build_element("ul", *_render_tiles(tables)), aria_label="Sections")
    return build_element(
        "header", build_element("p", escape_html("Lockwarden · organisation"), class_="kicker"), title, summary, links
    )


def _render_tiles(tables: OrganisationTables) -> Iterator[Html]:
    result = tables.result
    # A hash has several findings if the repositories need different explanations, but it is still one hash.
    distinct = {(shared.kind, shared.address, shared.version, shared.subject) for shared in tables.findings}
    hashes = Counter(kind for kind, *_ in distinct)
    other_errors = sum(shared.kind == "error" for shared in tables.findings)
    unreadable = sum(tables.counts.get(status, 0) for status in (RepositoryStatus.UNREADABLE, RepositoryStatus.PARTLY))
    failed = tables.counts.get(RepositoryStatus.FINDINGS, 0)
    incomplete = tables.counts.get(RepositoryStatus.INCOMPLETE, 0)
    single_use = len(result.inventory.single_user_providers)
    drifting = len({row.drift.address for row in tables.drift})
    yield _render_tile("findings", hashes["disowned"], "disowned hash", "disowned hashes", tone="bad")
    yield _render_tile("findings", hashes["unexplained"], "unexplained hash", "unexplained hashes", tone="bad")
    yield _render_tile("findings", other_errors, "other error", "other errors", tone="bad")
    yield _render_tile("repositories", failed, "repository failed", "repositories failed", tone="bad")
    yield _render_tile(
        "repositories", unreadable, "repository with read errors", "repositories with read errors", tone="bad"
    )
    yield _render_tile(
        "repositories", incomplete, "repository not fully checked", "repositories not fully checked", tone="open"
    )
    yield _render_tile("providers", len(tables.unsigned), "unsigned provider", "unsigned providers", tone="warn")
    yield _render_tile("providers", single_use, "provider in only one repository", "providers in only one repository")
    yield _render_tile("keys", len(result.inventory.keys), "signing key", "signing keys")
    yield _render_tile(
        "drift",
        drifting,
        "provider that differs between lock files",
        "providers that differ between lock files",
        tone="warn",
    )


def _render_tile(target: str, count: int, singular: str, plural: str, *, tone: str = "") -> Html:
    text = singular if count == 1 else plural
    figure = build_element("strong", escape_html(f"{count:,}"))
    link = build_element("a", figure, escape_html(" "), build_element("span", escape_html(text)), href=f"#{target}")
    return build_element("li", link, class_=tone if count and tone else "nothing" if not count else None)


def _render_about(result: OrganisationResult, version: str) -> Html:
    configuration = result.run.configuration
    lines = [f"Policy: {describe_policies(result)}"]
    lines += [f"Source: {source.id} ({source.kind.label}, {source.display_location})" for source in result.run.sources]
    if configuration is not None:
        files = [describe_used_file(file) for file in configuration.files] or ["no CLI configuration file"]
        lines += [f"Configuration: {file}" for file in files]
        lines += [describe_host_overrides(configuration)] if configuration.replaced_hosts else []
    lines.append(f"Generated by Lockwarden {version}".rstrip())
    return build_element(
        "section",
        build_element("h2", escape_html("About this report"), id="about"),
        _render_list(lines),
        class_="about",
    )


def _render_list(lines: Sequence[str]) -> Html:
    return build_element("ul", *(build_element("li", render_untrusted(line)) for line in lines))
