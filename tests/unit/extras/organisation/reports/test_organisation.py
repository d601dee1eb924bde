"""The organisation report in text, Markdown, JSON and HTML."""

import json
import re
from pathlib import Path

import pytest
from builders.audits import ADDRESS, LINUX, VERSION, origin_with, zh
from builders.organisations import (
    DARWIN_ZH,
    LINUX_ZH,
    OLD,
    missing,
    mixed_organisation,
    organisation,
    passing_review,
    repository,
    review,
    signed_origin,
)
from builders.policies import TODAY, approval
from builders.review_contexts import build_context
from builders.run_results import KEY, locked, review_entries
from msgspec.structs import replace

from lockwarden.cli.commands.organisation import render_organisation_report
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.extras.organisation.reports.html_page import render_organisation_html
from lockwarden.core.extras.organisation.reports.html_tables import TableBudget
from lockwarden.core.extras.organisation.reports.json_report import render_organisation_json
from lockwarden.core.extras.organisation.reports.result import OrganisationResult
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables, RepositoryStatus
from lockwarden.core.reports.html_text import build_element, build_raw_element, escape_html, render_untrusted
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.trust.approvals.model import Approvals

ASSETS = Path(__file__).parents[5] / "cli"
HOSTILE = "</script><script>x</script>\u202e[a](b)`|`\x1b]0;t\x07\u200b##[error]\udc80"


def tables(result: OrganisationResult) -> OrganisationTables:
    return OrganisationTables(result=result)


def render_html(result: OrganisationResult) -> str:
    return render_organisation_html(tables(result), style="a{}", script="let b;")


def test_reports_list_repositories_and_text_ends_with_the_result() -> None:
    text = render_organisation_report(tables(mixed_organisation()), "text")
    assert text.splitlines()[-2:] == [
        "Repositories by result (Cannot be read: 1; Failed: 1; Incomplete: 1; Passed: 3; No lock file: 1)",
        "Not every repository could be read: 7 repositories, 6 lock files, 4 providers, 5 versions, 1 signing key",
    ]
    lines = {" ".join(line.split()) for line in text.splitlines()}
    assert "✗ apps/planted Failed 2 lock files at cccccccccccc 1 disowned hash, 2 provider blocks with drift" in lines
    assert "✗ apps/gone Cannot be read" in lines
    assert "error: there is no folder" in lines
    assert "registry.example.test/acme/bare 1.2.3: apps/bare@main" in lines
    assert "registry.example.test/acme/lone 1.2.3 signed 1 lock file in apps/planted" in lines
    assert "registry.example.test/acme/widget 1.0.0 with 1 hash different versions: apps/planted" in lines
    assert f"{KEY.key_id} Example Releases <releases@example.test>" in lines
    assert "apps/web" not in text.partition("error[disowned]")[0], "those that are well are only counted"
    markdown = render_organisation_report(tables(mixed_organisation()), "markdown")
    for expected in ("apps/planted", "apps/gone", KEY.key_id, "registry.example.test/acme/lone"):
        assert expected in markdown


def test_json_groups_locations_by_finding() -> None:
    planted = {"one": review("x", (ADDRESS, VERSION, [LINUX_ZH, DARWIN_ZH, zh("planted")]))}
    both = organisation(
        repository("a", planted), repository("b", {"two": planted["one"]}), repository("c", {"x": passing_review()})
    )
    report = json.loads(render_organisation_json(tables(both)))
    (finding,) = report["findings"]
    assert (finding["code"], finding["hash"], finding["version"]) == ("disowned", str(zh("planted")), "1.2.3")
    assert finding["where"] == [
        {"repository": "a", "path": "one", "line": 7},
        {"repository": "b", "path": "two", "line": 7},
    ]
    assert [row["disowned"] for row in report["repositories"]] == [1, 1, 0]


def test_unchecked_hashes_are_grouped_by_release() -> None:
    (finding,) = (row for row in tables(mixed_organisation()).findings if row.finding.code == "unchecked")
    assert finding.message.startswith("2 hashes were not checked: ")
    assert finding.labels == ("apps/silent",)


def test_approved_hash_is_reported_as_note() -> None:
    unlisted = zh("odd")
    evidence = Audit(address=ADDRESS, version=VERSION, source_answers=(origin_with(LINUX, authenticated=False),))
    with_approval = build_context(approvals=Approvals(records=(approval(unlisted),)), today=TODAY)
    for context, severity, counts in ((ReviewContext(), "error", (1, 0)), (with_approval, "note", (0, 1))):
        file_review = review_entries([locked(LINUX_ZH, unlisted)], evidence, standards=context)
        report = tables(organisation(repository("a", {"x": file_review})))
        (reported,) = (finding.finding for finding in report.findings if finding.finding.subject == str(unlisted))
        assert (reported.code, reported.severity, reported.approval is not None) == (
            "unexplained",
            severity,
            severity == "note",
        )
        assert (report.repositories[0].unexplained, report.repositories[0].approved) == counts
        assert ("<strong>1</strong> <span>unexplained hash</span>" in render_html(report.result)) is (
            severity == "error"
        )


@pytest.mark.parametrize(
    ("result", "status", "code"),
    [
        (organisation(repository("a", {"x": passing_review()})), RepositoryStatus.GOOD, ExitCode.OK),
        (organisation(repository("a", {})), RepositoryStatus.EMPTY, ExitCode.UNUSABLE_INPUT),
        (organisation(repository("a", {}, commit="")), RepositoryStatus.NOT_LOOKED_AT, ExitCode.UNUSABLE_INPUT),
        (organisation(missing("a")), RepositoryStatus.UNREADABLE, ExitCode.UNUSABLE_INPUT),
        (organisation(), None, ExitCode.UNUSABLE_INPUT),
    ],
    ids=["good", "no lock file", "not looked at", "missing", "nothing at all"],
)
def test_unchecked_repository_never_passes(
    result: OrganisationResult, status: RepositoryStatus | None, code: ExitCode
) -> None:
    assert result.exit_code is code
    assert [row.status for row in tables(result).repositories] == ([] if status is None else [status])


def test_untrusted_text_is_escaped_in_all_formats() -> None:
    key = replace(KEY, user_ids=(HOSTILE,))
    hostile = review_entries(
        [locked(LINUX_ZH, zh("planted"))],
        Audit(address=ADDRESS, version=VERSION, source_answers=(signed_origin(key),)),
        path=HOSTILE,
    )
    result = organisation(
        repository(HOSTILE, {HOSTILE: hostile}, revision=HOSTILE), missing(f"{HOSTILE}2", HOSTILE), repository("c", {})
    )
    html = render_html(result)
    assert html.count("<script>") == html.count("</script>") == 1
    assert "&lt;script&gt;x&lt;/script&gt;&lt;U+202E&gt;" in html
    json.loads(render_organisation_json(tables(result)))
    for output in (
        html,
        render_organisation_report(tables(result), "text"),
        render_organisation_report(tables(result), "markdown"),
    ):
        assert not re.search("[\x00-\x09\x0b-\x1f\x7f\u200b\u202e]|[\ud800-\udfff]", output)
        assert "##[" not in output


def test_html_has_strict_csp_and_no_external_resources() -> None:
    html = render_html(mixed_organisation())
    policy = re.search('Content-Security-Policy" content="([^"]*)"', html)
    assert policy is not None
    assert "default-src &#x27;none&#x27;" in policy[1]
    assert policy[1].count("sha256-") == 2
    assert "unsafe" not in policy[1]
    assert not re.search(r'\b(?:src|action|data|style|on\w+)="', html.replace("data-", ""))
    assert set(re.findall(r'href="(.)', html)) == {"#"}
    assert html.index("Content-Security-Policy") < html.index("<style>")


def test_html_tables_are_accessible_and_anchors_resolve() -> None:
    html = render_html(mixed_organisation())
    assert html.count("<table") == html.count("<caption>") == 5
    assert "<th>" not in html
    assert all('scope="' in header for header in re.findall("<th [^>]*>", html))
    ids = set(re.findall(r' id="([^"]+)"', html))
    assert set(re.findall(r'href="#([^"]+)"', html)) <= ids


def test_oversized_report_counts_omitted_rows(monkeypatch: pytest.MonkeyPatch) -> None:
    budget = TableBudget(10)
    assert budget.take(escape_html("12345"))
    assert not budget.take(escape_html("123456"))
    report = json.loads(render_organisation_json(tables(mixed_organisation()), limit=3_000))
    assert report["omitted"] > 0
    monkeypatch.setattr("lockwarden.core.reports.markdown.report.LIMIT", 3_000)
    assert "omitted" in render_organisation_report(tables(mixed_organisation()), "markdown")


def test_elements_escape_text_and_reject_closing_script_tag() -> None:
    assert (
        build_element("a", escape_html("<b>"), class_="x", data_y='"', id=None)
        == '<a class="x" data-y="&quot;">&lt;b&gt;</a>'
    )
    assert render_untrusted("\u05d0\u202e") == "<bdi>\u05d0&lt;U+202E&gt;</bdi>"
    with pytest.raises(ValueError, match="closing script tag"):
        build_raw_element("script", "let a = '</SCRIPT>';")
    for name, tag in (("organisation.css", "style"), ("organisation.js", "script")):
        build_raw_element(tag, (ASSETS / name).read_text(encoding="utf-8"))


def test_light_and_dark_themes_meet_wcag_contrast() -> None:
    style = (ASSETS / "organisation.css").read_text(encoding="utf-8")
    themes = [dict(re.findall(r"--(\w+): (#[0-9a-f]{6})", block)) for block in re.findall(r":root \{([^}]*)\}", style)]
    assert len(themes) == 2
    for colours in themes:
        for foreground in ("text", "muted", "link", "bad", "warn", "open", "good"):
            for background in ("background", "card", "stripe", "highlight"):
                assert contrast(colours[foreground], colours[background]) >= 4.5, (
                    foreground,
                    background,
                    colours[foreground],
                )


def contrast(first: str, second: str) -> float:
    """Return the WCAG 2.2 contrast ratio."""
    darker, lighter = sorted((luminance(first), luminance(second)))
    return (lighter + 0.05) / (darker + 0.05)


def luminance(colour: str) -> float:
    channels = [int(colour[offset : offset + 2], 16) / 255 for offset in (1, 3, 5)]
    red, green, blue = (part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in channels)
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue


def test_minority_version_is_notable_drift() -> None:
    new = review("x", (ADDRESS, VERSION, [LINUX_ZH]))
    assert tables(organisation(repository("a", {"x": new}), repository("b", {"x": new}))).drift == ()
    old = review("x", (ADDRESS, OLD, [LINUX_ZH]))
    report = tables(organisation(repository("a", {"x": new}), repository("b", {"x": new}), repository("c", {"x": old})))
    assert [(row.labels, row.form.is_notable) for row in report.drift] == [(("a", "b"), False), (("c",), True)]
