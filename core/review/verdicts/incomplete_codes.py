"""Problem codes that make a result incomplete."""

from typing import Final

from lockwarden.core.values import ProblemCode

INCOMPLETE_REMOVAL_CODES: Final = frozenset({ProblemCode.REQUIREMENT_OPEN, ProblemCode.LOCK_FILE_NOT_LOOKED_AT})
"""A removed entry or lock file could not be checked."""
INCOMPLETE_CONTEXT_CODES: Final = frozenset(
    {
        ProblemCode.FIX_INCOMPLETE,
        ProblemCode.MODULE_NOT_READ,
        ProblemCode.POLICY_OF_ANOTHER_USER,
        ProblemCode.BASE_STANDARDS_UNREADABLE,
        ProblemCode.APPROVALS_SIGNATURE_UNSUPPORTED,
    }
)
"""The applicable policy or approvals or a module could not be read, or a fix lacked information."""
UNCHECKED_REQUIREMENT_CODES: Final = frozenset(
    {ProblemCode.PLATFORM_UNCHECKED, ProblemCode.RELEASE_AGE_UNKNOWN, ProblemCode.DENIED_KEY_UNCHECKED}
)
"""Warnings that make the result incomplete, because a policy requirement could not be checked."""
INCOMPLETE_MODULE_CODES: Final = frozenset(
    {
        ProblemCode.MODULE_UNKNOWN,
        ProblemCode.MODULE_OTHER_SOURCE,
        ProblemCode.MODULE_UNRESOLVED,
        ProblemCode.MODULE_NOT_COMPARED,
        ProblemCode.MODULE_LOCK_UNCHECKED,
    }
)
INCOMPLETE_METADATA_CODES: Final = frozenset({ProblemCode.METADATA_SAMPLE_OPEN})
