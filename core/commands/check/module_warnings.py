"""Sort the module lock's findings for a user who did not ask for them, or whose change CI will check again."""

import os
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.settings.module_plan import ModulePlan
from lockwarden.core.commands.check.plan import CheckPlan
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.modules.rules.before_ci import ModuleWarning, find_bad_copies, leave_to_ci
from lockwarden.core.review.modules.rules.review import ModuleReview
from lockwarden.core.workspace.git.pull_request_jobs import is_ci
from lockwarden.core.workspace.layout.recursion import is_repository_top


def list_bad_copies(review: ModuleReview, modules: ModulePlan, environ: Mapping[str, str]) -> Sequence[ModuleWarning]:
    """On a laptop, an installed copy is often left from another branch. In CI, it is fresh or committed."""
    is_laptop = modules.precedes_ci or not is_ci(environ)
    return find_bad_copies(review) if is_laptop else []


def locate_copies(copies: Iterable[ModuleWarning]) -> frozenset[tuple[Path, str]]:
    """Identify each installed module by its root's real path and its key."""
    return frozenset((Path(os.path.realpath(copy.root)), copy.listed.key) for copy in copies)


def add_module_warnings(result: RunResult, bad_copies: Sequence[ModuleWarning], plan: CheckPlan) -> RunResult:
    """Move the findings that need not block into the result's `module_warnings`."""
    # The hook sorts the other findings itself, because it knows which files the commit edits.
    if result.modules is None or plan.options.modules.precedes_ci:
        return replace(result, module_warnings=tuple(bad_copies))
    review, warnings = leave_to_ci(result.modules, is_example=lambda _: False, excuses_own_edits=True)

    # An edited entry that no checked call uses may belong to another root, or be nested in a module that was not read.
    has_all_roots = any(is_repository_top(Path(path)) for path in plan.paths or (".",))
    if warnings or not has_all_roots:
        review = replace(review, locks=tuple(replace(lock, changes=()) for lock in review.locks))
    return replace(result, modules=review, module_warnings=(*bad_copies, *warnings))
