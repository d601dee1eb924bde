"""Data model of the approvals file and the verdict on its signature."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from datetime import date, datetime, timedelta
from functools import cached_property
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version

DEFAULT_VALIDITY: Final = timedelta(days=365)
"""Lifetime of an approval that has no `until` date."""
RENEWAL_PERIOD: Final = timedelta(days=30)
"""The last days of an approval, in which `check` warns and the mirror review renews it."""
_MAX_CLOCK_SKEW: Final = timedelta(days=1)
MAX_BYTES: Final = 4 * 1024 * 1024
"""Maximum file size. One record takes a few hundred bytes."""
MAX_CACHED_VERSIONS: Final = 4
"""All roots share the file. Caches hold its versions on disk, at the base's tip, at the merge base and in a merge."""
APPROVALS_FILE: Final = ".lockwarden/approvals.hcl"
SIGNATURE_FILES: Final = (f"{APPROVALS_FILE}.sig", f"{APPROVALS_FILE}.minisig")
"""Detached signature paths: `.sig` for ssh-keygen and signify, `.minisig` for minisign."""


class DocumentVerdict(Struct, frozen=True, kw_only=True):
    """The result of verifying the signature on an approvals file."""

    state: EvidenceState
    scheme: SignatureScheme | None = None
    """None if the signature could not be parsed."""
    signer: str = ""
    """The fingerprint or full public key, or the key ID of an unknown key. May be empty."""
    owner: str = ""
    """The key's owner according to the policy or allowed signers file."""
    detail: str = ""
    """Short reason for the state. Empty for a good signature."""
    serial: int = 0
    replayed: str = ""
    """Why the file is considered a replay of an older version. If set, even a good signature is rejected."""
    age_unknown: str = ""
    """Why a replay cannot be ruled out. Treated like a replay."""

    @property
    def is_accepted(self) -> bool:
        """Whether the signature is good, every applicable policy trusts the key, and a replay is ruled out."""
        return self.state is EvidenceState.GOOD and not self.replayed and not self.age_unknown

    @property
    def is_revoked(self) -> bool:
        return self.state is EvidenceState.KEY_REVOKED

    @property
    def signer_label(self) -> str:
        """The signer's display name, or an empty string if unknown."""
        return f"{self.owner} ({self.signer})" if self.owner else self.signer


class ApprovalSignature(Struct, frozen=True, kw_only=True):
    """A valid signature on the approvals file, by a key that every applicable policy trusts.

    It proves that the key signed the records, not that its owner reviewed them.
    """

    scheme: SignatureScheme
    signer: str
    """The key's fingerprint, or the whole key."""
    owner: str
    """The key's owner according to the policy or allowed signers file. May be empty."""
    serial: int
    rules: tuple[str, ...]
    """Locations of the policy rules or allowed signers lines that trust the key."""

    @property
    def signer_label(self) -> str:
        return f"{self.owner} ({self.signer})" if self.owner else self.signer


class Approval(Struct, frozen=True, kw_only=True):
    path: str
    """Display path of the approvals file and the verdict on its signature."""
    line: int
    address: ProviderAddress
    version: Version
    hashes: frozenset[Hash]
    verdict: ApprovalVerdict
    signers: tuple[str, ...]
    """Upper-case fingerprints of the keys that signed all the hashes. Older records have the release's signers."""
    by: str
    """The approver's Git identity. Not authenticated."""
    at: datetime
    reason: str
    until: date | None
    """The last valid day in UTC, if specified. See `expires_on`."""
    platform: Platform | None = None
    """The platform that the hashes belong to, if specified."""
    signature: ApprovalSignature | None = None
    """The accepted signature that covers this record, if any."""

    def __str__(self) -> str:
        return f"{self.path} line {self.line}"

    def is_valid_on(self, today: date) -> bool:
        return today <= self.expires_on and not self.is_future_dated(today)

    def is_due_for_renewal(self, today: date) -> bool:
        """Return whether the approval expires soon, or has expired."""
        return self.expires_on - today < RENEWAL_PERIOD

    @property
    def precedence(self) -> tuple[bool, date]:
        """Of several valid records, a signed one applies, and then the one that lasts longest."""
        return self.signature is not None, self.expires_on

    def is_future_dated(self, today: date) -> bool:
        """Return whether the record is dated in the future, which would extend its lifetime arbitrarily."""
        return self.at.date() - today > _MAX_CLOCK_SKEW

    def matches_platforms(self, platforms: frozenset[Platform]) -> bool:
        """Return whether the record can apply to a hash of `platforms`. An empty set means unknown."""
        return self.platform is None or not platforms or self.platform in platforms

    @property
    def expires_on(self) -> date:
        """The last valid day. Defaults to one year, because approvals are rarely revisited."""
        created_on = self.at.date()
        return self.until or (created_on + DEFAULT_VALIDITY if created_on.year < date.max.year else date.max)


class Approvals(Struct, frozen=True, kw_only=True, dict=True, cache_hash=True):
    """A parsed approvals file, with records in file order."""

    path: str = ""
    data: bytes = b""
    records: tuple[Approval, ...] = ()
    serial: int = 0
    """Incremented each time the file is signed. 0 if absent."""
    signer: str = ""
    """The principal to look up in the allowed signers file. May be empty."""

    def find_valid(
        self,
        address: ProviderAddress,
        version: Version,
        hash_: Hash,
        *,
        today: date,
        platforms: frozenset[Platform] = frozenset(),
    ) -> Approval | None:
        """Return the valid approval of this hash and version that has the highest `precedence`.

        `platforms` are the platforms that the hash is known to belong to.
        """
        matches = [
            approval for approval in self._find_all(address, version, hash_, platforms) if approval.is_valid_on(today)
        ]
        return max(matches, key=lambda approval: approval.precedence, default=None)

    def find_expired(
        self,
        address: ProviderAddress,
        version: Version,
        hash_: Hash,
        *,
        today: date,
        platforms: frozenset[Platform] = frozenset(),
    ) -> Approval | None:
        """Return the last expired or future-dated approval of the hash, unless a valid one exists."""
        matches = self._find_all(address, version, hash_, platforms)
        return None if any(approval.is_valid_on(today) for approval in matches) else next(reversed(matches), None)

    def list_for(self, address: ProviderAddress, version: Version) -> Sequence[Approval]:
        """Return the records of a release, including the expired ones."""
        return self._by_release.get((address, version), ())

    @cached_property
    def with_unknown_verdict(self) -> tuple[Approval, ...]:
        return tuple(record for record in self.records if not record.verdict.is_known)

    @cached_property
    def _by_release(self) -> Mapping[tuple[ProviderAddress, Version], Sequence[Approval]]:
        index: defaultdict[tuple[ProviderAddress, Version], list[Approval]] = defaultdict(list)
        for record in self.records:
            index[record.address, record.version].append(record)
        return dict(index)

    def _find_all(
        self, address: ProviderAddress, version: Version, hash_: Hash, platforms: frozenset[Platform]
    ) -> tuple[Approval, ...]:
        return tuple(
            approval
            for approval in self._by_hash.get((address, version, hash_), ())
            if approval.matches_platforms(platforms)
        )

    @cached_property
    def _by_hash(self) -> Mapping[tuple[ProviderAddress, Version, Hash], tuple[Approval, ...]]:
        """Index of records by hash. There may be thousands of both."""
        index: defaultdict[tuple[ProviderAddress, Version, Hash], list[Approval]] = defaultdict(list)
        for record in self.records:
            for hash_ in record.hashes:
                index[record.address, record.version, hash_].append(record)
        return {key: tuple(records) for key, records in index.items()}


NO_APPROVALS: Final = Approvals()


def normalize_approval(record: Approval) -> Approval:
    """Strip an approval's location and signature for comparison."""
    return replace(record, path="", line=0, signature=None)
