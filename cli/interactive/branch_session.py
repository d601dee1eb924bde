"""Connect the TUI's list of branches, and a branch's review, to the user's repository."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.system.environment import get_environ
from lockwarden.core.system.watching import InputWatch
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.state.branch_queue import BranchQueue, BranchVerdict, Destination, LoadedBranches, OpenBranch
from lockwarden.tui.state.ports import LoadRequest, LoadResult, ReviewSetup

if TYPE_CHECKING:  # Most sessions open no branch, so the code for that is imported on first use.
    from lockwarden.core.commands.branch_review.checkout import BranchCheckout
    from lockwarden.core.commands.branch_review.listing import ListedBranch
    from lockwarden.core.commands.branch_review.relocation import Relocation
    from lockwarden.core.workspace.git.repository import Repository


class BranchSession:
    """Create this in the working directory of the session's first review, whose `paths` and `checkout` it takes."""

    def __init__(self, paths: Sequence[Path], checkout: BranchCheckout | None, second_reader: SecondReader) -> None:
        self._origin = Path.cwd()
        self._paths = [str(self._origin / path) for path in paths]
        if checkout is not None:
            self._origin, self._paths = Path(checkout.respell(f"{self._origin}/")), [str(checkout.own_top)]
        self._second_reader = second_reader
        self.queue = BranchQueue(load=self._load)

    def connect(self, setup: ReviewSetup) -> ReviewSetup:
        """Give a setup the list of branches, also after its base has changed."""
        rebuild = setup.rebuild_for_base
        if rebuild is None:
            return replace(setup, branches=self.queue)
        return replace(
            setup, branches=self.queue, rebuild_for_base=lambda base, typed: self.connect(rebuild(base, typed))
        )

    def _open_repository(self) -> Repository:
        from lockwarden.core.commands.branch_review.selection import open_own_repository

        return open_own_repository(self._paths, get_environ())

    def _load(self) -> LoadedBranches:
        from lockwarden.core.commands.branch_review.listing import list_open_branches

        watch = InputWatch()
        with watch.recording():
            repository = self._open_repository()
        return LoadedBranches(list_open_branches(repository.git, self._second_reader), watch.has_changed)

    @contextmanager
    def enter(self, listed: ListedBranch) -> Iterator[tuple[BranchCheckout, Relocation]]:
        """Move to the top of the branch, because its verdict must cover every root. Raises LockwardenError."""
        from lockwarden.cli.shared.branch_checkout import open_branch
        from lockwarden.core.commands.branch_review.relocation import Relocation

        # A tag can have the branch's short name.
        with open_branch(self._open_repository(), listed.ref, None, label=listed.name) as checkout:
            relocation = Relocation(checkout, self._origin, starts_at_top=True)
            with relocation.enter():
                yield checkout, relocation

    def note_failure(self, listed: ListedBranch, error: LockwardenError) -> None:
        """Show in the list why a branch could not be opened."""
        self.queue.verdicts[listed.commit] = BranchVerdict(
            attention=Attention.INCOMPLETE,
            label="Not checked",
            text=error.message,
            hint=error.hint,
            commit=listed.commit,
        )
        self.queue.request, self.queue.starts_with_list = Destination.FIRST_REVIEW, True


def adapt_to_branch(setup: ReviewSetup, checkout: BranchCheckout, *, is_from_list: bool) -> ReviewSetup:
    """Return a setup that writes nothing, keeps its base, and has no result if a file of the branch is missing."""
    from lockwarden.cli.interactive.read_only import make_read_only

    async def load(request: LoadRequest, report: Callable[[str], None]) -> LoadResult:
        result = await setup.load(request, report)
        error = checkout.find_failure()
        return result if error is None else LoadResult(error=error)

    has_every_root = checkout.to_private(checkout.own_top) in (path.absolute() for path in setup.paths)
    opened = OpenBranch(
        branch=checkout.branch,
        base=checkout.base,
        is_from_list=is_from_list,
        stands_for_branch=has_every_root and not checkout.has_named_base,
    )
    read_only = make_read_only(setup, hint=f"to edit the branch, run `{checkout.branch.switch_command}`")
    # The browser and the clipboard write no file. The editor's key is refused.
    return replace(read_only, load=load, branch=opened, programs=setup.programs, rebuild_for_base=None)
