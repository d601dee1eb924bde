"""Collect the provider requirements of a root module and its local modules.

A file that is missing, unreadable, over a limit or outside the repository marks the result as incomplete. It is never
silently omitted.
"""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.tfconfig.files import ConfigurationFiles, ConfigurationLimits
from lockwarden.core.tfconfig.names import is_override, is_test, select_configuration_files
from lockwarden.core.tfconfig.requirements import (
    ConfigurationRequirements,
    Module,
    ProviderRequirement,
    SourceFile,
    build_module,
)
from lockwarden.core.tfconfig.syntax import UnreadableProblem
from lockwarden.core.values.clients import Client

TESTS: Final = "tests"
"""The test directory. Tests may also be in the root module itself."""
_GENERATORS: Final = frozenset({"terragrunt.hcl", "terragrunt.hcl.json", "terragrunt.stack.hcl"})
"""Files that indicate configuration is generated just before Terraform or OpenTofu runs."""
_QUERY_AND_STACK_SUFFIXES: Final = (
    ".tfquery.hcl",
    ".tfcomponent.hcl",
    ".tfcomponent.json",
    ".tfstack.hcl",
    ".tfstack.json",
)
"""Files that only some client versions read."""


def read_requirements(
    directory: Path, files: ConfigurationFiles, *, client: Client, limits: ConfigurationLimits
) -> ConfigurationRequirements:
    """Return a root module's provider requirements under a client's rules. Never raises.

    `directory` must be an absolute path without symlinks.
    """
    return _ModuleWalker(files, client, limits).walk(directory)


class _ModuleWalker:
    """Traverses a root module and the local modules it calls."""

    def __init__(self, files: ConfigurationFiles, client: Client, limits: ConfigurationLimits) -> None:
        self._within = files.within
        self._client = client
        self._limits = limits
        self._files = files

    def walk(self, root: Path) -> ConfigurationRequirements:
        pending, seen = [root], {root}
        requirements: set[ProviderRequirement] = set()
        gaps: list[str] = []
        has_configuration = False
        while pending:
            directory = pending.pop()
            module = self._read_module(directory, root=directory == root)
            if module is None:
                if directory != root:
                    gaps.append(f"the module {self._format_path(directory)} is missing or has no configuration files")
                continue
            has_configuration = has_configuration or directory == root
            requirements |= module.requirements
            gaps += [f"{self._format_path(directory)}: {gap}" for gap in module.gaps]
            for source in module.calls:
                called = Path(os.path.normpath(directory / source.replace("\\", "/")))
                if called not in seen:
                    seen.add(called)
                    pending.append(called)
            if len(seen) > self._limits.modules:
                gaps.append(f"the configuration exceeds the limit of {self._limits.modules} modules")
                break
        return ConfigurationRequirements(
            requirements=frozenset(requirements), gaps=tuple(dict.fromkeys(gaps)), has_configuration=has_configuration
        )

    def _read_module(self, directory: Path, *, root: bool) -> Module | None:
        """Read the module in a directory, or return None if it has no configuration."""
        gaps: list[str] = []
        files = list(self._read_all(directory, gaps, tests=root))
        if root:
            files += self._read_all(directory / TESTS, gaps, tests=True, only_tests=True)
        if not files and not gaps:
            return None
        module = build_module(files)
        return Module(requirements=module.requirements, calls=module.calls, gaps=(*module.gaps, *gaps))

    def _read_all(
        self, directory: Path, gaps: list[str], *, tests: bool, only_tests: bool = False
    ) -> Iterator[SourceFile]:
        try:
            listing = self._files.list_directory(directory)
        except UnreadableProblem as problem:
            gaps.append(str(problem))
            return
        if listing is None:
            return
        if not listing.complete:
            gaps.append(f"{directory.name} exceeds the limit of {self._limits.names} directory entries")
        if tests and not _GENERATORS.isdisjoint(listing.names):
            gaps.append("Terragrunt may generate more configuration")
        if tests:
            gaps += [
                f"{filename} may require more providers"
                for filename in sorted(listing.names)
                if filename.endswith(_QUERY_AND_STACK_SUFFIXES)
            ][:1]
        for name in select_configuration_files(listing.names, self._client):
            test = is_test(name)
            if (test and not tests) or (only_tests and not test):
                continue
            try:
                body = self._files.parse_file(listing.path / name)
                if body is not None:
                    yield SourceFile(body=body, override=is_override(name), test=test)
            except UnreadableProblem as problem:
                gaps.append(f"cannot read {name}: {problem}")

    def _format_path(self, directory: Path) -> str:
        return os.path.relpath(directory, self._within)
