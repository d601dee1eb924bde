"""Exporting a review and its decisions to Markdown, JSON or static HTML."""

import json
import re
from base64 import b64encode
from hashlib import sha256
from html import unescape
from html.parser import HTMLParser
from pathlib import PurePath

import pytest
from builders.run_results import make_run_result
from fakes.hostile import hostile
from fakes.reviews import SUSPECT, apply_choices, audited

from lockwarden.core.reports import review_page as page_module
from lockwarden.core.reports.export import export_review
from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.model.decisions import Decision
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import InputError


def make_run_with_decision() -> RunResult:
    return make_run_result(apply_choices(audited(), (SUSPECT, Decision.DROP)))


@pytest.mark.parametrize("name", ["review.md", "review.json", "review.html", "REVIEW.HTML"])
def test_every_format_includes_decisions(name: str) -> None:
    text = export_review(make_run_with_decision(), PurePath(name)).decode()
    assert SUSPECT.hash in text
    if name.endswith("json"):
        (lock_file,) = json.loads(text)["lock_files"]
        rows = [row for provider in lock_file["providers"] for row in provider["hashes"]]
        assert {row["decision"] for row in rows if row["hash"] == SUSPECT.hash} == {"drop"}
    else:
        assert re.search(rf"drop\W+(?:<code>|`){SUSPECT.hash}", text)
        assert "Unsaved decisions" in text


def test_decisions_section_is_omitted_when_empty() -> None:
    assert "Unsaved decisions" not in markdown_report(make_run_result(audited()))


def test_unknown_extension_is_rejected_with_a_hint() -> None:
    with pytest.raises(InputError, match=r"“\.pdf”") as caught:
        export_review(make_run_with_decision(), PurePath("review.pdf"))
    assert ".html" in caught.value.hint


class Page(HTMLParser):
    """Collects the tags, attributes and stylesheet of an HTML page."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.tags: set[str] = set()
        self.attributes: list[tuple[str, str | None]] = []
        self.style = ""
        self._current_tag = ""
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.add(tag)
        self.attributes += attrs
        self._current_tag = tag

    def handle_endtag(self, tag: str) -> None:
        self._current_tag = ""

    def handle_data(self, data: str) -> None:
        self.style += data if self._current_tag == "style" else ""


def test_html_has_no_scripts_or_external_resources() -> None:
    world = hostile()
    review = Review.start(world.lock_file(), settings=ClientSettings(), platforms=())
    for audit in world.audits:
        review = review.with_audit(audit)
    text = export_review(make_run_result(review), PurePath("x.html")).decode()
    page = Page(text)
    assert page.tags <= {
        *("html", "head", "meta", "title", "style", "body", "h1", "h2", "h3", "p", "ul", "li", "br", "code"),
        *("table", "tr", "th", "td", "strong", "pre"),
    }
    assert {name for name, _ in page.attributes} <= {"lang", "charset", "http-equiv", "content", "name", "class"}
    digest = b64encode(sha256(page.style.encode()).digest()).decode()
    policy = unescape(text.partition('Content-Security-Policy" content="')[2].partition('"')[0])
    assert policy.startswith(f"default-src 'none'; style-src 'sha256-{digest}'")
    assert all(char.isprintable() or char == "\n" for char in text)


def test_html_rows_are_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(page_module, "MAX_ROWS", 3)
    text = export_review(make_run_with_decision(), PurePath("x.html")).decode()
    tables = text.split("<table>")[1:]
    assert sum(table.count("<tr><td") for table in tables) == 3
    assert "more rows omitted.</p>" in text
