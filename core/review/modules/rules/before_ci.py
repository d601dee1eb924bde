"""Decide which findings only warn while Git commits, merges or pushes, and CI is still to come.

The hook then blocks what CI would fail, and the few mistakes that CI cannot notice.
"""

from collections.abc import Callable, Iterator, Sequence
from enum import Enum, auto
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.resolution import Unresolved
from lockwarden.core.review.modules.rules.findings import ModuleFinding, collect_module_findings, may_be_upgrade
from lockwarden.core.review.modules.rules.review import ModuleReview
from lockwarden.core.values import ProblemCode, Severity

_COPY_CODES: Final = frozenset(
    {
        ProblemCode.MODULE_CHANGED,
        ProblemCode.MODULE_MISSING,
        ProblemCode.MODULE_NOT_COMPARED,
        ProblemCode.MODULE_OTHER_SOURCE,
    }
)
_REVIEWED_FILES_CODES: Final = frozenset({ProblemCode.MODULE_CHANGED, ProblemCode.MODULE_NOT_COMPARED})
"""The copy claims to be the locked module, but its files may not be the locked ones."""
_EXAMPLE_MESSAGE: Final = "its module lock entry was removed, but a directory without a backend or a lock file calls it"


class WarningCase(Enum):
    """Why a finding does not block."""

    INSTALLED_COPY = auto()
    NOT_VERIFIED = auto()
    EXAMPLE = auto()


class ModuleWarning(Struct, frozen=True, kw_only=True):
    """A finding that the hook prints, but that does not change its exit code."""

    case: WarningCase
    root: str
    listed: ListedCall
    code: ProblemCode
    message: str


def find_bad_copies(review: ModuleReview) -> list[ModuleWarning]:
    """Return a warning for each installed copy that the hook should replace with the upstream module."""
    warnings: list[ModuleWarning] = []
    for listing in review.listings:
        blocking = [listed for listed in listing.calls if _is_hidden_from_ci(listed)]
        for listed in listing.calls:
            # To skip a copy would also skip the copies of its nested modules.
            # A `.tf` and a `.tofu` file can each have a call with the same key, and those calls share one copy.
            if any(listed.key == other.key or _contains(listed, other) for other in blocking):
                continue
            ranked = _put_code_first(listed)
            findings = (finding for finding in _list_problems(ranked) if finding.code in _COPY_CODES)
            warnings += (_build_warning(WarningCase.INSTALLED_COPY, listing, ranked, finding) for finding in findings)
    return warnings


def _put_code_first(listed: ListedCall) -> ListedCall:
    """A warning names only a few files. The zips that a module has built must not hide its changed code."""
    comparison = listed.lock_comparison
    if comparison is None or not comparison.has_edited_files:
        return listed
    return replace(listed, lock_comparison=replace(comparison, differences=comparison.ranked_differences))


def _is_hidden_from_ci(listed: ListedCall) -> bool:
    """Return whether the installed copy shows a fault that CI, which has no copy, cannot notice."""
    if not any(finding.code in _REVIEWED_FILES_CODES for finding in _list_problems(listed)):
        return False
    # The author has reviewed the installed copy, and the entry may lock other files.
    if _is_own_edit(listed):
        return True
    # Without a locked revision, only the files show that a tag has moved.
    comparison = listed.lock_comparison
    return comparison is not None and comparison.entry is not None and not comparison.entry.revision


def leave_to_ci(
    review: ModuleReview, is_example: Callable[[ModuleListing], bool], *, excuses_own_edits: bool = False
) -> tuple[ModuleReview, list[ModuleWarning]]:
    """Return the review without the calls that only warn, and their warnings.

    With `excuses_own_edits`, a failed lookup also only warns for an entry that the change adds or edits.
    """
    listings = []
    warnings: list[ModuleWarning] = []
    for listing in review.listings:
        unlocked = [listed for listed in listing.calls if _has_lost_entry(listed)]
        calls: Sequence[ListedCall] = listing.calls
        if unlocked and is_example(listing):
            warnings += _warn_about_example(listing, unlocked)
            calls = [listed for listed in calls if not _is_only_for_example(listed, unlocked)]

        remaining = []
        for listed in calls:
            problems = _list_problems(listed)
            # The author of an entry must verify it, and has needed access to its source to lock it.
            may_warn = excuses_own_edits or not _is_own_edit(listed)
            if may_warn and problems and all(_is_failed_lookup(listed, finding) for finding in problems):
                # The first finding is the cause of the others.
                warnings.append(_build_warning(WarningCase.NOT_VERIFIED, listing, listed, problems[0]))
            else:
                remaining.append(listed)
        listings.append(replace(listing, calls=tuple(remaining)))
    return replace(review, listings=tuple(listings)), warnings


def _warn_about_example(listing: ModuleListing, unlocked: Sequence[ListedCall]) -> Iterator[ModuleWarning]:
    for listed in unlocked:
        yield ModuleWarning(
            case=WarningCase.EXAMPLE,
            root=listing.path,
            listed=listed,
            code=ProblemCode.MODULE_UNLOCKED,
            message=_EXAMPLE_MESSAGE,
        )


def _is_only_for_example(listed: ListedCall, unlocked: Sequence[ListedCall]) -> bool:
    # A nested call may be the only one that verifies a new entry.
    if listed.lock_change is not None and listed.lock_change.after is not None:
        return False
    return any(_contains(parent, listed) for parent in unlocked)


def _is_failed_lookup(listed: ListedCall, finding: ModuleFinding) -> bool:
    if finding.code is ProblemCode.MODULE_LOCK_UNCHECKED:
        return True
    # A merged entry for a version range may be an update, which only the registry can tell from a moved tag.
    if finding.code is ProblemCode.MODULE_RELOCKED:
        return may_be_upgrade(listed)
    # CI cannot read an unsupported source or a broken package either.
    is_unavailable = isinstance(listed.resolution, Unresolved) and listed.resolution.is_unavailable
    return finding.code is ProblemCode.MODULE_UNRESOLVED and (is_unavailable or listed.is_package_unavailable)


def _is_own_edit(listed: ListedCall) -> bool:
    return listed.lock_change is not None and not listed.lock_change.is_merged


def _has_lost_entry(listed: ListedCall) -> bool:
    return listed.lock_change is not None and listed.lock_change.after is None


def _contains(parent: ListedCall, listed: ListedCall) -> bool:
    """Return whether `listed` is the call `parent`, or is nested in its module."""
    return listed is parent or listed.key.startswith(f"{parent.key}.")


def _list_problems(listed: ListedCall) -> list[ModuleFinding]:
    return [finding for finding in collect_module_findings(listed) if finding.severity is not Severity.NOTE]


def _build_warning(
    case: WarningCase, listing: ModuleListing, listed: ListedCall, finding: ModuleFinding
) -> ModuleWarning:
    return ModuleWarning(case=case, root=listing.path, listed=listed, code=finding.code, message=finding.message)
