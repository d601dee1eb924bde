"""Determine which variables of a root module keep their default value."""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from lockwarden.core.terraform.configuration.evaluation.constants import Constant
from lockwarden.core.terraform.configuration.inputs.variable_files import VARIABLE_FILE_SUFFIXES
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationFiles
from lockwarden.core.terraform.configuration.parsing.names import UNIT_FILE
from lockwarden.core.terraform.configuration.parsing.syntax import Body, UnreadableProblem


class _FoundFiles(NamedTuple):
    paths: list[Path]
    is_complete: bool


class RootInputs:
    """Implements `Inputs` for a root module."""

    def __init__(
        self,
        root: Path,
        files: ConfigurationFiles,
        environ: Mapping[str, str],
        describe_unit_input: Callable[[str], str] = lambda _: "",
        find_other_files: Callable[[], Iterable[Path]] = tuple,
    ) -> None:
        """`describe_unit_input` is like `describe_assignment`, for the values that Terragrunt passes.

        `find_other_files` returns the variable files outside the root's directory.
        """
        self._find_other_files = find_other_files
        self._root = root
        self._files = files
        self._environ = environ
        self._describe_unit_input = describe_unit_input
        self.needed_variables: set[str] = set()
        """The variables that an unknown `source` or `version` depends on."""

    def read(self, name: str, default: Constant | None) -> Constant | None:
        """Return a variable's default, or None if the environment, a variable file or Terragrunt may override it.

        Overrides are not evaluated because they can hold CI secrets, which a change could leak through a source.
        """
        if default is None or f"TF_VAR_{name}" in self._environ or self._may_be_set_by_file(name):
            return None
        return default._replace(variables=frozenset({name}))

    def describe(self, name: str) -> str:
        """Only take note of the variable, because an edit to its assignment has a milder finding of its own."""
        self.needed_variables.add(name)
        return ""

    def describe_assignment(self, name: str) -> str:
        """Return text that changes when a variable's assignment is edited. May contain secrets."""
        description = describe_variable_files(self._root, name, self._files)
        for path in self._other_files.paths:
            with suppress(UnreadableProblem):
                description += describe_assignments(path, name, self._files)
        return description + self._describe_unit_input(name)

    @cached_property
    def _other_files(self) -> _FoundFiles:
        paths: list[Path] = []
        try:
            paths.extend(self._find_other_files())
        except UnreadableProblem:
            return _FoundFiles(paths, is_complete=False)
        return _FoundFiles(paths, is_complete=True)

    def _may_be_set_by_file(self, name: str) -> bool:
        try:
            listing = self._files.list_directory(self._root)
            if listing is None or UNIT_FILE in listing.names or not self._other_files.is_complete:
                return True
            paths = _list_variable_files(self._root, self._files) + self._other_files.paths
            bodies = [self._files.parse_file(path) or Body() for path in paths]
        except UnreadableProblem:
            return True
        return any(body.get_values(name) for body in bodies)


def _list_variable_files(directory: Path, files: ConfigurationFiles) -> list[Path]:
    listing = files.list_directory(directory)
    names = () if listing is None else listing.names
    return [directory / name for name in sorted(names) if name.endswith(VARIABLE_FILE_SUFFIXES)]


def describe_variable_files(directory: Path, name: str, files: ConfigurationFiles) -> str:
    """Return text that changes when a variable's assignment is edited in any of a directory's variable files."""
    description = ""
    with suppress(UnreadableProblem):
        for path in _list_variable_files(directory, files):
            with suppress(UnreadableProblem):  # An encrypted file must not hide an edit to another one.
                description += describe_assignments(path, name, files)
    return description


def describe_assignments(path: Path, name: str, files: ConfigurationFiles) -> str:
    """Like `describe_variable_files`, for one file. Raises UnreadableProblem."""
    # No commit has an ignored file, so it would differ from the base in every run.
    if files.is_ignored(path):
        return ""
    body = files.parse_file(path) or Body()
    return "".join(f"{item.expression.strip()} {item.value}\n" for item in body.attributes if item.name == name)
