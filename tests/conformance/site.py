"""Run complete audits against the recorded registries and mirrors.

`serve_site` uses real HTTPS. `make_in_memory_site` is for tests that depend only on response content.
"""

import asyncio
import contextlib
import os
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final
from urllib.request import getproxies

import pytest
from builders.memoizing_verifier import MemoizingVerifier
from builders.reading import SECOND_READER, parse
from servers.authority import NAMES, Authority
from servers.golden import GoldenWorld
from servers.https import HttpsServer, Respond, run_server
from servers.journal import Journal
from servers.memory_transport import MemoryTransport
from servers.proxy import Proxy, run_proxy

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.scheduling.scheduler import AuditPlan, run_audit
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.gpg.verify import SignatureVerifier, find_gpg
from lockwarden.core.review.model.decisions import Decisions, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.host_tokens import CredentialsLookup, find_no_credentials
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.interface import SignatureVerifierPort, Source
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

RECORDED_AT: Final = datetime(2026, 11, 27, 23, 59, tzinfo=UTC)
"""The date of the client recordings."""
LINUX: Final = Platform("linux", "amd64")
"""The platform of the client recordings."""
WINDOWS: Final = Platform("windows", "amd64")
VERSION: Final = Version(1, 2, 3)
"""The version of every recorded provider."""
ONLY_LINUX: Final = PlatformChoice(requested=frozenset({LINUX}))
TWO_PLATFORMS: Final = PlatformChoice(requested=frozenset({LINUX, WINDOWS}))
AUTO: Final = PlatformChoice(requested=frozenset({LINUX}), explain=True)
ALL_PLATFORMS: Final = PlatformChoice(requested=frozenset({LINUX}), all_platforms=True)
_PATH: Final = "infra/.terraform.lock.hcl"


async def _no_wait(seconds: float) -> None:
    await asyncio.sleep(0)


@dataclass(frozen=True, slots=True, kw_only=True)
class SourceDependencies:
    http: HttpClient
    store: PackageStore
    verifier: SignatureVerifierPort
    settings: ClientSettings


SourceFactory = Callable[[SourceDependencies], Source]


@dataclass(slots=True, kw_only=True)
class AuditRunner:
    """Runs audits against test sources."""

    client: Callable[[CredentialsLookup], HttpClient]
    """Creates an HTTP client that retries without delay."""
    verifier: SignatureVerifierPort

    def audit(
        self,
        lock_file: LockFile,
        *sources: SourceFactory,
        settings: ClientSettings,
        platforms: PlatformChoice = ONLY_LINUX,
    ) -> Review:
        audits = asyncio.run(self.run_audits(lock_file, *sources, settings=settings, platforms=platforms))
        return build_review(lock_file, audits, settings=settings, platforms=platforms.requested)

    async def run_audits(
        self,
        lock_file: LockFile,
        *sources: SourceFactory,
        settings: ClientSettings,
        platforms: PlatformChoice = ONLY_LINUX,
        credentials: CredentialsLookup = find_no_credentials,
    ) -> tuple[Audit, ...]:
        """Audit every locked provider with a fresh HTTP client and package store."""
        releases = tuple(
            ReleasePlan(address=entry.address, version=entry.version, locked=entry.hash_set)
            for entry in lock_file.providers
        )
        async with self.client(credentials) as http, PackageStore(None, now=time.time) as store:
            tools = SourceDependencies(http=http, store=store, verifier=self.verifier, settings=settings)
            instances = tuple(make(tools) for make in sources)
            return await run_audit(AuditPlan(releases=releases, sources=instances, platforms=platforms), ignore_event)


@dataclass(slots=True, kw_only=True)
class Site(AuditRunner):
    """Runs audits through a proxy that routes all test hosts to one HTTPS server."""

    server: HttpsServer
    proxy: Proxy
    authority: Authority


@dataclass(slots=True, kw_only=True)
class InMemorySite(AuditRunner):
    """Runs audits over an in-memory transport and logs the requests."""

    journal: Journal


@contextlib.contextmanager
def serve_site(
    authority: Authority, respond: Respond | None = None, verifier: SignatureVerifierPort | None = None
) -> Iterator[Site]:
    """Serve `respond` (by default, the recorded responses) and point the proxy variables at it."""
    with (
        run_server(respond or GoldenWorld().respond, context=authority.server_context) as server,
        run_proxy(server.address, hosts=NAMES) as proxy,
        pytest.MonkeyPatch.context() as patch,
    ):
        patch.setenv("HTTPS_PROXY", proxy.url)
        patch.setenv("HTTP_PROXY", proxy.url)
        settings = HttpSettings(
            proxies=getproxies(), ca_file=str(authority.ca_file), metadata_timeout=60.0, package_stall=60.0
        )

        def client(credentials: CredentialsLookup) -> HttpClient:
            return HttpClient(settings, credentials=credentials, sleep=_no_wait, now=time.time)

        yield Site(
            client=client, verifier=verifier or _make_verifier(), server=server, proxy=proxy, authority=authority
        )


def make_in_memory_site(respond: Respond | None = None, verifier: SignatureVerifierPort | None = None) -> InMemorySite:
    """Create a site that responds without opening connections."""
    transport = MemoryTransport(respond or GoldenWorld().respond)

    def client(credentials: CredentialsLookup) -> HttpClient:
        return HttpClient(HttpSettings(), credentials=credentials, sleep=_no_wait, now=time.time, transport=transport)

    return InMemorySite(client=client, verifier=verifier or _make_verifier(), journal=transport.journal)


def _make_verifier() -> SignatureVerifierPort:
    return MemoizingVerifier(SignatureVerifier(find_gpg(os.environ), clock=lambda: RECORDED_AT))


def make_lock_file(locked: Mapping[str, Iterable[str]], *, client: Client) -> LockFile:
    """Build a lock file from hashes by provider address. An empty list omits the `hashes` argument."""
    lines = [f'# This file is maintained automatically by "{client.command} init".', *_EDIT_NOTE]
    for address, hashes in locked.items():
        lines += ["", f'provider "{address}" {{', f'  version = "{VERSION}"']
        hash_lines = [f'    "{hash_}",' for hash_ in hashes]
        lines += ["  hashes = [", *hash_lines, "  ]", "}"] if hash_lines else ["}"]
    return parse("\n".join([*lines, ""]).encode(), path=_PATH)


_EDIT_NOTE: Final = ("# Manual edits may be lost in future updates.",)


def build_review(
    lock_file: LockFile, audits: Iterable[Audit], *, settings: ClientSettings, platforms: Iterable[Platform]
) -> Review:
    review = Review.start(lock_file, settings=settings, platforms=platforms)
    for audit in audits:
        review = review.with_audit(audit)
    return review


def reevaluate(review: Review, locked: Mapping[str, Iterable[str]]) -> Review:
    """Evaluate different locked hashes against the same audits."""
    other = make_lock_file(locked, client=review.settings.client)
    addresses = {entry.address for entry in other.providers}
    audits = [
        reviewed_provider.audit
        for reviewed_provider in review.providers
        if reviewed_provider.audit is not None and reviewed_provider.address in addresses
    ]
    return build_review(other, audits, settings=review.settings, platforms=review.platforms)


def accept_suggestions(review: Review) -> LockFile:
    """Return the lock file with every `new` hash. `lockwarden lock` writes it if every locked hash is confirmed."""
    new = []
    for provider in review.providers:
        new += [(HashKey.from_hash(provider.address, row.hash), decision) for row, decision in provider.suggested]
        if all(row.is_accepted for row in provider.rows if row.locked):
            assert not review.find_withheld_suggestions(provider)
    return parse(review.with_decisions(Decisions().decide(new)).render_lock_file(SECOND_READER), path=_PATH)


def get_provider(review: Review, address: str) -> ProviderReview:
    return review.get_provider(ProviderAddress.parse(address))


def get_locked_hashes(lock_file: LockFile, address: str) -> tuple[str, ...]:
    """Return a provider's locked hashes in file order."""
    entry = lock_file.provider(ProviderAddress.parse(address))
    assert entry is not None
    return tuple(hash_.hash.text for hash_ in entry.hashes)


def hash_set(texts: Iterable[str]) -> frozenset[Hash]:
    return frozenset(Hash(text) for text in texts)
