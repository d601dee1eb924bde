"""Assert memory limits with tracemalloc, which gives the same results on every machine."""

import tracemalloc
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

MIB: Final = 1024 * 1024


@contextmanager
def assert_peak_memory(limit: int) -> Iterator[None]:
    """Fail if the block's peak Python allocations reach `limit` bytes."""
    tracemalloc.start()
    try:
        yield
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < limit, f"{peak / MIB:.1f} MiB at one time"
