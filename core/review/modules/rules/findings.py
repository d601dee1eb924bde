"""Derive findings and an exit code from audited module calls."""

from collections.abc import Iterable, Iterator
from typing import Final, assert_never

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, get_severity_exit_code, select_exit_code
from lockwarden.core.review.modules.model.comparison import CopyComparison, CopyState
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import LockChange, LockChangeKind, LockedFilesStatus
from lockwarden.core.review.modules.model.module_lock import LockComparison
from lockwarden.core.review.modules.model.pinning import Pinning, SourceClassification
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.text.shell_words import quote_word

_SECRET_HINT: Final = (
    "rotate the secret, and move it from `source` to a Git credential helper, .netrc or the CLI configuration"
)
_ACCESS_HINT: Final = "check your network connection and your credentials for the module's `source`"
_INSTALL_FIRST_HINT: Final = (
    "check that the module's `source` is reachable, or install the module first with `terraform get` or `tofu get`"
)
_REINSTALL_HINT: Final = "run `terraform init` or `tofu init` to reinstall the module"
_MOVED_HINT: Final = Hint(
    "find out why the module changed upstream. To accept the change, remove the module's entry from "
    ".lockwarden/modules.hcl, run `terraform get -update` (or `tofu get -update`), then run "
    "`lockwarden modules --lock`",
    Action.ACCEPT_MOVED_MODULE,
)
_FALSE_FILES_HINT: Final = "find out why the files differ. To accept the upstream files, " + Hint(
    "remove the entry from .lockwarden/modules.hcl and reinstall the module. Then run `lockwarden modules --lock` and "
    "review the diff",
    Action.REINSTALL_MODULE,
)
_UPGRADE_HINT: Final = Hint(
    "review the release with `lockwarden modules --diff`. To accept it, remove the module's entry from "
    ".lockwarden/modules.hcl, run `terraform get -update` (or `tofu get -update`), then run "
    "`lockwarden modules --lock`",
    Action.ACCEPT_MOVED_MODULE,
)
_RETRY_HINT: Final = "retry when the module's source is reachable. An update to the newest release then passes"


class ModuleFinding(Struct, frozen=True, kw_only=True):
    """A finding about a module call. Errors give exit code 1, and warnings 3."""

    code: ProblemCode
    severity: Severity
    message: str
    hint: str


_RETIRED: Final = ModuleFinding(
    code=ProblemCode.MODULE_NOT_LOCKED,
    severity=Severity.ERROR,
    message="the base has removed this module source from the module lock since your branch left it",
    hint="merge the base into your branch. If this call remains, change it to a version that is locked, or review "
    "the module and run `lockwarden modules --lock`",
)
_NOT_COMPARED_WITH_BASE: Final = ModuleFinding(
    code=ProblemCode.MODULE_LOCK_UNCHECKED,
    severity=Severity.WARNING,
    message="the new module lock entry was not verified: the base may lock the same release at another revision, and "
    "the module's other releases could not be looked up",
    hint="retry when the module's source is reachable",
)


def collect_module_findings(listed: ListedCall) -> tuple[ModuleFinding, ...]:
    """Return the findings for a call. A floating source is not a finding by itself."""
    return tuple(_iter_findings(listed))


def _iter_findings(listed: ListedCall) -> Iterator[ModuleFinding]:
    yield from _check_source(listed.classification)
    yield from _check_installation(listed)
    if isinstance(listed.resolution, Unresolved):
        failure = listed.resolution
        yield ModuleFinding(
            code=ProblemCode.MODULE_ABSENT if failure.absent else ProblemCode.MODULE_UNRESOLVED,
            severity=Severity.ERROR if failure.absent else Severity.WARNING,
            message=f"cannot resolve the module source: {failure.reason}",
            hint=failure.hint,
        )
    if listed.call.variables:
        names = ", ".join(f"var.{name}" for name in sorted(listed.call.variables))
        yield ModuleFinding(
            code=ProblemCode.MODULE_UNKNOWN,
            severity=Severity.NOTE,
            message=f"the module's source or version depends on {names}, so `-var` or `-var-file` could select a "
            "module that was not checked",
            hint="replace the variable with a local value so that every run installs the same module",
        )
    if listed.download_failure:
        yield ModuleFinding(
            code=ProblemCode.MODULE_UNRESOLVED,
            severity=Severity.WARNING,
            message=f"this module's child modules were not checked: {listed.download_failure}",
            hint=_ACCESS_HINT if listed.call.is_terragrunt else _INSTALL_FIRST_HINT,
        )
    if listed.lock_change is not None:
        yield _check_lock_change(listed, listed.lock_change)
    if listed.lock_comparison is not None:
        yield from _check_lock_entry(listed, listed.lock_comparison)
    if listed.comparison is not None:
        yield from _check_comparison(listed, listed.comparison)


def _check_source(classification: SourceClassification) -> Iterator[ModuleFinding]:
    if classification.pinning is Pinning.REFUSED:
        yield ModuleFinding(
            code=ProblemCode.MODULE_REFUSED,
            severity=Severity.ERROR,
            message=f"`init` would reject this module: {classification.reason}",
            hint="correct the `module` block, then test it with `terraform get` or `tofu get`",
        )
    if classification.secrets:
        yield ModuleFinding(
            code=ProblemCode.MODULE_SECRET,
            severity=Severity.ERROR,
            message=f"the module source may contain a secret: {', '.join(classification.secrets)}",
            hint=_SECRET_HINT,
        )
    if classification.unverifiable_transport:
        yield ModuleFinding(
            code=ProblemCode.MODULE_TRANSPORT,
            severity=Severity.ERROR,
            message=f"the module's origin cannot be verified: {classification.unverifiable_transport}",
            hint="change `source` to an HTTPS or SSH URL, or to a relative local path",
        )
    if classification.pinning is Pinning.UNKNOWN:
        yield ModuleFinding(
            code=ProblemCode.MODULE_UNKNOWN,
            severity=Severity.WARNING,
            message=f"cannot determine which module will be installed: {classification.reason}",
            hint="use literal strings for `source` and `version`",
        )


def _check_installation(listed: ListedCall) -> Iterator[ModuleFinding]:
    if listed.installed is InstalledState.MISSING:
        yield ModuleFinding(
            code=ProblemCode.MODULE_MISSING,
            severity=Severity.ERROR,
            message=f"modules.json lists the module as installed, but directory {listed.directory} does not exist",
            hint=_REINSTALL_HINT,
        )
    if listed.installed is InstalledState.OTHER_SOURCE:
        yield ModuleFinding(
            code=ProblemCode.MODULE_OTHER_SOURCE,
            severity=Severity.WARNING,
            message=f"the module in {listed.directory} was not checked, because it was installed from a different "
            "source than the one now configured",
            hint=_REINSTALL_HINT,
        )


def _check_lock_entry(listed: ListedCall, comparison: LockComparison) -> Iterator[ModuleFinding]:
    entry, resolution, change = comparison.entry, listed.resolution, listed.lock_change
    if entry is None:
        # `from_change` allows the removal of an entry, but no module that is not locked.
        if listed.is_retired:
            yield _RETIRED
        elif change is None or change.kind is LockChangeKind.REMOVED:
            yield ModuleFinding(
                code=ProblemCode.MODULE_NOT_LOCKED,
                severity=Severity.ERROR,
                message="this module source is not in the module lock (.lockwarden/modules.hcl)",
                hint=Hint("review the module, then run `lockwarden modules --lock`", Action.LOCK_MODULE),
            )
        # An honest copy differs from a false entry too, and that entry has its own error.
        if listed.locked_files is not LockedFilesStatus.MISMATCH:
            yield from _check_installed_files(listed, comparison)
        return
    relocked = change is not None and change.kind is LockChangeKind.RELOCKED and not change.is_trusted
    revision = resolution.revision if isinstance(resolution, Resolved) else entry.revision
    is_outdated = not relocked and entry.revision not in {"", revision}
    if is_outdated and listed.upgrade:
        yield ModuleFinding(
            code=ProblemCode.MODULE_UPGRADED,
            severity=Severity.ERROR,
            message=f"a fresh `init` would upgrade the module to a release that is not locked: {listed.upgrade}",
            hint=_UPGRADE_HINT,
        )
    elif is_outdated:
        yield ModuleFinding(
            code=ProblemCode.MODULE_MOVED,
            severity=Severity.ERROR,
            message=f"the module changed upstream: locked at {entry.revision}, now resolves to {revision}",
            hint=_MOVED_HINT,
        )
    # A newer release is expected to differ from the locked files.
    if is_outdated and listed.upgrade and not _has_old_release(listed):
        comparison = replace(comparison, differences=())
    yield from _check_installed_files(listed, comparison)


def _check_installed_files(listed: ListedCall, comparison: LockComparison) -> Iterator[ModuleFinding]:
    if comparison.differences:
        yield ModuleFinding(
            code=ProblemCode.MODULE_CHANGED,
            severity=Severity.ERROR,
            message=f"the installed files do not match the module lock: {'; '.join(comparison.differences)}",
            hint=f"delete {listed.directory} and run `init` again. If the mismatch remains, the upstream files have "
            "changed",
        )
    if comparison.unchecked_reason:
        yield ModuleFinding(
            code=ProblemCode.MODULE_NOT_COMPARED,
            severity=_rate_uncompared_files(listed, comparison),
            message=f"the installed files were not compared with the module lock: {comparison.unchecked_reason}",
            hint=_advise_on_uncompared_files(listed, comparison),
        )


def _rate_uncompared_files(listed: ListedCall, comparison: LockComparison) -> Severity:
    """A package with submodules can be added only by its revision. No further step would let that commit pass."""
    adds_only_revision = comparison.entry is None and listed.new_entry is not None and not listed.new_entry.files
    if adds_only_revision and not comparison.has_too_many_files:
        return Severity.NOTE
    return Severity.WARNING


def _advise_on_uncompared_files(listed: ListedCall, comparison: LockComparison) -> str:
    if comparison.has_too_many_files:
        return Hint(
            "run `lockwarden modules --resolve` to compare the files with upstream. There are too many to lock",
            Action.COMPARE_LARGE_MODULE,
        )
    if comparison.entry is not None and listed.new_entry is not None and listed.new_entry.files:
        return "merge this change, which adds the file hashes. Until then, the base's module lock applies"
    return Hint(
        "remove the module's entry from .lockwarden/modules.hcl, run `init`, then run `lockwarden modules --lock`",
        Action.INSTALL_AND_LOCK_MODULE,
    )


def _has_old_release(listed: ListedCall) -> bool:
    return isinstance(listed.resolution, Resolved) and listed.version == listed.resolution.upgraded_from


def _check_lock_change(listed: ListedCall, change: LockChange) -> ModuleFinding:
    """Check a changed lock entry against the source's current revision."""
    current_revision = listed.resolution.revision if isinstance(listed.resolution, Resolved) else ""
    if change.kind is LockChangeKind.ADDED:
        finding = _check_added_entry(change.entry.revision, current_revision, listed.locked_files)
        return _NOT_COMPARED_WITH_BASE if listed.is_upgrade_unknown and finding.severity is Severity.NOTE else finding
    if listed.new_entry is not None:
        finding = _check_added_entry(change.entry.revision, current_revision, listed.locked_files)
        if finding.severity is not Severity.NOTE:
            return finding
        return replace(
            finding, code=ProblemCode.MODULE_UPGRADED, message=f"this change upgrades the module: {listed.upgrade}"
        )
    severity = Severity.NOTE if change.is_trusted else Severity.ERROR
    if change.kind is LockChangeKind.REMOVED:
        return ModuleFinding(
            code=ProblemCode.MODULE_UNLOCKED,
            severity=severity,
            message="this change removes the module lock entry for a source that is still in use",
            hint="restore the entry in .lockwarden/modules.hcl, or remove the `module` block that uses the source",
        )
    return build_relock_finding(change, _advise_on_relock(listed, change), current_revision)


def _advise_on_relock(listed: ListedCall, change: LockChange) -> str:
    """An update to a new release needs no maintainer, so ask for one only if that is ruled out."""
    if listed.upgrade:
        return _UPGRADE_HINT  # A further release has overtaken the one that the change accepts.
    if may_be_upgrade(listed):
        return _RETRY_HINT
    return suggest_reviewing_relock(change)


def may_be_upgrade(listed: ListedCall) -> bool:
    """Return whether only a failed lookup keeps a relocked entry from passing as an update to a new release."""
    has_version_range = listed.classification.kind == "registry" and listed.classification.pinning is Pinning.FLOATING
    is_unreachable = isinstance(listed.resolution, Unresolved) and not listed.resolution.absent
    return has_version_range and (is_unreachable or listed.is_upgrade_unknown)


def suggest_reviewing_relock(change: LockChange) -> Hint:
    # Without the base, the diff would start at the new entry, and show no change.
    return Hint(
        f"review the module's changes with `lockwarden modules --diff --base {quote_word(change.base)}`. If they are "
        "expected, a maintainer must override this failing check to merge",
        Action.DIFF_MODULE,
    )


def build_relock_finding(change: LockChange, hint: str, current_revision: str = "") -> ModuleFinding:
    """Report that a source is locked to different content. `current_revision` is empty if unknown."""
    before, after = change.before, change.after
    moved = before is not None and after is not None and current_revision not in {"", before.revision}
    if moved and after is not None and current_revision == after.revision:
        detail = ". The module source now points to the newly locked revision"
    elif moved:
        detail = (
            f". The module source now points to {current_revision}, which is neither the old nor the new locked "
            "revision"
        )
    elif current_revision and after is not None and current_revision != after.revision:
        detail = ". The module source still points to the previously locked revision"
    else:
        detail = ""
    qualifier = ""
    if before is not None and before.version != change.entry.version:
        qualifier = f" (the base revision's entry for {before.version or 'any version'} allows the same release)"
    elif change.is_respelled:
        qualifier = " (the base revision has an equivalent `source` address)"
    return ModuleFinding(
        code=ProblemCode.MODULE_RELOCKED,
        severity=Severity.NOTE if change.is_trusted else Severity.ERROR,
        message=f"this change locks different content for the same module source{qualifier}: "
        f"{change.difference}{detail}",
        hint=hint,
    )


def _check_added_entry(revision: str, current_revision: str, files: LockedFilesStatus) -> ModuleFinding:
    wrong_revision = revision and current_revision and revision != current_revision
    if wrong_revision or files is LockedFilesStatus.MISMATCH:
        detail, hint = "the locked file hashes do not match the files in the upstream package", _FALSE_FILES_HINT
        if wrong_revision:
            detail, hint = f"revision {revision} is locked, but `source` points to {current_revision}", _MOVED_HINT
        return ModuleFinding(
            code=ProblemCode.MODULE_LOCK_FALSE,
            severity=Severity.ERROR,
            message=f"the new module lock entry does not match the upstream module: {detail}",
            hint=hint,
        )
    if files is LockedFilesStatus.UNSUPPORTED:
        return ModuleFinding(
            code=ProblemCode.MODULE_LOCK_UNCHECKED,
            severity=Severity.WARNING,
            message="the new module lock entry was not verified: Lockwarden cannot download this kind of package, "
            "such as one with Git submodules or LFS files",
            hint="ask a maintainer to run `init` and `lockwarden modules` in a fresh clone of this branch. If the "
            "files match, the maintainer must override this incomplete check to merge",
        )
    if not current_revision or not revision or files is LockedFilesStatus.UNCHECKED:
        detail = "the module's current revision could not be looked up"
        if current_revision:
            detail = f"the locked file hashes could not be compared with the upstream package at {revision}"
        if current_revision and not revision:
            detail = f"no `revision` is locked to compare with the upstream revision {current_revision}"
        return ModuleFinding(
            code=ProblemCode.MODULE_LOCK_UNCHECKED,
            severity=Severity.WARNING,
            message=f"the new module lock entry was not verified: {detail}",
            hint=Hint(
                "remove the entry from .lockwarden/modules.hcl, then run `lockwarden modules --lock` on a "
                "machine that can reach the module source",
                Action.LOCK_MODULE_REVISION,
            ),
        )
    return ModuleFinding(
        code=ProblemCode.MODULE_LOCK_ADDED,
        severity=Severity.NOTE,
        message=f"this change locks the module at its current upstream revision, {revision}",
        hint="review the module before merging",
    )


def _check_comparison(listed: ListedCall, comparison: CopyComparison) -> Iterator[ModuleFinding]:
    differences = "; ".join(comparison.differences)
    reinstall_hint = f"delete {listed.directory} and run `init` again"
    match comparison.state:
        case CopyState.EQUAL:
            return
        case CopyState.CHANGED:
            code, severity = ProblemCode.MODULE_CHANGED, Severity.ERROR
            message, hint = f"the installed module was modified locally: {differences}", reinstall_hint
        case CopyState.DIFFERENT:
            code, severity = ProblemCode.MODULE_DIFFERENT, Severity.ERROR
            message = f"the installed module differs from the upstream package: {differences}"
            hint = (
                "keep the installed copy until you know which side changed, because the upstream package may have "
                f"been replaced. If only the installed files were edited, {reinstall_hint}"
            )
        case CopyState.OTHER_REVISION:
            code, severity = ProblemCode.MODULE_OTHER_REVISION, Severity.ERROR
            message, hint = f"module revision mismatch: {comparison.reason}", _MOVED_HINT
        case CopyState.UNKNOWN:
            code, severity = ProblemCode.MODULE_NOT_COMPARED, Severity.WARNING
            message = f"the installed module was not compared with the upstream package: {comparison.reason}"
            hint = "check that the module is installed and its `source` is reachable, then compare again"
        case _:
            assert_never(comparison.state)
    yield ModuleFinding(code=code, severity=severity, message=message, hint=hint)


def compute_module_exit_code(listings: Iterable[ModuleListing]) -> ExitCode:
    """Return 2 for unreadable input, 1 for errors, 3 for incomplete checks, or 0."""
    return combine_exit_codes(code for listing in listings for code in _iter_exit_codes(listing))


def _iter_exit_codes(listing: ModuleListing) -> Iterator[ExitCode]:
    yield select_exit_code(unusable=bool(listing.problems))
    for call in listing.calls:
        yield from (get_severity_exit_code(finding.severity) for finding in collect_module_findings(call))
