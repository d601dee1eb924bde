"""Load the working tree's policy and approvals, which apply when there is no base revision."""

from __future__ import annotations

import hashlib
import shlex
from collections.abc import Callable, Iterator
from pathlib import Path

from msgspec import Struct

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.git.paths import way_of
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.context import StandardFile
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.line_ends import with_line_feeds
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.files.approvals_files import approvals_path, read_approvals_file, read_signature_file
from lockwarden.core.workspace.files.policy_files import (
    FoundPolicy,
    SearchedPolicy,
    named_from,
    not_there,
    read_named,
    search_policy,
)


def sha256_of(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


class StandardsOnDisk(Struct, frozen=True, kw_only=True):
    """The policy and approvals on disk for one lock file."""

    found: FoundPolicy | None
    policy: Policy
    approvals: Approvals
    approvals_path: Path
    signature: bytes | None
    """The approvals file's detached signature, or None if either is missing."""
    problems: tuple[Problem, ...]

    @property
    def outside(self) -> bool:
        """Whether the user selected a policy that no change to the repository can modify."""
        return self.found is not None and not self.found.in_reach

    @property
    def policy_place(self) -> tuple[Path, bytes] | None:
        """The policy's path and normalized contents, or None."""
        return None if self.found is None else (self.found.path, with_line_feeds(self.found.data))

    @property
    def approvals_place(self) -> tuple[Path, bytes] | None:
        """The approvals file's path and normalized contents, or None."""
        return (self.approvals_path, with_line_feeds(self.approvals.data)) if self.approvals.path else None

    @property
    def policy_files(self) -> tuple[StandardFile, ...]:
        """The policy's report entry, if any."""
        policy_file = self.found
        if policy_file is None:
            return ()
        return (
            StandardFile(path=policy_file.name, digest=sha256_of(policy_file.data), outside=not policy_file.in_reach),
        )


def on_disk(
    place: Path,
    root: Path | None,
    named: tuple[str, str] | None,
    directory: Path,
    *,
    read: Callable[[FoundPolicy], Policy],
    lenient: bool,
) -> StandardsOnDisk:
    """Load a lock file's policy and approvals from disk. Raises PolicyError or ApprovalsError.

    A missing explicit policy is an error, unless `lenient` is set and its path is inside the repository.
    """
    if named is None:
        result = search_policy(place, root=root)
    else:
        text, chosen_by = named
        path = named_from(directory, text)
        untrusted = root is not None and way_of(path, root).enters
        result = SearchedPolicy(found=read_named(path, text, chosen_by, in_reach=untrusted))
        if result.found is None and not (lenient and untrusted):
            raise not_there(text, chosen_by)
    policy_file = result.found
    approvals = read_approvals_file(place, root=root)
    approvals_file = approvals_path(place, root=root)
    return StandardsOnDisk(
        found=policy_file,
        policy=NO_POLICY if policy_file is None else read(policy_file),
        approvals=approvals,
        approvals_path=approvals_file,
        signature=read_signature_file(approvals_file) if approvals.path else None,
        problems=tuple(_passed_over(result)),
    )


def _passed_over(searched: SearchedPolicy) -> Iterator[Problem]:
    for path in searched.anothers:
        yield Problem(
            code=ProblemCode.POLICY_OF_ANOTHER_USER,
            severity=Severity.WARNING,
            message=f"the policy {path} was not enforced because another user owns it",
            hint=Hint(
                f"if you trust the policy, change its owner or use `--policy {shlex.quote(str(path))}`",
                Action.SELECT_POLICY,
            ),
        )
