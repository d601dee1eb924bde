"""Report the sources that a change edits, if they confirm its new hashes.

`--base` drops every source in the checkout. An automatic base keeps them, because a team that commits its mirror has
no other, and because the registry would then be sent the names of its in-house providers.
"""

import os
from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.commands.check.late_findings import add_late_findings
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind
from lockwarden.core.workspace.git.untrusted_paths import reaches_any


def report_edited_sources(result: RunResult, base: AutomaticBase, finder: ContextFinder) -> RunResult:
    """Raises GitError."""
    # `--branch` has read the configuration from the target.
    configuration_files = () if result.configuration is None or base.is_for_branch else result.configuration.files
    paths = (file.path for file in configuration_files if reaches_any(file.path, base.edited_paths))
    for_all = [_warn("the CLI configuration", path) for path in paths]
    directories = (source.location for source in result.sources if not source.kind.traits.is_remote)
    edited = frozenset(directory for directory in directories if reaches_any(directory, base.edited_paths))
    if not for_all and not edited:
        return result

    def mark(file: FileResult) -> FileResult:
        review = file.review
        if review is None or not review.adds_hashes:
            return file
        used = sorted(edited.intersection(_iter_sources_of_new_hashes(review)))
        problems = (*for_all, *(_report_mirror(directory, Path(file.path), base, finder) for directory in used))
        return replace(file, review=add_late_findings(review, *problems))

    return replace(result, files=tuple(map(mark, result.files)))


def _iter_sources_of_new_hashes(review: Review) -> Iterator[str]:
    for provider in review.providers:
        if provider.audit is not None and review.context.change.find_added_hashes(provider.entry):
            answers = provider.audit.source_answers
            yield from (answer.source.location for answer in answers if answer.outcome is Outcome.ANSWERED)


def _report_mirror(directory: str, lock_file: Path, base: AutomaticBase, finder: ContextFinder) -> Problem:
    # The clients use `terraform.d/plugins` unasked, so any pull request could bring the packages that confirm it.
    baseline = finder.history.find_baselines(lock_file, base.revision)[0]
    is_new = baseline.repository.get_entry_kind(baseline.tip, Path(directory)) is None
    is_in_repository = bool(baseline.repository.to_git_path(Path(directory)))
    if base.kind is not BaseKind.TARGET or not (is_new and is_in_repository):
        return _warn("the mirror", directory)
    return Problem(
        code=ProblemCode.SOURCE_ADDED,
        severity=Severity.WARNING,
        message=f"this pull request adds the mirror {os.path.relpath(directory)}, which cannot confirm the hashes "
        "that the same pull request locks",
        hint="merge the mirror in a pull request of its own, and then lock its packages",
    )


def _warn(kind: str, path: str) -> Problem:
    return Problem(
        code=ProblemCode.SOURCE_EDITED,
        severity=Severity.WARNING,
        message=f"this change edits {kind} {os.path.relpath(path)}, which was used to check its new hashes",
        hint="review that edit, because its author could supply any package",
    )
