"""Data types for a Terragrunt unit's configuration.

They are separate from the reader in `terragrunt/units.py`, so that a check without Terragrunt does not import it.
"""

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.configuration.blocks.hosts import read_default_registry
from lockwarden.core.terraform.configuration.evaluation.expressions import TRUNCATED, UNKNOWN_TEXT
from lockwarden.core.terraform.configuration.terragrunt_model.copy_rules import CopyExclusions
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart
from lockwarden.core.values import Client
from lockwarden.core.values.text.late_patterns import LazyPattern

_REGISTRY_SOURCE: Final = LazyPattern(r"tfr://(?P<default_host>/)?(?P<address>[^?]+)(?:\?version=(?P<version>[^&%]+))?")


class TerragruntSource(Struct, frozen=True, kw_only=True):
    """The `source` argument of a `terraform` block."""

    value: str | None
    """None if it is known only at run time. May contain secrets."""
    path: Path
    line: int
    version: str | None = ""
    """The block's `version` argument. Empty if absent, and None if it is known only at run time."""
    partial_value: str = ""
    """The value with `UNKNOWN_TEXT` in place of each unknown part. May contain secrets."""
    definitions: str = ""
    """The expressions and files that an unknown value or version depends on."""
    local_directory: Path | None = None
    """The module's directory, or None if the source is remote or unknown."""

    @property
    def copied_directory(self) -> Path | None:
        """The local directory that Terragrunt copies, which is the part of the source before `//`."""
        if self.local_directory is None:
            return None
        path = (self.value or "").partition("?")[0]
        # A third slash, as in `.///`, does not make the subdirectory absolute.
        subdirectory = Path(path.partition("//")[2].lstrip("/"))
        return Path(*self.local_directory.parts[: len(self.local_directory.parts) - len(subdirectory.parts)])

    def find_registry_module(self, environ: Mapping[str, str]) -> tuple[str, str | None] | None:
        """Return the `source` and `version` of the `module` block that is equivalent to a `tfr://` source."""
        match = _REGISTRY_SOURCE.fullmatch(self.value or "")
        if match is None:
            return None
        address = match["address"]
        if match["default_host"] and (host := read_default_registry(environ)):
            address = f"{host}/{address}"
        return address, match["version"] or self.version


class GeneratedFile(Struct, frozen=True, kw_only=True):
    """A `generate` block. A None field is known only at run time."""

    name: str | None
    contents: str | None
    overwrites: bool
    path: Path
    """The file that holds the contents: a Terragrunt file, or a file that the block copies."""
    line: int
    """The number of lines before the contents in that file."""
    source_lines: tuple[int, ...] = ()
    """The template's line for each line of the contents. Empty if they are the same."""
    only_if_generated: bool = False
    """Whether it replaces only a file that Terragrunt has signed."""
    is_backend: bool = False
    """Whether `remote_state` generates the file."""
    trace: Callable[[], str] = str
    """Returns the expressions and files that the block depends on, and records them as inputs of the unit."""

    @property
    def is_partly_unknown(self) -> bool:
        return self.contents is None or UNKNOWN_TEXT in self.contents or self.contents.endswith(TRUNCATED)

    def describe_unread(self, reason: str) -> UnreadPart:
        return UnreadPart(reason=reason, path=str(self.path), line=max(1, self.line), origin=self.trace())


class UpgradeArgument(Struct, frozen=True, kw_only=True):
    """A place where Terragrunt passes `-upgrade` to `init`."""

    path: str
    line: int


class TerragruntUnit(Struct, frozen=True, kw_only=True):
    """A unit's configuration, merged with the files it includes."""

    source: TerragruntSource | None = None
    generated: tuple[GeneratedFile, ...] = ()
    exclusions: CopyExclusions | None = None
    includes: tuple[Path, ...] = ()
    read_paths: frozenset[Path] = frozenset()
    """The files that `file`, `templatefile` and `read_terragrunt_config` read for the fields above."""
    gaps: tuple[UnreadPart, ...] = ()
    """Unreadable parts, which may set a source or generate any file."""
    is_certain: bool = True
    """False if such a part is likely to replace requirements that were read."""
    is_disabled: bool = False
    """Whether a stack's block that leads to this copy is known to have `enabled = false`."""
    may_be_disabled: bool = False
    """Whether such a block has a computed `enabled`."""
    early_hooks: tuple[UnreadPart, ...] = ()
    """The hooks that may change files before `init`."""
    unknown_settings: tuple[UnreadPart, ...] = ()
    upgrade_arguments: tuple[UpgradeArgument, ...] = ()
    binary: str | None = None
    """The value of `terraform_binary`."""
    download_directory: str | None = None
    """The value of `download_dir`."""
    conflict_lines: Mapping[Path, int] = {}
    """The first marker in each of the unit's Terragrunt files that has a merge conflict."""


def identify_client(binary: str) -> Client | None:
    """Return the client that a program's file name suggests."""
    return next((client for client in Client if client.command in Path(binary).name), None)
