"""Connect the TUI's list of branches, and a branch's review, to the user's repository."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from lockwarden.core.system.environment import get_environ
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.state.branch_queue import BranchQueue, Destination, OpenBranch
from lockwarden.tui.state.ports import LoadRequest, LoadResult, ReviewSetup

if TYPE_CHECKING:  # Most sessions open no branch, so the code for that is imported on first use.
    from lockwarden.cli.interactive.branch_access import BranchesOnDisk
    from lockwarden.cli.interactive.branch_worker.messages import BranchConfigurer
    from lockwarden.core.audit.runtime import Runtime
    from lockwarden.core.audit.settings.options import AuditOptions
    from lockwarden.core.commands.branch_review.checkout import BranchCheckout
    from lockwarden.core.commands.branch_review.listing import ListedBranch
    from lockwarden.core.commands.committing.target_pins import TargetPins
    from lockwarden.core.terraform.lockfile.second_reader import SecondReader


class BranchConfigurers(NamedTuple):
    for_review: BranchConfigurer
    for_check: BranchConfigurer
    """It is sent to the worker, so `pickle` must be able to copy it."""


class BranchSession:
    """Create this in the working directory of the session's first review, and close it at the end."""

    def __init__(
        self,
        paths: Sequence[Path],
        checkout: BranchCheckout | None,
        options: AuditOptions,
        second_reader: SecondReader,
        configure: Callable[[], BranchConfigurers] | None,
    ) -> None:
        """Without `configure`, the TUI has no list of branches."""
        self.origin = Path.cwd()
        """The directory in which the user ran the command."""
        self._paths = tuple(str(self.origin / path) for path in paths)
        if checkout is not None:
            self.origin, self._paths = Path(checkout.respell(f"{self.origin}/")), (str(checkout.own_top),)
        self._environ = dict(get_environ())
        self._options, self._second_reader, self._configure = options, second_reader, configure
        self.checkout = checkout
        """The branch that the current app shows."""
        self.queue = BranchQueue(open_access=lambda: self._access)

    def connect(self, setup: ReviewSetup) -> ReviewSetup:
        """Give a setup the list of branches, also after its base has changed."""
        if self._configure is None:
            return setup
        rebuild = setup.rebuild_for_base
        if rebuild is None:
            return replace(setup, branches=self.queue)
        return replace(
            setup, branches=self.queue, rebuild_for_base=lambda base, typed: self.connect(rebuild(base, typed))
        )

    @cached_property
    def _configurers(self) -> BranchConfigurers:
        assert self._configure is not None  # noqa: S101 - there is no list without it
        return self._configure()

    @cached_property
    def _access(self) -> BranchesOnDisk:
        from lockwarden.cli.interactive.branch_access import BranchesOnDisk
        from lockwarden.cli.interactive.branch_worker.messages import WorkerSetup

        setup = WorkerSetup(paths=self._paths, origin=self.origin, configure=self._configurers.for_check)
        return BranchesOnDisk(setup, self._environ, self._options, self._second_reader, lambda: self.checkout)

    def close(self) -> None:
        if "_access" in vars(self):
            self._access.close()

    @contextmanager
    def enter(self, listed: ListedBranch) -> Iterator[tuple[BranchCheckout, AuditOptions, Runtime]]:
        """Move to the top of the branch, as its row's check does. Raises LockwardenError or OSError."""
        from lockwarden.cli.shared.branch_checkout import open_branch
        from lockwarden.core.commands.branch_review.relocation import Relocation

        # A tag can have the branch's short name.
        with open_branch(self._access.open_repository(), listed.ref, None, label=listed.name) as checkout:
            relocation = Relocation(checkout, self.origin, starts_at_top=True)
            with relocation.enter():
                yield checkout, *self._configurers.for_review(relocation)

    def note_failure(self, error: LockwardenError | OSError) -> None:
        """Return to the list, which says why a branch could not be opened."""
        if isinstance(error, OSError):
            error = LockwardenError(f"cannot open the branch: {error.strerror or error}")
        self.queue.opening_error = error
        self.queue.request, self.queue.starts_with_list = Destination.FIRST_REVIEW, True


def adapt_to_branch(
    setup: ReviewSetup, checkout: BranchCheckout, options: AuditOptions, runtime: Runtime, *, is_from_list: bool
) -> ReviewSetup:
    """Return a setup that edits no file, keeps its base, and has no result if a file of the branch is missing."""
    from lockwarden.cli.interactive.read_only import make_read_only

    async def load(request: LoadRequest, report: Callable[[str], None]) -> LoadResult:
        result = await setup.load(request, report)
        error = checkout.find_failure()
        return result if error is None else LoadResult(error=error)

    def open_pins() -> TargetPins:
        from lockwarden.core.commands.committing.target_pins import TargetPins

        return TargetPins(checkout, options, runtime)

    has_every_root = checkout.to_private(checkout.own_top) in (path.resolve() for path in setup.paths)
    opened = OpenBranch(
        branch=checkout.branch,
        base=checkout.base,
        is_from_list=is_from_list,
        is_limited_to_change=options.affected_only,
        stands_for_branch=has_every_root and not checkout.has_named_base,
        open_pins=None if setup.programs is None else open_pins,
    )
    read_only = make_read_only(setup, hint=f"to edit the branch, run `{checkout.branch.switch_command}`")
    # The browser and the clipboard write no file. The editor's key is refused.
    return replace(read_only, load=load, branch=opened, programs=setup.programs, rebuild_for_base=None)
