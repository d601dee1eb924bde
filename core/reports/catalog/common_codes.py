"""The problem codes that a team meets in ordinary work. `lockwarden explain` lists only these on a terminal."""

from typing import Final

from lockwarden.core.values import ProblemCode

COMMON_CODES: Final = {
    "Hashes": (
        ProblemCode.DISOWNED,
        ProblemCode.UNEXPLAINED,
        ProblemCode.UNCHECKED,
        ProblemCode.INSTALL_FAILS,
        ProblemCode.H1_MISSING,
        ProblemCode.PLATFORM_REQUIRED,
    ),
    "Changes": (
        ProblemCode.CHANGE_NEW_SIGNER,
        ProblemCode.CHANGE_HASHES_SWAPPED,
        ProblemCode.CHANGE_PROTECTION_REMOVED,
        ProblemCode.CHANGE_VERSION_DOWN,
        ProblemCode.CHANGE_NEAR_NAME,
        ProblemCode.ENTRY_REMOVED,
        ProblemCode.BASE_MISSING,
        ProblemCode.BRANCH_CONFLICT,
    ),
    "Configuration": (
        ProblemCode.VERSION_NOT_ALLOWED,
        ProblemCode.PROVIDER_NOT_LOCKED,
        ProblemCode.PROVIDER_NOT_REQUIRED,
        ProblemCode.CONSTRAINTS_STALE,
        ProblemCode.LOCK_FILE_MISSING,
    ),
    "Keys and policy": (
        ProblemCode.KEY_CHANGED,
        ProblemCode.SIGNING_KEY_EXPIRED,
        ProblemCode.SIGNING_SKIPPED,
        ProblemCode.VERSION_DENIED,
        ProblemCode.POLICY_PROPOSED,
        ProblemCode.FIX_REFUSED,
    ),
    "Mirrors and connections": (
        ProblemCode.OTHER_BYTES,
        ProblemCode.MIRROR_ONLY,
        ProblemCode.NOT_AT_ORIGIN,
        ProblemCode.APPROVAL_EXPIRING,
        ProblemCode.CREDENTIALS_REQUIRED,
        ProblemCode.UNREACHABLE,
    ),
}
