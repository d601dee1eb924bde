"""List and parse the files of one module."""

from pathlib import Path
from typing import TypeAlias

from msgspec.structs import replace

from lockwarden.core.tfconfig.downloads import find_package
from lockwarden.core.tfconfig.expressions import TRUNCATED
from lockwarden.core.tfconfig.files import ConfigurationFiles, ConfigurationLimits, parse_configuration
from lockwarden.core.tfconfig.names import STACK_SUFFIXES, is_override, is_test
from lockwarden.core.tfconfig.requirements import InvalidFile, Module, SourceFile, build_module
from lockwarden.core.tfconfig.syntax import Block, Body, Text, UnreadableProblem
from lockwarden.core.tfconfig.terragrunt import GeneratedFile
from lockwarden.core.values import Client

Entries: TypeAlias = dict[str, Path | GeneratedFile]
"""A directory's contents by name, as `init` sees them."""


class ModuleReader:
    """Reads the modules of one root. Each method adds the parts that it cannot read to `gaps`."""

    def __init__(self, files: ConfigurationFiles, client: Client, limits: ConfigurationLimits) -> None:
        self.files = files
        self.client = client
        self.limits = limits
        self.is_certain = True
        """False if a file that was not read may replace any requirement."""

    def list_entries(self, directory: Path, gaps: list[str]) -> tuple[Path, Entries]:
        """Return a directory's real path and contents."""
        try:
            listing = self.files.list_directory(directory)
        except UnreadableProblem as problem:
            gaps.append(str(problem))
            listing = None
        if listing is None:
            return directory, {}
        if not listing.complete:
            gaps.append(
                f"the directory {directory.name} was only partly read because it has more than "
                f"{self.limits.names} entries"
            )
        return listing.path, {name: listing.path / name for name in listing.names}

    def parse_module(self, entries: Entries, gaps: list[str]) -> Module | None:
        """Parse a module's files, or return None if it has no configuration."""
        files, problems = self._parse_files(entries, outline=True)
        if any(map(_has_computed_call, files)):  # An outline omits the locals that the call may refer to.
            files, problems = self._parse_files(entries, outline=False)
        invalid_files = []
        for name, problem in problems.items():
            gaps.append(f"cannot read {name}: {problem}")
            self.is_certain &= not is_override(name)
            entry = entries[name]
            if problem.line and isinstance(entry, Path) and find_package(entry) is None:
                invalid_files.append(InvalidFile(path=str(entry), line=problem.line, message=problem.message))
        if not files and not gaps:
            return None
        module = build_module(files, self.client)
        if not gaps:
            return module
        # A file that was not read may declare the source of a provider that seems to be implied.
        requirements = frozenset(
            replace(requirement, is_certain=not requirement.is_implied) for requirement in module.requirements
        )
        return replace(
            module, requirements=requirements, own_gaps=(*module.own_gaps, *gaps), invalid_files=tuple(invalid_files)
        )

    def parse_in_full(self, entries: Entries) -> list[SourceFile]:
        """Return a module's files with their variables and arguments, or none if any file cannot be read."""
        files, problems = self._parse_files(entries, outline=False)
        return [] if problems else files

    def _parse_files(self, entries: Entries, *, outline: bool) -> tuple[list[SourceFile], dict[str, UnreadableProblem]]:
        files = []
        problems = {}
        for name, entry in entries.items():
            try:
                if file := self._parse_entry(name, entry, outline=outline):
                    files.append(file)
                if isinstance(entry, GeneratedFile) and (entry.contents or "").endswith(TRUNCATED):
                    raise UnreadableProblem("Terragrunt generates part of the file at run time")
            except UnreadableProblem as problem:
                problems[name] = problem
        return files, problems

    def _parse_entry(self, name: str, entry: Path | GeneratedFile, *, outline: bool) -> SourceFile | None:
        if isinstance(entry, Path):
            body, path, offset = self.files.parse_file(entry, outline=outline), entry, 0
        elif entry.contents is None:
            raise UnreadableProblem("the file's contents are not known until Terragrunt generates them")
        else:
            body = parse_configuration(entry.contents.encode(errors="replace"), name, outline=outline)
            path, offset = entry.path, entry.line
        if body is None:
            return None
        if name.endswith(STACK_SUFFIXES):
            body = _convert_stack(body)
        return SourceFile(
            body=body,
            path=str(path),
            line_offset=offset,
            is_generated=isinstance(entry, GeneratedFile),
            override=is_override(name),
            test=is_test(name),
        )


def _has_computed_call(file: SourceFile) -> bool:
    return any(
        not isinstance(value, Text)
        for call in file.body.get_blocks("module")
        for value in (*call.body.get_values("source"), *call.body.get_values("version"))
    )


def _convert_stack(body: Body) -> Body:
    """Express a Terraform Stack as a module: it declares providers at the top level, and calls components."""
    settings = Block("terraform", (), Body(blocks=body.get_blocks("required_providers")))
    calls = (Block("module", block.labels, block.body, block.line) for block in body.get_blocks("component", "stack"))
    return Body(blocks=(settings, *calls))
