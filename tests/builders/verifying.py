"""Verify signatures from synchronous tests."""

import asyncio
from collections.abc import Sequence

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import SignatureReport


def verify_now(
    verifier: SignatureVerifier, *, document: bytes, signature: bytes, offered: Sequence[str]
) -> SignatureReport:
    return asyncio.run(verifier.verify(document=document, signature=signature, offered=offered))
