"""The TUI's `Load` port for lock files and contexts that are held in memory, or are on disk."""

import asyncio
import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from fakes.store import MemoryStore
from lockwarden.cli.interactive.loading import StateLoader
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.loading.state import LoadedState, Selection
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile, capture_load_errors, cross_reference
from lockwarden.tui.state.ports import LoadRequest, LoadResult


@dataclass
class MemoryLoader:
    paths: Iterable[Path]
    read: Callable[[Path], LockFile]
    store: MemoryStore
    has_changed: bool = False
    """Set this to report a change on disk at the next poll."""

    async def __call__(self, request: LoadRequest, report: Callable[[str], None]) -> LoadResult:
        self.has_changed = False
        try:
            files = await asyncio.to_thread(lambda: tuple(self._load(path, request.base) for path in self.paths))
        except LockwardenError as error:
            return LoadResult(error=error, has_changed=lambda: self.has_changed)
        selection = Selection(paths=tuple(map(str, self.paths)), base=request.base)
        state = LoadedState(selection=selection, files=cross_reference(files))
        return LoadResult(state=state, has_changed=lambda: self.has_changed)

    def _load(self, path: Path, base: str) -> LoadedLockFile:
        file = capture_load_errors(partial(self.read, path))
        if file.lock_file is None:
            return replace(file, path=str(path))
        return replace(file, context=self.store.load_context(file.lock_file, base=base))


def load_from_disk(*paths: Path, now: datetime, **environ: str) -> StateLoader:
    """Return the real loader, for tests that use real files and Git with prepared audits."""
    options = AuditOptions(sources=(), platforms=PlatformChoice(requested=frozenset()), use_cache=False)
    runtime = Runtime(environ={"PATH": os.environ["PATH"], **environ}, now=lambda: now, cache_dir=None)
    return StateLoader(paths=tuple(map(str, paths)), recursive=False, options=options, runtime=runtime)
