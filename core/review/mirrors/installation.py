"""Decide whether `init` installs a package that is in a filled mirror, and whether that package has failed."""

from typing import Final

from lockwarden.core.authentication.evidence.source_answers import PackageFacts
from lockwarden.core.review.coverage.checks import AllowedHashes, HashCheck, PackageShape
from lockwarden.core.review.mirrors.selection import list_release_errors
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProblemCode

_ABSENT_HASH_ERRORS: Final = frozenset(
    {ProblemCode.ACCEPTS_ANY_PACKAGE, ProblemCode.PLATFORM_REQUIRED, ProblemCode.SCHEME_REQUIRED}
)
"""These only say that the entry lacks hashes, so they do not count against a package that another root has verified."""


def is_accepted_by_init(entry: LockedProvider, package: PackageFacts) -> bool:
    """Return whether `init` installs the package for this entry. It does not read the policy."""
    is_damaged = package.h1_directory is None
    if is_damaged:
        return False
    shape, hashes = PackageShape.ARCHIVE, [package.zh, package.h1_archive]
    if package.zh is None:
        shape, hashes = PackageShape.DIRECTORY, [package.h1_directory]
    check = AllowedHashes.from_entry(entry).check_install(shape, frozenset(filter(None, hashes)))
    return check in {HashCheck.PASSES, HashCheck.SKIPPED}


def has_package_failed(review: Review, provider: ProviderReview, package: PackageFacts, *, is_verified: bool) -> bool:
    """Return whether a package in the mirror did not pass for this entry. An unchecked package has not failed.

    `is_verified` is whether it passed for any lock file. Another root may have another policy and other approvals.
    """
    if any(error.code not in _ABSENT_HASH_ERRORS for error in list_release_errors(review, provider)):
        return True
    if not is_verified:
        return provider.has_failed
    # A bad hash of another package, such as a planted one, does not count against this package.
    rows = [row for row in provider.rows if row.locked and row.hash in package.hashes]
    return bool(rows) and all(row.is_blocking for row in rows)
