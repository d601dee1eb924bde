"""Share expensive test data between pytest workers."""

import fcntl
from collections.abc import Callable

import pytest


def build_once(factory: pytest.TempPathFactory, name: str, make: Callable[[], bytes]) -> bytes:
    """Return the named data, building it under a lock on first use. If a worker fails, the next one retries."""
    session = factory.getbasetemp()
    if factory.getbasetemp().name.startswith("popen-"):  # xdist workers use subdirectories of the base
        session = session.parent
    file = session / name
    with (session / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not file.exists():
            file.write_bytes(make())
        return file.read_bytes()
