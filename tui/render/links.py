"""Collect the URLs related to a hash or provider and render terminal hyperlinks."""

from collections.abc import Iterator

from textual.content import Content
from textual.style import Style

from lockwarden.core.authentication.evidence.observations import ComputedLocally, OtherSignature
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.urls.web_links import web_link
from lockwarden.tui.render.text import render_plain


def render_link(value: str) -> Content:
    """Render the value, as a hyperlink if it is a web URL that needs no escaping."""
    content = render_plain(value)
    return content.stylize(Style(link=value)) if web_link(value) and content.plain == value else content


def shorten_link(content: Content, width: int) -> Content:
    """Shorten a hyperlink's text between its host and its last segment, if those fit. The target stays whole."""
    is_link = any(isinstance(span.style, Style) and span.style.link == content.plain for span in content.spans)
    if not is_link or len(content) <= width:
        return content
    url = content.plain
    end = "…" + url[url.rindex("/") :]
    start = url[: max(0, width - len(end))]
    has_whole_host = "/" in start.partition("://")[2]
    if not has_whole_host:
        return content
    return Content(start + end).stylize(Style(link=url))


def collect_links(provider: ProviderReview, row: HashRow | None) -> tuple[tuple[str, str], ...]:
    """Return unique (label, URL) pairs for a hash, or for the provider if `row` is None."""
    labels: dict[str, str] = {}
    for label, url in _iter_locations(provider, row):
        if web_link(url):
            labels.setdefault(url, label)
    return tuple((label, url) for url, label in labels.items())


def _iter_locations(provider: ProviderReview, row: HashRow | None) -> Iterator[tuple[str, str]]:
    for observation in () if row is None else row.observations:
        if isinstance(observation, ComputedLocally):
            yield "package", observation.location
        elif isinstance(observation, OtherSignature):
            yield "signature", observation.signature.found_at
        else:
            yield observation.document.name, observation.document.url
    for result in () if provider.audit is None else provider.audit.source_answers:
        if row is not None and row.verdict is Verdict.DISOWNED:  # Link to the lists that lack the hash.
            yield from (
                (document.name, document.url) for checksum_list in result.lists for document in checksum_list.documents
            )
        if row is None:
            yield from ((signature.document.name, signature.document.url) for signature in result.signatures)
        for package in result.packages:
            if row is not None and (package.platform in row.platforms or row.hash in package.hashes):
                yield f"package for {package.platform}", package.location
        if result.source.kind is SourceKind.NETWORK_MIRROR:
            yield result.source.kind.label, result.source.location
