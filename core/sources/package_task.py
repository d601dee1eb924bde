"""Download and hash one registry or network mirror package.

Lock file audits and registry backfills share this task. Its inputs and results are small, so it can run on another
machine.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from msgspec import Struct

from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.http.client import HttpClient
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.urls import redacted

if TYPE_CHECKING:
    from lockwarden.core.http.package_streams import AnswerHead
    from lockwarden.core.http.remote_workers import AskedPackage, PackagesElsewhere


class PackageWork(Struct, frozen=True, kw_only=True):
    """A package to download and hash."""

    url: str
    zh: Hash | None = None
    """The expected hash, if known."""
    promised: frozenset[Hash] = frozenset()
    """Other hashes that the source lists. A package that matches one is also cached."""
    size: int | None = None
    """The expected archive size in bytes, from a source other than the download server."""


class PackageEvidence(Struct, frozen=True, kw_only=True):
    """An inspected package and its URL. This does not prove who published it."""

    package: KnownPackage
    location: str
    """The URL without its query and userinfo."""


async def package_evidence(
    http: HttpClient,
    store: PackageStore,
    work: PackageWork,
    *,
    known: bool = False,
    keep: bool = True,
    on_bytes: Callable[[int], None] = lambda _: None,
    on_answer: Callable[[AnswerHead], None] = lambda _: None,
) -> PackageEvidence:
    """Download and hash a package, or with `use_cache` reuse the cached result for its `zh`.

    With `keep`, a package that has an expected hash is cached. `on_bytes` receives the running byte count and
    `on_response` each final response. With remote workers, only the final byte count is reported. Raises like
    `download`. The caller must check for a hash mismatch.
    """
    expected_hashes = work.promised if work.zh is None else work.promised | {work.zh}

    async def fetch() -> KnownPackage:
        if known and work.zh is not None and (cached := await store.find(work.zh)) is not None:
            return cached
        headers = http.build_login_headers(work.url)
        if http.elsewhere is not None and not headers:  # Credentials are never sent to workers.
            from lockwarden.core.http.remote_workers import AskedPackage

            request = AskedPackage(url=work.url, zh=work.zh, size=work.size, retries=http.settings.package_retries)
            return await _done_elsewhere(http.elsewhere, request, store, expected_hashes, on_bytes)
        from lockwarden.core.http.downloads import download  # not needed on a cache hit

        return await download(
            http,
            work.url,
            store,
            on_bytes=on_bytes,
            on_answer=on_answer,
            headers=headers,
            expected=work.zh,
            promised=expected_hashes.__contains__ if keep else _nothing,
            promised_size=work.size,
        )

    package = await http.tape.package(work.url, Stage.PACKAGE, fetch)
    return PackageEvidence(package=package, location=redacted(work.url))


async def _done_elsewhere(
    elsewhere: PackagesElsewhere,
    asked: AskedPackage,
    store: PackageStore,
    wanted: frozenset[Hash],
    on_bytes: Callable[[int], None],
) -> KnownPackage:
    """Have a worker hash the package, and record its result in the store."""
    package = await elsewhere.package(asked)
    on_bytes(package.size)
    await store.learn(package, promised=package.zh in wanted, lasting=elsewhere.lasting)
    return package


def _nothing(_: Hash) -> bool:
    return False
