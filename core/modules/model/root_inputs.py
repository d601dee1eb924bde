"""Determine which variables of a root module keep their default value."""

from collections.abc import Mapping
from pathlib import Path

from lockwarden.core.tfconfig.constants import Constant
from lockwarden.core.tfconfig.files import ConfigurationFiles
from lockwarden.core.tfconfig.syntax import Body, UnreadableProblem
from lockwarden.core.tfconfig.terragrunt import UNIT_FILE


def read_root_input(
    root: Path, files: ConfigurationFiles, environ: Mapping[str, str], name: str, default: Constant | None
) -> Constant | None:
    """Return a variable's default, or None if the environment, a variable file or Terragrunt may override it.

    Overrides are not evaluated because they can hold CI secrets, which a change could leak by using them in a source.
    """
    if default is None or f"TF_VAR_{name}" in environ:
        return None
    try:
        listing = files.list_directory(root)
        if listing is None or UNIT_FILE in listing.names:
            return None
        for filename in listing.names:
            if filename.endswith((".tfvars", ".tfvars.json")) and (
                files.parse_file(root / filename) or Body()
            ).get_values(name):
                return None
    except UnreadableProblem:
        return None
    return Constant(default.value, frozenset({name}))
