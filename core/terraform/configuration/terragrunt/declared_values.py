"""Apply the `values` block with which a unit or stack declares the types and defaults of its `values`."""

import re
from collections.abc import Callable, Mapping
from typing import Final

from lockwarden.core.terraform.configuration.evaluation.expressions import Evaluated, LazyObject
from lockwarden.core.terraform.configuration.parsing.syntax import Body

NO_VALUES: Final = LazyObject(lambda _: None)
"""Neither a stack nor a file supplies any values. That is not the same as values that are unknown."""
_OPTIONAL_ATTRIBUTE: Final = re.compile(r"\boptional\s*\(")


def list_declarations(file: Body) -> Mapping[str, Body]:
    blocks = (value for block in file.get_blocks("values") for value in block.body.get_blocks("value"))
    return {"".join(block.labels): block.body for block in blocks}


def resolve_value(
    name: str, declaration: Body, supplied: Evaluated, evaluate: Callable[[Body, str], Evaluated]
) -> Evaluated:
    """Return the supplied value or the default. `evaluate` also adds an argument to the trace."""
    value = None
    if _is_unset(name, supplied):
        value = evaluate(declaration, "default")
    elif isinstance(supplied, LazyObject):
        value = supplied.get(name)

    # Types are not evaluated, and this one can add attributes to the value.
    declared_type = declaration.get_attribute("type")
    has_type_defaults = declared_type is not None and _OPTIONAL_ATTRIBUTE.search(declared_type.expression)
    if value is not None and not has_type_defaults:
        return value

    # An unknown value may be null or unset, so an edit to what then applies must be noticed.
    for argument in ("default", "nullable", "type"):
        evaluate(declaration, argument)
    return None


def _is_unset(name: str, supplied: Evaluated) -> bool:
    if supplied is NO_VALUES:
        return True
    return isinstance(supplied, LazyObject) and supplied.names is not None and name not in supplied.names
