"""Shared value types such as addresses, versions, hashes, keys and errors. This package performs no I/O."""

from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

__all__ = [
    "Action",
    "Client",
    "ClientSettings",
    "Hash",
    "Hint",
    "Platform",
    "ProblemCode",
    "ProviderAddress",
    "Severity",
    "Version",
]
