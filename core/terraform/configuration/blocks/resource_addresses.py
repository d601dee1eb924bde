"""Read the addresses in `import` and `removed` blocks, such as `module.net["a"].aws_vpc.main`."""

import re
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.configuration.parsing.syntax import Attribute, Text
from lockwarden.core.terraform.hcl.identifiers import NAME_CHARACTER

_TOKEN: Final = re.compile(rf'"(?>[^"\\]|\\.)*+"?|[\[\]]|{NAME_CHARACTER}+')


class ResourceAddress(Struct, frozen=True, kw_only=True):
    is_in_module: bool
    labels: tuple[str, ...]
    """The resource's type and name. Empty if the address names a whole module."""


def parse_resource_address(attribute: Attribute) -> ResourceAddress:
    """Parse a `to` or `from` argument, without its instance keys."""
    text = attribute.expression
    if isinstance(attribute.value, Text):  # In JSON, an address is a string.
        text = attribute.value.value

    names = []
    depth = 0
    for token in _TOKEN.findall(text):
        if token == "[":
            depth += 1
        elif token == "]":
            depth -= 1
        elif depth == 0:
            names.append(token)

    start = 0
    while names[start : start + 1] == ["module"]:
        start += 2
    return ResourceAddress(is_in_module=start > 0, labels=tuple(names[start : start + 2]))
