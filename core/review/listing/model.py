"""The result of `lockwarden list`. `lockwarden.api` publishes these types."""

from enum import StrEnum

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import SourceRef
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.signers.trusted_keys import KeyKind
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem


class Column(StrEnum):
    ALLOWED = "allowed"
    LATEST = "latest"
    SIGNERS = "signers"


class ListingNote(Struct, frozen=True, kw_only=True):
    """Why a column has no value, or an uncertain one."""

    column: Column
    message: str
    hint: str = ""
    exit_code: ExitCode = ExitCode.OK
    cause: Cause | None = None
    """Set if a source failed."""


class ReleaseSigner(Struct, frozen=True, kw_only=True):
    """A key whose signature of the release's checksums was verified."""

    fingerprint: str
    """Of the primary key."""
    signing_fingerprint: str
    """Of the key or subkey that made the signature."""
    standing: KeyKind
    state: SignatureState
    is_accepted: bool
    """False if the key was revoked, for example. `standing` says whether the policy trusts the key."""


class RequiredAt(Struct, frozen=True, kw_only=True):
    """A place in the configuration that requires a provider."""

    path: str
    line: int
    constraint: str | None
    """Empty if there is none, and None if it cannot be read."""
    module: str = ""
    """The remote module that has the requirement. `path` and `line` then locate its call."""


class ProviderUse(Struct, frozen=True, kw_only=True):
    """A root that locks a release."""

    root: str | None
    """None for a lock file that no root uses."""
    lock_file: str
    line: int
    required_at: tuple[RequiredAt, ...]


class ListedRelease(Struct, frozen=True, kw_only=True):
    """One row. A release has several rows if its roots differ in their constraints or policies."""

    provider: ProviderAddress
    version: Version
    allowed: Version | None = None
    """The version that `upgrade` would choose. If None, `notes` says why."""
    latest: Version | None = None
    """The newest version that the sources list, not counting pre-releases unless there is nothing else."""
    latest_in_major: Version | None = None
    """The newest release of the locked major version that is not denied, whatever the constraints allow."""
    is_latest_denied: bool = False
    is_latest_from_mirror: bool = False
    """Whether only mirrors listed versions, so that the origin registry may have a newer one."""
    signers: tuple[ReleaseSigner, ...] = ()
    is_signer_known: bool = False
    """If False, any key may have signed the release. If True without `signers`, the release is unsigned."""
    is_pinned_to_key: bool = False
    """In a search by key, whether the row is listed only because the policy pins that key for the provider."""
    denials: tuple[Problem, ...] = ()
    notes: tuple[ListingNote, ...] = ()
    uses: tuple[ProviderUse, ...] = ()

    @property
    def roots(self) -> tuple[str, ...]:
        return tuple(use.root for use in self.uses if use.root is not None)

    def has_failed(self, column: Column) -> bool:
        return any(note.column is column and note.exit_code is not ExitCode.OK for note in self.notes)


class UnreadableLockFile(Struct, frozen=True, kw_only=True):
    path: str
    problems: tuple[Problem, ...]


class ProviderList(Struct, frozen=True, kw_only=True):
    """The locked releases with their signers and newer versions. No locked hash was checked."""

    exit_code: ExitCode
    """0 complete, 1 `init` would reject a signature, 2 unreadable lock file, 3 incomplete. A denial gives 0."""
    releases: tuple[ListedRelease, ...]
    """A search keeps the rows that it cannot rule out, such as those whose signer is unknown."""
    paths: tuple[str, ...]
    """The lock files that were read."""
    unreadable: tuple[UnreadableLockFile, ...]
    unlocked_roots: tuple[str, ...]
    """The roots that require a selected provider but do not lock it, so that `init` may install any version."""
    sources: tuple[SourceRef, ...]
    is_latest_from_mirror: bool = False
    """Whether that is true of any release, including those that the search left out."""
    notices: tuple[str, ...] = ()
    """Messages about the run itself, such as skipped files."""
