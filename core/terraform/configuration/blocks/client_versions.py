"""Tell from a module's `required_version` which syntax its client cannot have."""

from collections.abc import Iterable
from contextlib import suppress

from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile, Text
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InvalidVersionError


def requires_client_before(version: str, files: Iterable[SourceFile]) -> bool:
    """Return whether the module excludes that version and all later ones. Override files must come last."""
    texts: list[str] = []
    for file in files:
        for block in file.body.get_blocks("terraform"):
            values = block.body.get_values("required_version")
            if values and file.override:
                texts = []
            texts += (value.value for value in values if isinstance(value, Text))
    with suppress(InvalidVersionError):
        # A pre-release already has the syntax of its release.
        if not any("-" in text for text in texts):
            constraints = VersionConstraints.parse(", ".join((*texts, f">= {version}")))
            return not any(map(constraints.allows, constraints.list_boundary_versions()))
    return False
