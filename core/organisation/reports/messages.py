"""Wording shared by all formats of the organisation report."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from lockwarden.core.organisation.reports.inventory import KeyReliance
from lockwarden.core.organisation.reports.result import OrganisationResult
from lockwarden.core.organisation.reports.rows import OrganisationTables, RepositoryRow
from lockwarden.core.reports.model.policy_lines import files_line
from lockwarden.core.reports.text.drift import DRIFT_WORDS
from lockwarden.core.review.drift import DriftForm
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.signers.trusted_keys import trust_in_words

_STATUS_LABELS = {
    ExitCode.UNUSABLE_INPUT: "Not every repository could be read",
    ExitCode.FINDINGS: "Failed",
    ExitCode.INCOMPLETE: "Incomplete",
    ExitCode.NOTHING_TO_OBJECT: "Passed",
}
NOTHING_READ = "No lock file was found"


def amount(number: int, one: str, many: str = "") -> str:
    return f"{number:,} {one if number == 1 else many or f'{one}s'}"


def answer_in_words(result: OrganisationResult) -> str:
    if not any(repository.files for repository in result.repositories):
        return NOTHING_READ
    return _STATUS_LABELS[result.exit_code]


def counts_in_words(tables: OrganisationTables) -> str:
    result = tables.result
    inventory = result.reliance
    releases = sum(len(provider.releases) for provider in inventory.providers)
    parts = (
        amount(len(result.repositories), "repository", "repositories"),
        amount(len(result.run.files), "lock file"),
        amount(len(inventory.providers), "provider"),
        amount(releases, "version"),
        amount(len(inventory.keys), "signing key"),
    )
    return ", ".join(parts)


def answers_line(tables: OrganisationTables) -> str:
    """Count repositories by status, for example "Failed: 3; Passed: 40"."""
    order = {row.answer: None for row in tables.repositories}
    return "; ".join(f"{status.label}: {tables.counts[status]}" for status in order)


def numbers_of(row: RepositoryRow) -> Iterator[str]:
    """Yield the nonzero counts of a repository."""
    for number, singular, plural in (
        (row.disowned, "disowned hash", "disowned hashes"),
        (row.unexplained, "unexplained hash", "unexplained hashes"),
        (row.errors, "other error", "other errors"),
        (row.unchecked, "unchecked hash", "unchecked hashes"),
        (row.unsigned, "unsigned entry", "unsigned entries"),
        (row.drifting, "drifting entry", "drifting entries"),
        (row.approved, "approved hash", "approved hashes"),
    ):
        if number:
            yield amount(number, singular, plural)


def some_of(names: Sequence[str], limit: int) -> str:
    """Join the first `limit` names and count the rest."""
    more = f" and {len(names) - limit} more" if len(names) > limit else ""
    return f"{', '.join(names[:limit])}{more}"


def drift_words(form: DriftForm) -> str:
    """Describe how a variant differs from the most common one."""
    return " and ".join(DRIFT_WORDS[kind] for kind in form.kinds) or "most common"


def trust_words(reliance: KeyReliance) -> str:
    if reliance.trusted is False:
        return "the policies pin other keys for these providers"
    return trust_in_words(reliance.trusted) or "not pinned by any policy"


def standards_words(result: OrganisationResult) -> str:
    policy = files_line("organisation policy", result.policy_files) or "no organisation policy"
    return f"{policy}; repository policies and approvals from {result.standards_at}"
