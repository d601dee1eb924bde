"""Resolve version constraints and download locations with the module registry protocol.

A host's token is sent only to that host and to the registry URL from its discovery document or the CLI configuration.
Follows OpenTofu's `internal/registry`.
"""

from collections.abc import Container, Mapping
from typing import Any, Final
from urllib.parse import quote

import httpx

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.review.modules.model.indirection import (
    TERRAFORM_GET_HEADER,
    Location,
    is_relative,
    parse_download_location,
    parse_module_versions,
)
from lockwarden.core.review.modules.model.registry_versions import select_newest_version
from lockwarden.core.review.modules.model.resolution import RegistryModule
from lockwarden.core.sources.http.access_hints import (
    PUBLIC_REGISTRY_DENIED_HINT,
    find_responding_proxy,
    get_access_denied_hint,
    get_credentials_hint,
    get_not_found_hint,
    may_be_hidden,
)
from lockwarden.core.sources.http.busy_servers import get_status_phrase
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.retries import is_rate_limited
from lockwarden.core.sources.http.server_messages import drop_generic_not_found, quote_server_message
from lockwarden.core.terraform.configuration.blocks.hosts import read_default_registry
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.urls.parsing import get_url_host, redact_url, resolve_url

MODULES: Final = "modules.v1"
_VERSION_HEADERS: Final = {"X-Terraform-Version": "1.12.6"}
_TERRAGRUNT_TOKEN: Final = "TG_TF_REGISTRY_TOKEN"
_WELL_KNOWN: Final = "/.well-known/terraform.json"
_LIMIT: Final = 8 * 1024 * 1024
_OK: Final = 200
_NO_CONTENT: Final = 204
_NOT_FOUND: Final = 404
_NO_ACCESS: Final = frozenset({401, 403})
_CONTACT_HINT: Final = "report this error to the administrator of the module registry"


class ModuleRegistries:
    """A module registry client that caches service discovery."""

    def __init__(self, http: HttpClient, services: Mapping[str, Mapping[str, str | None]], runtime: Runtime) -> None:
        """`services` overrides service discovery, keyed by normalised hostname."""
        self._runtime = runtime
        self._http = http.with_tokens(self._find_token) if runtime.environ.get(_TERRAGRUNT_TOKEN) else http
        self._configured = services
        self._bases: dict[Hostname, str] = {}

    async def locate(self, module: RegistryModule) -> tuple[str, Location]:
        """Return the newest matching version and its absolute download location.

        Raises NotThereError if the module or version does not exist, NoAnswerError if the request fails, and
        BadAnswerError if the response is invalid.
        """
        host, name = module.source.host, str(module.source)
        if module.backend_host and host.ascii not in self._configured:
            # The repository chooses this host, so only that host's own token may be sent to it.
            host = Hostname.parse(module.backend_host)
        base = await self._get_base_url(host)
        path = "/".join(
            quote(segment, safe="") for segment in (module.source.namespace, module.source.name, module.source.target)
        )
        listing = await self._request(host, f"{base}{path}/versions")
        if listing.status == _NOT_FOUND:
            raise _classify_not_found(listing, host, name)
        _check_status(listing, host, {_OK}, self._configured)
        try:
            version = select_newest_version(parse_module_versions(listing.body), module.constraint)
        except BodyError as error:
            raise _build_malformed_error(f"the version list for {name}", error) from error
        if version is None:
            requirement = (
                f"that matches “{module.constraint[:100]}”" if module.constraint else "that is not a pre-release"
            )
            raise _build_absent_error(f"{name} has no version {requirement}")
        document = await self._request(host, f"{base}{path}/{quote(str(version), safe='+~')}/download")
        if document.status == _NOT_FOUND:
            raise _build_absent_error(f"{host.display} lists {name} {version} but has no download for it")
        _check_status(document, host, {_OK, _NO_CONTENT}, self._configured)
        try:
            location = parse_download_location(document.body, document.headers.get(TERRAFORM_GET_HEADER, ""))
        except BodyError as error:
            raise _build_malformed_error(
                f"the registry's response to the download request for {name} {version}", error
            ) from error
        return str(version), _make_absolute(location, document, f"{name} {version}")

    def _find_token(self, host: str) -> str | None:
        """Return the host's own token, or else Terragrunt's.

        Terragrunt sends its token to any `tfr://` host, so a pull request could steal it by naming its own. We send it
        only to the host that the user's environment names.
        """
        configured, environ = self._runtime.configured, self._runtime.environ
        token = None if configured is None else configured.tokens(host)
        default_registry = read_default_registry(environ)
        if token is None and default_registry and host == Hostname.parse(default_registry).ascii:
            return environ[_TERRAGRUNT_TOKEN]
        return token

    async def _get_base_url(self, host: Hostname) -> str:
        """Return the module registry URL, with a trailing slash."""
        if host not in self._bases:
            url = await self._discover(host)
            self._bases[host] = url if url.endswith("/") else f"{url}/"
        return self._bases[host]

    async def _discover(self, host: Hostname) -> str:
        overrides = self._configured.get(host.ascii)
        discovery = f"https://{host.ascii}{_WELL_KNOWN}"
        if overrides is not None:
            value = overrides.get(MODULES)
            if not value:
                raise _build_discovery_error(
                    f"the `host` block for {host.display} in the CLI configuration has no module registry "
                    f"URL ({MODULES})"
                )
            return resolve_url(discovery, value, stage=Stage.DISCOVERY, by_operator=True)
        document = await self._http.get_document(
            discovery, stage=Stage.DISCOVERY, limit=_LIMIT, credentials_for=host.ascii
        )
        if document.status == _NOT_FOUND:
            raise _build_no_registry_error(host)
        _check_status(document, host, {_OK})
        try:
            services = read_json(document.body, dict[str, Any])
        except BodyError as error:
            raise _build_malformed_error(f"the service discovery response from {host.display}", error) from error
        value = services.get(MODULES)
        if value is None:
            raise _build_no_registry_error(host)
        if not isinstance(value, str) or not value:
            raise _build_discovery_error(
                f"service discovery for {host.display} returned a module registry URL that is empty or not a string"
            )
        return resolve_url(document.url, value, stage=Stage.DISCOVERY)

    async def _request(self, host: Hostname, url: str) -> HttpDocument:
        return await self._http.get_document(
            url,
            stage=Stage.METADATA,
            limit=_LIMIT,
            credentials_for=host.ascii,
            extra_credential_hosts=frozenset({get_url_host(httpx.URL(url))}),
            headers=_VERSION_HEADERS,
        )


def _make_absolute(location: Location, document: HttpDocument, module_name: str) -> Location:
    if not location.address:
        raise BadAnswerError(
            f"the registry returned no download location for {module_name}",
            stage=Stage.METADATA,
            code=ProblemCode.ANSWER_MALFORMED,
        )
    if not is_relative(location.address):
        return location
    return Location(
        address=resolve_url(document.url, location.address, stage=Stage.METADATA),
        direct=location.direct,
        with_credentials=location.with_credentials,
    )


def _check_status(document: HttpDocument, host: Hostname, statuses: set[int], host_blocks: Container[str] = ()) -> None:
    if document.status in statuses:
        return
    status = f"{document.status} {get_status_phrase(document.status)}".rstrip()
    message = f"{redact_url(document.url)} returned HTTP {status}{quote_server_message(document.server_message)}"
    is_denied = document.status in _NO_ACCESS
    hint = _CONTACT_HINT
    if is_denied:
        hint = get_access_denied_hint(document, host, find_responding_proxy(document, host, host_blocks))
    if is_denied and document.credentials_sent:
        hint += f". To set a new token, {get_credentials_hint(host)}"
    error_type = NoAnswerError if is_denied or document.status >= 500 else BadAnswerError
    error = error_type(message, stage=Stage.METADATA, code=ProblemCode.HTTP_STATUS, hint=hint)
    error.is_rate_limit = is_rate_limited(document.status, document.headers)
    raise error.with_response(status=document.status, host=host.ascii)


def _classify_not_found(document: HttpDocument, host: Hostname, name: str) -> SourceError:
    """Build the error for a 404, which a registry may also return for a private module."""
    message = (
        f"module {name} not found on "
        f"{host.display}{quote_server_message(drop_generic_not_found(document.server_message))}"
    )
    if not may_be_hidden(document, host):
        return _build_absent_error(message)
    hint = get_not_found_hint(document, host, "")
    return NoAnswerError(
        f"{message}. The module may be private", stage=Stage.VERSIONS, code=ProblemCode.HTTP_STATUS, hint=hint
    )


def _build_no_registry_error(host: Hostname) -> SourceError:
    if host.ascii not in DEFAULT_REGISTRIES:
        return _build_absent_error(f"{host.display} does not offer a module registry")
    return NoAnswerError(
        f"{host.display} appears to be blocked: its service discovery offers no module registry",
        stage=Stage.DISCOVERY,
        code=ProblemCode.ACCESS_REFUSED,
        hint=PUBLIC_REGISTRY_DENIED_HINT,
    )


def _build_absent_error(message: str) -> SourceError:
    hint = "check `source` and `version` for typos, and configure credentials if the module is private"
    return NotThereError(message, stage=Stage.VERSIONS, code=ProblemCode.MODULE_ABSENT, hint=hint)


def _build_malformed_error(subject: str, error: BodyError) -> SourceError:
    return BadAnswerError(
        f"{subject} {error}",
        stage=Stage.METADATA,
        code=ProblemCode.ANSWER_MALFORMED,
        hint="check whether a proxy or login page is intercepting the request",
    )


def _build_discovery_error(message: str) -> SourceError:
    return BadAnswerError(message, stage=Stage.DISCOVERY, code=ProblemCode.URL_REFUSED, hint=_CONTACT_HINT)
