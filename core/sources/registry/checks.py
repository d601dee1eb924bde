"""Predict whether Terraform or OpenTofu would reject a registry package.

The checks run in the same order as in `init` and stop at the first failure: the metadata, the `packages` object
(OpenTofu only), the SHA256SUMS entry, the archive's checksum, the signature, and finally parsing all of SHA256SUMS,
which can crash.
"""

from __future__ import annotations

from collections.abc import Iterator

from lockwarden.core.sources.protocols.registry_documents import PackageClaim
from lockwarden.core.sources.registry.package_response import PlatformAnswer
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums import BadLine
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import ZH, Hash
from lockwarden.core.values.signing_keys import ConclusionKind


def client_refusal(answer: PlatformAnswer, listed: SignedSums, settings: ClientSettings, *, zh: Hash, size: int) -> str:
    """Return why `init` would reject this package, or an empty string.

    This does not check the archive's content or compare it with the lock file.
    """
    return next(_refusals(answer, listed, settings, zh, size), "")


def answer_refusal(answer: PlatformAnswer, settings: ClientSettings) -> str:
    """Return why `init` would stop before downloading the package, or an empty string."""
    return next(_of_answer(answer, settings), "")


def _refusals(
    answer: PlatformAnswer, listed: SignedSums, settings: ClientSettings, zh: Hash, size: int
) -> Iterator[str]:
    yield from _of_answer(answer, settings)
    if settings.client is Client.OPENTOFU:
        yield from _of_packages(answer, size)
    yield from _of_line(answer, listed)
    if zh.value != answer.digest:
        yield f"checksum mismatch: the archive has SHA-256 {zh.value}, expected {answer.digest}"
    if listed.conclusion.kind is ConclusionKind.REFUSED:
        yield f"it is not signed with a valid signing key: {listed.conclusion.reason}"
    if listed.sums.crash_line is not None:
        yield f"`init` crashes on the blank line {listed.sums.crash_line} of {listed.document.name}"


def _of_answer(answer: PlatformAnswer, settings: ClientSettings) -> Iterator[str]:
    metadata = answer.metadata
    if rejection := answer.protocol_refusal:
        yield rejection
    if answer.other_target:
        yield f"the registry returned a package for {answer.other_target} instead of {answer.platform}"
    if not answer.digest:
        yield f"the registry's response has an invalid SHA-256 digest “{metadata.shasum[:80]}”"
    if settings.client is Client.OPENTOFU and metadata.packages.flaw:
        yield f"the registry's response {metadata.packages.flaw}"


def _of_packages(answer: PlatformAnswer, size: int) -> Iterator[str]:
    packages = answer.metadata.packages
    if not packages.claims:
        return
    claim = packages.claim(answer.platform)
    if claim is None:
        yield f"the registry's `packages` object has no entry for {answer.platform}"
    else:
        yield from _of_claim(claim, answer.metadata.shasum, size)


def _of_claim(claim: PackageClaim, shasum: str, size: int) -> Iterator[str]:
    if claim.size <= 0:
        yield f"the registry's `packages` object has an invalid package size {claim.size}"
    elif claim.size != size:
        yield (f"size mismatch: the registry's `packages` object lists {claim.size} bytes, but the package has {size}")
    values = [hash_.value for hash_ in claim.hashes if hash_.scheme == ZH]
    for value in values:
        if value != shasum:
            yield f"the registry's `packages` object lists zh:{value}, but its `shasum` is {shasum}"
    if not values:
        yield f"the registry's `packages` object has no zh hash for {claim.platform}"


def _of_line(answer: PlatformAnswer, listed: SignedSums) -> Iterator[str]:
    name = answer.metadata.filename
    line = listed.sums.client_finds(name)
    if line is None:
        yield f"{listed.document.name} has no hash for “{name}”"
    elif isinstance(line, BadLine):
        yield f"{listed.document.name} has no valid hash for “{name}”: line {line.number} {line.reason}"
    elif line.hash.value != answer.digest:
        yield (
            f"checksum mismatch for “{name}”: {listed.document.name} line {line.number} lists "
            f"{line.hash.value}, but the registry reports {answer.digest}"
        )
