"""The hook for recording and replaying requests.

It sits above retries, redirects and authentication, so it sees only the final response or error.
"""

from collections.abc import Awaitable, Callable, Mapping
from typing import Final, Protocol, Self

from msgspec import Struct

from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.server_messages import extract_secrets
from lockwarden.core.values.errors import Stage

_VERSION_HEADER: Final = "x-terraform-version"
"""Lets a registry respond differently to Terraform and OpenTofu."""


class DocumentRequest(Struct, frozen=True, kw_only=True):
    """A document request, with everything that can affect the response."""

    method: str
    url: str
    """Not redacted, so it may contain secrets."""
    stage: Stage
    limit: int
    """Maximum response size in bytes."""
    accept: str = ""
    client: str = ""
    """The `X-Terraform-Version` header, or empty if not sent."""
    content_types: frozenset[str] | None = None
    """Content types accepted for a 200. None accepts any."""
    secrets: frozenset[str] = frozenset()
    """Credentials sent with the request."""

    @classmethod
    def from_headers(
        cls,
        url: str,
        headers: Mapping[str, str],
        *,
        method: str,
        stage: Stage,
        limit: int,
        content_types: frozenset[str] | None = None,
    ) -> Self:
        lowercase_headers = {name.lower(): value for name, value in headers.items()}
        return cls(
            method=method,
            url=url,
            stage=stage,
            limit=limit,
            accept=lowercase_headers.get("accept", ""),
            client=lowercase_headers.get(_VERSION_HEADER, ""),
            content_types=content_types,
            secrets=extract_secrets(headers),
        )


class RequestInterceptor(Protocol):
    """Forwards, records or replays requests for documents and packages."""

    @property
    def replays(self) -> bool:
        """Whether all responses come from a recording."""

    async def get_document(self, request: DocumentRequest, send: Callable[[], Awaitable[HttpDocument]]) -> HttpDocument:
        """Return the response, calling `send` unless replaying. Raises SourceError."""

    async def get_package(
        self, url: str, stage: Stage, fetch: Callable[[], Awaitable[InspectedPackage]]
    ) -> InspectedPackage:
        """Return the inspected package, calling `fetch` unless replaying. Raises SourceError."""

    def register_secret(self, secret: str) -> None:
        """Register a credential that must not appear in a recording."""


class PassThrough:
    """Forwards every request without recording it."""

    replays: Final = False

    async def get_document(self, request: DocumentRequest, send: Callable[[], Awaitable[HttpDocument]]) -> HttpDocument:  # noqa: ARG002
        return await send()

    async def get_package(
        self,
        url: str,  # noqa: ARG002
        stage: Stage,  # noqa: ARG002
        fetch: Callable[[], Awaitable[InspectedPackage]],
    ) -> InspectedPackage:
        return await fetch()

    def register_secret(self, secret: str) -> None:
        """Do nothing, because there is no recording."""


LIVE: Final[RequestInterceptor] = PassThrough()
