"""Collect the provider requirements of a root module and its local modules.

A file that is missing, unreadable, over a limit or outside the repository marks the result as incomplete. It is never
silently omitted.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.tfconfig.files import ConfigurationFiles, Limits
from lockwarden.core.tfconfig.names import chosen_names, is_override, is_test
from lockwarden.core.tfconfig.requirements import Module, ProviderRequirement, Required, SourceFile, module_of
from lockwarden.core.tfconfig.syntax import UnreadableProblem
from lockwarden.core.values.clients import Client

TESTS: Final = "tests"
"""The test directory. Tests may also be in the root module itself."""
_GENERATORS: Final = frozenset({"terragrunt.hcl", "terragrunt.hcl.json", "terragrunt.stack.hcl"})
"""Files that indicate configuration is generated just before Terraform or OpenTofu runs."""
_OF_OTHER_COMMANDS: Final = (".tfquery.hcl", ".tfcomponent.hcl", ".tfcomponent.json", ".tfstack.hcl", ".tfstack.json")
"""Files that only some client versions read."""


def required_in(folder: Path, files: ConfigurationFiles, *, client: Client, limits: Limits) -> Required:
    """Return a root module's provider requirements under a client's rules. Never raises.

    `directory` must be an absolute path without symlinks.
    """
    return _Walk(files, client, limits).from_root(folder)


class _Walk:
    """Traverses a root module and the local modules it calls."""

    def __init__(self, files: ConfigurationFiles, client: Client, limits: Limits) -> None:
        self._within = files.within
        self._client = client
        self._limits = limits
        self._files = files

    def from_root(self, root: Path) -> Required:
        pending, seen = [root], {root}
        requirements: set[ProviderRequirement] = set()
        gaps: list[str] = []
        has_configuration = False
        while pending:
            directory = pending.pop()
            module = self._module(directory, root=directory == root)
            if module is None:
                if directory != root:
                    gaps.append(f"the module {self._shown(directory)} is missing or has no configuration files")
                continue
            has_configuration = has_configuration or directory == root
            requirements |= module.requirements
            gaps += [f"{self._shown(directory)}: {gap}" for gap in module.open]
            for source in module.calls:
                called = Path(os.path.normpath(directory / source.replace("\\", "/")))
                if called not in seen:
                    seen.add(called)
                    pending.append(called)
            if len(seen) > self._limits.modules:
                gaps.append(f"the configuration exceeds the limit of {self._limits.modules} modules")
                break
        return Required(requirements=frozenset(requirements), open=tuple(dict.fromkeys(gaps)), found=has_configuration)

    def _module(self, folder: Path, *, root: bool) -> Module | None:
        """Read the module in a directory, or return None if it has no configuration."""
        gaps: list[str] = []
        files = list(self._read_all(folder, gaps, tests=root))
        if root:
            files += self._read_all(folder / TESTS, gaps, tests=True, only_tests=True)
        if not files and not gaps:
            return None
        module = module_of(files)
        return Module(requirements=module.requirements, calls=module.calls, open=(*module.open, *gaps))

    def _read_all(
        self, folder: Path, open_: list[str], *, tests: bool, only_tests: bool = False
    ) -> Iterator[SourceFile]:
        try:
            listing = self._files.folder(folder)
        except UnreadableProblem as problem:
            open_.append(str(problem))
            return
        if listing is None:
            return
        if not listing.complete:
            open_.append(f"{folder.name} exceeds the limit of {self._limits.names} directory entries")
        if tests and not _GENERATORS.isdisjoint(listing.names):
            open_.append("Terragrunt may generate more configuration")
        if tests:
            open_ += [
                f"{filename} may require more providers"
                for filename in sorted(listing.names)
                if filename.endswith(_OF_OTHER_COMMANDS)
            ][:1]
        for name in chosen_names(listing.names, self._client):
            test = is_test(name)
            if (test and not tests) or (only_tests and not test):
                continue
            try:
                body = self._files.body(listing.path / name)
                if body is not None:
                    yield SourceFile(body=body, override=is_override(name), test=test)
            except UnreadableProblem as problem:
                open_.append(f"cannot read {name}: {problem}")

    def _shown(self, folder: Path) -> str:
        return os.path.relpath(folder, self._within)
