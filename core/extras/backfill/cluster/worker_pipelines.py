"""Worker-side pipelines, one per run, reused between batches.

Batches have no side effects, so any worker can safely repeat one.
"""

from collections.abc import Callable, Sequence
from typing import Final

import msgspec

from lockwarden.core.extras.backfill.cluster.worker_resources import ResourcePool
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine
from lockwarden.core.extras.backfill.metadata.plan import PlannedPackage
from lockwarden.core.extras.backfill.pipeline import Pipeline, open_pipeline
from lockwarden.core.extras.backfill.settings import WorkRuntime, WorkSettings

_BATCH_DECODER: Final = msgspec.json.Decoder(tuple[PlannedPackage, ...])
_LINES_DECODER: Final = msgspec.json.Decoder(tuple[JournalLine, ...])
_SETTINGS_DECODER: Final = msgspec.json.Decoder(WorkSettings)
"""Created at import time: msgspec crashes if two threads race to decode a type for the first time."""
PIPELINES: Final[ResourcePool[Pipeline]] = ResourcePool()


def encode_batch(packages: Sequence[PlannedPackage]) -> bytes:
    return msgspec.json.encode(packages)


def decode_batch_response(response: bytes) -> tuple[JournalLine, ...]:
    """Decode the journal lines returned by a worker. Raises msgspec.MsgspecError."""
    return _LINES_DECODER.decode(response)


def run_batch(settings: bytes, batch: bytes, runtime: WorkRuntime, on_pause: Callable[[str, float], None]) -> bytes:
    """Process a batch and return its encoded journal lines. Blocks.

    Batches in one process share connections and per-host limits. `on_pause` is called from another thread when a host
    throttles requests.
    """
    packages = _BATCH_DECODER.decode(batch)

    async def process(pipeline: Pipeline) -> list[JournalLine]:
        lines: list[JournalLine] = []
        await pipeline.run(packages, lines.append)
        return lines

    lines = PIPELINES.run(
        settings, lambda: open_pipeline(_SETTINGS_DECODER.decode(settings), runtime, on_pause=on_pause), process
    )
    return msgspec.json.encode(lines)


def pause_host(host: str, seconds: float) -> None:
    """Pause requests to `host` in every pipeline of this process."""
    PIPELINES.broadcast(lambda pipeline: pipeline.slots.pause(host, seconds))


def close_pipeline(settings: bytes) -> None:
    """Close the pipeline of a finished run, if there is one. Blocks."""
    PIPELINES.close(settings)
