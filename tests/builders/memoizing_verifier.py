"""Cache signature verification, since hundreds of recorded cases share a few documents."""

from collections.abc import Sequence

from lockwarden.core.authentication.keys.signing_keys import SignatureReport
from lockwarden.core.sources.interface import SignatureVerifierPort


class MemoizingVerifier:
    """Caches a verifier's reports, but not its exceptions. Results must not depend on the clock."""

    def __init__(self, verifier: SignatureVerifierPort) -> None:
        self._verifier = verifier
        self._cache: dict[tuple[bytes, bytes, tuple[str, ...]], SignatureReport] = {}

    async def prepare(self, *, offered: Sequence[str]) -> None:
        """Do nothing. Keys are loaded on demand."""

    async def verify(self, *, document: bytes, signature: bytes, offered: Sequence[str]) -> SignatureReport:
        key = (document, signature, tuple(offered))
        if (report := self._cache.get(key)) is None:
            report = await self._verifier.verify(document=document, signature=signature, offered=offered)
            self._cache[key] = report
        return report
