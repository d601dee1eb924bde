"""Determine which variables of a root module keep their default value."""

from collections.abc import Mapping
from pathlib import Path

from lockwarden.core.tfconfig.constants import Constant
from lockwarden.core.tfconfig.files import ConfigurationFiles
from lockwarden.core.tfconfig.names import UNIT_FILE
from lockwarden.core.tfconfig.syntax import Attribute, Body, UnreadableProblem


class RootInputs:
    """Implements `Inputs` for a root module."""

    def __init__(self, root: Path, files: ConfigurationFiles, environ: Mapping[str, str]) -> None:
        self._root = root
        self._files = files
        self._environ = environ

    def read(self, name: str, default: Constant | None) -> Constant | None:
        """Return a variable's default, or None if the environment, a variable file or Terragrunt may override it.

        Overrides are not evaluated because they can hold CI secrets, which a change could leak through a source.
        """
        if default is None or f"TF_VAR_{name}" in self._environ or self._find_overrides(name) != []:
            return None
        return default._replace(variables=frozenset({name}))

    def describe(self, name: str) -> str:
        return "\n".join(f"{item.expression.strip()} {item.value}" for item in self._find_overrides(name) or ())

    def _find_overrides(self, name: str) -> list[Attribute] | None:
        """Return the assignments in variable files, or None if they are unknown."""
        try:
            listing = self._files.list_directory(self._root)
            if listing is None or UNIT_FILE in listing.names:
                return None
            filenames = sorted(filename for filename in listing.names if filename.endswith((".tfvars", ".tfvars.json")))
            bodies = [self._files.parse_file(self._root / filename) or Body() for filename in filenames]
        except UnreadableProblem:
            return None
        return [attribute for body in bodies for attribute in body.attributes if attribute.name == name]
