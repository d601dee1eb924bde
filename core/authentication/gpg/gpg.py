"""Runs gpg with a private home directory, no daemons or configuration, and limits on time and output.

python-gnupg builds the command line and writes the input. Process handling is overridden because the library has no
timeout or output limit and mixes log messages with status lines.
"""

import contextlib
import copy
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import IO, ClassVar, Final

import gnupg

from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.status import StatusLog
from lockwarden.core.system.budget import AuditLimits, Budget
from lockwarden.core.system.install_hints import suggest_install
from lockwarden.core.system.log import LOG
from lockwarden.core.system.processes import Process, StopReason, Stream, drain_streams, start_program
from lockwarden.core.values.errors import ToolError
from lockwarden.core.values.text.amounts import format_seconds

OLDEST_VERSION: Final = (2, 2)
INSTALL_HINT: Final = suggest_install("GnuPG 2.2 or newer", "gnupg")
_SLACK: Final = 0.05
_SHELL_SIGNAL_BASE: Final = 128
"""A wrapper script exits with this number plus the signal that killed gpg."""
_STATUS_PREFIX: Final = b"[GNUPG:] "

_OPTIONS: Final = (
    "--no-options",  # ignore gpg.conf
    "--no-autostart",  # no gpg-agent, no keyboxd
    "--disable-dirmngr",
    "--no-auto-key-retrieve",
    "--no-auto-key-locate",
    "--no-permission-warning",
    "--no-random-seed-file",
    "--no-auto-check-trustdb",
    "--no-allow-non-selfsigned-uid",  # some distributions allow them by default
    "--lock-never",  # no other process uses this home directory
    "--ignore-time-conflict",  # a key newer than its signature is reported, not rejected
    "--display-charset=utf-8",
    "--logger-file=/dev/null",  # only status lines are parsed
)


class Cancellation:
    """Lets another thread cancel a verification by killing its gpg process."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._process: Process | None = None
        self.cancelled = False

    def cancel(self) -> None:
        """Kill the current process and any that is attached later."""
        with self._lock:
            self.cancelled = True
            if self._process is not None:
                kill_group(self._process)

    def attach(self, process: Process) -> None:
        """Register the process to kill on cancellation."""
        with self._lock:
            self._process = process
            if self.cancelled:
                kill_group(process)

    def detach(self) -> None:
        """Unregister the process after it has been reaped."""
        with self._lock:
            self._process = None


def kill_group(process: Process) -> None:
    """Kill a process group, ignoring one that has already exited.

    `poll` cannot detect the exit while another thread is waiting for the process. macOS reports a group that has
    only exited processes with PermissionError.
    """
    if process.poll() is None:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(process.pid, signal.SIGKILL)


def _create_log(gpg: BoundedGpg) -> StatusLog:
    """Create the result object that python-gnupg uses for the next run."""
    gpg.log = StatusLog()
    return gpg.log


class VerificationCancelledError(Exception):
    """The caller cancelled the verification, and gpg was killed."""


class BoundedGpg(gnupg.GPG):  # type: ignore[misc]  # python-gnupg has no types
    """gpg bound to a temporary home directory. Use `at` to make copies without repeating the version check."""

    result_map: ClassVar = {**gnupg.GPG.result_map, "import": _create_log, "verify": _create_log}

    def __init__(self, *, program: Path, home: Path, limits: SignatureLimits) -> None:
        """Raises `ToolError` when gpg is missing, does not run or is too old."""
        self._limits = limits
        self._cancellation = Cancellation()
        self._budget = Budget(AuditLimits())
        self.log = StatusLog()
        read_version = partial(
            super().__init__,
            gpgbinary=str(program),
            gnupghome=str(home),
            options=list(_OPTIONS),
            env=_build_environment(home),
        )
        try:
            self._run_with_retry(read_version)
        except (OSError, ValueError) as error:
            raise ToolError(f"cannot run the gpg executable {program}", hint=INSTALL_HINT) from error
        if self.version is None or self.version < OLDEST_VERSION:
            raise ToolError(f"{program} is not GnuPG 2.2 or newer", hint=INSTALL_HINT)

    def at(self, home: Path, *, now: int, cancellation: Cancellation, allowance: Budget) -> BoundedGpg:
        """Return a copy that runs in `home` at Unix time `now`, charging its run time to `allowance`."""
        clone = copy.copy(self)
        clone.gnupghome = str(home)
        clone.env = _build_environment(home)
        clone.options = [*_OPTIONS, f"--faked-system-time={now}!"]
        clone._cancellation = cancellation
        clone._budget = allowance
        return clone

    def read_keys(self, keys: bytes) -> StatusLog:
        """Import binary key packets. The log's data is gpg's key listing with signature check results.

        Third-party certifications are dropped, because there can be many and `init` ignores them.
        """
        options = ["--trust-model=direct", "--import-options=import-show,self-sigs-only", "--with-sig-check"]
        home = Path(self.gnupghome)
        existing = set(home.glob("*"))

        def import_keys() -> None:
            # An interrupted run can leave a half-written keyring or trust database, which would fail the second run.
            for path in set(home.glob("*")) - existing:
                with contextlib.suppress(OSError):
                    path.unlink()
            self.import_keys(keys, extra_args=options)

        return self._run(import_keys)

    def check(self, *, signature: bytes, document: Path) -> StatusLog:
        """Verify a detached signature against the imported keys."""
        options = ["--trust-model=always", "-", str(document)]
        return self._run(lambda: self.verify(signature, extra_args=options))

    def _run_with_retry(self, run: Callable[[], object]) -> None:
        """Run gpg, and once more if it was interrupted. Only the last run is charged to the budget.

        A suspended or overloaded machine recovers, while a key that stalls or crashes gpg does so again.
        """
        started = time.monotonic()
        try:
            if not self._try_first_run(run):
                started = time.monotonic()
                self.log = StatusLog()
                run()
        finally:
            # A run takes longer than its timeout only if this process was suspended.
            self._budget.charge_gpg(min(time.monotonic() - started, self._limits.seconds))

    def _try_first_run(self, run: Callable[[], object]) -> bool:
        """Run gpg, and return whether the result is final."""
        self.log = StatusLog()
        try:
            run()
        except OSError, ValueError:  # python-gnupg raises these for a broken pipe and a failed version check.
            if not self.log.was_interrupted:
                raise
        return self._cancellation.cancelled or not self.log.was_interrupted

    def _run(self, run: Callable[[], object]) -> StatusLog:
        """Run gpg. Raises NoAnswerError if the time budget is exhausted before or during the run."""
        if self._budget.gpg_seconds_left <= 0:
            raise self._budget.build_gpg_timeout_error()
        try:
            self._run_with_retry(run)
        except OSError as error:
            # If there is an exit code, gpg exited before reading all input, and its status lines explain why.
            if self.log.returncode is None:
                raise ToolError(f"the gpg executable {self.gpgbinary} cannot be started", hint=INSTALL_HINT) from error
        if self._cancellation.cancelled:
            raise VerificationCancelledError
        if self.log.stopped and self._budget.gpg_seconds_left <= 0:
            raise self._budget.build_gpg_timeout_error()
        return self.log

    def _open_subprocess(self, args: list[str], passphrase: bool = False) -> Process:
        process = start_program(
            self.make_args(args, passphrase),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=self.env,
            cwd=self.gnupghome,
            start_new_session=True,
        )
        self._cancellation.attach(process)
        return process

    def _collect_output(
        self,
        process: Process,
        result: StatusLog,
        writer: threading.Thread | None = None,
        stdin: IO[bytes] | None = None,
    ) -> int:
        pipes = [pipe for pipe in (process.stdout, process.stderr) if pipe is not None]
        # Overshoot slightly, so that a run stopped by the budget always exhausts it.
        seconds = min(self._limits.seconds, max(self._budget.gpg_seconds_left, 0) + _SLACK)
        deadline = time.monotonic() + seconds
        try:
            result.data, messages = self._drain(*pipes, result=result, deadline=deadline)
            if not result.stopped:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(max(deadline - time.monotonic(), 0))
        finally:
            kill_group(process)
            result.returncode = process.wait()
            LOG.debug("gpg ended with status %d", result.returncode)
            self._cancellation.detach()
            for pipe in pipes:
                pipe.close()
        was_killed = result.returncode < 0 or result.returncode > _SHELL_SIGNAL_BASE
        if was_killed and not result.stopped:
            result.was_interrupted = True
        if writer is not None:
            writer.join()
        if stdin is not None:
            with contextlib.suppress(OSError):
                stdin.close()
        for line in messages.split(b"\n"):
            if line.startswith(_STATUS_PREFIX):
                keyword, _, value = line[len(_STATUS_PREFIX) :].decode("utf-8", "backslashreplace").partition(" ")
                result.handle_status(keyword, value)
        return result.returncode

    def _drain(
        self, stdout: IO[bytes], stderr: IO[bytes], *, result: StatusLog, deadline: float
    ) -> tuple[bytes, bytes]:
        """Read both streams until EOF or a limit, which is then described in `result.stopped`."""
        max_bytes = self._limits.output_bytes
        (data, messages), stop = drain_streams(
            (Stream(stdout, max_bytes), Stream(stderr, max_bytes)), deadline=deadline
        )
        if stop is StopReason.TIME:
            result.stopped = f"gpg timed out after {format_seconds(self._limits.seconds)}"
            result.was_interrupted = True
        elif stop is StopReason.SIZE:
            result.stopped = f"gpg was stopped because it printed more than {max_bytes} bytes"
        return data, messages


def _build_environment(home: Path) -> dict[str, str]:
    """Build a minimal environment that inherits nothing from the user, especially not GNUPGHOME."""
    return {"HOME": str(home), "GNUPGHOME": str(home), "LC_ALL": "C", "TZ": "UTC"}
