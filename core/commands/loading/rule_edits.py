"""The steps for a change to the policy or the approvals that need no network. Every run with a base takes them."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.code_meanings import Group
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.problem_codes import select_codes
from lockwarden.core.workspace.changes.affected_roots import AffectedRoots, Impact
from lockwarden.core.workspace.changes.governing_files import GoverningFiles
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile
from lockwarden.core.workspace.files.lock_file_reading import is_directory
from lockwarden.core.workspace.layout.roots import resolve_path

if TYPE_CHECKING:
    from lockwarden.core.review.model.rule_comparison import RuleComparison

_FindFiles = Callable[[Path], GoverningFiles | None]
_CODES_OF_THE_EDIT: Final = select_codes(Group.RULE_EDIT)
"""The problems of the edited rules themselves, which a lock file's context reports."""


def limit_to_change(files: Iterable[LoadedLockFile], affected: AffectedRoots) -> Iterator[LoadedLockFile]:
    """For `--affected-only`, drop the problems of each root that is affected only through its rules.

    They are the base's problems. If they failed the change, no change to the rules could repair the base.
    """
    for file in files:
        if not _is_only_governed(file, affected):
            yield file
        elif file.lock_file is not None:
            problems = tuple(problem for problem in file.context.problems if problem.code in _CODES_OF_THE_EDIT)
            change = replace(file.context.change, edits_only_rules=True)
            context = replace(file.context, problems=problems, change=change)
            yield replace(file, problems=(), context=context, is_comparison_deferred=False)


def _is_only_governed(file: LoadedLockFile, affected: AffectedRoots) -> bool:
    # A deleted lock file, a mistyped path and a failed search are reported in any case.
    if file.is_deleted or not os.path.isfile(file.path):  # noqa: PTH113 - never raises
        return False
    with suppress(GitError):  # A path that Git cannot compare has an error of its own.
        return affected.find_impact(Path(file.path)) is Impact.RULES_ONLY
    return False


def find_rule_edits(
    lock_files: Iterable[str], searched: Iterable[str], finder: ContextFinder, find_files: _FindFiles
) -> RuleComparison | None:
    """Compare the rules of the lock files, and those in the `searched` directories. Return None if none is edited.

    Raises InputError if the change makes a policy or the approvals invalid.
    """
    # A search that finds no lock file is listed under the path of its directory.
    candidates = [path for path in lock_files if not is_directory(path)]
    for top in filter(is_directory, searched):
        candidates += (str(directory / LOCK_FILE_NAME) for directory in _iter_directories(Path(top), find_files))
    governed = [path for path in dict.fromkeys(candidates) if _may_have_other_rules(Path(path), find_files, finder)]
    if not governed:
        return None
    from lockwarden.core.workspace.changes.rule_edits import compare_rule_files

    return compare_rule_files(governed, finder)


def _iter_directories(top: Path, find_files: _FindFiles) -> Iterator[Path]:
    """A policy that governs no root yet needs a review too, because the next change can add a root there.

    So does a root that moves without a lock file.
    """
    yield top
    with suppress(GitError):
        if files := find_files(top):
            yield from (path for path in files.directories_to_compare if path.is_relative_to(resolve_path(top)))


def _may_have_other_rules(lock_file: Path, find_files: _FindFiles, finder: ContextFinder) -> bool:
    with suppress(GitError):
        files = find_files(lock_file.parent)
        directory = finder.get_model().files.resolve(lock_file.parent)
        if files is None or not (files.have_rules_changed(directory) or directory in files.possibly_moved):
            return False
        # A directory that is deleted or moved together with its policy has not become weaker.
        return is_directory(str(lock_file.parent))
    return False
