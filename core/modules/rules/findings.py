"""Derive findings and an exit code from audited module calls."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, assert_never

from msgspec import Struct

from lockwarden.core.modules.model.comparison import CopyComparison, CopyState
from lockwarden.core.modules.model.installed import InstalledState
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.lock_changes import FilesOfEntry, LockChange, LockChangeKind
from lockwarden.core.modules.model.module_lock import HeldAgainst
from lockwarden.core.modules.model.pinning import Classified, Pinning
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.exit_codes import ExitCode, code_for, code_of_finding, worst
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_ELSEWHERE: Final = (
    "rotate the secret, and move it from `source` to a Git credential helper, .netrc or the CLI configuration"
)
_AGAIN: Final = "run `terraform init` or `tofu init` to reinstall the module"
_MOVED: Final = Hint(
    "find out why the source changed. To accept it, remove its entry from .lockwarden/modules.hcl and run "
    "`lockwarden modules --lock`",
    Action.ACCEPT_MOVED_MODULE,
)
_RELOCKED: Final = Hint(
    "find out why the source changed, and review it with `lockwarden modules --diff`. To accept it, a "
    "maintainer must merge despite this check",
    Action.DIFF_MODULE,
)


class ModuleFinding(Struct, frozen=True, kw_only=True):
    """A finding about a module call. Errors give exit code 1, and warnings 3."""

    code: ProblemCode
    severity: Severity
    message: str
    hint: str


def findings_of(listed: ListedCall) -> tuple[ModuleFinding, ...]:
    """Return the findings for a call. A floating source is not a finding by itself."""
    return tuple(_findings(listed))


def _findings(listed: ListedCall) -> Iterator[ModuleFinding]:
    yield from _of_source(listed.classified)
    yield from _of_copy(listed)
    if isinstance(listed.resolution, Unresolved):
        failure = listed.resolution
        yield ModuleFinding(
            code=ProblemCode.MODULE_ABSENT if failure.absent else ProblemCode.MODULE_UNRESOLVED,
            severity=Severity.ERROR if failure.absent else Severity.WARNING,
            message=f"cannot resolve the module source: {failure.reason}",
            hint=failure.hint,
        )
    if listed.lock_change is not None:
        yield _of_change(listed, listed.lock_change)
    if listed.held_against is not None:
        yield from _against_lock(listed, listed.held_against)
    if listed.comparison is not None:
        yield from _compared(listed, listed.comparison)


def _of_source(found: Classified) -> Iterator[ModuleFinding]:
    if found.pinning is Pinning.REFUSED:
        yield ModuleFinding(
            code=ProblemCode.MODULE_REFUSED,
            severity=Severity.ERROR,
            message=f"`init` would reject this module: {found.reason}",
            hint="fix the module block",
        )
    if found.secrets:
        yield ModuleFinding(
            code=ProblemCode.MODULE_SECRET,
            severity=Severity.ERROR,
            message=f"the module source may contain a secret: {', '.join(found.secrets)}",
            hint=_ELSEWHERE,
        )
    if found.unverifiable_transport:
        yield ModuleFinding(
            code=ProblemCode.MODULE_TRANSPORT,
            severity=Severity.ERROR,
            message=f"the module's origin cannot be verified: {found.unverifiable_transport}",
            hint="use HTTPS, SSH or a relative local path",
        )
    if found.pinning is Pinning.UNKNOWN:
        yield ModuleFinding(
            code=ProblemCode.MODULE_UNKNOWN,
            severity=Severity.WARNING,
            message=f"cannot determine which module will be installed: {found.reason}",
            hint="use literal strings for `source` and `version`",
        )


def _of_copy(listed: ListedCall) -> Iterator[ModuleFinding]:
    if listed.installed is InstalledState.MISSING:
        yield ModuleFinding(
            code=ProblemCode.MODULE_MISSING,
            severity=Severity.ERROR,
            message=f"the module is listed as installed, but directory {listed.folder} does not exist",
            hint=_AGAIN,
        )
    if listed.installed is InstalledState.OTHER_SOURCE:
        yield ModuleFinding(
            code=ProblemCode.MODULE_OTHER_SOURCE,
            severity=Severity.WARNING,
            message=f"{listed.folder} was installed from a different source and was not checked",
            hint=_AGAIN,
        )


def _against_lock(listed: ListedCall, held: HeldAgainst) -> Iterator[ModuleFinding]:
    entry, resolution, change = held.entry, listed.resolution, listed.lock_change
    if entry is None:
        if change is None:
            yield ModuleFinding(
                code=ProblemCode.MODULE_NOT_LOCKED,
                severity=Severity.ERROR,
                message="this source is not in the module lock",
                hint=Hint("review the module, then run `lockwarden modules --lock`", Action.LOCK_MODULE),
            )
        return
    relocked = change is not None and change.kind is LockChangeKind.RELOCKED and not change.counts
    if not relocked and isinstance(resolution, Resolved) and entry.revision and resolution.revision != entry.revision:
        yield ModuleFinding(
            code=ProblemCode.MODULE_MOVED,
            severity=Severity.ERROR,
            message=f"the module source has moved: locked at {entry.revision}, now resolves to {resolution.revision}",
            hint=_MOVED,
        )
    if held.differences:
        yield ModuleFinding(
            code=ProblemCode.MODULE_CHANGED,
            severity=Severity.ERROR,
            message=f"the installed files do not match the module lock: {'; '.join(held.differences)}",
            hint=f"delete {listed.folder} and run `init` again. If the mismatch remains, the upstream files have "
            "changed",
        )
    if held.open:
        yield ModuleFinding(
            code=ProblemCode.MODULE_NOT_COMPARED,
            severity=Severity.WARNING,
            message=f"the installed files were not compared with the module lock: {held.open}",
            hint=Hint(
                "remove the entry from .lockwarden/modules.hcl, run `init`, then run `lockwarden modules --lock`",
                Action.INSTALL_AND_LOCK_MODULE,
            ),
        )


def _of_change(listed: ListedCall, change: LockChange) -> ModuleFinding:
    """Check a changed lock entry against the source's current revision."""
    current_revision = listed.resolution.revision if isinstance(listed.resolution, Resolved) else ""
    if change.kind is LockChangeKind.ADDED:
        return _of_added(change.entry.revision, current_revision, listed.locked_files)
    severity = Severity.NOTE if change.counts else Severity.ERROR
    if change.kind is LockChangeKind.REMOVED:
        return ModuleFinding(
            code=ProblemCode.MODULE_UNLOCKED,
            severity=severity,
            message="this change removes the module lock entry for a source that is still in use",
            hint="restore the entry, or remove the module block too",
        )
    return relocked(change, current_revision)


def relocked(change: LockChange, today: str = "") -> ModuleFinding:
    """Report that a source is locked to different content. `current_revision` is empty if unknown."""
    before, after = change.before, change.after
    moved = before is not None and after is not None and today not in {"", before.revision}
    if moved and after is not None and today == after.revision:
        detail = ". The source has moved to the new revision"
    elif moved:
        detail = f". The source resolves to neither revision, but to {today}"
    elif today and after is not None and today != after.revision:
        detail = ". The source still resolves to the old revision"
    else:
        detail = ""
    qualifier = " (written differently in the base)" if change.respelled else ""
    return ModuleFinding(
        code=ProblemCode.MODULE_RELOCKED,
        severity=Severity.NOTE if change.counts else Severity.ERROR,
        message=f"this change locks the same source{qualifier} to different content: {change.difference}{detail}",
        hint=_RELOCKED,
    )


def _of_added(revision: str, today: str, files: FilesOfEntry) -> ModuleFinding:
    wrong_revision = revision and today and revision != today
    if wrong_revision or files is FilesOfEntry.OTHERS:
        detail = (
            f"it locks {revision}, but the source resolves to {today}"
            if wrong_revision
            else "the locked files differ from the upstream package"
        )
        return ModuleFinding(
            code=ProblemCode.MODULE_LOCK_FALSE,
            severity=Severity.ERROR,
            message=f"the new module lock entry does not match its source: {detail}",
            hint=Hint(
                "remove the entry, reinstall the module, run `lockwarden modules --lock` and review the diff",
                Action.REINSTALL_MODULE,
            ),
        )
    if not today or not revision or files is FilesOfEntry.OPEN:
        detail = "the source could not be resolved"
        if today:
            detail = f"its files could not be compared with the package at {revision}"
        if today and not revision:
            detail = f"it has no revision (the source resolves to {today})"
        return ModuleFinding(
            code=ProblemCode.MODULE_LOCK_UNCHECKED,
            severity=Severity.WARNING,
            message=f"the new module lock entry was not verified: {detail}",
            hint=Hint(
                "recreate the entry with `lockwarden modules --lock` on a machine that can reach the source",
                Action.LOCK_MODULE_REVISION,
            ),
        )
    return ModuleFinding(
        code=ProblemCode.MODULE_LOCK_ADDED,
        severity=Severity.NOTE,
        message=f"this change locks the source at its current revision, {revision}",
        hint="review the module before merging",
    )


def _compared(listed: ListedCall, found: CopyComparison) -> Iterator[ModuleFinding]:
    differences = "; ".join(found.differences)
    reinstall_hint = f"delete {listed.folder} and run `init` again"
    match found.state:
        case CopyState.EQUAL:
            return
        case CopyState.CHANGED:
            code, severity = ProblemCode.MODULE_CHANGED, Severity.ERROR
            message, hint = f"the installed module was modified locally: {differences}", reinstall_hint
        case CopyState.DIFFERENT:
            code, severity = ProblemCode.MODULE_DIFFERENT, Severity.ERROR
            message = f"the installed module differs from the upstream package: {differences}"
            hint = f"{reinstall_hint}. The installed revision is unknown, so the change may be local or upstream"
        case CopyState.OTHER_REVISION:
            code, severity = ProblemCode.MODULE_OTHER_REVISION, Severity.ERROR
            message, hint = f"module revision mismatch: {found.reason}", _MOVED
        case CopyState.UNKNOWN:
            code, severity = ProblemCode.MODULE_NOT_COMPARED, Severity.WARNING
            message = f"the installed module was not compared with the upstream package: {found.reason}"
            hint = "try again when the source is reachable"
        case _:
            assert_never(found.state)
    yield ModuleFinding(code=code, severity=severity, message=message, hint=hint)


def exit_code_of(listings: Iterable[ModuleListing]) -> ExitCode:
    """Return 2 for unreadable input, 1 for errors, 3 for incomplete checks, or 0."""
    return worst(code for listing in listings for code in _codes(listing))


def _codes(listing: ModuleListing) -> Iterator[ExitCode]:
    yield code_for(unusable=bool(listing.problems))
    for call in listing.calls:
        yield from (code_of_finding(finding.severity) for finding in findings_of(call))
