"""Build the start of a report: the changes from the base, or else the providers or lock files checked."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.entry_summaries import summarize_entry
from lockwarden.core.reports.model.findings import sort_providers
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.reports.model.headline import format_verdict_counts
from lockwarden.core.reports.model.release_groups import (
    Edit,
    ReleaseGroup,
    Variant,
    group_entries,
    list_root_entries,
    summarize_roots,
)
from lockwarden.core.reports.model.report import Item, Mark, Section
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.text.changes import describe_base
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.checks.release_age import describe_age
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import list_signer_fingerprints
from lockwarden.core.review.signers.other_signatures import collect_other_signings
from lockwarden.core.review.signers.signing import Signing, get_signing_status
from lockwarden.core.review.signers.trusted_keys import get_key_standing
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Severity
from lockwarden.core.values.amounts import format_count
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
_ATTENTION_MARKS: Final = {
    Attention.FAILED: Mark.FAILED,
    Attention.INCOMPLETE: Mark.UNCHECKED,
    Attention.WARNING: Mark.WARNING,
    Attention.PENDING: Mark.UNCHECKED,
    Attention.PASSED: Mark.PASSED,
}
_MAX_PATHS: Final = 5
_MAX_EXPANDED_ITEMS: Final = 10
_MAX_RELEASES: Final = 12
_MAX_PASSED_RELEASES: Final = 6


def build_overview(result: RunResult, names: ProviderNames, *, verbose: bool) -> Iterator[Section]:
    by_base: defaultdict[str, list[Review]] = defaultdict(list)
    without_base: list[Review] = []
    items: list[Item] = []
    for file in result.files:
        if file.review is not None and file.review.context.can_compare:
            by_base[describe_base(file.review.context.sides)].append(file.review)
        elif file.review is None or (len(result.files) == 1 and not file.review.providers):
            items.append(_summarize_file(file))
        elif len(result.files) == 1:
            items += (_summarize_provider(file.review, provider, names) for provider in sort_providers(file.review))
        else:
            without_base.append(file.review)
            items += [_summarize_file(file)] if verbose else []
    for base, reviews in by_base.items():
        subject = reviews[0].lock_file.path if len(reviews) == 1 else format_count(len(reviews), "lock file")
        yield Section(f"{subject} compared with {base}", tuple(_list_changes(reviews, names, verbose=verbose)))
    yield Section("", tuple(_list_releases(_group(without_base), names, verbose=verbose)))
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
    return Item(names[provider.address], columns, _ATTENTION_MARKS[summarize_entry(review, provider).attention])


def _group(reviews: Iterable[Review]) -> list[ReleaseGroup]:
    return group_entries(entry for review in reviews for entry in list_root_entries(review))


def _list_releases(groups: Sequence[ReleaseGroup], names: ProviderNames, *, verbose: bool) -> Iterator[Item]:
    """List the releases that need attention and the most used of the others. Count the rest."""
    flagged = sum(group.attention is not Attention.PASSED for group in groups)
    limit = len(groups) if verbose else min(max(flagged, _MAX_PASSED_RELEASES), _MAX_RELEASES)
    if len(groups) == limit + 1:
        limit += 1  # The count would take the same space as the release.
    for group in groups[:limit]:
        first = group.variants[0].entries[0]
        assert first.provider is not None  # noqa: S101 - only a comparison with a base has removed entries
        status = ", ".join(group.findings) or _describe_signers(first.review, first.provider)
        columns = (group.versions, format_count(group.root_count, "root"), status)
        details = tuple(_describe_variant(variant) for variant in group.variants) if verbose else ()
        yield Item(names[group.key.address], columns, _ATTENTION_MARKS[group.attention], details)
    if rest := Counter(group.attention for group in groups[limit:]):
        counts = ", ".join(f"{count} {attention.label}" for attention, count in rest.items())
        yield Item(f"Other releases: {counts} (`-v` lists every release and lock file)")


def _describe_variant(variant: Variant) -> str:
    provider = variant.entries[0].provider
    hashes = format_count(len(provider.entry.hash_set) if provider else 0, "hash", "hashes")
    return f"{', '.join((hashes, *variant.summary.findings))}: {summarize_roots(variant.paths, None)}"


def _list_changes(reviews: Sequence[Review], names: ProviderNames, *, verbose: bool) -> Iterator[Item]:
    """Yield each change once with the roots that make it, then count what is unchanged."""
    has_several = len(reviews) > 1
    for group in _group(reviews):
        key = group.key
        if key.edit is Edit.NONE:
            continue
        roots = (format_count(group.root_count, "root"),) if has_several else ()
        mark = Mark.NOTE if key.edit is Edit.REMOVED else _ATTENTION_MARKS[group.attention]
        details = _describe_group(group, None if verbose else _MAX_PATHS, name_roots=has_several)
        yield Item(names[key.address], (group.versions, *roots), mark, tuple(details))
    if has_several:
        unchanged, noun = sum(not review.changed for review in reviews), "lock file"
    else:
        (review,) = reviews
        unchanged, noun = len(review.skipped) + sum(not provider.changes for provider in review.providers), "provider"
    if unchanged:
        yield Item(f"{format_count(unchanged, noun)} unchanged")


def _describe_group(group: ReleaseGroup, max_paths: int | None, *, name_roots: bool) -> Iterator[str]:
    """Yield the details that all roots share. Then yield the others, under the roots that they apply to."""
    paths_by_details: defaultdict[tuple[str, ...], list[str]] = defaultdict(list)
    for variant in group.variants:
        for entry in variant.entries:
            changes = [] if entry.provider is None else _describe_change(entry.review, entry.provider)
            findings = [", ".join(variant.summary.findings)] if name_roots and variant.summary.findings else []
            paths_by_details[*findings, *changes].append(entry.path)
    first, *others = paths_by_details
    shared = [line for line in first if all(line in details for details in others)]
    yield from shared
    for details, paths in paths_by_details.items() if name_roots else ():
        own = "; ".join(line for line in details if line not in shared)
        yield f"in {summarize_roots(paths, max_paths)}{f': {own}' if own else ''}"


def _describe_change(review: Review, provider: ProviderReview) -> list[str]:
    entry = provider.entry
    previous = [(side, old) for side in review.context.sides if (old := side.get_previous_entry(provider.address))]
    other_versions = [(side, old) for side, old in previous if old.version != entry.version]
    signers = _describe_signers(review, provider)
    if keys := list_signer_fingerprints(provider.audit):
        old_keys = {str(old.version): list_signer_fingerprints(side.find_audit(old)) for side, old in other_versions}
        signers = ", ".join([signers, *(_compare_keys(keys, old_keys[name], name) for name in old_keys)])

    if other_versions and provider.audit is not None and (age := describe_age(provider.audit, review.context.now)):
        signers += f", {age}"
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
    return details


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
    for fingerprint in sorted(list_signer_fingerprints(provider.audit)):
        standing = get_key_standing(review.context.policy, provider.address, fingerprint)
        signers.append(f"{fingerprint[-16:]} ({standing.text})")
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
