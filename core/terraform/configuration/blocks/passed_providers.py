"""Read the `providers` argument of a module call."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from lockwarden.core.terraform.configuration.blocks.calls import ChildModule
from lockwarden.core.terraform.hcl.identifiers import NAME_CHARACTER

_COMMENT: Final = re.compile(r"(?:#|//)[^\n]*|/\*.*?(?:\*/|\Z)", re.DOTALL)
_NAME: Final = f"{NAME_CHARACTER}++"
_PAIR: Final = re.compile(rf"(?<!\.)(?<!{NAME_CHARACTER})({_NAME})(\.{_NAME})?[ \t]*[=:][ \t]*({_NAME})")


class PassedNames(NamedTuple):
    """A provider's local name in the module, and in its caller."""

    inner: str
    outer: str
    has_inner_alias: bool


def iter_passed_names(call: ChildModule) -> Iterator[PassedNames]:
    """Read the expression's text, because the parser keeps no key such as `aws.west`."""
    for inner, alias, outer in _PAIR.findall(_COMMENT.sub("", call.arguments["providers"].expression)):
        yield PassedNames(inner.lower(), outer.lower(), has_inner_alias=bool(alias))
