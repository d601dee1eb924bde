"""Fetch a release's checksums files and verify their signatures.

Platforms usually share the same two files, so each URL is fetched once. Identical content is verified once even if the
URLs differ, as presigned URLs do.
"""

import asyncio
import hashlib
from functools import partial
from typing import Final
from urllib.parse import urlsplit

from lockwarden.core.authentication.evidence.observations import Document
from lockwarden.core.authentication.keys.signing_keys import SignatureReport
from lockwarden.core.sources.interface import SignatureVerifierPort
from lockwarden.core.sources.registry.client import RegistryClient
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums import MAX_BYTES, read_sums
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.system.budget import get_current_budget
from lockwarden.core.values import ClientSettings, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import NoAnswerError, SourceError, Stage, ToolError
from lockwarden.core.values.urls.parsing import redact_url

MAX_SIGNATURE_SIZE: Final = 64 * 1024
"""One signature takes a few hundred bytes."""


class ChecksumsReader:
    """Fetches and verifies the checksums files of one release."""

    def __init__(
        self,
        address: ProviderAddress,
        version: Version,
        *,
        settings: ClientSettings,
        client: RegistryClient,
        verifier: SignatureVerifierPort,
    ) -> None:
        self._address = address
        self._version = version
        self._settings = settings
        self._client = client
        self._verifier = verifier
        self._bodies: SingleFlight[str, bytes | SourceError] = SingleFlight()
        self._verifications: SingleFlight[tuple[bytes, bytes, tuple[str, ...]], SignatureReport] = SingleFlight()
        self._lists: SingleFlight[tuple[str, str, tuple[str, ...]], SignedSums | SourceError] = SingleFlight()

    async def read(self, response: PackageResponse) -> SignedSums | SourceError:
        """Fetch the response's checksums and verify them with its keys. Errors are returned, not raised."""
        try:
            sums = response.resolve_url(response.metadata.shasums_url, stage=Stage.SUMS)
            signature = response.resolve_url(response.metadata.shasums_signature_url, stage=Stage.SIGNATURE)
        except SourceError as error:
            return error
        key = (sums, signature, response.metadata.keys)
        return await self._lists.get(key, lambda: self._read(response, *key))

    async def _read(
        self, response: PackageResponse, sums_url: str, signature_url: str, keys: tuple[str, ...]
    ) -> SignedSums | SourceError:
        # Let gpg load the keys while the files download.
        sums, signature, _ = await asyncio.gather(
            self._fetch_body(response, sums_url, Stage.SUMS, MAX_BYTES),
            self._fetch_body(response, signature_url, Stage.SIGNATURE, MAX_SIGNATURE_SIZE),
            self._verifier.prepare(offered=keys),
        )
        if isinstance(sums, SourceError):
            return sums
        if isinstance(signature, SourceError):
            return signature
        try:
            lines = await asyncio.to_thread(read_sums, sums)
            get_current_budget().charge_hashes([line.hash for line in lines.lines], stage=Stage.SUMS)
            report = await self._verifications.get(
                (_compute_digest(sums), _compute_digest(signature), keys), lambda: self._verify(sums, signature, keys)
            )
        except SourceError as error:
            return error
        return SignedSums(
            address=self._address,
            version=self._version,
            document=Document(name="SHA256SUMS", url=redact_url(sums_url), sha256=hashlib.sha256(sums).hexdigest()),
            sums=lines,
            report=report,
            settings=self._settings,
            unverified_files=None if keys else (sums, signature),
        )

    async def _fetch_body(self, response: PackageResponse, url: str, stage: Stage, limit: int) -> bytes | SourceError:
        relist = partial(self._client.relist, self._address, response, stage)

        async def fetch() -> bytes | SourceError:
            try:
                return await self._client.fetch_document(url, stage=stage, limit=limit, relist=relist)
            except SourceError as error:
                if error.status is not None and (host := urlsplit(redact_url(url)).netloc) != error.host:
                    error.redirected_from = host
                return error

        return await self._bodies.get(url, fetch)

    async def _verify(self, document: bytes, signature: bytes, keys: tuple[str, ...]) -> SignatureReport:
        try:
            return await self._verifier.verify(document=document, signature=signature, offered=keys)
        except ToolError as error:
            raise NoAnswerError(
                f"the signature of SHA256SUMS could not be checked: {error.message}",
                stage=Stage.SIGNATURE,
                code=ProblemCode.SIGNATURE_NOT_CHECKED,
                hint=error.hint,
            ) from error


def _compute_digest(content: bytes) -> bytes:
    return hashlib.sha256(content).digest()
