"""Fetch manifests by tag or digest, and verify their digest, size and media type."""

from typing import Final

from msgspec import Struct

from lockwarden.core.sources.http.documents import HttpDocument, parse_media_type
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.documents import Descriptor
from lockwarden.core.sources.oci.media_types import ACCEPTED
from lockwarden.core.sources.oci.registry import OciClient, make_status_error
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.oci_references import Digest
from lockwarden.core.values.urls.parsing import redact_url

MAX_MANIFEST_SIZE: Final = 5 * 1024 * 1024 - 1
"""OpenTofu reports a 4 MiB limit, but rounds down to whole MiB and so accepts anything below 5 MiB."""
_MAX_HEADER_LENGTH: Final = 200
_DIGEST_HEADER: Final = "docker-content-digest"
_HEAD_UNSUPPORTED_STATUSES: Final = frozenset({400, 405, 501})


class ResolvedTag(Struct, frozen=True, kw_only=True):
    """The manifest that a tag pointed to when it was resolved."""

    media_type: str
    digest: Digest
    size: int
    content: Manifest | None = None
    """The manifest, if it had to be downloaded to determine the digest."""
    client_refusal: str = ""
    """Why OpenTofu, which relies on a HEAD request, could not resolve the tag."""

    @property
    def descriptor(self) -> Descriptor:
        return Descriptor(media_type=self.media_type, digest=str(self.digest), size=self.size)


class Manifest(Struct, frozen=True, kw_only=True):
    """A manifest whose body matches `digest`."""

    url: str
    """Redacted."""
    media_type: str
    digest: Digest
    body: bytes


class ManifestClient:
    """Fetches manifests from one repository."""

    def __init__(self, registries: OciClient, access: RepositoryAuth) -> None:
        self._registries = registries
        self._access = access

    async def resolve(self, tag: str, *, stage: Stage = Stage.INDEX) -> ResolvedTag:
        """Resolve a tag. Tags are mutable, so the result may become stale immediately.

        Raises NotThereError if the tag does not exist, and NoAnswerError or BadAnswerError if the request fails.
        """
        document = await self._request(tag, ACCEPTED, method="HEAD", stage=stage)
        if document.status == 404:
            raise NotThereError(f"{self._access.repository} has no tag {tag}", stage=stage)
        if document.status in _HEAD_UNSUPPORTED_STATUSES:
            return await self._resolve_with_get(
                tag, f"the registry returned {document.status} for a HEAD request", stage
            )
        if document.status != 200:
            raise make_status_error(document, self._access, stage=stage)
        digest = document.headers.get(_DIGEST_HEADER, "")
        length = document.headers.get("content-length", "")
        if not digest:
            return await self._resolve_with_get(
                tag, "the registry's response has no Docker-Content-Digest header", stage
            )
        if not document.media_type:
            return await self._resolve_with_get(tag, "the registry's response has no Content-Type header", stage)
        if not (length.isascii() and length.isdigit() and len(length) < 19):
            return await self._resolve_with_get(tag, "the registry's response has no Content-Length header", stage)
        return ResolvedTag(media_type=document.media_type, digest=self._parse_digest(digest, stage), size=int(length))

    async def _resolve_with_get(self, tag: str, reason: str, stage: Stage) -> ResolvedTag:
        """Resolve a tag by downloading its manifest, for registries with incomplete HEAD support."""
        document = await self._request(tag, ACCEPTED, stage=stage)
        if document.status == 404:
            raise NotThereError(f"{self._access.repository} has no tag {tag}", stage=stage)
        if document.status != 200:
            raise make_status_error(document, self._access, stage=stage)
        digest = Digest.of(document.body)
        header_digest = document.headers.get(_DIGEST_HEADER, "")
        if header_digest:
            digest = self._parse_digest(header_digest, stage)
            self._check_digest(document, digest, stage)
        manifest = Manifest(
            url=redact_url(document.url), media_type=document.media_type, digest=digest, body=document.body
        )
        return ResolvedTag(
            media_type=document.media_type,
            digest=digest,
            size=len(document.body),
            content=manifest,
            client_refusal=f"OpenTofu cannot resolve tag {tag}: {reason}",
        )

    async def get(self, descriptor: Descriptor, *, stage: Stage) -> Manifest:
        """Fetch the manifest for a descriptor.

        Raises BadAnswerError if it is missing, too large or does not match the descriptor, and NoAnswerError if the
        request fails.
        """
        digest = self._parse_digest(descriptor.digest, stage)
        if descriptor.size > MAX_MANIFEST_SIZE:
            raise BadAnswerError(
                f"manifest {digest} in {self._access.repository} is {descriptor.size} bytes, which exceeds "
                "OpenTofu's size limit of 4 MiB",
                stage=stage,
                code=ProblemCode.TOO_LARGE,
                hint="ask the publisher to push the artifact with a smaller manifest. A few kilobytes is normal",
            )
        document = await self._request(str(digest), descriptor.media_type or ACCEPTED, stage=stage)
        if document.status != 200:
            raise make_status_error(document, self._access, stage=stage)
        self._check_type(document, descriptor, stage)
        self._check_size(document, descriptor, stage)
        self._check_digest(document, digest, stage)
        return Manifest(url=redact_url(document.url), media_type=document.media_type, digest=digest, body=document.body)

    async def get_by_tag(self, tag: str, *, accept: str, limit: int, stage: Stage) -> Manifest | None:
        """Fetch a tag's manifest without verifying a digest, or return None if the tag does not exist.

        Raises BadAnswerError or NoAnswerError if the request fails.
        """
        url = f"{self._access.base}{self._access.repository.path}/manifests/{tag}"
        document = await self._registries.request(
            self._access, url, stage=stage, limit=limit, headers={"Accept": accept}
        )
        if document.status == 404:
            return None
        if document.status != 200:
            raise make_status_error(document, self._access, stage=stage)
        return Manifest(
            url=redact_url(document.url),
            media_type=document.media_type,
            digest=Digest.of(document.body),
            body=document.body,
        )

    async def _request(self, reference: str, accept: str, *, stage: Stage, method: str = "GET") -> HttpDocument:
        url = f"{self._access.base}{self._access.repository.path}/manifests/{reference}"
        return await self._registries.request(
            self._access, url, stage=stage, limit=MAX_MANIFEST_SIZE, method=method, headers={"Accept": accept}
        )

    def _parse_digest(self, text: str, stage: Stage) -> Digest:
        try:
            return Digest.parse(text)
        except ValueError as error:
            raise BadAnswerError(
                f"{self._access.repository} lists a manifest with an invalid or unsupported digest: {error}",
                stage=stage,
                code=ProblemCode.DIGEST_UNSUPPORTED,
            ) from error

    def _check_type(self, document: HttpDocument, descriptor: Descriptor, stage: Stage) -> None:
        if document.media_type == parse_media_type(descriptor.media_type):
            return
        raise BadAnswerError(
            f"{redact_url(document.url)} returned media type “{document.content_type[:_MAX_HEADER_LENGTH]}”, "
            f"expected “{descriptor.media_type[:_MAX_HEADER_LENGTH]}”",
            stage=stage,
            code=ProblemCode.CONTENT_TYPE,
            hint="check whether the registry or a caching proxy converts OCI manifests to another format",
        )

    def _check_size(self, document: HttpDocument, descriptor: Descriptor, stage: Stage) -> None:
        if len(document.body) == descriptor.size:
            return
        raise BadAnswerError(
            f"size mismatch for manifest {descriptor.digest} in {self._access.repository}: expected "
            f"{descriptor.size} bytes, received {len(document.body)}",
            stage=stage,
            code=ProblemCode.WRONG_SIZE,
            hint="check whether a proxy modifies responses, or contact the registry's administrator",
        )

    def _check_digest(self, document: HttpDocument, digest: Digest, stage: Stage) -> None:
        if Digest.of(document.body, digest.algorithm) != digest:
            raise self._make_mismatch_error(f"the downloaded manifest content does not match digest {digest}", stage)
        header_digest = document.headers.get(_DIGEST_HEADER, "")
        if header_digest and header_digest != str(digest):
            raise self._make_mismatch_error(
                f"digest mismatch: requested manifest {digest}, but the registry reported "
                f"{header_digest[:_MAX_HEADER_LENGTH]}",
                stage,
            )

    def _make_mismatch_error(self, detail: str, stage: Stage) -> SourceError:
        return BadAnswerError(
            f"{self._access.repository}: {detail}",
            stage=stage,
            code=ProblemCode.DIGEST_MISMATCH,
            hint="do not use this registry until its administrator has explained the mismatch",
        )
