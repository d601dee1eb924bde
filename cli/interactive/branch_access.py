"""Give the TUI's list of branches the user's repository and the worker that checks them."""

import os
from collections.abc import Callable, Hashable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.cli.interactive.branch_worker.messages import WorkerSetup
from lockwarden.cli.interactive.branch_worker.process import BranchWorker
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.withholding import Withholding
from lockwarden.core.commands.branch_review.checkout import BranchCheckout
from lockwarden.core.commands.branch_review.listing import BranchLister
from lockwarden.core.commands.branch_review.results import BranchJob, BranchResult, JobOutcome, JobProgress
from lockwarden.core.commands.branch_review.selection import open_own_repository
from lockwarden.core.commands.branch_review.switch_plan import identify_branch_files, plan_switch
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.sources.cli_config.loading import load_cli_config
from lockwarden.core.sources.cli_config.parser.files import ON_DISK
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.system.watching import InputWatch
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.values import Client
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.files.disk_tree import DiskTree
from lockwarden.core.workspace.files.policy_files import POLICY_VARIABLE, list_policy_parts
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths
from lockwarden.core.workspace.locked_providers import list_committed_providers
from lockwarden.tui.state.branch_queue import LoadedBranches, SwitchPlan


class BranchesOnDisk:
    """Implements `BranchAccess`. It depends on neither the working directory nor the variables of the current app."""

    def __init__(
        self,
        setup: WorkerSetup,
        environ: Mapping[str, str],
        options: AuditOptions,
        second_reader: SecondReader,
        get_checkout: Callable[[], BranchCheckout | None],
    ) -> None:
        """`get_checkout` returns the branch that the current app shows."""
        self._setup, self._environ, self._options = setup, environ, options
        self._lister = BranchLister(second_reader)
        self._worker = BranchWorker(setup, environ)
        self._get_checkout = get_checkout

    def open_repository(self) -> Repository:
        return open_own_repository(self._setup.paths, self._environ)

    def load(self, *, retries: bool) -> LoadedBranches:
        if retries:
            self._lister.forget_failures()
        watch, configuration = InputWatch(), self._identify_configuration()
        with watch.recording():
            repository = self.open_repository()
        listing = self._lister.list_open_branches(repository.git, self._list_policy_parts(repository.root))
        return LoadedBranches(
            listing, configuration, lambda: watch.has_changed() or self._identify_configuration() != configuration
        )

    def _identify_configuration(self) -> Hashable:
        """Return the paths and the digests of the CLI configurations, which choose the sources."""
        client_environment = replace(ClientEnvironment.from_process(self._environ), directory=str(self._setup.origin))
        return tuple(load_cli_config(replace(client_environment, client=client), ON_DISK).used for client in Client)

    def _list_policy_parts(self, top: Path) -> Sequence[str]:
        """Return the files in the repository that belong to its main policy, whatever their names."""
        named = self._options.policy or self._environ.get(POLICY_VARIABLE, "").strip()
        policy = self._setup.origin / named if named else top / POLICY_FILE_NAME
        parts = []
        for path in list_policy_parts(DiskTree(top, self._environ), policy, policy.name).paths:
            with suppress(ValueError):  # It is outside the repository.
                parts.append(str(Path(os.path.normpath(path)).relative_to(top)))
        return parts

    def start_job(self, job: BranchJob, listener: Callable[[JobOutcome | JobProgress], None]) -> None:
        self._worker.start(job, listener)

    def stop_jobs(self) -> None:
        self._worker.stop()

    def close(self) -> None:
        self._worker.close()

    def condense(self, result: RunResult, *, lacks_modules: bool) -> BranchResult:
        from lockwarden.core.commands.branch_review.condensing import condense_result

        if (checkout := self._get_checkout()) is None:
            raise InputError("no branch is open")
        result = replace(result, options=checkout.point_hints(self._options.repeated))
        known_providers = list_committed_providers(self.open_repository(), checkout.base.id)
        withheld = Withholding(known_providers=known_providers, has_modules=lacks_modules)
        return condense_result(checkout.complete(result), checkout, withheld)

    def find_top(self) -> Path:
        return self.open_repository().root

    def plan_switch(self, revision: str, commit: str) -> SwitchPlan:
        repository = self.open_repository()
        # The branch may lack the directory of this session and of the user's shell. Git keeps the one that it runs in.
        is_inside = UntrustedPaths.from_paths([str(self._setup.origin)]).roots == (repository.root,)
        directory = self._setup.origin if is_inside else repository.root
        arguments = plan_switch(repository, revision, commit)
        return SwitchPlan(directory, arguments, partial(identify_branch_files, repository, commit))
