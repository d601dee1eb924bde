"""Assemble the root module that `init` sees: a directory's own files, or what Terragrunt makes of a unit."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from lockwarden.core.tfconfig.module_files import Entries, ModuleDirectory, ModuleReader
from lockwarden.core.tfconfig.names import STACK_FILE, STACK_SUFFIXES, UNIT_FILE, is_configuration
from lockwarden.core.tfconfig.placements import Placement
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements, Module
from lockwarden.core.tfconfig.terragrunt_unit import TerragruntSource, TerragruntUnit, identify_client
from lockwarden.core.tfconfig.unread_parts import UnreadPart, describe_unread_path
from lockwarden.core.values import Client
from lockwarden.core.values.source_redaction import redact_committed_source

if TYPE_CHECKING:
    from lockwarden.core.tfconfig.terragrunt import UnitReader

_JSON_UNIT_FILE: Final = "terragrunt.hcl.json"
_UNREAD_SUFFIXES: Final = (".tfcomponent.json", ".tfstack.json")
"""Files that only some client versions read."""


class RootReader:
    def __init__(
        self,
        root: Path,
        reader: ModuleReader,
        placement: Placement | None,
        find_download: Callable[[TerragruntSource], Path | None],
    ) -> None:
        """`find_download` returns the directory of a unit's remote source module, if it was downloaded."""
        self._root = root
        self._reader = reader
        self._placement = placement
        self._find_download = find_download
        self._gaps: list[UnreadPart] = []
        self.facts = ConfigurationRequirements(has_configuration=True)
        """The facts about the root itself, which `read` fills in."""

    def read(self) -> ModuleDirectory:
        reader = self._reader
        directory, entries = reader.list_entries(self._root, self._gaps)
        reader.files.note_paths(directory / name for name in (UNIT_FILE, _JSON_UNIT_FILE, STACK_FILE))
        is_stack = STACK_FILE in entries and UNIT_FILE not in entries and not any(map(is_configuration, entries))
        if is_stack:
            return ModuleDirectory(path=directory, module=self._read_terragrunt_stack(), entries={})

        for name in entries.keys() & {STACK_FILE, _JSON_UNIT_FILE}:
            reason = "Terragrunt may generate more configuration files at run time"
            self._gaps.append(describe_unread_path(directory / name, reason))
            reader.is_certain = False
        if UNIT_FILE in entries:
            directory, entries = self._apply_terragrunt(entries)
        for name in sorted(name for name in entries if name.endswith(_UNREAD_SUFFIXES)):
            reader.files.note_paths([directory / name])
            reason = f"Lockwarden does not read {name}, which may require more providers"
            self._gaps.append(describe_unread_path(directory / name, reason))
        stack_files = sorted(name for name in entries if name.endswith(STACK_SUFFIXES))
        if stack_files:
            self.facts = replace(self.facts, has_state=True, client=Client.TERRAFORM)

        root = reader.read_root(directory, entries, self._gaps, extra_names=stack_files)
        if root.module is None and UNIT_FILE in entries:
            reason = "this Terragrunt directory has no module `source` and no Terraform files"
            root.module = Module(requirements=frozenset(), children=(), own_gaps=(reason,))
        return root

    @cached_property
    def _unit_reader(self) -> UnitReader:
        from lockwarden.core.tfconfig.terragrunt import UnitReader

        return UnitReader(self._root, self._reader.files, self._placement)

    def _read_terragrunt_stack(self) -> Module:
        """A stack has no providers of its own. It copies its units together with their lock files."""
        from lockwarden.core.tfconfig.stacks import list_placed_units

        units, gaps = list_placed_units(self._root, self._reader.files)
        self.facts = replace(self.facts, has_state=True, stack_units=units)
        return Module(requirements=frozenset(), children=(), own_gaps=gaps)

    def _apply_terragrunt(self, entries: Entries) -> tuple[Path, Entries]:
        """Layer the files as Terragrunt does: the source, then the unit's own files, then generated files."""
        unit = self._unit_reader.read()
        self._gaps += unit.gaps
        self._reader.is_certain &= unit.is_certain
        is_unit = bool(unit.source or unit.gaps) or any(map(is_configuration, entries))
        self._record_unit(unit, is_unit=is_unit)
        directory, source_entries = self._root, entries
        if unit.source is not None:
            directory, source_entries = self._read_source(unit.source)
        if not is_unit and not unit.includes and self._has_subdirectories(entries):
            return self._root, entries  # A parent configuration generates files in the units that include it.

        self._gaps += unit.early_hooks
        entries = source_entries | entries
        for file in unit.generated:
            name = os.path.normpath(file.name or "")
            is_in_other_module = "/" in name and is_configuration(Path(name).name)
            if file.name is None or is_in_other_module:
                location = f"{file.path.name}:{file.line}"
                reason = f"the file created by the Terragrunt `generate` block at {location} was not read"
                self._gaps.append(file.describe_unread(reason))
                self._reader.is_certain = False
            elif file.overwrites and file.contents == "":
                entries.pop(name, None)
            elif file.overwrites or (source_entries and name not in entries):
                entries[name] = file
        return directory, entries

    def _record_unit(self, unit: TerragruntUnit, *, is_unit: bool) -> None:
        # Other files, such as a list of versions, do not show that their directory is not a root.
        snippets = {path.parent for path in unit.read_paths if is_configuration(path.name)} - {self._root}
        parents = {path.parent for path in unit.includes}
        parents.update(path.parent for path in unit.read_paths if path.suffix == ".hcl")
        self.facts = replace(
            self.facts,
            is_unit=is_unit,
            includes=frozenset(unit.includes),
            snippet_directories=frozenset(snippets),
            directories=frozenset(snippets | parents),
            client=identify_client(unit.binary or ""),
        )

    def _read_source(self, source: TerragruntSource) -> tuple[Path, Entries]:
        local = source.local_directory
        location = local
        if source.value != "" and local is None:
            location = self._find_download(source)
        directory, entries = self._root, Entries()
        if location is not None:
            directory, entries = self._reader.list_entries(location, self._gaps)
        if not entries:
            self._gaps.append(self._describe_unread_source(source))

        possible = {directory}
        if local is None:
            possible = self._unit_reader.list_possible_sources(source)
        self.facts = replace(
            self.facts,
            directories=self.facts.directories | possible,
            possible_sources=frozenset(possible - {self._root}),
        )
        if entries:
            self.facts = replace(self.facts, source=directory)
        return directory, entries

    def _describe_unread_source(self, source: TerragruntSource) -> UnreadPart:
        """A remote or computed source is also an `UnreadCall`, which is what notices a change to it."""
        if source.value is None:
            return UnreadPart(reason="Lockwarden cannot evaluate the Terragrunt module `source`")
        message = "the Terragrunt source {} is not in the repository, so it was not read"
        local = source.local_directory
        if local is None:
            return UnreadPart(reason=message.format(redact_committed_source(source.value)))
        part = describe_unread_path(local, message.format(os.path.relpath(local, find_base(self._root, self._reader))))
        return replace(part, path=str(source.path), line=source.line, is_missing=True)

    def _has_subdirectories(self, entries: Entries) -> bool:
        paths = (path for name, path in entries.items() if isinstance(path, Path) and not name.startswith("."))
        return any(self._reader.list_entries(path, [])[1] for path in paths)


def find_base(root: Path, reader: ModuleReader) -> Path:
    """Return the directory that paths in messages are relative to."""
    has_repository = reader.files.within != Path("/")
    if has_repository:
        return reader.files.within
    return root
