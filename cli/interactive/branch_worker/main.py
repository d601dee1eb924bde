"""The worker's loop. It reads jobs from standard input, and ends when the TUI closes that pipe or dies."""

import gc
import os
import signal
import sys
import threading
from functools import partial
from queue import SimpleQueue
from typing import IO, Any, Final

from lockwarden.cli.interactive.branch_worker.judging import BranchJudge
from lockwarden.cli.interactive.branch_worker.messages import JobEnded, iter_messages, send_message
from lockwarden.cli.shared.process_tuning import block_unneeded_imports, tune_gc
from lockwarden.cli.shared.signals import exit_on_signals

_MAX_GROWTH: Final = 400_000
"""In Python's allocated blocks, which is about 40 MB. Caches of parsed files grow with each branch."""


def main() -> None:
    # A check prints notes, which must not end up among the messages.
    replies = os.fdopen(os.dup(sys.stdout.fileno()), "wb")
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())
    requests = os.fdopen(os.dup(sys.stdin.fileno()), "rb")
    os.dup2(os.open(os.devnull, os.O_RDONLY), sys.stdin.fileno())
    signal.signal(signal.SIGTERM, signal.SIG_DFL)  # The TUI may have inherited an order to ignore it.
    exit_on_signals()
    block_unneeded_imports()
    tune_gc()

    inbox: SimpleQueue[Any] = SimpleQueue()
    threading.Thread(target=_receive, args=(requests, inbox), daemon=True).start()
    judge = BranchJudge(inbox.get())
    first_size = 0
    while True:
        outcome = judge.judge(inbox.get(), partial(send_message, replies))
        gc.collect()
        if not first_size:
            gc.freeze()  # The first job has loaded the modules, which need not be scanned after each further one.
            first_size = sys.getallocatedblocks()
        send_message(replies, JobEnded(outcome, is_spent=sys.getallocatedblocks() > first_size + _MAX_GROWTH))


def _receive(requests: IO[bytes], inbox: SimpleQueue[Any]) -> None:
    try:
        for message in iter_messages(requests):
            inbox.put(message)
    finally:
        # The signal unwinds a running job, which deletes its private repository.
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)
