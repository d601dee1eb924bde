"""Compare the old and the new rules of a change that edits a policy or the approvals.

Nothing here is predicted. Each governed root gets the check that the base branch runs, once under each version.
"""

import asyncio
import os
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import product
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.plan import SourceGroup, plan_audit
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.change_plan import CheckScope
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.configured_sources import is_served
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.commands.loading.state import LoadedState, Selection, list_roots_needing_modules, load_state
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.entry_summaries import EntrySummarizer
from lockwarden.core.reports.model.findings import format_release
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.reports.model.summary import summarize_root
from lockwarden.core.review.checks.denials import DENIAL_CODES
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.rule_comparison import MissedBan, RootOutcome, RuleComparison, RuleEdit
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import ProviderAddress, Severity
from lockwarden.core.values.errors import ApprovalsError, GitError, PolicyError
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.provider_patterns import is_provider_selected
from lockwarden.core.workspace.changes.affected_roots import AffectedRoots, Impact
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile
from lockwarden.core.workspace.layout.roots import resolve_path


async def add_outcomes(
    comparison: RuleComparison, selection: Selection, finder: ContextFinder, options: AuditOptions, runtime: Runtime
) -> RuleComparison:
    """Check the governed roots among the selected paths. Reports progress to `runtime.report`."""
    if not comparison.has_effect:
        return comparison
    finder = finder.with_base(comparison.base)
    affected = AffectedRoots(finder, comparison.base, with_rules=True)
    reach = _EditReach(comparison, affected)
    governed = Selection(paths=selection.paths, recursive=selection.recursive, includes=reach.governs)
    checker = _Checker(governed, options, runtime)

    # 1. Load the roots as a check without a base would. Unreadable rules make that check exit 2.
    try:
        new = await checker.load(finder.with_base(""))
    except PolicyError:
        return comparison  # The change deletes the `--policy` file, so there is no such check.
    try:
        old = await checker.load(finder.with_old_rules())
    except ApprovalsError, GitError, PolicyError:
        old = LoadedState(selection=governed, files=())

    # 2. Run both checks.
    unqueried = await asyncio.to_thread(checker.find_new_sources, old, new, affected)
    before = await checker.check(old)
    after = await checker.check(replace(new, files=tuple(file for file in new.files if file.path not in unqueried)))

    # 3. Compare them.
    summarizer = EntrySummarizer()
    outcomes = []
    roots = (path for path, file in after.items() if not file.needs_no_lock_file)
    for path in sorted({*roots, *unqueried}):
        if not reach.governs(Path(path).parent):
            continue
        old_code = ExitCode.UNUSABLE_INPUT
        if path in before:
            old_code = before[path].exit_code
        if path in unqueried:
            reason = f"the new source {unqueried[path]} is queried only after the merge"
            outcomes.append(RootOutcome(path=path, before=old_code, after=None, reasons=(reason,)))
        else:
            reasons = tuple(dict.fromkeys(_iter_reasons(after[path], summarizer)))
            newly_denied = _list_denied(after[path]) - _list_denied(before.get(path))
            newly_unpinned = _list_unpinned(after[path]) - _list_unpinned(before.get(path))
            outcome = RootOutcome(
                path=path,
                before=old_code,
                after=after[path].exit_code,
                reasons=reasons,
                is_newly_rejected=bool(newly_denied or newly_unpinned),
                left_to_ci=after[path].left_to_ci,
            )
            outcomes.append(outcome)
    missed_bans = (ban for edit in comparison.edits for ban in _find_missed_bans(edit, after))
    return replace(comparison, outcomes=tuple(outcomes), missed_bans=tuple(missed_bans))


def _list_denied(file: FileResult | None) -> set[ProviderAddress]:
    denied: set[ProviderAddress] = set()
    if file is None:
        return denied
    for problem in file.problems:
        if problem.code in DENIAL_CODES:
            denied.update(problem.unlocked_providers)
    for provider in file.review.providers if file.review else ():
        if any(problem.code in DENIAL_CODES for problem in provider.problems):
            denied.add(provider.address)
    return denied


def _list_unpinned(file: FileResult | None) -> set[ProviderAddress]:
    """Return the providers that fail because no pinned key has signed their release."""
    unpinned: set[ProviderAddress] = set()
    if file is None or file.review is None:
        return unpinned
    for provider in file.review.providers:
        errors = {problem.code for problem in provider.problems if problem.severity is Severity.ERROR}
        if errors & {ProblemCode.KEY_CHANGED, ProblemCode.PINNED_KEY_MISSING}:
            unpinned.add(provider.address)
    return unpinned


class _EditReach:
    def __init__(self, comparison: RuleComparison, affected: AffectedRoots) -> None:
        self._affected = affected
        self._compared = {resolve_path(Path(path).parent) for edit in comparison.edits for path in edit.lock_files}
        self._with_new_bans = {resolve_path(Path(edit.path).parent) for edit in comparison.edits if edit.new_bans}

    def governs(self, root: Path) -> bool:
        real_root = resolve_path(root)
        # A root that has moved can have other rules although no file was edited.
        if self._affected.edits_rules(root) or real_root in self._compared:
            return True
        # A ban also reaches the roots that have a nearer policy.
        return not self._with_new_bans.isdisjoint(real_root.parents)


def _find_missed_bans(edit: RuleEdit, results: Mapping[str, FileResult]) -> Iterator[MissedBan]:
    """Find the warnings that roots will get about the edit's new bans. They do not show in an exit code."""
    paths: defaultdict[Problem, list[str]] = defaultdict(list)
    for path, file in results.items():
        problems = list(file.problems)
        for provider in file.review.providers if file.review else ():
            name = format_release(provider)
            problems += (replace(problem, message=f"{name}: {problem.message}") for problem in provider.problems)
        for problem in problems:
            if problem.subject in edit.new_bans and problem.ignored_by is None:
                paths[problem].append(path)
    for problem, lock_files in paths.items():
        root_names = summarize_roots(lock_files, None)
        yield MissedBan(problem=problem, policy_path=edit.path, lock_files=tuple(lock_files), root_names=root_names)


class _Checker:
    def __init__(self, selection: Selection, options: AuditOptions, runtime: Runtime) -> None:
        self._selection = selection
        self._options = replace(options, scope=CheckScope.EVERYTHING)
        # Both checks need the same packages. The TUI has hashed most of them already.
        self._runtime = runtime.with_shared_responses()

    async def load(self, finder: ContextFinder) -> LoadedState:
        state = await asyncio.to_thread(load_state, self._selection, finder)
        if self._options.modules.fetches_all and not self._options.offline and finder.configurations is not None:
            from lockwarden.core.audit.modules.downloads import download_modules

            roots = list_roots_needing_modules(state, finder)
            await download_modules(finder.configurations.model, roots, self._options, self._runtime)
            state = await asyncio.to_thread(load_state, self._selection, finder)
        return replace(state, files=tuple(filter(_is_lock_file, state.files)))

    async def check(self, state: LoadedState) -> dict[str, FileResult]:
        """Return the result of each root by the path of its lock file."""
        results = {root.lock_path: root for root in state.unlocked_roots}
        if state.files:
            run = await audit_files(state.files, self._options, self._runtime, self._runtime.report)
            results |= {file.path: file for file in run.files}
        return results

    def find_new_sources(self, old: LoadedState, new: LoadedState, affected: AffectedRoots) -> dict[str, str]:
        """Return the lock files that need a source which only the new policy names, each with that source.

        A change must not choose the hosts that its own check contacts.
        """
        old_groups = self._plan(old.files)
        old_sources = {spec for group in old_groups for spec in group.sources}
        old_sources_by_path = {lock_file.path: group.sources for group in old_groups for lock_file, _ in group.files}
        unqueried = {}
        for group in self._plan(new.files):
            for (lock_file, _), spec in product(group.files, group.sources):
                if _is_new_source(spec, lock_file, old_sources) and _is_chosen_by_change(spec, lock_file, affected):
                    unqueried[lock_file.path] = _name_source(spec)
                elif host := _find_unhidden_registry(spec, lock_file, old_sources_by_path.get(lock_file.path, ())):
                    unqueried[lock_file.path] = host
        return unqueried

    def _plan(self, files: Sequence[LoadedLockFile]) -> tuple[SourceGroup, ...]:
        readable = ((file.lock_file, file.context) for file in files if file.lock_file is not None)
        return plan_audit(readable, self._options, self._runtime)


def _is_lock_file(file: LoadedLockFile) -> bool:
    """The change's own check reports a path that has no lock file."""
    return file.lock_file is not None or os.path.isfile(file.path)  # noqa: PTH113 - never raises


def _is_new_source(spec: SourceSpec, lock_file: LockFile, old_sources: Iterable[SourceSpec]) -> bool:
    """Return whether only the new policy has the source queried for one of the locked providers."""
    if not spec.saved:
        return False
    chosen = (old for old in old_sources if not old.is_implied)
    same = [old for old in chosen if (old.location, old.unproxied_host) == (spec.location, spec.unproxied_host)]
    addresses = (entry.address for entry in lock_file.entries if _serves(spec, entry.address))
    return not all(any(_serves(old, address) for old in same) for address in addresses)


def _find_unhidden_registry(spec: SourceSpec, lock_file: LockFile, old_sources: Sequence[SourceSpec]) -> str:
    """Return the host that would be sent the name of a provider that the old policy declares as in-house."""
    for address in (entry.address for entry in lock_file.entries):
        was_declared = any(old.is_in_house(address) for old in old_sources)
        if was_declared and spec.kind is SourceKind.DIRECT and is_served(spec, address):
            return address.hostname.display
    return ""


def _serves(spec: SourceSpec, address: ProviderAddress) -> bool:
    return is_provider_selected(address, include=spec.saved_for, exclude=())


def _name_source(spec: SourceSpec) -> str:
    if spec.kind is SourceKind.DIRECT:
        return "`with_origin`"
    return spec.location


def _is_chosen_by_change(spec: SourceSpec, lock_file: LockFile, affected: AffectedRoots) -> bool:
    # The origin registries are the hosts in the lock file. If the change leaves the root alone, the base chose them.
    if spec.kind is SourceKind.DIRECT:
        return affected.find_impact(Path(lock_file.path)) is Impact.INPUTS
    return True


def _iter_reasons(file: FileResult, summarizer: EntrySummarizer) -> Iterator[str]:
    summary = summarize_root(file, summarizer)
    for problem in summary.problems:
        decides_result = problem.concern.attention is summary.attention and summary.attention < Attention.WARNING
        if not decides_result:
            continue
        phrase = problem.concern.phrase
        # Roots are grouped by this text, whichever mirror they use.
        if problem.concern.code is ProblemCode.OTHER_BYTES:
            phrase = "a copy differs from the registry's package"
        if problem.release is not None:
            address = problem.release.address
            yield f"{address.namespace}/{address.type} {problem.release.version}: {phrase}"
        elif unlocked := _list_unlocked_providers(file, problem.concern.code):
            yield from (f"{address.namespace}/{address.type}: {phrase}" for address in unlocked)
        else:
            yield phrase


def _list_unlocked_providers(file: FileResult, code: ProblemCode) -> list[ProviderAddress]:
    return [address for problem in file.problems if problem.code is code for address in problem.unlocked_providers]
