"""Select the entries that `--changed-only` does not authenticate."""

from lockwarden.core.lockfile.model import LockedProvider, LockFile
from lockwarden.core.review.batch_evaluation import BatchEvaluator
from lockwarden.core.review.changes.model import BaseSide, EntryChange
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.verdicts.manifests import is_manifest_hash
from lockwarden.core.values import ProviderAddress


def find_skippable_providers(
    lock_file: LockFile, context: ReviewContext, evaluator: BatchEvaluator, *, despite_new_rules: bool = False
) -> frozenset[ProviderAddress]:
    """Return the providers whose entries equal the base's and pass every check that needs no source.

    Nothing is skipped if the change proposes another policy or other approvals, moves the lock file, or adds or
    redirects a symlink to it. The base's check may then have used other rules, or may never have seen the file.
    The same holds if the change gives a root another client or registry.

    `despite_new_rules` lets the change that repairs the rules pass. The comparison of the rules checks its entries.
    """
    if context.is_only_governed:
        return frozenset(entry.address for entry in lock_file.entries)
    if context.proposed is not None and not despite_new_rules:
        return frozenset()
    is_relocated = any(side.renamed_from or side.is_relinked for side in context.sides)
    if not context.has_base or is_relocated or context.commits_with_other_registry:
        return frozenset()
    return frozenset(
        entry.address
        for entry in lock_file.entries
        if all(_is_unchanged(entry, side) for side in context.sides)
        and not _has_too_few_hashes(entry, context)
        and not _has_lapsed_approval(entry, context)
        and not evaluator.review(entry, None, platforms=frozenset(), context=context).has_failed
    )


def _is_unchanged(entry: LockedProvider, side: BaseSide) -> bool:
    before = None if side.lock_file is None else side.lock_file.entry(entry.address)
    return EntryChange.between(before, entry) is None


def _has_too_few_hashes(entry: LockedProvider, context: ReviewContext) -> bool:
    """Return whether the number of hashes is too low for the schemes and platforms that a policy requires."""
    requirements = [rule for policy in context.policy.layers for rule in policy.requirements_for(entry.address)]
    if not requirements:
        return False
    schemes = [hash_.scheme for hash_ in entry.hash_set if hash_.usable and not is_manifest_hash(hash_)]
    return any(
        len(schemes) < len(requirement.platforms)
        or any(schemes.count(scheme) < max(1, len(requirement.platforms)) for scheme in requirement.schemes)
        for requirement in requirements
    )


def _has_lapsed_approval(entry: LockedProvider, context: ReviewContext) -> bool:
    if not context.approvals.records:
        return False
    return any(context.find_expired_approval(entry, hash_, frozenset()) for hash_ in entry.hash_set)
