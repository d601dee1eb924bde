"""The JSON answer to why a hash is locked, `lockwarden.why/1`."""

from collections.abc import Iterable, Sequence
from typing import Literal, Self

from msgspec import Struct

from lockwarden.core.reports.json.provider import CommitJson
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import ToolJson
from lockwarden.core.reports.model.provenance import Answer, SigningKey, Status
from lockwarden.core.reports.model.suggested_commands import RepeatedOptions, complete_commands
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.signers.trusted_keys import KeyKind
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.values import Hash, ProblemCode, Severity


class LockedInJson(Struct, frozen=True, kw_only=True):
    """A lock file that has the hash."""

    path: str
    line: int | None
    added_in: CommitJson | None
    """Null if the hash is not committed, or the history is missing."""


class PinCommentJson(Struct, frozen=True, kw_only=True):
    """The comment above a pin. It is not verified."""

    reason: str
    author: str
    date: str


class SigningKeyJson(Struct, frozen=True, kw_only=True):
    """A key whose accepted signature covers `signed_hash`."""

    fingerprint: str
    standing: KeyKind
    pinned_in: str | None
    """The policy and the line of the pin."""
    comment: PinCommentJson | None

    @classmethod
    def from_model(cls, key: SigningKey) -> Self:
        comment = None
        if key.comment is not None:
            date = key.comment.pinned_on.isoformat()
            comment = PinCommentJson(reason=key.comment.reason, author=key.comment.author, date=date)
        pinned_in = None if key.pin is None else str(key.pin)
        return cls(fingerprint=key.fingerprint, standing=key.standing.kind, pinned_in=pinned_in, comment=comment)


class HashApprovalJson(Struct, frozen=True, kw_only=True):
    """The approval that applies to the hash. Its author and reason are not verified."""

    path: str
    line: int
    by: str
    reason: str
    until: str
    """The last valid day."""
    verdict: str
    """How the approver found the package to differ, as it is written in the file."""
    signed_by: str | None
    """The trusted signer of the approvals file."""

    @classmethod
    def from_model(cls, approval: Approval) -> Self:
        return cls(
            path=approval.path,
            line=approval.line,
            by=approval.by,
            reason=approval.reason,
            until=approval.expires_on.isoformat(),
            verdict=approval.verdict.text,
            signed_by=None if approval.signature is None else approval.signature.signer_label,
        )


class OtherFindingJson(Struct, frozen=True, kw_only=True):
    """Another finding of the release or its lock file."""

    code: ProblemCode
    severity: Severity
    message: str


class AnswerJson(Struct, frozen=True, kw_only=True):
    """The result for the lock files that agree."""

    address: str
    version: str
    platforms: list[str]
    status: Status
    lock_files: list[LockedInJson]
    confirmed_by: list[str]
    """The sources that confirm the hash."""
    confirmed_by_origin: bool
    """Whether the origin registry, or its proxy, is one of them."""
    served_by: list[str]
    """The sources whose package has this hash. Empty if no package was hashed."""
    signed_hash: str | None
    """The hash in the signed checksums: this one, or the zh of the archive that it was computed from."""
    keys: list[SigningKeyJson]
    other_signers: list[str]
    """The trusted signers of non-GPG signatures."""
    approval: HashApprovalJson | None
    causes: list[str]
    """Why the hash fails, or is unchecked."""
    hints: list[str]
    findings: list[OtherFindingJson]
    evidence: list[str]
    """With `--verbose`, the full evidence as text for display."""

    @classmethod
    def from_model(cls, answer: Answer, options: RepeatedOptions, evidence: Iterable[str]) -> Self:
        item, files = answer.provenance, answer.lock_files
        return cls(
            address=str(item.address),
            version=str(item.version),
            platforms=sorted(map(str, item.platforms)),
            status=item.status,
            lock_files=[
                LockedInJson(
                    path=file.path,
                    line=file.line,
                    added_in=None if file.commit is None else CommitJson.from_model(file.commit),
                )
                for file in files
            ],
            confirmed_by=list(item.sources),
            confirmed_by_origin=item.has_origin,
            served_by=list(item.package.served_by),
            signed_hash=None if item.package.signed_hash is None else item.package.signed_hash.text,
            keys=list(map(SigningKeyJson.from_model, item.keys)),
            other_signers=list(item.other_signers),
            approval=None if item.approval is None else HashApprovalJson.from_model(item.approval),
            causes=list(map(str, item.causes)),
            hints=[str(complete_commands(hint, (file.path for file in files), options)) for hint in item.hints],
            findings=[
                OtherFindingJson(code=finding.code, severity=finding.severity, message=str(finding.message))
                for finding in item.findings
            ],
            evidence=list(map(str, evidence)),
        )


class WhyJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden why --format json`.

    Version 1 may gain fields, but existing fields are never removed or redefined.
    """

    schema: Literal["lockwarden.why/1"] = "lockwarden.why/1"
    tool: ToolJson
    exit_code: ExitCode
    """0: passed. 1: findings, or no root locks the hash. 2: the hash is ambiguous. 3: verification incomplete."""
    hashes: list[str]
    """The locked hashes that match the argument. There are answers only if exactly one does."""
    answers: list[AnswerJson]
    unreadable: list[str]
    """The lock files that could not be searched."""


def render_why_json(
    hashes: Sequence[Hash], answers: list[AnswerJson], unreadable: Iterable[str], exit_code: ExitCode, *, version: str
) -> str:
    document = WhyJson(
        tool=ToolJson(version=version),
        exit_code=exit_code,
        hashes=[hash_.text for hash_ in hashes],
        answers=answers,
        unreadable=list(unreadable),
    )
    return format_json(document)
