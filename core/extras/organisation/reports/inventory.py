"""An inventory of the providers, versions and signing keys used across repositories."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.signing_keys import KeySeen, KeyState
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.review.signers.signing import Signing, get_signing_status
from lockwarden.core.review.signers.trusted_keys import KeyTrust, find_signing_denial, get_key_trust
from lockwarden.core.review.verdicts.pending_checks import rejects_key
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.trust.policy.pins import signers_by_document
from lockwarden.core.values import Hash, ProblemCode, ProviderAddress, Version

_REJECTION_CODES: Final = frozenset({ProblemCode.KEY_CHANGED, ProblemCode.KEY_DENIED})


class RepositoryReview(Struct, frozen=True, kw_only=True):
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
    has_rejected_signer: bool = False
    """Whether any lock file's policy rejects the key that signed its release."""

    @property
    def has_single_user(self) -> bool:
        return len(self.repositories) == 1

    @property
    def signing(self) -> Signing:
        """The worst status of any version: unsigned, then unknown, then signed."""
        states = {release.signing for release in self.releases}
        return next(state for state in (Signing.UNSIGNED, Signing.UNKNOWN, Signing.SIGNED) if state in states)


class KeyPins(Struct, frozen=True, kw_only=True):
    """The pins and bans that apply to a key. A repository can be in several sets, for different roots or providers."""

    pinning: frozenset[str]
    """The repositories that pin the key."""
    denying: frozenset[str]
    """The repositories in which a `deny` block applies to a release that the key signed."""
    rejecting: frozenset[str]
    """The repositories that deny the key, or pin only other keys."""
    rules: frozenset[str]
    """The locations of the pins."""
    is_complete: bool
    """Whether the key is pinned in every lock file's policy, for each provider that it signs there."""


class InventoryKey(Struct, frozen=True, kw_only=True):
    """A key that signed at least one locked release."""

    key: KeySeen
    trusted: KeyTrust
    """The policy rule that pins the key, False if policies pin only other keys, or None if no rule applies."""
    pins: KeyPins
    providers: tuple[ProviderAddress, ...]
    releases: int
    hashes: int
    """The number of distinct locked hashes that the key signed."""
    repositories: tuple[str, ...]
    files: int


class Inventory(Struct, frozen=True, kw_only=True):
    providers: tuple[ProviderUse, ...]
    """Sorted by address."""
    keys: tuple[InventoryKey, ...]
    """Most widely used first."""

    @property
    def single_user_providers(self) -> tuple[ProviderUse, ...]:
        return tuple(provider for provider in self.providers if provider.has_single_user)


def build_inventory(files: Iterable[RepositoryReview]) -> Inventory:
    """Build the inventory, skipping entries that have not been audited."""
    builder = _InventoryBuilder()
    for file in files:
        builder.add(file)
    return Inventory(providers=builder.list_providers(), keys=builder.list_keys())


class _Release:
    """Accumulated usage of one release."""

    def __init__(self, audit: Audit) -> None:
        self.audit = audit
        self.signing = get_signing_status(audit)
        by_document = {} if audit.origin is None else signers_by_document(audit.origin)
        self.signers = frozenset[str]().union(*by_document.values())
        self.has_rejected_signer = False
        self.labels: dict[str, None] = {}
        self.repositories: dict[str, None] = {}
        self.files: set[int] = set()
        self.locked: set[Hash] = set()
        self.policies: dict[tuple[str, int], Policy] = {}
        """Keyed by the repository and `id()`, which is stable because the reviews keep the policies alive."""


class _InventoryBuilder:
    """Groups lock files by the releases that they lock."""

    def __init__(self) -> None:
        self._releases: dict[tuple[ProviderAddress, Version], _Release] = {}
        self._files = 0
        self._revoked_keys: dict[str, KeySeen] = {}
        """A policy's `public_key` file can revoke a key. A renewal helps only the repository that has the file."""

    def add(self, file: RepositoryReview) -> None:
        self._files += 1
        policy = file.review.context.policy
        for provider in file.review.providers:
            self._add_provider(provider, file, policy)

    def _add_provider(self, provider: ProviderReview, file: RepositoryReview, policy: Policy) -> None:
        if provider.audit is None:
            return
        key = (provider.address, provider.entry.version)
        release = self._releases.get(key)
        if release is None:
            release = self._releases[key] = _Release(provider.audit)
        release.labels.setdefault(file.label)
        release.repositories.setdefault(file.repository)
        release.files.add(self._files)
        release.locked |= provider.entry.hash_set
        for problem in provider.problems:
            release.has_rejected_signer |= problem.code in _REJECTION_CODES or rejects_key(problem)
        if (file.repository, id(policy)) not in release.policies:
            release.policies[file.repository, id(policy)] = policy
            merged = file.review.context.merge_keys(provider.audit)
            if merged is not provider.audit:
                keys = (use.key for use in collect_key_uses([merged]))
                self._revoked_keys |= {key.fingerprint: key for key in keys if key.state is KeyState.REVOKED}

    def list_providers(self) -> tuple[ProviderUse, ...]:
        by_address: defaultdict[ProviderAddress, list[tuple[Version, _Release]]] = defaultdict(list)
        for (address, version), release in self._releases.items():
            by_address[address].append((version, release))
        return tuple(
            _summarize_provider(address, sorted(by_address[address], key=lambda pair: pair[0], reverse=True))
            for address in sorted(by_address, key=lambda address: address.sort_key)
        )

    def list_keys(self) -> tuple[InventoryKey, ...]:
        audits = (release.audit for release in self._releases.values())
        seen = {use.key.fingerprint: use.key for use in collect_key_uses(audits)} | self._revoked_keys
        by_signer: defaultdict[str, list[tuple[ProviderAddress, _Release]]] = defaultdict(list)
        for (address, _), release in self._releases.items():
            for fingerprint in release.signers & seen.keys():
                by_signer[fingerprint].append((address, release))
        usages = [_summarize_key(seen[fingerprint], releases) for fingerprint, releases in by_signer.items()]
        return tuple(sorted(usages, key=lambda use: (-len(use.repositories), -use.files, use.key.fingerprint)))


def _summarize_provider(address: ProviderAddress, releases: list[tuple[Version, _Release]]) -> ProviderUse:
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
        has_rejected_signer=any(release.has_rejected_signer for _, release in releases),
    )


class _Ruling(Struct, frozen=True, kw_only=True):
    """Whether one policy of a repository pins or denies the key of one release."""

    repository: str
    trust: KeyTrust
    is_denied: bool = False


def _iter_rulings(key: KeySeen, releases: list[tuple[ProviderAddress, _Release]]) -> Iterator[_Ruling]:
    for address, release in releases:
        signings = {use.key.fingerprint: use.signings for use in collect_key_uses([release.audit])}
        for (repository, _), policy in release.policies.items():
            bans = (find_signing_denial(policy, key.fingerprint, item) for item in signings.get(key.fingerprint, ()))
            if any(bans):
                yield _Ruling(repository=repository, trust=False, is_denied=True)
            else:
                yield _Ruling(repository=repository, trust=get_key_trust(policy, address, key.fingerprint))


def _summarize_pins(rulings: Sequence[_Ruling]) -> KeyPins:
    return KeyPins(
        pinning=frozenset(ruling.repository for ruling in rulings if ruling.trust),
        denying=frozenset(ruling.repository for ruling in rulings if ruling.is_denied),
        rejecting=frozenset(ruling.repository for ruling in rulings if ruling.trust is False),
        rules=frozenset(ruling.trust for ruling in rulings if ruling.trust),
        is_complete=all(ruling.trust for ruling in rulings),
    )


def _summarize_key(key: KeySeen, releases: list[tuple[ProviderAddress, _Release]]) -> InventoryKey:
    rulings = list(_iter_rulings(key, releases))
    pins = _summarize_pins(rulings)
    # A ban of one version counts for the whole repository, so that the pin cannot hide it.
    trust_results = [False if ruling.repository in pins.denying else ruling.trust for ruling in rulings]
    covered = {
        (address, hash_)
        for address, release in releases
        for hash_ in release.locked
        if (disposition := release.audit.dispositions.get(hash_)) is not None
        and key.fingerprint in disposition.signed_by_fingerprints
    }
    return InventoryKey(
        key=key,
        trusted=next((trust for trust in trust_results if trust), False if False in trust_results else None),
        pins=pins,
        providers=tuple(sorted({address for address, _ in releases}, key=lambda address: address.sort_key)),
        releases=len(releases),
        hashes=len(covered),
        repositories=tuple(dict.fromkeys(name for _, release in releases for name in release.repositories)),
        files=len(set[int]().union(*(release.files for _, release in releases))),
    )
