"""Run the steps of `check` that follow the audit for the TUI, in a thread that stops if the user quits or reloads."""

import asyncio
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, Final

from msgspec.structs import replace

from lockwarden.core.audit.plan import apply_session_choice, build_run_result, plan_audit
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.commands.check.check_run import CheckRun
from lockwarden.core.commands.check.completion import complete_result
from lockwarden.core.commands.loading.state import LoadedState, open_change
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.model.rule_comparison import RuleComparison
from lockwarden.core.review.review import Review
from lockwarden.core.system.blocking import run_stoppable
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.workspace.git.sharing import share_git_results

_CANCEL_POLL_SECONDS: Final = 0.1


@dataclass(frozen=True, kw_only=True)
class Completion:
    """Implements the ports `CompleteReviews` and `WeighChange` for one load."""

    state: LoadedState
    options: AuditOptions
    runtime: Runtime
    downloads: DownloadedModules

    async def complete(
        self,
        reviews: Sequence[Review],
        rules: RuleComparison | None,
        sources: tuple[SourceSpec, ...],
        platforms: PlatformChoice,
    ) -> RunResult:
        options = apply_session_choice(self.options, self.runtime, sources, platforms)

        def complete(run: CheckRun) -> RunResult:
            # The next load may start meanwhile, so these steps share no caches with a load.
            finder = create_checking_loader(options, self.runtime, downloads=self.downloads)
            lock_paths = tuple(self.state.list_lock_paths())
            state = replace(
                self.state, files=(), excluded=lock_paths, affected=open_change(self.state.selection, finder)
            )
            groups = plan_audit(((review.lock_file, review.context) for review in reviews), options, self.runtime)
            files = (FileResult(path=review.lock_file.path, review=review) for review in reviews)
            audited = replace(build_run_result(groups, files, options, self.runtime), rules=rules)
            return complete_result(audited, state, finder, options, run, is_interactive=True)

        return await self._run_in_thread(complete)

    async def weigh(self, change: RunResult, sources: tuple[SourceSpec, ...], platforms: PlatformChoice) -> RunResult:
        from lockwarden.core.commands.check.plan import plan_check
        from lockwarden.core.commands.check.run import weigh_change

        options = apply_session_choice(self.options, self.runtime, sources, platforms)
        plan = plan_check(self.state.selection.paths, options, recursive=self.state.selection.recursive)
        return await self._run_in_thread(partial(weigh_change, change, plan))

    async def _run_in_thread(self, steps: Callable[[CheckRun], RunResult]) -> RunResult:
        def run(is_cancelled: Callable[[], bool]) -> RunResult:
            with share_git_results():
                return steps(CheckRun(runtime=self.runtime, run_step=partial(_run_step, is_cancelled)))

        return await run_stoppable(run)


def _run_step[Result](
    is_cancelled: Callable[[], bool], step: Callable[[Runtime], Coroutine[Any, Any, Result]], runtime: Runtime
) -> Result:
    """Run a step in this thread, and stop it if the user quits or reloads."""

    async def run() -> Result:
        task = asyncio.create_task(step(runtime))
        while not task.done() and not is_cancelled():
            await asyncio.wait([task], timeout=_CANCEL_POLL_SECONDS)
        task.cancel()
        return await task

    return asyncio.run(run())
