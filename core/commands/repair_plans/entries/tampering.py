"""Tell a damaged entry, which can be repaired, from a release that changed after it was locked.

This module only collects findings. The gate decides what they mean for a write.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.commands.repair_plans.entries.intact_base import advise_restoring
from lockwarden.core.commands.repair_plans.model import FixIncompleteError, FixTarget
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.review.changes.other_versions import (
    MAX_OTHER_VERSIONS,
    collect_origin_hashes,
    may_be_republished,
    rank_other_versions,
)
from lockwarden.core.review.gate.hints import NAME_PLATFORMS_HINT, suggest_origin
from lockwarden.core.review.gate.model import Refusal, RefusalKind, Tampering
from lockwarden.core.review.gate.old_entries import check_unserved_builds
from lockwarden.core.review.gate.responses import check_unchecked_hashes, is_at_origin
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.repairs.repair_rules import (
    find_ever_replaced_platforms,
    find_missing_witness,
    find_replaced_platforms,
    find_suspect_hashes,
    find_unmatched_package,
    was_published,
)
from lockwarden.core.review.replacements.bans import suggest_ban
from lockwarden.core.review.replacements.mislocked_entries import suggest_locking_again
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import combine_policies
from lockwarden.core.values import Version
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.hints import join_sentences
from lockwarden.core.values.remedies import REPLACEMENT_HINT, REVIEW_HINT
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.workspace.context_finder import ContextFinder

_MAX_NAMED_PLATFORMS: Final = 3
_DELETED_VERSION_HINT: Final = "ask the mirror's administrator to restore that version or to stop listing it"
_DELETED_RELEASE_HINT: Final = ". If the publisher has deleted the old release, also " + NAME_PLATFORMS_HINT


async def inspect_entry(
    provider: ProviderReview, target: FixTarget, releases: Releases, finder: ContextFinder
) -> Tampering:
    """Find out where an entry's bad hashes come from. Sets `current` or `owner`, unless they are merely surplus."""
    entry, suspects = provider.entry, find_suspect_hashes(provider)
    audit = releases.get_audit(entry)
    if not suspects or not audit.observations:
        return Tampering()

    # 1. A source that could have confirmed the hash no longer has the release.
    policies = (context.apply_policy_to(audit) for context in target.context.per_policy)
    trusted = {source for policy in policies for source in policy.trusted_mirrors}
    if source := find_missing_witness(provider, trusted):
        message = f"a hash of version {entry.version} may belong to a package on {source}, which responded “not found”"
        return Tampering(current=Refusal(message, f"make the release available on {source} again, or " + REVIEW_HINT))

    # 2. An earlier run saw the registry publish the hash.
    if was_published(provider, entry.hash_set, target.context):
        return _report_replacement(
            f"version {entry.version} seems to have been republished. A locked hash matched the "
            "published release in an earlier run, but no longer does",
            provider,
            target,
        )

    # 3. `providers lock` adds a replacement's hashes next to the old ones, so only the history shows the gap.
    committed = finder.history.list_committed_entries(Path(target.lock_file.path), entry.address, suspects)
    earlier = list(committed)
    if target.committed is not None:  # The search of the history has limits, and can fail.
        earlier += target.committed.entries
    replaced = find_ever_replaced_platforms(provider, earlier)
    if not replaced:
        return Tampering()

    # 4. Someone may have edited the version and left the hashes.
    has_gap = bool(find_replaced_platforms(provider, entry.hash_set))
    locks_a_package = any(row.is_published and row.platforms for row in provider.rows)
    if not has_gap or not locks_a_package:
        known = [past.version for past in committed]
        known += [record.version for record in target.context.find_foreign_hashes(entry).values()]
        if found := await _find_owner(provider, target, releases, known):
            return found

    # 5. A mirror that did not respond may serve the package. It cannot explain a change of the signed checksums.
    if not may_be_republished(entry, audit) and (refusal := next(check_unserved_builds(provider), None)):
        return Tampering(current=refusal)

    names = summarize_names(sorted(map(str, replaced)), _MAX_NAMED_PLATFORMS)

    # 6. The publisher cannot have replaced a package that it does not build.
    is_mirrored = all(row.observations for row in provider.rows if row.hash in suspects)
    published = audit.origin.platforms if audit.origin else None
    if is_mirrored and published and replaced.isdisjoint(published):
        message = f"version {entry.version} locks a mirror's own build for {names}, which has no valid approval"
        return Tampering(current=Refusal(message, REVIEW_HINT))

    # 7. If the base still matches the release, then the entry has changed and not the release.
    if is_at_origin(provider) and (refusal := advise_restoring(provider, replaced, target, releases, finder)):
        return Tampering(current=refusal)

    # 8. Another root may show the same. The refusal stays, because only the user knows where the hashes came from.
    context = finder.history.prepare_write(target.lock_file, target.context)
    if hint := suggest_locking_again(provider, context, target.committed):
        message = f"version {entry.version} locks a package that is not published"
        return Tampering(current=Refusal(message, hint, RefusalKind.REPLACED))

    return _report_replacement(
        f"version {entry.version} may have been republished with a different package for {names}", provider, target
    )


def _report_replacement(message: str, provider: ProviderReview, target: FixTarget) -> Tampering:
    hint: str = REPLACEMENT_HINT
    if is_at_origin(provider):
        ban = suggest_ban(provider, target.context, find_suspect_hashes(provider), is_locked=False)
        hint = join_sentences(hint, ban)
    return Tampering(current=Refusal(message, hint, RefusalKind.REPLACED))


def find_swapped_package(entry: LockedProvider, target: FixTarget, releases: Releases) -> Refusal | None:
    """Return why a mirror may have swapped one of the entry's packages."""
    # A denial restricts every hash of the release, which would hide the mirror's restriction.
    policy = combine_policies(replace(layer, denials=()) for layer in target.context.policy.layers)
    review = releases.review(entry, target.context.with_policy(policy))
    # A package that was not downloaded may be the swapped one, or the one that explains the unmatched hash.
    if not is_at_origin(review) and _may_distrust_mirror(releases.get_audit(entry), target):
        at_origin = (hint + _DELETED_RELEASE_HINT for hint in suggest_origin("check the new version at", review))
        for refusal in check_unchecked_hashes(review, _DELETED_VERSION_HINT, *at_origin):
            return refusal
    restriction = find_unmatched_package(review)
    if restriction is None:
        return None
    return Refusal(f"the mirror may have swapped version {entry.version} ({restriction.reason})", restriction.hint)


def _may_distrust_mirror(audit: Audit, target: FixTarget) -> bool:
    """No package counts as swapped on a trusted mirror or for an in-house provider, so those need no response."""
    if audit.is_in_house:
        return False
    mirrors = {result.source.id for result in audit.source_answers if not result.source.is_origin}
    policies = (context.apply_policy_to(audit) for context in target.context.per_policy)
    has_only_trusted_mirrors = bool(mirrors) and all(mirrors.issubset(policy.trusted_mirrors) for policy in policies)
    return not has_only_trusted_mirrors


async def _find_owner(
    provider: ProviderReview, target: FixTarget, releases: Releases, known: Sequence[Version]
) -> Tampering | None:
    """Find another version for which the sources confirm every rejected hash, or the failure that may hide it.

    `known` has the versions under which the history or another root locks these hashes.
    """
    entry, suspects = provider.entry, find_suspect_hashes(provider)
    try:
        nearest = rank_other_versions(entry.version, await releases.list_versions(entry.address))
    except FixIncompleteError as error:
        return Tampering(current=Refusal(error.message, error.hint, RefusalKind.INCOMPLETE), is_owner_unknown=True)
    candidates = [version for version in dict.fromkeys((*known, *nearest)) if version != entry.version]
    has_zh = any(hash_.scheme == ZH for hash_ in suspects)
    # A zh can be looked up in a checksum list. An h1 takes downloads, so only the likeliest version is tried.
    for version in candidates[: MAX_OTHER_VERSIONS if has_zh else 1]:
        hashes = tuple(locked for locked in entry.hashes if locked.hash in suspects)
        candidate = replace(entry, version=version, hashes=hashes)
        await releases.audit([AuditRequest.for_metadata(candidate)])
        lists_suspect = not suspects.isdisjoint(collect_origin_hashes(releases.get_audit(candidate)))
        if lists_suspect or not has_zh:
            await releases.audit([AuditRequest(candidate)])
        elif version not in known:
            continue
        review = releases.review(candidate, target.context)
        if all(row.is_published for row in review.rows if row.locked):
            return Tampering(owner=review)
        # Without a sign that the hashes are this version's, its failure must not excuse a replaced release.
        if lists_suspect or version in known:
            for refusal in check_unchecked_hashes(review, f"change `version` back to {version} in the lock file"):
                return Tampering(current=refusal, is_owner_unknown=True)
    return None
