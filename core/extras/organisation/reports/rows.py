"""Table data shared by all formats of the organisation report."""

from collections import Counter, defaultdict
from collections.abc import Mapping
from functools import cached_property
from typing import Final

from msgspec import Struct

from lockwarden.core.extras.organisation.reports.inventory import ProviderUse
from lockwarden.core.extras.organisation.reports.problems import list_problems
from lockwarden.core.extras.organisation.reports.result import OrganisationResult, RepositoryResult
from lockwarden.core.extras.organisation.reports.shared_findings import SharedFinding, merge_findings
from lockwarden.core.reports.model.grouping import ProviderNames, abbreviate_providers
from lockwarden.core.reports.model.policy_lines import describe_context
from lockwarden.core.review.checks.drift import Drift, DriftVariant
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.signers.signing import Signing, get_signing_status
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.text.labels import LabelledEnum


class RepositoryStatus(LabelledEnum):
    """The result for one repository, ordered from worst to best."""

    UNREADABLE = "Cannot be read", "Cannot be read"
    PARTLY = "Not all of it can be read", "Partly unreadable"
    FINDINGS = "Findings", "Failed"
    INCOMPLETE = "Not everything was checked", "Incomplete"
    GOOD = "Nothing to object to", "Passed"
    EMPTY = "No lock file", "No lock file"
    NOT_LOOKED_AT = "Not looked at", "Skipped"

    @property
    def glyph(self) -> str:
        return _GLYPHS[self]


_GLYPHS: Final = {
    RepositoryStatus.UNREADABLE: "✗",
    RepositoryStatus.PARTLY: "✗",
    RepositoryStatus.FINDINGS: "✗",
    RepositoryStatus.INCOMPLETE: "?",
    RepositoryStatus.GOOD: "✓",
    RepositoryStatus.EMPTY: "·",
    RepositoryStatus.NOT_LOOKED_AT: "·",
}
_ZERO_COUNTS: Final = (0, 0, 0, 0, 0, 0)


def get_repository_status(repository: RepositoryResult) -> RepositoryStatus:
    """Return the repository's status. It can only pass if a lock file was checked."""
    has_review = any(file.result.review is not None for file in repository.files)
    match repository.exit_code:
        case ExitCode.UNUSABLE_INPUT:
            return RepositoryStatus.PARTLY if has_review else RepositoryStatus.UNREADABLE
        case ExitCode.FINDINGS:
            return RepositoryStatus.FINDINGS
        case ExitCode.INCOMPLETE:
            return RepositoryStatus.INCOMPLETE
        case _:
            if has_review:
                return RepositoryStatus.GOOD
            return RepositoryStatus.EMPTY if repository.commit else RepositoryStatus.NOT_LOOKED_AT


class RepositoryRow(Struct, frozen=True, kw_only=True):
    """Counts for one repository.

    `unsigned` and `drifting` count provider entries, and the verdict fields count hashes.
    """

    repository: RepositoryResult
    status: RepositoryStatus
    files: int
    disowned: int
    unexplained: int
    approved: int
    unchecked: int
    unsigned: int
    drifting: int
    errors: int
    """Errors other than disowned and unexplained hashes."""
    partly_read: int
    """Lock files whose roots have provider requirements that could not be read."""
    policies: tuple[str, ...]
    """Descriptions of the distinct policies and approvals that applied."""


class DriftRow(Struct, frozen=True, kw_only=True):
    """One variant of a provider entry and the repositories that use it."""

    drift: Drift
    form: DriftVariant
    labels: tuple[str, ...]


class OrganisationTables(Struct, frozen=True, kw_only=True, dict=True):
    """Lazily computed tables of the report."""

    result: OrganisationResult

    @cached_property
    def provider_names(self) -> ProviderNames:
        """Display names, which omit a default registry's host where that is unambiguous."""
        return abbreviate_providers(self.result.run)

    @cached_property
    def repositories(self) -> tuple[RepositoryRow, ...]:
        """Rows ordered by worst result, then input order."""
        drifting = self._drifting
        rows = [_build_row(repository, drifting) for repository in self.result.repositories]
        order = list(RepositoryStatus)
        return tuple(sorted(rows, key=lambda row: (order.index(row.status), -row.disowned, -row.unexplained)))

    @cached_property
    def findings(self) -> tuple[SharedFinding, ...]:
        """Errors, then warnings and incomplete checks, then approved findings."""
        return merge_findings(self.result)

    @cached_property
    def grouped_findings(self) -> tuple[SharedFinding, ...]:
        """The findings with each shared cause listed once. JSON keeps one finding per release."""
        return list_problems(self.result)

    @cached_property
    def drift(self) -> tuple[DriftRow, ...]:
        """All variants of each provider that has an outlier."""
        labels = self.result.labels
        return tuple(
            DriftRow(drift=drift, form=form, labels=tuple(dict.fromkeys(labels[path].label for path in form.paths)))
            for drift in self.result.run.drift
            if any(form.is_notable for form in drift.variants)
            for form in drift.variants
        )

    @cached_property
    def unsigned(self) -> tuple[ProviderUse, ...]:
        """Providers with at least one unsigned locked version."""
        return tuple(provider for provider in self.result.inventory.providers if provider.signing is Signing.UNSIGNED)

    @cached_property
    def counts(self) -> Mapping[RepositoryStatus, int]:
        return Counter(row.status for row in self.repositories)

    @cached_property
    def _drifting(self) -> Mapping[str, frozenset[ProviderAddress]]:
        by_path: defaultdict[str, set[ProviderAddress]] = defaultdict(set)
        for row in self.drift:
            if row.form.is_notable:
                for path in row.form.paths:
                    by_path[path].add(row.drift.address)
        return {path: frozenset(addresses) for path, addresses in by_path.items()}


def _count_findings(provider: ProviderReview) -> tuple[int, ...]:
    return (
        provider.counts.get(Verdict.DISOWNED, 0),
        sum(row.is_blocking for row in provider.rows if row.verdict is Verdict.UNEXPLAINED),
        provider.approved_count,
        provider.counts.get(Verdict.UNCHECKED, 0),
        int(provider.audit is not None and get_signing_status(provider.audit) is Signing.UNSIGNED),
        sum(problem.severity is Severity.ERROR for problem in provider.problems),
    )


def _build_row(repository: RepositoryResult, drifting: Mapping[str, frozenset[ProviderAddress]]) -> RepositoryRow:
    reviews = [file.result.review for file in repository.files if file.result.review is not None]
    numbers = [_count_findings(provider) for review in reviews for provider in review.providers]
    disowned, unexplained, approved, unchecked, unsigned, errors = map(sum, zip(_ZERO_COUNTS, *numbers, strict=True))
    file_problems = [problem for review in reviews for problem in review.problems]
    file_problems += (problem for root in repository.unlocked_roots for problem in root.problems)
    file_errors = sum(problem.severity is Severity.ERROR for problem in file_problems)
    return RepositoryRow(
        repository=repository,
        status=get_repository_status(repository),
        files=len(repository.files),
        disowned=disowned,
        unexplained=unexplained,
        approved=approved,
        unchecked=unchecked,
        unsigned=unsigned,
        drifting=sum(len(drifting.get(file.result.path, ())) for file in repository.files),
        errors=errors + file_errors,
        partly_read=sum(problem.code is ProblemCode.REQUIREMENTS_INCOMPLETE for problem in file_problems),
        policies=tuple(dict.fromkeys(describe_context(review.context) for review in reviews)),
    )
