"""List the problems of all repositories, grouped as `check` groups them."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.extras.organisation.reports.finding_variants import (
    get_shared_message,
    identify_variant,
    keep_common_notes,
)
from lockwarden.core.extras.organisation.reports.result import OrganisationResult
from lockwarden.core.extras.organisation.reports.shared_findings import (
    RepositoryLocation,
    SharedFinding,
    build_findings_key,
    is_reportable,
    rank_shared_finding,
)
from lockwarden.core.reports.model.findings import Finding, iter_file_level_findings
from lockwarden.core.reports.model.problems import (
    KeyedFinding,
    ProblemKey,
    identify_entry_findings,
    identify_file_finding,
)
from lockwarden.core.reports.model.reason_lines import HintLine
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.signers.key_use import list_signer_fingerprints
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem_codes import SIGNATURE_ERRORS
from lockwarden.core.values.text.amounts import format_count

_OWN_FIX_NOTE: Final = "each root needs its own fix: change its version constraint, or replace the provider"


class _GroupedFinding(NamedTuple):
    group: Hashable
    """Equal for the findings that are reported together."""
    finding: Finding


class _Occurrence(NamedTuple):
    grouped: _GroupedFinding
    entry: LockedProvider | None
    location: RepositoryLocation
    lock_path: str
    """Differs from the location's path if the finding points at the configuration."""


def list_problems(result: OrganisationResult) -> tuple[SharedFinding, ...]:
    """Return the errors, warnings and approvals, ordered by severity and then by number of repositories."""
    groups: defaultdict[Hashable, list[_Occurrence]] = defaultdict(list)
    for occurrence in _iter_occurrences(result):
        groups[occurrence.grouped.group].append(occurrence)
    return tuple(sorted(map(_merge, groups.values()), key=rank_shared_finding))


def _iter_occurrences(result: OrganisationResult) -> Iterator[_Occurrence]:
    for repository in result.repositories:
        for root in repository.unlocked_roots:
            yield from _iter_file_occurrences(repository.label, root.path, root)

    known: dict[Hashable, list[_GroupedFinding]] = {}
    for repository, file in result.files:
        yield from _iter_file_occurrences(repository.label, file.path, file.result)
        review = file.result.review
        if review is None:
            continue
        for provider in review.providers:
            entry_key = build_findings_key(provider)
            if entry_key not in known:
                findings = identify_entry_findings(review, provider).own
                findings = list(_shorten_key_changes(findings, provider, review.context.rules.policy))
                reportable = (keyed for keyed in _attach_hashes(findings) if is_reportable(keyed.finding))
                known[entry_key] = list(_assign_groups(reportable))
            for grouped in known[entry_key]:
                location = RepositoryLocation(repository.label, file.path, _find_line(provider, grouped.finding))
                yield _Occurrence(grouped, provider.entry, location, file.path)


def _shorten_key_changes(
    findings: Iterable[KeyedFinding], provider: ProviderReview, policy: Policy
) -> Iterator[KeyedFinding]:
    """Add a message without line numbers. A key rotation reaches many repositories, whose pins are on other lines."""
    pins = policy.keys_for(provider.address)
    pinned = {pin.fingerprint for pin in pins}
    has_one_policy = len({pin.rule.path for pin in pins}) == 1
    for key, finding in findings:
        # If two policies have pins, only the full message tells which one rejects the key.
        if finding.code is not ProblemCode.KEY_CHANGED or not has_one_policy:
            yield KeyedFinding(key, finding)
            continue
        signers = ", ".join(sorted(set(list_signer_fingerprints(provider.audit)) - pinned))
        expected = " or ".join(sorted(pinned))
        message = (
            f"the signing key changed: the release is signed by {signers}, "
            f"but the policy ({pins[0].rule.path}) pins {expected}"
        )
        yield KeyedFinding(key, replace(finding, short_message=message))


def _assign_groups(findings: Iterable[KeyedFinding]) -> Iterator[_GroupedFinding]:
    """Assign the findings of one entry to groups."""
    by_problem: defaultdict[ProblemKey, list[Finding]] = defaultdict(list)
    for problem, finding in findings:
        # Repositories lock different sets of hashes, so each bad hash is listed with the ones that have it.
        is_bad_hash = bool(finding.all_reasons) and problem.release is not None
        if is_bad_hash:
            by_problem[replace(problem, details=finding.subject)].append(finding)
        else:
            by_problem[problem].append(finding)

    for problem, members in by_problem.items():
        leading = _select_explanations(members)[0]
        for finding in members:
            # The hashes that a problem affects follow that problem.
            lead = finding
            if finding.all_reasons:
                lead = leading
            yield _GroupedFinding(_identify_group(problem, lead), finding)


def _select_explanations(findings: list[Finding]) -> list[Finding]:
    """A failure or a key change explains more than the hashes that it affects."""
    return [finding for finding in findings if not finding.all_reasons] or findings


def _identify_group(problem: ProblemKey, lead: Finding) -> Hashable:
    if problem.release is not None:
        return problem, identify_variant(lead)
    # The message names the pins that reject the key, and each repository has its own.
    if problem.code is ProblemCode.KEY_CHANGED:
        return problem, get_shared_message(lead)
    # An outage is one problem, although its text names another request for each release.
    return problem


def _attach_hashes(findings: Sequence[KeyedFinding]) -> Iterator[KeyedFinding]:
    """Count the hashes that a rejected signature leaves unchecked with that error. The JSON keeps all other codes."""
    rejection = next(
        (key for key, _ in findings if key.code in SIGNATURE_ERRORS and key.severity is Severity.ERROR), None
    )
    for key, finding in findings:
        if rejection is not None and key.code is ProblemCode.UNCHECKED:
            yield KeyedFinding(rejection, finding)
        else:
            yield KeyedFinding(key, finding)


def _iter_file_occurrences(label: str, path: str, file: FileResult) -> Iterator[_Occurrence]:
    for finding in filter(is_reportable, iter_file_level_findings(file)):
        # A finding about a version constraint points at the configuration instead of the lock file.
        location = RepositoryLocation(label, finding.path or path, finding.line)
        yield _Occurrence(_GroupedFinding(_identify_file_group(finding), finding), None, location, path)


def _identify_file_group(finding: Finding) -> Hashable:
    problem = identify_file_finding(finding)
    # One ban can reach hundreds of roots without a lock file. Their hints differ only in the constraint to change.
    if finding.code is ProblemCode.VERSION_DENIED:
        return problem
    return problem, identify_variant(finding)


def _find_line(provider: ProviderReview, finding: Finding) -> int | None:
    """Return the line of a bad hash, or else the first line of the provider block."""
    if finding.code is ProblemCode.UNCHECKED or not finding.all_reasons:
        return provider.entry.line
    return next((row.line for row in provider.rows if row.hash.text == finding.subject), provider.entry.line)


def _merge(group: Sequence[_Occurrence]) -> SharedFinding:
    findings = [occurrence.grouped.finding for occurrence in group]
    explanations = _select_explanations(findings)
    finding = keep_common_notes(explanations)
    locations = [occurrence.location for occurrence in group]

    has_several_hints = any(member.hint != finding.hint for member in explanations)
    # The first root's hint would send the other roots to a constraint that does not apply to them.
    hides_hint = finding.code is ProblemCode.VERSION_DENIED and has_several_hints
    if hides_hint:
        notes = (line for line in finding.lines if not isinstance(line, HintLine))
        finding = replace(finding, lines=(*notes, _OWN_FIX_NOTE))

    has_several_messages = any(member.message != finding.message for member in explanations)
    if has_several_messages:
        finding = replace(finding, message=get_shared_message(finding))
    # Only the full message names the lock file of a root whose module has the constraint.
    if has_several_messages and finding.path:
        locations += (replace(member.location, path=member.lock_path, line=None) for member in group)

    shared = SharedFinding(
        finding=finding,
        address=None,
        version=None,
        message=finding.message,
        subject=finding.subject,
        locations=tuple(dict.fromkeys(locations)),
        hides_hint=hides_hint,
    )
    if finding.code is ProblemCode.UNCHECKED:
        count = len({member.subject for member in findings})
        message = f"{format_count(count, 'hash was', 'hashes were')} not checked: {finding.reasons[0]}"
        shared = replace(shared, message=message, subject="")

    entries = (occurrence.entry for occurrence in group if occurrence.entry is not None)
    releases = tuple(dict.fromkeys((entry.address, entry.version) for entry in entries))
    if len(releases) == 1:
        address, version = releases[0]
        return replace(shared, address=address, version=version)
    files = dict.fromkeys(replace(location, line=None) for location in shared.locations)
    if releases:
        return replace(shared, releases=releases, locations=tuple(files))
    return shared
