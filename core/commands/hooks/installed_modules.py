"""Warn if an installed module disagrees with the lock file of a root that a hook skips.

The commit has not caused that, so the hook neither blocks nor repairs, and it sends no request.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.commands.hooks.root_selection import Survey, filter_in_scope, iter_tracked, may_need_repair
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import attach_context, load_lock_file

_UNMET_REQUIREMENTS: Final = frozenset({ProblemCode.VERSION_NOT_ALLOWED, ProblemCode.PROVIDER_NOT_LOCKED})


def check_skipped_roots(
    names: Sequence[str], selected: Sequence[str], survey: Survey, finder: ContextFinder
) -> Iterator[FileResult]:
    """Yield the warnings of the roots in which the commit edits something other than the requirements.

    `selected` are the paths that the hook works on.
    """
    handled = {*names, *selected}
    for path in filter_in_scope(iter_tracked(survey.tree), names):
        if path in handled or not survey.affected.affects_lock_file(Path(path)):
            continue
        if may_need_repair(path, survey.affected, finder):
            continue  # The hook checks this root in full.
        if warnings := tuple(_find_unmet_requirements(path, finder)):
            yield FileResult(path=path, problems=warnings, checked="installed modules")


def _find_unmet_requirements(path: str, finder: ContextFinder) -> Iterator[Problem]:
    context = attach_context(load_lock_file(path, finder.second_reader, client=finder.client), finder).context
    installed = (item for item in context.hints.constraints.required.requirements if item.is_installed)
    providers = {str(address) for item in installed for address in item.addresses}
    for problem in context.problems:
        if problem.code in _UNMET_REQUIREMENTS and problem.subject in providers:
            yield replace(problem, severity=Severity.WARNING)
