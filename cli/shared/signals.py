"""Clean shutdown on termination signals.

A signal cancels running coroutines and waits for their cleanup. Outside the event loop it raises SystemExit.
"""

import signal
import threading
from collections.abc import Coroutine, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any, Final

SIGNAL_EXIT_BASE: Final = 128
"""A process terminated by a signal exits with this value plus the signal number."""
SIGNALS: Final = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


_CHILD_IN_FOREGROUND = threading.Event()


@contextmanager
def ignore_keyboard_interrupts() -> Iterator[None]:
    """Ignore Ctrl+C while a child such as an editor runs. The terminal sends it to both processes."""
    _CHILD_IN_FOREGROUND.set()
    try:
        yield
    finally:
        _CHILD_IN_FOREGROUND.clear()


def exit_on_signals() -> None:
    """Raise SystemExit on termination signals, except those that the parent process (such as nohup) ignores."""
    for number in _get_active_signals():
        signal.signal(number, _exit)


def _get_active_signals() -> tuple[signal.Signals, ...]:
    return tuple(number for number in SIGNALS if signal.getsignal(number) is not signal.SIG_IGN)


def _exit(number: int, _frame: FrameType | None) -> None:
    raise SystemExit(SIGNAL_EXIT_BASE + number)


@contextmanager
def defer_signals() -> Iterator[list[int]]:
    """Yield the list of signals received during the block, and raise SystemExit for the first one afterwards."""
    received: list[int] = []
    with _preserve_handlers():
        for number in _get_active_signals():
            signal.signal(number, lambda signal_number, _frame: received.append(signal_number))
        yield received
    if received:
        raise SystemExit(SIGNAL_EXIT_BASE + received[0])


def run_interruptible[Result](main: Coroutine[Any, Any, Result]) -> Result:
    """Run a coroutine. On a signal, cancel it, wait for its cleanup and raise SystemExit."""
    import asyncio

    received: list[int] = []

    async def run_with_handlers() -> Result:
        task = asyncio.current_task()
        loop = asyncio.get_running_loop()

        def cancel(number: int) -> None:
            if number == signal.SIGINT and _CHILD_IN_FOREGROUND.is_set():
                return
            # Cancel only once, so that a second signal cannot interrupt the cleanup.
            if not received and task is not None:
                task.cancel()
            received.append(number)

        for number in _get_active_signals():
            loop.add_signal_handler(number, cancel, number)
        return await main

    with _preserve_handlers():
        try:
            result = asyncio.run(run_with_handlers())
        except asyncio.CancelledError:
            if not received:
                raise
    if received:
        raise SystemExit(SIGNAL_EXIT_BASE + received[0])
    return result


@contextmanager
def _preserve_handlers() -> Iterator[None]:
    """Restore the signal handlers, which asyncio resets when it closes its loop."""
    before = {number: signal.getsignal(number) for number in _get_active_signals()}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
