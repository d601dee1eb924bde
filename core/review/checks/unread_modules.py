"""Decide when a module or another part of a configuration that was not read makes the result incomplete.

An unread part can require provider versions that are not locked, which breaks `init` without touching the lock file.
"""

from collections.abc import Callable, Iterable, Sequence
from enum import Enum, auto
from typing import Final

from lockwarden.core.terraform.configuration.inputs.downloads import UnreadCause
from lockwarden.core.terraform.configuration.inputs.unknown_paths import UnknownPath
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, UnreadCall
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.hints import quote_command
from lockwarden.core.values.problem import Problem

FETCH_HINT: Final = Hint(
    "run `check` with `--fetch-known-modules` to read modules from the hosts that the base already uses. "
    "`--fetch-modules` contacts any host, so use it only for a change that you trust",
    Action.FETCH_MODULES,
)
CHECK_MODULES_HINT: Final = Hint(
    "run " + quote_command("check", "--fetch-modules") + " to read the requirements of remote modules",
    Action.FETCH_MODULES,
)
"""For a note that any command can print. `lock`, `resolve` and `fill-mirror` have no `--fetch-modules`."""
INSTALL_HINT: Final = "install the module with `terraform get` or `tofu get`, then run Lockwarden again"
_COMPUTED_HINT: Final = "use a constant `source` and `version`, or test the change with `init -lockfile=readonly`"
_UNKNOWN_PATH_HINT: Final = "replace the expression with a constant, or test the change with `init -lockfile=readonly`"
_UNREAD_PART_HINT: Final = "test the change with `init -lockfile=readonly`"
_MISSING_MODULE_HINT: Final = (
    "run `git submodule update --init` if the module is in a submodule, or correct its `source`"
)


class Fetching(Enum):
    """Whether a run downloads remote modules, and why."""

    OFF = auto()
    BY_DEFAULT = auto()
    """Plain `fix`, which must still repair a root whose modules are out of reach."""
    REQUESTED = auto()


def select_changed_calls(calls: Iterable[UnreadCall], at_base: Sequence[ConfigurationRequirements]) -> list[UnreadCall]:
    """Return the calls that no base revision has. Without a base, nothing is changed.

    A base is read without any remote module, so all its remote calls are unread.
    """
    if not at_base:
        return []
    known = {unread.origin for side in at_base for unread in side.unread_calls}
    return [unread for unread in calls if unread.origin not in known]


def select_changed_parts(
    parts: Iterable[UnreadPart], at_base: Sequence[ConfigurationRequirements], is_path_changed: Callable[[str], bool]
) -> list[UnreadPart]:
    """Return the parts that no base revision has, or whose unreadable path the change touches."""
    if not at_base:
        return []
    known = {part.origin for side in at_base for part in side.unread_parts}
    changed = []
    for part in parts:
        has_changed_path = bool(part.input_path) and is_path_changed(part.input_path)
        if part.origin not in known or has_changed_path:
            changed.append(part)
    return changed


def makes_incomplete(cause: UnreadCause, fetching: Fetching, *, is_changed: bool) -> bool:
    if fetching is Fetching.OFF or cause is UnreadCause.NOT_FETCHED:
        return False
    if cause is UnreadCause.DOWNLOAD_FAILED and fetching is Fetching.REQUESTED:
        return True
    # A source that we can never read must not fail every run, but a change to it must not pass unchecked.
    return is_changed


def report_not_read(unread: UnreadCall, path: str, *, is_changed: bool) -> Problem:
    failure = unread.failure
    assert failure is not None  # noqa: S101 - `makes_incomplete` is false for a call that was not tried
    subject = str(unread.call)
    message = f"the {'new or changed ' if is_changed else ''}call to {subject} was not checked: {failure.reason}"
    if failure.is_host_down:  # Reports merge equal findings, so each host is reported once.
        subject = failure.host
        message = f"calls to modules on {subject} were not checked: {failure.reason}"
    return Problem(
        code=ProblemCode.MODULE_NOT_READ,
        severity=Severity.WARNING,
        message=message,
        hint=_suggest_for_call(unread),
        subject=subject,
        path=path,
        line=unread.line,
    )


def report_not_fetched(unread: UnreadCall, path: str) -> Problem:
    """Warn about a changed call in a run that does not have to read every module."""
    reason = ""
    if unread.failure is not None and unread.cause is UnreadCause.DOWNLOAD_FAILED:
        reason = f" ({unread.failure.reason})"
    return Problem(
        code=ProblemCode.MODULE_CHANGE_UNCHECKED,
        severity=Severity.WARNING,
        message=f"the call to {unread.call} is new or changed, and the module was not read{reason}. It may need "
        "provider versions that are not locked",
        hint=_suggest_for_call(unread),
        subject=str(unread.call),
        path=path,
        line=unread.line,
    )


def _suggest_for_call(unread: UnreadCall) -> str:
    if unread.failure is None:
        return FETCH_HINT
    if unread.cause is UnreadCause.COMPUTED:
        return _COMPUTED_HINT
    if unread.cause is UnreadCause.UNSUPPORTED:
        return INSTALL_HINT
    return unread.failure.hint or INSTALL_HINT


def _select_code(fetching: Fetching) -> ProblemCode:
    """A change to an unread part has the severity of a changed call that cannot be downloaded."""
    if fetching is Fetching.OFF:
        return ProblemCode.MODULE_CHANGE_UNCHECKED
    return ProblemCode.MODULE_NOT_READ


def report_possible_input(changed_path: str, unknown: UnknownPath, path: str, fetching: Fetching) -> Problem:
    """Report a changed file that a computed path may lead to. `path` is that of `unknown`, formatted for display."""
    code = _select_code(fetching)
    if unknown.is_for_inputs:
        code = ProblemCode.MODULE_CHANGE_UNCHECKED
    return Problem(
        code=code,
        severity=Severity.WARNING,
        message=f"the change to {changed_path} was not checked. The root may read it through a path that Lockwarden "
        "cannot evaluate",
        hint=_UNKNOWN_PATH_HINT,
        subject=changed_path,
        path=path,
        line=unknown.line or None,
    )


def report_changed_part(part: UnreadPart, path: str, fetching: Fetching) -> Problem:
    hint = _UNREAD_PART_HINT
    if part.is_missing:
        hint = _MISSING_MODULE_HINT
    code = _select_code(fetching)
    # Users edit a computed constraint or an input, and then name the version to lock. That change must be able to pass.
    if part.is_only_a_value:
        code = ProblemCode.MODULE_CHANGE_UNCHECKED
    return Problem(
        code=code,
        severity=Severity.WARNING,
        message=f"a new or changed part of the configuration was not checked: {part.reason}",
        hint=hint,
        subject=part.reason,
        path=path,
        line=part.line or None,
    )
