"""Describe the policy and approvals files that were applied.

The revision and digest are included because the change under review may have a different file at the same path.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.context import StandardFile, Standards

_DIGITS = 12
"""The displayed length of commit IDs and digests. JSON reports have the full values."""
ON_DISK = "working tree"
OUTSIDE = "outside"
"""The location of a user-supplied file outside the repository."""


def where_read(file: StandardFile) -> str:
    """Return the commit ID that the file was read from, `ON_DISK` or `OUTSIDE`."""
    return OUTSIDE if file.outside else file.commit or ON_DISK


def standards_line(standards: Standards) -> str:
    """List the applied and proposed policy and approvals files."""
    parts = [
        _those("policy", "no policy", (file for file in standards.policy_files if not file.proposed)),
        _those("approvals", "no approvals", (file for file in standards.approval_files if not file.proposed)),
    ]
    proposed = [file for file in (*standards.policy_files, *standards.approval_files) if file.proposed]
    if proposed:
        parts.append(f"proposed but not applied: {', '.join(map(_file, proposed))}")
    return "; ".join(parts)


def files_line(what: str, files: Iterable[StandardFile]) -> str:
    """List the files after a label, or return an empty string if there are none."""
    return _those(what, "", files)


def _those(what: str, none: str, files: Iterable[StandardFile]) -> str:
    descriptions = " and ".join(map(_file, files))
    return f"{what} {descriptions}" if descriptions else none


def _file(file: StandardFile) -> str:
    location = f"{file.revision}, {file.commit[:_DIGITS]}" if file.commit else where_read(file)
    return f"{file.path} ({location}, sha256 {file.digest[:_DIGITS]}{_signature(file)})"


def _signature(file: StandardFile) -> str:
    """Name the signer of an approvals file, or say why its signature was rejected."""
    signature = file.signature
    if signature is None:
        return ""
    if signature.counts:
        return f", serial {signature.serial}, signed by {signature.who}"
    reason = (
        "superseded file" if signature.replayed else "unknown age" if signature.age_unknown else signature.state.label
    )
    return f", signature not accepted: {reason}"


def by_standards(result: RunResult) -> dict[str, list[str]]:
    """Group lock file paths by the description of their policy and approvals."""
    groups: dict[str, list[str]] = {}
    for file in result.files:
        if file.review is not None:
            groups.setdefault(standards_line(file.review.standards), []).append(file.path)
    return groups


def standards_lines(result: RunResult) -> Iterator[str]:
    """Yield a line per set of policy and approvals, naming the lock files if the sets differ."""
    groups = by_standards(result)
    for line, paths in groups.items():
        more = f" and {len(paths) - 1} more" if len(paths) > 1 else ""
        yield f"Checked with{f' ({paths[0]}{more})' if len(groups) > 1 else ''}: {line}"
