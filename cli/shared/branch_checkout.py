"""Create the private repository for `--branch`, and delete it however the command ends."""

import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from lockwarden.cli.shared.signals import defer_signals
from lockwarden.core.commands.branch_review.checkout import BranchCheckout, check_out_branch
from lockwarden.core.workspace.git.repository import Repository


@contextmanager
def open_branch(own: Repository, name: str, base: str | None, *, label: str = "") -> Iterator[BranchCheckout]:
    """Raises like `check_out_branch`."""
    cleanup = ExitStack()
    try:
        with defer_signals():
            temporary = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="lockwarden-branch-"))
        checkout = check_out_branch(own, name, base, Path(temporary), label=label)
        cleanup.callback(checkout.tree.close)
        yield checkout
    finally:
        with defer_signals():  # A second Ctrl+C must not leave half of the files behind.
            cleanup.close()
