"""JSON structures for the organisation's providers, keys and drift."""

from typing import Self

from msgspec import Struct

from lockwarden.core.authentication.keys.signing_keys import KeyState
from lockwarden.core.extras.organisation.reports.inventory import InventoryKey, ProviderUse, ReleaseUse
from lockwarden.core.extras.organisation.reports.rows import DriftRow
from lockwarden.core.reports.model.json_values import HexDigits, Time, encode_time
from lockwarden.core.review.checks.drift import DriftKind
from lockwarden.core.review.signers.signing import Signing


class ReleaseUseJson(Struct, frozen=True, kw_only=True):
    """A provider version and the repositories that lock it."""

    version: str
    signing: Signing
    """“not known” if the origin registry was not queried, did not respond or returned no checksums."""
    signed_by_fingerprints: list[HexDigits]
    repositories: list[str]
    """Repository labels (name and revision)."""
    lock_files: int

    @classmethod
    def from_release(cls, release: ReleaseUse) -> Self:
        return cls(
            version=str(release.version),
            signing=release.signing,
            signed_by_fingerprints=list(release.signers),
            repositories=list(release.labels),
            lock_files=release.files,
        )


class ProviderUseJson(Struct, frozen=True, kw_only=True):
    """A provider that at least one repository locks."""

    address: str
    repositories: int
    """Number of distinct repositories that use the provider, regardless of revision."""
    lock_files: int
    versions: list[ReleaseUseJson]
    """Newest first."""

    @classmethod
    def from_provider(cls, use: ProviderUse) -> Self:
        return cls(
            address=str(use.address),
            repositories=len(use.repositories),
            lock_files=use.files,
            versions=[ReleaseUseJson.from_release(release) for release in use.releases],
        )


class KeyRelianceJson(Struct, frozen=True, kw_only=True):
    """A key that signed a locked release. User IDs are chosen by the key's creator and are not verified."""

    fingerprint: HexDigits
    """Fingerprint of the primary key."""
    key_id: HexDigits
    """The last 16 digits of the fingerprint."""
    user_ids: list[str]
    algorithm: str
    created: Time | None
    expires: Time | None
    state: KeyState
    """The key's current validity."""
    trusted: str | bool | None
    """The policy rule that pins the key. False if it is denied or only other keys are pinned, and otherwise null."""
    providers: list[str]
    versions: int
    hashes: int
    """Number of distinct locked hashes that the key signed."""
    repositories: list[str]
    """Distinct repository names, regardless of revision."""
    lock_files: int

    @classmethod
    def from_key(cls, usage: InventoryKey) -> Self:
        key = usage.key
        return cls(
            fingerprint=key.fingerprint,
            key_id=key.key_id,
            user_ids=list(key.user_ids),
            algorithm=key.algorithm,
            created=encode_time(key.created),
            expires=encode_time(key.expires),
            state=key.state,
            trusted=usage.trusted,
            providers=[str(provider) for provider in usage.providers],
            versions=usage.releases,
            hashes=usage.hashes,
            repositories=list(usage.repositories),
            lock_files=usage.files,
        )


class DriftingJson(Struct, frozen=True, kw_only=True):
    """One variant of a provider entry that differs between lock files. Drift does not fail the audit."""

    address: str
    version: str
    kinds: list[DriftKind]
    """How this variant differs from the most common one. Empty for that one."""
    hashes: list[str]
    lacking: list[str]
    """Hashes that other files lock for the same version."""
    repositories: list[str]
    """Repository labels (name and revision)."""

    @classmethod
    def from_row(cls, row: DriftRow) -> Self:
        return cls(
            address=str(row.drift.address),
            version=str(row.form.version),
            kinds=list(row.form.kinds),
            hashes=[str(hash_) for hash_ in sorted(row.form.hashes)],
            lacking=[str(hash_) for hash_ in sorted(row.drift.find_missing_hashes(row.form))],
            repositories=list(row.labels),
        )
