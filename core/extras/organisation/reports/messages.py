"""Wording shared by all formats of the organisation report."""

from collections.abc import Collection, Iterator

from lockwarden.core.authentication.keys.official import find_official_key
from lockwarden.core.extras.organisation.reports.inventory import InventoryKey
from lockwarden.core.extras.organisation.reports.result import OrganisationResult
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables, RepositoryRow
from lockwarden.core.reports.model.entry_summaries import HashCounts, collect_approved_hashes
from lockwarden.core.reports.model.policy_lines import describe_policy_files
from lockwarden.core.reports.text.conclusion import NO_CONFIG_SENTENCE, describe_verification_limits
from lockwarden.core.reports.text.drift import DRIFT_LABELS
from lockwarden.core.review.checks.drift import DriftVariant
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.text.amounts import format_count, summarize_names

_STATUS_LABELS = {
    ExitCode.UNUSABLE_INPUT: "Not every repository could be read",
    ExitCode.FINDINGS: "Failed",
    ExitCode.INCOMPLETE: "Incomplete",
    ExitCode.OK: "Passed",
}
NOTHING_READ = "No lock file was found"
_MAX_NAMES = 3


def format_overall_status(result: OrganisationResult) -> str:
    if not any(repository.files for repository in result.repositories):
        return NOTHING_READ
    return _STATUS_LABELS[result.exit_code]


def format_totals(tables: OrganisationTables) -> str:
    result = tables.result
    inventory = result.inventory
    releases = sum(len(provider.releases) for provider in inventory.providers)
    parts = (
        format_count(len(result.repositories), "repository", "repositories"),
        format_count(len(result.run.files), "lock file"),
        format_count(len(inventory.providers), "provider"),
        format_count(releases, "version"),
        format_count(len(inventory.keys), "signing key"),
    )
    return ". ".join((", ".join(parts), *describe_limits(tables)))


def describe_limits(tables: OrganisationTables) -> Iterator[str]:
    """Say what the result does not cover, in the sentences of `check`. They have no full stops."""
    run = tables.result.run
    yield from describe_verification_limits(run)
    if partly_read := sum(row.partly_read for row in tables.repositories):
        yield f"{format_count(partly_read, 'root was', 'roots were')} only partly read"
    yield from _describe_skipped_submodules(tables.result)
    if run.skips_configurations:
        yield NO_CONFIG_SENTENCE


def _describe_skipped_submodules(result: OrganisationResult) -> Iterator[str]:
    """A skipped submodule is only a note, and the text report does not list a repository that passes."""
    labels = [
        repository.label
        for repository in result.repositories
        if any(problem.code is ProblemCode.SUBMODULE_NOT_LOOKED_AT for problem in repository.problems)
    ]
    if labels:
        count = format_count(len(labels), "repository", "repositories")
        yield f"The submodules of {count} were not checked ({summarize_names(labels, _MAX_NAMES)})"


def format_status_counts(tables: OrganisationTables) -> str:
    """Count repositories by status, for example "Failed: 3; Passed: 40"."""
    order = {row.status: None for row in tables.repositories}
    return "; ".join(f"{status.label}: {tables.counts[status]}" for status in order)


def format_repository_counts(row: RepositoryRow) -> Iterator[str]:
    unlocked = sum(not root.needs_no_lock_file for root in row.repository.unlocked_roots)
    for number, singular, plural in (
        (row.disowned, "disowned hash", "disowned hashes"),
        (row.unexplained, "unexplained hash", "unexplained hashes"),
        (row.errors, "other error", "other errors"),
        (row.unchecked, "unchecked hash", "unchecked hashes"),
        (unlocked, "root without a lock file", "roots without a lock file"),
        (row.partly_read, "partly read root", "partly read roots"),
        (row.unsigned, "unsigned provider block", "unsigned provider blocks"),
        (row.drifting, "provider block with drift", "provider blocks with drift"),
    ):
        if number:
            yield format_count(number, singular, plural)
    if row.approved:
        yield _describe_approved(row)


def _describe_approved(row: RepositoryRow) -> str:
    reviews = (file.result.review for file in row.repository.files)
    by_file = [collect_approved_hashes(review.providers) for review in reviews if review is not None]
    counts = HashCounts(approved=len(set().union(*by_file)), approved_files=sum(map(bool, by_file)))
    return counts.describe_approved()


def describe_drift_variant(variant: DriftVariant) -> str:
    """Describe how a variant differs from the most common one."""
    return " and ".join(DRIFT_LABELS[kind] for kind in variant.kinds) or "most common"


def describe_key_policy(usage: InventoryKey) -> str:
    """Say only what is true for every repository that uses the key, or else say for how many it is."""
    pins = usage.pins
    if pins.denying:
        return f"not trusted: this key is denied {_count_users(pins.denying, usage)}"
    if pins.rejecting:
        scope = _count_users(pins.rejecting, usage)
        return f"not trusted: this key signs a provider whose policy requires a different key, {scope}"
    pin = _describe_pins(usage)
    for official in filter(None, map(find_official_key, usage.providers)):
        if usage.key.fingerprint == official.fingerprint:
            return f"{official.publisher}'s official key, {pin}"
    return pin


def _describe_pins(usage: InventoryKey) -> str:
    pins = usage.pins
    if not pins.pinning:
        return "key not pinned by any policy"
    if len(pins.pinning) < len(usage.repositories):
        return f"key pinned in only some repositories ({len(pins.pinning):,} of {len(usage.repositories):,})"
    if not pins.is_complete:
        return "key pinned for only some of its lock files or providers"
    if len(pins.rules) > 1:
        return "pinned by the policy of every lock file that uses it"
    return f"pinned by {usage.trusted}"


def _count_users(repositories: Collection[str], usage: InventoryKey) -> str:
    return f"in {len(repositories):,} of {format_count(len(usage.repositories), 'repository', 'repositories')}"


def describe_policies(result: OrganisationResult) -> str:
    policy = describe_policy_files("organisation policy", result.policy_files) or "no organisation policy"
    return f"{policy}; each repository's own policy and approvals are read from Git revision {result.standards_at}"
