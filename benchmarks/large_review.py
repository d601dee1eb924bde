"""Run the TUI with simulated audit results: `python -m benchmarks.large_review PATH LOG`.

PATH is a lock file, or a directory of roots.
Each line of LOG has a key's name and the seconds from reading the key to the end of the next repaint.
A line that starts with `freeze` has the seconds for which the event loop was blocked, from the first frame on.
The line that starts with `finished` has the monotonic clock's time when the last result was drawn.
"""

import asyncio
import os
import sys
import time
from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final

from msgspec.structs import replace
from rich.console import RenderableType
from textual import events
from textual.screen import Screen

from benchmarks.roots import LOCK_FILE
from benchmarks.terminal import FINISHED, FREEZE
from lockwarden.cli.interactive.review_setup import ReviewRun
from lockwarden.cli.shared.process_tuning import tune_gc
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.settings.user_settings import UserSettings
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.events import AuditFinished, AuditPlanned, ProviderAudited
from lockwarden.core.authentication.evidence.observations import Document, ListShape, ReportedByRegistry
from lockwarden.core.authentication.evidence.source_answers import (
    DIRECT,
    Audit,
    HashList,
    Outcome,
    SourceKind,
    SourceRef,
    SourceResult,
)
from lockwarden.core.system.environment import get_utc_now
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.state.ports import Appearance, AuditGroup, GroupReport, ReviewSetup
from lockwarden.tui.state.progress import Phase

PROVIDERS: Final = 300
HASHES: Final = 17
ROOTS: Final = 1000
_HEADER: Final = "# Generated for benchmarks.\n"
_RESULT_INTERVAL: Final = 0.03
"""Seconds from one result to the next."""
_HEARTBEAT_SECONDS: Final = 0.005
_PLATFORMS: Final = PlatformChoice(requested=frozenset({Platform("linux", "amd64")}), explain=True)
_ORIGIN: Final = SourceRef(id="direct", kind=SourceKind.DIRECT, location="origin registries")
_SUMS: Final = Document(name="SHA256SUMS", url="https://registry.example.test/SHA256SUMS", sha256="5" * 64)


def build_lock_text(numbers: Iterable[int] = range(PROVIDERS), *, major: int = 1) -> str:
    """Return a lock file with these providers, each with 17 hashes."""
    blocks = (
        f'\nprovider "registry.example.test/acme/p{number:04}" {{\n  version = "{major}.0.0"\n  hashes = [\n'
        + "".join(f'    "zh:{number:032x}{major:016x}{index:016x}",\n' for index in range(HASHES))
        + "  ]\n}\n"
        for number in numbers
    )
    return _HEADER + "".join(blocks)


def write_repository(top: Path, *, is_upgraded: bool) -> None:
    """Write roots that each lock the first provider and four of 40 others. Only the first provider is upgraded."""
    for number in range(ROOTS):
        others = sorted(1 + (number + offset) % 40 for offset in range(4))
        root = top / f"root{number:04}"
        root.mkdir(exist_ok=True)
        text = build_lock_text([0], major=2 if is_upgraded else 1) + build_lock_text(others).removeprefix(_HEADER)
        (root / LOCK_FILE).write_text(text, "ascii")


class MeasuredApp(LockwardenApp):
    """Logs the latency of each key press, the longest freeze and the end of the audit."""

    CSS_PATH = [  # noqa: RUF012
        Path(sys.modules[LockwardenApp.__module__].__file__ or "").with_name("app.tcss"),
        *LockwardenApp.CSS_PATH[1:],
    ]

    def __init__(self, setup: ReviewSetup, *, keys: Path) -> None:
        super().__init__(setup)
        self._keys = keys.open("w", encoding="ascii")
        self._last_key_time = 0.0
        self._pressed: list[tuple[str, float]] = []
        """The keys that await a repaint, with the time at which each was read."""
        self._has_drawn = False
        self._has_finished = False

    async def _measure_freezes(self) -> None:
        """A key hits a freeze only by chance, but every freeze delays this task."""
        longest = 0.0
        while True:
            started = time.monotonic()
            await asyncio.sleep(_HEARTBEAT_SECONDS)
            delay = time.monotonic() - started - _HEARTBEAT_SECONDS
            if delay > longest:
                longest = delay
                self._keys.write(f"{FREEZE} {delay:.6f}\n")
                self._keys.flush()

    async def on_event(self, event: events.Event) -> None:
        """Handle the event, and start measuring if it is a key press."""
        await super().on_event(event)
        # A key passes here twice when no widget takes it.
        if isinstance(event, events.Key) and event.time != self._last_key_time:
            self._last_key_time = event.time
            self._pressed.append((event.key, event.time))

    def _display(self, screen: Screen[Any], renderable: RenderableType | None) -> None:
        super()._display(screen, renderable)
        now = time.monotonic()
        is_drawn = renderable is not None and not self._batch_count
        if is_drawn and not self._has_drawn:
            self._has_drawn = True
            self.run_worker(self._measure_freezes)
        if is_drawn and not self._has_finished and self.files.progress.phase is Phase.FINISHED:
            self._has_finished = True
            self._keys.write(f"{FINISHED} {now:.6f}\n")
        self._keys.writelines(f"{key} {now - pressed:.6f}\n" for key, pressed in self._pressed)
        self._keys.flush()
        self._pressed.clear()


def _build_audit(entry: LockedProvider) -> Audit:
    observation = ReportedByRegistry(
        source=_ORIGIN.id, document=_SUMS, shape=ListShape.SUMS, platform=None, refused="", file_name=""
    )
    hash_list = HashList(
        scheme="zh",
        documents=(_SUMS,),
        hashes=entry.hash_set,
        complete=True,
        authenticated=False,
        signers=frozenset(),
    )
    result = SourceResult(
        source=_ORIGIN,
        outcome=Outcome.ANSWERED,
        observations=tuple((hash_, observation) for hash_ in sorted(entry.hash_set)),
        platforms=frozenset(),
        lists=(hash_list,),
    )
    return Audit(address=entry.address, version=entry.version, source_answers=(result,))


async def _audit(
    groups: Sequence[AuditGroup], _sources: tuple[SourceSpec, ...], _platforms: PlatformChoice, report: GroupReport
) -> None:
    for group in groups:
        entries = {entry.address: entry for lock_file, _ in group.files for entry in lock_file.providers}.values()
        emit = partial(report, group.settings)
        emit(AuditPlanned(releases=tuple((provider.address, provider.version) for provider in entries)))
        for entry in entries:
            await asyncio.sleep(_RESULT_INTERVAL)
            emit(ProviderAudited(audit=_build_audit(entry)))
        emit(AuditFinished())


def main() -> None:
    """Run the TUI until it exits."""
    path, keys = (Path(argument) for argument in sys.argv[1:])
    tune_gc(interactive=True)
    spec = SourceSpec(kind=SourceKind.DIRECT, location=DIRECT)
    options = AuditOptions(sources=(spec,), platforms=_PLATFORMS, use_cache=False, read_configuration=False)
    runtime = Runtime(environ=os.environ, now=get_utc_now, cache_dir=None)
    run = ReviewRun(
        paths=(path,),
        recursive=path.is_dir(),
        options=options,
        runtime=runtime,
        appearance=Appearance(),
        settings=UserSettings(),
    )
    setup = replace(run.build_setup(), audit=_audit, settings_for=lambda _: ClientSettings())
    MeasuredApp(setup, keys=keys).run()


if __name__ == "__main__":
    main()
