"""HTTP requests to origin registries.

The token for the provider address's host is sent only with discovery, version and metadata requests. This also applies
when discovery or a `host` block puts the registry on another host.
"""

from collections.abc import Awaitable, Callable, Mapping
from contextlib import AsyncExitStack
from functools import cached_property, partial
from http import HTTPStatus
from types import MappingProxyType
from typing import Any, Final
from urllib.parse import quote

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Document
from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.access_hints import find_responding_proxy, get_access_denied_hint, get_not_found_hint
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.retries import RetryBudget
from lockwarden.core.sources.http.server_messages import (
    WITHHELD,
    contains_secret,
    drop_generic_not_found,
    quote_server_message,
)
from lockwarden.core.sources.http.signed_links import Relist
from lockwarden.core.sources.package_task import PackageEvidence, PackageTask, fetch_package_evidence
from lockwarden.core.sources.protocols.discovery import (
    add_mirror_hint,
    build_discovery_url,
    find_providers_service,
    resolve_configured_service,
)
from lockwarden.core.sources.protocols.probing import ProtocolProber
from lockwarden.core.sources.protocols.registry_documents import (
    VersionList,
    read_package_metadata,
    read_services,
    read_versions,
)
from lockwarden.core.sources.protocols.release_dates import ReleaseDates, read_discovered_dates, read_published_dates
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.system.budget import get_current_budget
from lockwarden.core.terraform.configuration.blocks.hosts import GENERIC_HOST
from lockwarden.core.values import Client, Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.causes import GONE_STATUSES
from lockwarden.core.values.clients import DEFAULT_REGISTRIES, TERRAFORM_REGISTRY
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError, BodyLimitError
from lockwarden.core.values.hashes import zh_of_digest
from lockwarden.core.values.remedies import UnblockHost
from lockwarden.core.values.urls.parsing import (
    RELEASE_DATES_QUERY,
    get_url_host,
    join_url,
    parse_http_url,
    redact_url,
    validate_request_url,
)
from lockwarden.core.values.urls.path_secrets import PLACEHOLDER, list_path_secrets
from lockwarden.core.values.urls.tokens import list_url_tokens

DISCOVERY_LIMIT: Final = 1024 * 1024
VERSIONS_LIMIT: Final = 8 * 1024 * 1024
"""In bytes. The largest known version list is 1 MiB."""
METADATA_LIMIT: Final = 2 * 1024 * 1024
VERSION_HEADER: Final = "X-Terraform-Version"
CLIENT_VERSIONS: Final = MappingProxyType({Client.OPENTOFU: "1.12.6", Client.TERRAFORM: "1.11.4"})
"""The versions that Lockwarden emulates. Registries may respond differently to older ones."""

_MAX_CACHED_VERSIONS_SIZE: Final = 4 * VERSIONS_LIMIT
_OK: Final = 200
_NOT_FOUND: Final = 404
_NO_ACCESS: Final = frozenset({401, 403})
_CHECK_ADDRESS_HINT: Final = "check the provider address for typos, and that the provider is published on this registry"
_MISSING_PACKAGE_HINT: Final = "ask the publisher or the registry's administrator to add the package for this platform"
_TOO_LARGE_HINT: Final = "ask the registry's administrator why the response is so large"
_JSON: Final = frozenset({"application/json"})
_PLACEHOLDER_SEGMENT: Final = "x"
_ZIP_START: Final = b"PK\x03\x04"
_UNESCAPED: Final = "$&+,:;=@"
"""Characters that Go does not escape in a path, in addition to letters, digits and `-._~`."""


class _Services(Struct, frozen=True, kw_only=True):
    """A host's services and the base URL for resolving them."""

    services: Mapping[str, Any]
    base: str
    server_message: str = ""
    """The server's error message, if it has no discovery document."""


class _Base(Struct, frozen=True, kw_only=True):
    """The location of a host's provider registry."""

    url_prefix: str
    """The base URL up to its last slash."""
    hosts: frozenset[str]
    """The URL's normalised host."""


class _VersionsResponse(Struct, frozen=True, dict=True):
    document: HttpDocument

    @cached_property
    def versions(self) -> VersionList:
        """The parsed body. Raises BodyError."""
        versions = read_versions(self.document.body)
        return replace(versions, warnings=tuple(map(self._withhold_credentials, versions.warnings)))

    def _withhold_credentials(self, warning: str) -> str:
        """Unlike an error message, any other warning stays whole, because the user must be able to follow its links."""
        secrets = {secret.expose() for secret in self.document.secrets}
        # A segment of a URL's path may also be the name of a repository, so only that segment is hidden.
        for segment in sorted(secrets & list_path_secrets(), key=len, reverse=True):
            warning = warning.replace(segment, PLACEHOLDER)
        if contains_secret(warning, secrets):
            return WITHHELD
        return warning


class RegistryListings:
    """The responses that all releases of a host or provider share. Each is requested once, unless the request fails.

    Share an instance only between clients with the same credentials, `host` blocks and emulated client.
    """

    def __init__(self) -> None:
        self.services: SingleFlight[Hostname, _Services] = SingleFlight()
        self._versions: SingleFlight[ProviderAddress, _VersionsResponse] = SingleFlight()
        self._cached_bytes = 0

    async def get_versions(
        self, address: ProviderAddress, request: Callable[[], Awaitable[HttpDocument]]
    ) -> _VersionsResponse:
        async def fetch() -> _VersionsResponse:
            document = await request()
            self._cached_bytes += len(document.body)
            return _VersionsResponse(document)

        # A lock file under review can name any number of providers, each with a huge version list.
        if self._cached_bytes > _MAX_CACHED_VERSIONS_SIZE:
            self._versions, self._cached_bytes = SingleFlight(), 0
        return await self._versions.get(address, fetch)


class RegistryClient:
    """Queries origin registries."""

    def __init__(
        self,
        http: HttpClient,
        store: PackageStore,
        *,
        client: Client,
        services: Mapping[str, Mapping[str, str | None]],
        probes: ProtocolProber | None = None,
        listings: RegistryListings | None = None,
        backend_host: str = "",
    ) -> None:
        """`services` overrides discovery for normalised hosts. Share `probes` and `listings` to repeat no request."""
        self._http = http
        self._probes = probes or ProtocolProber(http)
        self._store = store
        self._headers = {VERSION_HEADER: CLIENT_VERSIONS[client]}
        self._configured_services = services
        self._backend_host = backend_host
        self._listings = listings or RegistryListings()
        self._bases: dict[Hostname, _Base] = {}

    async def fetch_versions(self, address: ProviderAddress) -> VersionList:
        """List a provider's versions. Raises NotThereError if the provider or the registry does not exist."""
        address = self._resolve_generic_host(address)
        response = await self._get_versions_response(address)
        document = response.document
        if document.status == _NOT_FOUND:
            raise NotThereError(
                f"{self.name_server(address.hostname)} does not have a provider named {address}"
                + quote_server_message(drop_generic_not_found(document.server_message)),
                stage=Stage.VERSIONS,
                code=ProblemCode.PROVIDER_UNKNOWN,
                hint=get_not_found_hint(document, address.hostname, _CHECK_ADDRESS_HINT),
            )
        self._require_ok(document, address.hostname, Stage.VERSIONS)
        try:
            return response.versions
        except BodyError as error:
            raise _make_body_error(f"the version list for {address}", error, Stage.VERSIONS) from error

    async def fetch_release_dates(self, address: ProviderAddress) -> ReleaseDates:
        """Return when the registry added each version. Raises a SourceError."""
        address = self._resolve_generic_host(address)
        host = address.hostname
        # A proxy for the Terraform Registry implements only the documented protocol.
        if host.ascii == TERRAFORM_REGISTRY and host.ascii not in self._configured_services:
            path = "/".join(quote(part, safe="") for part in (address.namespace, address.type))
            url = f"https://{host.ascii}/v2/providers/{path}{RELEASE_DATES_QUERY}"
            document = await self._http.get_document(url, stage=Stage.VERSIONS, limit=VERSIONS_LIMIT)
            read = read_published_dates
        else:
            document = (await self._get_versions_response(address)).document
            read = read_discovered_dates
        self._require_ok(document, host, Stage.VERSIONS)
        try:
            return read(document.body)
        except BodyError as error:
            raise _make_body_error(f"the list of release dates for {address}", error, Stage.VERSIONS) from error

    async def fetch_metadata(
        self, address: ProviderAddress, version: Version, platform: Platform, *, intercept: bool = True
    ) -> PackageResponse:
        """Fetch a package's metadata. Raises NotThereError if the platform has no package."""
        address = self._resolve_generic_host(address)
        path = (address.namespace, address.type, str(version), "download", platform.os, platform.arch)
        document = await self._request(address, path, Stage.METADATA, intercept=intercept)
        if document.status == _NOT_FOUND:
            raise NotThereError(
                f"{address} {version} is not available for "
                f"{platform}{quote_server_message(drop_generic_not_found(document.server_message))}",
                stage=Stage.METADATA,
                code=ProblemCode.PLATFORM_UNKNOWN,
                hint=get_not_found_hint(document, address.hostname, _MISSING_PACKAGE_HINT),
            )
        self._require_ok(document, address.hostname, Stage.METADATA)
        try:
            metadata = read_package_metadata(document.body)
        except BodyError as error:
            raise _make_body_error(
                f"the metadata of {address} {version} for {platform}", error, Stage.METADATA
            ) from error
        get_current_budget().charge_hashes(metadata.reported_hashes, stage=Stage.METADATA)
        return PackageResponse(
            type_name=address.type,
            version=version,
            platform=platform,
            document=Document(name="package metadata", url=redact_url(document.url), sha256=document.sha256),
            url=document.url,
            metadata=metadata,
        )

    async def relist(self, address: ProviderAddress, response: PackageResponse, stage: Stage) -> str:
        """Read a package's metadata again, and return only its link for `stage`."""
        fresh = await self.fetch_metadata(address, response.version, response.platform, intercept=False)
        links = {
            Stage.PACKAGE: fresh.metadata.download_url,
            Stage.SUMS: fresh.metadata.shasums_url,
            Stage.SIGNATURE: fresh.metadata.shasums_signature_url,
        }
        return fresh.resolve_url(links[stage], stage=stage)

    async def fetch_document(self, url: str, *, stage: Stage, limit: int, relist: Relist) -> bytes:
        """Fetch a checksums or signature file, without credentials."""
        document = await self._http.get_document(url, stage=stage, limit=limit, relist=relist)
        if document.status != _OK:
            raise _make_status_error(document, stage)
        return document.body

    async def fetch_package(
        self, address: ProviderAddress, response: PackageResponse, *, promised: bool, on_bytes: Callable[[int], None]
    ) -> PackageEvidence:
        """Download and hash a package.

        If an accepted checksums file has `promised` the digest, a cached result is enough, because Terraform installs
        those bytes or nothing. The cache is scoped to this release and platform, even for identical bytes.
        """
        url = response.resolve_url(response.metadata.download_url, stage=Stage.PACKAGE)
        registry = f"registry {get_url_host(parse_http_url(response.url))}"
        store = self._store.scope_to_package(registry, address, response.version, response.platform)
        claim = response.metadata.packages.get_claim(response.platform)
        size = claim.size if claim is not None and claim.size > 0 else None
        work = PackageTask(url=url, zh=zh_of_digest(bytes.fromhex(response.digest)), size=size)
        relist = partial(self.relist, address, response, Stage.PACKAGE)
        return await fetch_package_evidence(
            self._http, store, work, use_cache=promised, on_bytes=on_bytes, relist=relist
        )

    def may_request_package(self, response: PackageResponse) -> bool:
        """Return whether the response has a download URL that is valid and allowed. Sends no request."""
        try:
            url = response.resolve_url(response.metadata.download_url, stage=Stage.PACKAGE)
            validate_request_url(url, stage=Stage.PACKAGE, insecure_hosts=self._http.settings.insecure_http_hosts)
        except SourceError:
            return False
        return True

    async def probe_package(self, response: PackageResponse) -> Outcome:
        """Read only the first bytes of a package. Return NOT_THERE if it is gone or not a zip. Raises SourceError."""
        url = response.resolve_url(response.metadata.download_url, stage=Stage.PACKAGE)
        async with AsyncExitStack() as stack:
            slot = stack.enter_context(self._http.create_download_slot())
            headers = {"Range": f"bytes=0-{len(_ZIP_START) - 1}"}
            # A probe is repeated only if our other requests have crowded it out.
            stream = await self._http.run_with_retries(
                url,
                Stage.PACKAGE,
                RetryBudget(0),
                slot,
                lambda: self._http.start_download(url, stack, slot, headers=headers),
            )
            if stream.status in GONE_STATUSES:
                return Outcome.NOT_THERE
            if stream.status not in {HTTPStatus.OK, HTTPStatus.PARTIAL_CONTENT}:
                return Outcome.NO_ANSWER
            start = b""
            async for chunk in stream.chunks:
                start += chunk
                if len(start) >= len(_ZIP_START):
                    break  # The server may ignore the range.
        if start.startswith(_ZIP_START):
            return Outcome.ANSWERED
        return Outcome.NOT_THERE

    def name_server(self, host: Hostname) -> str:
        """Name the server that has responded for `host`. A `host` block can make that a proxy."""
        if host.ascii in self._configured_services and host in self._bases:
            return min(self._bases[host].hosts)
        return host.display

    def _resolve_generic_host(self, address: ProviderAddress) -> ProviderAddress:
        """Replace localterraform.com with the backend's host, unless a `host` block redirects it.

        The repository chooses that host, so only that host's own token may be sent to it.
        """
        is_generic = address.hostname.ascii == GENERIC_HOST and GENERIC_HOST not in self._configured_services
        if not is_generic or not self._backend_host:
            return address
        return ProviderAddress.parse(f"{self._backend_host}/{address.namespace}/{address.type}")

    async def _get_versions_response(self, address: ProviderAddress) -> _VersionsResponse:
        path = (address.namespace, address.type, "versions")
        return await self._listings.get_versions(address, lambda: self._request(address, path, Stage.VERSIONS))

    async def _request(
        self, address: ProviderAddress, path: tuple[str, ...], stage: Stage, *, intercept: bool = True
    ) -> HttpDocument:
        base = await self._get_base(address)
        return await self._http.get_document(
            base.url_prefix + "/".join(quote(part, safe=_UNESCAPED) for part in path),
            stage=stage,
            limit=VERSIONS_LIMIT if stage is Stage.VERSIONS else METADATA_LIMIT,
            credentials_for=address.hostname.ascii,
            extra_credential_hosts=base.hosts,
            headers=self._headers,
            intercept=intercept,
        )

    async def _get_base(self, address: ProviderAddress) -> _Base:
        host = address.hostname
        if (base := self._bases.get(host)) is None:
            url = parse_http_url(await self._find_base(host, address))
            url_prefix = str(join_url(url, _PLACEHOLDER_SEGMENT)).removesuffix(_PLACEHOLDER_SEGMENT)
            self._bases[host] = base = _Base(url_prefix=url_prefix, hosts=frozenset({get_url_host(url)}))
        return base

    async def _find_base(self, host: Hostname, address: ProviderAddress) -> str:
        if (configured := self._configured_services.get(host.ascii)) is not None:
            return resolve_configured_service(configured, host)
        discovered = await self._listings.services.get(host, lambda: self._discover(host))
        try:
            return find_providers_service(
                discovered.services, base=discovered.base, host=host, server_message=discovered.server_message
            )
        except NotThereError as error:
            mirror = await self._probes.find_mirror(host, address)
            if not mirror:
                raise
            raise add_mirror_hint(error, mirror) from error

    async def _discover(self, host: Hostname) -> _Services:
        url = build_discovery_url(host)
        document = await self._http.get_document(
            url,
            stage=Stage.DISCOVERY,
            limit=DISCOVERY_LIMIT,
            credentials_for=host.ascii,
            content_types=_JSON,
            headers={"Accept": "application/json"},
        )
        if document.status == _NOT_FOUND:
            return _Services(
                services=MappingProxyType({}), base=url, server_message=drop_generic_not_found(document.server_message)
            )
        self._require_ok(document, host, Stage.DISCOVERY)
        try:
            return _Services(services=read_services(document.body), base=document.url)
        except BodyError as error:
            raise _make_body_error(
                f"the service discovery response from {host.display}", error, Stage.DISCOVERY
            ) from error

    def _require_ok(self, document: HttpDocument, host: Hostname, stage: Stage) -> None:
        if document.status == _OK:
            return
        if document.status not in _NO_ACCESS:
            raise _make_status_error(document, stage)
        proxy = find_responding_proxy(document, host, self._configured_services)
        raise _make_access_error(document, host, proxy, stage)


def _make_access_error(document: HttpDocument, host: Hostname, proxy: str, stage: Stage) -> SourceError:
    """Blame the server that responded. A public registry needs no credentials, but its proxy may."""
    has_token_in_url = bool(proxy and list_url_tokens(document.url))
    if document.credentials_sent or has_token_in_url:
        code, refusal = ProblemCode.CREDENTIALS_REJECTED, "rejected the given credentials"
    elif host.ascii in DEFAULT_REGISTRIES and not proxy:
        code, refusal = ProblemCode.ACCESS_REFUSED, "refused the request"
    else:
        code, refusal = ProblemCode.CREDENTIALS_REQUIRED, "requires authentication credentials"
    return NoAnswerError(
        f"{proxy or host.display} {refusal}: {_format_status(document)}",
        stage=stage,
        code=code,
        hint=get_access_denied_hint(document, host, proxy),
    ).with_response(status=None, host=proxy)


def _format_status(document: HttpDocument) -> str:
    from lockwarden.core.sources.http.busy_servers import get_status_phrase

    return f"{document.status} {get_status_phrase(document.status)}".rstrip() + quote_server_message(
        document.server_message
    )


def _make_status_error(document: HttpDocument, stage: Stage) -> SourceError:
    # Transient statuses have already been retried, so the hint does not suggest trying again.
    hint = "check whether a proxy or firewall is intercepting the request, or contact the registry's administrator"
    host = get_url_host(parse_http_url(document.url))
    if stage in {Stage.SUMS, Stage.SIGNATURE}:
        is_gone = document.status in GONE_STATUSES
        step = "contact the registry's administrator"
        if is_gone:
            step = f"ask the publisher to restore the release's files, which seem to have been deleted from {host}"
        # A takedown and a firewall both respond with 451, but "not found" comes from the host itself.
        may_be_blocked = not is_gone or document.status == HTTPStatus.UNAVAILABLE_FOR_LEGAL_REASONS
        hint = f"{UnblockHost(host).describe()}. If not, {step}" if may_be_blocked else step
    return NoAnswerError(
        f"{redact_url(document.url)} returned {_format_status(document)}",
        stage=stage,
        code=ProblemCode.HTTP_STATUS,
        hint=hint,
    ).with_response(status=document.status, host=host)


def _make_body_error(subject: str, error: BodyError, stage: Stage) -> SourceError:
    if isinstance(error, BodyLimitError):
        return BadAnswerError(f"{subject} {error}", stage=stage, code=ProblemCode.TOO_LARGE, hint=_TOO_LARGE_HINT)
    return BadAnswerError(
        f"{subject} {error}",
        stage=stage,
        code=ProblemCode.ANSWER_MALFORMED,
        hint="check whether a proxy or login page is intercepting the request",
    )
