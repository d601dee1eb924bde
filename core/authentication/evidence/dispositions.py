"""Derive a hash's disposition from its observations. Dispositions are never stored.

Merging is commutative, associative and idempotent, and only adds evidence. Platforms form a set because several can
share one package.
"""

from collections.abc import Iterable
from functools import lru_cache
from typing import Self, assert_never

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import (
    ComputedLocally,
    ListedByMirror,
    Observation,
    OtherSignature,
    ReportedByRegistry,
    ReportedByTrustedMirror,
    SignedBy,
)
from lockwarden.core.authentication.keys.schemes import Signer
from lockwarden.core.values import Platform
from lockwarden.core.values.text.labels import LabelledEnum


class HashDisposition(Struct, frozen=True, kw_only=True):
    """The accepted evidence for one hash."""

    signed_by_gpg_key_ids: frozenset[str] = frozenset()
    """16-digit IDs of the primary keys with accepted signatures."""
    signed_by_fingerprints: frozenset[str] = frozenset()
    reported_by_registry: bool = False
    reported_by_trusted_mirror: bool = False
    verified_locally: bool = False
    """Computed locally from a package that passed its source's checks."""
    platforms: frozenset[Platform] = frozenset()
    signed_otherwise_by: frozenset[Signer] = frozenset()
    """Signers with accepted non-GPG signatures."""

    def merge(self, other: Self) -> HashDisposition:
        return HashDisposition(
            signed_by_gpg_key_ids=_unite(self.signed_by_gpg_key_ids, other.signed_by_gpg_key_ids),
            signed_by_fingerprints=_unite(self.signed_by_fingerprints, other.signed_by_fingerprints),
            reported_by_registry=self.reported_by_registry or other.reported_by_registry,
            reported_by_trusted_mirror=self.reported_by_trusted_mirror or other.reported_by_trusted_mirror,
            verified_locally=self.verified_locally or other.verified_locally,
            platforms=_unite(self.platforms, other.platforms),
            signed_otherwise_by=_unite(self.signed_otherwise_by, other.signed_otherwise_by),
        )


EMPTY_DISPOSITION = HashDisposition()


@lru_cache(maxsize=4096)
def _unite[Item](first: frozenset[Item], second: frozenset[Item]) -> frozenset[Item]:
    """The hashes of a release have equal sets. Even an empty one takes 216 bytes, so they share them."""
    return first | second


def derive_disposition(observation: Observation) -> HashDisposition:
    """Return the disposition of one observation. An unaccepted one contributes only its platform."""
    platforms = frozenset() if observation.platform is None else frozenset({observation.platform})
    if isinstance(observation, ListedByMirror) or not observation.vouches:
        return HashDisposition(platforms=platforms)
    match observation:
        case SignedBy():
            return HashDisposition(
                signed_by_gpg_key_ids=frozenset({observation.key_id}),
                signed_by_fingerprints=frozenset({observation.fingerprint}),
                platforms=platforms,
            )
        case ReportedByRegistry():
            return HashDisposition(reported_by_registry=True, platforms=platforms)
        case ReportedByTrustedMirror():
            return HashDisposition(reported_by_trusted_mirror=True, platforms=platforms)
        case ComputedLocally():
            return HashDisposition(verified_locally=True, platforms=platforms)
        case OtherSignature():
            return HashDisposition(signed_otherwise_by=frozenset({observation.signature.signer}), platforms=platforms)
        case _:
            assert_never(observation)


def merge_observations(observations: Iterable[Observation]) -> HashDisposition:
    """Combine all observations of one hash into its disposition."""
    disposition = EMPTY_DISPOSITION
    for observation in observations:
        disposition = disposition.merge(derive_disposition(observation))
    return disposition


class Summary(LabelledEnum):
    """The authentication result that `init` prints for a provider."""

    SIGNED = "signed", "signed"
    SIGNING_SKIPPED = "signing skipped", "signing skipped"
    VERIFIED_CHECKSUM = "verified checksum", "verified checksum"
    UNAUTHENTICATED = "unauthenticated", "unauthenticated"


def summarize(dispositions: Iterable[HashDisposition], *, promise_kept: bool) -> Summary:
    """Return the result that OpenTofu would print. It only recognises GPG signatures.

    `promise_kept` means that a package matched a hash that its source advertised. A hash that was only computed is not
    a verified checksum to the client.
    """
    items = tuple(dispositions)
    if any(disposition.signed_by_gpg_key_ids for disposition in items):
        return Summary.SIGNED
    if any(disposition.reported_by_registry for disposition in items):
        return Summary.SIGNING_SKIPPED
    if promise_kept:
        return Summary.VERIFIED_CHECKSUM
    return Summary.UNAUTHENTICATED
