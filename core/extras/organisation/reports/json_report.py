"""The `lockwarden.organisation/1` JSON report, with unabbreviated values in a stable order."""

from collections.abc import Callable
from typing import Literal, Self

from msgspec import UNSET, Struct, UnsetType

from lockwarden.core.extras.organisation.reports.json_inventory import DriftingJson, KeyRelianceJson, ProviderUseJson
from lockwarden.core.extras.organisation.reports.messages import describe_limits
from lockwarden.core.extras.organisation.reports.result import RepositoryFile
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables, RepositoryRow, RepositoryStatus
from lockwarden.core.extras.organisation.reports.shared_findings import RepositoryLocation, SharedFinding
from lockwarden.core.reports.json.context import ApprovalJson, StandardFileJson
from lockwarden.core.reports.model.configuration_lines import ConfigurationJson
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import ProblemJson, SourceJson, ToolJson
from lockwarden.core.reports.model.limits import MAX_JSON_SIZE, SizeBudget, fit_json
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import Severity
from lockwarden.core.values.problem import Problem

# Values of the `answer` field. Unlike the display labels, these must not change.
_ANSWERS = {
    ExitCode.UNUSABLE_INPUT: "Not every repository could be read",
    ExitCode.FINDINGS: "Something speaks against what is locked",
    ExitCode.INCOMPLETE: "Not everything was checked",
    ExitCode.OK: "Nothing to object to",
}


class RepositoryProblemJson(Struct, frozen=True, kw_only=True):
    """Why a repository, or part of it, was not checked."""

    code: str
    """Stable problem code. See docs/problem-codes.md."""
    severity: Severity
    message: str
    hint: str
    """How to fix the finding. May be empty."""

    @classmethod
    def from_problem(cls, problem: Problem) -> Self:
        return cls(code=problem.code, severity=problem.severity, message=problem.message, hint=problem.hint)


class RepositoryFileJson(Struct, frozen=True, kw_only=True):
    """One lock file of a repository."""

    path: str
    """Path relative to the repository root."""
    exit_code: ExitCode
    """The exit code of `lockwarden check` for this file alone."""
    problems: list[ProblemJson]
    """Findings about the lock file, its configuration, its policy or its approvals."""
    policies: list[StandardFileJson]
    """The policies that apply."""
    approvals: list[StandardFileJson]

    @classmethod
    def from_file(cls, file: RepositoryFile) -> Self:
        review = file.result.review
        problems = [*file.result.problems, *(() if review is None else review.problems)]
        return cls(
            path=file.path,
            exit_code=file.result.exit_code,
            problems=[ProblemJson.from_problem(problem) for problem in problems],
            policies=[]
            if review is None
            else [StandardFileJson.from_model(standard_file) for standard_file in review.context.rules.policy_files],
            approvals=[]
            if review is None
            else [StandardFileJson.from_model(standard_file) for standard_file in review.context.rules.approval_files],
        )


class RepositoryJson(Struct, frozen=True, kw_only=True):
    """One repository at one revision."""

    name: str
    revision: str
    """The requested revision. Empty for HEAD."""
    label: str
    """Name and revision. Identifies the repository elsewhere in the report."""
    commit: str
    """Full commit ID. Empty if the revision could not be resolved."""
    answer: RepositoryStatus
    exit_code: ExitCode
    disowned: int
    """Number of disowned hashes."""
    unexplained: int
    """Number of unexplained hashes without an approval."""
    approved: int
    """Number of unexplained hashes with an approval."""
    unchecked: int
    """Number of unchecked hashes."""
    unsigned: int
    """Number of provider entries whose release is unsigned."""
    drifting: int
    """Number of provider entries that differ from the most common variant, ignoring h1 hashes."""
    errors: int
    """Number of other errors."""
    problems: list[RepositoryProblemJson]
    lock_files: list[RepositoryFileJson]
    unlocked_roots: list[ProblemJson] | UnsetType = UNSET
    """Roots without a lock file. Absent if there are none."""

    @classmethod
    def from_row(cls, row: RepositoryRow) -> Self:
        repository = row.repository
        unlocked_roots = [
            ProblemJson.from_problem(problem, root.path)
            for root in repository.unlocked_roots
            for problem in root.problems
        ]
        return cls(
            name=repository.name,
            revision=repository.revision,
            label=repository.label,
            commit=repository.commit,
            answer=row.status,
            exit_code=repository.exit_code,
            disowned=row.disowned,
            unexplained=row.unexplained,
            approved=row.approved,
            unchecked=row.unchecked,
            unsigned=row.unsigned,
            drifting=row.drifting,
            errors=row.errors,
            problems=[RepositoryProblemJson.from_problem(problem) for problem in repository.problems],
            lock_files=[RepositoryFileJson.from_file(file) for file in repository.files],
            unlocked_roots=unlocked_roots or UNSET,
        )


class WhereJson(Struct, frozen=True, kw_only=True):
    """The location of a finding."""

    repository: str
    """Repository label (name and revision)."""
    path: str
    line: int | None
    """Line number, starting at 1. Null if the finding has no single line."""

    @classmethod
    def from_location(cls, location: RepositoryLocation) -> Self:
        return cls(repository=location.label, path=location.path, line=location.line)


class SharedFindingJson(Struct, frozen=True, kw_only=True):
    """A finding and every location where it occurs."""

    code: str
    """Problem code or verdict."""
    severity: Severity
    """An error fails the audit, a warning may make it incomplete, and a note is an approved finding."""
    name: str
    """Short title of the code."""
    address: str | None
    """Null if the finding applies to the whole lock file."""
    version: str | None
    hash: str
    """Empty if the finding is not about a single hash."""
    message: str
    lines: list[str]
    """Reasons and hints."""
    approval: ApprovalJson | None
    """The approval that accepts the finding, or null."""
    where: list[WhereJson]

    @classmethod
    def from_finding(cls, shared: SharedFinding) -> Self:
        finding = shared.finding
        return cls(
            code=finding.code,
            severity=finding.severity,
            name=finding.name,
            address=None if shared.address is None else str(shared.address),
            version=None if shared.version is None else str(shared.version),
            hash=shared.subject,
            message=shared.message,
            lines=list(finding.lines),
            approval=None if finding.approval is None else ApprovalJson.from_model(finding.approval),
            where=[WhereJson.from_location(location) for location in shared.locations],
        )


class OrganisationJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden organisation --format json`.

    Within version 1, fields may be added but are never removed or redefined.
    """

    schema: Literal["lockwarden.organisation/1"] = "lockwarden.organisation/1"
    answer: str
    """The overall result."""
    exit_code: ExitCode
    """0: passed. 1: findings. 2: a repository or lock file is unreadable, or none was found. 3: verification was
    incomplete.
    """
    policies: list[StandardFileJson]
    """The organisation-wide policy. Empty if none was set."""
    standards_at: str
    """The revision from which each repository's policy and approvals were read."""
    sources: list[SourceJson]
    configuration: ConfigurationJson | None
    """Null if no CLI configuration was loaded."""
    repositories: list[RepositoryJson]
    """Worst result first."""
    findings: list[SharedFindingJson]
    """Highest severity first."""
    providers: list[ProviderUseJson]
    keys: list[KeyRelianceJson]
    """Most widely used first."""
    drift: list[DriftingJson]
    tool: ToolJson
    limits: list[str] | UnsetType = UNSET
    """Sentences on what the result covers, such as a mirror's compared platforms. Absent if there are none."""
    omitted: int | UnsetType = UNSET
    """Number of items omitted to fit the size limit. Absent if the report is complete."""


def render_organisation_json(
    tables: OrganisationTables,
    *,
    version: str = "",
    limit: int = MAX_JSON_SIZE,
    on_omitted: Callable[[int], None] | None = None,
) -> str:
    """Render the report as indented ASCII JSON with a trailing newline.

    If it exceeds `limit` bytes, the last items of its lists are omitted and counted.
    """
    return fit_json(lambda budget: _render(tables, version, budget), limit, on_omitted)


def _render(tables: OrganisationTables, version: str, budget: int) -> tuple[str, int]:
    result = tables.result
    limiter = SizeBudget(budget, depth=2)
    findings = limiter.take("findings", map(SharedFindingJson.from_finding, tables.findings))
    repositories = limiter.take("repositories", map(RepositoryJson.from_row, tables.repositories))
    keys = limiter.take("keys", map(KeyRelianceJson.from_key, result.inventory.keys))
    providers = limiter.take("providers", map(ProviderUseJson.from_provider, result.inventory.providers))
    drift = limiter.take("drift", map(DriftingJson.from_row, tables.drift))
    document = OrganisationJson(
        answer=_ANSWERS[result.exit_code] if any(result.files) else "No lock file was found",
        exit_code=result.exit_code,
        policies=[StandardFileJson.from_model(file) for file in result.policy_files],
        standards_at=result.standards_at,
        sources=[SourceJson.from_source(source) for source in result.run.sources],
        configuration=ConfigurationJson.from_configuration(result.run.configuration),
        repositories=repositories,
        findings=findings,
        providers=providers,
        keys=keys,
        drift=drift,
        tool=ToolJson(version=version),
        limits=list(describe_limits(tables)) or UNSET,
        omitted=sum(limiter.omitted.values()) or UNSET,
    )
    return format_json(document), sum(limiter.omitted.values())
