"""The queue through which every write to the repository passes."""

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from textual.app import App
from textual.timer import Timer

from lockwarden.core.system.lazy_imports import has_deferred_imports, load_deferred_imports
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.tui.screens.file_edits import WriteStep
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.history import WrittenFile
from lockwarden.tui.state.write_status import WriteStatus

_SLOW_SECONDS: Final = 0.3
_MAX_NAMED_EDITS: Final = 3


class RuleEdit(NamedTuple):
    """One edit of one policy or approvals file."""

    path: Path
    name: str


def list_rule_edits(files: Iterable[WrittenFile]) -> list[RuleEdit]:
    return [RuleEdit(file.path, name) for file in files for name in file.rule_edits]


@dataclass(eq=False, kw_only=True)
class WriteJob:
    """The progress of one confirmed write."""

    name: str
    total: int
    paths: frozenset[Path]
    changes_lock_files: bool
    saves_decisions: bool = False
    rule_edits: Sequence[RuleEdit] = ()
    done: int = 0
    is_reloading: bool = False
    failure: str = ""
    """Why the write did not finish."""


class WriteQueue:
    """Runs writes one at a time, in the order of their confirmation. No key and no screen can cancel one."""

    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app
        self._jobs: list[WriteJob] = []
        self._last_job: WriteJob | None = None
        self._unwritten_rules: dict[RuleEdit, WriteJob] = {}
        """Each with the last write that has tried it. The result of a check does not show that a ban is missing."""
        self._is_idle = asyncio.Event()
        self._is_idle.set()
        self._slow_timer: Timer | None = None
        self._is_slow = False
        self._quits_afterwards = False
        self.failure_count = 0

    @property
    def pending_paths(self) -> frozenset[Path]:
        """The files that the app may still know with their old content."""
        return frozenset(path for job in self._jobs for path in job.paths)

    @property
    def is_saving_decisions(self) -> bool:
        return any(job.saves_decisions for job in self._jobs)

    def add(self, job: WriteJob, write: Callable[[WriteJob], Awaitable[None]]) -> None:
        """Run `write` after the earlier writes. It must set `job.failure` unless it writes every file."""
        if not self._jobs:
            self._is_idle.clear()
            self._slow_timer = self._host.set_timer(_SLOW_SECONDS, self._mark_slow)
        self._jobs.append(job)
        self._publish_status()
        run_in_worker(self._host, partial(self._run, job, write), group="write", exclusive=False)

    async def _run(self, job: WriteJob, write: Callable[[WriteJob], Awaitable[None]]) -> None:
        # Only the app's exit cancels this. The job then stays in the queue, for `describe_unfinished`.
        try:
            async with self._app.loader.pause_polling():  # This lock also keeps the writes in order.
                self._unwritten_rules.update(dict.fromkeys(job.rule_edits, job))
                if has_deferred_imports():  # One of them could fail between two files.
                    await asyncio.to_thread(load_deferred_imports)
                await write(job)
        except Exception as error:
            job.failure = f"internal error: {type(error).__name__}"
            self._end(job)
            raise
        self._end(job)

    def _end(self, job: WriteJob) -> None:
        self._jobs.remove(job)
        self._last_job = job
        if job.failure:
            self.failure_count += 1
        if not self._jobs:
            if self._slow_timer is not None:
                self._slow_timer.stop()
            self._is_slow = self._quits_afterwards = False
            self._is_idle.set()
        self._publish_status()

    async def take_step(self, job: WriteJob, step: WriteStep, on_saved: Callable[[], object]) -> None:
        """Save the step's files. Raises LockwardenError."""

        def save() -> None:
            step.save()
            # The app can exit during this step. The thread still finishes, and the last messages must count it.
            job.done += len(step.files)
            for edit in list_rule_edits(step.files):
                self._unwritten_rules.pop(edit, None)
            on_saved()

        await asyncio.to_thread(save)
        self._publish_status()

    def mark_reloading(self, job: WriteJob) -> None:
        job.is_reloading = True
        self._publish_status()

    def announce_quitting(self) -> None:
        if self._jobs:
            self._quits_afterwards = True
            self._publish_status()

    def _mark_slow(self) -> None:
        if self._jobs:
            self._is_slow = True
            self._publish_status()

    def _publish_status(self) -> None:
        if not self._jobs:
            self._app.write_status = None
            return
        self._app.write_status = WriteStatus(
            done=sum(job.done for job in self._jobs),
            total=sum(job.total for job in self._jobs),
            changes_lock_files=any(job.changes_lock_files for job in self._jobs),
            is_reloading=all(job.is_reloading for job in self._jobs),
            is_slow=self._is_slow,
            quits_afterwards=self._quits_afterwards,
        )

    async def wait(self) -> None:
        """Wait until every write has ended."""
        while self._jobs:
            await self._is_idle.wait()

    def describe_unfinished(self) -> Iterator[str]:
        """After the app has exited, name the writes that failed or that the exit stopped."""
        unwritten: defaultdict[WriteJob, list[str]] = defaultdict(list)
        for edit, job in self._unwritten_rules.items():
            unwritten[job].append(edit.name)

        jobs = list(unwritten)
        # The user may have quit before reading the dialog. An older failure in a lock file shows in the result.
        if self._last_job is not None and self._last_job.failure:
            jobs.append(self._last_job)
        jobs += (job for job in self._jobs if job.done < job.total)
        for job in dict.fromkeys(jobs):
            yield _describe_unfinished_job(job, unwritten[job])


def _describe_unfinished_job(job: WriteJob, unwritten_rules: Sequence[str]) -> str:
    text = f"{job.name} was stopped after {job.done:,} of {format_count(job.total, 'file')}"
    if job.failure:
        text = f"{job.name} failed: {job.failure}"
    if unwritten_rules:
        text += f". Not written: {summarize_names(dict.fromkeys(unwritten_rules), _MAX_NAMED_EDITS)}"
    return text
