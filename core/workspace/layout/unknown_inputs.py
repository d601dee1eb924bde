"""Find the changed files that a root may read through a path that it computes at run time.

Such a root is never known to be unaffected, so a change to any configuration or data file that fits the known parts of
the path counts. Paths are absolute strings, because a repository can have very many.
"""

import os
import re
from collections.abc import Iterator, Sequence
from functools import cached_property
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.system.on_demand import demand
from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.terraform.configuration.inputs.input_paths import InputPaths
from lockwarden.core.terraform.configuration.inputs.unknown_paths import FILE_CALL, PathPattern, UnknownPath
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationLimits
from lockwarden.core.terraform.configuration.parsing.names import UNIT_FILE, is_configuration
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.lockfile.names import is_lock_file_name
from lockwarden.core.trust.approvals.model import APPROVALS_FILE
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.layout.generated_inputs import GeneratedInputs
from lockwarden.core.workspace.layout.roots import RepositoryModel

_DOCUMENT_SUFFIXES: Final = (".md", ".mdx", ".markdown", ".rst", ".adoc", ".html", ".pdf", ".drawio")
_BINARY_SUFFIXES: Final = (".png", ".jpg", ".jpeg", ".gif", ".svg", ".ico", ".zip", ".gz", ".tgz", ".jar")
_SCRIPT_SUFFIXES: Final = (".sh", ".ps1", ".py", ".rb", ".php", ".js", ".jsx", ".ts", ".tsx", ".css", ".sql")
_PROGRAM_SUFFIXES: Final = (".go", ".rs", ".c", ".h", ".cpp", ".cs", ".java", ".kt")
_UNREAD_SUFFIXES: Final = _DOCUMENT_SUFFIXES + _BINARY_SUFFIXES + _SCRIPT_SUFFIXES + _PROGRAM_SUFFIXES
_UNREAD_NAMES: Final = re.compile(r"(?:README|LICENSE|NOTICE|CHANGELOG|CODEOWNERS)(?:\.txt)?|\.git\w+", re.IGNORECASE)
"""A data file can have any name, so these list the files that are neither configuration nor data."""
_OWN_DIRECTORY: Final = f"/{Path(APPROVALS_FILE).parent}/"
_PLAIN_DATA_SUFFIXES: Final = (".yaml", ".yml", ".json", ".tfvars")
_LOCAL_SOURCE: Final = re.compile(r'\bsource\s*+=\s*+(?!"[A-Za-z0-9])')


class PossibleInput(NamedTuple):
    """A changed file or directory, and the computed path that may lead to it."""

    changed_path: str
    unknown: UnknownPath


class UnknownInputs:
    """Compares one repository with its base, on first use. Methods block and raise GitError."""

    def __init__(
        self, model: RepositoryModel, repository: Path, paths: ChangedPaths, generated: GeneratedInputs
    ) -> None:
        self._model = model
        self._repository = repository
        self._paths = paths
        self._generated = generated
        self._matches: dict[PathPattern, list[str]] = {}

    def find_changed(self, root: Path, required: ConfigurationRequirements) -> PossibleInput | None:
        """Return the first changed path that a root may read, other than those that we read for it."""
        for unknown in sorted(required.inputs.unknown, key=_rank):
            if unknown.pattern not in self._matches:
                self._matches[unknown.pattern] = sorted(set(self._iter_matches(unknown.pattern)))
            for path in self._matches[unknown.pattern]:
                if not _was_read(path, root, required):
                    return PossibleInput(path, unknown)
        return None

    @cached_property
    def changed_files(self) -> set[str]:
        """The configuration and data files that the change adds, edits or deletes."""
        return {*filter(_may_be_read, self._paths.found), *self._paths.find_edited(_may_be_read)}

    def _iter_matches(self, pattern: PathPattern) -> Iterator[str]:
        # 1. A redirected symlink or a moved submodule can change every file in it.
        for directory in self._changed_directories:
            if any(map(pattern.may_lead_into, self._list_spellings(directory))):
                yield directory

        # 2. A module changes with its own files, and with those of the modules that it calls.
        if pattern.is_module:
            for module, changed_paths in self._changed_modules.items():
                if self._fits(pattern, module):
                    yield from changed_paths
            return

        # 3. A file that refers to other paths, as an included one often does, can lead to any file.
        if self.changed_files and self._may_refer_further(pattern):
            yield from self.changed_files
            return

        # 4. Otherwise the changed file itself must fit.
        yield from (path for path in self.changed_files if self._fits(pattern, path))

    def _fits(self, pattern: PathPattern, path: str) -> bool:
        spellings = self._list_spellings(path)
        # For `read_terragrunt_config`, a directory stands for its `terragrunt.hcl`.
        spellings += [spelling.removesuffix(f"/{UNIT_FILE}") for spelling in spellings]
        return any(map(pattern.matches, spellings))

    def _list_spellings(self, path: str) -> list[str]:
        """Return a real path, and the paths that lead to it through a symlink."""
        spellings = [path]
        target = path
        while target:
            spellings += (link + path.removeprefix(target) for link in self._symlinks_by_target.get(target, ()))
            target = _get_parent(target)
        return spellings

    @cached_property
    def _symlinks_by_target(self) -> dict[str, list[str]]:
        links: dict[str, list[str]] = {}
        for link, target in self._paths.symlinks.items():
            links.setdefault(target, []).append(link)
        return links

    def _may_refer_further(self, pattern: PathPattern) -> bool:
        candidates = (path for path in self._files if not path.endswith(_PLAIN_DATA_SUFFIXES))
        return any(_refers_to_paths(path) for path in candidates if self._fits(pattern, path))

    @cached_property
    def _files(self) -> list[str]:
        return list(filter(_may_be_read, self._paths.iter_paths()))

    @cached_property
    def _changed_directories(self) -> list[str]:
        return list(filter(os.path.isdir, self._paths.found))

    @cached_property
    def _changed_modules(self) -> dict[str, list[str]]:
        """The changed paths of each directory that may be a module."""
        if not self.changed_files:
            return {}  # Saves parsing the repository's units.
        configurations = list(filter(_is_configuration, self._paths.found))

        # The index lacks a module that was deleted, or that is in a directory that the search skips.
        modules: dict[str, list[str]] = {}
        for path in configurations:
            modules.setdefault(_get_parent(path), []).append(path)

        candidates = {*configurations, *self._changed_directories, *self._generated.list_discoverable()}
        for reader in self._model.get_index(self._repository).list_possible_readers(candidates):
            if changed := self._list_changed_inputs(self._model.inspect(reader).inputs, configurations):
                modules[str(reader)] = changed
        return modules

    def _list_changed_inputs(self, inputs: InputPaths, changed_configurations: Sequence[str]) -> list[str]:
        listed = {*inputs.listed, *map(os.path.realpath, filter(os.path.lexists, inputs.listed))}
        changed = [path for path in changed_configurations if _get_parent(path) in listed]
        changed += filter(self._paths.touches, inputs.listed)
        if self._generated.is_any_read(inputs):
            changed += self.changed_files  # Any of them may be the template.
        return changed


def _rank(unknown: UnknownPath) -> tuple[bool, str, int, str, str]:
    """A path for `inputs` has the mildest finding, so it comes last."""
    return unknown.is_for_inputs, unknown.path, unknown.line, unknown.pattern.start, unknown.pattern.end


def _may_be_read(path: str) -> bool:
    """Return whether a file can be a configuration or data for one."""
    name = path.rpartition("/")[2]
    if name.lower().endswith(_UNREAD_SUFFIXES) or _UNREAD_NAMES.fullmatch(name):
        return False
    is_own_file = name == POLICY_FILE_NAME or _OWN_DIRECTORY in path
    return not is_own_file and not is_lock_file_name(name)


def _was_read(path: str, root: Path, required: ConfigurationRequirements) -> bool:
    """Return whether the file is part of the root's known configuration, so that its changes are checked anyway."""
    if _is_configuration(path):
        return _get_parent(path) in required.inputs.listed
    return Path(path) == root / UNIT_FILE or Path(path) in required.includes


def _refers_to_paths(path: str) -> bool:
    demand(path)
    try:
        data = read_regular_file(path, follow=False, max_bytes=ConfigurationLimits().file_bytes)
    except OSError:
        return False  # The file is deleted, or is a symlink whose target is examined under its own name.
    text = (data or b"").decode(errors="replace")
    return bool(FILE_CALL.search(text) or _LOCAL_SOURCE.search(text))


def _is_configuration(path: str) -> bool:
    return is_configuration(path.rpartition("/")[2])


def _get_parent(path: str) -> str:
    return path.rpartition("/")[0]
