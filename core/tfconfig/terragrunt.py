"""Read a Terragrunt unit's module source and generated files without running Terragrunt."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.tfconfig.expressions import CONDITION, evaluate_string, list_references
from lockwarden.core.tfconfig.files import ConfigurationFiles
from lockwarden.core.tfconfig.syntax import Block, Body, Table, Text, UnreadableProblem
from lockwarden.core.values import Client

UNIT_FILE: Final = "terragrunt.hcl"
STACK_FILE: Final = "terragrunt.stack.hcl"
REGISTRY_SOURCE: Final = re.compile(r"tfr:///?(?P<address>[^?]+)(?:\?version=(?P<version>[^&%]+))?")
_AUTOINCLUDE_FILE: Final = "terragrunt.autoinclude.hcl"
_EARLY_COMMANDS: Final = {
    # A variable could hold any command. Of Terragrunt's command lists, only `…_need_input()` has `init`.
    "before_hook": re.compile(r'"init"|"init-from-module"|_need_input|\b(?:local|include|values)\.'),
    "after_hook": re.compile(r'"init-from-module"|read-config"'),
}
"""Match the `commands` of a hook that may run before `init` reads the configuration."""
_READ_CONFIG: Final = re.compile(r"read_terragrunt_config\((.*)\)", re.DOTALL)
_MAX_READ_DEPTH: Final = 4


class TerragruntSource(Struct, frozen=True, kw_only=True):
    """The `source` argument of a `terraform` block."""

    value: str | None
    """None if it is known only at run time. May contain secrets."""
    path: Path
    line: int
    definitions: str = ""
    """The expressions that an unknown value depends on."""

    def find_local_directory(self, unit: Path) -> Path | None:
        """Return the module directory, or None if the source is remote or unknown."""
        if self.value is None or not self.value.startswith((".", "/")):
            return None
        return Path(os.path.normpath(unit / self.value.partition("?")[0]))


class GeneratedFile(Struct, frozen=True, kw_only=True):
    """A `generate` block. A None field is known only at run time."""

    name: str | None
    contents: str | None
    overwrites: bool
    path: Path
    line: int
    """The line of the `contents` argument."""


class TerragruntUnit(Struct, frozen=True, kw_only=True):
    """A unit's configuration, merged with the files it includes."""

    source: TerragruntSource | None = None
    generated: tuple[GeneratedFile, ...] = ()
    includes: tuple[Path, ...] = ()
    gaps: tuple[str, ...] = ()
    """Unreadable parts, which may set a source or generate any file."""
    early_hooks: tuple[str, ...] = ()
    """The names of the hooks that may change files before `init`."""
    binary: str | None = None
    """The value of `terraform_binary`."""


def identify_client(binary: str) -> Client | None:
    """Return the client that a program's file name suggests."""
    return next((client for client in Client if client.command in Path(binary).name), None)


def list_possible_sources(directory: Path, files: ConfigurationFiles) -> set[Path]:
    """Return the local directories that a conditional or partly known `source` may name."""
    directories = set()
    for condition in ("true", "false"):
        source = read_terragrunt_unit(directory, files, condition=condition).source
        if source is not None and source.value is not None:
            # `git::../..//modules/app?ref=v1` is another revision of a module in this repository.
            directories.add(replace(source, value=source.value.removeprefix("git::")).find_local_directory(directory))
    return set(filter(None, directories))


def list_stack_sources(directory: Path, files: ConfigurationFiles) -> list[Path | None]:
    """Return the directory of each unit and nested stack, or None if it is not local. Raises UnreadableProblem."""
    stack = _Scope(directory / STACK_FILE, directory, files)
    sources = (
        TerragruntSource(value=stack.evaluate(block.body, "source"), path=stack.path, line=block.line)
        for block in stack.body.get_blocks("unit", "stack")
    )
    return [source.find_local_directory(directory) for source in sources]


def read_terragrunt_unit(directory: Path, files: ConfigurationFiles, *, condition: str | None = None) -> TerragruntUnit:
    """Read the `terragrunt.hcl` in a directory. With a `condition`, the result is only a guess. Never raises."""
    try:
        unit = _Scope(directory / UNIT_FILE, directory, files, condition=condition)
        listing = files.list_directory(directory)
        has_autoinclude = listing is not None and _AUTOINCLUDE_FILE in listing.names
        overrides = [_Scope(directory / _AUTOINCLUDE_FILE, directory, files)] if has_autoinclude else []
    except UnreadableProblem as problem:
        return TerragruntUnit(gaps=(f"cannot read {UNIT_FILE}: {problem}",))
    gaps: list[str] = []
    merged: list[_Scope] = []
    for block in unit.body.get_blocks("include"):
        try:
            included = unit.load_include(block)
        except UnreadableProblem as problem:
            gaps.append(f"cannot read the Terragrunt `include` at {UNIT_FILE}:{block.line}: {problem}")
            continue
        if unit.evaluate(block.body, "merge_strategy") != "no_merge":
            merged.append(included)
    source, binary, backend_file = None, None, None
    early_hooks: list[str] = []
    generated: dict[tuple[str, ...], GeneratedFile | None] = {}
    for scope in (*merged, unit, *overrides):
        binary = scope.evaluate(scope.body, "terraform_binary") or binary
        backend_file = scope.read_backend_file() or backend_file
        early_hooks += scope.list_early_hooks()
        source = scope.read_source() or source
        generated |= {block.labels: scope.read_generated(block) for block in scope.body.get_blocks("generate")}
        if scope.body.get_values("generate"):
            gaps.append(f"Lockwarden does not evaluate the Terragrunt `generate` argument in {scope.path.name}")
    return TerragruntUnit(
        source=source,
        generated=tuple(filter(None, (*generated.values(), backend_file))),
        early_hooks=tuple(early_hooks),
        binary=binary,
        includes=tuple(scope.path for scope in unit.includes.values()),
        gaps=tuple(gaps),
    )


class _Scope:
    """Evaluates one Terragrunt file on behalf of a unit. Only functions that compute paths are supported."""

    def __init__(
        self,
        path: Path,
        unit: Path,
        files: ConfigurationFiles,
        readers: tuple[Path, ...] = (),
        *,
        condition: str | None = None,
    ) -> None:
        """`readers` are the directories whose `read_terragrunt_config` calls led to this file."""
        if path.suffix == ".json" or (body := files.parse_file(path)) is None:
            raise UnreadableProblem("not an HCL file")
        self.path = path
        self.body = body
        self.includes: dict[str, _Scope] = {}
        self._unit = unit
        self._readers = readers
        self._condition = condition
        self._files = files
        self._locals = Body(tuple(local for block in body.get_blocks("locals") for local in block.body.attributes))
        self._values: dict[str, str | None] = {}

    def load_include(self, block: Block) -> _Scope:
        path = self.evaluate(block.body, "path")
        if path is None:
            raise UnreadableProblem("Lockwarden cannot evaluate the `path` of the included file")
        scope = _Scope(Path(os.path.normpath(self._unit / path)), self._unit, self._files, condition=self._condition)
        self.includes["".join(block.labels)] = scope
        return scope

    def read_source(self) -> TerragruntSource | None:
        for block in self.body.get_blocks("terraform"):
            if attribute := block.body.get_attribute("source"):
                value = self.evaluate(block.body, "source", partial=self._condition is not None)
                definitions = self._describe(attribute.expression, set()) if value is None else ""
                return TerragruntSource(value=value, path=self.path, line=attribute.line, definitions=definitions)
        return None

    def _describe(self, expression: str, seen: set[str]) -> str:
        """Return text that changes when an expression, or a local that it refers to, is edited."""
        parts = [expression.strip()]
        for reference in list_references(expression):
            if reference in seen:
                continue
            seen.add(reference)
            if value := evaluate_string(reference, self._resolve):
                parts.append(value)
            elif local := self._locals.get_attribute(reference.split(".")[1]):
                parts.append(self._describe(local.expression, seen))
        return "\n".join(parts)

    def read_backend_file(self) -> GeneratedFile | None:
        """Return the file that `remote_state` generates. It has no requirements, but can replace a file that has."""
        for block in self.body.get_blocks("remote_state"):
            for table in block.body.get_values("generate"):
                entries = table.entries if isinstance(table, Table) else ()
                settings = {key: value.value for key, value in entries if isinstance(value, Text)}
                if "path" in settings and settings.get("if_exists") == "overwrite":
                    return GeneratedFile(
                        name=settings["path"], contents="", overwrites=True, path=self.path, line=block.line
                    )
        return None

    def list_early_hooks(self) -> list[str]:
        return [
            "".join(hook.labels)
            for block in self.body.get_blocks("terraform")
            for hook in block.body.get_blocks(*_EARLY_COMMANDS)
            if (commands := hook.body.get_attribute("commands"))
            and _EARLY_COMMANDS[hook.type].search(commands.expression)
        ]

    def read_generated(self, block: Block) -> GeneratedFile | None:
        disabled = self.evaluate(block.body, "disable") if block.body.get_values("disable") else "false"
        if disabled == "true":
            return None
        if_exists = self.evaluate(block.body, "if_exists")
        return GeneratedFile(
            name=self.evaluate(block.body, "path"),
            contents=self.evaluate(block.body, "contents", partial=True) if disabled and if_exists else None,
            overwrites=if_exists != "skip",
            path=self.path,
            line=(block.body.get_attribute("contents") or block).line,
        )

    def evaluate(self, body: Body, name: str, *, partial: bool = False) -> str | None:
        attribute = body.get_attribute(name)
        return None if attribute is None else evaluate_string(attribute.expression, self._resolve, partial=partial)

    def evaluate_local(self, name: str) -> str | None:
        if name not in self._values:
            self._values[name] = None  # Ends a reference cycle.
            self._values[name] = self.evaluate(self._locals, name)
        return self._values[name]

    def _read_config_local(self, config: str, name: str) -> str | None:
        """Evaluate a local of the file that the local `config` loads with `read_terragrunt_config`."""
        key = f"{config}.{name}"
        attribute = self._locals.get_attribute(config)
        call = _READ_CONFIG.fullmatch(attribute.expression.strip()) if attribute else None
        if key not in self._values and call and len(self._readers) < _MAX_READ_DEPTH:
            self._values[key] = None  # Ends a reference cycle.
            if (argument := evaluate_string(call[1], self._resolve)) and argument.isprintable():
                path = Path(os.path.normpath(self._unit / argument))
                self._values[key] = _Scope(path, path.parent, self._files, (*self._readers, self._unit)).evaluate_local(
                    name
                )
        return self._values.get(key)

    def _resolve(self, name: str, arguments: Sequence[str] | None) -> str | None:
        if name == CONDITION:
            return self._condition
        match name.split("."), arguments:
            case ["local", local], None:
                return self.evaluate_local(local)
            case ["local", config, "locals", local], None:
                return self._read_config_local(config, local)
            case ["include", *label, "locals", local], None if "".join(label) in self.includes:
                return self.includes["".join(label)].evaluate_local(local)
            case ["dirname"], [path]:
                return str(Path(path).parent)
            case ["basename"], [path]:
                return Path(path).name
            case ["find_in_parent_folders"], [*names]:
                return self._find_in_parents(names[0] if names else UNIT_FILE)
            case _, [*labels]:
                return self._list_path_functions(labels).get(name)
            case _:
                return None

    def _list_path_functions(self, include_labels: Sequence[str]) -> Mapping[str, str]:
        root = self._files.within
        results = {
            "get_terragrunt_dir": str(self._unit),
            "get_original_terragrunt_dir": str((*self._readers, self._unit)[0]),
            "get_repo_root": str(root),
            "get_path_to_repo_root": os.path.relpath(root, self._unit),
            "get_path_from_repo_root": os.path.relpath(self._unit, root),
        }
        parents = [self.includes.get(label) for label in include_labels or self.includes] or [self]
        if len(parents) == 1 and parents[0] is not None:
            parent = parents[0].path.parent
            results |= {
                "get_parent_terragrunt_dir": str(parent),
                "path_relative_to_include": os.path.relpath(self._unit, parent),
                "path_relative_from_include": os.path.relpath(parent, self._unit),
            }
        return results

    def _find_in_parents(self, name: str) -> str | None:
        for parent in self._unit.parents:
            if parent.is_relative_to(self._files.within):
                path = parent / name
                listing = self._files.list_directory(path.parent)
                if listing is not None and path.name in listing.names:
                    return str(path)
        return None
