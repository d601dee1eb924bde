"""Follow `Link` header pagination (RFC 8288)."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Final

import httpx

from lockwarden.core.http.documents import HttpDocument
from lockwarden.core.oci.authentication import Access
from lockwarden.core.oci.registry import Registries
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import redacted, resolved

MAX_PAGES: Final = 1_000
"""Guards against endless pagination."""
MAX_PAGE: Final = 8 * 1024 * 1024
"""Ten thousand tags take about 200 kB."""
MAX_SECONDS: Final = 120.0
"""Total time allowed for all pages of a list."""
_LINK: Final = re.compile(r"\s*<([^>]*)>((?:[^,\"]|\"[^\"]*\")*)(?:,|$)")
_RELATION: Final = re.compile(r";\s*rel\s*=\s*(?:\"([^\"]*)\"|([^\s;,]+))", re.IGNORECASE)


async def each_page(
    registries: Registries,
    access: Access,
    url: str,
    take: Callable[[HttpDocument], None],
    *,
    stage: Stage,
    most: int | None = None,
    limit: int = MAX_PAGE,
    headers: Mapping[str, str] | None = None,
) -> None:
    """Pass each page to `on_page`, stopping after one whose status is not 200.

    Raises BadAnswerError for a link to another host, a loop or too many pages, and NoAnswerError on timeout. Request
    and callback errors propagate.
    """
    most = most or MAX_PAGES
    loop = asyncio.get_running_loop()
    deadline = loop.time() + MAX_SECONDS
    seen: set[str] = set()
    next_url: str | None = url
    while next_url is not None:
        if next_url in seen:
            raise _endless(next_url, "has a pagination loop", ProblemCode.LINK_LOOP, stage)
        seen.add(next_url)
        if len(seen) > most:
            raise _endless(url, f"exceeds the limit of {most} pages", ProblemCode.TOO_MANY_PAGES, stage)
        request = registries.ask(access, next_url, stage=stage, limit=limit, headers=headers)
        document = await _page(request, next_url, deadline - loop.time(), stage)
        take(document)
        if document.status != 200:
            return
        next_url = _next(document, access, stage)


async def _page(asked: Awaitable[HttpDocument], url: str, seconds: float, stage: Stage) -> HttpDocument:
    try:
        async with asyncio.timeout(seconds):
            return await asked
    except TimeoutError as error:
        raise NoAnswerError(
            f"timed out after {MAX_SECONDS:.0f} seconds while listing {redacted(url)}",
            stage=stage,
            code=ProblemCode.TIMEOUT,
            hint="try again later. The registry may be overloaded, or its pagination may never end",
        ) from error


def _next(document: HttpDocument, access: Access, stage: Stage) -> str | None:
    header = document.headers.get("link", "")
    if not header.strip():
        return None
    reference = next_link(header)
    if reference is None:
        return None
    url = resolved(document.url, reference, stage=stage)
    if not access.answers_for(url) or httpx.URL(url).userinfo:
        raise BadAnswerError(
            f"refusing to follow a pagination link from {redacted(document.url)} to {redacted(url)}: it "
            "leaves the registry or contains credentials",
            stage=stage,
            code=ProblemCode.LINK_ELSEWHERE,
            hint="report this to the registry's administrator",
        )
    return url


def next_link(header: str) -> str | None:
    """Return the first link with `rel="next"` or with no relation."""
    offset = 0
    while match := _LINK.match(header, offset):
        relation = _RELATION.search(match[2])
        names = ["next"] if relation is None else (relation[1] or relation[2] or "").lower().split()
        if "next" in names:
            return match[1]
        offset = match.end()
    return None


def _endless(url: str, what: str, code: ProblemCode, stage: Stage) -> SourceError:
    return BadAnswerError(
        f"the list at {redacted(url)} {what}",
        stage=stage,
        code=code,
        hint="report this to the registry's administrator",
    )
