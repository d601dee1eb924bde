"""Build the organisation report for the text and Markdown formats."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from lockwarden.core.extras.organisation.reports import messages
from lockwarden.core.extras.organisation.reports.inventory import InventoryKey, ProviderUse
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables, RepositoryRow, RepositoryStatus
from lockwarden.core.extras.organisation.reports.shared_findings import SharedFinding
from lockwarden.core.reports.model.concerns import ATTENTION_BY_EXIT_CODE
from lockwarden.core.reports.model.configuration_lines import format_configuration_line
from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.reports.model.limits import truncate_lines
from lockwarden.core.reports.model.reason_lines import HintLine
from lockwarden.core.reports.model.report import Conclusion, Item, Mark, Report, ReportDiagnostic, Section
from lockwarden.core.review.signers.signing import Signing
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.core.values.text.mentions import repeats_message

_MAX_NAMES: Final = 10
_MAX_NOTE_LENGTH: Final = 900
"""Markdown cuts a line after 1,000 characters."""
_MAX_REASONS: Final = 8
_QUIET_STATUSES: Final = frozenset({RepositoryStatus.GOOD, RepositoryStatus.EMPTY})


def build_organisation_report(tables: OrganisationTables, *, full: bool = False) -> Report:
    """Set `full` to list all providers, locations and passed repositories, which are otherwise only counted."""
    result, inventory = tables.result, tables.result.inventory
    names = tables.provider_names
    flagged = tuple(_describe_repository(row) for row in tables.repositories if row.status not in _QUIET_STATUSES)
    providers = (_describe_provider(use, names) for use in inventory.providers if full or use.has_single_user)
    others = (_describe_repository(row) for row in tables.repositories if full and row.status in _QUIET_STATUSES)
    sections = (
        Section(title, tuple(items), collapsed=True, header=header)
        for title, header, items in (
            ("Unsigned providers", (), _describe_unsigned(tables, names)),
            ("Drift", ("Provider", "Version", "Repositories"), _describe_drift(tables, names)),
            (
                "Signing keys",
                ("Key ID", "User ID (unverified)", "State", "Used by"),
                map(_describe_key, inventory.keys),
            ),
            (
                "Providers" if full else "Providers used by one repository only",
                ("Provider", "Versions", "Signed", "Used by"),
                providers,
            ),
            ("Other repositories", (), others),
        )
    )
    context = [f"Policy: {messages.describe_policies(result)}"]
    if result.run.configuration is not None:
        context.append(format_configuration_line(result.run.configuration))
    return Report(
        overview=(Section("Repositories", flagged),) if flagged else (),
        diagnostics=tuple(_build_diagnostic(shared, names, full=full) for shared in tables.grouped_findings),
        details=tuple(section for section in sections if section.items),
        context=(*context, f"Repositories by result ({messages.format_status_counts(tables)})"),
        conclusion=Conclusion(
            ATTENTION_BY_EXIT_CODE[result.exit_code].mark,
            messages.format_overall_status(result),
            messages.format_totals(tables),
        ),
    )


def _describe_repository(row: RepositoryRow) -> Item:
    repository = row.repository
    details = []
    for problem in repository.problems:
        details.append(f"{problem.severity}: {problem.message}")
        if problem.hint:
            details.append(f"→ {problem.hint}")
    files = f"{format_count(row.files, 'lock file')} at {repository.commit[:12]}" if repository.commit else ""
    columns = (row.status.label, files, ", ".join(messages.format_repository_counts(row)))
    return Item(repository.label, tuple(filter(None, columns)), Mark(row.status.glyph), tuple(details))


def _build_diagnostic(shared: SharedFinding, names: ProviderNames, *, full: bool) -> ReportDiagnostic:
    finding = shared.finding
    hints = [finding.hint, *(reason.text for reason in finding.all_reasons if reason.tone is Tone.ADVICE)]
    if shared.hides_hint:
        hints = []
    notes = list(truncate_lines(_list_notes(finding), _MAX_REASONS))
    message = shared.message
    if shared.subject and finding.reasons:
        message = finding.reasons[0].text
        notes.insert(0, f"affected hash: {shared.subject}")
    if releases := [f"{names[address]} {version}" for address, version in shared.releases]:
        notes.append(f"affects {len(releases)} releases: {summarize_names(releases, _MAX_NAMES)}")
    notes += _describe_locations(shared, full=full)
    subject = "" if shared.address is None else f"{names[shared.address]} {shared.version}: "
    return ReportDiagnostic(
        severity=finding.severity,
        is_checklist=finding.severity is Severity.ERROR,
        code=finding.code,
        message=subject + message,
        notes=tuple(notes),
        hints=tuple(filter(None, hints)),
    )


def _list_notes(finding: Finding) -> list[str]:
    """The message already has the first reason of a hash, or the request of an incomplete check."""
    if finding.all_reasons:
        others = (reason for reason in finding.all_reasons if reason not in finding.reasons[:1])
        return [reason.text for reason in others if reason.tone is not Tone.ADVICE]
    notes = (line for line in finding.lines if not isinstance(line, HintLine))
    return [note for note in notes if not repeats_message(note, finding.message)]


def _describe_locations(shared: SharedFinding, *, full: bool) -> Iterator[str]:
    """Name the repositories, and then the files in each. An error lists them all, because each needs a fix."""
    labels = shared.labels
    yield f"found in {format_count(len(labels), 'repository', 'repositories')}: {summarize_names(labels, _MAX_NAMES)}"

    places: defaultdict[str, list[str]] = defaultdict(list)
    for location in shared.locations:
        place = location.path
        if location.line:
            place += f":{location.line}"
        places[location.label].append(place)

    limit: int | None = _MAX_NAMES
    if full or shared.finding.severity is Severity.ERROR:
        limit = None
    for label in labels[:limit]:
        listed = places[label][:limit]
        if omitted := len(places[label]) - len(listed):
            listed[-1] += f" and {omitted} more"
        yield from _wrap_places(label, listed)


def _wrap_places(label: str, places: list[str]) -> Iterator[str]:
    note = f"{label}: {places[0]}"
    for place in places[1:]:
        if len(note) + len(place) > _MAX_NOTE_LENGTH:
            yield note
            note = f"{label}: {place}"
        else:
            note += f", {place}"
    yield note


def _describe_unsigned(tables: OrganisationTables, names: ProviderNames) -> Iterator[Item]:
    for use in tables.unsigned:
        for release in use.releases:
            if release.signing is Signing.UNSIGNED:
                yield Item(f"{names[use.address]} {release.version}: {summarize_names(release.labels, _MAX_NAMES)}")


def _describe_drift(tables: OrganisationTables, names: ProviderNames) -> Iterator[Item]:
    for row in tables.drift:
        variant = f"{row.form.version} with {format_count(len(row.form.hashes), 'hash', 'hashes')}"
        users = f"{messages.describe_drift_variant(row.form)}: {summarize_names(row.labels, _MAX_NAMES)}"
        yield Item(names[row.drift.address], (variant, users))


def _describe_key(usage: InventoryKey) -> Item:
    key = usage.key
    counts = (
        format_count(len(usage.repositories), "repository", "repositories"),
        format_count(usage.files, "lock file"),
        format_count(len(usage.providers), "provider"),
        format_count(usage.releases, "version"),
        format_count(usage.hashes, "locked hash", "locked hashes"),
    )
    state = f"{key.fingerprint}, currently {key.state.label}; {messages.describe_key_policy(usage)}"
    return Item(key.key_id, (", ".join(key.user_ids) or "no user ID",), details=(state, ", ".join(counts)))


def _describe_provider(use: ProviderUse, names: ProviderNames) -> Item:
    versions = ", ".join(str(release.version) for release in use.releases)
    users = (
        use.repositories[0]
        if use.has_single_user
        else format_count(len(use.repositories), "repository", "repositories")
    )
    return Item(names[use.address], (versions, use.signing.label, f"{format_count(use.files, 'lock file')} in {users}"))
