"""Predict whether Terraform or OpenTofu would reject a registry package.

The checks run in the same order as in `init` and stop at the first failure: the metadata, the `packages` object
(OpenTofu only), the SHA256SUMS entry, the archive's checksum, the signature, and finally parsing all of SHA256SUMS,
which can crash.
"""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.authentication.keys.signing_keys import ConclusionKind
from lockwarden.core.sources.protocols.registry_documents import PackageClaim
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums import BadLine
from lockwarden.core.values import Client, ClientSettings, Hash
from lockwarden.core.values.hashes import ZH

PACKAGES_READERS: Final = "OpenTofu 1.12 and later"


def find_client_rejection(
    response: PackageResponse, checksums: SignedSums, settings: ClientSettings, *, zh: Hash, size: int
) -> str:
    """Return why `init` would reject this package, or an empty string.

    This does not check the archive's content or compare it with the lock file.
    """
    return next(_iter_rejections(response, checksums, settings, zh, size), "")


def find_metadata_rejection(response: PackageResponse, settings: ClientSettings) -> str:
    """Return why `init` would stop before downloading the package, or an empty string."""
    return next(_check_metadata(response, settings), "")


def has_rejected_claim(response: PackageResponse, settings: ClientSettings) -> bool:
    """Return whether OpenTofu would reject the `packages` object, even for a package of the reported size."""
    if settings.client is not Client.OPENTOFU:
        return False
    size = 0
    if claim := response.metadata.packages.get_claim(response.platform):
        size = claim.size
    return any(_check_packages_object(response, size))


def _iter_rejections(
    response: PackageResponse, checksums: SignedSums, settings: ClientSettings, zh: Hash, size: int
) -> Iterator[str]:
    yield from _check_metadata(response, settings)
    if settings.client is Client.OPENTOFU:
        yield from map(_name_versions, _check_packages_object(response, size))
    yield from _check_sums_entry(response, checksums)
    if zh.value != response.digest:
        yield f"checksum mismatch: the archive has SHA-256 {zh.value}, expected {response.digest}"
    if checksums.conclusion.kind is ConclusionKind.REFUSED:
        yield f"the release is not signed with a valid signing key: {checksums.conclusion.reason}"
    if checksums.sums.crash_line is not None:
        yield f"`init` crashes because line {checksums.sums.crash_line} of {checksums.document.name} is blank"


def _check_metadata(response: PackageResponse, settings: ClientSettings) -> Iterator[str]:
    metadata = response.metadata
    if rejection := response.protocol_rejection:
        yield rejection
    if response.other_target:
        yield f"the registry returned a package for {response.other_target} instead of {response.platform}"
    if not response.digest:
        yield f"the registry's response has an invalid SHA-256 digest “{metadata.shasum[:80]}”"
    if settings.client is Client.OPENTOFU and metadata.packages.parse_error:
        yield _name_versions(f"the registry's response {metadata.packages.parse_error}")


def _name_versions(rejection: str) -> str:
    """Earlier versions do not read the `packages` field, so they install the package."""
    return f"{rejection} (only {PACKAGES_READERS} check this)"


def _check_packages_object(response: PackageResponse, size: int) -> Iterator[str]:
    packages = response.metadata.packages
    if not packages.claims:
        return
    claim = packages.get_claim(response.platform)
    if claim is None:
        yield f"the registry's response has no entry for {response.platform} in its `packages` field"
    else:
        yield from _check_claim(claim, response.metadata.shasum, size)


def _check_claim(claim: PackageClaim, shasum: str, size: int) -> Iterator[str]:
    if claim.size <= 0:
        yield f"the registry's response has an invalid package size ({claim.size}) in its `packages` field"
    elif claim.size != size:
        yield f"size mismatch: the registry reports {claim.size} bytes, but the package has {size} bytes"
    values = [hash_.value for hash_ in claim.hashes if hash_.scheme == ZH]
    for value in values:
        if value != shasum:
            yield (
                f"the registry's response has conflicting checksums for the package: zh:{value} in `packages`, "
                f"but {shasum} in `shasum`"
            )
    if not values:
        yield f"the registry's response has no zh hash for {claim.platform} in its `packages` field"


def _check_sums_entry(response: PackageResponse, checksums: SignedSums) -> Iterator[str]:
    name = response.metadata.filename
    line = checksums.sums.find_client_line(name)
    if line is None:
        yield f"{checksums.document.name} has no hash for “{name}”"
    elif isinstance(line, BadLine):
        yield f"{checksums.document.name} has no valid hash for “{name}”: line {line.number} {line.reason}"
    elif line.hash.value != response.digest:
        yield (
            f"checksum mismatch for “{name}”: {checksums.document.name} line {line.number} lists "
            f"{line.hash.value}, but the registry reports {response.digest}"
        )
