"""The summary of why a hash is locked. The command and the TUI lay out the same rows, and escape them."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from typing import Final, NamedTuple

from lockwarden.core.reports.model.hash_results import HashResult
from lockwarden.core.reports.model.provenance import Answer, LockedIn, Provenance, SigningKey, Status
from lockwarden.core.reports.model.release_groups import format_root
from lockwarden.core.reports.model.suggested_commands import NO_OPTIONS, RepeatedOptions, complete_commands
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.review.model.rows import UNKNOWN_PLATFORM
from lockwarden.core.review.signers.trusted_keys import KeyKind
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.trust.approvals.approver_verdicts import VerdictKind
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.text.amounts import format_count

LABEL_WIDTH: Final = 11
HELP: Final = "Help"
UNVERIFIED: Final = "Authors and reasons are not verified."
_SHORT_HASH_LENGTH: Final = 11
_SHORT_COMMIT_LENGTH: Final = 7
_MAX_ROWS: Final = 3
"""For commits, causes and the findings about other hashes."""
_DIFFERENCES: Final = {
    VerdictKind.DIFFERENT: "has other files than the publisher's package",
    VerdictKind.REPACKAGED: "has the publisher's files in another archive",
    VerdictKind.MIRROR_ONLY: "has no counterpart at the origin registry",
    VerdictKind.IDENTICAL: "is identical to the publisher's package",
}
_STANDINGS: Final = {KeyKind.REGISTRY_ONLY: "served by the registry. The policy has no pin for it"}


class Row(NamedTuple):
    label: str
    text: str


def format_summary(answer: Answer, options: RepeatedOptions = NO_OPTIONS) -> Iterator[str]:
    yield format_headline(answer.provenance)
    paths = [file.path for file in answer.lock_files]
    for label, text in list_rows(answer):
        yield f"{label:<{LABEL_WIDTH}}{complete_commands(text, paths, options) if label == HELP else text}"


def has_claims(answer: Answer) -> bool:
    """Return whether the summary quotes something that anyone with write access could have written."""
    provenance = answer.provenance
    has_commit = any(file.commit for file in answer.lock_files)
    return has_commit or provenance.approval is not None or any(key.comment for key in provenance.keys)


def format_headline(provenance: Provenance) -> str:
    release = f"{provenance.address.namespace}/{provenance.address.type} {provenance.version}"
    if provenance.label not in {"", UNKNOWN_PLATFORM}:
        release += f", {provenance.label}"
    return f"{_shorten(provenance.hash)}  {release}: {_describe_status(provenance)}"


def _describe_status(provenance: Provenance) -> str:
    sources = " and ".join(provenance.sources)
    if provenance.status is Status.APPROVED:
        return "approved"
    if provenance.status is Status.FAILED:
        return f"failed, {provenance.result.text}"
    if provenance.status is Status.UNCHECKED or provenance.result is HashResult.REPORTED or not sources:
        return provenance.result.text
    # A mirror can serve any package, so without the origin registry a match confirms less.
    return f"confirmed by {sources}" if provenance.has_origin else f"matches {sources}"


def list_rows(answer: Answer) -> Iterator[Row]:
    provenance = answer.provenance
    yield Row("Locked in", _name_roots(answer.lock_files))
    yield from _label("Added", list(_describe_commits(answer.lock_files)))
    if provenance.approval is not None:
        yield from _label("Approved", list(_describe_approval(provenance.approval)))
    if package := _describe_package(provenance):
        yield Row("Package", package)
    for key in provenance.keys:
        yield from _label("Key", list(_describe_key(key)))
    yield from _label("Signer", provenance.other_signers)
    yield from _label("Cause", provenance.causes[:_MAX_ROWS])
    yield from (Row(HELP, hint) for hint in provenance.hints)
    yield from _label("Also", list(_describe_findings(provenance)))


def _label(label: str, texts: Sequence[str]) -> Iterator[Row]:
    return (Row("" if index else label, text) for index, text in enumerate(texts))


def _shorten(hash_: Hash) -> str:
    return hash_.text if len(hash_.text) <= _SHORT_HASH_LENGTH else f"{hash_.text[:_SHORT_HASH_LENGTH]}…"


def _name_roots(files: Sequence[LockedIn]) -> str:
    first, *others = (format_root(file.path) for file in files)
    if len(others) > 1:
        return f"{first} and {format_count(len(others), 'other root')}"
    return " and ".join((first, *others))


def _describe_commits(files: Sequence[LockedIn]) -> Iterator[str]:
    """The oldest commit comes first. The others have usually copied its hash."""
    by_commit: defaultdict[HashCommit, list[LockedIn]] = defaultdict(list)
    for file in files:
        if file.commit is not None:
            by_commit[file.commit].append(file)
    commits = sorted(by_commit, key=lambda commit: commit.authored or datetime.max.replace(tzinfo=UTC))
    for commit in commits[:_MAX_ROWS]:
        parts = [commit.id[:_SHORT_COMMIT_LENGTH]]
        if len(by_commit[commit]) < len(files):
            parts[0] += f" in {_name_roots(by_commit[commit])}"
        if commit.authored is not None:
            parts.append(f"{commit.authored:%Y-%m-%d}")
        # The subject is last, so it cannot pass for part of the rest.
        yield f"{', '.join(parts)}, {commit.author}: {commit.subject}"
    if omitted := commits[_MAX_ROWS:]:
        yield f"and {format_count(len(omitted), 'later commit')} in the other roots"


def _describe_approval(approval: Approval) -> Iterator[str]:
    yield f"until {approval.expires_on}, in {approval}"
    yield f'"{approval.reason}" ({approval.by}, {approval.at:%Y-%m-%d})'
    if approval.signature is not None:
        yield f"the approvals file is signed by {approval.signature.signer_label}"


def _describe_package(provenance: Provenance) -> str:
    package, sources = provenance.package, " and ".join(provenance.package.served_by)
    note = ""
    if package.is_recorded:
        note = " (by the creator of the evidence bundle)"
    elif package.is_cached:
        note = " (cached)"

    if provenance.status is Status.APPROVED and provenance.approval is not None:
        served = f"served by {sources}{note}" if sources else "not found on any source in this run"
        if difference := _DIFFERENCES.get(provenance.approval.verdict.kind):
            return f"{served}. According to the approval, it {difference}"
        return f"{served}. The approval records no comparison with the publisher's package"
    if package.signed_hash == provenance.hash:
        return f"in the signed checksums, and computed from the package{note}" if sources else "in the signed checksums"
    if package.signed_hash is not None:
        return f"computed{note} from {_shorten(package.signed_hash)}, which is in the signed checksums"
    if provenance.status is not Status.CONFIRMED:
        return f"served by {sources}{note}" if sources else ""

    unsigned = "" if provenance.other_signers else ". No signature was verified for it"
    if sources:
        return f"served by {sources}{note}{unsigned}"
    return f"only listed, and not downloaded{unsigned}" if provenance.sources else ""


def _describe_key(key: SigningKey) -> Iterator[str]:
    standing = _STANDINGS.get(key.standing.kind, key.standing.text)
    if key.pin is not None:
        standing = f"pinned in {key.pin}" + (" (key from the policy)" if key.is_from_policy else "")
    elif key.pinned_on_branch:
        standing = f"pinned on {key.pinned_on_branch}, but not on this branch"
    yield f"{format_fingerprint(key.fingerprint[:8])} … {format_fingerprint(key.fingerprint[-8:])}, {standing}"
    if (comment := key.comment) is not None:
        yield f'"{comment.reason}" ({", ".join(filter(None, (comment.author, str(comment.pinned_on))))})'


def _describe_findings(provenance: Provenance) -> Iterator[str]:
    """An outage or a new key gives every hash of the release the same finding."""
    groups: defaultdict[tuple[Severity, ProblemCode, bool], list[str]] = defaultdict(list)
    for finding in provenance.findings:
        groups[finding.severity, finding.code, finding.is_about_hash].append(finding.message)
    for (severity, code, is_about_hash), messages in groups.items():
        # Beside a failing hash, the messages of its neighbours would mostly repeat its cause.
        if is_about_hash and (provenance.status is Status.FAILED or len(messages) >= _MAX_ROWS):
            yield f"{severity}[{code}]: {format_count(len(messages), 'other hash', 'other hashes')} of this release"
        else:
            yield from (f"{severity}[{code}]: {message}" for message in dict.fromkeys(messages))
