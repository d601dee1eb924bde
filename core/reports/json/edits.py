"""What `upgrade` or `fix` has changed, in the JSON report."""

from typing import Self

from msgspec import Struct

from lockwarden.core.reports.json.upgrades import SignerComparison
from lockwarden.core.reports.model.edits import EditKind, Edits, Hold, ReleaseEdit
from lockwarden.core.reports.model.json_values import HexDigits
from lockwarden.core.review.release_notes import find_release_notes


class ReleaseEditJson(Struct, frozen=True, kw_only=True):
    """One kind of change to one release, in any number of lock files."""

    address: str
    version: str
    kind: EditKind
    old_versions: list[str]
    """Empty unless the version changed."""
    major: bool
    paths: list[str]
    signers: list[HexDigits]
    """The fingerprints of the keys whose signature of the release was verified and accepted."""
    signer: SignerComparison | None
    """Null unless the version changed."""
    release_notes: str | None
    """The release's page on GitHub. Null if it is not known."""
    added_hashes: list[str]
    removed_hashes: list[str]
    """The hashes that failed verification. The valid hashes of an old version are not listed."""
    warnings: list[str]

    @classmethod
    def from_model(cls, release: ReleaseEdit) -> Self:
        signer = None
        if (change := release.signer_change) is not None:
            signer = SignerComparison[change.name]
        audits = (provider.audit for _, provider in release.providers if provider.audit is not None)
        return cls(
            address=str(release.address),
            version=str(release.version),
            kind=release.kind,
            old_versions=list(map(str, release.old_versions)),
            major=release.is_major,
            paths=sorted(release.paths),
            signers=sorted(release.signers),
            signer=signer,
            release_notes=next(filter(None, map(find_release_notes, audits)), None),
            added_hashes=sorted({str(hash_) for edit in release.entries for hash_ in edit.added}),
            removed_hashes=sorted({str(hash_) for edit in release.entries for hash_ in edit.removed}),
            warnings=list(dict.fromkeys(str(warning) for edit in release.entries for warning in edit.warnings)),
        )


class HoldJson(Struct, frozen=True, kw_only=True):
    """A root that a constraint keeps on an older version."""

    address: str
    version: str
    newest: str
    constraint: str
    location: str
    """The file and line of the constraint."""

    @classmethod
    def from_model(cls, hold: Hold) -> Self:
        return cls(
            address=str(hold.address),
            version=str(hold.version),
            newest=str(hold.newest),
            constraint=hold.constraint,
            location=hold.location,
        )


class EditsJson(Struct, frozen=True, kw_only=True):
    """The changes. The rest of the report describes the lock files after them."""

    dry_run: bool
    paths: list[str]
    """The lock files that were written, or that a dry run would write."""
    releases: list[ReleaseEditJson]
    holds: list[HoldJson]
    remarks: list[str]
    """Other reasons why a newer version was not selected, such as its age."""
    only_named_providers: bool
    """Whether other providers, and the lock files that have only those, were left out without being checked."""

    @classmethod
    def from_model(cls, edits: Edits) -> Self:
        return cls(
            dry_run=edits.is_dry_run,
            paths=[file.path for file in edits.files],
            releases=list(map(ReleaseEditJson.from_model, edits.group_by_release())),
            holds=list(map(HoldJson.from_model, edits.holds)),
            remarks=list(map(str, edits.remarks)),
            only_named_providers=edits.is_limited_to_providers,
        )
