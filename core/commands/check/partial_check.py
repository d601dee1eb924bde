"""Collect the findings of a check that is still running, for a slow run and for one that is interrupted.

Results are evaluated only when they are needed, so a short run does no extra work.
"""

import asyncio
import time
from collections.abc import Callable, Hashable, Iterator, Sequence
from functools import cache, cached_property, partial
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.plan import plan_audit
from lockwarden.core.audit.release_scope.requested_platforms import add_policy_platforms, resolve_platforms
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import (
    AuditEvent,
    EarlierAudited,
    ProviderAudited,
    ProviderPartlyAudited,
)
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.commands.loading.state import LoadedState
from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.reports.model.problems import ProblemKey, group_problems
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.evaluation.final_errors import keep_final_errors
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ClientSettings, Severity

_POLL_SECONDS: Final = 0.2

ProblemGroup = Sequence[LocatedFinding]
"""The findings of one problem, which several lock files can share."""
_Result = ProviderAudited | ProviderPartlyAudited


class PartialCheck:
    def __init__(self, state: LoadedState, options: AuditOptions, runtime: Runtime) -> None:
        self._state = state
        self._options = options
        self._runtime = runtime
        self._results: dict[Hashable, _Result] = {}
        """The latest result of each release."""
        self._unseen: dict[Hashable, _Result] = {}
        """The results that `report_errors` has not evaluated yet."""
        self._earlier: list[Audit] = []
        self._new_failures: list[FileResult] = []
        self._reported: set[Hashable] = set()

    def record(self, event: AuditEvent) -> None:
        if isinstance(event, ProviderPartlyAudited) and event.is_progress:
            return
        if isinstance(event, ProviderAudited | ProviderPartlyAudited):
            release = event.audit.address, event.audit.version, event.paths
            self._results[release] = self._unseen[release] = event
        elif isinstance(event, EarlierAudited):
            self._earlier += event.audits

    def add_configurations(self, state: LoadedState) -> None:
        """Take the problems of the lock files themselves from a state that includes their configurations."""
        self._state = state
        self._new_failures += self._iter_file_results()

    async def report_errors(self, on_errors: Callable[[Sequence[ProblemGroup]], None]) -> None:
        """Pass on each error once, as soon as it is final. Runs until it is cancelled."""
        while True:
            for release in list(self._unseen):
                started_at = time.monotonic()
                self._new_failures += self._iter_failures(self._unseen.pop(release))
                # The report repeats this work. Leave half of the time to the audit, which may be about to finish.
                await asyncio.sleep(time.monotonic() - started_at)
            if errors := self._take_new_errors():
                on_errors(errors)
            await asyncio.sleep(_POLL_SECONDS)

    def list_problems(self) -> list[ProblemGroup]:
        """Return all errors so far, and the warnings that no unfinished audit can change. Most severe first."""
        finished = list(self._iter_file_results())
        unfinished: list[FileResult] = []
        for result in self._results.values():
            if _is_finished(result):
                finished += map(self._create_evaluation(result), sorted(result.paths or ()))
            else:
                unfinished += self._iter_failures(result)

        problems = group_problems([*finished, *unfinished])
        errors = [group for key, group in problems.items() if key.severity is Severity.ERROR]
        warnings = [group for key, group in group_problems(finished).items() if key.severity is Severity.WARNING]
        return [*errors, *warnings]

    def _take_new_errors(self) -> list[ProblemGroup]:
        failures, self._new_failures = self._new_failures, []
        errors = {key: group for key, group in group_problems(failures).items() if key.severity is Severity.ERROR}
        new: list[ProblemGroup] = [group for key, group in errors.items() if _identify(key) not in self._reported]
        self._reported.update(map(_identify, errors))
        return new

    def _iter_failures(self, result: _Result) -> Iterator[FileResult]:
        """Yield the entries that have a final error. Of many equal entries that have none, only one is evaluated."""
        evaluate = self._create_evaluation(result)
        without_error: set[Hashable] = set()
        for path in sorted(result.paths or ()):
            variant = _identify_variant(*self._find_entry(result, path), result.audit)
            if variant in without_error:
                continue
            evaluated = evaluate(path)
            if evaluated.exit_code is ExitCode.FINDINGS:
                yield evaluated
            else:
                without_error.add(variant)

    def _create_evaluation(self, result: _Result) -> Callable[[str], FileResult]:
        """Return a function that evaluates the result for a path. Its cache is not kept, as reviews can be large."""
        return partial(self._evaluate, result, cache(BatchEvaluator))

    def _evaluate(
        self, result: _Result, get_evaluator: Callable[[ClientSettings], BatchEvaluator], path: str
    ) -> FileResult:
        """Return the review of one entry, without the problems of its file."""
        audit = result.audit
        review = self._reviews[path]
        evaluator = get_evaluator(review.settings)
        entry, context = self._find_entry(result, path)
        platforms = resolve_platforms(add_policy_platforms(self._options.platforms, [context]), audit)
        provider = evaluator.review(entry, audit, platforms=platforms, context=context.with_audits(self._earlier))
        if not _is_finished(result):
            provider = keep_final_errors(provider, audit)
        return FileResult(path=path, review=replace(review, providers=(provider,), context=EMPTY_CONTEXT))

    def _find_entry(self, result: _Result, path: str) -> tuple[LockedProvider, ReviewContext]:
        review = self._reviews[path]
        entry = review.lock_file.entry(result.audit.address)
        assert entry is not None  # noqa: S101 - a result names only the files that lock its release
        return entry, review.context

    @cached_property
    def _reviews(self) -> dict[str, Review]:
        """A review without providers for each readable lock file, by path."""
        readable = [(file.lock_file, file.context) for file in self._state.files if file.lock_file is not None]
        reviews = {}
        for group in plan_audit(readable, self._options, self._runtime):
            for lock_file, context in group.files:
                reviews[lock_file.path] = Review(
                    lock_file=lock_file, settings=group.settings, platforms=frozenset(), providers=(), context=context
                )
        return reviews

    def _iter_file_results(self) -> Iterator[FileResult]:
        """Yield the problems that need no source. An unreadable file was reported when it was loaded."""
        for file in self._state.files:
            if file.lock_file is not None and file.context.problems:
                yield FileResult(path=file.path, problems=file.context.problems)
        yield from self._state.unlocked_roots


def _is_finished(result: _Result) -> bool:
    return isinstance(result, ProviderAudited) and not result.is_cancelled


def _identify_variant(entry: LockedProvider, context: ReviewContext, audit: Audit) -> Hashable:
    """Return a value that is equal for entries with the same errors. A mistake here would only delay an error."""
    depends_on_root = context.change.has_changed(entry) or bool(audit.installed_copies)
    if depends_on_root:
        return id(entry)
    return entry.hash_set, context.rules.policy_files, context.rules.approval_files


def _identify(key: ProblemKey) -> Hashable:
    # The details of a release's error can grow with each download, which does not make it a new error.
    if key.release is None:
        return key
    return key.code, key.release
