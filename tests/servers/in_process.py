"""Run a command in the test process with an isolated environment, directory, streams and signal handlers."""

import asyncio
import contextlib
import gc
import io
import locale
import logging
import os
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.sources.http.client import HttpClient
from servers.gpg_cache import cache_gpg_results
from servers.socket_bypass import bypass_sockets

_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def run_in_process(run: Callable[[], int], *, folder: Path, environment: Mapping[str, str]) -> tuple[int, str, str]:
    """Call a command's entry point and return its exit code, stdout and stderr.

    Subprocess output is captured too, and exceptions propagate. This does not exercise termination by signal, imports,
    terminal handling, `sys.argv`, connections to the test servers or repeated identical gpg calls.
    """
    with contextlib.ExitStack() as stack:
        out, err = (stack.enter_context(tempfile.TemporaryFile()) for _ in range(2))
        for manager in (_restore_process_state, _restore_locale_and_logging, _restore_signals, *SPEEDUPS):
            stack.enter_context(manager())
        stack.enter_context(_replace_environment(environment))
        stack.enter_context(contextlib.chdir(folder))
        stack.enter_context(_redirect_streams(out.fileno(), err.fileno()))
        try:
            code = run()
        except SystemExit as error:
            code = error.code if isinstance(error.code, int) else 1
        sys.stdout.flush()
        sys.stderr.flush()
        outputs = [os.pread(file.fileno(), os.fstat(file.fileno()).st_size, 0).decode() for file in (out, err)]
    return code, outputs[0], outputs[1]


@contextlib.contextmanager
def skip_retry_delays() -> Iterator[None]:
    """Make HTTP clients retry immediately. Backoff is tested separately."""

    async def no_sleep(seconds: float) -> None:
        await asyncio.sleep(0)

    defaults = HttpClient.__init__.__kwdefaults__
    assert defaults is not None
    original = defaults["sleep"]
    defaults["sleep"] = no_sleep
    try:
        yield
    finally:
        defaults["sleep"] = original


SPEEDUPS: Final = (skip_retry_delays, cache_gpg_results, bypass_sockets)
"""Patches that skip slow work covered by other tests."""


@contextlib.contextmanager
def _replace_environment(variables: Mapping[str, str]) -> Iterator[None]:
    saved, tempdir = dict(os.environ), tempfile.tempdir
    os.environ.clear()
    os.environ.update(variables)
    tempfile.tempdir = None  # tempfile caches this per process
    try:
        yield
    finally:
        tempfile.tempdir = tempdir
        os.environ.clear()
        os.environ.update(saved)


@contextlib.contextmanager
def _redirect_streams(out: int, err: int) -> Iterator[None]:
    """Redirect both the standard descriptors and Python's streams. Stdin is empty."""
    for stream in (sys.stdout, sys.stderr):
        stream.flush()
    streams, saved = (sys.stdin, sys.stdout, sys.stderr), [os.dup(number) for number in range(3)]
    devnull = os.open(os.devnull, os.O_RDONLY)
    try:
        for number, file in enumerate((devnull, out, err)):
            os.dup2(file, number)
        sys.stdin = open(0, encoding="utf-8", closefd=False)  # noqa: SIM115
        sys.stdout, sys.stderr = _open_writer(1, errors="strict"), _open_writer(2, errors="backslashreplace")
        yield
    finally:
        sys.stdin, sys.stdout, sys.stderr = streams
        for number, file in enumerate(saved):
            os.dup2(file, number)
            os.close(file)
        os.close(devnull)


def _open_writer(fd: int, *, errors: str) -> io.TextIOWrapper:
    return open(fd, "w", encoding="utf-8", errors=errors, closefd=False)


@contextlib.contextmanager
def _restore_process_state() -> Iterator[None]:
    # The TUI makes the garbage collector run often, which would slow down every later test.
    mask, arguments, thresholds = os.umask(0o022), sys.argv, gc.get_threshold()
    try:
        yield
    finally:
        os.umask(mask)
        sys.argv = arguments
        gc.set_threshold(*thresholds)


@contextlib.contextmanager
def _restore_locale_and_logging() -> Iterator[None]:
    language, root = locale.setlocale(locale.LC_ALL), logging.getLogger()
    level, handlers, disabled = root.level, root.handlers[:], logging.root.manager.disable
    try:
        yield
    finally:
        locale.setlocale(locale.LC_ALL, language)
        root.setLevel(level)
        root.handlers[:] = handlers
        logging.disable(disabled)


@contextlib.contextmanager
def _restore_signals() -> Iterator[None]:
    handlers = {number: signal.getsignal(number) for number in _SIGNALS}
    try:
        yield
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)
