"""Descriptions of the differences between a lock file and its configuration."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

CONFIGURATION: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.VERSION_NOT_ALLOWED: ProblemDescription(
        "locked version not allowed",
        "The locked version does not match a version constraint in the configuration, so `init` fails.",
        "Run `lockwarden fix`, or change the constraint.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PROVIDER_NOT_LOCKED: ProblemDescription(
        "provider not locked",
        "A required provider has no entry. `init -lockfile=readonly` fails, and plain `init` accepts any package.",
        "Run `lockwarden fix`. If you switched between Terraform and OpenTofu, check `--client`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PROVIDER_NOT_REQUIRED: ProblemDescription(
        "unused entry",
        "The configuration does not require a locked provider. Unless the state still needs the "
        "provider, `init -lockfile=readonly` fails.",
        "Run `terraform init` or `tofu init` and commit the lock file.",
    ),
    ProblemCode.CONSTRAINTS_STALE: ProblemDescription(
        "stale constraints",
        "The locked version is outside the entry's own `constraints`, which suggests a manual edit or a bad merge.",
        "Run `lockwarden fix`.",
    ),
    ProblemCode.REQUIREMENTS_INCOMPLETE: ProblemDescription(
        "requirements partly checked",
        "Part of the configuration could not be read, such as a remote module that is not installed.",
        "To include remote modules, run `terraform get` or `tofu get` first.",
        severity=Severity.NOTE,
    ),
    ProblemCode.LOCK_FILE_MISSING: ProblemDescription(
        "lock file missing or ignored",
        "A root module or Terragrunt unit has no lock file, or Git ignores it.",
        "Create the lock file with `lockwarden fix` and commit it.",
        severity_note="An error if the policy sets `lock_file = true`.",
    ),
    ProblemCode.REMOVAL_ALLOWED: ProblemDescription(
        "removal allowed",
        "`--allow-removal` accepted a provider's removal, although part of the configuration could not be read.",
        "Remove `--allow-removal` once the change is merged.",
        severity=Severity.NOTE,
    ),
    ProblemCode.PLUGIN_CACHE_DAMAGED: ProblemDescription(
        "damaged plugin cache",
        "A package in the configured plugin cache differs from the package that the sources serve.",
        "Delete the directory and run `init` again.",
    ),
}
