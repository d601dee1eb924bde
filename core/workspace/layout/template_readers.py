"""Find the Terragrunt templates that a partly read unit may use. Editing a constraint there could break it."""

from collections.abc import Callable, Iterable
from pathlib import Path

from lockwarden.core.terraform.configuration.parsing.names import is_configuration
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements


def list_possible_templates(
    required: ConfigurationRequirements, paths: Iterable[Path], resolve: Callable[[Path], Path]
) -> set[Path]:
    """Return the real `paths` from which the unread part of a unit may generate constraints.

    For example, a `generate` block may be disabled at run time, or the path of an `include` may be computed.
    """
    if not required.gaps:
        return set()
    opened = {resolve(Path(path)) for path in required.inputs.opened}
    unknown = (item.pattern for item in required.inputs.unknown if not item.is_for_inputs)
    patterns = [pattern for pattern in unknown if not pattern.is_module]
    templates = (path for path in paths if not is_configuration(path.name))
    return {path for path in templates if path in opened or any(pattern.matches(str(path)) for pattern in patterns)}
