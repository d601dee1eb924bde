"""Record an audit's requests and responses as an evidence bundle.

Secrets stay in memory. URLs are redacted, and responses that contain a secret are omitted.
"""

from __future__ import annotations

import hashlib
from collections.abc import Awaitable, Callable, Hashable, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Final, TypeVar

import msgspec
from msgspec.structs import replace

from lockwarden.core.bundles.archive import written
from lockwarden.core.bundles.model import (
    SCHEMA,
    AnswerRecord,
    BundleRecord,
    DocumentRecord,
    ErrorRecord,
    FolderRecord,
    HeardRecord,
    PackageRecord,
    PlanRecord,
    PlatformsRecord,
    ReleaseRecord,
    SourceRecord,
)
from lockwarden.core.bundles.redaction import (
    Secrets,
    bare,
    numbered,
    plain_url,
    reduced_body,
    reduced_reference,
    secrets_in,
    without_places,
)
from lockwarden.core.cache.package_metadata import KnownPackage, WrittenPackage
from lockwarden.core.http.documents import HttpDocument
from lockwarden.core.http.interceptor import DocumentQuestion
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import InputError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.problem_codes import ProblemCode

_HEADERS: Final = ("content-length", "docker-content-digest", "link")
"""The headers that response parsers need, besides the content type."""
_EXACT: Final = frozenset({Stage.SUMS, Stage.SIGNATURE})
"""Redaction would invalidate these documents, so they are omitted if they need it."""
_MOST: Final = 16
_WITHHELD: Final = "the response was omitted from the evidence bundle because it contains sensitive data"

DocumentOutcome = HttpDocument | SourceError
_T = TypeVar("_T", bound=msgspec.Struct)


@dataclass
class Recorder:
    """Intercepts an audit's requests and builds a bundle. Local paths under `roots` are redacted."""

    now: Callable[[], datetime]
    roots: tuple[str, ...] = ()
    replays: Final = False
    _plans: dict[Client, dict[tuple[str, str], ReleaseRecord]] = field(default_factory=dict)
    sources: dict[str, SourceRecord] = field(default_factory=dict)
    folders: dict[str, FolderRecord] = field(default_factory=dict)
    _documents: dict[tuple[str, str, str, str], tuple[DocumentQuestion, list[DocumentOutcome]]] = field(
        default_factory=dict
    )
    _packages: dict[str, KnownPackage | SourceError] = field(default_factory=dict)
    _secrets: set[str] = field(default_factory=set)

    async def document(self, question: DocumentQuestion, ask: Callable[[], Awaitable[HttpDocument]]) -> HttpDocument:
        self._secrets |= question.secrets
        try:
            document = await ask()
        except SourceError as error:
            self._hear(question, error)
            raise
        self._hear(question, document)
        return document

    def _hear(self, question: DocumentQuestion, outcome: DocumentOutcome) -> None:
        key = (plain_url(question.url), question.method, question.accept, question.client)
        _, outcomes = self._documents.setdefault(key, (question, []))
        if len(outcomes) < _MOST and (not outcomes or _told(outcomes[-1]) != _told(outcome)):
            outcomes.append(outcome)

    async def package(self, url: str, stage: Stage, fetch: Callable[[], Awaitable[KnownPackage]]) -> KnownPackage:  # noqa: ARG002
        try:
            package = await fetch()
        except SourceError as error:
            self._packages[plain_url(url)] = error
            raise
        self._packages[plain_url(url)] = package
        return package

    def plan(self, client: Client, release: ReleaseRecord) -> None:
        self._plans.setdefault(client, {})[release.address, release.version] = release

    def sent(self, secret: str) -> None:
        """Register a credential. Responses that contain it are omitted."""
        self._secrets.add(secret)

    def error_record(self, error: SourceError) -> ErrorRecord:
        """Convert an error to a record, redacting local paths."""
        return ErrorRecord.of(
            error,
            without_places(error.message, self.roots, error.server_message),
            without_places(error.hint, self.roots),
        )

    def package_record(self, place: str, outcome: KnownPackage | SourceError) -> PackageRecord:
        if isinstance(outcome, SourceError):
            return PackageRecord(place=place, error=self.error_record(outcome))
        computed_on = outcome.computed_on or self.now().astimezone(UTC)
        package = KnownPackage(
            zh=outcome.zh,
            size=outcome.size,
            facts=outcome.facts,
            archive_error=outcome.archive_error,
            computed_on=computed_on,
        )
        return PackageRecord(place=place, package=WrittenPackage.of(package))

    def bundle(
        self,
        *,
        tool: str,
        lock_files: Iterable[str],
        platforms: PlatformsRecord,
        services: Mapping[Client, Mapping[str, Mapping[str, str | None]]],
    ) -> bytes:
        """Encode everything recorded so far. `lock_files` are the SHA-256 digests of the audited files.

        Raises BundleTooLargeError, or InputError if a secret remains after redaction.
        """
        urls = {url for url, *_ in self._documents} | set(self._packages)
        secrets = Secrets({*self._secrets, *(secret for url in urls for secret in secrets_in(url))})
        names = numbered(self._led_to(urls))
        contents: dict[str, bytes] = {}
        documents = [
            DocumentRecord(
                url=names[url],
                method=method,
                accept=accept,
                client=client,
                heard=[self._heard(request, outcome, names, secrets, contents) for outcome in outcomes],
            )
            for (url, method, accept, client), (request, outcomes) in self._documents.items()
        ]
        packages = [self.package_record(names[url], outcome) for url, outcome in self._packages.items()]
        record = BundleRecord(
            schema=SCHEMA,
            tool=tool,
            made=int(self.now().timestamp()),
            lock_files=sorted(set(lock_files)),
            platforms=platforms,
            sources=list(self.sources.values()),
            plans=[
                PlanRecord(client=client, releases=[planned[key] for key in sorted(planned)])
                for client, planned in sorted(self._plans.items())
            ],
            services=(tofu_services := _written_services(services.get(Client.OPENTOFU, {}))),
            services_to_terraform={
                host: host_services
                for host, host_services in _written_services(services.get(Client.TERRAFORM, {})).items()
                if host_services != tofu_services.get(host)
            },
            documents=_each_once(documents),
            packages=_each_once(packages),
            folders=[_in_order(self.folders[id_]) for id_ in sorted(self.folders)],
        )
        data = written(record, contents)
        if secrets.stand_in(data):  # for example in a source name, which cannot be omitted
            raise InputError(
                "the evidence bundle was not written because it would contain a secret",
                hint="remove secrets from source names and URLs",
            )
        return data

    def _led_to(self, asked: Iterable[str]) -> dict[str, Hashable]:
        by_url: dict[str, list[Hashable]] = {url: [] for url in asked}
        for (url, method, accept, client), (_, outcomes) in self._documents.items():
            by_url[url].append((method, accept, client, tuple(map(_told, outcomes))))
        for url, package in self._packages.items():
            by_url[url].append(str(package) if isinstance(package, SourceError) else package.zh.text)
        return {url: tuple(sorted(outcomes, key=repr)) for url, outcomes in by_url.items()}

    def _heard(
        self,
        question: DocumentQuestion,
        outcome: DocumentOutcome,
        names: Mapping[str, str],
        secrets: Secrets,
        contents: dict[str, bytes],
    ) -> HeardRecord:
        """Redact an outcome and add its body to `contents`. Omit the outcome if it still contains a secret."""
        if isinstance(outcome, SourceError):
            record, body = HeardRecord(error=self.error_record(outcome)), b""
        else:
            body = reduced_body(outcome.body, outcome.url, names)
            exact = question.stage in _EXACT or "docker-content-digest" in outcome.headers
            if exact and body != outcome.body:
                return self._withheld(question)
            record = HeardRecord(answer=self._answer(outcome, body, names))
        if secrets.stand_in(body) or secrets.stand_in(msgspec.json.encode(record)):
            return self._withheld(question)
        if record.answer is not None:
            contents[record.answer.body] = body
        return record

    def _answer(self, document: HttpDocument, body: bytes, names: Mapping[str, str]) -> AnswerRecord:
        headers = {name: document.headers[name] for name in _HEADERS if name in document.headers}
        if "link" in headers:
            headers["link"] = _reduced_link(headers["link"], document.url, names)
        return AnswerRecord(
            status=document.status,
            url=bare(document.url),
            body=hashlib.sha256(body).hexdigest(),
            sha256=document.sha256,
            content_type=document.content_type,
            headers=headers,
            redirects=[bare(redirect) for redirect in document.redirects],
            credentials_sent=document.credentials_sent,
            said=document.said,
        )

    def _withheld(self, question: DocumentQuestion) -> HeardRecord:
        error = NoAnswerError(_WITHHELD, stage=question.stage, code=ProblemCode.NOT_IN_EVIDENCE)
        return HeardRecord(error=self.error_record(error))


def _told(outcome: DocumentOutcome) -> tuple[Hashable, ...]:
    """Return the key by which outcomes are deduplicated."""
    if isinstance(outcome, SourceError):
        return type(outcome).__name__, outcome.message, str(outcome.code)
    headers = tuple((name, outcome.headers[name]) for name in _HEADERS if name in outcome.headers)
    return "answer", outcome.status, outcome.sha256, outcome.content_type, bare(outcome.url), headers, outcome.said


def _reduced_link(header: str, base: str, names: Mapping[str, str]) -> str:
    parts = header.split("<")
    redacted_parts = [parts[0]]
    for part in parts[1:]:
        target, closing, rest = part.partition(">")
        redacted_parts.append(f"{reduced_reference(target, base, names)}{closing}{rest}")
    return "<".join(redacted_parts)


def _written_services(services: Mapping[str, Mapping[str, str | None]]) -> dict[str, dict[str, str | None]]:
    return {
        host: {name: None if url is None else bare(url) for name, url in urls.items()}
        for host, urls in services.items()
    }


def _each_once(records: list[_T]) -> list[_T]:
    by_content = {msgspec.json.encode(record, order="deterministic"): record for record in records}
    return [by_content[content] for content in sorted(by_content)]


def _in_order(folder: FolderRecord) -> FolderRecord:
    return replace(
        folder,
        searches=_each_once(folder.searches),
        archives=_each_once(folder.archives),
        unpacked=_each_once(folder.unpacked),
    )
