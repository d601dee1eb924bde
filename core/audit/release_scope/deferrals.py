"""Plan the audits that `--defer-other-platforms` may end early. Performs no I/O."""

from collections.abc import Mapping, Sequence

from lockwarden.core.audit.release_scope.release_plans import Deferral, PlatformChoice
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.runs.deferral import find_deferrable_releases
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.platforms import current_platform


def plan_deferrals(
    files: Sequence[tuple[LockFile, ReviewContext]],
    skipped: Mapping[str, frozenset[ProviderAddress]],
    choice: PlatformChoice,
) -> dict[tuple[ProviderAddress, Version], Deferral]:
    """`choice` is the user's, without the policies' platforms. `skipped` has the providers that are not checked."""
    if not choice.defers_others or choice.all_platforms:
        return {}

    hashed = choice.requested | {current_platform()}
    required = set(hashed)
    entries = []
    for lock_file, context in files:
        for policy in context.deciding_policies:
            required |= policy.platforms
        unchecked = skipped.get(lock_file.path, ())
        entries += [(entry, context) for entry in lock_file.entries if entry.address not in unchecked]

    deferral = Deferral(hashed=hashed, required=frozenset(required))
    return dict.fromkeys(find_deferrable_releases(entries), deferral)
