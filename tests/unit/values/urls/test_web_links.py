"""Only unambiguous HTTP and HTTPS URLs are rendered as links."""

from builders.tables import table
from textual.content import Content
from textual.style import Style

from lockwarden.core.values.urls.web_links import web_link
from lockwarden.tui.render.links import render_link

URLS = (
    "https://releases.example.test/widget_1.0.0_SHA256SUMS",
    "http://127.0.0.1:8080/x",
    "https://[2001:db8::1]:8443/a?b=c&d=%20#e",
    "https://example.test",
)
HOSTILE = (
    "",
    "ftp://example.test/",
    "file:///etc/passwd",
    "javascript:alert(1)",
    "HTTPS://example.test/",
    "https://github.com@evil.test/",
    "https://user:pw@example.test/",
    "https:///x",
    "https://example.test/\x1b]8;;https://evil.test\x1b\\",
    "https://example.test/\x07",
    "https://example.test/\nhttps://evil.test/",
    "https://example.test/\u202egpj.exe",
    "https://ex\u0430mple.test/",
    "https://example.test\\@evil.test/",
    "https://example.test/a b",
    "https://example.test/[link='x']",
    'https://example.test/"',
    "https://example.test/" + "a" * 2_000,
)


@table("url", URLS)
def test_link_text_equals_target(url: str) -> None:
    content = render_link(url)
    assert web_link(url) == url
    assert content.plain == url
    assert [span.style.link for span in content.spans if isinstance(span.style, Style)] == [url]


@table("url", HOSTILE)
def test_unsafe_url_is_rendered_as_escaped_text(url: str) -> None:
    content = render_link(url)
    assert web_link(url) == ""
    assert not any(isinstance(span.style, Style) and span.style.link for span in content.spans)
    assert content.plain.isprintable()


def test_wrapped_link_keeps_full_target() -> None:
    lines = render_link(URLS[0]).fold(20)
    assert len(lines) > 1
    assert all(_links(line) == {URLS[0]} for line in lines)


def _links(content: Content) -> set[str]:
    return {span.style.link for span in content.spans if isinstance(span.style, Style) and span.style.link}
