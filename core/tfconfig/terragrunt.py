"""Read a Terragrunt unit's module source and generated files without running Terragrunt."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.tfconfig.expressions import LazyObject, get_attribute, to_rendered, to_string
from lockwarden.core.tfconfig.files import ConfigurationFiles
from lockwarden.core.tfconfig.hosts import read_default_registry
from lockwarden.core.tfconfig.syntax import Table, Text, UnreadableProblem
from lockwarden.core.tfconfig.terragrunt_scope import Evaluation, Scope
from lockwarden.core.values import Client

UNIT_FILE: Final = "terragrunt.hcl"
STACK_FILE: Final = "terragrunt.stack.hcl"
_REGISTRY_SOURCE: Final = re.compile(r"tfr://(?P<default_host>/)?(?P<address>[^?]+)(?:\?version=(?P<version>[^&%]+))?")
_AUTOINCLUDE_FILE: Final = "terragrunt.autoinclude.hcl"
_EARLY_COMMANDS: Final = {
    # A variable could hold any command. Of Terragrunt's command lists, only `…_need_input()` has `init`.
    "before_hook": re.compile(r'"init"|"init-from-module"|_need_input|\b(?:local|include|values)\.'),
    "after_hook": re.compile(r'"init-from-module"|read-config"'),
}
"""Match the `commands` of a hook that may run before `init` reads the configuration."""


class TerragruntSource(Struct, frozen=True, kw_only=True):
    """The `source` argument of a `terraform` block."""

    value: str | None
    """None if it is known only at run time. May contain secrets."""
    path: Path
    line: int
    version: str | None = ""
    """The block's `version` argument. Empty if absent, and None if it is known only at run time."""
    definitions: str = ""
    """The expressions and files that an unknown value or version depends on."""

    def find_registry_module(self, environ: Mapping[str, str]) -> tuple[str, str | None] | None:
        """Return the `source` and `version` of the `module` block that is equivalent to a `tfr://` source."""
        match = _REGISTRY_SOURCE.fullmatch(self.value or "")
        if match is None:
            return None
        address = match["address"]
        if match["default_host"] and (host := read_default_registry(environ)):
            address = f"{host}/{address}"
        return address, match["version"] or self.version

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
    """The file that holds the contents: a Terragrunt file, or a file that the block copies."""
    line: int
    """The number of lines before the contents in that file."""


class TerragruntUnit(Struct, frozen=True, kw_only=True):
    """A unit's configuration, merged with the files it includes."""

    source: TerragruntSource | None = None
    generated: tuple[GeneratedFile, ...] = ()
    includes: tuple[Path, ...] = ()
    read_paths: frozenset[Path] = frozenset()
    """The files that `file`, `templatefile` and `read_terragrunt_config` read for the fields above."""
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
    for guess in (True, False):
        source = _read_unit(directory, Evaluation(files=files, guess=guess)).source
        if source is not None and source.value is not None:
            # `git::../..//modules/app?ref=v1` is another revision of a module in this repository.
            directories.add(replace(source, value=source.value.removeprefix("git::")).find_local_directory(directory))
    return set(filter(None, directories))


def list_stack_sources(directory: Path, files: ConfigurationFiles) -> list[Path | None]:
    """Return the directory of each unit and nested stack, or None if it is not local. Raises UnreadableProblem."""
    stack = Scope(directory / STACK_FILE, directory, Evaluation(files=files))
    sources = (
        TerragruntSource(value=stack.evaluate_string(block.body, "source"), path=stack.path, line=block.line)
        for block in stack.body.get_blocks("unit", "stack")
    )
    return [source.find_local_directory(directory) for source in sources]


def read_terragrunt_unit(directory: Path, files: ConfigurationFiles) -> TerragruntUnit:
    """Read the `terragrunt.hcl` in a directory. Never raises."""
    unit = _read_unit(directory, Evaluation(files=files))
    source = unit.source
    if source is None or (source.value is not None and source.version is not None):
        return unit
    # The source is unknown. Record what it depends on, so that a change to it can still be noticed.
    evaluation = Evaluation(files=files)
    scopes, _ = _load_scopes(directory, evaluation)
    evaluation.trace = []
    _read_source(scopes)
    return replace(unit, source=replace(source, definitions="\n".join(evaluation.trace)))


def _read_unit(directory: Path, evaluation: Evaluation) -> TerragruntUnit:
    scopes, gaps = _load_scopes(directory, evaluation)
    binary, backend_file = None, None
    generated: dict[str, GeneratedFile | None] = {}
    for scope in scopes:
        binary = scope.evaluate_string(scope.body, "terraform_binary") or binary
        backend_file = _read_backend_file(scope) or backend_file
        generated |= _read_generated_files(scope, gaps)
    return TerragruntUnit(
        source=_read_source(scopes, accept_partial=evaluation.guess is not None),
        generated=tuple(filter(None, (*generated.values(), backend_file))),
        early_hooks=tuple(name for scope in scopes for name in _list_early_hooks(scope)),
        binary=binary,
        includes=tuple(included.path for scope in scopes for included in scope.includes.values()),
        read_paths=frozenset(evaluation.read_paths),
        gaps=tuple(gaps),
    )


def _load_scopes(directory: Path, evaluation: Evaluation) -> tuple[list[Scope], list[str]]:
    """Return the files that make up a unit, where later ones win, and the reasons why any are missing."""
    try:
        unit = Scope(directory / UNIT_FILE, directory, evaluation)
        listing = evaluation.files.list_directory(directory)
        has_autoinclude = listing is not None and _AUTOINCLUDE_FILE in listing.names
        overrides = [Scope(directory / _AUTOINCLUDE_FILE, directory, evaluation)] if has_autoinclude else []
    except UnreadableProblem as problem:
        return [], [f"cannot read {UNIT_FILE}: {problem}"]
    merged, gaps = [], []
    for block in unit.body.get_blocks("include"):
        try:
            included = unit.load_include(block)
        except UnreadableProblem as problem:
            gaps.append(f"cannot read the Terragrunt `include` at {UNIT_FILE}:{block.line}: {problem}")
            continue
        if unit.evaluate_string(block.body, "merge_strategy") != "no_merge":
            merged.append(included)
    return [*merged, unit, *overrides], gaps


def _read_source(scopes: Sequence[Scope], *, accept_partial: bool = False) -> TerragruntSource | None:
    """Terragrunt merges `source` and `version` separately."""
    source = None
    version: str | None = ""
    for scope in scopes:
        for block in scope.body.get_blocks("terraform"):
            if attribute := block.body.get_attribute("source"):
                rendered = to_rendered(scope.evaluate(block.body, "source"))
                value = None
                if rendered is not None and (rendered.is_complete or accept_partial):
                    value = rendered.text
                source = TerragruntSource(value=value, path=scope.path, line=attribute.line)
            if block.body.get_values("version"):
                version = scope.evaluate_string(block.body, "version")
    return None if source is None else replace(source, version=version)


def _read_backend_file(scope: Scope) -> GeneratedFile | None:
    """Return the file that `remote_state` generates. It has no requirements, but can replace a file that has."""
    for block in scope.body.get_blocks("remote_state"):
        for table in block.body.get_values("generate"):
            entries = table.entries if isinstance(table, Table) else ()
            settings = {key: value.value for key, value in entries if isinstance(value, Text)}
            if "path" in settings and settings.get("if_exists") == "overwrite":
                return GeneratedFile(
                    name=settings["path"], contents="", overwrites=True, path=scope.path, line=block.line
                )
    return None


def _list_early_hooks(scope: Scope) -> list[str]:
    return [
        "".join(hook.labels)
        for block in scope.body.get_blocks("terraform")
        for hook in block.body.get_blocks(*_EARLY_COMMANDS)
        if (commands := hook.body.get_attribute("commands")) and _EARLY_COMMANDS[hook.type].search(commands.expression)
    ]


def _read_generated_files(scope: Scope, gaps: list[str]) -> dict[str, GeneratedFile | None]:
    """Read the `generate` blocks and the `generate` argument, by label. None marks a disabled one."""
    lines = {"".join(block.labels): block.line for block in scope.body.get_blocks("generate")}
    generated = {
        label: _build_generated_file(settings, scope.path, lines[label])
        for label, settings in scope.read_generate_blocks().items()
    }
    attribute = scope.body.get_attribute("generate")
    if attribute is None:
        return generated
    gap = f"Lockwarden cannot evaluate the Terragrunt `generate` argument in {scope.path.name}"
    by_label = scope.evaluate(scope.body, "generate")
    if not isinstance(by_label, LazyObject) or by_label.names is None:
        gaps.append(gap)
        return generated
    for label in by_label.names:
        settings = get_attribute(by_label, label)
        if isinstance(settings, LazyObject) and settings.names is not None:
            generated[label] = _build_generated_file(settings, scope.path, attribute.line)
        else:
            gaps.append(gap)
    return generated


def _build_generated_file(settings: LazyObject, path: Path, line: int) -> GeneratedFile | None:
    disabled = to_string(get_attribute(settings, "disable")) if "disable" in (settings.names or ()) else "false"
    # Evaluate the contents even if they are not used, to learn which files are snippets.
    contents = to_rendered(get_attribute(settings, "contents"))
    if disabled == "true":
        return None
    if_exists = to_string(get_attribute(settings, "if_exists"))
    if disabled is None or if_exists is None:
        contents = None
    if contents is not None and contents.path is not None:
        path, line = contents.path, contents.line
    return GeneratedFile(
        name=to_string(get_attribute(settings, "path")),
        contents=None if contents is None else contents.text,
        overwrites=if_exists != "skip",
        path=path,
        line=line,
    )
