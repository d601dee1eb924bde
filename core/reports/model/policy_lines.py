"""Describe the policy and approvals files that were applied.

The revision and digest are included because the change under review may have a different file at the same path.
"""

from collections.abc import Iterable, Iterator

from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.review.model.context import ReviewContext

_DIGITS = 12
"""The displayed length of commit IDs and digests. JSON reports have the full values."""
ON_DISK = "working tree"
OUTSIDE = "outside"
"""The location of a user-supplied file outside the repository."""


def get_read_location(file: ContextFile) -> str:
    """Return the commit ID that the file was read from, `ON_DISK` or `OUTSIDE`."""
    return OUTSIDE if file.outside else file.commit or ON_DISK


def describe_context(context: ReviewContext) -> str:
    """List the applied and proposed policy and approvals files."""
    parts = [
        _describe_files("policy", "no policy", (file for file in context.rules.policy_files if not file.proposed)),
        _describe_files(
            "approvals", "no approvals", (file for file in context.rules.approval_files if not file.proposed)
        ),
    ]
    proposed = [file for file in (*context.rules.policy_files, *context.rules.approval_files) if file.proposed]
    if proposed:
        parts.append(f"changed files that apply only after the merge: {', '.join(map(_describe_file, proposed))}")
    return "; ".join(parts)


def describe_policy_files(label: str, files: Iterable[ContextFile]) -> str:
    """List the files after a label, or return an empty string if there are none."""
    return _describe_files(label, "", files)


def _describe_files(label: str, fallback: str, files: Iterable[ContextFile]) -> str:
    descriptions = " and ".join(map(_describe_file, files))
    return f"{label} {descriptions}" if descriptions else fallback


def _describe_file(file: ContextFile) -> str:
    location = f"{file.revision}, {file.commit[:_DIGITS]}" if file.commit else get_read_location(file)
    return f"{file.path} ({location}, sha256 {file.digest[:_DIGITS]}{_describe_signature(file)})"


def _describe_signature(file: ContextFile) -> str:
    """Name the signer of an approvals file, or say why its signature was rejected."""
    signature = file.signature
    if signature is None:
        return ""
    if signature.is_accepted:
        return f", serial {signature.serial}, signed by {signature.signer_label}"
    if signature.replayed:
        reason = "superseded approvals file"
    elif signature.age_unknown:
        reason = "the Git history is incomplete, so newer approvals may exist"
    else:
        reason = signature.state.label
    return f", signature not accepted: {reason}"


def group_paths_by_context(result: RunResult) -> dict[str, list[str]]:
    """Group lock file paths by the description of their policy and approvals."""
    groups: dict[str, list[str]] = {}
    for file in result.files:
        if file.review is not None:
            groups.setdefault(describe_context(file.review.context), []).append(file.path)
    return groups


def format_context_lines(result: RunResult) -> Iterator[str]:
    """Yield a line per set of policy and approvals, naming the lock files if the sets differ."""
    groups = group_paths_by_context(result)
    for line, paths in groups.items():
        more = f" and {len(paths) - 1} more" if len(paths) > 1 else ""
        yield f"Checked with{f' ({paths[0]}{more})' if len(groups) > 1 else ''}: {line}"
