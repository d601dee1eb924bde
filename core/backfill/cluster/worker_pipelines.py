"""Worker-side pipelines, one per run, reused between batches.

Batches have no side effects, so any worker can safely repeat one.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final

import msgspec

from lockwarden.core.backfill.cluster.worker_resources import HeldOpen
from lockwarden.core.backfill.pipeline import Pipeline, opened_pipeline
from lockwarden.core.backfill.settings import WorkRuntime, WorkSettings
from lockwarden.core.registry_metadata.journal_lines import JournalLine
from lockwarden.core.registry_metadata.plan import PlannedPackage

_PACKAGES: Final = msgspec.json.Decoder(tuple[PlannedPackage, ...])
_LINES: Final = msgspec.json.Decoder(tuple[JournalLine, ...])
_SETTINGS: Final = msgspec.json.Decoder(WorkSettings)
"""Created at import time: msgspec crashes if two threads race to decode a type for the first time."""
OPEN: Final[HeldOpen[Pipeline]] = HeldOpen()


def batch_as_bytes(packages: Sequence[PlannedPackage]) -> bytes:
    return msgspec.json.encode(packages)


def lines_of(answer: bytes) -> tuple[JournalLine, ...]:
    """Decode the journal lines returned by a worker. Raises msgspec.MsgspecError."""
    return _LINES.decode(answer)


def run_batch(settings: bytes, batch: bytes, place: WorkRuntime, paused: Callable[[str, float], None]) -> bytes:
    """Process a batch and return its encoded journal lines. Blocks.

    Batches in one process share connections and per-host limits. `on_pause` is called from another thread when a host
    throttles requests.
    """
    packages = _PACKAGES.decode(batch)

    async def process(pipeline: Pipeline) -> list[JournalLine]:
        lines: list[JournalLine] = []
        await pipeline.run(packages, lines.append)
        return lines

    lines = OPEN.run(settings, lambda: opened_pipeline(_SETTINGS.decode(settings), place, paused=paused), process)
    return msgspec.json.encode(lines)


def hold_everywhere(host: str, seconds: float) -> None:
    """Pause requests to `host` in every pipeline of this process."""
    OPEN.everywhere(lambda pipeline: pipeline.slots.hold(host, seconds))


def close_pipeline(settings: bytes) -> None:
    """Close the pipeline of a finished run, if there is one. Blocks."""
    OPEN.close(settings)
