"""Follow `Link` header pagination (RFC 8288)."""

import asyncio
import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Final

import httpx

from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.urls.parsing import redact_url, resolve_url

MAX_PAGES: Final = 1_000
"""Guards against endless pagination."""
MAX_PAGE_SIZE: Final = 8 * 1024 * 1024
"""Ten thousand tags take about 200 kB."""
MAX_SECONDS: Final = 120.0
"""Total time allowed for all pages of a list."""
_LINK: Final = re.compile(r"\s*<([^>]*)>((?:[^,\"]|\"[^\"]*\")*)(?:,|$)")
_RELATION: Final = re.compile(r";\s*rel\s*=\s*(?:\"([^\"]*)\"|([^\s;,]+))", re.IGNORECASE)


async def fetch_pages(
    registries: OciClient,
    access: RepositoryAuth,
    url: str,
    on_page: Callable[[HttpDocument], None],
    *,
    stage: Stage,
    max_pages: int | None = None,
    limit: int = MAX_PAGE_SIZE,
    headers: Mapping[str, str] | None = None,
) -> None:
    """Pass each page to `on_page`, stopping after one whose status is not 200.

    Raises BadAnswerError for a link to another host, a loop or too many pages, and NoAnswerError on timeout. Request
    and callback errors propagate.
    """
    max_pages = max_pages or MAX_PAGES
    loop = asyncio.get_running_loop()
    deadline = loop.time() + MAX_SECONDS
    seen: set[str] = set()
    next_url: str | None = url
    while next_url is not None:
        if next_url in seen:
            message = f"the list at {redact_url(next_url)} never ends, because its next-page links form a loop"
            raise _make_pagination_error(message, ProblemCode.LINK_LOOP, stage)
        seen.add(next_url)
        if len(seen) > max_pages:
            message = f"the list at {redact_url(url)} exceeds the limit of {max_pages} pages"
            raise _make_pagination_error(message, ProblemCode.TOO_MANY_PAGES, stage)
        request = registries.request(access, next_url, stage=stage, limit=limit, headers=headers)
        document = await _await_page(request, next_url, deadline - loop.time(), stage)
        on_page(document)
        if document.status != 200:
            return
        next_url = _get_next_url(document, access, stage)


async def _await_page(request: Awaitable[HttpDocument], url: str, seconds: float, stage: Stage) -> HttpDocument:
    try:
        async with asyncio.timeout(seconds):
            return await request
    except TimeoutError as error:
        raise NoAnswerError(
            f"timed out after {MAX_SECONDS:.0f} seconds while listing {redact_url(url)}",
            stage=stage,
            code=ProblemCode.TIMEOUT,
            hint="try again later. If the listing still times out, ask the registry's administrator to check its "
            "pagination",
        ) from error


def _get_next_url(document: HttpDocument, access: RepositoryAuth, stage: Stage) -> str | None:
    header = document.headers.get("link", "")
    if not header.strip():
        return None
    reference = parse_next_link(header)
    if reference is None:
        return None
    url = resolve_url(document.url, reference, stage=stage)
    if not access.is_registry_url(url) or httpx.URL(url).userinfo:
        raise BadAnswerError(
            f"refusing to follow a pagination link from {redact_url(document.url)} to {redact_url(url)}: the "
            "link points outside the registry or contains credentials",
            stage=stage,
            code=ProblemCode.LINK_ELSEWHERE,
            hint="ask the registry's administrator to fix the pagination links (`Link` header)",
        )
    return url


def parse_next_link(header: str) -> str | None:
    """Return the first link with `rel="next"` or with no relation."""
    offset = 0
    while match := _LINK.match(header, offset):
        relation = _RELATION.search(match[2])
        names = ["next"] if relation is None else (relation[1] or relation[2] or "").lower().split()
        if "next" in names:
            return match[1]
        offset = match.end()
    return None


def _make_pagination_error(message: str, code: ProblemCode, stage: Stage) -> SourceError:
    return BadAnswerError(
        message,
        stage=stage,
        code=code,
        hint="ask the registry's administrator to check the registry's pagination (`Link` header)",
    )
