"""Add a bot's branches to the demo's repository, without touching its working tree."""

import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

from lockwarden.demo.lockfile import NAME, LockEntry, render_demo_lock_file
from lockwarden.demo.repository import run_git


class BotBranch(NamedTuple):
    name: str
    subject: str
    committed: datetime
    entries: Mapping[str, Sequence[LockEntry]]
    """The new lock files, by root."""
    start: str = "main"


def add_branches(top: Path, branches: Sequence[BotBranch], search_path: str) -> None:
    """Without a working Git, the demo has no branches."""
    if not (top / ".git").exists():
        return
    commands = b"".join(part for branch in branches for part in _render_commit(branch))
    with suppress(OSError, subprocess.SubprocessError):
        run_git(top, ("fast-import", "--quiet"), search_path, stdin=commands)


def _render_commit(branch: BotBranch) -> Iterator[bytes]:
    yield f"commit refs/heads/{branch.name}\n".encode()
    yield f"committer renovate[bot] <bot@example.test> {int(branch.committed.timestamp())} +0000\n".encode()
    yield _render_data(branch.subject)
    yield f"from refs/heads/{branch.start}\n".encode()
    for root, entries in branch.entries.items():
        yield f"M 100644 inline {root}/{NAME}\n".encode()
        yield _render_data(render_demo_lock_file(entries))


def _render_data(text: str) -> bytes:
    data = text.encode()
    return b"data %d\n%s\n" % (len(data), data)
