"""An inventory of the providers, versions and signing keys used across repositories."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.policy.model import Policy
from lockwarden.core.policy.pins import signers_by_document
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import key_uses
from lockwarden.core.review.signers.signing import Signing, signing_of
from lockwarden.core.review.signers.trusted_keys import Trust, key_trust
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.signing_keys import KeySeen
from lockwarden.core.values.versions import Version


class HeldFile(Struct, frozen=True, kw_only=True):
    """A lock file review and its repository."""

    repository: str
    label: str
    """Unique label with the repository name and revision."""
    review: Review


class ReleaseUse(Struct, frozen=True, kw_only=True):
    """A provider version and the repositories that lock it."""

    version: Version
    signing: Signing
    signers: tuple[str, ...]
    """Sorted primary fingerprints of the accepted signers."""
    labels: tuple[str, ...]
    """Distinct repository labels, in input order."""
    files: int


class ProviderUse(Struct, frozen=True, kw_only=True):
    """A provider and its locked versions, newest first."""

    address: ProviderAddress
    releases: tuple[ReleaseUse, ...]
    repositories: tuple[str, ...]
    """Distinct repository names, regardless of revision."""
    files: int

    @property
    def lone(self) -> bool:
        """Whether only one repository uses it."""
        return len(self.repositories) == 1

    @property
    def signing(self) -> Signing:
        """The worst status of any version: unsigned, then unknown, then signed."""
        states = {release.signing for release in self.releases}
        return next(state for state in (Signing.UNSIGNED, Signing.UNKNOWN, Signing.SIGNED) if state in states)


class KeyReliance(Struct, frozen=True, kw_only=True):
    """A key that signed at least one locked release."""

    key: KeySeen
    trusted: Trust
    """The policy rule that pins the key, False if policies pin only other keys, or None if no rule applies."""
    providers: tuple[ProviderAddress, ...]
    releases: int
    hashes: int
    """The number of distinct locked hashes that the key signed."""
    repositories: tuple[str, ...]
    files: int


class Reliance(Struct, frozen=True, kw_only=True):
    providers: tuple[ProviderUse, ...]
    """Sorted by address."""
    keys: tuple[KeyReliance, ...]
    """Most widely used first."""

    @property
    def lone(self) -> tuple[ProviderUse, ...]:
        """The providers that only one repository uses."""
        return tuple(provider for provider in self.providers if provider.lone)


def reliance_of(held: Iterable[HeldFile]) -> Reliance:
    """Build the inventory, skipping entries that have not been audited."""
    builder = _Collected()
    for file in held:
        builder.add(file)
    return Reliance(providers=builder.providers(), keys=builder.keys())


class _Release:
    """Accumulated usage of one release."""

    def __init__(self, audit: Audit) -> None:
        self.audit = audit
        self.signing = signing_of(audit)
        by_document = {} if audit.origin is None else signers_by_document(audit.origin)
        self.signers = frozenset[str]().union(*by_document.values())
        self.labels: dict[str, None] = {}
        self.repositories: dict[str, None] = {}
        self.files: set[int] = set()
        self.locked: set[Hash] = set()
        self.policies: dict[int, Policy] = {}
        """Keyed by `id()`, which is stable because the reviews keep the policies alive."""


class _Collected:
    """Groups lock files by the releases that they lock."""

    def __init__(self) -> None:
        self._releases: dict[tuple[ProviderAddress, Version], _Release] = {}
        self._files = 0

    def add(self, held: HeldFile) -> None:
        self._files += 1
        policy = held.review.standards.policy
        for provider in held.review.providers:
            self._take(provider, held, policy)

    def _take(self, provider: ProviderReview, held: HeldFile, policy: Policy) -> None:
        if provider.audit is None:
            return
        key = (provider.address, provider.entry.version)
        release = self._releases.get(key)
        if release is None:
            release = self._releases[key] = _Release(provider.audit)
        release.labels.setdefault(held.label)
        release.repositories.setdefault(held.repository)
        release.files.add(self._files)
        release.locked |= provider.entry.hash_set
        release.policies[id(policy)] = policy

    def providers(self) -> tuple[ProviderUse, ...]:
        by_address: defaultdict[ProviderAddress, list[tuple[Version, _Release]]] = defaultdict(list)
        for (address, version), release in self._releases.items():
            by_address[address].append((version, release))
        return tuple(
            _use(address, sorted(by_address[address], key=lambda pair: pair[0], reverse=True))
            for address in sorted(by_address, key=lambda address: address.sort_key)
        )

    def keys(self) -> tuple[KeyReliance, ...]:
        seen = {use.key.fingerprint: use.key for use in key_uses(release.audit for release in self._releases.values())}
        by_signer: defaultdict[str, list[tuple[ProviderAddress, _Release]]] = defaultdict(list)
        for (address, _), release in self._releases.items():
            for fingerprint in release.signers & seen.keys():
                by_signer[fingerprint].append((address, release))
        usages = [_reliance(seen[fingerprint], releases) for fingerprint, releases in by_signer.items()]
        return tuple(sorted(usages, key=lambda use: (-len(use.repositories), -use.files, use.key.fingerprint)))


def _use(address: ProviderAddress, releases: list[tuple[Version, _Release]]) -> ProviderUse:
    return ProviderUse(
        address=address,
        releases=tuple(
            ReleaseUse(
                version=version,
                signing=release.signing,
                signers=tuple(sorted(release.signers)),
                labels=tuple(release.labels),
                files=len(release.files),
            )
            for version, release in releases
        ),
        repositories=tuple(dict.fromkeys(name for _, release in releases for name in release.repositories)),
        files=len(set[int]().union(*(release.files for _, release in releases))),
    )


def _reliance(key: KeySeen, releases: list[tuple[ProviderAddress, _Release]]) -> KeyReliance:
    trust_results = [
        key_trust(policy, address, key.fingerprint)
        for address, release in releases
        for policy in release.policies.values()
    ]
    covered = {
        (address, hash_)
        for address, release in releases
        for hash_ in release.locked
        if (disposition := release.audit.dispositions.get(hash_)) is not None
        and key.fingerprint in disposition.signed_by_fingerprints
    }
    return KeyReliance(
        key=key,
        trusted=next((trust for trust in trust_results if trust), False if False in trust_results else None),
        providers=tuple(sorted({address for address, _ in releases}, key=lambda address: address.sort_key)),
        releases=len(releases),
        hashes=len(covered),
        repositories=tuple(dict.fromkeys(name for _, release in releases for name in release.repositories)),
        files=len(set[int]().union(*(release.files for _, release in releases))),
    )
