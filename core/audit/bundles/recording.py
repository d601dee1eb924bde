"""Record an audit's requests and responses as an evidence bundle.

Secrets stay in memory. URLs are redacted, and responses that contain a secret are omitted.
"""

import hashlib
from collections.abc import Awaitable, Callable, Hashable, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Final

import msgspec
from msgspec.structs import replace

from lockwarden.core.audit.bundles.archive import encode_bundle
from lockwarden.core.audit.bundles.model import (
    SCHEMA,
    BundleRecord,
    DirectoryRecord,
    DocumentRecord,
    ErrorRecord,
    OutcomeRecord,
    PackageRecord,
    PlanRecord,
    PlatformsRecord,
    ReleaseRecord,
    ResponseRecord,
    SourceRecord,
)
from lockwarden.core.audit.bundles.redaction import (
    SecretMatcher,
    assign_redacted_urls,
    extract_url_secrets,
    normalize_request_url,
    redact_body,
    redact_local_paths,
    redact_reference,
    redact_request_url,
)
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.package_metadata import PackageRecord as PackageMetadataRecord
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.interceptor import DocumentRequest
from lockwarden.core.values import Client, ProblemCode
from lockwarden.core.values.errors import InputError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.urls.token_aliases import list_aliases, replace_segments
from lockwarden.core.values.urls.tokens import hide_quoted_tokens

_RECORDED_HEADERS: Final = ("content-length", "docker-content-digest", "link")
"""The headers that response parsers need, besides the content type."""
_VERBATIM_STAGES: Final = frozenset({Stage.SUMS, Stage.SIGNATURE})
"""Redaction would invalidate these documents, so they are omitted if they need it."""
_MAX_OUTCOMES_PER_REQUEST: Final = 16
_WITHHELD: Final = "the response was omitted from the evidence bundle because it contains sensitive data"

DocumentOutcome = HttpDocument | SourceError


@dataclass
class Recorder:
    """Intercepts an audit's requests and builds a bundle. Local paths under `roots` are redacted."""

    now: Callable[[], datetime]
    roots: tuple[str, ...] = ()
    replays: Final = False
    _plans: dict[Client, dict[tuple[str, str], ReleaseRecord]] = field(default_factory=dict)
    sources: dict[str, SourceRecord] = field(default_factory=dict)
    directories: dict[str, DirectoryRecord] = field(default_factory=dict)
    _documents: dict[tuple[str, str, str, str], tuple[DocumentRequest, list[DocumentOutcome]]] = field(
        default_factory=dict
    )
    _packages: dict[str, InspectedPackage | SourceError] = field(default_factory=dict)
    _secrets: set[str] = field(default_factory=set)
    _aliases: dict[str, str] = field(default_factory=dict)

    def register_mirror(self, location: str) -> str:
        """Give the tokens in a mirror's URL an alias in all later records. Return the URL to record."""
        self._aliases |= list_aliases(location)
        return replace_segments(location, self._aliases)

    def _name_request(self, url: str) -> str:
        return replace_segments(normalize_request_url(url), self._aliases)

    def _apply_aliases(self, document: HttpDocument) -> HttpDocument:
        body = document.body
        for token, alias in self._aliases.items():
            for end in ("/", "\\/"):  # JSON may escape a slash.
                body = body.replace(f"/{token}{end}".encode(), f"/{alias}{end}".encode())
        return replace(document, url=replace_segments(document.url, self._aliases), body=body)

    async def get_document(self, request: DocumentRequest, send: Callable[[], Awaitable[HttpDocument]]) -> HttpDocument:
        self._secrets |= request.secrets
        try:
            document = await send()
        except SourceError as error:
            self._record_outcome(request, error)
            raise
        self._record_outcome(request, document)
        return document

    def _record_outcome(self, request: DocumentRequest, outcome: DocumentOutcome) -> None:
        key = (self._name_request(request.url), request.method, request.accept, request.client)
        _, outcomes = self._documents.setdefault(key, (request, []))
        if len(outcomes) < _MAX_OUTCOMES_PER_REQUEST and (
            not outcomes or _get_outcome_key(outcomes[-1]) != _get_outcome_key(outcome)
        ):
            outcomes.append(outcome)

    async def get_package(
        self,
        url: str,
        stage: Stage,  # noqa: ARG002
        fetch: Callable[[], Awaitable[InspectedPackage]],
    ) -> InspectedPackage:
        try:
            package = await fetch()
        except SourceError as error:
            self._packages[self._name_request(url)] = error
            raise
        self._packages[self._name_request(url)] = package
        return package

    def record_release(self, client: Client, release: ReleaseRecord) -> None:
        self._plans.setdefault(client, {})[release.address, release.version] = release

    def register_secret(self, secret: str) -> None:
        """Register a credential. Responses that contain it are omitted."""
        self._secrets.add(secret)

    def build_error_record(self, error: SourceError) -> ErrorRecord:
        """Convert an error to a record, redacting local paths."""
        return ErrorRecord.from_error(
            error,
            redact_local_paths(error.message, self.roots, error.server_message),
            redact_local_paths(error.hint, self.roots),
        )

    def build_package_record(self, location: str, outcome: InspectedPackage | SourceError) -> PackageRecord:
        if isinstance(outcome, SourceError):
            return PackageRecord(place=location, error=self.build_error_record(outcome))
        computed_on = outcome.computed_on or self.now().astimezone(UTC)
        package = InspectedPackage(
            zh=outcome.zh,
            size=outcome.size,
            facts=outcome.facts,
            archive_error=outcome.archive_error,
            computed_on=computed_on,
        )
        return PackageRecord(place=location, package=PackageMetadataRecord.from_package(package))

    def build_bundle(
        self,
        *,
        tool: str,
        platforms: PlatformsRecord,
        services: Mapping[Client, Mapping[str, Mapping[str, str | None]]],
    ) -> bytes:
        """Encode everything recorded so far.

        Raises BundleTooLargeError, or InputError if a secret remains after redaction.
        """
        urls = {url for url, *_ in self._documents} | set(self._packages)
        secrets = SecretMatcher({*self._secrets, *(secret for url in urls for secret in extract_url_secrets(url))})
        names = assign_redacted_urls(self._group_outcomes_by_url(urls))
        contents: dict[str, bytes] = {}
        documents = [
            DocumentRecord(
                url=names[url],
                method=method,
                accept=accept,
                client=client,
                heard=[self._build_outcome_record(request, outcome, names, secrets, contents) for outcome in outcomes],
            )
            for (url, method, accept, client), (request, outcomes) in self._documents.items()
        ]
        packages = [self.build_package_record(names[url], outcome) for url, outcome in self._packages.items()]
        record = BundleRecord(
            schema=SCHEMA,
            tool=tool,
            made=int(self.now().timestamp()),
            lock_files=[],
            platforms=platforms,
            sources=list(self.sources.values()),
            plans=[
                PlanRecord(client=client, releases=[planned[key] for key in sorted(planned)])
                for client, planned in sorted(self._plans.items())
            ],
            services=(tofu_services := _redact_services(services.get(Client.OPENTOFU, {}))),
            services_to_terraform={
                host: host_services
                for host, host_services in _redact_services(services.get(Client.TERRAFORM, {})).items()
                if host_services != tofu_services.get(host)
            },
            documents=_sort_unique(documents),
            packages=_sort_unique(packages),
            folders=[_sort_directory_record(self.directories[id_]) for id_ in sorted(self.directories)],
        )
        data = encode_bundle(record, contents)
        if secrets.matches(data):  # for example in a source name, which cannot be omitted
            raise InputError(
                "the evidence bundle was not written because it would contain a secret",
                hint="remove tokens and passwords from the names and URLs of your registries and mirrors",
            )
        return data

    def _group_outcomes_by_url(self, urls: Iterable[str]) -> dict[str, Hashable]:
        by_url: dict[str, list[Hashable]] = {url: [] for url in urls}
        for (url, method, accept, client), (_, outcomes) in self._documents.items():
            by_url[url].append((method, accept, client, tuple(map(_get_outcome_key, outcomes))))
        for url, package in self._packages.items():
            by_url[url].append(str(package) if isinstance(package, SourceError) else package.zh.text)
        return {url: tuple(sorted(outcomes, key=repr)) for url, outcomes in by_url.items()}

    def _build_outcome_record(
        self,
        request: DocumentRequest,
        outcome: DocumentOutcome,
        names: Mapping[str, str],
        secrets: SecretMatcher,
        contents: dict[str, bytes],
    ) -> OutcomeRecord:
        """Redact an outcome and add its body to `contents`. Omit the outcome if it still contains a secret."""
        if isinstance(outcome, SourceError):
            record, body = OutcomeRecord(error=self.build_error_record(outcome)), b""
        else:
            exact = request.stage in _VERBATIM_STAGES or "docker-content-digest" in outcome.headers
            if not exact:
                outcome = self._apply_aliases(outcome)
            body = redact_body(outcome.body, outcome.url, names, has_links=not exact)
            if exact and body != outcome.body:
                return self._build_omitted_record(request)
            if outcome.status != HTTPStatus.OK:  # An error page often repeats the path.
                body = hide_quoted_tokens(body.decode("latin-1")).encode("latin-1")
            record = OutcomeRecord(answer=self._build_response_record(outcome, body, names))
        if secrets.matches(body) or secrets.matches(msgspec.json.encode(record)):
            return self._build_omitted_record(request)
        if record.answer is not None:
            contents[record.answer.body] = body
        return record

    def _build_response_record(self, document: HttpDocument, body: bytes, names: Mapping[str, str]) -> ResponseRecord:
        headers = {name: document.headers[name] for name in _RECORDED_HEADERS if name in document.headers}
        if "link" in headers:
            headers["link"] = _redact_link_header(headers["link"], document.url, names)
        return ResponseRecord(
            status=document.status,
            url=redact_request_url(document.url),
            body=hashlib.sha256(body).hexdigest(),
            sha256=document.sha256,
            content_type=document.content_type,
            headers=headers,
            redirects=[redact_request_url(redirect) for redirect in document.redirects],
            credentials_sent=document.credentials_sent,
            said=document.server_message,
        )

    def _build_omitted_record(self, request: DocumentRequest) -> OutcomeRecord:
        error = NoAnswerError(_WITHHELD, stage=request.stage, code=ProblemCode.NOT_IN_EVIDENCE)
        return OutcomeRecord(error=self.build_error_record(error))


def _get_outcome_key(outcome: DocumentOutcome) -> tuple[Hashable, ...]:
    if isinstance(outcome, SourceError):
        return type(outcome).__name__, outcome.message, str(outcome.code)
    headers = tuple((name, outcome.headers[name]) for name in _RECORDED_HEADERS if name in outcome.headers)
    return (
        "answer",
        outcome.status,
        outcome.sha256,
        outcome.content_type,
        redact_request_url(outcome.url),
        headers,
        outcome.server_message,
    )


def _redact_link_header(header: str, base: str, names: Mapping[str, str]) -> str:
    parts = header.split("<")
    redacted_parts = [parts[0]]
    for part in parts[1:]:
        target, closing, rest = part.partition(">")
        redacted_parts.append(f"{redact_reference(target, base, names)}{closing}{rest}")
    return "<".join(redacted_parts)


def _redact_services(services: Mapping[str, Mapping[str, str | None]]) -> dict[str, dict[str, str | None]]:
    return {
        host: {name: None if url is None else redact_request_url(url) for name, url in urls.items()}
        for host, urls in services.items()
    }


def _sort_unique[T: msgspec.Struct](records: list[T]) -> list[T]:
    by_content = {msgspec.json.encode(record, order="deterministic"): record for record in records}
    return [by_content[content] for content in sorted(by_content)]


def _sort_directory_record(record: DirectoryRecord) -> DirectoryRecord:
    return replace(
        record,
        searches=_sort_unique(record.searches),
        archives=_sort_unique(record.archives),
        unpacked=_sort_unique(record.unpacked),
    )
