"""Condense the result of a branch's check into a row of the list. Every status and reason is the check's own."""

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.audit.withholding import Withholding
from lockwarden.core.commands.branch_review.checkout import BranchCheckout
from lockwarden.core.commands.branch_review.results import BranchFinding, BranchResult, Depth, LeftOut, Standing
from lockwarden.core.reports.markdown.report import render_markdown
from lockwarden.core.reports.model.concerns import Attention, name_problem
from lockwarden.core.reports.model.editing_commands import prefix_edits
from lockwarden.core.reports.model.entry_summaries import EntrySummarizer
from lockwarden.core.reports.model.release_groups import (
    Edit,
    ReleaseGroup,
    group_entries,
    list_root_entries,
    summarize_roots,
)
from lockwarden.core.reports.model.report import ReportDiagnostic
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.model.summary import OLD_PROBLEM, SharedConcern, Summary, summarize_run
from lockwarden.core.reports.text.builder import build_report
from lockwarden.core.reports.text.signers import Entries, describe_same_signer, describe_signers
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.listing.bumps import SignerChange, find_bumps
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.outages.failed_requests import classify_failed_requests
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.text.amounts import format_count, summarize_names

_UNCHECKED_CODES: Final = frozenset({ProblemCode.UNCHECKED, ProblemCode.INCOMPLETE, ProblemCode.PLATFORM_UNCHECKED})
"""These only say that a request had no response."""
_MAX_FINDINGS: Final = 20
_MAX_LOCATIONS: Final = 3
_SHORT_ID_LENGTH: Final = 7


def condense_result(result: RunResult, checkout: BranchCheckout, withheld: Withholding) -> BranchResult:
    """`withheld` has what the check has left out. It is empty after a full verification."""
    summarizer = EntrySummarizer()
    summary, report = summarize_run(result, summarizer), build_report(result)
    has_outage = _has_outage(result, withheld)
    expected = _list_expected_codes(withheld, has_outage=has_outage)
    problems = [
        problem
        for problem in summary.problems
        if problem.concern.attention is Attention.FAILED or problem.concern.code not in expected
    ]
    rule_codes = {problem.code for problem in result.list_rule_problems()}
    diagnostics = [item for item in report.diagnostics if item.code in rule_codes or _is_shown(item, expected)]
    left_out, releases = _describe_left_out(result, withheld), _list_new_releases(result, summarizer)

    standing = _rate(result, summary, problems, expected, left_out, is_whole=withheld.is_empty)
    unverified, note = _name_unverified(result, withheld), ""
    if standing is Standing.FAILED:
        reason, note = _name_main_problem(problems, diagnostics, Attention.FAILED), _name_commit(result, problems)
    elif standing is Standing.CONFLICT:
        reason, note = f"conflicts with {checkout.base.name}", _locate_conflict(checkout)
    elif left_out.new_providers:
        reason = "new provider, not checked"
    elif standing is Standing.INCOMPLETE:
        reason = _name_main_problem(problems, diagnostics, Attention.INCOMPLETE)
    elif standing is Standing.WARNING:
        reason = _join(_name_main_problem(problems, diagnostics, Attention.WARNING), unverified)
    elif standing is Standing.UNVERIFIED:
        reason = _join(_name_signers(releases), unverified)
    else:
        # A narrow row loses its end, so the limits of the pass come first.
        limits = (*summary.caveats, "new provider" if _has_new_provider(releases, withheld) else "")
        reason, note = _join(*limits, _name_signers(releases) or _name_pass(summary)), _name_age(releases)

    depth = Depth.WHOLE if withheld.is_empty else Depth.METADATA
    # A withheld package makes the report incomplete, but a module check that did not run leaves no trace there.
    is_report_too_good = withheld.has_modules and result.exit_code is ExitCode.OK
    return BranchResult(
        standing=standing,
        depth=Depth.NONE if has_outage and standing is not Standing.FAILED else depth,
        reason=checkout.respell(reason),
        note=note,
        findings=tuple(_convert_findings(result, diagnostics, checkout)),
        left_out=left_out,
        markdown="" if is_report_too_good else checkout.respell(render_markdown(report)),
        base=checkout.base,
        is_behind=checkout.branch.is_behind,
    )


def _has_outage(result: RunResult, withheld: Withholding) -> bool:
    """Return whether a request has failed that was not withheld."""
    audits = {id(provider.audit): provider.audit for provider in _iter_providers(result) if provider.audit}
    failed = classify_failed_requests(audits.values())
    codes = {request.cause.code for request in (*failed.outages, *failed.lasting)}
    return bool(codes if withheld.is_empty else codes - {ProblemCode.OFFLINE})


def _list_expected_codes(withheld: Withholding, *, has_outage: bool) -> set[ProblemCode]:
    """Return the codes of the warnings that only repeat what was withheld. The row says that in its own words."""
    expected = set()
    if withheld.package_hosts or withheld.providers:
        expected |= {ProblemCode.OFFLINE} if has_outage else {ProblemCode.OFFLINE, *_UNCHECKED_CODES}
    if withheld.has_modules:
        expected.add(ProblemCode.MODULE_CHANGE_UNCHECKED)
    return expected


def _is_shown(diagnostic: ReportDiagnostic, expected: set[ProblemCode]) -> bool:
    if diagnostic.severity is Severity.NOTE:
        return diagnostic.code is not None and diagnostic.code.is_incomplete and diagnostic.code not in expected
    return diagnostic.severity is Severity.ERROR or diagnostic.code not in expected


def _rank_severity(diagnostic: ReportDiagnostic) -> int:
    return (Severity.ERROR, Severity.WARNING, Severity.NOTE).index(diagnostic.severity)


def _rate(
    result: RunResult,
    summary: Summary,
    problems: Sequence[SharedConcern],
    expected: set[ProblemCode],
    left_out: LeftOut,
    *,
    is_whole: bool,
) -> Standing:
    if summary.attention is Attention.FAILED:
        return Standing.FAILED
    if any(problem.concern.code is ProblemCode.BRANCH_CONFLICT for problem in problems):
        return Standing.CONFLICT

    # What was withheld makes the exit code 3 too.
    attention = min((problem.concern.attention for problem in problems), default=Attention.PASSED)
    is_incomplete = attention is Attention.INCOMPLETE or (is_whole and result.exit_code is not ExitCode.OK)
    if is_incomplete or left_out.new_providers:
        return Standing.INCOMPLETE

    # A module's warning is no concern of a lock file.
    has_other_warning = bool(result.module_warnings) or any(key.code not in expected for key in summary.counted)
    if attention is Attention.WARNING or has_other_warning:
        return Standing.WARNING
    return Standing.PASSED if is_whole else Standing.UNVERIFIED


# The reason


def _join(*parts: str) -> str:
    return "; ".join(filter(None, parts))


def _name_main_problem(
    problems: Sequence[SharedConcern], diagnostics: Sequence[ReportDiagnostic], attention: Attention
) -> str:
    for problem in problems:
        if problem.concern.attention is attention:
            return f"{problem.concern.phrase}, {OLD_PROBLEM}" if problem.is_old else problem.concern.phrase
    codes = (item.code for item in sorted(diagnostics, key=_rank_severity))
    return next(map(name_problem, filter(None, codes)), "a module was not verified")


def _name_commit(result: RunResult, problems: Sequence[SharedConcern]) -> str:
    """Name the commit that has added the hashes of the main problem."""
    hashes = problems[0].concern.hashes if problems else frozenset()
    commits = {
        commit.id[:_SHORT_ID_LENGTH]
        for review in result.reviews
        for (_, hash_), commit in review.hash_commits.items()
        if hash_ in hashes
    }
    return f" (added in {summarize_names(sorted(commits), 1)})" if commits else ""


def _locate_conflict(checkout: BranchCheckout) -> str:
    places = summarize_roots(checkout.branch.conflicts, 1)
    return "" if places in {"", "."} else f" in {places}"


def _list_new_releases(result: RunResult, summarizer: EntrySummarizer) -> list[ReleaseGroup]:
    entries = (entry for review in result.reviews for entry in list_root_entries(review, summarizer=summarizer))
    return [group for group in group_entries(entries) if group.key.edit in {Edit.VERSION, Edit.ADDED}]


def _list_entries(releases: Sequence[ReleaseGroup]) -> Entries:
    return [(entry.review, entry.provider) for group in releases for entry in group.entries if entry.provider]


def _name_signers(releases: Sequence[ReleaseGroup]) -> str:
    """A signer that could not be compared with an earlier one is named."""
    if others := [group for group in releases if group.signer_change is not SignerChange.SAME]:
        return describe_signers(_list_entries(others))
    return describe_same_signer(_list_entries(releases)) if releases else ""


def _has_new_provider(releases: Sequence[ReleaseGroup], withheld: Withholding) -> bool:
    return any(provider.address not in withheld.known_providers for _, provider in _list_entries(releases))


def _name_age(releases: Sequence[ReleaseGroup]) -> str:
    if len(releases) != 1:
        return ""
    review, provider = _list_entries(releases)[0]
    return next((f", {bump.age}" for bump in find_bumps(provider, review.context) if bump.age), "")


def _name_pass(summary: Summary) -> str:
    counts = summary.counts
    return f"{format_count(counts.confirmed, 'hash', 'hashes')} confirmed" if counts.total else "no finding"


def _name_unverified(result: RunResult, withheld: Withholding) -> str:
    hashes = {name for provider in _iter_providers(result) for name in _list_unchecked_h1s(provider)}
    parts = []
    if hashes and not withheld.is_empty:
        parts.append(f"{len(hashes):,} h1")
    elif withheld.package_hosts or withheld.providers:
        parts.append("packages")
    if withheld.has_modules:
        parts.append("modules")
    return f"{' and '.join(parts)} not checked" if parts else ""


# The pane


def _iter_providers(result: RunResult) -> Iterator[ProviderReview]:
    return (provider for review in result.reviews for provider in review.providers)


def _list_unchecked_h1s(provider: ProviderReview) -> list[str]:
    return [row.hash.text for row in provider.rows if row.verdict is Verdict.UNCHECKED and row.hash.scheme == H1]


def _describe_left_out(result: RunResult, withheld: Withholding) -> LeftOut:
    if withheld.is_empty:
        return LeftOut()
    packages: set[str] = set()
    for provider in _iter_providers(result):
        # Each `h1` needs a package of its own. Without one, the check still hashes this machine's package.
        if provider.incomplete:
            packages.update(_list_unchecked_h1s(provider) or [f"{provider.address} {provider.entry.version}"])
    new = withheld.providers - withheld.known_providers
    known_hosts = {address.hostname.ascii for address in withheld.known_providers}
    return LeftOut(
        packages=frozenset(packages),
        hosts=frozenset(withheld.package_hosts),
        # The ASCII form of a host exposes look-alike letters.
        new_providers=tuple(sorted(f"{item.hostname.ascii}/{item.namespace}/{item.type}" for item in new)),
        new_hosts=frozenset(address.hostname.ascii for address in new) - known_hosts,
        has_modules=withheld.has_modules,
    )


def _convert_findings(
    result: RunResult, diagnostics: Sequence[ReportDiagnostic], checkout: BranchCheckout
) -> Iterator[BranchFinding]:
    def complete(text: str) -> str:
        return prefix_edits(checkout.respell(str(text)), checkout.branch.switch_command)

    ordered = sorted(diagnostics, key=lambda item: (_rank_severity(item), item.is_old))
    for item in ordered[:_MAX_FINDINGS]:
        places = summarize_names((place for place in item.locations if place.path != "."), _MAX_LOCATIONS)
        yield BranchFinding(
            severity=item.severity,
            message=complete(f"{item.message}, {OLD_PROBLEM}" if item.is_old else item.message),
            notes=tuple(map(complete, filter(None, (places, *item.notes)))),
            hints=tuple(map(complete, item.hints)),
        )
    if omitted := len(ordered[_MAX_FINDINGS:]):
        yield BranchFinding(severity=Severity.NOTE, message=f"the review has {format_count(omitted, 'more finding')}")
    for warning in result.module_warnings[:_MAX_FINDINGS]:
        yield BranchFinding(severity=Severity.WARNING, message=complete(warning.message))
