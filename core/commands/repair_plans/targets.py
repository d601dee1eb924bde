"""Find the lock files to repair or create, and read their configurations."""

import os
from collections.abc import Callable, Sequence
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.entries.editing import normalise_constraints
from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.reports.model.result import FileResult, SkippedPaths
from lockwarden.core.review.changes.comparison import NO_COMPARISON
from lockwarden.core.review.checks.configuration_rules import find_backend_host
from lockwarden.core.review.model.constraint_conflicts import RootConstraints
from lockwarden.core.terraform.configuration.requirements import merge_requirements
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.terraform.lockfile.render import render_lock_file
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary
from lockwarden.core.trust.policy.model import combine_policies
from lockwarden.core.values import Client, Severity
from lockwarden.core.values.errors import LockFileError, LockFileInvalidError
from lockwarden.core.workspace.baseline.lock_files import warn_writer_if_unreadable
from lockwarden.core.workspace.configuration_checks import ConfigurationChecker
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import (
    LoadedLockFile,
    check_hash_limit,
    convert_lock_file_error,
    search_lock_files,
)
from lockwarden.core.workspace.discovery.unlocked_roots import find_unlocked_roots, should_create_lock_file
from lockwarden.core.workspace.files.lock_file_reading import is_directory, read_lock_file_bytes
from lockwarden.core.workspace.layout.roots import LockFileUse, RepositoryModel, resolve_path
from lockwarden.core.workspace.shared_policies import add_shared_policies


def load_targets(
    paths: Sequence[str], finder: ContextFinder, *, recursive: bool, is_selected: Callable[[Path], bool]
) -> tuple[list[FixTarget], list[FileResult], tuple[SkippedPaths, ...]]:
    """Return the files to fix, the unusable files and notes on skipped paths. Raises InputError or ToolError."""
    search = search_lock_files(paths, finder, None, recursive=recursive)
    names = [name for name in search.present if isinstance(name, str)]
    errors = [error for error in search.present if isinstance(error, LockFileError)]
    files = [Path(name, LOCK_FILE_NAME) if is_directory(name) else Path(name) for name in names]
    checker = finder.configurations
    assert checker is not None  # noqa: S101 - `fix` always reads the configuration
    finder = replace(finder, configurations=None)  # The files are checked after the fix.
    if recursive:
        roots = tuple(find_unlocked_roots(paths, map(str, files), finder, checker.model))
        named = {resolve_path(Path(path)) for path in paths if is_directory(path)}
        files += [root.file.with_name(LOCK_FILE_NAME) for root in roots if should_create_lock_file(root, finder, named)]
        # The search may have reported that a tree has no lock files, where `fix` is about to create some.
        # Nor is that an error for a Terragrunt stack, whose units can have theirs in other repositories.
        found = [*files, *(root.file for root in roots if root.required.stack_units is not None)]
        errors = [error for error in errors if not any(Path(error.path) in file.parents for file in found)]

    by_real_path: dict[str, FixTarget] = {}
    for path in files:
        # A mistyped path is reported even if it is not selected.
        is_mistyped = not os.path.lexists(path) and not (path.name == LOCK_FILE_NAME and is_directory(str(path.parent)))
        if not is_mistyped and not is_selected(path):
            continue
        try:
            target = _load_target(path, finder, checker)
        except LockFileError as error:
            errors.append(error)
            continue
        real_path = os.path.realpath(path)
        other = by_real_path.get(real_path)
        by_real_path[real_path] = target if other is None else _merge_shared(other, target)
    targets = [
        replace(target, context=add_shared_policies(target.lock_file, target.context, finder))
        for target in by_real_path.values()
    ]
    check_hash_limit(LoadedLockFile(path="", lock_file=target.lock_file, problems=()) for target in targets)
    unusable = [FileResult(path=error.path, problems=convert_lock_file_error(error)) for error in errors]
    return targets, unusable, search.skipped


def _merge_shared(first: FixTarget, second: FixTarget) -> FixTarget:
    """Fix a file that roots share through symlinks once, under its real name and under every root's policy."""
    main = first if Path(second.lock_file.path).is_symlink() else second
    policy = combine_policies((*first.context.policy.layers, *second.context.policy.layers))
    return replace(main, context=main.context.with_policy(policy))


def _load_target(path: Path, finder: ContextFinder, checker: ConfigurationChecker) -> FixTarget:
    model = checker.model
    directory = resolve_path(path.parent)
    is_missing = path.name == LOCK_FILE_NAME and is_directory(str(path.parent)) and not os.path.lexists(path)
    original = None if is_missing else read_lock_file_bytes(path)
    data = original
    if data is None or not data.strip():
        new_client = _find_committed_client(path, finder, model) or model.choose_client(directory)
        inherited = model.find_downloaded_lock_file(directory, new_client) if is_missing else None
        data = inherited or render_lock_file((), client=new_client)
    lock_file = finder.with_base("").apply_client_rules(_parse_leniently(data, path, finder))
    client = model.get_client(lock_file)
    # A directory that the user names is a root, even if another configuration also calls it.
    use = LockFileUse(roots=(directory,)) if is_missing else model.find_use(path)
    requirements = merge_requirements([model.read(root, client) for root in use.roots])
    if is_missing and not requirements.has_configuration:
        read_lock_file_bytes(path)  # There is nothing to create it from, so raise the usual error for a missing file.
    # A base revision supplies only the policy and approvals.
    context = replace(finder.load_context(lock_file), change=NO_COMPARISON, proposed_rules=None)
    context = context.with_root(backend_host=find_backend_host(lock_file, requirements))
    constraints = RootConstraints(
        required=requirements,
        client=client,
        directory=path.parent,
        real_directory=directory,
        has_lock_file=not is_missing,
        locked_versions=tuple((entry.address, entry.version) for entry in lock_file.entries),
    )
    context = context.with_hints(constraints=constraints)
    # A committed file that equals the one on disk has just been read, even if its `constraints` are not canonical.
    side = finder.history.load_committed_side(replace(lock_file, data=data))
    committed = None
    if side is not None:
        committed = side.lock_file
    is_own_file = set(use.roots) <= {directory}
    return FixTarget(
        lock_file=lock_file,
        original=original,
        context=warn_writer_if_unreadable(context, side),
        client=client,
        roots=use.roots,
        requirements=requirements,
        is_leftover=use.caller is not None,
        is_called_module=is_own_file and directory not in model.named_roots and model.is_called(directory),
        exempt=frozenset(checker.list_exempt_providers(client)),
        committed=committed,
        is_base_unreadable=side is not None and bool(side.unreadable),
    )


def _find_committed_client(path: Path, finder: ContextFinder, model: RepositoryModel) -> Client | None:
    """Return the client of a lock file that was deleted or emptied, so that creating it again does not change it."""
    committed = finder.history.read_committed(_parse_leniently(b"", path, finder))
    if committed is None or not committed.providers:
        return None
    return model.get_client(replace(committed, path=str(path)))


def _parse_leniently(data: bytes, path: Path, finder: ContextFinder) -> LockFile:
    """Parse a lock file, accepting `constraints` that are not in canonical form."""
    try:
        return parse_lock_file(data, path=str(path), second_reader=finder.second_reader, client=finder.client)
    except LockFileInvalidError as error:
        summaries = {diagnostic.summary for diagnostic in error.diagnostics if diagnostic.severity is Severity.ERROR}
        if summaries != {LockFileSummary.INVALID_PROVIDER_VERSION_CONSTRAINTS}:
            raise
    data = normalise_constraints(data)
    return parse_lock_file(data, path=str(path), second_reader=finder.second_reader, client=finder.client)
