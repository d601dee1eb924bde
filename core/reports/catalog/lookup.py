"""Look up the title, description, action and severity of a problem code."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.archives import ARCHIVES
from lockwarden.core.reports.catalog.credentials import CREDENTIALS
from lockwarden.core.reports.catalog.description import Meaning
from lockwarden.core.reports.catalog.lock_files import LOCK_FILES
from lockwarden.core.reports.catalog.mirrors import MIRRORS
from lockwarden.core.reports.catalog.modules import MODULES
from lockwarden.core.reports.catalog.network import NETWORK
from lockwarden.core.reports.catalog.oci import OCI
from lockwarden.core.reports.catalog.organisations import ORGANISATIONS
from lockwarden.core.reports.catalog.other_signatures import OTHER_SIGNATURES
from lockwarden.core.reports.catalog.packages import PACKAGES
from lockwarden.core.reports.catalog.policy import STANDARDS
from lockwarden.core.reports.catalog.registry import REGISTRY
from lockwarden.core.reports.catalog.registry_metadata import REGISTRY_METADATA
from lockwarden.core.reports.catalog.signatures import SIGNATURES
from lockwarden.core.reports.catalog.verdicts import JUDGEMENT
from lockwarden.core.values.problem_codes import ProblemCode

SUBJECTS: Final[Mapping[str, Mapping[ProblemCode, Meaning]]] = {
    "Verdicts, changes and source comparisons": JUDGEMENT,
    "Policy, approvals and file access": STANDARDS,
    "Lock file syntax": LOCK_FILES,
    "Origin registries": REGISTRY,
    "Signatures": SIGNATURES,
    "Non-GPG signatures": OTHER_SIGNATURES,
    "Network and filesystem mirrors": MIRRORS,
    "OCI registries": OCI,
    "Packages": PACKAGES,
    "Archives": ARCHIVES,
    "Connections, responses and limits": NETWORK,
    "Credentials": CREDENTIALS,
    "Modules": MODULES,
    "Registry metadata": REGISTRY_METADATA,
    "Organisation audits": ORGANISATIONS,
}
"""Descriptions by category, in documentation order. Every code appears once."""
_ALL: Final[Mapping[ProblemCode, Meaning]] = {
    code: description for table in SUBJECTS.values() for code, description in table.items()
}


def meaning_of(code: ProblemCode) -> Meaning:
    return _ALL[code]
