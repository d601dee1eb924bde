"""Find root modules and Terragrunt units whose lock file is missing or ignored by Git."""

import os
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.git.paths import find_git_root
from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.reports.model.result import FileProblem, FileResult
from lockwarden.core.system.walking import walk_directory
from lockwarden.core.tfconfig.names import is_configuration, is_test
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements
from lockwarden.core.tfconfig.terragrunt import UNIT_FILE
from lockwarden.core.values import Client, ProblemCode, Severity
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.workspace.configuration_checks import ConfigurationChecker
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.tracked_lock_files import filter_ignored_paths

_LIBRARY_DIRECTORIES: Final = frozenset({"modules", "example", "examples", "test", "tests", "fixtures", "testdata"})
"""Below these, only a backend marks a root module."""


class UnlockedRoot(Struct, frozen=True, kw_only=True):
    file: Path
    """One of the root's configuration files."""
    required: ConfigurationRequirements
    is_ignored: bool
    """Whether Git ignores the lock file, or would if it existed."""
    may_be_child: bool
    """Modules that Terragrunt fetches from another repository often have an empty `backend` block."""


def find_unlocked_roots(
    paths: Iterable[str], lock_files: Iterable[str], finder: ContextFinder, checker: ConfigurationChecker
) -> Iterator[UnlockedRoot]:
    """Yield the roots under `paths` that may need providers and have none of `lock_files`.

    A root is a directory that no other configuration calls, and that is a Terragrunt unit or has a backend, a
    `provider` block or an ignored lock file.
    """
    locked = {Path(path).parent for path in lock_files if Path(path).name == LOCK_FILE_NAME}
    client = finder.client or Client.OPENTOFU
    tops = {file: top for top in map(Path, tuple(paths) or (".",)) for file in _walk_configurations(top, locked)}
    for directory in locked - checker.roots if tops else ():
        checker.read(directory, client)
    tops = {file: top for file, top in tops.items() if file.parent.resolve() not in checker.called}
    ignored = _find_ignored([*tops, *(file.with_name(LOCK_FILE_NAME) for file in tops)], finder)
    candidates = {file: checker.read(file.parent, client) for file in tops if file not in ignored}
    roots = []
    for file, required in candidates.items():
        lock_path = file.with_name(LOCK_FILE_NAME)
        is_library = _is_in_library(file, tops[file])
        is_root = required.has_state or (
            not is_library and (required.configures_providers or os.path.lexists(lock_path))
        )
        if is_root and (required.requirements or required.gaps) and file.parent.resolve() not in checker.called:
            roots.append(
                UnlockedRoot(
                    file=file,
                    required=required,
                    is_ignored=lock_path in ignored,
                    may_be_child=is_library and not required.is_unit,
                )
            )
    # The caller of a module may be outside `paths`.
    searched = {top.resolve() for top in set(tops.values())}
    for repository in set(filter(None, (find_git_root(root.file) for root in roots))) - searched:
        for file in _walk_configurations(repository, {directory.resolve() for directory in checker.roots}):
            checker.read(file.parent, client)
    yield from (root for root in roots if root.file.parent.resolve() not in checker.called)


def _is_in_library(file: Path, top: Path) -> bool:
    """Naming `examples` or `tests` as `top` selects the roots inside. Naming `modules` does not."""
    directory = file.parent.resolve()
    from_repository = Path(os.path.relpath(directory, find_git_root(file) or top.resolve().parent))
    return "modules" in from_repository.parts or not _LIBRARY_DIRECTORIES.isdisjoint(file.relative_to(top).parts)


def check_unlocked_roots(
    paths: Iterable[str], lock_files: Iterable[str], finder: ContextFinder, *, base: str
) -> tuple[FileResult, ...]:
    """Report each root that has no lock file. Raises InputError for an unusable policy."""
    if finder.configurations is None:
        return ()
    roots = find_unlocked_roots(paths, lock_files, finder, finder.configurations)
    policy_finder = replace(finder, configurations=None)
    return tuple(_report_root(root, policy_finder, base) for root in roots)


def _report_root(root: UnlockedRoot, finder: ContextFinder, base: str) -> FileResult:
    path = str(root.file.with_name(LOCK_FILE_NAME))
    empty = LockFile(path=path, data=b"", providers=(), warnings=(), client=Client.OPENTOFU)
    policy = finder.load_context(empty, base=base).policy
    addresses = {address for requirement in root.required.requirements for address in requirement.addresses}
    matching = {block for address in addresses for block in policy.requirements_for(address)}
    blocks = (block for layer in policy.layers for block in layer.requirements if block.lock_file)
    # A root with unknown requirements may use any provider.
    rule = next((block.rule for block in blocks if block in matching or root.required.gaps), None)
    state = "ignored by Git" if root.is_ignored else "missing"
    init_command = "`terragrunt init`" if root.required.is_unit else "`terraform init` or `tofu init`"
    next_step = f"commit {LOCK_FILE_NAME}. Make sure that .gitignore does not exclude it"
    fix_hint = Hint(f"run `lockwarden fix` in the root module and {next_step}", Action.CREATE_LOCK_FILE)
    message = (
        f"the lock file of this root module is {state}, so `init` in a fresh checkout cannot check "
        "providers against locked hashes"
    )
    if rule is not None:
        message += f" (a lock file is required by {rule})"
    problem = FileProblem(
        code=ProblemCode.LOCK_FILE_MISSING,
        severity=Severity.WARNING if rule is None else Severity.ERROR,
        message=message,
        hint=fix_hint if root.required.is_complete else f"run {init_command} in the root module and {next_step}",
    )
    return FileResult(path=str(root.file), problems=(problem,), checked="no lock file")


def _walk_configurations(top: Path, locked: Collection[Path]) -> Iterator[Path]:
    """Yield one configuration file per directory that is not locked."""
    for directory, children, names in walk_directory(top):
        children[:] = sorted(name for name in children if not name.startswith(".") and name != "node_modules")
        if Path(directory) not in locked:
            files = [name for name in names if name == UNIT_FILE or (is_configuration(name) and not is_test(name))]
            if files:
                yield Path(directory, min(files, key=lambda name: (name != UNIT_FILE, name != "main.tf", name)))


def _find_ignored(paths: Iterable[Path], finder: ContextFinder) -> set[Path]:
    by_repository: defaultdict[Path, list[Path]] = defaultdict(list)
    for path in paths:
        if (root := find_git_root(path)) is not None:
            by_repository[root].append(path)
    ignored: set[Path] = set()
    for root, members in by_repository.items():
        with suppress(GitError, ToolError):  # If Git fails, no root is skipped.
            ignored |= filter_ignored_paths(finder.open_repository(root), members)
    return ignored
