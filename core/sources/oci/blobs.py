"""Download OCI blobs: packages and layers into the store, and configs into memory.

A registry may redirect a blob request to any host. Credentials are not forwarded.
"""

from collections.abc import Callable
from typing import Final

from msgspec import Struct

from lockwarden.core.sources.cache.local_packages import StoredPackage
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.downloads import download
from lockwarden.core.sources.http.package_streams import PackageStream
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.documents import Descriptor
from lockwarden.core.sources.oci.error_responses import describe_status
from lockwarden.core.sources.oci.registry import OciClient, make_status_error
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.oci_references import Digest
from lockwarden.core.values.urls.parsing import redact_url

MAX_CONFIG_SIZE: Final = 4 * 1024 * 1024


class Blob(Struct, frozen=True, kw_only=True):
    """An inspected blob. The caller must compare its hash with the requested digest."""

    location: str
    """The blob's redacted URL."""
    stored: InspectedPackage


class StoredBlob(Blob, frozen=True, kw_only=True):
    """A blob that was downloaded into the package store."""

    stored: StoredPackage


class _ChallengedError(NoAnswerError):
    """A blob request returned 401."""

    def __init__(self, stream: PackageStream, stage: Stage) -> None:
        super().__init__(f"{stream.url} returned 401", stage=stage, code=ProblemCode.CHALLENGED)
        self.challenge = stream.headers.get("www-authenticate", "")
        self.own = not stream.redirects
        self.url = stream.url


class BlobClient:
    """Fetches blobs from one repository."""

    def __init__(self, registries: OciClient, access: RepositoryAuth, store: PackageStore) -> None:
        self._registries = registries
        self._access = access
        self._store = store.scope_to_source(f"OCI repository {access.repository}")

    async def fetch(self, descriptor: Descriptor, *, on_bytes: Callable[[int], None] = lambda _: None) -> StoredBlob:
        """Download a blob, passing the running byte count to `on_bytes`.

        Raises NoAnswerError if the download fails, and BadAnswerError if the size is wrong or too large. A digest
        mismatch is not an error here, but such a blob is not cached.
        """
        digest = self._parse_digest(descriptor, Stage.PACKAGE)
        authorization = self._access.get_header()
        try:
            stored = await self._download(digest, authorization, descriptor.size, on_bytes)
        except _ChallengedError as error:
            if not self._access.is_registry_url(error.url):
                raise self._make_redirected_auth_error(error) from error
            new_authorization = await self._access.authenticate(error.challenge, authorization, stage=Stage.PACKAGE)
            if new_authorization == authorization:
                raise self._access.make_access_error(401, error.message, stage=Stage.PACKAGE) from error
            stored = await self._retry_download(digest, new_authorization, descriptor.size, on_bytes)
        return StoredBlob(location=redact_url(self._build_url(digest)), stored=stored)

    async def find_cached(self, descriptor: Descriptor) -> Blob | None:
        """Look up a blob in the cache. Raises BadAnswerError for an unsupported digest.

        OpenTofu verifies the descriptor's digest, so it installs these bytes or nothing. A hit does not prove that the
        registry still serves them.
        """
        digest = self._parse_digest(descriptor, Stage.PACKAGE)
        cached = None if digest.zh is None else await self._store.find(digest.zh)
        if cached is None or cached.size != descriptor.size:
            return None
        return Blob(location=redact_url(self._build_url(digest)), stored=cached)

    async def inspect(self, descriptor: Descriptor, *, on_bytes: Callable[[int], None] = lambda _: None) -> Blob:
        """Return the cached result or download the blob. Raises like `find_cached` and `fetch`."""
        url = self._build_url(self._parse_digest(descriptor, Stage.PACKAGE))

        async def fetch() -> InspectedPackage:
            blob = await self.find_cached(descriptor) or await self.fetch(descriptor, on_bytes=on_bytes)
            return blob.stored

        details = descriptor.size, self._access.get_header()
        return Blob(location=redact_url(url), stored=await self._registries.http.get_package(url, details, fetch))

    async def _retry_download(
        self, digest: Digest, authorization: str, size: int, on_bytes: Callable[[int], None]
    ) -> StoredPackage:
        try:
            return await self._download(digest, authorization, size, on_bytes)
        except _ChallengedError as error:
            if not self._access.is_registry_url(error.url):
                raise self._make_redirected_auth_error(error) from error
            raise self._access.make_access_error(401, error.message, stage=Stage.PACKAGE) from error

    async def _download(
        self, digest: Digest, authorization: str, size: int, on_bytes: Callable[[int], None]
    ) -> StoredPackage:
        url = self._build_url(digest)
        return await download(
            self._registries.http,
            url,
            self._store,
            on_bytes=on_bytes,
            declared_size=size,
            headers={"Authorization": authorization} if authorization else {},
            plain_secrets=self._access.is_plain_http,
            make_error=self._make_status_error,
            promised=lambda zh: digest.zh in {None, zh},
        )

    def _make_status_error(self, stream: PackageStream, stage: Stage) -> SourceError:
        if stream.status == 401:
            return _ChallengedError(stream, stage)
        detail = describe_status(stream.url, stream.status, stream.server_message)
        if stream.status == 403 and self._access.is_registry_url(stream.url):
            return self._access.make_access_error(403, detail, stage=stage)
        if stream.status in {404, 410}:
            return BadAnswerError(
                f"a file (blob) of this artifact is missing from {self._access.repository}: {detail}",
                stage=stage,
                code=ProblemCode.HTTP_STATUS,
                hint="ask the registry's administrator to push the artifact again",
            )
        return NoAnswerError(
            detail,
            stage=stage,
            code=ProblemCode.HTTP_STATUS,
            hint="try again later, or contact the registry's administrator",
        )

    def _make_redirected_auth_error(self, error: _ChallengedError) -> SourceError:
        return NoAnswerError(
            f"{self._access.repository.domain} redirected the download to another host, and registry credentials "
            f"are not forwarded: {error.message}",
            stage=Stage.PACKAGE,
            code=ProblemCode.HTTP_STATUS,
            hint="ask the registry's administrator to redirect only to URLs that need no credentials, such as "
            "pre-signed URLs",
        ).with_response(status=error.status)

    async def read_small(
        self, descriptor: Descriptor, *, stage: Stage = Stage.METADATA, limit: int = MAX_CONFIG_SIZE
    ) -> bytes:
        """Read a small blob into memory and verify its digest and size.

        Raises BadAnswerError on a mismatch or if it is too large, and NoAnswerError if the request fails.
        """
        digest = self._parse_digest(descriptor, stage)
        if descriptor.size > limit:
            raise BadAnswerError(
                f"an image config in {self._access.repository} is too large to download ({descriptor.size} "
                f"bytes, limit {limit})",
                stage=stage,
                code=ProblemCode.TOO_LARGE,
            )
        document = await self._registries.request(self._access, self._build_url(digest), stage=stage, limit=limit)
        if document.status != 200:
            raise make_status_error(document, self._access, stage=stage)
        if len(document.body) != descriptor.size or Digest.of(document.body, digest.algorithm) != digest:
            raise BadAnswerError(
                f"a file downloaded from {self._access.repository} does not match the digest or size in its "
                f"manifest (blob {digest})",
                stage=stage,
                code=ProblemCode.DIGEST_MISMATCH,
                hint="do not use this registry until its administrator has explained why the file differs from "
                "its manifest",
            )
        return document.body

    def _build_url(self, digest: Digest) -> str:
        return f"{self._access.base}{self._access.repository.path}/blobs/{digest}"

    def _parse_digest(self, descriptor: Descriptor, stage: Stage) -> Digest:
        try:
            return Digest.parse(descriptor.digest)
        except ValueError as error:
            raise BadAnswerError(
                f"a manifest in {self._access.repository} lists a file with an invalid or unsupported digest: {error}",
                stage=stage,
                code=ProblemCode.DIGEST_UNSUPPORTED,
            ) from error
