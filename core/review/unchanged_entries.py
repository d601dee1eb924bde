"""Select the entries that `--changed-only` does not authenticate."""

from lockwarden.core.lockfile.model import LockedProvider, LockFile
from lockwarden.core.review.changes.model import BaseSide, EntryChange
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.evaluation import review_provider
from lockwarden.core.review.verdicts.manifests import is_manifest_hash
from lockwarden.core.values import ClientSettings, ProviderAddress


def find_skippable_providers(
    lock_file: LockFile, context: ReviewContext, settings: ClientSettings
) -> frozenset[ProviderAddress]:
    """Return the providers whose entries equal the base's and pass every check that needs no source.

    Nothing is skipped if the change proposes another policy or other approvals, moves the lock file, or adds or
    redirects a symlink to it. The base's check may then have used other rules, or may never have seen the file.
    """
    is_relocated = any(side.renamed_from or side.is_relinked for side in context.sides)
    if not context.has_base or context.proposed is not None or is_relocated:
        return frozenset()
    return frozenset(
        entry.address
        for entry in lock_file.entries
        if all(_is_unchanged(entry, side) for side in context.sides)
        and not _has_too_few_hashes(entry, context)
        and not _has_lapsed_approval(entry, context)
        and not review_provider(entry, None, settings=settings, platforms=frozenset(), context=context).has_failed
    )


def _is_unchanged(entry: LockedProvider, side: BaseSide) -> bool:
    before = None if side.lock_file is None else side.lock_file.entry(entry.address)
    return EntryChange.between(before, entry) is None


def _has_too_few_hashes(entry: LockedProvider, context: ReviewContext) -> bool:
    """Return whether the number of hashes is too low for the schemes and platforms that a policy requires."""
    schemes = [hash_.scheme for hash_ in entry.hash_set if hash_.usable and not is_manifest_hash(hash_)]
    return any(
        len(schemes) < len(requirement.platforms)
        or any(schemes.count(scheme) < max(1, len(requirement.platforms)) for scheme in requirement.schemes)
        for policy in context.policy.layers
        for requirement in policy.requirements_for(entry.address)
    )


def _has_lapsed_approval(entry: LockedProvider, context: ReviewContext) -> bool:
    return any(context.find_expired_approval(entry, hash_, frozenset()) for hash_ in entry.hash_set)
