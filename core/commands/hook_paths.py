"""Select the paths that a pre-commit hook works on.

pre-commit names the staged files that the user has not excluded. It never names a deleted file, and it does not know
which roots read a shared module or include.
"""

import os
from collections.abc import Collection, Iterable, Iterator, Sequence
from pathlib import Path

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.lockfile.names import is_lock_file_name
from lockwarden.core.tfconfig.terragrunt import UNIT_FILE
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_reading import is_directory
from lockwarden.core.workspace.files.tracked_lock_files import TrackedLockFiles, search_tree
from lockwarden.core.workspace.lock_files import attach_context, load_lock_file
from lockwarden.core.workspace.removed_lock_files import BaseFiles
from lockwarden.core.workspace.roots import RepositoryModel, format_path_from, resolve_path
from lockwarden.core.workspace.unlocked_roots import find_unlocked_roots

_TOP = Path()


def select_for_check(names: Sequence[str], finder: ContextFinder, base: str, *, with_modules: bool) -> tuple[str, ...]:
    """Return the lock files that the commit edits, deletes or gives other requirements, and what `--modules` reads."""
    tree = search_tree(_TOP, finder.open_repository)
    configurations = [name for name in names if _is_configuration(name)]
    selected = [name for name in names if name not in configurations]
    selected += _list_deleted(tree, finder, base)
    if finder.model is not None and base:
        readers = _list_reading_lock_files(configurations, tree, finder.model)
        selected += (path for path in readers if _has_new_requirements(path, finder, base))
    if with_modules:
        selected += _list_module_arguments(configurations, finder.model)
    return _deduplicate(selected)


def select_for_fix(names: Sequence[str], finder: ContextFinder, base: str) -> tuple[str, ...]:
    """Return the lock files that the commit can affect, and the roots that it touches but that have none.

    A directory among `names` comes from the hook's `args`, and limits the selection.
    """
    model = finder.model
    assert model is not None  # noqa: S101 - `fix` always reads the configuration
    tree = search_tree(_TOP, finder.open_repository)
    files = [name for name in names if not is_directory(name)]
    selected = [name for name in files if is_lock_file_name(Path(name).name)]
    selected += _list_reading_lock_files(list(filter(_is_configuration, files)), tree, model)

    touched = {resolve_path(Path(name).parent) for name in (*files, *_list_deleted(tree, finder, base))}
    present = [path for path in tree.files if isinstance(path, str)]
    selected += (path for path in present if resolve_path(Path(path).parent) in touched)
    for root in find_unlocked_roots((), present, finder, model):
        if root.may_get_lock_file and resolve_path(root.file.parent) in touched:
            selected.append(str(root.file.with_name(LOCK_FILE_NAME)))

    scopes = [resolve_path(Path(name)) for name in names if is_directory(name)] or [resolve_path(_TOP)]
    in_scope = (path for path in selected if any(map(resolve_path(Path(path).parent).is_relative_to, scopes)))
    return _deduplicate(in_scope)


def _is_configuration(name: str) -> bool:
    has_extension = name.endswith((".hcl", ".json", ".tf", ".tofu"))
    return has_extension and not is_lock_file_name(Path(name).name) and not is_directory(name)


def _deduplicate(paths: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(map(os.path.normpath, paths)))


def _list_deleted(tree: TrackedLockFiles, finder: ContextFinder, base: str) -> list[str]:
    return [removed.path for removed in BaseFiles(finder, base).find_removed(tree)] if base else []


def _list_reading_lock_files(changed: Collection[str], tree: TrackedLockFiles, model: RepositoryModel) -> Iterator[str]:
    """Yield the tracked lock files whose roots read a directory with a changed file."""
    if not changed or tree.index is None:
        return
    directories = {resolve_path(Path(name).parent) for name in changed}
    for git_path, path in tree.selected.items():
        if git_path not in tree.index.entries:
            continue
        roots = model.find_use(Path(path)).roots
        if any(not directories.isdisjoint({root, *model.inspect(root).directories}) for root in roots):
            yield path


def _has_new_requirements(path: str, finder: ContextFinder, base: str) -> bool:
    """Most commits change only resources. Those should not wait for a registry."""
    loaded = attach_context(load_lock_file(path, finder.second_reader, client=finder.client), finder, base=base)
    repository = finder.find_repository(Path(path))
    if loaded.lock_file is None or repository is None or finder.configurations is None:
        return True
    return finder.configurations.is_affected(loaded.lock_file, loaded.context, repository)


def _list_module_arguments(changed: Sequence[str], model: RepositoryModel | None) -> Iterator[str]:
    """Yield the changed files that `--modules` accepts, and the Terragrunt units that include a changed file."""
    from lockwarden.core.module_audit.roots import classify_path_arguments

    yield from (name for name in changed if classify_path_arguments([name]).lock_files is None)
    includes = {resolve_path(Path(name)) for name in changed if name.endswith(".hcl")}
    if model is None or not includes:
        return
    for directory in model.list_directories(_TOP):
        if not includes.isdisjoint(map(resolve_path, model.inspect(directory).includes)):
            yield format_path_from(_TOP, directory / UNIT_FILE)
