"""Send requests to OCI registries, retrying once after a 401 challenge."""

import time
from collections.abc import Callable, Mapping
from typing import Final

import httpx
from msgspec import Struct

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.interceptor import DocumentRequest
from lockwarden.core.sources.oci.authentication import CATALOG_SCOPE, RepositoryAuth, build_pull_scope
from lockwarden.core.sources.oci.credentials import NoCredentials, OciCredentialsLookup
from lockwarden.core.sources.oci.error_responses import describe_response
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.urls.parsing import get_url_host, is_host_listed, is_loopback

_UNAUTHORIZED: Final = 401
_NO_ACCESS: Final = frozenset({401, 403})


class RegistryRules(Struct, frozen=True, kw_only=True):
    """The user's exceptions to the default security rules, as normalised `host:port` values."""

    plain_http_hosts: frozenset[str] = frozenset()
    """Loopback registries that use plain HTTP. A host without a port matches every port."""
    token_hosts: frozenset[str] = frozenset()
    """Token servers that may receive another host's registry credentials. The port defaults to 443."""


class OciClient:
    """The OCI client for one audit, with separate authentication for each repository."""

    def __init__(
        self,
        http: HttpClient,
        credentials: OciCredentialsLookup | None = None,
        *,
        rules: RegistryRules | None = None,
        now: Callable[[], float] = time.monotonic,
    ) -> None:
        """`now` returns monotonic seconds, for token expiry."""
        self.http = http
        self._credentials = credentials or NoCredentials()
        self._rules = rules or RegistryRules()
        self._now = now
        self._accesses: dict[tuple[OciRepository, str], RepositoryAuth] = {}

    def get_pull_auth(self, repository: OciRepository) -> RepositoryAuth:
        return self._get_auth(repository, build_pull_scope(repository.path))

    def get_catalog_auth(self, domain: str) -> RepositoryAuth:
        return self._get_auth(OciRepository(domain, ""), CATALOG_SCOPE)

    def _get_auth(self, repository: OciRepository, scope: str) -> RepositoryAuth:
        key = (repository, scope)
        if key not in self._accesses:
            self._accesses[key] = RepositoryAuth(
                http=self.http,
                base=self._build_base_url(repository.host),
                repository=repository,
                scope=scope,
                lookup=self._credentials,
                token_hosts=self._rules.token_hosts,
                now=self._now,
            )
        return self._accesses[key]

    def _build_base_url(self, host: str) -> httpx.URL:
        secure = httpx.URL(f"https://{host}/v2/")
        plain = httpx.URL(f"http://{host}/v2/")
        allowed = is_loopback(secure.host) and is_host_listed(get_url_host(plain), self._rules.plain_http_hosts)
        return plain if allowed else secure

    async def request(
        self,
        access: RepositoryAuth,
        url: str,
        *,
        stage: Stage,
        limit: int,
        method: str = "GET",
        headers: Mapping[str, str] | None = None,
    ) -> HttpDocument:
        """Send a request, authenticating and retrying once after a 401.

        Raises NoAnswerError if there is no response or no way to authenticate, and BadAnswerError for an invalid
        response.
        """

        async def send() -> HttpDocument:
            return await self._send_authenticated(access, url, stage=stage, limit=limit, method=method, headers=headers)

        # Record only the final response, not the authentication exchange.
        document_request = DocumentRequest.from_headers(url, headers or {}, method=method, stage=stage, limit=limit)
        return await self.http.interceptor.get_document(document_request, send)

    async def _send_authenticated(
        self,
        access: RepositoryAuth,
        url: str,
        *,
        stage: Stage,
        limit: int,
        method: str,
        headers: Mapping[str, str] | None,
    ) -> HttpDocument:
        authorization = access.get_header()
        document = await self._send(
            access, url, authorization, stage=stage, limit=limit, method=method, headers=headers
        )
        if document.status != _UNAUTHORIZED or not access.is_registry_url(document.url):
            return document
        new_authorization = await access.authenticate(
            document.headers.get("www-authenticate", ""), authorization, stage=stage
        )
        if new_authorization == authorization:
            return document  # the same credentials would be rejected again
        return await self._send(
            access, url, new_authorization, stage=stage, limit=limit, method=method, headers=headers
        )

    async def _send(
        self,
        access: RepositoryAuth,
        url: str,
        authorization: str,
        *,
        stage: Stage,
        limit: int,
        method: str,
        headers: Mapping[str, str] | None,
    ) -> HttpDocument:
        request_headers = {"Accept-Encoding": "identity", **(headers or {})}
        if authorization:
            request_headers["Authorization"] = authorization
        return await self.http.get_document(
            url,
            stage=stage,
            limit=limit,
            method=method,
            headers=request_headers,
            plain_secrets=access.is_plain_http,
            intercept=False,
            reuse=True,
        )


def make_status_error(document: HttpDocument, access: RepositoryAuth, *, stage: Stage) -> SourceError:
    """Build an access error for 401 or 403, and a registry error for any other status."""
    if document.status in _NO_ACCESS:
        if not access.is_registry_url(document.url):
            return NoAnswerError(
                f"{access.repository.domain} redirected the request, and {describe_response(document)}. "
                "Registry credentials are not forwarded to other hosts",
                stage=stage,
                code=ProblemCode.HTTP_STATUS,
                hint="ask the registry's administrator to redirect only to URLs that need no credentials, such "
                "as pre-signed URLs",
            ).with_response(status=document.status)
        return access.make_access_error(document.status, describe_response(document), stage=stage)
    if 400 <= document.status < 500:
        return BadAnswerError(
            describe_response(document),
            stage=stage,
            code=ProblemCode.HTTP_STATUS,
            hint="check the repository address, or ask the registry's administrator why the request was rejected",
        )
    return NoAnswerError(
        describe_response(document),
        stage=stage,
        code=ProblemCode.HTTP_STATUS,
        hint="check that the repository address points to an OCI registry",
    ).with_response(status=document.status)
