"""Property tests: untrusted text cannot inject CI runner commands into reports or logs."""

import json
from xml.etree import ElementTree as ET

from builders.ci_reports import read_annotations, read_code_quality
from builders.log_commands import CI_LOG_COMMAND
from builders.sample_reviews import attacked
from builders.thorough import with_fewer_examples
from hypothesis import given
from hypothesis import strategies as st

from lockwarden.core.reports.ci.github import render_annotations
from lockwarden.core.reports.ci.gitlab import render_code_quality
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.junit import render_junit
from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.sarif import render_sarif
from lockwarden.core.reports.text.explain import explain_provider
from lockwarden.core.reports.text.report import join_escaped, render_text_report
from lockwarden.core.values.text.printable import escape_log_line

COMMANDS = (
    "##vso[task.setvariable variable=P]x",
    "##[error]x",
    "##teamcity[x text='y']",
    "::error::x",
    "::stop-commands::x",
)
PARTS = ("##", "#", ":", "::", "[", "]", "(", "\\", "\r", "\n", "\r\n", " ", "\t", "\x0b", "\x85", "\u2028", "a", "é")
OTHERS = ("--- ", "+++ ", "~~~ ", "^^^ +++", "section_start:1:x\r\x1b[0K", "\u200d", "\u0301", "\ud800", "\x1b[31m")
TOKENS = COMMANDS + PARTS + OTHERS
TEXTS = st.lists(st.sampled_from(TOKENS) | st.text(max_size=3), min_size=1, max_size=12).map("".join)


def render_explanations(result: RunResult) -> str:
    reviews = [file.review for file in result.files if file.review is not None]
    return join_escaped(
        line for review in reviews for entry in review.providers for line in explain_provider(review, entry.address)
    )


RENDERERS = {
    "text": lambda result: render_text_report(result, every_hash=True),
    "explain": render_explanations,
    "json": render_json_report,
    "markdown": markdown_report,
    "sarif": lambda result: render_sarif(result, version="1"),
    "junit": render_junit,
    "gitlab": render_code_quality,
}


@with_fewer_examples
@given(TEXTS)
def test_reports_contain_no_ci_commands(text: str) -> None:
    result = attacked(text)
    reports = {fmt: render(result) for fmt, render in RENDERERS.items()}
    for fmt, report in reports.items():
        assert not CI_LOG_COMMAND.search(report), fmt
        assert "\r" not in report, fmt
    json.loads(reports["json"])
    json.loads(reports["sarif"])
    ET.fromstring(reports["junit"])
    read_code_quality(reports["gitlab"])


@with_fewer_examples
@given(TEXTS)
def test_each_line_of_the_github_report_is_one_annotation(text: str) -> None:
    report = render_annotations(attacked(text))
    annotations = read_annotations(report)
    assert len(annotations) == len(report.splitlines()) > 0
    assert "##[" not in report
    for annotation in annotations:
        assert not CI_LOG_COMMAND.search(annotation.message)


@with_fewer_examples
@given(TEXTS)
def test_escaped_log_line_contains_no_ci_command(text: str) -> None:
    line = escape_log_line(text)
    assert not CI_LOG_COMMAND.search(line)
    assert len(line.splitlines()) <= 1
    assert escape_log_line(line) == line


def test_json_escaping_preserves_values() -> None:
    text = "##vso[x] ###[y] \\##"
    assert text in json.loads(render_json_report(attacked(text)))["lock_files"][-1]["path"]
