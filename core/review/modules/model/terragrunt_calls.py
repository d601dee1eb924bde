"""Represent the `source` of a Terragrunt unit as a module call."""

import os
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.sources import RemoteSource, parse_module_source
from lockwarden.core.terraform.configuration.parsing.names import UNIT_FILE
from lockwarden.core.terraform.configuration.terragrunt_model.unit import TerragruntUnit
from lockwarden.core.values.errors import ModuleSourceError

UNSUPPORTED_FILES: Final = ("terragrunt.hcl.json", "terragrunt.stack.hcl")
_MODULE_BLOCK: Final = re.compile(r'^[ \t]*module[ \t]+["\w]', re.MULTILINE)


def build_unchecked_call(file: Path, reason: str, line: int = 1) -> ModuleCall:
    return ModuleCall(
        name="terragrunt",
        path=str(file),
        file=str(file),
        line=line,
        source_unknown=reason,
        is_terragrunt=True,
        is_indirect=True,
    )


def build_unit_call(
    unit: TerragruntUnit, directory: Path, exists: Callable[[Path], bool], environ: Mapping[str, str]
) -> ModuleCall | None:
    """Return the unit's source in `module` block syntax, or None if it has no source."""
    source = unit.source
    if unit.gaps and (source is None or source.path != directory / UNIT_FILE):
        return build_unchecked_call(directory / UNIT_FILE, unit.gaps[0].reason)
    if source is None:
        return None
    unknown = build_unchecked_call(source.path, "the Terragrunt `source` could not be evaluated", source.line)
    if not source.value:
        return unknown
    call = replace(unknown, source=source.value, source_unknown="")
    if registry_module := source.find_registry_module(environ):
        address, version = registry_module
        version_unknown = "the Terragrunt `version` could not be evaluated" if version is None else ""
        return replace(call, source=address, version=version or "", versioned=True, version_unknown=version_unknown)
    local = source.local_directory
    if local is None:
        with suppress(ModuleSourceError):
            if isinstance(parse_module_source(source.value), RemoteSource):
                return call
        local = directory / source.value  # Terragrunt does not require `./`.
        if not exists(local):
            return replace(
                unknown, source_unknown="the Terragrunt `source` is neither a supported URL nor an existing local path"
            )
    path = os.path.relpath(local, directory)
    return None if path == "." else replace(call, source=path if path.startswith("../") else f"./{path}")


def iter_generated_calls(unit: TerragruntUnit) -> Iterator[ModuleCall]:
    """Yield an unchecked call for each `generate` block that is known to contain a module block."""
    for file in unit.generated:
        if _MODULE_BLOCK.search(file.contents or ""):
            yield build_unchecked_call(
                file.path, "Lockwarden does not check module calls in a Terragrunt `generate` block", file.line or 1
            )
