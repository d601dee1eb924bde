"""Find the artifacts, such as signatures, that are attached to a manifest.

This queries the referrers API and the referrers tag (OCI Distribution Specification 1.1), and cosign's legacy `.sig`
tag, because each may be incomplete. An empty result proves nothing: a registry can hide referrers.
"""

import asyncio
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.blobs import BlobClient
from lockwarden.core.sources.oci.documents import Descriptor, ImageDocument, read_image, read_index
from lockwarden.core.sources.oci.manifests import Manifest, ManifestClient
from lockwarden.core.sources.oci.media_types import OCI_INDEX, OCI_MANIFEST
from lockwarden.core.sources.oci.pagination import fetch_pages
from lockwarden.core.sources.oci.registry import OciClient, make_status_error
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import SourceError, Stage
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.oci_references import Digest

MAX_LIST_SIZE: Final = 1024 * 1024
"""Applies to the list and to each manifest in it."""
MAX_PAGES: Final = 16
MAX_REFERRERS: Final = 64
"""Maximum referrers inspected per index."""
MAX_LAYERS: Final = 64
_MAX_ALGORITHM_LENGTH: Final = 32
_MAX_DIGEST_LENGTH: Final = 64
"""The referrers tag schema truncates the algorithm and the digest to these lengths."""
_NO_SUCH_API: Final = frozenset({404, 405, 406, 501})
_REDIRECT_ERRORS: Final = frozenset(
    {ProblemCode.REDIRECT_REFUSED, ProblemCode.REDIRECT_BROKEN, ProblemCode.TOO_MANY_REDIRECTS, ProblemCode.URL_REFUSED}
)
_API: Final = "the registry's list of referrers"

LayerSizeLimit = Callable[[Descriptor], int]
"""Returns the maximum size to fetch for a layer, or 0 to skip it."""


class AttachedLayer(Struct, frozen=True, kw_only=True):
    """A referrer's layer, verified against the digest in its manifest."""

    media_type: str
    annotations: tuple[tuple[str, str], ...]
    body: bytes
    found_at: str


class Attachments(Struct, frozen=True, kw_only=True):
    """The result of a referrer search."""

    layers: tuple[AttachedLayer, ...]
    gaps: tuple[str, ...]
    """Messages about failed lookups and invalid entries. If there are any, `layers` may be incomplete."""
    errors: tuple[SourceError, ...]
    """The failed requests among the gaps."""


class _Gaps(Struct):
    messages: list[str] = []
    errors: list[SourceError] = []

    def append(self, message: str) -> None:
        self.messages.append(message)

    def append_error(self, summary: str, error: SourceError) -> None:
        self.messages.append(f"{summary}: {error.message}")
        self.errors.append(error)


class _Referrer(Struct, frozen=True, kw_only=True):
    descriptor: Descriptor
    found_at: str


class ReferrerClient:
    """Finds referrers in one repository."""

    def __init__(
        self, registries: OciClient, access: RepositoryAuth, manifests: ManifestClient, blobs: BlobClient
    ) -> None:
        self._registries = registries
        self._access = access
        self._manifests = manifests
        self._blobs = blobs

    async def fetch_attachments(self, digest: Digest, get_size_limit: LayerSizeLimit) -> Attachments:
        """Fetch the selected layers of all referrers of `digest`. Registry errors are returned as gaps."""
        gaps = _Gaps()
        listed = [*await self._list_by_api(digest, gaps), *await self._list_by_tag(digest, gaps)]
        referrers: dict[str, _Referrer] = {}
        for referrer in listed:
            referrers.setdefault(referrer.descriptor.digest, referrer)
        if len(referrers) > MAX_REFERRERS:
            gaps.append(
                f"only the first {MAX_REFERRERS} of the {len(referrers)} artifacts attached to {digest} were "
                "searched for signatures"
            )
        selected = list(referrers.values())[:MAX_REFERRERS]
        images = [await self._fetch_legacy_signature(digest, gaps)]
        images += await asyncio.gather(*(self._fetch_referrer(referrer, digest, gaps) for referrer in selected))
        layers = await self._fetch_layers(images, get_size_limit, gaps)
        return Attachments(layers=tuple(layers), gaps=tuple(dict.fromkeys(gaps.messages)), errors=tuple(gaps.errors))

    async def _list_by_api(self, digest: Digest, gaps: _Gaps) -> list[_Referrer]:
        referrers: list[_Referrer] = []

        def add_page(page: HttpDocument) -> None:
            if page.status != 200:
                if page.status not in _NO_SUCH_API and self._access.is_registry_url(page.url):
                    raise make_status_error(page, self._access, stage=Stage.METADATA)
                return
            try:
                entries = read_index(page.body).manifests
            except BodyError:
                return  # a server without this API may return a web page
            referrers.extend(_Referrer(descriptor=entry, found_at=_API) for entry in entries)

        url = f"{self._access.base}{self._access.repository.path}/referrers/{digest}"
        try:
            await fetch_pages(
                self._registries,
                self._access,
                url,
                add_page,
                stage=Stage.METADATA,
                max_pages=MAX_PAGES,
                limit=MAX_LIST_SIZE,
                headers={"Accept": OCI_INDEX},
            )
        except SourceError as error:
            if error.code not in _REDIRECT_ERRORS:
                gaps.append_error(f"cannot list the signatures and other artifacts attached to {digest}", error)
        return referrers

    async def _list_by_tag(self, digest: Digest, gaps: _Gaps) -> list[_Referrer]:
        """Read the fallback tag that publishers maintain on registries without the referrers API."""
        tag = f"{digest.algorithm[:_MAX_ALGORITHM_LENGTH]}-{digest.value[:_MAX_DIGEST_LENGTH]}"
        manifest = await self._fetch_tag(tag, OCI_INDEX, gaps)
        if manifest is None:
            return []
        try:
            entries = read_index(manifest.body).manifests
        except BodyError as error:
            gaps.append(f"cannot read signatures from tag {tag}: the manifest {error}")
            return []
        return [_Referrer(descriptor=entry, found_at=f"the tag {tag}") for entry in entries]

    async def _fetch_legacy_signature(self, digest: Digest, gaps: _Gaps) -> tuple[ImageDocument, str] | None:
        tag = f"{digest.algorithm}-{digest.value}.sig"
        manifest = await self._fetch_tag(tag, OCI_MANIFEST, gaps)
        return None if manifest is None else _parse_image(manifest, f"the tag {tag}", gaps)

    async def _fetch_tag(self, tag: str, accept: str, gaps: _Gaps) -> Manifest | None:
        try:
            return await self._manifests.get_by_tag(tag, accept=accept, limit=MAX_LIST_SIZE, stage=Stage.METADATA)
        except SourceError as error:
            gaps.append_error(f"cannot fetch tag {tag} to look for signatures", error)
            return None

    async def _fetch_referrer(
        self, referrer: _Referrer, digest: Digest, gaps: _Gaps
    ) -> tuple[ImageDocument, str] | None:
        descriptor = referrer.descriptor
        if descriptor.media_type != OCI_MANIFEST:
            return None
        short_digest = descriptor.digest[:_MAX_DIGEST_LENGTH]
        if descriptor.size > MAX_LIST_SIZE:
            gaps.append(
                f"the attached artifact {short_digest} is too large to search for signatures ({descriptor.size} "
                f"bytes, limit {MAX_LIST_SIZE})"
            )
            return None
        try:
            manifest = await self._manifests.get(descriptor, stage=Stage.METADATA)
        except SourceError as error:
            gaps.append_error(
                f"cannot fetch the attached artifact {short_digest}, which may contain a signature", error
            )
            return None
        image = _parse_image(manifest, f"{referrer.found_at}, manifest {manifest.digest}", gaps)
        subject = None if image is None or image[0].subject is None else image[0].subject.digest
        if image is not None and subject != str(digest):
            gaps.append(
                f"artifact {short_digest} may belong to another package: the registry lists it as attached "
                f"to {digest}, but the `subject` in its manifest is "
                f"{(subject or 'missing')[: _MAX_DIGEST_LENGTH * 2]}"
            )
        return image

    async def _fetch_layers(
        self, images: Iterable[tuple[ImageDocument, str] | None], get_size_limit: LayerSizeLimit, gaps: _Gaps
    ) -> list[AttachedLayer]:
        candidates = list(_select_layers(images, get_size_limit))
        if len(candidates) > MAX_LAYERS:
            gaps.append(f"skipped all but the first {MAX_LAYERS} of {len(candidates)} attached signatures")
        selected = candidates[:MAX_LAYERS]
        bodies: dict[str, bytes | None] = {}
        for layer, _, limit in selected:
            if layer.digest not in bodies:
                bodies[layer.digest] = await self._fetch_body(layer, limit, gaps)
        return [
            AttachedLayer(media_type=layer.media_type, annotations=layer.annotations, body=body, found_at=found_at)
            for layer, found_at, _ in selected
            if (body := bodies[layer.digest]) is not None
        ]

    async def _fetch_body(self, layer: Descriptor, limit: int, gaps: _Gaps) -> bytes | None:
        short_digest = layer.digest[:_MAX_DIGEST_LENGTH]
        if layer.size > limit:
            gaps.append(f"the signature {short_digest} is too large to download ({layer.size} bytes, limit {limit})")
            return None
        try:
            return await self._blobs.read_small(layer, limit=limit)
        except SourceError as error:
            gaps.append_error(f"cannot fetch the signature {short_digest}", error)
            return None


def _parse_image(manifest: Manifest, found_at: str, gaps: _Gaps) -> tuple[ImageDocument, str] | None:
    try:
        return read_image(manifest.body), found_at
    except BodyError as error:
        gaps.append(f"cannot read signatures from {found_at}: the manifest {error}")
        return None


def _select_layers(
    images: Iterable[tuple[ImageDocument, str] | None], get_size_limit: LayerSizeLimit
) -> Iterator[tuple[Descriptor, str, int]]:
    for image in images:
        if image is not None:
            for layer in image[0].layers:
                if limit := get_size_limit(layer):
                    yield layer, image[1], limit
