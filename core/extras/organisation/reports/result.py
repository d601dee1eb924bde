"""The result of an organisation audit, from which every report format is rendered."""

from collections.abc import Iterator
from functools import cached_property

from msgspec import Struct

from lockwarden.core.extras.organisation.reports.inventory import Inventory, RepositoryReview, build_inventory
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


class RepositoryFile(Struct, frozen=True, kw_only=True):
    path: str
    """POSIX path relative to the repository root."""
    result: FileResult
    """`result.path` is unique across all repositories."""


class RepositoryResult(Struct, frozen=True, kw_only=True, dict=True):
    name: str
    label: str
    """Unique label with the name and revision."""
    revision: str
    """The requested revision. Empty for HEAD."""
    commit: str
    """Full commit ID. Empty if the revision could not be resolved."""
    files: tuple[RepositoryFile, ...] = ()
    problems: tuple[Problem, ...] = ()
    """Why the repository, or part of it, was not checked."""
    unlocked_roots: tuple[FileResult, ...] = ()
    """Roots without a lock file, each identified by the repository path of one of its configuration files."""

    @cached_property
    def exit_code(self) -> ExitCode:
        """The worst exit code of the repository, its lock files and its roots without one."""
        codes = [select_exit_code(unusable=any(problem.severity is Severity.ERROR for problem in self.problems))]
        codes += (file.result.exit_code for file in self.files)
        for root in self.unlocked_roots:
            is_policy_unknown = any(problem.code is ProblemCode.BASE_STANDARDS_UNREADABLE for problem in root.problems)
            codes += root.exit_code, select_exit_code(incomplete=is_policy_unknown)
        return combine_exit_codes(codes)


class OrganisationResult(Struct, frozen=True, kw_only=True, dict=True):
    """The results of all repositories, in input order."""

    repositories: tuple[RepositoryResult, ...]
    run: RunResult
    """The same lock files as a flat list, with the queried sources."""
    policy_files: tuple[ContextFile, ...] = ()
    """The organisation-wide policy, if any."""
    standards_at: str = ""
    """The revision from which each repository's policy and approvals were read."""

    @property
    def files(self) -> Iterator[tuple[RepositoryResult, RepositoryFile]]:
        for repository in self.repositories:
            for file in repository.files:
                yield repository, file

    @cached_property
    def exit_code(self) -> ExitCode:
        """The worst exit code of any repository. Finding no lock file at all is an error."""
        empty_code = select_exit_code(unusable=not any(repository.files for repository in self.repositories))
        return combine_exit_codes((empty_code, *(repository.exit_code for repository in self.repositories)))

    @cached_property
    def inventory(self) -> Inventory:
        return build_inventory(
            RepositoryReview(repository=repository.name, label=repository.label, review=file.result.review)
            for repository, file in self.files
            if file.result.review is not None
        )

    @cached_property
    def labels(self) -> dict[str, RepositoryResult]:
        """Maps each `FileResult.path` to its repository."""
        return {file.result.path: repository for repository, file in self.files}
