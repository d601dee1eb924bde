"""Look up the title, description, action and severity of a problem code."""

import re
from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.archives import ARCHIVES
from lockwarden.core.reports.catalog.configuration import CONFIGURATION
from lockwarden.core.reports.catalog.credentials import CREDENTIALS
from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.reports.catalog.lock_files import LOCK_FILES
from lockwarden.core.reports.catalog.mirrors import MIRRORS
from lockwarden.core.reports.catalog.modules import MODULES
from lockwarden.core.reports.catalog.network import NETWORK
from lockwarden.core.reports.catalog.oci import OCI
from lockwarden.core.reports.catalog.organisations import ORGANISATIONS
from lockwarden.core.reports.catalog.other_signatures import OTHER_SIGNATURES
from lockwarden.core.reports.catalog.packages import PACKAGES
from lockwarden.core.reports.catalog.policy import POLICY
from lockwarden.core.reports.catalog.registry import REGISTRY
from lockwarden.core.reports.catalog.registry_metadata import REGISTRY_METADATA
from lockwarden.core.reports.catalog.signatures import SIGNATURES
from lockwarden.core.reports.catalog.verdicts import VERDICTS
from lockwarden.core.values import ProblemCode, Severity

PROBLEM_CATEGORIES: Final[Mapping[str, Mapping[ProblemCode, ProblemDescription]]] = {
    "Verdicts, changes and source comparisons": VERDICTS,
    "Lock file and configuration": CONFIGURATION,
    "Policy, approvals and file access": POLICY,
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
_DESCRIPTIONS: Final[Mapping[ProblemCode, ProblemDescription]] = {
    code: description for table in PROBLEM_CATEGORIES.values() for code, description in table.items()
}


def describe_problem_code(code: ProblemCode) -> ProblemDescription:
    return _DESCRIPTIONS[code]


def describe_exit_effect(code: ProblemCode) -> str:
    """Say what a finding with the code's usual severity does to the exit code."""
    description = describe_problem_code(code)
    if code.is_incomplete:
        subject = "Otherwise it" if description.severity_note else "It"
        return f"{subject} leaves the check incomplete, which exits 3 unless an error fails it."
    severity = description.severity
    if severity is Severity.ERROR:
        return "As an error, it fails the check, which exits 1, or 2 if a file cannot be read or written."
    return (
        f"As a {severity}, it does not fail the check. "
        "If a hash or a source stays unchecked because of it, the check exits 3."
    )


def get_category_page(title: str) -> str:
    """Return the path of a category's page, relative to the manual's directory."""
    return f"problems/{'-'.join(re.findall(r'[a-z]+', title.lower()))}.md"


def get_help_path(code: ProblemCode) -> str:
    title = next(title for title, table in PROBLEM_CATEGORIES.items() if code in table)
    return f"{get_category_page(title)}#{code}"
