"""Problem descriptions for audits of multiple repositories."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

ORGANISATIONS: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.REPOSITORY_MISSING: ProblemDescription(
        "repository not found",
        "There is no Git repository at the given path. Lockwarden does not clone or fetch repositories.",
        "Correct the path, or clone the repository to that path.",
        severity=Severity.ERROR,
    ),
    ProblemCode.REPOSITORY_UNREADABLE: ProblemDescription(
        "unreadable repository",
        "Git does not recognise or trust the repository, or cannot read it.",
        "Run `git status` in the repository to see the error. Clone it again if it is corrupt.",
        severity=Severity.ERROR,
    ),
    ProblemCode.REPOSITORY_IS_A_LINK: ProblemDescription(
        "symlink skipped",
        "An entry in the clones directory is a symlink and was not followed.",
        "To audit the symlink's target, pass its path directly.",
        severity=Severity.NOTE,
    ),
    ProblemCode.REPOSITORY_TOO_LARGE: ProblemDescription(
        "too many lock files",
        "The repository exceeds the limit on lock files or distinct hashes for one run.",
        "Run `lockwarden check --recursive` in that repository.",
        severity=Severity.ERROR,
    ),
    ProblemCode.REPOSITORY_WITHOUT_LOCK_FILE: ProblemDescription(
        "no lock file in the repository",
        "The repository has no lock file at the audited revision.",
        "If it has a root module, run `init` and commit `.terraform.lock.hcl`.",
        severity=Severity.NOTE,
    ),
    ProblemCode.REVISION_UNKNOWN: ProblemDescription(
        "unknown revision",
        "The revision does not exist in the clone, or its name is ambiguous.",
        "Run `git fetch`, and use a full ref name such as `refs/remotes/origin/main`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SUBMODULE_NOT_LOOKED_AT: ProblemDescription(
        "submodule skipped",
        "Lock files inside Git submodules are not audited with the parent repository.",
        "Pass a clone of the submodule as a separate repository.",
        severity=Severity.NOTE,
    ),
}
