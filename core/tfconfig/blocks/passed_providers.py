"""Read the `providers` argument of a module call."""

import re
from collections.abc import Iterator
from typing import Final

from lockwarden.core.tfconfig.blocks.calls import ChildModule

_COMMENT: Final = re.compile(r"(?:#|//)[^\n]*|/\*.*?(?:\*/|\Z)", re.DOTALL)
_PAIR: Final = re.compile(r"(?<![\w.-])([\w-]+)(?:\.[\w-]+)?[ \t]*[=:][ \t]*([\w-]+)")


def iter_passed_names(call: ChildModule) -> Iterator[tuple[str, str]]:
    """Yield each provider's local name in the module and in its caller. The parser keeps no key such as `aws.west`."""
    for inner, outer in _PAIR.findall(_COMMENT.sub("", call.arguments["providers"].expression)):
        yield inner.lower(), outer.lower()
