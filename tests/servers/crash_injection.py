"""Run an operation repeatedly in forked children, killing each child one step later than the last.

A step is a call that modifies the file system. A write counts as two steps, to produce partial writes. The parent must
be single-threaded, so tests run it in a dedicated process.
"""

import builtins
import io
import os
import shutil
import signal
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

_CALLS = [
    "chmod",
    "close",
    "fchmod",
    "fchown",
    "fdatasync",
    "fsync",
    "ftruncate",
    "link",
    "mkdir",
    "open",
    "rename",
    "replace",
    "rmdir",
    "symlink",
    "unlink",
    "utime",
]
Work = Callable[[Path], None]
"""An operation on the given directory."""


class CrashInjector:
    """Count file system steps and kill this process at the chosen one."""

    def __init__(self, last: int) -> None:
        self._left = last
        self._write = os.write
        self._open = io.open

    def step(self) -> None:
        """Count the next step, and crash if it is the chosen one."""
        self._left -= 1
        if not self._left:
            os.kill(os.getpid(), signal.SIGKILL)
            threading.Event().wait()  # block until the signal arrives

    def install(self) -> None:
        """Patch the file system functions to count steps."""
        calls = {(os, name): self._wrap(getattr(os, name)) for name in _CALLS}
        calls[os, "write"] = self.write
        calls |= dict.fromkeys([(os, "fdopen"), (io, "open"), (builtins, "open")], self._open_file)
        for (module, name), call in calls.items():
            setattr(module, name, call)

    def write(self, file: int, data: Any) -> int:
        """Write half of the data, and then the rest."""
        self.step()
        view = memoryview(data)
        half = len(view) // 2
        written = self._write(file, view[:half])
        self.step()
        return written + self._write(file, view[half:])

    def _wrap(self, call: Callable[..., Any]) -> Callable[..., Any]:
        def wrapper(*args: Any, **kwargs: Any) -> Any:
            self.step()
            return call(*args, **kwargs)

        return wrapper

    def _open_file(self, file: int | str | Path, mode: str = "r", *args: Any, **kwargs: Any) -> Any:
        if not set(mode) & {"w", "a", "x", "+"}:
            return self._open(file, mode, *args, **kwargs)
        writer = io.BufferedWriter(_TornFile(file, mode, self))
        return writer if "b" in mode else io.TextIOWrapper(writer, encoding="utf-8")


class _TornFile(io.FileIO):
    """A file that is written in halves."""

    def __init__(self, file: int | str | Path, mode: str, injector: CrashInjector) -> None:
        super().__init__(file, mode.replace("t", ""))
        self._injector = injector
        injector.step()  # opening may have truncated the file

    def write(self, data: Any, /) -> int:
        return self._injector.write(self.fileno(), data)


def kill_at_each_step(work: Work, directory: Path, *, before: Path) -> int:
    """Crash `work` at each step, leaving one numbered copy of `before` per run in `directory`.

    Return the number of crashes. The last copy is from the run that completed. Raise RuntimeError if `work` fails for
    any other reason.
    """
    number = 0
    while True:
        copy = directory / f"{number:03}"
        shutil.copytree(before, copy, symlinks=True)
        status = _run_until_killed(work, copy, number + 1)
        if os.WIFEXITED(status) and os.WEXITSTATUS(status) == 0:
            return number
        if not os.WIFSIGNALED(status) or os.WTERMSIG(status) != signal.SIGKILL:
            raise RuntimeError(f"the work failed at step {number}: {status}")
        number += 1


def _run_until_killed(work: Work, directory: Path, last: int) -> int:
    child = os.fork()
    if child:
        return os.waitpid(child, 0)[1]
    exit_now = os._exit
    try:
        CrashInjector(last).install()
        work(directory)
    except BaseException as error:
        os.write(2, f"{error!r}\n".encode())
        exit_now(1)
    exit_now(0)
    raise AssertionError("unreachable")
