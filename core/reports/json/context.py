"""JSON models for the base revision, changes, policies and approvals."""

from typing import Annotated, Self

from msgspec import Meta, Struct

from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme
from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.reports.model.json_values import Time, encode_hashes, encode_time
from lockwarden.core.reports.model.module_findings import LocatedModuleFinding
from lockwarden.core.reports.model.policy_lines import get_read_location
from lockwarden.core.review.changes.kinds import Change, ChangeKind
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.trust.approvals.model import Approval, ApprovalSignature, DocumentVerdict
from lockwarden.core.values import Severity


class LoudestJson(Struct, frozen=True, kw_only=True):
    """The top finding: the most severe error or, if there is none, a warning about a change to the lock file."""

    code: str
    """A problem code or verdict."""
    severity: Annotated[Severity, Meta(extra_json_schema={"enum": ["error", "warning"]})]
    name: str
    """A short title for display. The wording may change."""
    path: str
    """The path of the lock file or configuration file that the finding is in."""
    address: str | None
    """The provider address. Null if the finding is about the whole lock file or a module."""
    version: str | None
    message: str

    @classmethod
    def from_model(cls, located: LocatedFinding | LocatedModuleFinding | None) -> Self | None:
        if located is None:
            return None
        provider = located.provider if isinstance(located, LocatedFinding) else None
        return cls(
            code=located.finding.code,
            severity=located.finding.severity,
            name=located.finding.name,
            path=located.path,
            address=None if provider is None else str(provider.address),
            version=None if provider is None else str(provider.entry.version),
            message=located.finding.message,
        )


class BaseSideJson(Struct, frozen=True, kw_only=True):
    """A revision that the lock file is compared with."""

    name: str
    """The revision as passed to --base, or the name of one parent of a merge in progress."""
    ref: str
    """The full ref, such as refs/remotes/origin/main. Empty for a commit ID or a merge parent without a ref."""
    commit: str
    """The full commit ID."""
    present: bool
    """Whether the lock file exists at this revision, even if it is unreadable."""
    unreadable: str
    """Why the lock file could not be read and compared, or an empty string."""
    renamed_from: str
    """The lock file's path at this revision. Empty if it was not renamed."""

    @classmethod
    def from_model(cls, side: BaseSide) -> Self:
        return cls(
            name=side.name,
            ref=side.ref,
            commit=side.commit,
            present=side.lock_file is not None or bool(side.unreadable),
            unreadable=side.unreadable,
            renamed_from=side.renamed_from,
        )


class RemovedJson(Struct, frozen=True, kw_only=True):
    """A `provider` block that was removed from the lock file since the base revision."""

    address: str
    version: str
    hashes: list[str]


class BaseJson(Struct, frozen=True, kw_only=True):
    """The Git revision that the lock file is compared with (--base)."""

    sides: list[BaseSideJson]
    """The base revision, or both parents of a merge in progress."""
    removed: list[RemovedJson]
    """Providers that are locked in every base revision but are no longer in the lock file."""

    @classmethod
    def from_model(cls, review: Review) -> Self | None:
        sides = review.context.sides
        if not sides:
            return None
        return cls(
            sides=[BaseSideJson.from_model(side) for side in sides],
            removed=[
                RemovedJson(
                    address=str(provider.address),
                    version=str(provider.version),
                    hashes=encode_hashes(provider.hash_set),
                )
                for provider in review.removed
            ],
        )


class ApprovalsSignatureJson(Struct, frozen=True, kw_only=True):
    """The result of verifying an approvals file's signature."""

    scheme: SignatureScheme | None
    """The type of signature. Null if unknown."""
    signer: str
    """The signing key, as a fingerprint or a full public key. Empty if unknown."""
    owner: str
    """The key's owner according to the policy or allowed signers file. May be empty."""
    state: EvidenceState
    detail: str
    """Why the signature failed verification, or why the approvals file may be an outdated copy. Otherwise empty."""
    serial: int
    """The approvals file's serial number, which increases each time it is signed. 0 if it has none."""
    counts: bool
    """Whether the signature is accepted.

    It must be valid, every applicable policy must list its key, and the approvals file must not be an outdated copy.
    """

    @classmethod
    def from_model(cls, verdict: DocumentVerdict | None) -> Self | None:
        if verdict is None:
            return None
        return cls(
            scheme=verdict.scheme,
            signer=verdict.signer,
            owner=verdict.owner,
            state=verdict.state,
            detail=verdict.detail or verdict.replayed or verdict.age_unknown,
            serial=verdict.serial,
            counts=verdict.is_accepted,
        )


class StandardFileJson(Struct, frozen=True, kw_only=True):
    """A policy or approvals file that was read."""

    path: str
    revision: str
    """Where the file was read from: a full commit ID, "working tree", or "outside" if it is not in the repository."""
    name: str
    """The name of the Git revision that the file was read from. Empty for a file on disk."""
    digest: Annotated[str, Meta(pattern="^[0-9a-f]{64}$")]
    """SHA-256 of the file."""
    proposed: bool
    """True if this version of the file comes from the change under review and was not applied."""
    signature: ApprovalsSignatureJson | None
    """The signature of an approvals file. Null for a policy and for unsigned approvals."""

    @classmethod
    def from_model(cls, file: ContextFile) -> Self:
        return cls(
            path=file.path,
            revision=get_read_location(file),
            # Programs read this value, so it is independent of the display name.
            name=f"where this branch left {file.merge_base_with}" if file.merge_base_with else file.revision,
            digest=file.digest,
            proposed=file.proposed,
            signature=ApprovalsSignatureJson.from_model(file.signature),
        )


class StandardsJson(Struct, frozen=True, kw_only=True):
    """The policy and approvals files for a lock file.

    With --base, the files in the base revision apply. Changed versions that were not applied are marked `proposed`.
    """

    policies: list[StandardFileJson]
    """The policy files that were applied, followed by changed versions that were not."""
    approvals: list[StandardFileJson]
    """The approvals files that were applied, followed by changed versions that were not."""

    @classmethod
    def from_model(cls, context: ReviewContext) -> Self:
        return cls(
            policies=[StandardFileJson.from_model(file) for file in context.rules.policy_files],
            approvals=[StandardFileJson.from_model(file) for file in context.rules.approval_files],
        )


class ChangeJson(Struct, frozen=True, kw_only=True):
    """A change to a `provider` block since the base revision. Also listed in `problems`."""

    kind: ChangeKind
    severity: Severity
    message: str
    hint: str
    """The suggested action. May be empty."""

    @classmethod
    def from_model(cls, change: Change) -> Self:
        return cls(kind=change.kind, severity=change.severity, message=change.message, hint=change.hint)


class RecordSignatureJson(Struct, frozen=True, kw_only=True):
    """A valid signature on the approvals file, made with a key that every applicable policy lists."""

    scheme: SignatureScheme
    signer: str
    """The signing key, as a fingerprint or a full public key."""
    owner: str
    """The key's owner according to the policy or allowed signers file. May be empty."""
    serial: int
    """The approvals file's serial number, which increases each time it is signed."""
    rules: list[str]
    """The locations in policies or allowed signers files that list the key."""

    @classmethod
    def from_model(cls, signature: ApprovalSignature | None) -> Self | None:
        if signature is None:
            return None
        return cls(
            scheme=signature.scheme,
            signer=signature.signer,
            owner=signature.owner,
            serial=signature.serial,
            rules=[*signature.rules],
        )


class ApprovalJson(Struct, frozen=True, kw_only=True):
    """A reviewer's unexpired approval of a hash. Hashes with the verdict `disowned` cannot be approved."""

    by: str
    """The approver's name, as written in the approvals file."""
    at: Time
    until: str
    """The last day on which the approval is valid. Defaults to one year after it was made."""
    reason: str
    record: str
    """The file and line where the approval is recorded."""
    platform: str | None
    """The platform stated in the approval, if any."""
    signature: RecordSignatureJson | None
    """The accepted signature on the approval. If null, the name in `by` is unverified."""

    @classmethod
    def from_model(cls, approval: Approval) -> Self:
        return cls(
            by=approval.by,
            at=encode_time(approval.at),
            until=approval.expires_on.isoformat(),
            reason=approval.reason,
            record=str(approval),
            platform=None if approval.platform is None else str(approval.platform),
            signature=RecordSignatureJson.from_model(approval.signature),
        )
