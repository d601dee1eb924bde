"""The status and the first sentence of a root, a release and a run.

The TUI, its previews and the text reports take their ticks from here, so that they cannot disagree.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.reports.model.commit_concerns import iter_root_rejections
from lockwarden.core.reports.model.concerns import (
    ATTENTION_BY_EXIT_CODE,
    Attention,
    Concern,
    convert_problem,
    fold_concerns,
    sort_concerns,
)
from lockwarden.core.reports.model.entry_summaries import EntrySummarizer, HashCounts, collect_approved_hashes
from lockwarden.core.reports.model.problems import (
    ProblemKey,
    fold_keys,
    fold_problems,
    format_tally,
    identify_file_findings,
)
from lockwarden.core.reports.model.release_groups import (
    ReleaseGroup,
    ReleaseKey,
    RootEntry,
    Variant,
    group_entries,
    list_root_entries,
    summarize_roots,
)
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.review import Review
from lockwarden.core.values import Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count, summarize_names

OLD_PROBLEM: Final = "already at the base"
_MAX_NAMED_ROOTS: Final = 2
_MAX_NAMED_PROVIDERS: Final = 3
_LABELS: Final = {
    Attention.FAILED: "Failed",
    Attention.INCOMPLETE: "Incomplete",
    Attention.WARNING: "Passed",
    Attention.PENDING: "Checking",
    Attention.PASSED: "Passed",
}


class SharedConcern(NamedTuple):
    """One problem, with the lock files that have it."""

    concern: Concern
    release: ReleaseKey | None
    """None if the problem is not about a locked provider."""
    paths: tuple[str, ...]
    is_old: bool = False
    """Whether only roots that the change does not affect have the problem."""

    def describe(self) -> str:
        """Return text such as "envs/prod: a hash matches no package (acme/widget 1.2.3)"."""
        if self.is_old:
            return f"{self._describe_problem()}, {OLD_PROBLEM}"
        return self._describe_problem()

    def _describe_problem(self) -> str:
        roots = summarize_roots(self.paths, _MAX_NAMED_ROOTS)
        place = "" if roots == "." else f"{roots}: "
        if self.release is None:
            return f"{place}{self.concern.phrase}"
        address = self.release.address
        release = f"{address.namespace}/{address.type} {self.release.version}"
        if self.concern.is_about_release:
            return f"{release}: {self.concern.phrase}"
        return f"{place}{self.concern.phrase} ({release})"


class Summary(Struct, frozen=True, kw_only=True):
    attention: Attention
    problems: tuple[SharedConcern, ...] = ()
    """Most urgent first."""
    counted: frozenset[ProblemKey] = frozenset()
    """The errors and warnings that the result line and the TUI's header count."""
    settled: frozenset[ProblemKey] = frozenset()
    """The warnings that merged approvals cover in at least one root."""
    counts: HashCounts = HashCounts()
    is_pending: bool = False
    """Whether any entry is still being audited."""
    rests_on_mirror: bool = False
    rests_on_proxy: bool = False
    has_partly_compared_mirror: bool = False

    @property
    def label(self) -> str:
        """One word for the exit code. A warning is not a pass while audits are pending."""
        if self.is_pending and self.attention is Attention.WARNING:
            return _LABELS[Attention.PENDING]
        return _LABELS[self.attention]

    @property
    def tally(self) -> str:
        """Text such as "2 errors, 1 warning". A problem that several roots share counts once."""
        return format_tally(self.counted)

    @property
    def settled_tally(self) -> str:
        """Text such as "2 findings settled by approval". A warning that is open in any root is not settled."""
        if settled := self.settled - self.counted:
            return f"{format_count(len(settled), 'finding')} settled by approval"
        return ""

    @property
    def changes_to_review(self) -> int:
        """The number of warnings that describe the change, but are not findings of this run."""
        warnings = (problem.concern for problem in self.problems if problem.concern.attention is Attention.WARNING)
        return sum(concern.keys.isdisjoint(self.counted) for concern in warnings)

    @property
    def caveats(self) -> tuple[str, ...]:
        """The limits of a pass."""
        caveats = list(self.counts.caveats)
        if self.rests_on_mirror:
            caveats.append("origin registry not checked")
        elif self.rests_on_proxy:
            caveats.append("checked only against a registry proxy")
        return tuple(caveats)

    @property
    def sentence(self) -> str:
        """The most urgent problem or, if there is none, what was confirmed. Has no full stop."""
        if not self.problems:
            return self.counts.describe() if self.counts.total else "no hashes were checked"
        first, *others = self.problems
        if others:
            return f"{first.describe()}, and {format_count(len(others), 'more finding')}"
        return first.describe()


class RootProblems(NamedTuple):
    """The problems of a lock file or a root that belong to none of the audited entries."""

    path: str
    concerns: tuple[Concern, ...]
    counted: frozenset[ProblemKey] = frozenset()
    is_unaffected: bool = False
    """Whether the change since the base leaves the root alone."""


def is_old_problem(attention: Attention, *, is_unaffected: bool) -> bool:
    """An incomplete check is no problem of the base, wherever it shows."""
    return is_unaffected and attention in (Attention.FAILED, Attention.WARNING)


def list_root_problems(file: FileResult, *, folds: bool = True) -> RootProblems:
    concerns = list(map(convert_problem, file.problems))
    if file.review is not None:
        concerns += _iter_context_concerns(file.review)
    findings = identify_file_findings(file)
    counted = {key for key, finding in findings if finding.severity is not Severity.NOTE and finding.ignored_by is None}
    folded = {}
    if folds and counted:
        folded = fold_problems(findings)
    shown = fold_concerns(sort_concerns(concerns), folded)
    return RootProblems(file.path, shown, frozenset(fold_keys(counted, folded)), file.is_unaffected)


def _iter_context_concerns(review: Review) -> Iterator[Concern]:
    context = review.context
    if problems := review.problems:
        audited = {str(provider.address) for provider in review.providers}
        yield from (_describe_root_problem(problem) for problem in problems if problem.subject not in audited)
    yield from iter_root_rejections(context)


def _describe_root_problem(problem: Problem) -> Concern:
    concern = convert_problem(problem)
    if not problem.unlocked_providers:
        return concern
    names = (f"{address.namespace}/{address.type}" for address in problem.unlocked_providers)
    return replace(concern, phrase=f"{concern.phrase} ({summarize_names(names, _MAX_NAMED_PROVIDERS)})")


def summarize(groups: Sequence[ReleaseGroup], roots: Sequence[RootProblems] = ()) -> Summary:
    """Summarise any set of releases, together with the problems that belong to no release."""
    unaffected = {root.path for root in roots if root.is_unaffected}
    problems = _share_concerns(_iter_concerns(groups, roots), unaffected)
    variants = [variant for group in groups for variant in group.variants]
    statuses = [variant.summary.attention for variant in variants]
    statuses += (problem.concern.attention for problem in problems)
    return Summary(
        attention=min(statuses, default=Attention.PASSED),
        problems=problems,
        counted=frozenset().union(
            *(variant.summary.counted for variant in variants), *(root.counted for root in roots)
        ),
        settled=frozenset().union(*(variant.summary.settled for variant in variants)),
        counts=_add_up_counts(variants),
        is_pending=any(variant.is_pending for variant in variants),
        rests_on_mirror=any(variant.summary.rests_on_mirror for variant in variants),
        rests_on_proxy=any(variant.summary.rests_on_proxy for variant in variants),
        has_partly_compared_mirror=any(variant.summary.has_partly_compared_mirror for variant in variants),
    )


def _add_up_counts(variants: Sequence[Variant]) -> HashCounts:
    total = confirmed = reported = left_to_ci = 0
    for variant in variants:
        counts, entries = variant.summary.counts, len(variant.entries)
        total += counts.total * entries
        confirmed += counts.confirmed * entries
        reported += counts.reported * entries
        left_to_ci += counts.left_to_ci * entries
    # One approval covers a hash in every root, so a sum would overstate what was approved.
    approved = [variant for variant in variants if variant.summary.counts.approved]
    distinct = len(collect_approved_hashes(variant.entries[0].provider for variant in approved))
    locked = sum(variant.summary.counts.approved * len(variant.entries) for variant in approved)
    return HashCounts(
        total=total,
        confirmed=confirmed,
        reported=reported,
        left_to_ci=left_to_ci,
        approved=distinct,
        approved_repeats=locked - distinct,
        approved_files=len({path for variant in approved for path in variant.paths}),
    )


def summarize_release(group: ReleaseGroup) -> Summary:
    return summarize([group])


def summarize_root(file: FileResult, summarizer: EntrySummarizer | None = None) -> Summary:
    return summarize_files([file], summarizer)


def summarize_run(result: RunResult, summarizer: EntrySummarizer | None = None) -> Summary:
    summary = summarize_files((*result.files, *result.unlocked_roots, *result.rule_files), summarizer)
    # Module findings are not concerns of a lock file, but they are counted and decide the exit code.
    return replace(
        summary,
        attention=min(summary.attention, ATTENTION_BY_EXIT_CODE[result.exit_code]),
        counted=summary.counted.union(_iter_module_problems(result)),
    )


def _iter_module_problems(result: RunResult) -> Iterator[ProblemKey]:
    if result.modules is None:
        return
    from lockwarden.core.reports.model.module_findings import collect_module_findings

    # Each finding is about one call, so none repeats another.
    for index, located in enumerate(collect_module_findings(result.modules)):
        yield ProblemKey(code=located.finding.code, severity=located.finding.severity, details=index)


def summarize_files(files: Iterable[FileResult], summarizer: EntrySummarizer | None = None) -> Summary:
    summarizer = summarizer or EntrySummarizer()
    entries: list[RootEntry] = []
    roots = []
    statuses = []
    for file in files:
        if file.review is not None:
            entries += list_root_entries(file.review, summarizer=summarizer)
        roots.append(list_root_problems(file, folds=summarizer.folds))
        statuses.append(ATTENTION_BY_EXIT_CODE[file.exit_code])
    summary = summarize(group_entries(entries), roots)
    return replace(summary, attention=min([summary.attention, *statuses]))


def _iter_concerns(groups: Sequence[ReleaseGroup], roots: Sequence[RootProblems]) -> Iterator[SharedConcern]:
    for group in groups:
        for variant in group.variants:
            for concern in variant.summary.concerns:
                yield SharedConcern(concern, group.key, tuple(variant.paths))
    for root in roots:
        for concern in root.concerns:
            yield SharedConcern(concern, None, (root.path,))


def _share_concerns(concerns: Iterable[SharedConcern], unaffected: set[str]) -> tuple[SharedConcern, ...]:
    """Merge the concerns about one problem, such as an outage that affects every release. Sort them by urgency."""
    firsts: dict[Hashable, SharedConcern] = {}
    paths: dict[Hashable, dict[str, None]] = {}
    for shared in concerns:
        identity = shared.concern.identity
        firsts.setdefault(identity, shared)
        paths.setdefault(identity, {}).update(dict.fromkeys(shared.paths))
    merged = []
    for identity, first in firsts.items():
        is_old = is_old_problem(first.concern.attention, is_unaffected=paths[identity].keys() <= unaffected)
        merged.append(first._replace(paths=tuple(paths[identity]), is_old=is_old))
    return tuple(sorted(merged, key=lambda shared: (shared.concern.attention, shared.is_old)))
