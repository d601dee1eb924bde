"""The messages between the TUI and its worker. Both run the same code, and nothing else can write to their pipes."""

from __future__ import annotations

import pickle
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import IO, TYPE_CHECKING, Any, NamedTuple

from msgspec import Struct

if TYPE_CHECKING:
    from lockwarden.core.audit.runtime import Runtime
    from lockwarden.core.audit.settings.options import AuditOptions
    from lockwarden.core.commands.branch_review.relocation import Relocation
    from lockwarden.core.commands.branch_review.results import JobOutcome

type BranchConfigurer = Callable[[Relocation], tuple[AuditOptions, Runtime]]
"""Returns the inputs for a branch. It is called at the top of the branch's private repository."""


class WorkerSetup(Struct, frozen=True, kw_only=True):
    """The TUI's first message. Each later one is a job."""

    paths: tuple[str, ...]
    """Absolute paths in the user's repository."""
    origin: Path
    """The directory in which the user ran the command."""
    configure: BranchConfigurer


class JobEnded(NamedTuple):
    outcome: JobOutcome
    is_spent: bool
    """Whether the worker has grown so much that a new one should take the next job."""


def send_message(stream: IO[bytes], message: object) -> None:
    stream.write(pickle.dumps(message))
    stream.flush()


def iter_messages(stream: IO[bytes]) -> Iterator[Any]:
    """Yield the messages until the other process closes the pipe or dies."""
    while True:
        try:
            yield pickle.load(stream)  # noqa: S301 - see the module's docstring
        except EOFError, pickle.UnpicklingError:
            return
