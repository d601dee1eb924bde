"""In a branch's review, put a pin on a new branch from the target."""

import asyncio
from collections.abc import Sequence

from lockwarden.core.commands.committing.model import CommitPlan, FileEdit, TargetPin
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress
from lockwarden.tui.commits.flow import Commands, Prepare
from lockwarden.tui.state.branch_queue import OpenBranch
from lockwarden.tui.state.files import Files, iter_reviews


def list_target_providers(files: Files) -> set[ProviderAddress]:
    """A branch can add any provider that the same key has signed. A pin would vouch for that one too."""
    lock_files = (side.lock_file for review in iter_reviews(files) for side in review.context.sides)
    return {entry.address for lock_file in lock_files if lock_file is not None for entry in lock_file.entries}


def prepare_target_pin(
    opened: OpenBranch, files: Files, pin: TargetPin, reviews: Sequence[Review], warning: str
) -> Prepare:
    """The sources are queried once. The plan is made again when the user confirms it."""
    assert opened.open_pins is not None  # noqa: S101 - the key is refused without it
    open_pins = opened.open_pins
    edits: tuple[FileEdit, ...] = ()
    notes: tuple[str, ...] = ()

    async def prepare() -> tuple[CommitPlan, Commands]:
        nonlocal edits, notes
        pins = await asyncio.to_thread(open_pins)
        if not edits:
            edits, notes = await pins.edit(pin, reviews, files.session.sources)
        return await asyncio.to_thread(pins.plan, edits, tuple(filter(None, (warning, *notes)))), ()

    return prepare
