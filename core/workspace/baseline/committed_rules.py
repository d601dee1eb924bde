"""Read the policy and the approvals that a check without a base would have used when the change branched off.

A check with a base also applies the rules at the base's tip. Those are left out here, because a rule that the base has
gained since then would look as if the change had removed it.
"""

import os
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.approvals.model import APPROVALS_FILE, NO_APPROVALS
from lockwarden.core.git.paths import resolve_parent
from lockwarden.core.policy.model import NO_POLICY
from lockwarden.core.values.errors import GitError, LockFileError
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.baseline.moved_roots import find_old_directory, read_earlier_lock_file
from lockwarden.core.workspace.baseline.policies import (
    BaseFile,
    BaseFileCache,
    find_nearest_policy,
    read_committed_signature,
    read_explicit_base_policy,
)
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_bytes
from lockwarden.core.workspace.files.policy_files import FoundPolicy
from lockwarden.core.workspace.files.working_tree_context import WorkingTreeContext


def restore_policy(
    rules: WorkingTreeContext,
    lock_file: Path,
    baselines: Sequence[Baseline],
    cache: BaseFileCache,
    explicit_policy: Path | None,
) -> WorkingTreeContext:
    """Replace the policy with the old one. Raises PolicyError or GitError if that is unreadable."""
    if rules.has_external_policy:
        return rules
    file = _find_policy(lock_file, baselines, explicit_policy)
    if file is None:
        return replace(rules, policy_file=None, policy=NO_POLICY)
    found = FoundPolicy(path=file.baseline.repository.root / file.name, name=file.name, data=file.data, untrusted=True)
    return replace(rules, policy_file=found, policy=cache.load_policy(file, on_disk=file.version_key))


def _find_policy(lock_file: Path, baselines: Sequence[Baseline], explicit_policy: Path | None) -> BaseFile | None:
    if explicit_policy is not None:
        merge_bases = [replace(baseline, tip=baseline.merge_base) for baseline in baselines]
        return next(iter(read_explicit_base_policy(merge_bases, explicit_policy)), None)
    baseline = baselines[-1]
    return find_nearest_policy(baseline, baseline.merge_base, _find_old_path(lock_file, baseline))


def _find_old_path(lock_file: Path, baseline: Baseline) -> bytes:
    repository = baseline.repository
    # Many roots have identical lock files, so the configuration says best where a root came from.
    if old_directory := find_old_directory(lock_file.parent, baseline):
        return os.fsencode((old_directory / lock_file.name).relative_to(repository.root))
    with suppress(GitError, LockFileError):  # A missing or unreadable lock file cannot be followed.
        old = read_earlier_lock_file(baseline, baseline.merge_base, lock_file, read_lock_file_bytes(lock_file))
        if old is not None and old.renamed_from:
            return os.fsencode(old.renamed_from)
    # If a symlink leads out of the repository, only the path as written is inside it.
    return repository.to_git_path(resolve_parent(lock_file)) or repository.get_path_aliases(lock_file)[0]


def restore_approvals(rules: WorkingTreeContext, baseline: Baseline, cache: BaseFileCache) -> WorkingTreeContext:
    """Replace the approvals with the old ones. Raises ApprovalsError or GitError if those are unreadable."""
    data = baseline.repository.read_regular_file(baseline.merge_base, APPROVALS_FILE)
    if data is None:
        return replace(rules, approvals=NO_APPROVALS, signature=None)
    file = BaseFile(baseline=baseline, revision=baseline.merge_base, name=APPROVALS_FILE, data=data)
    return replace(
        rules,
        approvals=cache.load_approvals(file, on_disk=file.version_key),
        signature=read_committed_signature(baseline, baseline.merge_base),
    )
