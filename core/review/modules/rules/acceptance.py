"""Rules for which modules can be added to the module lock."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall
from lockwarden.core.review.modules.model.module_lock import MAX_FILES
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.core.review.modules.rules.findings import collect_module_findings
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.code_meanings import Group
from lockwarden.core.values.problem_codes import select_codes

_BLOCKING_CODES: Final = select_codes(Group.MODULE_BLOCKER)
"""Findings that accepting the module would not fix."""
_INDIVIDUAL_REVIEW_CODES: Final = select_codes(Group.MODULE_CHANGE)
TOO_MANY_FILES: Final = f"the module has more than {MAX_FILES} files, too many to record in the module lock"
_NOTHING_TO_LOCK: Final = "the module is not installed and its current revision is unknown, so there is nothing to lock"


def is_lockable(listed: ListedCall) -> bool:
    return listed.classification.pinning not in {Pinning.LOCAL, Pinning.UNKNOWN, Pinning.REFUSED}


def find_lock_blocker(listed: ListedCall, tree: Mapping[str, str] | str | None, revision: str) -> str:
    """Return why the module cannot be locked, or an empty string."""
    if listed.classification.secrets:
        return "`source` may contain a secret, which would be copied into the module lock"
    if not listed.call.source.isprintable():
        return "the module's `source` contains non-printable characters"
    if isinstance(tree, str):
        return f"cannot hash the installed module: {tree}"
    if tree is not None and len(tree) > MAX_FILES and not revision:
        return TOO_MANY_FILES
    if not tree and not revision:
        return _NOTHING_TO_LOCK
    return ""


def find_acceptance_blocker(listed: ListedCall) -> str:
    """Return why the call cannot be accepted in the TUI, or an empty string."""
    if not is_lockable(listed):
        return f"nothing to accept: {listed.classification.reason}"
    findings = collect_module_findings(listed)
    blocker = next((finding for finding in findings if finding.code in _BLOCKING_CODES), None)
    if blocker is not None:
        return f"{blocker.message}. Recording the module in the module lock would not fix this"
    if listed.resolution is None:
        return Hint("the module's current revision has not been looked up yet", Action.QUERY_MODULES)
    is_resolved = isinstance(listed.resolution, Resolved)
    if not is_resolved and listed.installed is not InstalledState.INSTALLED:
        return _NOTHING_TO_LOCK
    entry = None if listed.lock_comparison is None else listed.lock_comparison.entry
    if entry is None:
        return ""
    if entry.revision and not is_resolved:
        return "the module's current revision could not be looked up, so it cannot be compared with the locked one"
    differs = any(
        finding.code in _INDIVIDUAL_REVIEW_CODES or finding.code is ProblemCode.MODULE_NOT_COMPARED
        for finding in findings
    )
    if differs or (is_resolved and not entry.revision):
        return ""
    return "the module is already accepted in the module lock"


def can_accept_in_bulk(listed: ListedCall) -> bool:
    """Return whether a call can be accepted with others. Moved or modified modules never can."""
    return not find_acceptance_blocker(listed) and all(
        finding.code not in _INDIVIDUAL_REVIEW_CODES for finding in collect_module_findings(listed)
    )
