"""The step of the modules hook that sorts its findings, if CI is still to come."""

import os
from collections.abc import Collection, Sequence
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.modules.model.listing import ModuleListing
from lockwarden.core.review.modules.rules.before_ci import leave_to_ci
from lockwarden.core.review.modules.rules.review import ModuleReview
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.workspace.files.lock_file_reading import is_directory
from lockwarden.core.workspace.layout.roots import RepositoryModel


def leave_modules_to_ci(result: RunResult, names: Sequence[str], model: RepositoryModel) -> RunResult:
    """Move the failed lookups and the examples into the result's `module_warnings`.

    `names` are the files that the change edits, and the hook's own directories.
    """
    assert result.modules is not None  # noqa: S101 - the hook has `--modules`
    edited = {model.files.resolve(Path(name).parent) for name in names if not is_directory(name)}
    review, warnings = leave_to_ci(result.modules, partial(_is_example, result.modules, edited, model))
    return replace(result, modules=review, module_warnings=(*result.module_warnings, *warnings))


def _is_example(review: ModuleReview, edited: Collection[Path], model: RepositoryModel, listing: ModuleListing) -> bool:
    """Return whether a directory may lose an entry. Nothing shows that it is ever applied, or that CI checks it."""
    # Every directory of a module library looks like an example, and the library must still keep its module lock.
    if not all(os.path.lexists(lock.path) for lock in review.locks):
        return False
    directory = model.files.resolve(Path(listing.path))
    is_root = model.inspect(directory).has_state or model.is_tracked(directory / LOCK_FILE_NAME)
    return not is_root and directory not in edited
