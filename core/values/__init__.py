"""The types that all packages share, such as addresses, versions, hashes and errors. This package does no I/O.

Start reading at `hashes.py` and `addresses.py`. A type belongs here if several packages need it and it needs none of
them. `problem.py` has what a source or a rule reports, and `problem_codes.py` declares every code. `text` formats and
escapes text, and `urls` parses URLs and hides their secrets.
"""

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
