"""Fuzz target for Terraform and Terragrunt configurations.

An input is a small repository. A line `--- PATH` starts a file, and the text before the first one is `unit/main.tf`.
"""

import re
from contextlib import suppress
from pathlib import Path

from fuzzing.oracle import ensure
from lockwarden.core.terraform.configuration.parsing.files import (
    ConfigurationLimits,
    DirectoryListing,
    ReadBudget,
    parse_configuration,
)
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile, UnreadableProblem
from lockwarden.core.terraform.configuration.reading import read_requirements
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, build_module
from lockwarden.core.values import Client

_TOP = Path("/repository")
_HEADER = re.compile(rb"^--- ([\w.-]+(?:/[\w.-]+)*)\n", re.MULTILINE)
_LIMITS = ConfigurationLimits(modules=20, files=200)
_SECRET = "Zq7Xk2Vw9Jp4"


class MemoryFiles:
    """Implements `ConfigurationFiles`."""

    within = _TOP

    def __init__(self, files: dict[Path, bytes]) -> None:
        self._files = files
        self._budget = ReadBudget(_LIMITS)

    def list_directory(self, path: Path) -> DirectoryListing | None:
        depth = len(path.parts)
        names = {file.parts[depth] for file in self._files if file.parts[:depth] == path.parts and file != path}
        return DirectoryListing(path=path, names=tuple(sorted(names)), complete=True) if names else None

    def parse_file(self, path: Path, *, outline: bool = False):
        data = self.read(path)
        return None if data is None else parse_configuration(data, path.name, outline=outline)

    def read(self, path: Path) -> bytes | None:
        self._budget.count_file()
        if path in self._files:
            return self._budget.count_bytes(self._files[path])
        if self.list_directory(path) is None:
            raise UnreadableProblem("no such file")
        return None

    def is_ignored(self, path: Path) -> bool:
        return path.name == ".env"


def configuration(data: bytes) -> None:
    """Read the requirements of `unit`, and parse each Terraform file both in outline and in full."""
    first, *rest = _HEADER.split(data)
    files = {_TOP / name.decode(): content for name, content in zip(rest[::2], rest[1::2], strict=True)}
    if first:
        files[_TOP / "unit/main.tf"] = first
    for path, content in files.items():
        if path.suffix == ".tf":
            _check_outline(content)
    files[_TOP / "unit/.env"] = _SECRET.encode()
    client = Client.TERRAFORM if len(data) % 2 else Client.OPENTOFU
    required = read_requirements(_TOP / "unit", MemoryFiles(files), client=client, limits=_LIMITS)
    _check_result(required, client)


def _check_outline(content: bytes) -> None:
    try:
        full = parse_configuration(content, "main.tf")
    except UnreadableProblem as problem:
        ensure(0 <= problem.line <= content.count(b"\n") + 1, "a syntax error names a line of the file")
        with suppress(UnreadableProblem):  # An outline may overlook an error in what it skips.
            parse_configuration(content, "main.tf", outline=True)
        return
    expected = build_module([SourceFile(body=full)])
    actual = build_module([SourceFile(body=parse_configuration(content, "main.tf", outline=True))])
    if not actual.unread_declarations:  # Otherwise the reader parses the file in full, for its locals.
        ensure(actual.requirements == expected.requirements, "an outline has the same requirements")
    names = [[child.name for child in module.children] for module in (actual, expected)]
    ensure(names[0] == names[1], "an outline has the same module calls")


def _check_result(required: ConfigurationRequirements, client: Client) -> None:
    ensure(not required.unread_calls or not required.is_complete, "a root with an unread call is not complete")
    shown = [*required.gaps, *(f"{unread.call.source} {unread.call.version}" for unread in required.unread_calls)]
    ensure(not any(_SECRET in text for text in shown), "a secret file reaches no module source and no message")
    for address in required.group_by_provider(client):
        required.get_constraints(address)
