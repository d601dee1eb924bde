"""Find the lock files to repair or create, and read their configurations."""

import os
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.fix.editing import normalise_constraints
from lockwarden.core.fix.model import FixTarget
from lockwarden.core.git.paths import find_git_root
from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.lockfile.read import client_named_in, parse_lock_file
from lockwarden.core.lockfile.render import render_lock_file
from lockwarden.core.lockfile.summaries import LockFileSummary
from lockwarden.core.reports.model.result import FileResult, SkippedPaths
from lockwarden.core.system.processes import find_program
from lockwarden.core.tfconfig.requirements import NOTHING_REQUIRED
from lockwarden.core.values import Client, ProviderAddress, Severity
from lockwarden.core.values.errors import InputError, LockFileError, LockFileInvalidError
from lockwarden.core.workspace.configuration_checks import ConfigurationChecker, infer_client
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_reading import is_directory, read_lock_file_bytes
from lockwarden.core.workspace.lock_files import (
    LoadedLockFile,
    check_hash_limit,
    convert_lock_file_error,
    search_lock_files,
)
from lockwarden.core.workspace.unlocked_roots import find_unlocked_roots


def load_targets(
    paths: Sequence[str], finder: ContextFinder, *, recursive: bool, base: str
) -> tuple[list[FixTarget], list[FileResult], tuple[SkippedPaths, ...]]:
    """Return the files to fix, the unusable files and notes on skipped paths. Raises InputError or ToolError."""
    search = search_lock_files(paths, finder, None, recursive=recursive)
    names = [name for name in search.present if isinstance(name, str)]
    errors = [error for error in search.present if isinstance(error, LockFileError)]
    files = [Path(name, LOCK_FILE_NAME) if is_directory(name) else Path(name) for name in names]
    clients = _read_clients(files)
    checker = finder.configurations
    assert checker is not None  # noqa: S101 - `fix` always reads the configuration
    finder = replace(finder, configurations=None)  # The files are checked after the fix.
    by_real_path: dict[str, FixTarget] = {}

    def load(path: Path) -> None:
        try:
            target = _load_target(path, finder, checker, clients, base)
        except LockFileError as error:
            errors.append(error)
            return
        # A file that several roots share through symlinks follows the configuration beside it.
        if not path.is_symlink() or os.path.realpath(path) not in by_real_path:
            by_real_path[os.path.realpath(path)] = target

    for path in files:
        load(path)
    for root in tuple(find_unlocked_roots(paths, map(str, files), finder, checker)) if recursive else ():
        if not root.is_ignored and not root.may_be_child:
            errors = [error for error in errors if Path(error.path) not in root.file.parents]  # The tree is not empty.
            load(root.file.with_name(LOCK_FILE_NAME))
    targets = list(by_real_path.values())
    check_hash_limit(LoadedLockFile(path="", lock_file=target.lock_file, problems=()) for target in targets)
    unusable = [FileResult(path=error.path, problems=convert_lock_file_error(error)) for error in errors]
    return targets, unusable, search.skipped


def _load_target(
    path: Path, finder: ContextFinder, checker: ConfigurationChecker, clients: set[Client], base: str
) -> FixTarget:
    is_missing = path.name == LOCK_FILE_NAME and is_directory(str(path.parent)) and not os.path.lexists(path)
    data = original = None if is_missing else read_lock_file_bytes(path)
    directory = Path(os.path.realpath(path.parent))
    if data is None or not data.strip():
        data = render_lock_file((), client=finder.client or _choose_client(directory, finder, clients))
    lock_file = finder.apply_client_rules(_parse_leniently(data, path, finder))
    client = finder.client or infer_client(lock_file)
    requirements = checker.read(path.parent, client) if path.name == LOCK_FILE_NAME else NOTHING_REQUIRED
    if is_missing and not requirements.has_configuration:
        read_lock_file_bytes(path)  # There is nothing to create it from, so raise the usual error for a missing file.
    # A base revision supplies only the policy and approvals.
    context = replace(finder.load_context(lock_file, base=base), sides=(), proposed=None)
    return FixTarget(lock_file=lock_file, original=original, context=context, client=client, requirements=requirements)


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


def _read_clients(paths: Iterable[Path]) -> set[Client]:
    clients = set()
    for path in paths:
        with suppress(LockFileError):
            clients.add(client_named_in(read_lock_file_bytes(path)))
    return set(filter(None, clients))


def _choose_client(directory: Path, finder: ContextFinder, clients: set[Client]) -> Client:
    """Choose a new file's client from the project's files, the other lock files or the installed programs."""
    if any(directory.glob("*.tofu")) or any(directory.glob("*.tofu.json")):
        return Client.OPENTOFU
    root = find_git_root(directory / "any") or directory
    parents = [parent for parent in (directory, *directory.parents) if parent.is_relative_to(root)]
    clues = (
        *({client for client in Client if os.path.lexists(parent / f".{client}-version")} for parent in parents),
        clients,
        {client for client in Client if find_program(client.command, finder.environ)},
    )
    return next((min(clue) for clue in clues if len(clue) == 1), Client.TERRAFORM)


def match_providers(names: Iterable[str], targets: Iterable[FixTarget]) -> frozenset[ProviderAddress]:
    """Resolve `TYPE`, `NAMESPACE/TYPE` or full addresses. Raises InputError for an unknown or ambiguous name."""
    addresses = {address for target in targets for address in target.addresses}
    selected: set[ProviderAddress] = set()
    for name in names:
        matches = {address for address in addresses if f"/{address}".endswith(f"/{name.lower()}")}
        if len({address.namespace for address in matches}) != 1:
            choices = ", ".join(sorted(map(str, matches or addresses))[:20])
            raise InputError(
                f"cannot upgrade “{name}”: "
                f"{'several providers have this name' if matches else 'no such provider is in use'}",
                hint=f"choose one of: {choices}" if choices else "specify the directory of a root module",
            )
        selected |= matches
    return frozenset(selected)
