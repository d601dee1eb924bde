"""The status and the first sentence of a root, a release and a run.

The TUI, its previews and the reports all take their ticks from here, so that they cannot disagree.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.model.concerns import (
    ATTENTION_BY_EXIT_CODE,
    Attention,
    Concern,
    convert_problem,
    sort_concerns,
)
from lockwarden.core.reports.model.entry_summaries import EntrySummarizer, HashCounts, add_up_counts
from lockwarden.core.reports.model.release_groups import (
    ReleaseGroup,
    ReleaseKey,
    RootEntry,
    group_entries,
    list_root_entries,
    summarize_roots,
)
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.amounts import format_count, summarize_names

_MAX_NAMED_ROOTS: Final = 2
_MAX_NAMED_PROVIDERS: Final = 3
_LABELS: Final = {
    Attention.FAILED: "Failed",
    Attention.INCOMPLETE: "Incomplete",
    Attention.WARNING: "Passed",
    Attention.PENDING: "Checking",
    Attention.PASSED: "Passed",
}
_NOUNS: Final = {Attention.FAILED: "error", Attention.INCOMPLETE: "unfinished check", Attention.WARNING: "warning"}


class SharedConcern(NamedTuple):
    """One problem, with the lock files that have it."""

    concern: Concern
    release: ReleaseKey | None
    """None if the problem is not about a locked provider."""
    paths: tuple[str, ...]

    def describe(self) -> str:
        """Return text such as "envs/prod: a hash matches no package (acme/widget 1.2.3)"."""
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
    counts: HashCounts = HashCounts()
    is_pending: bool = False
    """Whether any entry is still being audited."""
    rests_on_proxy: bool = False

    @property
    def label(self) -> str:
        """One word for the exit code. A warning is not a pass while audits are pending."""
        if self.is_pending and self.attention is Attention.WARNING:
            return _LABELS[Attention.PENDING]
        return _LABELS[self.attention]

    @property
    def tally(self) -> str:
        """Text such as "2 errors, 1 warning". A problem that several roots share counts once."""
        counts = Counter(problem.concern.attention for problem in self.problems)
        return ", ".join(format_count(counts[level], noun) for level, noun in _NOUNS.items() if counts[level])

    @property
    def caveats(self) -> tuple[str, ...]:
        """The limits of a pass."""
        caveats = list(self.counts.caveats)
        if any(problem.concern.code is ProblemCode.MIRROR_ONLY for problem in self.problems):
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
            return f"{first.describe()}, and {format_count(len(others), 'more problem')}"
        return first.describe()


def list_root_concerns(review: Review) -> tuple[Concern, ...]:
    """Return the concerns of a lock file that belong to none of its audited entries."""
    context = review.context
    concerns = []
    if context.problems:
        audited = {str(provider.address) for provider in review.providers}
        concerns += [_describe_root_problem(problem) for problem in context.problems if problem.subject not in audited]

    # Without a base, the TUI shows uncommitted changes but does not enforce HEAD. Say what the commit hook would do.
    if context.view_only and context.committed is not None:
        for problem in context.committed.problems:
            if problem.severity is Severity.ERROR and problem not in context.problems:
                consequence = "`lockwarden check --base HEAD` would fail on this change"
                concern = _describe_root_problem(problem)
                concerns.append(replace(concern, attention=Attention.WARNING, consequence=consequence))
    return sort_concerns(concerns)


def _describe_root_problem(problem: Problem) -> Concern:
    """Name the provider in the phrase, so that roots that lack different providers have different problems."""
    concern = convert_problem(problem)
    if not problem.unlocked_providers:
        return concern
    names = (f"{address.namespace}/{address.type}" for address in problem.unlocked_providers)
    return replace(concern, phrase=f"{concern.phrase} ({summarize_names(names, _MAX_NAMED_PROVIDERS)})")


def summarize(groups: Sequence[ReleaseGroup], root_concerns: Iterable[tuple[str, Concern]] = ()) -> Summary:
    """Summarise any set of releases, together with the (lock file, concern) pairs that belong to no release."""
    problems = _drop_repeated_causes(problem for group in groups for problem in _list_release_problems(group))
    problems += _share_root_concerns(root_concerns)
    problems.sort(key=lambda problem: problem.concern.attention)

    variants = [variant for group in groups for variant in group.variants]
    statuses = [variant.summary.attention for variant in variants]
    statuses += (problem.concern.attention for problem in problems)
    return Summary(
        attention=min(statuses, default=Attention.PASSED),
        problems=tuple(problems),
        counts=add_up_counts((variant.summary.counts, len(variant.entries)) for variant in variants),
        is_pending=any(variant.is_pending for variant in variants),
        rests_on_proxy=any(variant.summary.rests_on_proxy for variant in variants),
    )


def summarize_release(group: ReleaseGroup) -> Summary:
    return summarize([group])


def summarize_root(file: FileResult, summarizer: EntrySummarizer | None = None) -> Summary:
    return summarize_files([file], summarizer)


def summarize_run(result: RunResult, summarizer: EntrySummarizer | None = None) -> Summary:
    summary = summarize_files((*result.files, *result.unlocked_roots), summarizer)
    # Module findings are not concerns of a lock file, but they still decide the exit code.
    return replace(summary, attention=min(summary.attention, ATTENTION_BY_EXIT_CODE[result.exit_code]))


def summarize_files(files: Iterable[FileResult], summarizer: EntrySummarizer | None = None) -> Summary:
    summarizer = summarizer or EntrySummarizer()
    entries: list[RootEntry] = []
    root_concerns: list[tuple[str, Concern]] = []
    statuses = []
    for file in files:
        concerns = sort_concerns(map(convert_problem, file.problems))
        if file.review is not None:
            entries += list_root_entries(file.review, summarizer=summarizer)
            concerns += list_root_concerns(file.review)
        root_concerns += ((file.path, concern) for concern in concerns)
        statuses.append(ATTENTION_BY_EXIT_CODE[file.exit_code])
    summary = summarize(group_entries(entries), root_concerns)
    return replace(summary, attention=min([summary.attention, *statuses]))


def _list_release_problems(group: ReleaseGroup) -> list[SharedConcern]:
    concerns: dict[object, Concern] = {}
    paths: dict[object, dict[str, None]] = {}
    for variant in group.variants:
        for concern in variant.summary.concerns:
            concerns.setdefault(concern.identity, concern)
            paths.setdefault(concern.identity, {}).update(dict.fromkeys(variant.paths))
    return [SharedConcern(concern, group.key, tuple(paths[identity])) for identity, concern in concerns.items()]


def _drop_repeated_causes(problems: Iterable[SharedConcern]) -> list[SharedConcern]:
    """Count a cause once if it affects several releases, such as an outage or one unofficial key."""
    distinct: dict[object, SharedConcern] = {}
    for index, problem in enumerate(problems):
        concern = problem.concern
        cause = (concern.identity, concern.cause or concern.sentence) if concern.is_about_release else index
        distinct.setdefault(cause, problem)
    return list(distinct.values())


def _share_root_concerns(root_concerns: Iterable[tuple[str, Concern]]) -> list[SharedConcern]:
    concerns: dict[object, Concern] = {}
    paths: dict[object, dict[str, None]] = {}
    for path, concern in root_concerns:
        concerns.setdefault(concern.identity, concern)
        paths.setdefault(concern.identity, {})[path] = None
    return [SharedConcern(concern, None, tuple(paths[identity])) for identity, concern in concerns.items()]
