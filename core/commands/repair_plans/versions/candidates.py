"""Skip the versions that the policy rules out once their metadata is known: by `min_age_days` or a denied key."""

from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache
from itertools import islice
from typing import Final, NamedTuple

from lockwarden.core.commands.repair_plans.model import FixIncompleteError, FixRefusedError, FixTarget
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.review.checks.denials import DENIAL_CODES, check_denied_release, check_denied_signers
from lockwarden.core.review.checks.release_age import check_release_age
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import DenyRule
from lockwarden.core.values import ProblemCode, ProviderAddress, Version
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import ANY_VERSION, LockVersion

MAX_SKIPPED: Final = 50
"""Each candidate costs a few requests."""
_ANY_VERSION: Final = Version(1, 0, 0)


class Candidate(NamedTuple):
    version: Version
    too_new: tuple[Version, ...]
    """The better versions that were skipped because of their age."""


class DeniedVersions:
    """Finds out which versions of one provider are denied for one lock file."""

    def __init__(self, address: ProviderAddress, target: FixTarget, releases: Releases) -> None:
        self._address = address
        self._context = target.context
        self._releases = releases
        self._by_key: dict[Version, Problem] = {}

    def get_provider_denial(self) -> Problem | None:
        """Return the denial of every version, if there is one."""
        denials = check_denied_release(self._address, _ANY_VERSION, self._context.policy)
        return next((denial for denial in denials if denial.code is ProblemCode.PROVIDER_DENIED), None)

    def get_known(self, version: Version) -> Problem | None:
        """Return the denial of a version. A denied key is known only after `find` has looked at the version."""
        denials = check_denied_release(self._address, version, self._context.policy)
        return next(denials, None) or self._by_key.get(version)

    def list_known(self, versions: Iterable[Version]) -> list[Version]:
        """Return the versions for which `get_known` has a denial, without the cost of describing each."""
        listed = tuple(versions)
        denied = _select_denied(listed, self._context.policy.index_denials(self._address)).union(self._by_key)
        return list(filter(denied.__contains__, listed))

    async def find(self, version: Version) -> Problem | None:
        """Return the denial of a version, fetching its signature if a rule needs it. An unknown signer is no denial."""
        policy = self._context.policy
        if self.get_known(version) is None and policy.denies_signers_of(self._address, version):
            release = _describe_release(self._address, version)
            await self._releases.audit([AuditRequest.for_cached(release)])
            for problem in check_denied_signers(self._releases.get_audit(release), policy):
                if problem.code in DENIAL_CODES:
                    self._by_key[version] = problem
        return self.get_known(version)

    async def find_first_undenied(self, versions: Sequence[Version]) -> Version | None:
        candidates = (version for version in versions if self.get_known(version) is None)
        for version in islice(candidates, MAX_SKIPPED):
            if await self.find(version) is None:
                return version
        return None


@lru_cache(maxsize=256)  # Most roots have the same versions and the same bans.
def _select_denied(
    versions: tuple[Version, ...], list_rules: Callable[[Version], Iterable[DenyRule]]
) -> frozenset[Version]:
    """Return the versions that are denied whoever has signed them."""
    return frozenset(version for version in versions if not all(rule.signing_key for rule in list_rules(version)))


async def select_candidate(
    address: ProviderAddress,
    choose: Callable[[Sequence[Version]], Version],
    locked: LockedProvider | None,
    denied: DeniedVersions,
    target: FixTarget,
    releases: Releases,
) -> Candidate:
    """Return the best version that is old enough and that no denied key signed. Raises FixRefusedError.

    `choose` selects from the versions that it is given, except those known to be denied, or raises FixRefusedError.
    """
    available = await releases.list_versions(address)
    too_new: list[Version] = []
    age_refusal = None
    for _ in range(MAX_SKIPPED + 1):
        try:
            version = choose(available)
        except FixRefusedError as error:
            raise age_refusal or error from None
        if await denied.find(version):
            continue

        problem = await _check_age(address, version, locked, target, releases)
        if problem is None:
            return Candidate(version, tuple(too_new))
        message = f"version {version} cannot be locked ({problem.message})"
        if problem.code is ProblemCode.RELEASE_AGE_UNKNOWN:
            raise FixIncompleteError(message, hint=problem.hint)
        age_refusal = FixRefusedError(message, hint=problem.hint)
        too_new.append(version)
        available = [candidate for candidate in available if candidate != version]

        # Age is no reason to go back. That could undo a security fix, and the state may need the locked version.
        if locked is not None and version >= locked.version and denied.get_known(locked.version) is None:
            available = [candidate for candidate in available if candidate >= locked.version]

    raise age_refusal or FixRefusedError(
        f"the {MAX_SKIPPED} newest allowed versions are signed by a denied key",
        hint="ask the publisher for a release that is signed with a new key. To lock an older one, "
        + LockVersion(address, ANY_VERSION).offer(),
    )


async def _check_age(
    address: ProviderAddress, version: Version, locked: LockedProvider | None, target: FixTarget, releases: Releases
) -> Problem | None:
    is_locked = locked is not None and (locked.address, locked.version) == (address, version)
    context = target.context
    if is_locked or context.policy.find_age_rule(address, version) is None:
        return None
    candidate = _describe_release(address, version)
    await releases.audit([AuditRequest(candidate, needs_date=True)])
    audit = context.apply_policy_to(releases.get_audit(candidate)).audit
    return next(check_release_age(audit, context.policy, context.now), None)


def _describe_release(address: ProviderAddress, version: Version) -> LockedProvider:
    return LockedProvider(address=address, version=version, constraints="", hashes=(), line=0)
