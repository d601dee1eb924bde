"""Resolve version constraints and download locations with the module registry protocol.

A host's token is sent only to that host and to the registry URL from its discovery document or the CLI configuration.
Follows OpenTofu's `internal/registry`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Final
from urllib.parse import quote

import httpx

from lockwarden.core.http.access_hints import if_hidden, if_refused, may_be_hidden
from lockwarden.core.http.busy_servers import phrase
from lockwarden.core.http.client import HttpClient
from lockwarden.core.http.documents import HttpDocument
from lockwarden.core.http.server_messages import beyond_not_found, quoted
from lockwarden.core.modules.model.indirection import HEADER, Location, is_relative, listed_versions, location_in
from lockwarden.core.modules.model.registry_versions import newest_version
from lockwarden.core.modules.model.resolution import RegistryModule
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import host_of, redacted, resolved

MODULES: Final = "modules.v1"
_VERSION_HEADERS: Final = {"X-Terraform-Version": "1.12.6"}
_WELL_KNOWN: Final = "/.well-known/terraform.json"
_LIMIT: Final = 8 * 1024 * 1024
_OK: Final = 200
_NO_CONTENT: Final = 204
_NOT_FOUND: Final = 404
_NO_ACCESS: Final = frozenset({401, 403})
_ASK: Final = "contact the registry operator"


class ModuleRegistries:
    """A module registry client that caches service discovery."""

    def __init__(self, http: HttpClient, services: Mapping[str, Mapping[str, str | None]]) -> None:
        """`services` overrides service discovery, keyed by normalised hostname."""
        self._http = http
        self._configured = services
        self._bases: dict[Hostname, str] = {}

    async def location(self, module: RegistryModule) -> tuple[str, Location]:
        """Return the newest matching version and its absolute download location.

        Raises NotThereError if the module or version does not exist, NoAnswerError if the request fails, and
        BadAnswerError if the response is invalid.
        """
        host, name = module.source.host, str(module.source)
        base = await self._base(host)
        path = "/".join(
            quote(segment, safe="") for segment in (module.source.namespace, module.source.name, module.source.target)
        )
        listing = await self._ask(host, f"{base}{path}/versions")
        if listing.status == _NOT_FOUND:
            raise _without_module(listing, host, name)
        _require(listing, host, {_OK})
        try:
            version = newest_version(listed_versions(listing.body), module.constraint)
        except BodyError as error:
            raise _malformed(f"the version list for {name}", error) from error
        if version is None:
            requirement = (
                f"that matches “{module.constraint[:100]}”" if module.constraint else "that is not a pre-release"
            )
            raise _absent(f"{name} has no version {requirement}")
        document = await self._ask(host, f"{base}{path}/{quote(str(version), safe='+~')}/download")
        if document.status == _NOT_FOUND:
            raise _absent(f"{host.display} lists {name} {version} but has no download for it")
        _require(document, host, {_OK, _NO_CONTENT})
        try:
            location = location_in(document.body, document.headers.get(HEADER, ""))
        except BodyError as error:
            raise _malformed(f"the location of {name} {version}", error) from error
        return str(version), _absolute(location, document, f"{name} {version}")

    async def _base(self, host: Hostname) -> str:
        """Return the module registry URL, with a trailing slash."""
        if host not in self._bases:
            url = await self._discovered(host)
            self._bases[host] = url if url.endswith("/") else f"{url}/"
        return self._bases[host]

    async def _discovered(self, host: Hostname) -> str:
        overrides = self._configured.get(host.ascii)
        discovery = f"https://{host.ascii}{_WELL_KNOWN}"
        if overrides is not None:
            value = overrides.get(MODULES)
            if not value:
                raise _unusable(f"the host block for {host.display} in the CLI configuration has no URL for {MODULES}")
            return resolved(discovery, value, stage=Stage.DISCOVERY, by_operator=True)
        document = await self._http.get_document(
            discovery, stage=Stage.DISCOVERY, limit=_LIMIT, credentials_for=host.ascii
        )
        if document.status == _NOT_FOUND:
            raise _absent(f"{host.display} does not offer a module registry")
        _require(document, host, {_OK})
        try:
            services = read_json(document.body, dict[str, Any])
        except BodyError as error:
            raise _malformed(f"the discovery document of {host.display}", error) from error
        value = services.get(MODULES)
        if value is None:
            raise _absent(f"{host.display} does not offer a module registry")
        if not isinstance(value, str) or not value:
            raise _unusable(f"the module registry URL of {host.display} is empty or not a string")
        return resolved(document.url, value, stage=Stage.DISCOVERY)

    async def _ask(self, host: Hostname, url: str) -> HttpDocument:
        return await self._http.get_document(
            url,
            stage=Stage.METADATA,
            limit=_LIMIT,
            credentials_for=host.ascii,
            credentials_also_at=frozenset({host_of(httpx.URL(url))}),
            headers=_VERSION_HEADERS,
        )


def _absolute(found: Location, document: HttpDocument, what: str) -> Location:
    if not found.address:
        raise BadAnswerError(
            f"the registry returned no download location for {what}",
            stage=Stage.METADATA,
            code=ProblemCode.ANSWER_MALFORMED,
        )
    if not is_relative(found.address):
        return found
    return Location(
        address=resolved(document.url, found.address, stage=Stage.METADATA),
        direct=found.direct,
        with_credentials=found.with_credentials,
    )


def _require(document: HttpDocument, host: Hostname, statuses: set[int]) -> None:
    if document.status in statuses:
        return
    status = f"{document.status} {phrase(document.status)}".rstrip()
    message = f"{redacted(document.url)} returned HTTP {status}{quoted(document.said)}"
    if document.status in _NO_ACCESS or document.status >= 500:
        hint = if_refused(document, host) if document.status in _NO_ACCESS else _ASK
        raise NoAnswerError(message, stage=Stage.METADATA, code=ProblemCode.HTTP_STATUS, hint=hint)
    raise BadAnswerError(message, stage=Stage.METADATA, code=ProblemCode.HTTP_STATUS, hint=_ASK)


def _without_module(document: HttpDocument, host: Hostname, name: str) -> SourceError:
    """Build the error for a 404, which a registry may also return for a private module."""
    message = f"module {name} not found on {host.display}{quoted(beyond_not_found(document.said))}"
    if not may_be_hidden(document, host):
        return _absent(message)
    hint = if_hidden(document, host, "")
    return NoAnswerError(
        f"{message}. The module may be private", stage=Stage.VERSIONS, code=ProblemCode.HTTP_STATUS, hint=hint
    )


def _absent(what: str) -> SourceError:
    hint = "check `source` and `version` for typos, and configure credentials if the module is private"
    return NotThereError(what, stage=Stage.VERSIONS, code=ProblemCode.MODULE_ABSENT, hint=hint)


def _malformed(what: str, error: BodyError) -> SourceError:
    return BadAnswerError(
        f"{what} {error}",
        stage=Stage.METADATA,
        code=ProblemCode.ANSWER_MALFORMED,
        hint="check whether a proxy or login page is intercepting the request",
    )


def _unusable(what: str) -> SourceError:
    return BadAnswerError(what, stage=Stage.DISCOVERY, code=ProblemCode.URL_REFUSED, hint=_ASK)
