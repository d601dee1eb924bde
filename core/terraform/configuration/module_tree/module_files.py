"""List and parse the files of one module."""

import dataclasses
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.terraform.configuration.blocks.declarations import has_computed_declaration
from lockwarden.core.terraform.configuration.evaluation.expressions import TRUNCATED, UNKNOWN_TEXT
from lockwarden.core.terraform.configuration.inputs.downloads import find_package
from lockwarden.core.terraform.configuration.inputs.input_paths import RecordedFiles
from lockwarden.core.terraform.configuration.parsing.conflict_markers import MergeConflictProblem
from lockwarden.core.terraform.configuration.parsing.files import (
    ConfigurationFiles,
    ConfigurationLimits,
    parse_configuration,
)
from lockwarden.core.terraform.configuration.parsing.names import (
    DEFAULT_DATA_DIRECTORY,
    STACK_SUFFIXES,
    TESTS,
    is_configuration,
    is_override,
    is_test,
    select_configuration_files,
)
from lockwarden.core.terraform.configuration.parsing.syntax import (
    COMPUTED,
    Block,
    Body,
    ParserLimitProblem,
    SourceFile,
    Text,
    UnreadableProblem,
)
from lockwarden.core.terraform.configuration.requirements import InvalidFile, MergeConflict, Module, build_module
from lockwarden.core.terraform.configuration.terragrunt_model.unit import GeneratedFile
from lockwarden.core.terraform.configuration.unknowns.unread_parts import (
    UnreadPart,
    add_parse_failure,
    describe_unread_path,
)
from lockwarden.core.values import Client

type Entries = dict[str, Path | GeneratedFile]
"""A directory's contents by name, as `init` sees them."""

_KEPT_ARGUMENTS: Final = {"locals": (), "variable": ("const", "sensitive"), "module": ("source", "version")}
"""The blocks whose values can flow into a module's `source`, each with the arguments that hold no such value."""


@dataclasses.dataclass(slots=True, kw_only=True)
class ModuleDirectory:
    path: Path
    """The real path, which the module's local calls are relative to."""
    module: Module | None
    """None if the directory has no configuration."""
    entries: Entries
    """The files that the client reads."""
    other_entries: tuple[Path, ...] = ()
    """The files that only the other client reads."""
    gaps: Sequence[UnreadPart] = ()
    """The parts that may add files to `entries`, or hide their contents."""
    full_files: list[SourceFile] | None = None
    """Set by `ModuleReader.parse_in_full`."""


type ModuleCache = dict[tuple[Path, Path, Client], ModuleDirectory]
"""Shares parsed child modules between the roots of one run."""


class ModuleReader:
    """Reads the modules of one root. Each method adds the parts that it cannot read to `gaps`."""

    def __init__(
        self,
        files: ConfigurationFiles,
        client: Client,
        limits: ConfigurationLimits,
        cache: ModuleCache,
        *,
        outline: bool = True,
    ) -> None:
        """An `outline` is faster to parse, but overlooks syntax errors in what does not affect requirements."""
        self.files = RecordedFiles(files)
        self.client = client
        self.limits = limits
        self._cache = cache
        self._outline = outline
        self.is_certain = True
        """False if a file that was not read may replace any requirement."""
        self.has_client_specific_files = False
        """Whether the other client would read other files."""

    def list_entries(self, directory: Path, gaps: list[UnreadPart]) -> tuple[Path, Entries]:
        """Return a directory's real path and contents."""
        try:
            listing = self.files.list_directory(directory)
        except UnreadableProblem as problem:
            gaps.append(describe_unread_path(directory, str(problem)))
            listing = None
        if listing is None:
            return directory, {}
        if not listing.complete:
            reason = (
                f"the directory {directory.name} was only partly read because it has more than "
                f"{self.limits.names} entries"
            )
            gaps.append(describe_unread_path(directory, reason))
        return listing.path, {name: listing.path / name for name in listing.names}

    def is_absent(self, directory: Path) -> bool:
        """Return whether a directory does not exist, and would not after `init` or `git submodule update`."""
        if DEFAULT_DATA_DIRECTORY in directory.parts:
            return False
        try:
            listings = map(self.files.search_directory, (directory, *directory.parents))
            nearest = next(filter(None, listings), None)
        except UnreadableProblem:
            return False
        # A submodule that is not checked out is an empty directory.
        return nearest is not None and nearest.path != directory and bool(nearest.names)

    def read_root(
        self, directory: Path, entries: Entries, gaps: list[UnreadPart], *, extra_names: Iterable[str] = ()
    ) -> ModuleDirectory:
        """Parse a root module. Unlike a child module, it includes tests, because `init` installs what they need."""
        selected, others = self._select(entries, filter(is_configuration, entries))
        selected |= {name: entries[name] for name in extra_names}
        self.files.note_paths([directory / TESTS])
        if TESTS in entries:
            _, tests = self.list_entries(directory / TESTS, gaps)
            selected_tests, other_tests = self._select(tests, filter(is_test, tests))
            selected |= {f"{TESTS}/{name}": entry for name, entry in selected_tests.items()}
            others += other_tests
        self.files.note_paths(others)
        module = self._parse_module(selected, gaps)
        return ModuleDirectory(path=directory, module=module, entries=selected, gaps=gaps)

    def read_child(self, directory: Path) -> ModuleDirectory:
        key = self.files.within, directory, self.client
        child = self._cache.get(key)
        if child is None:
            gaps: list[UnreadPart] = []
            real_path, entries = self.list_entries(directory, gaps)
            names = (name for name in entries if is_configuration(name) and not is_test(name))
            selected, others = self._select(entries, names)
            module = self._parse_module(selected, gaps)
            child = ModuleDirectory(path=real_path, module=module, entries=selected, other_entries=others, gaps=gaps)
            if module is not None and module.unread_parts:
                # Another root may be within the size limits that this one exceeded.
                self._cache = dict(self._cache)
            self._cache[key] = child
        # A cached module is an input of every root that calls it.
        self.files.note_listing(directory)
        self.files.note_paths(entry for entry in child.entries.values() if isinstance(entry, Path))
        self.files.note_paths(child.other_entries)
        return child

    def _select(self, entries: Entries, names: Iterable[str]) -> tuple[Entries, tuple[Path, ...]]:
        """Return the files that the client reads, and the others, which matter if the client changes."""
        candidates = set(filter(is_configuration, names))
        selected = select_configuration_files(candidates, self.client)
        if any(".tofu" in name for name in candidates):
            self.has_client_specific_files |= selected != select_configuration_files(candidates, self.client.other)
        others = (entries[name] for name in candidates.difference(selected))
        return {name: entries[name] for name in selected}, tuple(path for path in others if isinstance(path, Path))

    def _parse_module(self, entries: Entries, gaps: list[UnreadPart]) -> Module | None:
        """Parse a module's files, or return None if it has no configuration."""
        files, problems = self._parse_files(entries, outline=self._outline)
        # An outline omits the locals that a call or a requirement may refer to.
        if any(_has_computed_call(file) or has_computed_declaration(file) for file in files.values()):
            files, problems = self._parse_files(entries, outline=False)
            files = self._hide_ignored_values(files)
        invalid_files = []
        for name, problem in problems.items():
            entry = entries[name]
            gaps.append(_describe_unread_file(name, entry, problem, is_parsed=name in files))
            self.is_certain &= not is_override(name)
            if problem.line and isinstance(entry, Path) and find_package(entry) is None:
                is_over_limit = isinstance(problem, ParserLimitProblem)
                invalid_files.append(
                    InvalidFile(
                        path=str(entry), line=problem.line, message=problem.message, is_over_limit=is_over_limit
                    )
                )
        if not files and not gaps:
            return None

        module = build_module(files.values(), self.client)
        parts = list(gaps)
        for name, file in files.items():
            entry = entries[name]
            if isinstance(entry, GeneratedFile) and name not in problems and self._has_unknown_value(entry, file):
                parts.append(
                    entry.describe_unread(f"Terragrunt computes a `source` or `version` in {name} at run time")
                )
        return replace(
            add_gaps(module, gaps),
            unread_parts=tuple(parts),
            invalid_files=tuple(invalid_files),
            conflicts=tuple(_iter_conflicts(entries, files, problems)),
        )

    def _has_unknown_value(self, entry: GeneratedFile, file: SourceFile) -> bool:
        """An unknown value, such as a region, matters only if it is part of a requirement or a module call."""
        if UNKNOWN_TEXT not in (entry.contents or ""):
            return False
        module = build_module([file], self.client)
        has_unknown_constraint = any(requirement.has_unknown_constraint for requirement in module.requirements)
        has_unknown_call = any(UNKNOWN_TEXT in f"{call.source} {call.version}" for call in module.children)
        return bool(module.own_gaps) or has_unknown_constraint or has_unknown_call

    def parse_in_full(self, directory: ModuleDirectory) -> list[SourceFile]:
        """Return a module's files with their variables and arguments, or none if any file cannot be read."""
        if directory.full_files is None:
            files, problems = self._parse_files(directory.entries, outline=False)
            if problems:
                return []
            directory.full_files = list(self._hide_ignored_values(files).values())
        return directory.full_files

    def _hide_ignored_values(self, files: dict[str, SourceFile]) -> dict[str, SourceFile]:
        """An override file that Git ignores often holds a secret, which a change could put into a module's URL."""
        visible = {}
        for name, file in files.items():
            if self.files.is_ignored(Path(file.path)):
                visible[name] = replace(file, body=_hide_values(file.body))
            else:
                visible[name] = file
        return visible

    def _parse_files(
        self, entries: Entries, *, outline: bool
    ) -> tuple[dict[str, SourceFile], dict[str, UnreadableProblem]]:
        files = {}
        problems = {}
        for name, entry in entries.items():
            try:
                if file := self._parse_entry(name, entry, outline=outline):
                    files[name] = file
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
            if entry.source_lines:
                body = _renumber(body, entry.source_lines)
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
            is_generated_once=isinstance(entry, GeneratedFile) and not entry.overwrites,
            override=is_override(name),
            test=is_test(name),
        )


def _iter_conflicts(
    entries: Entries, files: Mapping[str, SourceFile], problems: Mapping[str, UnreadableProblem]
) -> Iterator[MergeConflict]:
    lines = {name: file.body.conflict_line for name, file in files.items()}
    lines |= {name: problem.line for name, problem in problems.items() if isinstance(problem, MergeConflictProblem)}
    for name, line in lines.items():
        entry = entries[name]
        # The user cannot open a generated or downloaded file.
        if line and isinstance(entry, Path) and find_package(entry) is None:
            yield MergeConflict(path=str(entry), line=line)


def _renumber(body: Body, lines: Sequence[int]) -> Body:
    """Use the template's line numbers. Units that share a constraint must agree on its line, whatever they render."""
    attributes = (dataclasses.replace(attribute, line=lines[attribute.line - 1]) for attribute in body.attributes)
    blocks = (
        dataclasses.replace(block, body=_renumber(block.body, lines), line=lines[block.line - 1])
        for block in body.blocks
    )
    return Body(tuple(attributes), tuple(blocks))


def add_gaps(module: Module, gaps: Sequence[UnreadPart]) -> Module:
    if not gaps:
        return module
    # A file that was not read may declare the source of a provider that seems to be implied.
    requirements = frozenset(
        replace(requirement, is_certain=not requirement.is_implied) for requirement in module.requirements
    )
    return replace(module, requirements=requirements, own_gaps=(*module.own_gaps, *(gap.reason for gap in gaps)))


def _describe_unread_file(
    name: str, entry: Path | GeneratedFile, problem: UnreadableProblem, *, is_parsed: bool
) -> UnreadPart:
    reason = f"cannot read {name}: {problem}"
    if isinstance(entry, GeneratedFile):
        # A syntax error in such a file usually comes from our own placeholder, so it must not be blamed on the user.
        if entry.is_partly_unknown:
            reason = f"Lockwarden cannot evaluate the `generate` block for {name}"
            part = entry.describe_unread(reason)
            writes_constraints = {"required_providers", "version"} <= set(re.findall(r"\w+", part.origin))
            # The text before a loop is still read if it is complete.
            were_read = is_parsed and "required_providers" in (entry.contents or "")
            return replace(part, is_template=True, hides_requirements=writes_constraints and not were_read)
        return add_parse_failure(entry.describe_unread(reason), problem)
    cause = f"cannot read this configuration file: {problem.message}"
    part = describe_unread_path(entry, reason, cause=cause, line=problem.line)
    return add_parse_failure(part, problem)


def _has_computed_call(file: SourceFile) -> bool:
    return any(
        not isinstance(value, Text)
        for call in file.body.get_blocks("module")
        for value in (*call.body.get_values("source"), *call.body.get_values("version"))
    )


def _hide_values(body: Body) -> Body:
    """Make the file's locals, variable defaults and module inputs unknown."""
    blocks = []
    for block in body.blocks:
        if block.type not in _KEPT_ARGUMENTS:
            blocks.append(block)
            continue
        attributes = []
        for attribute in block.body.attributes:
            if attribute.name in _KEPT_ARGUMENTS[block.type]:
                attributes.append(attribute)
            else:
                attributes.append(dataclasses.replace(attribute, value=COMPUTED, expression=""))
        blocks.append(dataclasses.replace(block, body=Body(tuple(attributes), block.body.blocks)))
    return replace(body, blocks=tuple(blocks))


def _convert_stack(body: Body) -> Body:
    """Express a Terraform Stack as a module: it declares providers at the top level, and calls components."""
    settings = Block("terraform", (), Body(blocks=body.get_blocks("required_providers")))
    calls = (Block("module", block.labels, block.body, block.line) for block in body.get_blocks("component", "stack"))
    return Body(blocks=(settings, *calls), conflict_line=body.conflict_line)
