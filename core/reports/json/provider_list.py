"""JSON models for `lockwarden.list/1`."""

from typing import Literal, Self

from msgspec import Struct

from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import HexDigits, ProblemJson, SourceJson, ToolJson
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.listing.model import Column, ListedRelease, ProviderList, ProviderUse, ReleaseSigner
from lockwarden.core.review.signers.trusted_keys import KeyKind
from lockwarden.core.values import Version


class SignerJson(Struct, frozen=True, kw_only=True):
    """A key whose signature of the release's checksums was verified."""

    fingerprint: HexDigits
    """The primary key's fingerprint."""
    signing_fingerprint: HexDigits
    """The fingerprint of the key or subkey that made the signature."""
    standing: KeyKind
    """Whether the key is official, or pinned or denied by the policy."""
    state: SignatureState
    accepted: bool
    """False if the key was revoked, for example."""

    @classmethod
    def from_model(cls, signer: ReleaseSigner) -> Self:
        return cls(
            fingerprint=signer.fingerprint,
            signing_fingerprint=signer.signing_fingerprint,
            standing=signer.standing,
            state=signer.state,
            accepted=signer.is_accepted,
        )


class RequirementJson(Struct, frozen=True, kw_only=True):
    """A place in the configuration that requires the provider."""

    path: str
    line: int
    constraint: str | None
    """Empty if there is no version constraint, and null if it cannot be read."""
    module: str | None
    """The remote module that has the requirement. `path` and `line` then locate its call."""


class UseJson(Struct, frozen=True, kw_only=True):
    """A root that locks the release."""

    root: str | None
    """Null for a lock file that no root uses."""
    lock_file: str
    line: int
    """The first line of the entry in the lock file."""
    required_at: list[RequirementJson]

    @classmethod
    def from_model(cls, use: ProviderUse) -> Self:
        places = [
            RequirementJson(path=place.path, line=place.line, constraint=place.constraint, module=place.module or None)
            for place in use.required_at
        ]
        return cls(root=use.root, lock_file=use.lock_file, line=use.line, required_at=places)


class NoteJson(Struct, frozen=True, kw_only=True):
    """Why a field has no value, or an uncertain one."""

    field: Column
    message: str
    hint: str
    """May be empty."""


class ReleaseJson(Struct, frozen=True, kw_only=True):
    """A locked release. It appears more than once if its roots differ in their constraints or policies."""

    provider: str
    version: str
    allowed: str | None
    """The version that `lockwarden upgrade` would choose. If null, `notes` says why."""
    latest: str | None
    """The newest version that the sources list, not counting pre-releases unless there is nothing else."""
    latest_denied: bool
    latest_in_major: str | None
    """The newest release of the locked major version that is not denied. Null if none is known."""
    signers: list[SignerJson]
    signer_known: bool
    """If false, any key may have signed the release. If true without `signers`, the release is unsigned."""
    denials: list[ProblemJson]
    """The `deny` rules of the policy that the release breaks."""
    notes: list[NoteJson]
    uses: list[UseJson]

    @classmethod
    def from_model(cls, row: ListedRelease) -> Self:
        return cls(
            provider=str(row.provider),
            version=str(row.version),
            allowed=_encode_version(row.allowed),
            latest=_encode_version(row.latest),
            latest_denied=row.is_latest_denied,
            latest_in_major=_encode_version(row.latest_in_major),
            signers=list(map(SignerJson.from_model, row.signers)),
            signer_known=row.is_signer_known,
            denials=list(map(ProblemJson.from_problem, row.denials)),
            notes=[NoteJson(field=note.column, message=note.message, hint=note.hint) for note in row.notes],
            uses=list(map(UseJson.from_model, row.uses)),
        )


class UnreadableFileJson(Struct, frozen=True, kw_only=True):
    """A lock file whose releases are not listed."""

    path: str
    problems: list[ProblemJson]


class ProviderListJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden list --format json`. The command does not check the locked hashes.

    Version 1 may gain fields, but existing fields are never removed or redefined.
    """

    schema: Literal["lockwarden.list/1"] = "lockwarden.list/1"
    tool: ToolJson
    exit_code: ExitCode
    """0 complete, 1 `init` would reject a signature, 2 unreadable lock file, 3 incomplete. A denial gives 0."""
    sources: list[SourceJson]
    lock_files: list[str]
    """The lock files that were read."""
    releases: list[ReleaseJson]
    """`--key` and `--outdated` keep the releases that they cannot rule out, such as those whose signer is unknown."""
    unlocked_roots: list[str]
    """The roots that require a selected provider but do not lock it, so that `init` may install any version."""
    unreadable: list[UnreadableFileJson]


def render_provider_list_json(listing: ProviderList, *, version: str) -> str:
    unreadable = [
        UnreadableFileJson(path=file.path, problems=list(map(ProblemJson.from_problem, file.problems)))
        for file in listing.unreadable
    ]
    document = ProviderListJson(
        tool=ToolJson(version=version),
        exit_code=listing.exit_code,
        sources=list(map(SourceJson.from_source, listing.sources)),
        lock_files=list(listing.paths),
        releases=list(map(ReleaseJson.from_model, listing.releases)),
        unlocked_roots=list(listing.unlocked_roots),
        unreadable=unreadable,
    )
    return format_json(document)


def _encode_version(version: Version | None) -> str | None:
    return None if version is None else str(version)
