"""The steps of the pre-commit hooks. `names` are the hook's own path arguments and the files that pre-commit names."""

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.plan import build_run_result
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.commands.hook_checks import find_missing_lock_files, validate_edited_rules
from lockwarden.core.commands.hook_paths import require_committed, select_for_check, select_for_fix
from lockwarden.core.commands.hook_range import is_checked_out, read_hook_range
from lockwarden.core.reports.model.result import RunResult


def run_check_hook(
    names: Sequence[str],
    options: AuditOptions,
    runtime: Runtime,
    check: Callable[[tuple[str, ...]], RunResult],
    *,
    recursive: bool,
    with_modules: bool,
) -> RunResult | None:
    """Call `check` with the paths that the change affects. Return None if there is nothing to report.

    Raises InputError if the change makes a policy or the approvals invalid, or is not in the working tree.
    """
    finder = create_checking_loader(options, runtime)
    if commits := read_hook_range(runtime.environ):
        if not is_checked_out(commits, finder):
            return None
        require_committed(names, finder)
    validate_edited_rules(names, finder)
    if recursive and not names:
        return check(())  # The user has set up the hook to check everything.

    paths = select_for_check(names, finder, with_modules=with_modules)
    missing = find_missing_lock_files(names, finder, policy_base=options.base)
    if paths:
        result = check(paths)
    elif missing:
        result = build_run_result((), (), options, runtime)
    else:
        return None
    # With `--recursive`, the check has already reported the roots in the directories among `names`.
    unlocked_roots = {root.path: root for root in (*result.unlocked_roots, *missing)}
    return replace(result, unlocked_roots=tuple(unlocked_roots.values()))


class FixHook:
    """Methods raise InputError like `run_check_hook`."""

    def __init__(self, names: Sequence[str], options: AuditOptions, runtime: Runtime, *, base: str) -> None:
        self._names = names
        self._options = options
        self._runtime = runtime
        self._finder = create_checking_loader(options, runtime).with_base(base)

    def has_change(self) -> bool:
        commits = read_hook_range(self._runtime.environ)
        return commits is None or is_checked_out(commits, self._finder)

    def select_lock_files(self) -> tuple[str, ...]:
        validate_edited_rules(self._names, self._finder)
        return select_for_fix(self._names, self._finder)

    def check_missing_lock_files(self) -> RunResult:
        """Report the required lock files that Git does not track, including those that `fix` has just created."""
        # The first loader has cached the directories as they were before the repair.
        finder = create_checking_loader(self._options, self._runtime).with_base(self._finder.base)
        missing = find_missing_lock_files(self._names, finder, policy_base=self._options.base)
        return replace(build_run_result((), (), self._options, self._runtime), unlocked_roots=missing)
