"""Collect the findings of a check that is still running, for a slow run and for one that is interrupted.

Results are evaluated only when they are needed, so a short run does no extra work.
"""

import asyncio
from collections import deque
from collections.abc import Callable, Hashable, Iterable, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.plan import plan_audit
from lockwarden.core.audit.requested_platforms import add_policy_platforms, resolve_platforms
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.commands.loading import LoadedState
from lockwarden.core.evidence.events import AuditEvent, EarlierAudited, ProviderAudited, ProviderPartlyAudited
from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.reports.model.problems import ProblemKey, group_problems
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.batch_evaluation import BatchEvaluator
from lockwarden.core.review.final_errors import keep_final_errors
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress, Severity

_POLL_SECONDS: Final = 0.2

ProblemGroup = Sequence[LocatedFinding]
"""The findings of one problem, which several lock files can share."""


class _Entry(NamedTuple):
    path: str
    provider: ProviderReview
    is_finished: bool


class PartialCheck:
    def __init__(self, state: LoadedState, options: AuditOptions, runtime: Runtime) -> None:
        self._state = state
        self._options = options
        self._runtime = runtime
        self._events: deque[ProviderAudited | ProviderPartlyAudited] = deque()
        self._earlier: list[Audit] = []
        self._entries: dict[tuple[str, ProviderAddress], _Entry] = {}
        self._new_failures: list[FileResult] = []
        self._reported: set[Hashable] = set()

    def record(self, event: AuditEvent) -> None:
        if isinstance(event, ProviderAudited | ProviderPartlyAudited):
            self._events.append(event)
        elif isinstance(event, EarlierAudited):
            self._earlier += event.audits

    def add_configurations(self, state: LoadedState) -> None:
        """Take the problems of the lock files themselves from a state that includes their configurations."""
        self._state = state
        self._new_failures += self._list_file_results()

    async def report_errors(self, on_errors: Callable[[Sequence[ProblemGroup]], None]) -> None:
        """Pass on each error once, as soon as it is final. Runs until it is cancelled."""
        while True:
            while self._events:
                self._evaluate(self._events.popleft())
                await asyncio.sleep(0)  # A release can have thousands of roots, and the downloads must go on.
            if errors := self._take_new_errors():
                on_errors(errors)
            await asyncio.sleep(_POLL_SECONDS)

    def list_problems(self) -> list[ProblemGroup]:
        """Return all errors so far, and the warnings that no unfinished audit can change. Most severe first."""
        while self._events:
            self._evaluate(self._events.popleft())
        entries = list(self._entries.values())
        unfinished = {id(entry.provider) for entry in entries if not entry.is_finished}

        def is_final(located: LocatedFinding) -> bool:
            if id(located.provider) in unfinished:
                return located.finding.severity is Severity.ERROR
            return located.finding.severity is not Severity.NOTE

        groups = group_problems([*self._list_file_results(), *map(self._build_entry_result, entries)]).values()
        final_groups = (list(filter(is_final, group)) for group in groups)
        return [group for group in final_groups if group]

    def _take_new_errors(self) -> list[ProblemGroup]:
        failures, self._new_failures = self._new_failures, []
        errors = {key: group for key, group in group_problems(failures).items() if key.severity is Severity.ERROR}
        new: list[ProblemGroup] = [group for key, group in errors.items() if _identify(key) not in self._reported]
        self._reported.update(map(_identify, errors))
        return new

    def _evaluate(self, event: ProviderAudited | ProviderPartlyAudited) -> None:
        audit = event.audit
        is_finished = isinstance(event, ProviderAudited) and not event.is_cancelled
        for path in sorted(event.paths or ()):
            review, evaluator = self._reviews[path]
            entry = review.lock_file.entry(audit.address)
            assert entry is not None  # noqa: S101 - the event names only the files that lock the release
            choice = add_policy_platforms(self._options.platforms, [review.context])
            context = review.context.with_audits(self._earlier)
            provider = evaluator.review(entry, audit, platforms=resolve_platforms(choice, audit), context=context)
            if not is_finished:
                provider = keep_final_errors(provider, audit)
            result = self._entries[path, audit.address] = _Entry(path, provider, is_finished)
            if provider.has_failed:
                self._new_failures.append(self._build_entry_result(result))

    @cached_property
    def _reviews(self) -> dict[str, tuple[Review, BatchEvaluator]]:
        """A review without providers for each readable lock file, by path."""
        readable = [(file.lock_file, file.context) for file in self._state.files if file.lock_file is not None]
        reviews = {}
        for group in plan_audit(readable, self._options, self._runtime):
            evaluator = BatchEvaluator(group.settings)
            for lock_file, context in group.files:
                review = Review(
                    lock_file=lock_file, settings=group.settings, platforms=frozenset(), providers=(), context=context
                )
                reviews[lock_file.path] = review, evaluator
        return reviews

    def _build_entry_result(self, entry: _Entry) -> FileResult:
        review, _ = self._reviews[entry.path]
        only_entry = Review(
            lock_file=review.lock_file, settings=review.settings, platforms=frozenset(), providers=(entry.provider,)
        )
        return FileResult(path=entry.path, review=only_entry)

    def _list_file_results(self) -> Iterable[FileResult]:
        """Yield the problems that need no source. An unreadable file was reported when it was loaded."""
        for file in self._state.files:
            if file.lock_file is not None and file.context.problems:
                yield FileResult(path=file.path, problems=file.context.problems)
        yield from self._state.unlocked_roots


def _identify(key: ProblemKey) -> Hashable:
    # The details of a release's error can grow with each download, which does not make it a new error.
    if key.release is None:
        return key
    return key.code, key.release
