"""Apply pinned GPG keys to a source's evidence.

Evidence that no pinned key covers is marked as refused. Only `policy_signatures.py` adds any.
"""

from collections.abc import Iterable, Mapping
from typing import Self

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import (
    ComputedLocally,
    ListShape,
    Observation,
    OtherSignature,
    ReportedByRegistry,
    ReportedByTrustedMirror,
    SignedBy,
)
from lockwarden.core.authentication.evidence.source_answers import Audit, HashList, SourceResult
from lockwarden.core.trust.policy.model import TrustedKey
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.hashes import H1


def signers_by_document(answer: SourceResult) -> dict[str, frozenset[str]]:
    """Map each document's digest to the primary fingerprints of its accepted signers."""
    return dict(answer.signers_by_document)


def has_checksum_documents(answer: SourceResult) -> bool:
    """Return whether a checksum document was fetched. Without one, a missing signature is inconclusive."""
    return bool(answer.signatures or answer.lists) or any(
        isinstance(observation, SignedBy)
        or (isinstance(observation, ReportedByRegistry) and observation.shape is ListShape.SUMS)
        for _, observation in answer.observations
    )


class Pins(Struct, frozen=True, kw_only=True):
    """A provider's pinned keys and the hashes they signed."""

    rules: str
    """Locations of the pinning rules, for messages. Empty if no key is pinned."""
    fingerprints: frozenset[str]
    signed: frozenset[Hash]
    platforms: frozenset[Platform]
    """Platforms whose packages a pinned key signed."""
    signed_otherwise: frozenset[Hash] = frozenset()
    """Mirror archives with a non-GPG signature that the same policy accepts."""
    has_origin: bool = True
    """Whether the audit includes the origin registry, which is the only source of GPG signatures."""

    @classmethod
    def of(cls, audit: Audit, keys: tuple[TrustedKey, ...]) -> Self:
        fingerprints = frozenset(key.fingerprint for key in keys)
        signed = [
            (hash_, observation.platform)
            for result in audit.source_answers
            for hash_, observation in result.observations
            if isinstance(observation, SignedBy) and observation.vouches and observation.fingerprint in fingerprints
        ]
        return cls(
            rules=_format_rule_locations(keys),
            fingerprints=fingerprints,
            has_origin=audit.origin is not None,
            signed=frozenset(hash_ for hash_, _ in signed),
            platforms=frozenset(platform for _, platform in signed if platform is not None),
            signed_otherwise=frozenset(
                hash_
                for result in audit.source_answers
                if not result.source.is_origin
                for hash_, observation in result.observations
                if isinstance(observation, OtherSignature) and observation.vouches
            ),
        )

    def refusal(self, hash_: Hash, seen: Observation, *, by_origin: bool) -> str:
        """Return why the pins reject an observation, or an empty string if they accept it.

        An accepted non-GPG signature is enough for a mirror's package. At the origin it never replaces a missing GPG
        signature.
        """
        match seen:
            case SignedBy() if seen.fingerprint not in self.fingerprints:
                return f"this signing key is not pinned for the provider in the policy ({self.rules})"
            case ReportedByRegistry() if hash_.scheme == H1 and seen.platform in self.platforms:
                # An unsigned h1 is checked against its platform's package, which is signed.
                return ""
            case ReportedByRegistry() if hash_ not in self.signed:
                return f"the hash is not signed by a pinned key ({self.rules})"
            case ReportedByTrustedMirror() if hash_ not in self.signed:
                return (
                    f"the hash is not signed by a pinned key ({self.rules}), and the policy does not trust this mirror"
                )
            case ComputedLocally() if not by_origin and seen.package_zh in self.signed_otherwise:
                return ""
            case ComputedLocally() if not self.has_origin and not self.signed:
                return f"the pinned key ({self.rules}) requires a signature, which only the origin registry has"
            case ComputedLocally() if seen.package_zh is None or seen.package_zh not in self.signed:
                return f"the package is not signed by a pinned key ({self.rules})"
            case _:
                return ""


def apply_pins(answer: SourceResult, pins: Pins) -> SourceResult:
    """Mark all evidence that no pinned key covers as refused."""

    def evaluate(hash_: Hash, observation: Observation) -> Observation:
        reason = "" if observation.refused else pins.refusal(hash_, observation, by_origin=answer.source.is_origin)
        return replace(observation, refused=reason) if reason else observation

    signers = signers_by_document(answer)
    return replace(
        answer,
        observations=tuple((hash_, evaluate(hash_, observation)) for hash_, observation in answer.observations),
        lists=tuple(_restrict_list(hash_list, pins, signers) for hash_list in answer.lists),
    )


def _restrict_list(hash_list: HashList, pins: Pins, signers: Mapping[str, frozenset[str]]) -> HashList:
    covered = all(signers.get(document.sha256, frozenset()) & pins.fingerprints for document in hash_list.documents)
    return replace(
        hash_list,
        signers=hash_list.signers & pins.fingerprints,
        authenticated=hash_list.authenticated and bool(hash_list.documents) and covered,
    )


def _format_rule_locations(keys: Iterable[TrustedKey]) -> str:
    rules = list(dict.fromkeys(key.rule for key in keys))
    lines = [str(rule.line) for rule in rules]
    if len(lines) < 2:
        return "".join(map(str, rules))
    return f"{rules[0].path} lines {', '.join(lines[:-1])} and {lines[-1]}"
