"""Keep `fix` from creating a lock file that Terragrunt would copy over those of an expanded unit's copies."""

from collections.abc import Iterable
from functools import partial
from pathlib import Path

from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.reports.model.result import NO_LOCK_FILE, FileResult
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.stack_copies import find_expanded_lock_file
from lockwarden.core.workspace.discovery.unlocked_roots import find_ignored
from lockwarden.core.workspace.layout.roots import resolve_path


def refuse_expanded_units(
    targets: Iterable[FixTarget], finder: ContextFinder
) -> tuple[list[FixTarget], list[FileResult]]:
    """Return the targets that `fix` may write, and a refusal for each of the others."""
    accepted, refused = [], []
    for target in targets:
        if problem := _check_target(target, finder):
            refused.append(FileResult(path=target.lock_file.path, problems=(problem,), checked=NO_LOCK_FILE))
        else:
            accepted.append(target)
    return accepted, refused


def _check_target(target: FixTarget, finder: ContextFinder) -> Problem | None:
    # Terragrunt already copies a lock file that the unit has, or had at HEAD.
    if target.original is not None or target.committed is not None:
        return None
    model, unit = finder.get_model(), Path(target.lock_file.path).parent
    copy = find_expanded_lock_file(resolve_path(unit), model, partial(find_ignored, finder=finder))
    if copy is None:
        return None
    return Problem(
        code=ProblemCode.FIX_REFUSED,
        severity=Severity.ERROR,
        message=f"no lock file was created, because Terragrunt may copy it over {model.format_path(unit, copy)}",
        hint="run the command in the stack's directory with `-r`. To use one lock file for all copies of the unit, "
        "first copy the one with the newest versions into the unit",
    )
