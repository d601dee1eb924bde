"""Select only versions that satisfy the policy's `min_age_days`."""

from collections.abc import Callable, Sequence
from typing import Final

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.fix.model import FixIncompleteError, FixRefusedError, FixTarget
from lockwarden.core.fix.releases import AuditRequest, Releases
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.checks.release_age import check_release_age
from lockwarden.core.values import ProblemCode, ProviderAddress, Version

_MAX_SKIPPED: Final = 50
"""Each candidate costs a few requests."""


async def select_old_enough(
    address: ProviderAddress,
    choose: Callable[[Sequence[Version]], Version],
    locked: LockedProvider | None,
    target: FixTarget,
    releases: Releases,
) -> tuple[Version, tuple[Version, ...]]:
    """Return the best version that is old enough, and those that were skipped. Raises FixRefusedError.

    `choose` selects from the versions that it is given, or raises FixRefusedError.
    """
    available = await releases.list_versions(address)
    version = choose(available)
    if locked is not None and version >= locked.version:
        # Going back could undo a security fix, and the state may already need the locked version.
        available = [candidate for candidate in available if candidate >= locked.version]

    skipped: list[Version] = []
    while problem := await _check_age(address, version, locked, target, releases):
        message = f"version {version} cannot be locked ({problem.message})"
        if problem.code is ProblemCode.RELEASE_AGE_UNKNOWN:
            raise FixIncompleteError(message, hint=problem.hint)
        refusal = FixRefusedError(message, hint=problem.hint)
        skipped.append(version)
        if len(skipped) > _MAX_SKIPPED:
            raise refusal
        try:
            version = choose([candidate for candidate in available if candidate not in skipped])
        except FixRefusedError:
            raise refusal from None
    return version, tuple(skipped)


async def _check_age(
    address: ProviderAddress, version: Version, locked: LockedProvider | None, target: FixTarget, releases: Releases
) -> Problem | None:
    is_locked = locked is not None and (locked.address, locked.version) == (address, version)
    context = target.context
    if is_locked or context.policy.find_age_rule(address, version) is None:
        return None
    candidate = LockedProvider(address=address, version=version, constraints="", hashes=(), line=0)
    await releases.audit([AuditRequest(candidate, needs_date=True)])
    audit = context.apply_policy_to(releases.get_audit(candidate)).audit
    return next(check_release_age(audit, context.policy, context.now), None)
