"""The responses that the audits of one command have received. Nothing here is written to disk.

An audit finds a response only by making the same request with the same credentials. It therefore sees no source that
its own rules do not name.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Hashable
from http import HTTPStatus
from typing import TYPE_CHECKING, Final, NamedTuple, cast

if TYPE_CHECKING:
    from lockwarden.core.sources.cache.package_metadata import InspectedPackage
    from lockwarden.core.sources.http.documents import HttpDocument

MAX_DOCUMENT_BYTES: Final = 64 * 1024 * 1024
"""The limit for all documents together. A later document is requested again, so that memory stays bounded."""
_ANSWERS: Final = frozenset({HTTPStatus.OK, HTTPStatus.NO_CONTENT, HTTPStatus.NOT_FOUND})


class SharedDocument(NamedTuple):
    document: HttpDocument
    token_recipients: frozenset[str]
    """The report names the hosts that have received a token, whichever audit sent it."""


class SharedResponses:
    def __init__(self) -> None:
        self._documents: dict[Hashable, SharedDocument] = {}
        self._document_bytes = 0
        self._packages: dict[Hashable, InspectedPackage] = {}
        self._stores: dict[type, object] = {}

    def find_document(self, request: Hashable) -> SharedDocument | None:
        return self._documents.get(request)

    def add_document(self, request: Hashable, shared: SharedDocument, *, has_credentials: bool) -> None:
        """Keep the document, unless it reports a failure that a later audit should retry."""
        document = shared.document
        # An OCI registry answers an anonymous request with the name of its token server.
        is_challenge = document.status == HTTPStatus.UNAUTHORIZED and "www-authenticate" in document.headers
        is_answer = document.status in _ANSWERS or (is_challenge and not has_credentials)
        if is_answer and self._document_bytes + len(document.body) <= MAX_DOCUMENT_BYTES:
            self._documents[request] = shared
            self._document_bytes += len(document.body)

    async def get_package(
        self, request: Hashable, fetch: Callable[[], Awaitable[InspectedPackage]]
    ) -> InspectedPackage:
        """Return the hashes of an earlier download, or call `fetch`."""
        if request in self._packages:
            return self._packages[request]
        package = await fetch()
        # A truncated response or a virus scanner's waiting page may not occur again.
        if package.facts is not None:
            self._packages[request] = package
        return package

    def get_store[Store](self, kind: type[Store]) -> Store:
        """Return the command's only instance of a class that holds other responses, such as Git's."""
        if kind not in self._stores:
            self._stores[kind] = kind()
        return cast("Store", self._stores[kind])
