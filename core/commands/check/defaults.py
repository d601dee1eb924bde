"""What `check`, `lockwarden.api.check` and the TUI do without being asked. The hooks name all their options."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from lockwarden.core.audit.settings.change_plan import BasePlan
from lockwarden.core.audit.settings.module_plan import Downloads, LockCheck, ModulePlan
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.system.environment import get_environ, get_utc_now
from lockwarden.core.values.errors import InputError, ToolError
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind
from lockwarden.core.workspace.git.pull_request_jobs import find_job_of, read_pull_request_job
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths, remove_untrusted_programs

if TYPE_CHECKING:  # Outside a repository, a check loads no Git code.
    from lockwarden.core.workspace.git.repository import Repository


def add_check_defaults(raw: RawOptions, paths: Sequence[str]) -> RawOptions:
    """Choose the base, and turn on the checks of the modules. Raises InputError."""
    if raw.no_base and (raw.base is not None or raw.affected_only or raw.changed_only):
        raise InputError(
            "`--no-base` cannot be combined with `--base`, `--affected-only` or `--changed-only`",
            hint="remove one of the options",
        )
    if raw.no_base:
        return raw
    raw = add_base(raw, paths)
    if not _may_read_modules(raw) or raw.with_modules is not None:
        return raw
    return _add_module_checks(raw, paths)


def add_review_defaults(raw: RawOptions, paths: Sequence[str]) -> RawOptions:
    """Choose the TUI's base. It needs none for uncommitted changes, which it always compares with HEAD."""
    if raw.base is not None:
        return raw
    base = find_base(paths, raw.policy)
    if base is None or not base.edited_paths:
        return raw
    return add_known_modules(replace(raw, automatic_base=base))


def add_known_modules(raw: RawOptions) -> RawOptions:
    """Make the TUI or a job's hook read remote modules from the hosts that the base uses, as `check` does."""
    if not _may_read_modules(raw) or raw.with_modules is not None:
        return raw
    return replace(raw, default_modules=ModulePlan(downloads=Downloads.KNOWN, is_unasked=True))


def find_base(paths: Sequence[str], policy: str | None = None) -> AutomaticBase | None:
    """Return the base for `paths`, and whose rules apply. `policy` is the value of `--policy`."""
    paths, environ = paths or (".",), get_environ()
    checkouts = _find_checkouts(paths)
    if not checkouts.roots and find_job_of(paths, environ) is None:
        return None
    from lockwarden.core.workspace.git.automatic_base import find_automatic_base

    base = find_automatic_base(checkouts, environ, paths)
    if base is None or base.kind is not BaseKind.BRANCH or not base.revision:
        return base
    # A reviewer who checks out a branch must not get a pass from the rules that its author has committed.
    return replace(base, applies_rules=_has_committed_rule_edit(base, checkouts, policy))


def _find_checkouts(paths: Sequence[str]) -> UntrustedPaths:
    checkouts = UntrustedPaths.from_paths(paths)
    if checkouts.roots or find_job_of(paths, get_environ()) is None:
        return checkouts
    # A job may have checked the pull request out in a subdirectory of its workspace.
    return UntrustedPaths.from_paths(paths, recursive=True)


def add_base(raw: RawOptions, paths: Sequence[str]) -> RawOptions:
    """Choose the base of `check`. `bundle` must record the evidence for the same one. Raises InputError."""
    if raw.base is not None:
        check_named_base(raw.base, paths)
        return raw
    # Outside a pull request's job, these options keep their own default: HEAD, or an error.
    accepts_only_target = raw.affected_only or raw.changed_only or raw.fetch_known_modules
    if accepts_only_target and read_pull_request_job(get_environ()) is None:
        return raw  # The search for another base would list the whole working tree.
    base = find_base(paths, raw.policy)
    if base is not None and not base.revision:
        return replace(raw.without_comparison(), automatic_base=base)
    is_target = base is not None and base.kind is BaseKind.TARGET
    if accepts_only_target and not is_target:
        return raw
    return replace(raw, automatic_base=base, has_no_change=base is None)


def check_named_base(base: str | None, paths: Sequence[str]) -> None:
    """Raise InputError if a pull request's job names its target, and the checkout shows that this is wrong."""
    job = read_pull_request_job(get_environ())
    if base is None or job is None or not job.is_target(base):
        return
    from lockwarden.core.workspace.git.named_targets import reject_named_target

    checkouts = _find_checkouts(paths or (".",))
    repositories = []
    # With `--branch`, the job's own clone has supplied the base, whatever it has checked out.
    for top in checkouts.lenders or checkouts.roots:
        with suppress(InputError, ToolError):  # The check reports a repository that it needs and cannot open.
            repositories.append(_open_repository(top, checkouts))
    reject_named_target(job, repositories, checks_head=not checkouts.lenders)


def _may_read_modules(raw: RawOptions) -> bool:
    """A bundle has no evidence for modules."""
    return not raw.no_config and not raw.offline and raw.evidence is None


def _add_module_checks(raw: RawOptions, paths: Sequence[str]) -> RawOptions:
    base = raw.base or ("HEAD" if raw.affected_only else "")
    if raw.automatic_base is not None:
        base = raw.automatic_base.revision
        if not base:
            return raw  # Without its target, a pull request could choose which hosts are contacted.

    has_module_lock = _has_module_lock(_find_checkouts(paths or (".",)), base, raw.automatic_base)
    modules = ModulePlan(
        downloads=Downloads.KNOWN if base else Downloads.NONE,
        lock_check=LockCheck.IMPLIED if has_module_lock else LockCheck.OFF,
        is_unasked=bool(base) or has_module_lock,
    )
    return replace(raw, default_modules=modules)


def implies_module_lock(paths: Sequence[str], comparison: BasePlan) -> bool:
    """Return whether a plain check verifies the module lock. The TUI asks again whenever it loads the files."""
    checkouts = UntrustedPaths.from_paths(paths or (".",))
    return _has_module_lock(checkouts, comparison.revision or "HEAD", comparison.chosen)


def _has_module_lock(checkouts: UntrustedPaths, base: str, chosen: AutomaticBase | None) -> bool:
    """The base decides, so that a change can neither turn the check off by deleting the file, nor on by adding it."""
    # The lock on disk then applies, and a branch cannot have one that its base has added since.
    uses_own_lock = chosen is not None and not chosen.applies_rules
    for top in checkouts.roots:
        # Without a base, nothing has changed. The usual case then needs no Git process.
        if not base and not (top / MODULE_LOCK).exists():
            continue
        with suppress(InputError, ToolError):  # The check reports an unusable base.
            repository = _open_repository(top, checkouts)
            commit = repository.resolve_commit(base or "HEAD")
            if uses_own_lock:
                commit = repository.find_merge_base(commit)
            if repository.read_regular_file(commit, MODULE_LOCK) is not None:
                return True
    return False


def _has_committed_rule_edit(base: AutomaticBase, checkouts: UntrustedPaths, policy: str | None) -> bool:
    """Return whether the branch's commits edit a policy, a file that it names, the approvals or the module lock."""
    from lockwarden.core.terraform.lockfile.second_reader import SecondReader
    from lockwarden.core.workspace.changes.governing_files import GoverningFiles
    from lockwarden.core.workspace.context_finder import ContextFinder
    from lockwarden.core.workspace.git.changes import ChangedPaths

    (top,) = checkouts.roots
    edited = list(map(Path, base.edited_paths))
    environ = _build_environment(checkouts)
    finder = ContextFinder(
        environ=environ, directory=Path.cwd(), now=get_utc_now, second_reader=SecondReader(), policy=policy
    )
    try:
        repository = _open_repository(top, checkouts)
        fork_point = repository.find_merge_base(repository.resolve_commit(base.revision))
        # A first approval creates its directory, but it is no committed edit yet.
        committed = ChangedPaths(repository, [fork_point.id], edited, counts_new_directories=False)
        files = GoverningFiles(committed, top, finder)
        return any(map(files.have_changed, {path.parent for path in edited}))
    except InputError, ToolError:
        return True  # Applying both sets of rules is the safe choice.


def _open_repository(top: Path, checkouts: UntrustedPaths) -> Repository:
    from lockwarden.core.workspace.git.repository import open_repository

    return open_repository(top, _build_environment(checkouts))


def _build_environment(checkouts: UntrustedPaths) -> Mapping[str, str]:
    return remove_untrusted_programs(get_environ(), str(Path.cwd()), checkouts)
