"""Problem descriptions for modules and the module lock."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

MODULES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.MODULE_REFUSED: ProblemDescription(
        "invalid module call",
        "`init` would reject the module block or its source address.",
        "Fix `source` or `version` as described in the message.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_SECRET: ProblemDescription(
        "secret in module source",
        "The module source appears to contain a secret. Anyone with access to the file can read it.",
        "Rotate the secret, and move it to a Git credential helper, `.netrc` or the CLI configuration.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_TRANSPORT: ProblemDescription(
        "insecure module transport",
        "The module uses an unauthenticated transport, so it could be modified in transit.",
        "Use HTTPS, SSH or a relative local path.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_UNKNOWN: ProblemDescription(
        "dynamic module source",
        "`source` or `version` is an expression that is only known at run time.",
        "Use literal strings for `source` and `version`.",
        severity_note="A note if the value comes from a variable that `-var` or `-var-file` could override.",
    ),
    ProblemCode.MODULE_MISSING: ProblemDescription(
        "module directory missing",
        "The module is listed as installed, but its directory does not exist.",
        "Run `terraform init` or `tofu init` to reinstall it.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_OTHER_SOURCE: ProblemDescription(
        "module from another source",
        "The module's source changed after it was installed, so the installed copy was not checked.",
        "Run `terraform init` or `tofu init` to reinstall it.",
    ),
    ProblemCode.MODULE_ABSENT: ProblemDescription(
        "module not found",
        "The server reports that the tag, branch, version or repository does not exist.",
        "Check `source` and `version` for typos, and whether the release was removed.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_UNRESOLVED: ProblemDescription(
        "module not resolved",
        "The source could not be queried, or Lockwarden does not support its type.",
        "Fix the cause given in the message and run the check again.",
    ),
    ProblemCode.MODULE_NOT_LOCKED: ProblemDescription(
        "module not locked",
        "The module lock (`.lockwarden/modules.hcl`) has no entry for this module source.",
        "Review the module, then run `lockwarden modules --lock`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_MOVED: ProblemDescription(
        "module moved",
        "The source no longer resolves to the locked revision, for example because a tag was moved.",
        "Review the module with `lockwarden modules --diff`. To accept the update, remove the module's entry from "
        "`.lockwarden/modules.hcl` and run `lockwarden modules --lock`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_UPGRADED: ProblemDescription(
        "module upgrade",
        "A newer release matches the module's version constraint. The locked release has not been altered. If the "
        "change under review locks the newer release, this error becomes a note.",
        "Review the module with `lockwarden modules --diff`. To accept the update, remove the module's entry from "
        "`.lockwarden/modules.hcl`, update the module and run `lockwarden modules --lock`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_CHANGED: ProblemDescription(
        "installed module changed",
        "The installed files differ from the module lock or the upstream package.",
        "Delete the module's directory and run `init`. If the mismatch remains, the upstream files have changed.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_NOT_COMPARED: ProblemDescription(
        "module not compared",
        "The installed files could not be compared with the module lock or the upstream package.",
        "Fix the cause given in the message. If the lock entry lists no files, remove the entry, run `init`, then run "
        "`lockwarden modules --lock`.",
    ),
    ProblemCode.MODULE_RELOCKED: ProblemDescription(
        "module relocked",
        "The module's `source` is the same, but its locked revision or file hashes were edited. This can hide a moved "
        "tag.",
        "Review the module with `lockwarden modules --diff`. To accept the edit, a maintainer must merge despite the "
        "failing check.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_UNLOCKED: ProblemDescription(
        "module lock entry removed",
        "The change removes the lock entry for a source that is still in use.",
        "Restore the entry, or remove the module block too.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_LOCK_FALSE: ProblemDescription(
        "module lock mismatch",
        "A new lock entry does not match the source's current revision or files.",
        "Remove the entry, reinstall the module, run `lockwarden modules --lock` and review the diff.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_LOCK_ADDED: ProblemDescription(
        "module locked",
        "The change adds a lock entry that matches the source's current revision.",
        "Review the module before merging.",
        severity=Severity.NOTE,
    ),
    ProblemCode.MODULE_LOCK_UNCHECKED: ProblemDescription(
        "module lock not checked",
        "A new lock entry could not be verified against its source.",
        "Include all configurations with `--recursive`, and check that the source is reachable.",
    ),
    ProblemCode.MODULE_DIFFERENT: ProblemDescription(
        "installed module mismatch",
        "The installed files differ from the upstream package. The installed revision is unknown, so the "
        "change may be local or upstream.",
        "Reinstall the module, then record its revision with `lockwarden modules --lock`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_OTHER_REVISION: ProblemDescription(
        "module revision mismatch",
        "The installed revision differs from the one that the source now resolves to.",
        "Review the upstream change, then run `terraform init -upgrade` or `tofu init -upgrade`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_CONFIGURATION_UNREADABLE: ProblemDescription(
        "unreadable configuration",
        "A configuration file cannot be read, so its module calls were not checked.",
        "Run `terraform validate` or `tofu validate` to find the error.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MODULE_PACKAGE_REFUSED: ProblemDescription(
        "invalid module package",
        "The OCI manifest does not describe a module package that OpenTofu can install.",
        "Ask the publisher to push the package again in OpenTofu's module package format.",
        severity=Severity.ERROR,
    ),
}
