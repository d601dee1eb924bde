"""Choose the `zh` hashes that a write adds behind a mirror, if the policy requires that scheme.

An origin that the user has not asked for adds no hash of its own, because CI may reach only the mirror. But such a job
can verify the `zh` of an archive that the mirror serves unchanged.
"""

from collections.abc import Sequence

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.own_builds.patch_only import find_patch_only
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.mirrored_archives import find_unchanged_archives
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import PolicyRequirement
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.hashes import ZH


def select_required_checksums(
    entry: LockedProvider,
    evidence: Evidence,
    requirements: Sequence[PolicyRequirement],
    requested: frozenset[Platform],
    context: ReviewContext,
) -> dict[Hash, str]:
    """Map each hash to the reason for adding it."""
    rules = [requirement for requirement in requirements if ZH in requirement.schemes]
    if not rules or not evidence.audit.has_implied_origin:
        return {}

    # The publisher's `zh` would let `init` install the unpatched package, should the mirror lose the patch.
    archives = find_unchanged_archives(evidence)
    available = archives.keys() - find_patch_only(entry, evidence, context).platforms

    # A rule that names none of these platforms still needs some `zh`.
    required = available & {platform for rule in rules for platform in rule.platforms}
    return {
        archives[platform]: f"the policy requires it, and the mirror serves the {platform} archive unchanged"
        for platform in sorted(required or available & requested)
    }
