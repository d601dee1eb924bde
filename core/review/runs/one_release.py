"""Limit a check to the entries that lock one hash, as `why` does. Their results are those of the whole check."""

from collections.abc import Collection

from msgspec.structs import replace

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.core.values.problem import Problem


def list_providers_without(hash_: Hash, lock_file: LockFile) -> frozenset[ProviderAddress]:
    return frozenset(entry.address for entry in lock_file.entries if hash_ not in entry.hash_set)


def drop_other_providers(context: ReviewContext, lock_file: LockFile, hash_: Hash) -> ReviewContext:
    """Keep the problems of these entries and of the whole file, such as a bad signature on the approvals."""
    addresses = {entry.address for entry in lock_file.entries if hash_ in entry.hash_set}
    problems = (problem for problem in context.problems if concerns_providers(problem, lock_file, addresses))
    return replace(context, problems=tuple(problems))


def concerns_providers(problem: Problem, lock_file: LockFile, addresses: Collection[ProviderAddress]) -> bool:
    """Return False only if the problem names providers, and none of these."""
    named = {*problem.unlocked_providers}
    named.update(entry.address for entry in lock_file.entries if str(entry.address) == problem.subject)
    return not named or not named.isdisjoint(addresses)
