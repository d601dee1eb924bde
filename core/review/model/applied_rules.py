"""The policy and the approvals that apply to a lock file, and the files that they come from."""

from functools import lru_cache

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.trust.approvals.model import MAX_CACHED_VERSIONS, NO_APPROVALS, Approvals, DocumentVerdict
from lockwarden.core.trust.policy.model import NO_POLICY, Policy


class ContextFile(Struct, frozen=True, kw_only=True):
    """Identifies a policy or approvals file in reports."""

    path: str
    """Display path."""
    digest: str
    """SHA-256 of its bytes, in hexadecimal digits."""
    commit: str = ""
    """The commit that the file was read from. Empty for a file on disk."""
    revision: str = ""
    """The display name of that commit. Empty for a file on disk."""
    merge_base_with: str = ""
    """The base revision's name, if the file was read from the merge base rather than from that revision itself."""
    outside: bool = False
    """Whether the user supplied the file from outside the repository, where a change cannot modify it."""
    proposed: bool = False
    """Whether the file comes from the change under review and so does not apply."""
    signature: DocumentVerdict | None = None
    """For an approvals file, the result of verifying its signature, if it has one."""


class Rules(Struct, frozen=True, kw_only=True):
    """With a base, they are read from the base."""

    policy: Policy = NO_POLICY
    approvals: Approvals = NO_APPROVALS
    policy_files: tuple[ContextFile, ...] = ()
    """The files in force, followed by the proposed ones."""
    approval_files: tuple[ContextFile, ...] = ()
    policy_on_disk: Policy | None = None
    """The working tree's policy, if it is not the one in force."""
    approvals_on_disk: Approvals | None = None
    """The working tree's approvals, if they are not the ones in force."""
    parent_approvals: Approvals = NO_APPROVALS
    """In a submodule with its own approvals, those in force that come from the parent repository."""

    @property
    def editable_policy(self) -> Policy:
        """The policy in the working tree."""
        if self.policy_on_disk is None:
            return self.policy
        return self.policy_on_disk

    @property
    def editable_approvals(self) -> Approvals:
        """The approvals in the working tree."""
        if self.approvals_on_disk is None:
            return self.approvals
        return self.approvals_on_disk

    def without_revoked_approvals(self) -> Rules:
        """Drop the approvals that the working tree no longer has, as when the other side of a merge deleted them."""
        return replace(self, approvals=_keep_remaining(self.approvals, self.editable_approvals, self.parent_approvals))


@lru_cache(maxsize=MAX_CACHED_VERSIONS)  # With a copy, each root would build its own index of the records.
def _keep_remaining(approvals: Approvals, *remaining: Approvals) -> Approvals:
    """Keep the records of which every hash is still approved in one of the `remaining` files."""
    kept = {(item.address, item.version, hash_) for file in remaining for item in file.records for hash_ in item.hashes}
    records = []
    for record in approvals.records:
        is_kept = all((record.address, record.version, hash_) in kept for hash_ in record.hashes)
        if is_kept:
            records.append(record)
    return replace(approvals, records=tuple(records))
