"""Evaluate the `expansion` block with which a Terragrunt stack repeats a unit or a nested stack."""

from collections.abc import Mapping
from functools import partial
from typing import Final

from lockwarden.core.terraform.configuration.evaluation.expressions import Evaluated, LazyObject
from lockwarden.core.terraform.configuration.parsing.syntax import Block
from lockwarden.core.terraform.configuration.terragrunt.scope import Scope

MAX_ELEMENTS: Final = 100
"""Limit per block. Every copy evaluates the whole collection again, which takes quadratic time."""
_COUNTS: Final = frozenset(map(str, range(MAX_ELEMENTS + 1)))


def read_elements(scope: Scope, expansion: Block) -> dict[str, Mapping[str, Evaluated]]:
    """Return the value of `each` or `count` for every element, by its key. Empty if the elements are unknown."""
    count = scope.evaluate_string(expansion.body, "count") or ""
    if count in _COUNTS:
        return {str(index): {"count": LazyObject({"index": index}.get)} for index in range(int(count))}

    collection = scope.evaluate(expansion.body, "for_each")
    if not isinstance(collection, LazyObject) or collection.names is None or len(collection.names) > MAX_ELEMENTS:
        return {}
    return {key: {"each": LazyObject(partial(_look_up_each, collection, key))} for key in collection.names}


def _look_up_each(collection: LazyObject, key: str, name: str) -> Evaluated:
    if name == "key":
        return key
    if name == "value":
        return collection.get(key)
    return None
