"""Replay an audit's requests from a bundle, without network access.

Responses are claims by the bundle's creator. Verifying them is up to the audit.
"""

from collections.abc import Awaitable, Callable, Mapping
from datetime import UTC, datetime
from types import MappingProxyType
from typing import Final, Self

import httpx
from msgspec import Struct

from lockwarden.core.audit.bundles.directories import ReplayedDirectory, decode_package_record
from lockwarden.core.audit.bundles.model import (
    Bundle,
    OutcomeRecord,
    PlanRecord,
    ReleaseRecord,
    ResponseRecord,
    SourceRecord,
)
from lockwarden.core.audit.bundles.redaction import normalize_request_url, redact_request_url
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.http.documents import HttpDocument, parse_media_type
from lockwarden.core.sources.http.interceptor import DocumentRequest
from lockwarden.core.values import Client, Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import InputError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.urls.parsing import find_url_violation, get_url_host, parse_http_url, redact_url

_OK: Final = 200
_HINT: Final = (
    "recreate the bundle with `lockwarden bundle`, using the same lock files and options as this run. "
    "If those name platforms, also pass `--platform auto` to `bundle`"
)


class ReleaseSources(Struct, frozen=True, kw_only=True):
    sources: frozenset[str]
    chain: tuple[str, ...]


class ReplayedPlan(Struct, frozen=True, kw_only=True):
    """The platforms, sources and releases of a recorded audit."""

    platforms: frozenset[Platform]
    explain: bool
    all_platforms: bool
    sources: tuple[SourceRecord, ...]
    repositories: Mapping[str, Mapping[ProviderAddress, OciRepository]]
    """Keyed by OCI mirror ID."""
    release_sources: Mapping[tuple[Client, ProviderAddress, Version], ReleaseSources]
    services: Mapping[str, Mapping[str, str | None]]
    services_to_terraform: Mapping[str, Mapping[str, str | None]]

    @classmethod
    def from_bundle(cls, bundle: Bundle) -> Self:
        """Decode a bundle's plan. Raises InputError or ValueError if it is inconsistent."""
        record = bundle.record
        source_ids = [source.id for source in record.sources]
        planned = [release for plan in record.plans for release in plan.releases]
        if len(set(source_ids)) != len(source_ids) or not all(source_ids):
            raise ValueError("a registry or mirror in the bundle has a duplicate or empty name")
        if not all(
            set(release_record.chain) <= set(release_record.sources) <= set(source_ids) for release_record in planned
        ):
            raise ValueError("a provider release refers to a registry or mirror that is not in the bundle")
        return cls(
            platforms=frozenset(map(Platform.parse, record.platforms.wanted)),
            explain=record.platforms.explain,
            all_platforms=record.platforms.every,
            sources=tuple(record.sources),
            repositories={source.id: _parse_repositories(source) for source in record.sources},
            release_sources={
                key: value for plan in record.plans for key, value in map(_create_release_parser(plan), plan.releases)
            },
            services=record.services,
            services_to_terraform=record.services_to_terraform,
        )

    def has_release(self, address: ProviderAddress, version: Version) -> bool:
        return any((client, address, version) in self.release_sources for client in Client)

    def get_services(self, client: Client) -> Mapping[str, Mapping[str, str | None]]:
        """Return the recorded service discovery overrides for `client`."""
        return {**self.services, **self.services_to_terraform} if client is Client.TERRAFORM else self.services


def _parse_repositories(source: SourceRecord) -> Mapping[ProviderAddress, OciRepository]:
    return {
        ProviderAddress.parse(address): OciRepository.parse(repository)
        for address, repository in source.repositories.items()
    }


def _create_release_parser(
    plan: PlanRecord,
) -> Callable[[ReleaseRecord], tuple[tuple[Client, ProviderAddress, Version], ReleaseSources]]:
    def read(release: ReleaseRecord) -> tuple[tuple[Client, ProviderAddress, Version], ReleaseSources]:
        key = (plan.client, ProviderAddress.parse(release.address), Version.parse(release.version))
        return key, ReleaseSources(sources=frozenset(release.sources), chain=tuple(release.chain))

    return read


class Replayer:
    """Serves requests from a bundle. A repeated request gets its recorded responses in order."""

    replays: Final = True

    def __init__(self, bundle: Bundle, name: str) -> None:
        """Raises InputError, mentioning `name`, if the bundle is inconsistent."""
        self.digest = bundle.digest
        self.tool = bundle.record.tool
        try:
            self.created_at = datetime.fromtimestamp(bundle.record.made, UTC)
            self.plan = ReplayedPlan.from_bundle(bundle)
            self.directories = {record.source: ReplayedDirectory(record) for record in bundle.record.folders}
            self._packages = {package.place: decode_package_record(package) for package in bundle.record.packages}
            self._responses = {
                (document.url, document.method, document.accept, document.client): _decode_outcomes(document.heard)
                for document in bundle.record.documents
            }
        except (InputError, ValueError, OverflowError, OSError) as error:
            raise InputError(
                f"invalid evidence bundle {name}: its index contains invalid or inconsistent data",
                hint="recreate the bundle with `lockwarden bundle` and copy the complete file",
            ) from error
        self._documents = bundle.documents
        self._next_index: dict[tuple[str, str, str, str], int] = {}

    async def get_document(self, request: DocumentRequest, send: Callable[[], Awaitable[HttpDocument]]) -> HttpDocument:  # noqa: ARG002
        """Return the recorded response. Raises NoAnswerError if there is none."""
        key = (normalize_request_url(request.url), request.method, request.accept, request.client)
        if key not in self._responses and "?" not in key[0]:
            # Lockwarden builds some URLs from a provider's name, which can look like a token.
            key = (redact_request_url(key[0]), *key[1:])
        outcomes = self._responses.get(key)
        if outcomes is None:
            raise _build_missing_error(request.url, request.stage)
        index = self._next_index.get(key, 0)
        self._next_index[key] = min(index + 1, len(outcomes) - 1)
        outcome = outcomes[index]
        if isinstance(outcome, SourceError):
            raise _attach_host(outcome, request.url)
        return self._build_document(outcome, request)

    def _build_document(self, response: ResponseRecord, request: DocumentRequest) -> HttpDocument:
        body = self._documents[response.body]
        accepted_types = request.content_types
        wrong_type = (
            response.status == _OK
            and accepted_types is not None
            and parse_media_type(response.content_type) not in accepted_types
        )
        if len(body) > request.limit or wrong_type:  # the HTTP client would have rejected this response
            raise _build_missing_error(request.url, request.stage)
        return HttpDocument(
            url=response.url,
            status=response.status,
            content_type=response.content_type,
            headers=MappingProxyType(response.headers),
            body=body,
            sha256=response.sha256,
            redirects=tuple(response.redirects),
            credentials_sent=response.credentials_sent,
            server_message=response.said,
        )

    async def get_package(
        self,
        url: str,
        stage: Stage,
        fetch: Callable[[], Awaitable[InspectedPackage]],  # noqa: ARG002
    ) -> InspectedPackage:
        """Return the recorded package. Raises NoAnswerError if there is none."""
        outcome = self._packages.get(normalize_request_url(url))
        if outcome is None:
            raise _build_missing_error(url, stage)
        if isinstance(outcome, SourceError):
            raise _attach_host(outcome, url)
        return outcome

    def register_secret(self, secret: str) -> None:
        """Do nothing, since a replay sends no credentials."""


def _attach_host(error: SourceError, url: str) -> SourceError:
    """Attribute a failed request to the requested host, because bundles do not store an error's host."""
    if isinstance(error, NoAnswerError) and _is_allowed_url(url):
        error.host = get_url_host(parse_http_url(url))
    return error


def _decode_outcomes(records: list[OutcomeRecord]) -> tuple[ResponseRecord | SourceError, ...]:
    outcomes: list[ResponseRecord | SourceError] = []
    for record in records:
        if record.answer is not None and record.error is None and _is_allowed_url(record.answer.url):
            outcomes.append(record.answer)
        elif record.error is not None and record.answer is None:
            outcomes.append(record.error.to_error())
    if not outcomes or len(outcomes) != len(records):
        raise ValueError("a request saved in the bundle has no valid response")
    return tuple(outcomes)


def _is_allowed_url(text: str) -> bool:
    try:
        url = parse_http_url(text)
        return not find_url_violation(url, frozenset({get_url_host(url)}))
    except httpx.InvalidURL, ValueError:
        return False


def _build_missing_error(url: str, stage: Stage) -> SourceError:
    return NoAnswerError(
        f"the response from {redact_url(url)} is not in the evidence bundle",
        stage=stage,
        code=ProblemCode.NOT_IN_EVIDENCE,
        hint=_HINT,
    )
