"""Run the ordinary check on one branch after the other."""

import time
from collections.abc import Callable, Coroutine
from contextlib import suppress
from typing import Any, Final

from msgspec.structs import replace

from lockwarden.cli.interactive.branch_worker.messages import WorkerSetup
from lockwarden.cli.shared.branch_checkout import open_branch
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.module_plan import LockCheck
from lockwarden.core.audit.withholding import Withholding
from lockwarden.core.authentication.evidence.events import AuditEvent, PackageChecked, PackageProgress
from lockwarden.core.commands.branch_review.checkout import BranchCheckout
from lockwarden.core.commands.branch_review.condensing import condense_result
from lockwarden.core.commands.branch_review.relocation import Relocation
from lockwarden.core.commands.branch_review.results import (
    BranchJob,
    BranchMoved,
    BranchResult,
    JobOutcome,
    JobProgress,
    NothingToMerge,
    report_unjudged,
)
from lockwarden.core.commands.branch_review.selection import NothingToMergeError, open_own_repository
from lockwarden.core.commands.check.run import run_check
from lockwarden.core.sources.cache.hashed_packages import HashedPackages
from lockwarden.core.sources.http.shared_responses import SharedResponses
from lockwarden.core.system.environment import get_environ
from lockwarden.core.system.log import LOG, suggest_bug_report
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import LockwardenError, UnknownRevisionError
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.sharing import share_git_results
from lockwarden.core.workspace.locked_providers import list_committed_providers

_PROGRESS_SECONDS: Final = 0.2

type ProgressCallback = Callable[[JobProgress], None]


class BranchJudge:
    def __init__(self, setup: WorkerSetup) -> None:
        self._setup = setup
        self._responses = SharedResponses()
        self._hashed_packages = HashedPackages()
        self._providers_by_target: dict[str, frozenset[ProviderAddress]] = {}

    def judge(self, job: BranchJob, on_progress: ProgressCallback) -> JobOutcome:
        """Whatever goes wrong marks only this branch."""
        try:
            with share_git_results():
                return self._open_and_check(job, on_progress)
        except NothingToMergeError:
            return NothingToMerge()
        except LockwardenError as error:
            return report_unjudged(str(error.message), str(error.hint))
        except OSError as error:
            return report_unjudged(f"cannot check the branch: {error.strerror or error}")
        except Exception as error:
            LOG.error("internal error in the check of a branch", exc_info=error)
            return report_unjudged(f"internal error: {type(error).__name__}", suggest_bug_report(get_environ()))

    def _open_and_check(self, job: BranchJob, on_progress: ProgressCallback) -> JobOutcome:
        own = open_own_repository(self._setup.paths, get_environ())
        if not _is_at_commit(own, job):
            return BranchMoved()
        # A tag can have the branch's short name.
        with open_branch(own, job.ref, None, label=job.name) as checkout:
            if checkout.branch.commit != job.commit:
                return BranchMoved()
            try:
                return self._check(own, checkout, job, on_progress)
            except LockwardenError as error:
                unjudged = report_unjudged(checkout.respell(str(error.message)), checkout.respell(str(error.hint)))
                return replace(unjudged, base=checkout.base, is_behind=checkout.branch.is_behind)

    def _check(
        self, own: Repository, checkout: BranchCheckout, job: BranchJob, on_progress: ProgressCallback
    ) -> BranchResult:
        withheld = Withholding(known_providers=self._list_providers(own, checkout.base.id))
        relocation = Relocation(checkout, self._setup.origin, starts_at_top=True)
        with relocation.enter(), checkout.explain_failures():
            options, runtime = self._setup.configure(relocation)
            options = replace(options, repeated=checkout.point_hints(options.repeated))
            runtime = replace(runtime, responses=self._responses).with_hashed_packages(self._hashed_packages)
            if job.is_full:
                runtime = replace(runtime, report=_ProgressCounter(on_progress).record)
            else:
                withheld.has_modules = options.modules.checks_lock
                options, runtime = options.with_lock_check(LockCheck.OFF), runtime.with_withholding(withheld)
            result = run_check((), options, runtime, recursive=True, run_step=_run_step)
            return condense_result(checkout.complete(result), checkout, withheld)

    def _list_providers(self, own: Repository, target: str) -> frozenset[ProviderAddress]:
        if target not in self._providers_by_target:
            self._providers_by_target[target] = list_committed_providers(own, target)
        return self._providers_by_target[target]


def _is_at_commit(own: Repository, job: BranchJob) -> bool:
    with suppress(UnknownRevisionError):  # The branch was deleted.
        return own.resolve_commit(job.ref).id == job.commit
    return False


def _run_step[Result](step: Callable[[Runtime], Coroutine[Any, Any, Result]], runtime: Runtime) -> Result:
    return run_interruptible(step(runtime))


class _ProgressCounter:
    def __init__(self, on_progress: ProgressCallback) -> None:
        self._on_progress = on_progress
        self._received: dict[object, int] = {}
        self._checked: set[object] = set()
        self._reported_at = 0.0

    def record(self, event: AuditEvent) -> None:
        if not isinstance(event, PackageProgress | PackageChecked):
            return
        package = event.address, event.version, event.source, event.platform
        if isinstance(event, PackageProgress):
            self._received[package] = event.received
        else:
            self._checked.add(package)
        if time.monotonic() >= self._reported_at + _PROGRESS_SECONDS:
            self._reported_at = time.monotonic()
            self._on_progress(JobProgress(packages=len(self._checked), received=sum(self._received.values())))
