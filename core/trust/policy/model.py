"""Data model of the policy file, with rule lookup by provider."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterable, Iterator
from datetime import date, datetime
from functools import cached_property, lru_cache
from typing import TYPE_CHECKING, Final, Protocol

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.authentication.ssh.allowed_signers import NO_SIGNERS, AllowedSigners
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.problem import Problem

if TYPE_CHECKING:
    from pathlib import Path

    from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation, KeyValidity
    from lockwarden.core.values.constraints import VersionConstraints
    from lockwarden.core.values.path_patterns import PathPattern
    from lockwarden.core.values.provider_patterns import ProviderPattern

POLICY_FILE_NAME: Final = ".lockwarden.hcl"
MAX_BYTES: Final = 1024 * 1024
"""Maximum file size. A typical policy is a few kilobytes."""
VERSION_IN_IDENTITY: Final = "{version}"


class Rule(Struct, frozen=True):
    """The location of a rule, which messages use to refer to it."""

    path: str
    """Display path, relative to the repository or directory that contains the policy."""
    line: int

    def __str__(self) -> str:
        return f"{self.path} line {self.line}"


class KeyVerifier(Protocol):
    """The keys of one `public_key` file. Two verifiers for the same content are equal."""

    @property
    def data(self) -> bytes:
        """The file's content."""

    def verify(self, document: bytes, signature: bytes) -> tuple[KeyEvaluation, ...]:
        """Return the result for each copy of the keys. It is computed once for each input. Raises ToolError."""


class TrustedKey(Struct, frozen=True, kw_only=True):
    """A GPG `signing_key` block. Its providers accept only pinned GPG keys."""

    rule: Rule
    fingerprint: str
    """The primary key's full fingerprint, in upper case."""
    owner: str
    """Informational only."""
    providers: tuple[ProviderPattern, ...]
    validity: tuple[KeyValidity, ...] = ()
    """From the copy of the key in `public_key`. Empty if the block has none."""
    verifier: KeyVerifier | None = None
    """For a registry that serves no key. None if the block has no `public_key`."""

    def with_key_file(self, key_file: GpgKeyFile) -> TrustedKey:
        validity = tuple(part for part in key_file.validity if part.primary == self.fingerprint)
        return replace(self, validity=validity, verifier=key_file.verifier)


class GpgKeyFile(Struct, frozen=True):
    """What a `public_key` file declares."""

    validity: tuple[KeyValidity, ...]
    is_partly_read: bool = False
    """Whether a later block, which may revoke or renew the key, was unreadable."""
    verifier: KeyVerifier | None = None


class KeyExport(Struct, frozen=True, kw_only=True):
    """A key file that is written together with the policy that names it."""

    fingerprint: str
    path: Path
    before: bytes | None
    """None if the file does not exist."""
    after: bytes
    key_file: GpgKeyFile


def name_key_file(fingerprint: str) -> str:
    """Return where a pin's key is exported to, relative to the policy."""
    return f".lockwarden/keys/{fingerprint}.asc"


class OtherKey(Struct, frozen=True, kw_only=True):
    """A non-GPG `signing_key` block. Its providers also accept signatures by this key.

    Unlike a GPG pin it excludes no other keys, because registries do not supply keys for these schemes.
    """

    rule: Rule
    scheme: SignatureScheme
    fingerprint: str
    """In the format used by the scheme's own tools."""
    owner: str
    providers: tuple[ProviderPattern, ...]
    public_key: bytes = b""
    """Content of the key file, which matches `fingerprint`. Empty if the scheme needs none."""
    not_after: datetime | None = None
    """Signatures made after this time are rejected."""


class TrustedIdentity(Struct, frozen=True, kw_only=True):
    """A `signing_identity` block. Its providers also accept signatures by this identity."""

    rule: Rule
    name: str
    """Informational only."""
    issuer: str
    subject: str
    """May contain `{version}`, a placeholder for the provider version."""
    source_repository: str
    """Empty if any repository is allowed."""
    source_ref: str
    providers: tuple[ProviderPattern, ...]
    trusted_root: bytes
    """Content of the trusted root file, which lists the trusted certificate authorities and logs."""

    def subject_for(self, version: str) -> str:
        """The identity that may sign a version."""
        return self.subject.replace(VERSION_IN_IDENTITY, version)

    def ref_for(self, version: str) -> str:
        """The ref that a version may be built from."""
        return self.source_ref.replace(VERSION_IN_IDENTITY, version)


class TrustedMirror(Struct, frozen=True, kw_only=True):
    """A `mirror` block. For its providers, the mirror is trusted like the origin registry."""

    rule: Rule
    location: str
    """A URL with a trailing slash, an `oci://` template or a directory."""
    trusted: bool
    """False overrides `trust_all_hashes` in the CLI configuration."""
    providers: tuple[ProviderPattern, ...]


class SavedSources(Struct, frozen=True, kw_only=True):
    """A `sources` block. It adds sources for its providers, but does not trust the mirrors."""

    rule: Rule
    providers: tuple[ProviderPattern, ...]
    mirrors: tuple[str, ...] = ()
    """Locations in the format of `TrustedMirror.location`."""
    with_origin: bool = False
    without_origin: bool = False
    """An explicit `with_origin = false`. A mirror's copy of a public provider is then not compared by default."""
    trust_registry_hashes: bool = False
    """Accept the `h1` hashes that the origin registry reports, without downloading every package."""
    in_house: bool = False
    """The team builds these providers, so no registry is queried. Each hash needs an approval or a trusted source."""


class AgeExemption(Struct, frozen=True):
    """One release that `min_age_days` does not apply to."""

    address: ProviderAddress
    version: Version

    def __str__(self) -> str:
        return f"{self.address} {self.version}"


class PolicyRequirement(Struct, frozen=True, kw_only=True):
    """A `require` block. Omitted settings impose no requirement. `require_settings` declares their syntax."""

    rule: Rule
    providers: tuple[ProviderPattern, ...]
    signed: bool = False
    """Every locked hash, or its archive, must be in a checksum list with an accepted signature."""
    platforms: frozenset[Platform] = frozenset()
    """Each platform must have a hash of every required scheme, or of any scheme if none is required."""
    schemes: frozenset[str] = frozenset()
    """The entry must have a usable hash of each scheme."""
    signatures: frozenset[SignatureScheme] = frozenset()
    """Every locked hash, or its archive, must have an accepted signature of each scheme."""
    hosts: frozenset[str] | None = None
    """Allowed registry hosts, normalised. None allows all."""
    namespaces: frozenset[str] | None = None
    """Allowed namespaces, normalised. None allows all."""
    unexpired_keys: bool = False
    """Reject GPG signatures that have expired or whose key has expired."""
    lock_file: bool = False
    """A root module that may use one of the providers must have a lock file."""
    origin: bool = False
    """Reject hashes that only match an untrusted mirror."""
    min_age_days: int = 0
    """Reject younger releases. 0 allows any age."""
    min_age_exemptions: frozenset[AgeExemption] = frozenset()

    def limits_age_of(self, address: ProviderAddress, version: Version) -> bool:
        return self.min_age_days > 0 and AgeExemption(address, version) not in self.min_age_exemptions


class DenyRule(Struct, frozen=True, kw_only=True):
    """A `deny` block. It denies the releases that match all of its settings."""

    rule: Rule
    reason: str
    providers: tuple[ProviderPattern, ...] = ()
    """Empty for every provider. A pattern without a host appears once for each default registry."""
    exceptions: tuple[ProviderPattern, ...] = ()
    versions: VersionConstraints | None = None
    """None for every version."""
    signing_key: str = ""
    """The full fingerprint of a GPG key or subkey. Empty for any signer."""

    def without_location(self) -> DenyRule:
        """Return a value that is equal for the same ban in two versions of a policy."""
        return replace(self, rule=Rule("", 0))

    def covers_provider(self, address: ProviderAddress) -> bool:
        is_named = not self.providers or _matches_any(self.providers, address)
        return is_named and not _matches_any(self.exceptions, address)

    def covers(self, address: ProviderAddress, version: Version) -> bool:
        """Return whether the rule applies to the release, ignoring `signing_key`."""
        return self.covers_provider(address) and self.covers_version(version)

    def covers_version(self, version: Version) -> bool:
        return self.versions is None or self.versions.covers(version)


type _DenialsByVersion = Callable[[Version], tuple[DenyRule, ...]]


@lru_cache(maxsize=16)
def _index_denials(rules: tuple[DenyRule, ...]) -> Callable[[ProviderAddress], _DenialsByVersion]:
    """Hundreds of roots have the same bans, and each looks up hundreds of versions. They share the results."""

    @lru_cache(maxsize=256)
    def index_provider(address: ProviderAddress) -> _DenialsByVersion:
        covering = [rule for rule in rules if rule.covers_provider(address)]

        @lru_cache(maxsize=4096)
        def list_rules(version: Version) -> tuple[DenyRule, ...]:
            return tuple(rule for rule in covering if rule.covers_version(version))

        return list_rules

    return index_provider


class IgnoreRule(Struct, frozen=True, kw_only=True):
    """An `ignore` block. It hides the warnings and notes that match all of its settings."""

    rule: Rule
    codes: frozenset[ProblemCode]
    reason: str
    directory: Path
    """The policy's directory, to which `paths` are relative."""
    providers: tuple[ProviderPattern, ...] = ()
    """Empty for every finding. A pattern without a host appears once for each default registry."""
    paths: tuple[PathPattern, ...] = ()
    """Empty for every root."""
    until: date | None = None
    """The last valid day in UTC."""

    def is_valid_on(self, today: date) -> bool:
        return self.until is None or today <= self.until

    def covers_path(self, lock_file: Path) -> bool:
        if not self.paths:
            return True
        if not lock_file.is_relative_to(self.directory):
            return False
        names = lock_file.relative_to(self.directory).parts
        return any(pattern.matches(names) for pattern in self.paths)

    def covers(self, code: ProblemCode, providers: Collection[ProviderAddress]) -> bool:
        """Return whether the rule matches a finding about these providers. A finding about a file has none."""
        if code not in self.codes:
            return False
        if not self.providers:
            return True
        return bool(providers) and all(_matches_any(self.providers, address) for address in providers)


class Policy(Struct, frozen=True, kw_only=True, dict=True, cache_hash=True):
    """A parsed policy file, with rules in file order. The default policy is empty.

    With a base revision several policies can apply; the additional ones are in `also`. Each is evaluated separately and
    the strictest result wins. The lookup methods return the rules of all of them.
    """

    path: str = ""
    """Display path. Empty if there is no policy file."""
    data: bytes = b""
    """The exact bytes it was read from."""
    superseded_on: str = ""
    """The name of the base, if this version is from the merge base and the base has changed it since."""
    keys: tuple[TrustedKey, ...] = ()
    other_keys: tuple[OtherKey, ...] = ()
    identities: tuple[TrustedIdentity, ...] = ()
    mirrors: tuple[TrustedMirror, ...] = ()
    requirements: tuple[PolicyRequirement, ...] = ()
    denials: tuple[DenyRule, ...] = ()
    ignores: tuple[IgnoreRule, ...] = ()
    sources: tuple[SavedSources, ...] = ()
    approvals_from_change: bool = False
    """Whether approvals added by the change under review apply."""
    approvals_signed: bool = False
    """Whether approvals must be signed by a key that the policy trusts for the provider."""
    allowed_signers: AllowedSigners = NO_SIGNERS
    """Additional keys that may sign approvals for any provider."""
    revoked_signers: frozenset[str] = frozenset()
    """Keys that may no longer sign approvals, even if another rule lists them."""
    also: tuple[Policy, ...] = ()
    """Other policies that apply equally. Their own `also` is empty."""
    enclosing_denials: tuple[DenyRule, ...] = ()
    """The bans in the policies that this one replaces. A release that breaks one is reported."""
    inherited_denials: tuple[DenyRule, ...] = ()
    """The bans of other files that apply to one root like this policy's own. See `inherited_bans.py`."""
    unread_files: tuple[str, ...] = ()
    """The invalid policies whose bans are missing from this one."""
    idle_rules: frozenset[Rule] = frozenset()
    """The restrictions that omit the host, and match no locked provider. See `default_host.py`."""
    idle_rule_ignores: tuple[IgnoreRule, ...] = ()
    """The `ignore` blocks that excuse those rules for one root."""
    hidden: tuple[Policy, ...] = ()
    """The policies that this one replaces, nearest first. Except for their bans, they only cause warnings."""
    chosen_by: str = ""
    """The option or variable that selected this policy in place of those in `hidden`, if any."""
    warnings: tuple[Problem, ...] = ()
    """Mistakes that leave the file valid."""
    revision_suffix: str = ""
    """The end of `path` that names a commit, if any."""
    copies: tuple[str, ...] = ()
    """Other files that apply and have the same rules. Affects only hints."""

    @property
    def file_name(self) -> str:
        """The file to edit."""
        return self.path.removesuffix(self.revision_suffix)

    @property
    def file_names(self) -> tuple[str, ...]:
        """This file and its copies. A new pin must be added to each of them."""
        return (self.file_name, *self.copies)

    def hide(self, policies: Iterable[Policy], *, chosen_by: str = "") -> Policy:
        """Return a copy that knows all the policies that it replaces, and their bans."""
        hidden = tuple(replace(policy, hidden=(), enclosing_denials=()) for policy in policies)
        denials = tuple(denial for policy in hidden for denial in policy.denials)
        unread = (*self.unread_files, *(name for policy in hidden for name in policy.unread_files))
        return replace(self, hidden=hidden, enclosing_denials=denials, unread_files=unread, chosen_by=chosen_by)

    def iter_patterns(self) -> Iterator[tuple[Rule, ProviderPattern]]:
        """Yield the patterns of the rules that decide a result."""
        for group in (self.keys, self.other_keys, self.identities, self.mirrors, self.requirements, self.sources):
            for block in group:
                yield from ((block.rule, pattern) for pattern in block.providers)
        for denial in self.denials:
            yield from ((denial.rule, pattern) for pattern in (*denial.providers, *denial.exceptions))

    @property
    def layers(self) -> tuple[Policy, ...]:
        """Every applicable policy, separately."""
        return (replace(self, also=()), *self.also) if self.also else (self,)

    def map_layers(self, change: Callable[[Policy], Policy]) -> Policy:
        first, *others = map(change, self.layers)
        if not others:
            return first
        return replace(first, also=tuple(others))

    @property
    def all_denials(self) -> tuple[DenyRule, ...]:
        """The bans that this layer enforces."""
        return (*self.denials, *self.inherited_denials)

    def list_ignores(self, code: ProblemCode) -> list[IgnoreRule]:
        """Return this layer's `ignore` blocks for a code, whatever their providers, paths and dates."""
        return [rule for rule in self.ignores if code in rule.codes]

    @property
    def lets_changes_approve(self) -> bool:
        """Whether every applicable policy accepts approvals added by the change under review."""
        return all(policy.approvals_from_change for policy in self.layers)

    @property
    def rules(self) -> Hashable:
        """The rules without their locations. Policies with equal `rules` give the same results."""
        groups = (
            self.keys,
            self.other_keys,
            self.identities,
            self.mirrors,
            self.requirements,
            self.denials,
            self.ignores,
            self.sources,
        )
        approval_settings = (
            self.approvals_from_change,
            self.approvals_signed,
            self.allowed_signers,
            self.revoked_signers,
        )
        return tuple(tuple(replace(rule, rule=_NO_LOCATION) for rule in group) for group in groups), approval_settings

    def keys_for(self, address: ProviderAddress) -> tuple[TrustedKey, ...]:
        """Return the GPG keys pinned for a provider. If there are none, any key is accepted."""
        return tuple(key for policy in self.layers for key in policy.keys if _matches_any(key.providers, address))

    def other_keys_for(self, address: ProviderAddress) -> tuple[OtherKey, ...]:
        """Return the non-GPG keys trusted for a provider."""
        return tuple(key for policy in self.layers for key in policy.other_keys if _matches_any(key.providers, address))

    def identities_for(self, address: ProviderAddress) -> tuple[TrustedIdentity, ...]:
        return tuple(
            identity
            for policy in self.layers
            for identity in policy.identities
            if _matches_any(identity.providers, address)
        )

    def mirrors_for(self, address: ProviderAddress) -> tuple[TrustedMirror, ...]:
        return tuple(rule for policy in self.layers for rule in policy.mirrors if _matches_any(rule.providers, address))

    def requirements_for(self, address: ProviderAddress) -> tuple[PolicyRequirement, ...]:
        return tuple(
            rule for policy in self.layers for rule in policy.requirements if _matches_any(rule.providers, address)
        )

    def list_files_without_pin(self, address: ProviderAddress, fingerprint: str) -> list[str]:
        """Return the files that pin only other keys. A moved root also has the policy of its old path."""
        names: list[str] = []
        for layer in self.layers:
            pinned = {key.fingerprint for key in layer.keys_for(address)}
            if pinned and fingerprint not in pinned and not layer.superseded_on:
                names += layer.file_names
        return list(dict.fromkeys(names))

    def denials_for(self, address: ProviderAddress, version: Version) -> tuple[DenyRule, ...]:
        """Return the rules that cover a release. One with a `signing_key` denies it only if that key signed it."""
        return self.index_denials(address)(version)

    def index_denials(self, address: ProviderAddress) -> _DenialsByVersion:
        """Return `denials_for` for one provider, to go through many of its versions."""
        return self._denials_by_provider(address)

    @cached_property
    def _denials_by_provider(self) -> Callable[[ProviderAddress], _DenialsByVersion]:
        own = [rule for policy in self.layers for rule in policy.denials]
        # A root that moves below a nested policy gets a ban from both its paths. That is one error.
        inherited = {rule.without_location(): rule for policy in self.layers for rule in policy.inherited_denials}
        for rule in own:
            inherited.pop(rule.without_location(), None)
        return _index_denials((*own, *inherited.values()))

    def find_denial(self, address: ProviderAddress, version: Version) -> DenyRule | None:
        """Return a rule that denies the release regardless of its signer."""
        return next((rule for rule in self.denials_for(address, version) if not rule.signing_key), None)

    def find_key_denial(self, address: ProviderAddress, fingerprint: str) -> DenyRule | None:
        """Return a rule that denies the key for every version of the provider."""
        for policy in self.layers:
            for rule in policy.all_denials:
                if rule.signing_key == fingerprint and rule.versions is None and rule.covers_provider(address):
                    return rule
        return None

    def denies_signers_of(self, address: ProviderAddress, version: Version) -> bool:
        """Return whether the release's signer has to be known to tell if the release is denied."""
        return any(rule.signing_key for rule in self.denials_for(address, version))

    def find_age_rule(self, address: ProviderAddress, version: Version) -> PolicyRequirement | None:
        """Return the block with the longest `min_age_days` that does not exempt the release."""
        rules = (rule for rule in self.requirements_for(address) if rule.limits_age_of(address, version))
        return max(rules, key=lambda rule: rule.min_age_days, default=None)

    def trusts_registry_hashes(self, address: ProviderAddress) -> bool:
        """Return whether every applicable policy accepts the provider's `h1` hashes from its origin registry."""
        return all(
            any(rule.trust_registry_hashes and _matches_any(rule.providers, address) for rule in policy.sources)
            for policy in self.layers
        )

    def adds_origin(self, address: ProviderAddress) -> bool:
        """Return whether a `sources` block has the provider checked at its origin registry in every run."""
        rules = (rule for policy in self.layers for rule in policy.sources)
        return any(rule.with_origin and _matches_any(rule.providers, address) for rule in rules)

    def spares_origin(self, address: ProviderAddress) -> bool:
        """Return whether every applicable policy trusts a mirror for the provider, or sets `with_origin = false`."""
        return all(
            any(rule.without_origin and _matches_any(rule.providers, address) for rule in policy.sources)
            or any(rule.trusted for rule in policy.mirrors_for(address))
            for policy in self.layers
        )

    def list_saved_mirrors(self, address: ProviderAddress) -> list[str]:
        rules = (rule for policy in self.layers for rule in policy.sources if _matches_any(rule.providers, address))
        return [location for rule in rules for location in rule.mirrors]

    def saves_oci_mirror(self, address: ProviderAddress) -> bool:
        return any(location.startswith("oci://") for location in self.list_saved_mirrors(address))

    def find_in_house_rule(self, address: ProviderAddress) -> Rule | None:
        """Return the location of a block that declares the provider as in-house, in any applicable policy."""
        blocks = (block for policy in self.layers for block in policy.sources if block.in_house)
        return next((block.rule for block in blocks if _matches_any(block.providers, address)), None)

    def requires_signed_hashes(self, address: ProviderAddress) -> bool:
        """Return whether a rule ties the provider's hashes to a signature. Only a download ties an `h1` to one."""
        requires_signature = any(rule.signed or rule.signatures for rule in self.requirements_for(address))
        return requires_signature or bool(self.keys_for(address))

    @property
    def platforms(self) -> frozenset[Platform]:
        """Every platform that some requirement names."""
        return frozenset(
            platform for policy in self.layers for rule in policy.requirements for platform in rule.platforms
        )


NO_POLICY: Final = Policy()
_NO_LOCATION: Final = Rule("", 0)


def combine_policies(policies: Iterable[Policy]) -> Policy:
    """Combine policies in order, dropping those with duplicate rules."""
    distinct: dict[Hashable, Policy] = {}
    for policy in policies:
        # The same file enforces other bans below another parent.
        enclosing_bans = frozenset(map(DenyRule.without_location, (*policy.enclosing_denials, *policy.all_denials)))
        rules = policy.rules, enclosing_bans
        kept = distinct.setdefault(rules, policy)
        if policy.file_name not in kept.file_names and not policy.superseded_on:
            distinct[rules] = replace(kept, copies=(*kept.copies, policy.file_name))
    first, *others = distinct.values() or (NO_POLICY,)
    return replace(first, also=tuple(others))


def _matches_any(patterns: tuple[ProviderPattern, ...], address: ProviderAddress) -> bool:
    return any(pattern.matches(address) for pattern in patterns)
