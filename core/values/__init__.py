"""Shared value types such as addresses, versions, hashes, keys and errors. This package performs no I/O.

The most used types are exported here. They load on first use, so that `--help` does not import msgspec.
"""

from importlib import import_module
from typing import TYPE_CHECKING, Final

_MODULE_BY_EXPORT: Final = {
    "Action": "hints",
    "Client": "clients",
    "ClientSettings": "clients",
    "Hash": "hashes",
    "Hint": "hints",
    "Platform": "platforms",
    "ProblemCode": "problem_codes",
    "ProviderAddress": "addresses",
    "Severity": "severity",
    "Version": "versions",
}

if TYPE_CHECKING:
    from lockwarden.core.values.addresses import ProviderAddress as ProviderAddress
    from lockwarden.core.values.clients import Client as Client
    from lockwarden.core.values.clients import ClientSettings as ClientSettings
    from lockwarden.core.values.hashes import Hash as Hash
    from lockwarden.core.values.hints import Action as Action
    from lockwarden.core.values.hints import Hint as Hint
    from lockwarden.core.values.platforms import Platform as Platform
    from lockwarden.core.values.problem_codes import ProblemCode as ProblemCode
    from lockwarden.core.values.severity import Severity as Severity
    from lockwarden.core.values.versions import Version as Version
else:

    def __getattr__(name: str) -> type:
        if name not in _MODULE_BY_EXPORT:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module(f"{__name__}.{_MODULE_BY_EXPORT[name]}"), name)
