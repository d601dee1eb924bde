"""Collect the releases of each source from the audits of all roots. Sends no request."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec import Struct

from lockwarden.core.audit.source_selection.added_sources import add_saved_sources, declare_in_house
from lockwarden.core.audit.source_selection.configured_sources import is_served
from lockwarden.core.audit.source_selection.source_specs import SourceSpec, name_sources
from lockwarden.core.authentication.evidence.source_answers import DIRECT, Audit, SourceKind, SourceRef
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.grouping import abbreviate_addresses
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.urls.mirror_locations import comparable_location
from lockwarden.core.values.urls.parsing import format_mirror_url
from lockwarden.tui.sources.release_results import (
    Comparison,
    ReleaseResult,
    compare_packages,
    describe_unfinished,
    merge_results,
    rate_release,
)
from lockwarden.tui.state.early_facts import find_early_audit
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.progress import Progress

SourceKey = tuple[SourceKind, str]
_Release = tuple[ProviderAddress, Version]


class SourceRelease(NamedTuple):
    address: ProviderAddress
    name: str
    version: Version
    result: ReleaseResult
    root_count: int


class SourceRow(Struct, frozen=True, kw_only=True):
    ref: SourceRef
    specs: tuple[SourceSpec, ...]
    """Several installation methods or policies can name one source."""
    releases: tuple[SourceRelease, ...]
    """Worst first."""
    attention: Attention | None
    """None if the source has no problem, but was not compared enough for a tick."""
    is_draft: bool
    """Whether the user has added the source since the last audit."""

    @property
    def key(self) -> SourceKey:
        return identify_source(self.ref)

    @property
    def counts(self) -> Counter[Comparison]:
        return Counter(release.result.comparison for release in self.releases)


class SourceSummary(Struct, frozen=True, kw_only=True):
    rows: tuple[SourceRow, ...] = ()
    root_count: int = 0
    release_count: int = 0
    unfinished_count: int = 0


@lru_cache(maxsize=256)
def identify_source(source: SourceRef | SourceSpec) -> SourceKey:
    """An ID cannot identify a source, because it depends on the other sources of a root."""
    if source.kind is SourceKind.DIRECT:
        return source.kind, DIRECT
    location = source.location
    if source.kind is SourceKind.NETWORK_MIRROR:
        location = format_mirror_url(location)  # An audit has only this form.
    return source.kind, comparable_location(location)


def _may_serve(spec: SourceSpec, address: ProviderAddress) -> bool:
    """Return whether the source's patterns select the provider. Only an audit knows what a directory contains."""
    return is_served(spec, address, contains=lambda _directory, _address: False)


def summarize_sources(files: Files, draft: Sequence[SourceSpec]) -> SourceSummary:
    """Return a row for each source in the draft, then for those that policies and single roots add."""
    collector = _Collector(files)
    in_use = {identify_source(spec) for spec in files.session.sources}
    specs: defaultdict[SourceKey, list[SourceSpec]] = defaultdict(list)
    for spec in (*draft, *_list_saved_sources(draft, collector.reviews)):
        specs[identify_source(spec)].append(spec)
    # The other client's configuration and a root's vendored directory appear only in the audits.
    # There can be more of them than the list has lines, so the worst comes first.
    for key in sorted(collector.refs, key=lambda key: (collector.list_releases(key)[0].result.rank, key)):
        if key not in specs and key not in in_use:
            specs[key].append(_rebuild_spec(collector.refs[key]))

    rows = []
    refs = name_sources([same[0] for same in specs.values()])
    for ref, (key, same) in zip(refs, specs.items(), strict=True):
        releases = collector.list_releases(key)
        is_draft = not (releases or key in in_use or same[0].saved)
        attention = None
        if not is_draft:
            attention = collector.rate_source(releases)
        rows.append(SourceRow(ref=ref, specs=tuple(same), releases=releases, attention=attention, is_draft=is_draft))
    return SourceSummary(
        rows=tuple(rows),
        root_count=len(collector.reviews),
        release_count=len(collector.releases),
        unfinished_count=len(collector.unfinished),
    )


def _list_saved_sources(draft: Sequence[SourceSpec], reviews: Iterable[Review]) -> list[SourceSpec]:
    policies = {id(review.context.policy): review.context.policy for review in reviews}
    saved = (spec for policy in policies.values() for spec in add_saved_sources(draft, policy)[len(draft) :])
    return list(dict.fromkeys(saved))


def _rebuild_spec(ref: SourceRef) -> SourceSpec:
    if ref.is_origin:
        return SourceSpec(kind=ref.kind, location=DIRECT)
    if ref.kind.traits.is_remote:
        return SourceSpec(kind=ref.kind, location=ref.location)
    return SourceSpec(kind=ref.kind, location=ref.location, id=ref.id)  # The ID of a vendored directory names its root.


class _Collector:
    """Groups the results of all roots by source and release."""

    def __init__(self, files: Files) -> None:
        self.reviews: list[Review] = []
        self.refs: dict[SourceKey, SourceRef] = {}
        self.releases: set[_Release] = set()
        self.unfinished: set[_Release] = set()
        self._unfinished_result = describe_unfinished(is_running=files.progress.running)
        self._results: defaultdict[SourceKey, dict[_Release, list[ReleaseResult]]] = defaultdict(dict)
        self._compared: dict[int, tuple[Evidence, list[tuple[SourceKey, ReleaseResult]]]] = {}
        """By the ID of an audit, which many roots can share."""
        for session in files.sessions.values():
            # The review of a lock file that has become unreadable or was deleted describes its old content.
            if session.review is not None and not session.failed and not session.is_only_shown:
                self._add_root(session.review, session.sources, files.get_progress(session))
        self._names = abbreviate_addresses({address for address, _ in self.releases})

    def _add_root(self, review: Review, sources: Sequence[SourceSpec], progress: Progress) -> None:
        self.reviews.append(review)
        specs = declare_in_house(add_saved_sources(sources, review.context.policy), review.context)
        for provider in review.providers:
            release = (provider.address, provider.entry.version)
            self.releases.add(release)
            if provider.is_pending:
                self.unfinished.add(release)

            audit = provider.audit or find_early_audit(review, provider, progress)
            if audit is None:
                expected = (identify_source(spec) for spec in specs if _may_serve(spec, provider.address))
                results = dict.fromkeys(expected, self._unfinished_result)
            else:
                results = dict(self._rate_answers(audit, provider, review))
            for key, result in results.items():
                self._results[key].setdefault(release, []).append(result)

    def _rate_answers(
        self, audit: Audit, provider: ProviderReview, review: Review
    ) -> Iterator[tuple[SourceKey, ReleaseResult]]:
        evidence, compared = self._compare(audit)
        for answer, (key, packages) in zip(audit.source_answers, compared, strict=True):
            self.refs.setdefault(key, answer.source)
            result = rate_release(packages, answer, evidence, provider, review.context)
            # Only the errors of an unfinished audit are final.
            if provider.is_pending and result.attention is not Attention.FAILED:
                result = self._unfinished_result
            yield key, result

    def _compare(self, audit: Audit) -> tuple[Evidence, list[tuple[SourceKey, ReleaseResult]]]:
        if id(audit) not in self._compared:
            evidence = Evidence(audit)
            compared = [
                (identify_source(answer.source), compare_packages(evidence, answer)) for answer in audit.source_answers
            ]
            self._compared[id(audit)] = evidence, compared
        return self._compared[id(audit)]

    def list_releases(self, key: SourceKey) -> tuple[SourceRelease, ...]:
        releases = []
        for (address, version), results in self._results[key].items():
            name = self._names[address]
            if address.hostname.international:
                name += f" ({address.hostname.ascii})"  # The ASCII form exposes look-alike letters.
            merged = merge_results(list(dict.fromkeys(results)))
            releases.append(SourceRelease(address, name, version, merged, len(results)))
        return tuple(sorted(releases, key=lambda release: (release.result.rank, release.name, release.version)))

    def rate_source(self, releases: Sequence[SourceRelease]) -> Attention | None:
        results = [release.result for release in releases]
        # Until an audit has ended, it may still turn out to use this source.
        if self.unfinished:
            results.append(self._unfinished_result)
        worst = min((result.attention for result in results), default=None)
        has_match = any(result.comparison is Comparison.MATCH for result in results)
        is_partly_compared = any(result.skipped for result in results)
        if worst is Attention.PASSED and (is_partly_compared or not has_match):
            return None
        return worst
