"""Predict the hashes that `providers lock` would add to a lock file.

OpenTofu (1.10 and later) records each installed package's `h1`, advertised hashes that it verified, and trusted hashes.
It trusts everything its default registry reports unless signatures are enforced, and only signed hashes from other
registries. Terraform records signed hashes, and only the `h1` from mirrors. Existing hashes are not considered here.

One extension follows from per-hash dispositions: for OpenTofu, the `zh` of an archive in a filesystem mirror is treated
as verified locally.
"""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.authentication.evidence.observations import (
    ListShape,
    ReportedByRegistry,
    ReportedByTrustedMirror,
    SignedBy,
)
from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    Outcome,
    PackageFacts,
    SourceKind,
    SourceResult,
)
from lockwarden.core.values import Client, ClientSettings, Hash, Platform

_READ_BY_CLIENTS: Final = frozenset({ListShape.SUMS, ListShape.PACKAGES})


def predict_recorded_hashes(
    audit: Audit, *, settings: ClientSettings, platforms: frozenset[Platform]
) -> dict[Hash, str]:
    """Map each hash that the client would record to the reason.

    Sources whose packages the client rejects contribute nothing. A recorded hash is not necessarily authentic.
    """
    reasons: dict[Hash, str] = {}
    for result in audit.source_answers:
        for hash_, reason in _select_from_source(result, audit.address.hostname.ascii, settings, platforms):
            if hash_.usable:
                reasons.setdefault(hash_, reason)
    return reasons


def _select_from_source(
    result: SourceResult, host: str, settings: ClientSettings, platforms: frozenset[Platform]
) -> Iterator[tuple[Hash, str]]:
    installed = [
        package
        for package in result.packages
        if package.outcome is Outcome.ANSWERED and not package.client_refusal and package.platform in platforms
    ]
    for package in installed:
        yield from _select_from_package(package, result.source.kind, settings)
    if installed:
        yield from _select_trusted(result, host, settings)


def _select_from_package(
    package: PackageFacts, kind: SourceKind, settings: ClientSettings
) -> Iterator[tuple[Hash, str]]:
    if package.h1_directory is not None:
        yield package.h1_directory, f"computed from the {package.platform} package"
    if kind is SourceKind.DIRECT or settings.client is Client.OPENTOFU:
        for advertised in sorted(package.promised):
            yield advertised, f"the {package.platform} package matches the hash listed by its source"
    if kind is SourceKind.FILESYSTEM_MIRROR and settings.client is Client.OPENTOFU and package.zh is not None:
        yield package.zh, f"computed from the {package.platform} archive in the filesystem mirror"


def _select_trusted(result: SourceResult, host: str, settings: ClientSettings) -> Iterator[tuple[Hash, str]]:
    accepts_unsigned = settings.accepts_unsigned(host)
    for hash_, observation in result.observations:
        match observation:
            case SignedBy() if observation.vouches:
                yield hash_, f"signed by {observation.key_id}"
            case ReportedByRegistry() if (
                accepts_unsigned and observation.vouches and observation.shape in _READ_BY_CLIENTS
            ):
                yield hash_, "listed by the OpenTofu registry, which OpenTofu trusts without a signature"
            case ReportedByTrustedMirror() if accepts_unsigned and observation.vouches:
                yield hash_, "reported by a trusted mirror"
            case _:
                pass
