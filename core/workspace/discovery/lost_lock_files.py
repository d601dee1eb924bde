"""Report a missing lock file that only some sides of a merge or a push have."""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from lockwarden.core.review.changes.model import BaseSide, SideRole
from lockwarden.core.review.model.side_rules import relax_inherited
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.baseline.moved_roots import had_configuration, read_old_lock_file
from lockwarden.core.workspace.baseline.removed_entries import check_removed_entries
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.paths import resolve_parent


def is_locked_on_some_side(directory: Path, finder: ContextFinder) -> bool:
    """Return whether a hook's sides show that the directory is a root. Raises GitError."""
    if not finder.judges_commit and finder.push is None:
        return False
    path = directory / LOCK_FILE_NAME
    baseline = finder.history.find_baselines(path, finder.base)[-1]
    if not baseline.merged:
        return False
    return any(baseline.repository.get_entry_kind(commit, resolve_parent(path)) for _, commit in baseline.sides)


def check_lost_lock_file(missing: LockFile, sides: Sequence[BaseSide], finder: ContextFinder) -> tuple[Problem, ...]:
    """The loss is an error, unless another side already has the root without its lock file. Raises GitError."""
    # `removed_lock_files.py` reports a file that every side has.
    if all(side.lock_file is not None for side in sides):
        return ()
    path = Path(missing.path)
    baseline = finder.history.find_baselines(path, finder.base)[-1]
    old = _find_old_lock_file(path.parent, sides, baseline, finder)
    if old is None:
        return ()

    repository = baseline.repository
    problems = check_removed_entries(
        repository,
        missing,
        [old],
        allowed=finder.allowed_removals,
        load_ignores=lambda: finder.load_base_ignores(missing),
        model=finder.model,
    )
    for side in sides:
        is_other_side = side.role is not SideRole.BASE
        if is_other_side and side.lock_file is None and had_configuration(path.parent, repository, side.commit):
            # Whether a partly read root still needs an entry is a question for that side's review.
            certain = (problem for problem in problems if not problem.code.is_incomplete)
            return tuple(relax_inherited(certain, side.name))
    return problems


def _find_old_lock_file(
    directory: Path, sides: Sequence[BaseSide], baseline: Baseline, finder: ContextFinder
) -> BaseSide | None:
    for side in sides:
        # CI never compares with the commit that a force push replaces.
        if side.role is SideRole.REPLACED:
            continue
        if side.lock_file is not None:
            return side
        with suppress(GitError):  # An unreadable lock file has no entries to lose.
            if moved := read_old_lock_file(directory, baseline.select_side(side.commit), finder.second_reader):
                return moved
    return None
