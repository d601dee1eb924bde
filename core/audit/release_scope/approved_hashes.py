"""Tell an audit which `h1` hashes are approved, so that it can stop searching for them at the origin registry.

No package of the origin has the `h1` of a patched build. A search for that hash would download every platform.
"""

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ComputedLocally, Observation
from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.hashes import H1


class ApprovedHashes(Struct, frozen=True, kw_only=True):
    """The approvals of one release, in all the roots that share its audit."""

    h1s: frozenset[Hash] = frozenset()
    accepted_h1s: frozenset[Hash] = frozenset()
    """Those whose approvals are in force. The others must not excuse a package from the comparison with the origin."""
    platforms: frozenset[Platform] = frozenset()
    """The platforms of the valid approvals, whether or not their hashes are locked yet."""
    has_trusted_mirror: bool = False

    def __or__(self, other: ApprovedHashes) -> ApprovedHashes:
        return ApprovedHashes(
            h1s=self.h1s | other.h1s,
            accepted_h1s=self.accepted_h1s | other.accepted_h1s,
            platforms=self.platforms | other.platforms,
            has_trusted_mirror=self.has_trusted_mirror or other.has_trusted_mirror,
        )

    def may_end_search(self, hash_: Hash) -> bool:
        # Only the full search confirms a trusted mirror's `zh` hashes for the other platforms.
        return hash_ in self.h1s and not self.has_trusted_mirror

    def mark_observations(self, result: SourceResult) -> SourceResult:
        """Mark the approved hashes that were computed from a mirror's packages."""
        if not self.h1s or not result.source.kind.traits.is_mirror:
            return result

        def mark(hash_: Hash, observation: Observation) -> Observation:
            if isinstance(observation, ComputedLocally) and self.may_end_search(hash_):
                return replace(observation, may_end_search=True)
            return observation

        return replace(result, observations=tuple((hash_, mark(hash_, seen)) for hash_, seen in result.observations))


def find_approved_hashes(entry: LockedProvider, context: ReviewContext) -> ApprovedHashes:
    """An expired or unmerged approval lets no hash pass, but it still says where the hash came from."""
    records = context.approvals.list_for(entry.address, entry.version)
    h1s = frozenset(hash_ for record in records for hash_ in record.hashes if hash_.scheme == H1)
    valid = [record for record in records if record.is_valid_on(context.today)]
    mirrors = (mirror for policy in context.deciding_policies for mirror in policy.mirrors_for(entry.address))
    approved = ApprovedHashes(
        h1s=h1s,
        accepted_h1s=frozenset(hash_ for record in valid for hash_ in record.hashes & h1s),
        platforms=frozenset(record.platform for record in valid if record.platform),
        has_trusted_mirror=any(mirror.trusted for mirror in mirrors),
    )
    if context.proposed is not None:
        approved |= replace(find_approved_hashes(entry, context.proposed), accepted_h1s=frozenset())
    return approved
