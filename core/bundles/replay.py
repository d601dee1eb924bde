"""Replay an audit's requests from a bundle, without network access.

Responses are claims by the bundle's creator. Verifying them is up to the audit.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from datetime import UTC, datetime
from types import MappingProxyType
from typing import Final, Self

import httpx
from msgspec import Struct

from lockwarden.core.bundles.directories import RecordedFolder, outcome_of
from lockwarden.core.bundles.model import AnswerRecord, Bundle, HeardRecord, PlanRecord, ReleaseRecord, SourceRecord
from lockwarden.core.bundles.redaction import plain_url
from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.http.documents import HttpDocument, media_type
from lockwarden.core.http.interceptor import DocumentQuestion
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import InputError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import host_of, objection, readable, redacted
from lockwarden.core.values.versions import Version

_OK: Final = 200
_HINT: Final = "recreate the bundle with `lockwarden bundle`, using the same options as this run"


class Served(Struct, frozen=True, kw_only=True):
    sources: frozenset[str]
    chain: tuple[str, ...]


class ReplayedPlan(Struct, frozen=True, kw_only=True):
    """The platforms, sources and releases of a recorded audit."""

    platforms: frozenset[Platform]
    explain: bool
    every: bool
    sources: tuple[SourceRecord, ...]
    repositories: Mapping[str, Mapping[ProviderAddress, OciRepository]]
    """Keyed by OCI mirror ID."""
    served: Mapping[tuple[Client, ProviderAddress, Version], Served]
    services: Mapping[str, Mapping[str, str | None]]
    services_to_terraform: Mapping[str, Mapping[str, str | None]]

    @classmethod
    def of(cls, bundle: Bundle) -> Self:
        """Decode a bundle's plan. Raises InputError or ValueError if it is inconsistent."""
        record = bundle.record
        source_ids = [source.id for source in record.sources]
        planned = [release for plan in record.plans for release in plan.releases]
        if len(set(source_ids)) != len(source_ids) or not all(source_ids):
            raise ValueError("duplicate or empty source ID")
        if not all(
            set(release_record.chain) <= set(release_record.sources) <= set(source_ids) for release_record in planned
        ):
            raise ValueError("a release refers to an unknown source")
        return cls(
            platforms=frozenset(map(Platform.parse, record.platforms.wanted)),
            explain=record.platforms.explain,
            every=record.platforms.every,
            sources=tuple(record.sources),
            repositories={source.id: _repositories(source) for source in record.sources},
            served={key: value for plan in record.plans for key, value in map(_served(plan), plan.releases)},
            services=record.services,
            services_to_terraform=record.services_to_terraform,
        )

    def services_to(self, client: Client) -> Mapping[str, Mapping[str, str | None]]:
        """Return the recorded service discovery overrides for `client`."""
        return {**self.services, **self.services_to_terraform} if client is Client.TERRAFORM else self.services


def _repositories(source: SourceRecord) -> Mapping[ProviderAddress, OciRepository]:
    return {
        ProviderAddress.parse(address): OciRepository.parse(repository)
        for address, repository in source.repositories.items()
    }


def _served(plan: PlanRecord) -> Callable[[ReleaseRecord], tuple[tuple[Client, ProviderAddress, Version], Served]]:
    def read(release: ReleaseRecord) -> tuple[tuple[Client, ProviderAddress, Version], Served]:
        key = (plan.client, ProviderAddress.parse(release.address), Version.parse(release.version))
        return key, Served(sources=frozenset(release.sources), chain=tuple(release.chain))

    return read


class Replayer:
    """Serves requests from a bundle. A repeated request gets its recorded responses in order."""

    replays: Final = True

    def __init__(self, bundle: Bundle, name: str) -> None:
        """Raises InputError, mentioning `name`, if the bundle is inconsistent."""
        self.digest = bundle.digest
        self.tool = bundle.record.tool
        self.lock_files = frozenset(bundle.record.lock_files)
        try:
            self.made = datetime.fromtimestamp(bundle.record.made, UTC)
            self.plan = ReplayedPlan.of(bundle)
            self.folders = {record.source: RecordedFolder(record) for record in bundle.record.folders}
            self._packages = {package.place: outcome_of(package) for package in bundle.record.packages}
            self._heard = {
                (document.url, document.method, document.accept, document.client): _outcomes(document.heard)
                for document in bundle.record.documents
            }
        except (InputError, ValueError, OverflowError, OSError) as error:
            raise InputError(
                f"invalid evidence bundle {name}: its records are inconsistent",
                hint="recreate the bundle with `lockwarden bundle` and copy the complete file",
            ) from error
        self._documents = bundle.documents
        self._given: dict[tuple[str, str, str, str], int] = {}

    async def document(self, question: DocumentQuestion, ask: Callable[[], Awaitable[HttpDocument]]) -> HttpDocument:  # noqa: ARG002
        """Return the recorded response. Raises NoAnswerError if there is none."""
        key = (plain_url(question.url), question.method, question.accept, question.client)
        outcomes = self._heard.get(key)
        if outcomes is None:
            raise _missing(question.url, question.stage)
        index = self._given.get(key, 0)
        self._given[key] = min(index + 1, len(outcomes) - 1)
        outcome = outcomes[index]
        if isinstance(outcome, SourceError):
            raise outcome
        return self._document(outcome, question)

    def _document(self, answer: AnswerRecord, question: DocumentQuestion) -> HttpDocument:
        body = self._documents[answer.body]
        accepted_types = question.content_types
        wrong_type = (
            answer.status == _OK
            and accepted_types is not None
            and media_type(answer.content_type) not in accepted_types
        )
        if len(body) > question.limit or wrong_type:  # the HTTP client would have rejected this response
            raise _missing(question.url, question.stage)
        return HttpDocument(
            url=answer.url,
            status=answer.status,
            content_type=answer.content_type,
            headers=MappingProxyType(answer.headers),
            body=body,
            sha256=answer.sha256,
            redirects=tuple(answer.redirects),
            credentials_sent=answer.credentials_sent,
            said=answer.said,
        )

    async def package(self, url: str, stage: Stage, fetch: Callable[[], Awaitable[KnownPackage]]) -> KnownPackage:  # noqa: ARG002
        """Return the recorded package. Raises NoAnswerError if there is none."""
        outcome = self._packages.get(plain_url(url))
        if outcome is None:
            raise _missing(url, stage)
        if isinstance(outcome, SourceError):
            raise outcome
        return outcome

    def sent(self, secret: str) -> None:
        """Do nothing, since a replay sends no credentials."""


def _outcomes(heard: list[HeardRecord]) -> tuple[AnswerRecord | SourceError, ...]:
    outcomes: list[AnswerRecord | SourceError] = []
    for record in heard:
        if record.answer is not None and record.error is None and _is_askable(record.answer.url):
            outcomes.append(record.answer)
        elif record.error is not None and record.answer is None:
            outcomes.append(record.error.error())
    if not outcomes or len(outcomes) != len(heard):
        raise ValueError("a request has a missing or invalid response")
    return tuple(outcomes)


def _is_askable(text: str) -> bool:
    try:
        url = readable(text)
        return not objection(url, frozenset({host_of(url)}))
    except (httpx.InvalidURL, ValueError):
        return False


def _missing(url: str, stage: Stage) -> SourceError:
    return NoAnswerError(
        f"the response from {redacted(url)} is not in the evidence bundle",
        stage=stage,
        code=ProblemCode.NOT_IN_EVIDENCE,
        hint=_HINT,
    )
