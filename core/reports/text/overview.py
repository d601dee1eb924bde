"""Build the start of a report: the changes from the base, or else the providers or lock files checked."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.policy.pins import signers_by_document
from lockwarden.core.reports.model.findings import sort_providers
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.reports.model.headline import format_verdict_counts
from lockwarden.core.reports.model.report import Item, Mark, Section
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.text.changes import describe_base
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.other_signatures import collect_other_signings
from lockwarden.core.review.signers.signing import Signing, get_signing_status
from lockwarden.core.review.signers.trusted_keys import describe_key_trust, get_key_trust
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Severity
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import by_popularity

EXIT_MARKS: Final = {
    ExitCode.OK: Mark.PASSED,
    ExitCode.FINDINGS: Mark.FAILED,
    ExitCode.UNUSABLE_INPUT: Mark.FAILED,
    ExitCode.INCOMPLETE: Mark.UNCHECKED,
}
_SUMMARIZED_CHANGES: Final = frozenset({ChangeKind.UPGRADE, ChangeKind.HASHES_ADDED, ChangeKind.HASHES_REMOVED})
"""Changes that the versions and hash counts already show."""
_MAX_PATHS: Final = 5
_MAX_EXPANDED_ITEMS: Final = 10


def build_overview(result: RunResult, names: ProviderNames, *, verbose: bool) -> Iterator[Section]:
    by_base: defaultdict[str, dict[str, Review]] = defaultdict(dict)
    items: list[Item] = []
    for file in result.files:
        if file.review is not None and file.review.context.can_compare:
            by_base[describe_base(file.review.context.sides)][file.path] = file.review
        elif file.review is not None and file.review.providers and len(result.files) == 1:
            items += (_summarize_provider(file.review, provider, names) for provider in sort_providers(file.review))
        else:
            items.append(_summarize_file(file))
    for base, reviews in by_base.items():
        subject = next(iter(reviews)) if len(reviews) == 1 else format_count(len(reviews), "lock file")
        yield Section(f"{subject} compared with {base}", tuple(_list_changes(reviews, names, verbose=verbose)))
    if result.modules is not None:
        from lockwarden.core.modules.rules.findings import compute_module_exit_code
        from lockwarden.core.reports.model.module_findings import summarize_listing

        for listing in result.modules.listings:
            mark = EXIT_MARKS[compute_module_exit_code([listing])]
            items.append(Item(f"modules of {listing.path}", (summarize_listing(listing),), mark))
    yield Section("", tuple(items), collapsed=len(items) > _MAX_EXPANDED_ITEMS)


def _summarize_file(file: FileResult) -> Item:
    if file.review is None:
        codes = ", ".join(dict.fromkeys(problem.code for problem in file.problems))
        return Item(file.path, (file.checked or f"cannot be read [{codes}]",), EXIT_MARKS[file.exit_code])
    providers = file.review.providers
    counts = {**file.review.counts, Verdict.OFFERED: 0}
    verdicts = ", ".join(format_verdict_counts(counts, sum(provider.approved_count for provider in providers)))
    columns = format_count(len(providers), "provider"), f"hashes: {verdicts or 'none checked'}"
    return Item(file.path, columns, EXIT_MARKS[file.exit_code])


def _summarize_provider(review: Review, provider: ProviderReview, names: ProviderNames) -> Item:
    hashes = format_count(len(provider.entry.hash_set), "hash", "hashes")
    columns = str(provider.entry.version), hashes, _describe_signers(review, provider)
    is_stale = any(
        problem.severity is Severity.ERROR and problem.subject == str(provider.address) for problem in review.problems
    )
    return Item(names[provider.address], columns, Mark.FAILED if is_stale else _choose_mark(provider))


def _choose_mark(provider: ProviderReview) -> Mark:
    mark = EXIT_MARKS[provider.exit_code]
    has_warning = any(problem.severity is Severity.WARNING for problem in provider.problems)
    return Mark.WARNING if mark is Mark.PASSED and has_warning else mark


def _list_changes(reviews: dict[str, Review], names: ProviderNames, *, verbose: bool) -> Iterator[Item]:
    """Yield each distinct change once with the files that make it, then count what is unchanged."""
    paths: defaultdict[Item, list[str]] = defaultdict(list)
    for path, review in reviews.items():
        for provider in sort_providers(review):
            if provider.changes:
                paths[_describe_change(review, provider, names)].append(path)
        for entry in review.removed:
            paths[Item(names[entry.address], (f"{entry.version} (removed)",), Mark.NOTE)].append(path)
    for item in sorted(paths, key=lambda item: item.mark is not Mark.FAILED):
        location = f"in {summarize_names(paths[item], None if verbose else _MAX_PATHS)}"
        yield replace(item, details=(*item.details, location)) if len(reviews) > 1 else item
    if len(reviews) > 1:
        unchanged, noun = sum(not review.changed for review in reviews.values()), "lock file"
    else:
        (review,) = reviews.values()
        unchanged, noun = len(review.skipped) + sum(not provider.changes for provider in review.providers), "provider"
    if unchanged:
        yield Item(f"{format_count(unchanged, noun)} unchanged")


def _describe_change(review: Review, provider: ProviderReview, names: ProviderNames) -> Item:
    entry = provider.entry
    previous = [(side, old) for side in review.context.sides if (old := side.get_previous_entry(provider.address))]
    other_versions = [(side, old) for side, old in previous if old.version != entry.version]
    version = str(entry.version) if previous else f"{entry.version} (new)"
    signers = _describe_signers(review, provider)
    if other_versions:
        version = f"{', '.join(dict.fromkeys(str(old.version) for _, old in other_versions))} → {version}"
    if keys := _collect_signing_keys(provider.audit):
        old_keys = {str(old.version): _collect_signing_keys(side.find_audit(old)) for side, old in other_versions}
        signers = ", ".join([signers, *(_compare_keys(keys, old_keys[name], name) for name in old_keys)])

    details = [signers]
    old_hashes = {hash_ for _, old in previous for hash_ in old.hash_set}
    added = [row for row in provider.rows if row.locked and row.hash not in old_hashes]
    removed = len(old_hashes - entry.hash_set)
    if added:
        confirmed = sum(row.verdict is Verdict.CONFIRMED for row in added)
        share = "all" if confirmed == len(added) else confirmed
        details.append(f"{format_count(len(added), 'hash', 'hashes')} added ({share} confirmed), {removed} removed")
    elif removed:
        details.append(f"{format_count(removed, 'hash', 'hashes')} removed")
    details.append(_describe_platforms(provider))
    for change in provider.changes:
        if change.severity is Severity.NOTE and change.kind not in _SUMMARIZED_CHANGES:
            details += [change.message, *([f"help: {change.hint}"] if change.hint else [])]
    return Item(names[provider.address], (version,), _choose_mark(provider), tuple(details))


def _collect_signing_keys(audit: Audit | None) -> frozenset[str]:
    """Return the fingerprints behind the origin registry's accepted signatures."""
    documents = {} if audit is None or audit.origin is None else signers_by_document(audit.origin)
    return frozenset[str]().union(*documents.values())


def _compare_keys(keys: frozenset[str], old_keys: frozenset[str], old_version: str) -> str:
    if not old_keys:
        return f"not compared with the key of {old_version} (no verified signature on that version)"
    if keys <= old_keys:
        return f"the same key as {old_version}"
    return f"{'including ' if keys & old_keys else ''}a different key from {old_version}"


def _describe_signers(review: Review, provider: ProviderReview) -> str:
    if provider.audit is None:
        return "signature not checked"
    signers = []
    for fingerprint in sorted(_collect_signing_keys(provider.audit)):
        trust = describe_key_trust(get_key_trust(review.context.policy, provider.address, fingerprint))
        signers.append(fingerprint[-16:] + (f" ({trust})" if trust else ""))
    signers += [
        f"{signing.signature.signer.label} ({signing.signature.scheme}, trusted by {signing.signature.rule})"
        for signing in collect_other_signings(review.context, provider.audit)
        if signing.signature.counts
    ]
    if not signers:
        return (
            "signature not verified"
            if get_signing_status(provider.audit) is Signing.UNKNOWN
            else "no accepted signature"
        )
    # The signature covers the release, which is not the same as covering every hash in this entry.
    covered = any(row.locked and row.disposition.signed_by_fingerprints for row in provider.rows)
    prefix = (
        "signed by"
        if covered and provider.exit_code is ExitCode.OK and not provider.approved_count
        else "release signed by"
    )
    return f"{prefix} {' and '.join(dict.fromkeys(signers))}"


def _describe_platforms(provider: ProviderReview) -> str:
    """List the platforms with a confirmed hash, separating those whose h1 `init` would still have to add."""
    rows = [row for row in provider.rows if row.verdict is Verdict.CONFIRMED]
    with_h1 = {platform for row in rows if row.hash.scheme == H1 for platform in row.platforms}
    zh_only = {platform for row in rows for platform in row.platforms} - with_h1
    parts = [
        prefix + ", ".join(map(str, sorted(platforms, key=by_popularity)))
        for prefix, platforms in (("", with_h1), ("zh but no confirmed h1 for ", zh_only))
        if platforms
    ]
    return f"platforms: {'; '.join(parts) or 'none confirmed'}"
