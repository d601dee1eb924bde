"""The list of pages follows the site's navigation."""

import re

import contents_page
from site_pages import ROOT

DOCS = ROOT / "docs"


def test_page_is_up_to_date():
    assert (DOCS / "contents.md").read_text(encoding="utf-8") == contents_page.page(), "run: make reference"


def test_page_links_to_every_other_page():
    linked = {(DOCS / target).resolve() for target in re.findall(r"\]\((.*?)\)", contents_page.page())}
    assert all(path.is_file() for path in linked)
    assert {path.resolve() for path in DOCS.glob("*.md")} - linked == {(DOCS / "contents.md").resolve()}
