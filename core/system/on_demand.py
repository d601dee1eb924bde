"""Let a working tree write its files only when a check is about to read them.

A configuration can read a file of any name, and a repository can have 100,000 files that none reads. The code that
reads a path announces it first, usually through `watching.note_file`. Without such a tree, that costs nothing.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

type Supplier = Callable[[str], None]
"""Receives an absolute path, which may be outside its tree. Must not raise, and may be called from any thread."""

_suppliers: list[Supplier] = []


@contextmanager
def supply_on_demand(supplier: Supplier) -> Iterator[None]:
    """Applies to the whole process, as the working directory does."""
    _suppliers.append(supplier)
    try:
        yield
    finally:
        _suppliers.remove(supplier)


def demand(path: Path | str) -> None:
    """Call this before reading a file, listing a module's directory, or testing whether either exists."""
    for supply in _suppliers:
        supply(str(Path.cwd() / path))
