"""JSON models for signing keys, used in the check report and in `lockwarden.keys/1`."""

from collections.abc import Iterable
from typing import Literal, Self

from msgspec import UNSET, Struct, UnsetType
from msgspec.structs import asdict

from lockwarden.core.authentication.keys.signing_keys import KeyState, SignatureState
from lockwarden.core.reports.json.context import StandardsJson
from lockwarden.core.reports.json.signatures import FoundSignatureJson
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import (
    HexDigits,
    ProblemJson,
    SourceJson,
    Time,
    encode_hashes,
    encode_time,
)
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.signers.key_use import KeyUse, SignedByKey, UnknownIssuer
from lockwarden.core.review.signers.other_signatures import collect_run_signings
from lockwarden.core.review.signers.trusted_keys import KeyTrust, find_official_publisher, get_run_key_trust


class KeyJson(Struct, frozen=True, kw_only=True):
    """A signing key that a registry publishes. Its user IDs are unverified."""

    fingerprint: HexDigits
    """The primary key's fingerprint."""
    key_id: HexDigits
    """The last 16 digits of the fingerprint."""
    user_ids: list[str]
    algorithm: str
    created: Time | None
    expires: Time | None
    state: KeyState
    """The key's current validity."""
    trusted: str | bool | None
    """The policy rule that pins this key. False if it is denied or only other keys are pinned, and otherwise null."""
    signing_subkeys: list[HexDigits]
    signed_hashes: list[str]
    """The hashes covered by an accepted signature from this key."""
    official: str | UnsetType = UNSET
    """`HashiCorp` or `OpenTofu` if this is their official key for a provider that lists it. Otherwise absent."""

    @classmethod
    def from_model(cls, use: KeyUse, trusted: KeyTrust) -> KeyJson:
        key = use.key
        return KeyJson(
            fingerprint=key.fingerprint,
            key_id=key.key_id,
            user_ids=list(key.user_ids),
            algorithm=key.algorithm,
            created=encode_time(key.created),
            expires=encode_time(key.expires),
            state=key.state,
            trusted=trusted,
            signing_subkeys=list(key.signing_subkeys),
            signed_hashes=encode_hashes(use.signed_hashes),
            official=find_official_publisher(use) or UNSET,
        )


class SigningJson(Struct, frozen=True, kw_only=True):
    """The result of checking the signature on one checksum file with this key."""

    address: str
    version: str
    source: str
    document: str
    state: SignatureState
    signing_fingerprint: HexDigits
    """The fingerprint of the key or subkey that made the signature. Empty if this key did not make it."""
    signed_at: Time | None
    valid_when_signed: bool
    detail: str
    """Details of the signature check, such as why the key was revoked. May be empty."""
    signed_hashes: list[str]

    @classmethod
    def from_model(cls, signing: SignedByKey) -> Self:
        return cls(
            address=str(signing.address),
            version=str(signing.version),
            source=signing.source,
            document=signing.document,
            state=signing.state,
            signing_fingerprint=signing.signing_fingerprint,
            signed_at=encode_time(signing.signed_at),
            valid_when_signed=signing.valid_when_signed,
            detail=signing.detail,
            signed_hashes=encode_hashes(signing.hashes),
        )


class OfferedKeyJson(KeyJson, frozen=True, kw_only=True):
    """A signing key that a registry publishes. Its user IDs are unverified."""

    signings: list[SigningJson]

    @classmethod
    def from_model(cls, use: KeyUse, trusted: KeyTrust) -> OfferedKeyJson:
        key = KeyJson.from_model(use, trusted)
        return OfferedKeyJson(**asdict(key), signings=[SigningJson.from_model(signing) for signing in use.signings])


class UnknownIssuerJson(Struct, frozen=True, kw_only=True):
    """A checksum file whose signature names a key that the registry does not publish."""

    address: str
    version: str
    source: str
    document: str
    issuers: list[HexDigits]
    """The signing keys that the signature names, as fingerprints or else 16-digit key IDs."""
    offered: list[HexDigits]
    """Fingerprints of the keys that the registry publishes for this release."""

    @classmethod
    def from_model(cls, unknown_issuer: UnknownIssuer) -> Self:
        return cls(
            address=str(unknown_issuer.address),
            version=str(unknown_issuer.version),
            source=unknown_issuer.source,
            document=unknown_issuer.document,
            issuers=list(unknown_issuer.issuers),
            offered=list(unknown_issuer.offered),
        )


class KeysLockFileJson(Struct, frozen=True, kw_only=True):
    """A lock file with its policies and file-level findings."""

    path: str
    standards: StandardsJson | None
    """The policy and approvals files for this lock file. Null if the lock file cannot be read."""
    problems: list[ProblemJson]

    @classmethod
    def from_model(cls, result: FileResult) -> Self:
        return cls(
            path=result.path,
            standards=None if result.review is None else StandardsJson.from_model(result.review.context),
            problems=[ProblemJson.from_problem(problem) for problem in result.problems],
        )


class KeysJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden keys --format json`.

    Version 1 may gain fields, but existing fields are never removed or redefined.
    """

    schema: Literal["lockwarden.keys/1"] = "lockwarden.keys/1"
    exit_code: ExitCode
    """The exit code.

    0 passed, 1 `init` would reject a signature, 2 unreadable lock file, 3 source unavailable or not configured.
    """
    sources: list[SourceJson]
    lock_files: list[KeysLockFileJson]
    keys: list[OfferedKeyJson]
    unknown_issuers: list[UnknownIssuerJson]
    """Checksum files whose signature names a key that the registry does not publish."""
    other_signatures: list[FoundSignatureJson]
    """Non-GPG signatures, including invalid and untrusted ones."""


def render_keys_json(
    result: RunResult, uses: Iterable[KeyUse], exit_code: ExitCode, unknown: Iterable[UnknownIssuer] = ()
) -> str:
    document = KeysJson(
        exit_code=exit_code,
        sources=[SourceJson.from_source(source) for source in result.sources],
        lock_files=[KeysLockFileJson.from_model(file) for file in result.files],
        keys=[OfferedKeyJson.from_model(use, get_run_key_trust(result.reviews, use)) for use in uses],
        unknown_issuers=[UnknownIssuerJson.from_model(issuer) for issuer in unknown],
        other_signatures=[FoundSignatureJson.from_signing(signing) for signing in collect_run_signings(result.reviews)],
    )
    return format_json(document)
