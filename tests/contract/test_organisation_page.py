"""Sorting, filtering and content security of the organisation HTML report, in a real browser."""

from collections.abc import Iterator
from typing import Any

import pytest
from builders.organisations import missing, mixed_organisation, organisation
from servers.chromium import Browser, open_browser

from lockwarden.cli.commands.organisation import render_organisation_report
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables

HOSTILE = "<script>window.pwned = 1</script>\u202egnp.exe<img src=https://evil.test/x onerror=pwned=1>"
CSP_VIOLATION_SCRIPT = """new Promise((done) => {
    const refused = [];
    document.addEventListener("securitypolicyviolation", (event) => {
        refused.push(event.effectiveDirective);
        if (refused.length === 2) done(refused.sort());
    });
    const image = new Image();
    image.src = "https://evil.test/y";
    const script = document.createElement("script");
    try { script.text = "window.pwned = 1"; document.head.append(script); } catch (error) {}
})"""
ROWS = """[...document.querySelectorAll('#{0} ~ .scroll tbody tr')].filter(each => !each.hidden)
    .map(each => each.cells[{1}].innerText.trim().split('\\n')[0])"""


@pytest.fixture(scope="module")
def browser(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    page = tmp_path_factory.mktemp("page") / "organisation.html"
    result = organisation(*mixed_organisation().repositories, missing(HOSTILE, f"there is no folder {HOSTILE}"))
    page.write_text(render_organisation_report(OrganisationTables(result=result), "html"), encoding="utf-8")
    with open_browser() as running:
        running.url = page.as_uri()
        yield running


@pytest.fixture
def page(browser: Browser) -> Browser:
    """Reload the page with scripts enabled."""
    browser.call("Emulation.setScriptExecutionDisabled", value=False)
    browser.open(browser.url)
    return browser


def read_column(page: Browser, section: str, number: int) -> Any:
    return page.value(ROWS.format(section, number))


def select_header(section: str, number: int) -> str:
    return f"document.querySelectorAll('#{section} ~ .scroll thead th')[{number}]"


def test_page_is_self_contained_and_blocks_injection(page: Browser) -> None:
    assert page.requested_urls == [page.url]
    assert page.console_messages == []
    assert page.value("window.pwned === undefined && document.images.length === 0")
    assert "<script>window.pwned = 1</script><U+202E>gnp.exe" in "\n".join(read_column(page, "repositories", 0))
    # The Content Security Policy would also block markup that escaping missed.
    assert page.value(CSP_VIOLATION_SCRIPT) == ["img-src", "require-trusted-types-for"]
    assert page.value("window.pwned === undefined")


def test_header_click_cycles_sort_order(page: Browser) -> None:
    first = read_column(page, "repositories", 0)
    assert page.value(f"{select_header('repositories', 0)}.getAttribute('aria-sort')") == "none"
    page.value(f"{select_header('repositories', 0)}.querySelector('button').click()")
    names = read_column(page, "repositories", 0)
    assert names != first
    assert names == sorted(names, key=str.lower)
    assert page.value(f"{select_header('repositories', 0)}.getAttribute('aria-sort')") == "ascending"
    page.value(f"{select_header('repositories', 0)}.querySelector('button').click()")
    assert read_column(page, "repositories", 0) == names[::-1]
    page.value(f"{select_header('repositories', 0)}.querySelector('button').click()")
    assert read_column(page, "repositories", 0) == first


def test_enter_sorts_numeric_column(page: Browser) -> None:
    page.value(f"{select_header('providers', 3)}.querySelector('button').focus()")
    page.press("Enter", 13, "\r")
    assert page.value(f"{select_header('providers', 3)}.getAttribute('aria-sort')") == "descending"
    counts = [int(cell) for cell in read_column(page, "providers", 3)]
    assert counts == sorted(counts, reverse=True)
    assert len(set(counts)) > 1


def test_text_filter_hides_rows_and_shows_count(page: Browser) -> None:
    page.value("document.querySelector('#repositories ~ .tools input').focus()")
    page.type("APPS shop")
    assert read_column(page, "repositories", 0) == ["apps/shop"]
    assert page.value("document.querySelector('#repositories ~ .tools output').value") == "1 of 8 rows"
    assert page.value("document.querySelector('#repositories ~ .tools output').getAttribute('role')") == "status"
    # A finding in a single repository can be filtered by that repository's name.
    page.value("document.querySelector('#findings ~ .tools input').focus()")
    page.type("apps/planted")
    assert "hash not in the signed checksums" in read_column(page, "findings", 1)


def test_dropdown_filters_rows(page: Browser) -> None:
    page.value(
        "(() => { const s = document.querySelector('#providers ~ .tools select'); s.value = 'lone';"
        "s.dispatchEvent(new Event('change')); })()"
    )
    assert read_column(page, "providers", 0) == [
        f"registry.example.test/acme/{name}" for name in ("bare", "lone", "silent")
    ]
    labels = "[...document.querySelectorAll('.tools label')].every(l => document.getElementById(l.htmlFor))"
    assert page.value(labels)


def test_repository_link_reveals_filtered_row(page: Browser) -> None:
    page.value("document.querySelector('#repositories ~ .tools input').focus()")
    page.type("nothing is called so")
    assert read_column(page, "repositories", 0) == []
    page.value("document.querySelector('#findings ~ .scroll tbody a').click()")
    page.value("new Promise(done => requestAnimationFrame(done))")
    assert page.value("!document.querySelector(':target').hidden")


def test_page_supports_no_scripts_narrow_screens_and_dark_mode(page: Browser) -> None:
    page.call("Emulation.setScriptExecutionDisabled", value=True)
    page.open(page.url)
    assert page.value("document.querySelectorAll('.tools, button').length") == 0
    assert len(read_column(page, "repositories", 0)) == 8
    assert page.value("[...document.querySelectorAll('thead th')].every(each => each.scope === 'col')")
    page.call("Emulation.setDeviceMetricsOverride", width=360, height=740, deviceScaleFactor=1, mobile=False)
    assert page.value("document.documentElement.scrollWidth <= 360")
    light = page.value("getComputedStyle(document.body).backgroundColor")
    page.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark"}])
    assert page.value("getComputedStyle(document.body).backgroundColor") != light
