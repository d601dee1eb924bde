"""Observations: individual pieces of evidence about a hash.

A mirror's claim is never recorded as reported by the registry, and hashes of a package that failed its source's
authentication are marked `refused`. `vouches` is True for accepted observations. Rejected ones are still reported.
"""

from datetime import datetime
from typing import ClassVar

from msgspec import Struct

from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.text.labels import LabelledEnum


class ObservationKind(LabelledEnum):
    SIGNED_BY = "signed by", "signed by"
    REPORTED_BY_REGISTRY = "reported by registry", "reported by registry"
    REPORTED_BY_TRUSTED_MIRROR = "reported by trusted mirror", "reported by trusted mirror"
    LISTED_BY_MIRROR = "listed by mirror", "listed by mirror"
    COMPUTED_LOCALLY = "computed locally", "computed locally"
    SIGNED_OTHERWISE = "signed otherwise", "signed (non-GPG)"


class ListShape(LabelledEnum):
    """The part of the origin registry's response that listed a hash."""

    SUMS = "SHA256SUMS", "SHA256SUMS"
    PACKAGES = "packages", "packages"
    HASHES_BY_ZH = "hashes by zh", "hashes by zh"
    HASHES = "hashes", "hashes"


class Basis(LabelledEnum):
    """What a hash was computed from."""

    ARCHIVE = "archive", "archive"
    DIRECTORY = "directory", "directory"
    BLOB = "blob", "blob"


class Document(Struct, frozen=True, kw_only=True):
    """The location and digest of a document that a source served."""

    name: str
    url: str
    """Without query and user information."""
    sha256: str
    """Lower-case hexadecimal digest of the bytes."""


class SignedBy(Struct, frozen=True, kw_only=True):
    """A GPG signature covers a document that lists the hash. This does not prove who owns the key.

    Other schemes use `OtherSignature`, so that GPG rules never apply to them by accident.
    """

    kind: ClassVar = ObservationKind.SIGNED_BY
    source: str
    document: Document
    line: int | None
    """1-based line of the hash in the document."""
    file_name: str
    platform: Platform | None
    fingerprint: str
    """Fingerprint of the primary key."""
    signing_fingerprint: str
    """Fingerprint of the key or subkey that made the signature."""
    state: SignatureState
    valid_when_signed: bool
    signed_at: datetime | None
    scheme: ClassVar = SignatureScheme.GPG
    refused: str = ""
    """Reason for rejection, other than the signature's state."""
    signed_after_expiry: bool = False
    """See `KeyEvaluation.signed_after_expiry`."""
    is_key_from_policy: bool = False
    """Whether the registry has no key, so that a pin's `public_key` verified the signature. `init` does not."""

    @property
    def key_id(self) -> str:
        """The primary key's 16-digit ID."""
        return self.fingerprint[-16:]

    @property
    def vouches(self) -> bool:
        """Whether the signature is accepted. Expiry alone rejects it only if the settings or the policy say so."""
        if self.refused:
            return False
        if self.state is SignatureState.GOOD:
            return True
        expired = self.state in {SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE}
        return expired and (self.valid_when_signed or self.signed_after_expiry)


class ReportedByRegistry(Struct, frozen=True, kw_only=True):
    """The origin registry lists the hash. Only the SHA256SUMS shape can be covered by a signature."""

    kind: ClassVar = ObservationKind.REPORTED_BY_REGISTRY
    source: str
    document: Document
    shape: ListShape
    line: int | None = None
    file_name: str = ""
    platform: Platform | None = None
    refused: str = ""
    package_zh: Hash | None = None
    """The `zh` that the registry reports for the same package, if there is exactly one."""

    @property
    def vouches(self) -> bool:
        return not self.refused


class ReportedByTrustedMirror(Struct, frozen=True, kw_only=True):
    """A trusted mirror lists the hash, and at least one of its listed hashes matched a downloaded package."""

    kind: ClassVar = ObservationKind.REPORTED_BY_TRUSTED_MIRROR
    source: str
    document: Document
    platform: Platform | None = None
    refused: str = ""

    @property
    def vouches(self) -> bool:
        return not self.refused


class ListedByMirror(Struct, frozen=True, kw_only=True):
    """An untrusted mirror lists the hash. This is never accepted as evidence."""

    kind: ClassVar = ObservationKind.LISTED_BY_MIRROR
    source: str
    document: Document
    platform: Platform | None = None
    refused: str = ""

    @property
    def vouches(self) -> bool:
        return False


class ComputedLocally(Struct, frozen=True, kw_only=True):
    """The hash was computed from a package that the source served. This does not prove who built it."""

    kind: ClassVar = ObservationKind.COMPUTED_LOCALLY
    source: str
    platform: Platform
    basis: Basis
    location: str
    """File or URL, without query and user information."""
    package_zh: Hash | None
    """The `zh` of the archive it was computed from; None for a directory."""
    computed_on: datetime | None = None
    """When the cached hash was computed, or None if the package was fetched during this audit."""
    refused: str = ""
    """Why the package failed its source's authentication, if it did."""
    recorded: bool = False
    """Whether the hash was computed by the creator of an evidence bundle rather than locally."""
    may_end_search: bool = False
    """Whether the audit expected this `h1` on a mirror, because an approval lists it. That confirms nothing."""

    @property
    def vouches(self) -> bool:
        """Whether the package passed its source's checks."""
        return not self.refused


class OtherSignature(Struct, frozen=True, kw_only=True):
    """A non-GPG signature covers a document that references the hash.

    It is independent of GPG results. Its keys come only from the policy, so even a good signature is not accepted
    without a matching rule.
    """

    kind: ClassVar = ObservationKind.SIGNED_OTHERWISE
    source: str
    signature: SeenSignature
    platform: Platform | None = None
    refused: str = ""

    @property
    def vouches(self) -> bool:
        """Whether the signature is good and the policy trusts its signer for this provider."""
        return self.signature.counts and not self.refused


Observation = (
    SignedBy | ReportedByRegistry | ReportedByTrustedMirror | ListedByMirror | ComputedLocally | OtherSignature
)
