"""Which problem codes describe one fault. `reports/model/folding.py` applies this table."""

from collections.abc import Collection
from typing import Final, NamedTuple

from lockwarden.core.values.hints import LOCK_ACTIONS, Action
from lockwarden.core.values.problem_codes import SIGNATURE_ERRORS, ProblemCode


class Fault(NamedTuple):
    """The findings that one fault gives an entry or a file. Reports for people show them as one."""

    causes: Collection[ProblemCode]
    effects: Collection[ProblemCode] = ()
    """List a code only if the cause's remedy removes it too. A suspicious hash must never be listed here."""
    remedies: Collection[Action] = ()
    """For codes that have several meanings: the causes are all findings whose hint has one of these actions."""
    shows_effects: bool = False
    """Whether each effect stays as a note with its code, because it tells a reviewer more than the cause does."""
    needs_same_plan: bool = False
    """For an effect that can have other causes: it belongs to the fault only if the planner gave both one hint."""
    has_many_causes: bool = False
    """Whether every finding with one of the codes is part of the cause, such as one for each platform."""
    needs_observation: bool = False
    """Whether a hash belongs to the fault only if a source lists it or serves its package. Any other may be planted."""
    separate_errors: Collection[ProblemCode] = ()
    """The effects that belong to the fault only as warnings."""


_UNVERIFIED: Final = (ProblemCode.UNCHECKED, ProblemCode.PLATFORM_UNCHECKED)
_NOT_COVERED: Final = (
    ProblemCode.ACCEPTS_ANY_PACKAGE,
    ProblemCode.PLATFORM_REQUIRED,
    ProblemCode.SCHEME_REQUIRED,
    ProblemCode.CHANGE_PROTECTION_REMOVED,
    ProblemCode.INSTALL_FAILS,
    ProblemCode.H1_MISSING,
)
MISSING_HASHES: Final = Fault(_NOT_COVERED, remedies=LOCK_ACTIONS)
MISSING_FROM_MIRROR: Final = Fault(
    [ProblemCode.INSTALL_FAILS], _UNVERIFIED, remedies=[Action.FILL_MIRROR, Action.ADD_TO_MIRROR]
)
RELEASE_MISMATCH: Final = Fault(
    (
        ProblemCode.PACKAGE_CONTRADICTS_SHASUM,
        ProblemCode.SHASUM_CONTRADICTS_SUMS,
        ProblemCode.REPORTED_HASHES_CONTRADICT_SUMS,
        ProblemCode.REGISTRY_H1_DIFFERS,
        ProblemCode.PACKAGE_SIZE_DIFFERS,
    ),
    [ProblemCode.INSTALL_FAILS, *_UNVERIFIED],
    has_many_causes=True,
    needs_observation=True,
)
"""A release was uploaded again, and the registry has kept some of its old data. The gravest code comes first."""
FAULTS: Final = (
    Fault(
        [ProblemCode.HASHES_OF_ANOTHER_VERSION],
        [ProblemCode.PLATFORM_REQUIRED, ProblemCode.SCHEME_REQUIRED, ProblemCode.INSTALL_FAILS],
    ),
    MISSING_HASHES,
    MISSING_FROM_MIRROR,
    # The hashes of a denied release are missing for one reason too, but no hint offers to add them.
    Fault(
        [ProblemCode.SCHEME_REQUIRED],
        [ProblemCode.PLATFORM_REQUIRED, ProblemCode.CHANGE_PROTECTION_REMOVED, ProblemCode.INSTALL_FAILS],
    ),
    Fault([ProblemCode.KEY_DENIED], [ProblemCode.KEY_CHANGED, ProblemCode.CHANGE_NEW_SIGNER, *_UNVERIFIED]),
    Fault([ProblemCode.KEY_CHANGED], [ProblemCode.CHANGE_NEW_SIGNER, ProblemCode.UNOFFICIAL_KEY, *_UNVERIFIED]),
    # `init` does not see a revocation in `public_key`. Its error has another cause, such as a replaced package.
    Fault(
        [ProblemCode.SIGNING_KEY_REVOKED],
        [ProblemCode.PINNED_KEY_MISSING, ProblemCode.INSTALL_FAILS, *_UNVERIFIED],
        separate_errors=[ProblemCode.INSTALL_FAILS],
    ),
    Fault(SIGNATURE_ERRORS, [ProblemCode.PINNED_KEY_MISSING, ProblemCode.INSTALL_FAILS, *_UNVERIFIED]),
    # An expired key leaves hashes unchecked only if the policy rejects it.
    Fault([ProblemCode.SIGNING_KEY_EXPIRED], [ProblemCode.UNCHECKED], needs_same_plan=True),
    Fault([ProblemCode.PINNED_KEY_MISSING], [ProblemCode.SIGNING_SKIPPED, *_UNVERIFIED]),
    Fault([ProblemCode.VERSION_WITHDRAWN], [ProblemCode.INSTALL_FAILS, ProblemCode.DENIED_KEY_UNCHECKED, *_UNVERIFIED]),
    Fault([ProblemCode.NOT_AT_ORIGIN], [ProblemCode.INSTALL_FAILS, *_UNVERIFIED]),
    Fault([ProblemCode.ORIGIN_REQUIRED], [ProblemCode.MIRROR_ONLY, *_UNVERIFIED]),
    Fault([ProblemCode.ORIGIN_BUSY, ProblemCode.UNPUBLISHED_PLATFORM], [ProblemCode.MIRROR_ONLY]),
    RELEASE_MISMATCH,
    Fault([ProblemCode.NO_EXECUTABLE], [ProblemCode.INSTALL_FAILS]),
    # The release was not built for the platform, or the CLI configuration hides its directory.
    Fault([ProblemCode.INSTALL_FAILS], [ProblemCode.PLATFORM_MISSING, ProblemCode.UNCHECKED], needs_same_plan=True),
    Fault([ProblemCode.CONFIGURATION_CONFLICT], [ProblemCode.REQUIREMENTS_INCOMPLETE], shows_effects=True),
    Fault([ProblemCode.ENTRY_REMOVED], [ProblemCode.LOCK_FILE_MISSING, ProblemCode.LOCK_FILE_GONE]),
    Fault([ProblemCode.LOCK_FILE_MISSING], [ProblemCode.DENIAL_UNCHECKED], shows_effects=True),
)
"""A finding belongs to the first fault that matches it."""
