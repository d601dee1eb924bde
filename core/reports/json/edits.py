"""What `upgrade` or `fix` has changed, in the JSON report."""

from typing import Self

from msgspec import Struct

from lockwarden.core.reports.json.upgrades import SignerComparison
from lockwarden.core.reports.model.edits import ConstraintEdit, EditKind, Edits, Hold, ReleaseEdit
from lockwarden.core.reports.model.json_values import HexDigits
from lockwarden.core.review.listing.release_notes import find_release_notes


class ReleaseEditJson(Struct, frozen=True, kw_only=True):
    """One kind of change to one release, in any number of lock files."""

    address: str
    version: str
    kind: EditKind
    old_versions: list[str]
    """Empty unless the version changed."""
    major: bool
    unstable_minor: bool
    """Whether a lock file changes the minor version of a 0.x release, which may be incompatible."""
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
        warnings = (warning for edit in release.entries for warning in (*edit.warnings, *edit.coded_warnings))
        return cls(
            address=str(release.address),
            version=str(release.version),
            kind=release.kind,
            old_versions=list(map(str, release.old_versions)),
            major=release.is_major,
            unstable_minor=release.is_unstable_minor,
            paths=sorted(release.paths),
            signers=sorted(release.signers),
            signer=signer,
            release_notes=next(filter(None, map(find_release_notes, audits)), None),
            added_hashes=sorted({str(hash_) for edit in release.entries for hash_ in edit.added}),
            removed_hashes=sorted({str(hash_) for edit in release.entries for hash_ in edit.removed}),
            warnings=list(dict.fromkeys(map(str, warnings))),
        )


class ConstraintEditJson(Struct, frozen=True, kw_only=True):
    """A version constraint that `--edit-constraints` has changed, or would change in a dry run."""

    address: str
    path: str
    line: int
    before: str
    after: str

    @classmethod
    def from_model(cls, edit: ConstraintEdit) -> Self:
        return cls(address=str(edit.address), path=edit.file.path, line=edit.line, before=edit.before, after=edit.after)


class NewerReleaseJson(Struct, frozen=True, kw_only=True):
    """A provider's newest release that `--level` has ruled out."""

    address: str
    version: str


class BlockingConstraintJson(Struct, frozen=True, kw_only=True):
    """A constraint that excludes a newer version."""

    constraint: str
    location: str
    obstacle: str | None
    """Why `--edit-constraints` cannot change it. Null if no reason is known."""


class HoldJson(Struct, frozen=True, kw_only=True):
    """A root that a constraint keeps on an older version."""

    address: str
    version: str
    newest: str
    constraint: str
    location: str
    """The file and line of the constraint."""
    path: str
    """The root's lock file."""
    blocking: list[BlockingConstraintJson]
    """All the constraints that hold the root back. `constraint` and `location` describe the first."""

    @classmethod
    def from_model(cls, hold: Hold) -> Self:
        blocking = [
            BlockingConstraintJson(
                constraint=str(item.constraints), location=item.file_location, obstacle=item.obstacle or None
            )
            for item in hold.constraints
        ]
        return cls(
            address=str(hold.address),
            version=str(hold.version),
            newest=str(hold.newest),
            constraint=blocking[0].constraint,
            location=blocking[0].location,
            path=hold.path,
            blocking=blocking,
        )


class EditsJson(Struct, frozen=True, kw_only=True):
    """The changes. The rest of the report describes the lock files after them."""

    dry_run: bool
    paths: list[str]
    """The lock files that were written, or that a dry run would write."""
    releases: list[ReleaseEditJson]
    constraints: list[ConstraintEditJson]
    beyond_level: list[NewerReleaseJson]
    holds: list[HoldJson]
    remarks: list[str]
    """Other reasons why a newer version was not selected, such as its age, and warnings about `--exclude`."""
    only_named_providers: bool
    """Whether other providers, and the lock files that have only those, were left out without being checked."""
    outage: bool = False
    """Whether a registry, mirror or module host that did not respond, or refused access, may have changed the result.

    Examples are a timeout and HTTP 401, 403, 429 or 5xx. HTTP 404 and an unreadable configuration are not outages.
    Nor is a module's HTTP 403, unless it is a rate limit.
    """

    @classmethod
    def from_model(cls, edits: Edits) -> Self:
        return cls(
            dry_run=edits.is_dry_run,
            paths=[file.path for file in edits.files],
            releases=list(map(ReleaseEditJson.from_model, edits.group_by_release())),
            constraints=list(map(ConstraintEditJson.from_model, edits.constraints)),
            beyond_level=[
                NewerReleaseJson(address=str(address), version=str(version))
                for address, version in edits.beyond_level.items()
            ],
            holds=list(map(HoldJson.from_model, edits.holds)),
            remarks=list(map(str, (*edits.remarks, *edits.exclusions.warnings))),
            only_named_providers=edits.is_limited_to_providers,
            outage=edits.has_outage,
        )
