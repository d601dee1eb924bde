"""Start, feed and stop the worker. It is started on the first job, and again after it was stopped or has died."""

import os
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from queue import SimpleQueue
from typing import Final

from lockwarden.cli.interactive.branch_worker.messages import JobEnded, WorkerSetup, iter_messages, send_message
from lockwarden.core.commands.branch_review.results import BranchJob, JobOutcome, JobProgress, report_unjudged
from lockwarden.core.system.log import LOG
from lockwarden.core.system.processes import Process, start_program
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

_OUTSIDE: Final = Path("/")
_PROGRAM: Final = """\
import sys
sys.path += [entry for entry in sys.argv[1:] if entry not in sys.path]
from lockwarden.core.system.lazy_imports import defer_imports
defer_imports()
from lockwarden.cli.interactive.branch_worker.main import main
main()
"""
_CLEANUP_SECONDS: Final = 5.0
_RETRY_HINT: Final = "open the branch's review, or check it with `lockwarden check --branch`"

type Listener = Callable[[JobOutcome | JobProgress], None]


class BranchWorker:
    """Implements `BranchChecker`. Only `close` blocks."""

    def __init__(self, setup: WorkerSetup, environ: Mapping[str, str]) -> None:
        self._setup = setup
        self._environ = environ
        self._runs: list[_Run] = []

    def start(self, job: BranchJob, listener: Listener) -> None:
        self._runs = [run for run in self._runs if run.is_alive]
        if not self._runs or self._runs[-1].is_stopped:
            self._runs.append(_Run(self._setup, self._environ))
        self._runs[-1].submit(job, listener)

    def stop(self) -> None:
        for run in self._runs:
            run.stop()

    def close(self) -> None:
        self.stop()
        for run in self._runs:
            run.wait()


class _Run:
    """One process, and the thread that talks to it."""

    def __init__(self, setup: WorkerSetup, environ: Mapping[str, str]) -> None:
        self.is_stopped = False
        self._setup = setup
        self._environ = environ
        self._jobs: SimpleQueue[tuple[BranchJob, Listener] | None] = SimpleQueue()
        self._process: Process | None = None
        self._thread = threading.Thread(target=self._serve, name="branch worker", daemon=True)
        self._thread.start()

    @property
    def is_alive(self) -> bool:
        return self._thread.is_alive()

    def submit(self, job: BranchJob, listener: Listener) -> None:
        self._jobs.put((job, listener))

    def stop(self) -> None:
        if not self.is_stopped:
            self.is_stopped = True
            self._jobs.put(None)
            if self._process is not None:
                self._process.terminate()

    def wait(self) -> None:
        """Let the process delete its files."""
        self._thread.join(_CLEANUP_SECONDS)
        if self._process is not None and self._process.poll() is None:
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(self._process.pid, signal.SIGKILL)
            self._thread.join(_CLEANUP_SECONDS)

    def _serve(self) -> None:
        try:
            while not self.is_stopped and (request := self._jobs.get()) is not None:
                job, listener = request
                ended = self._run_job(job, listener)
                if not self.is_stopped:
                    if ended.is_spent:
                        self.is_stopped = True
                    listener(ended.outcome)
        finally:
            self.is_stopped = True
            if self._process is not None:
                with suppress(BrokenPipeError), self._process:  # This closes the pipes, on which the process ends.
                    pass

    def _run_job(self, job: BranchJob, listener: Listener) -> JobEnded:
        reason = "it has ended unexpectedly"
        try:
            process = self._process or self._start_process()
            assert process.stdin is not None  # noqa: S101
            assert process.stdout is not None  # noqa: S101
            if not self.is_stopped:
                send_message(process.stdin, job)
                for message in iter_messages(process.stdout):
                    if isinstance(message, JobEnded):
                        return message
                    listener(message)
        except OSError as error:
            reason = error.strerror or reason
        except Exception as error:  # The row would otherwise wait for ever.
            LOG.error("internal error in the worker's connection", exc_info=error)
            reason = f"internal error: {type(error).__name__}"
        failure = report_unjudged(f"the process that checks the branches has failed: {reason}", _RETRY_HINT)
        return JobEnded(failure, is_spent=True)

    def _start_process(self) -> Process:
        # A branch can have a `struct.py`, so the process must import nothing from a checkout. `-I` also drops the
        # directory of `pip install --user`, which is added again.
        checkouts = UntrustedPaths.from_paths(self._setup.paths)
        absolute = filter(os.path.isabs, sys.path)
        search_path = [entry for entry in absolute if checkouts.locate(entry, _OUTSIDE) is None]
        self._process = process = start_program(
            [sys.executable, "-I", "-c", _PROGRAM, *search_path],
            env=self._environ,
            cwd=_OUTSIDE,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            start_new_session=True,  # It can neither prompt in the terminal, nor get the Ctrl+C that is meant for Git.
        )
        assert process.stdin is not None  # noqa: S101
        send_message(process.stdin, self._setup)
        return process
