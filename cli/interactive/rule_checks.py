"""The steps of `check` that follow the TUI's audit if the base's rules apply and the change edits them."""

import asyncio
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from functools import partial
from typing import Any, Final

from lockwarden.core.audit.plan import apply_session_choice
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.commands.check.check_run import CheckRun
from lockwarden.core.commands.check.plan import plan_check
from lockwarden.core.commands.check.rule_comparison import add_outcomes
from lockwarden.core.commands.check.run import weigh_change
from lockwarden.core.commands.loading.state import Selection
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.model.rule_comparison import RuleComparison
from lockwarden.core.system.blocking import run_stoppable
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.workspace.git.sharing import share_git_results

_CANCEL_POLL_SECONDS: Final = 0.1


@dataclass(frozen=True, kw_only=True)
class RuleChecks:
    """Implements the ports `CheckRules` and `WeighChange` for one load."""

    rules: RuleComparison
    selection: Selection
    options: AuditOptions
    runtime: Runtime
    downloads: DownloadedModules

    async def compare(self, sources: tuple[SourceSpec, ...], platforms: PlatformChoice) -> RuleComparison:
        options = apply_session_choice(self.options, self.runtime, sources, platforms)
        # The next load may start meanwhile, so this one shares no caches with it.
        finder = create_checking_loader(options, self.runtime, downloads=self.downloads)
        return await add_outcomes(self.rules, self.selection, finder, options, self.runtime)

    async def weigh(self, change: RunResult, sources: tuple[SourceSpec, ...], platforms: PlatformChoice) -> RunResult:
        options = apply_session_choice(self.options, self.runtime, sources, platforms)
        plan = plan_check(self.selection.paths, options, recursive=self.selection.recursive)

        def weigh(is_cancelled: Callable[[], bool]) -> RunResult:
            run = CheckRun(runtime=self.runtime, run_step=partial(_run_step, is_cancelled))
            with share_git_results():
                return weigh_change(change, plan, run)

        return await run_stoppable(weigh)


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
