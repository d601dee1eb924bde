"""Kill file-writing operations at each step. Runs in a single-threaded subprocess.

In the working directory, `before` has the initial files and `after` has the content to write. Each killed run gets a
directory under `killed`.
"""

import asyncio
import sys
import time
from collections.abc import AsyncIterator
from pathlib import Path

from builders.stored_packages import receive
from servers.crash_injection import Work, kill_at_each_step

from lockwarden.core.extras.backfill.apply import apply_journal
from lockwarden.core.extras.backfill.journals import JournalWriter, read_journals
from lockwarden.core.extras.backfill.metadata.journal_lines import read_journal
from lockwarden.core.extras.backfill.metadata_files import find_metadata_files
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file

LINK = "link"
OWN_FILE = "own.hcl"
JOURNAL = "journal.jsonl"


def lock_file(directory: Path, name: str = LOCK_FILE_NAME) -> None:
    """Save the lock file."""
    save_lock_file(
        directory / name, _read_new(directory, LOCK_FILE_NAME), expected=_read_current(directory, LOCK_FILE_NAME)
    )


def linked_lock_file(directory: Path) -> None:
    """Save the lock file through a symlink in another directory."""
    lock_file(directory, f"elsewhere/{LINK}")


def own_file(directory: Path) -> None:
    """Overwrite a policy or approvals file."""
    save_project_file(directory / OWN_FILE, _read_new(directory, OWN_FILE), expected=_read_current(directory, OWN_FILE))


def new_own_file(directory: Path) -> None:
    """Create a policy or approvals file."""
    save_project_file(directory / OWN_FILE, _read_new(directory, OWN_FILE), expected=None)


def cache(directory: Path) -> None:
    """Create the cache key, then cache packages and their metadata."""

    async def fill() -> None:
        key = UserKey.load_or_create(directory / "state" / "lockwarden" / KEY_FILE)
        async with PackageStore(directory / "cache" / "lockwarden", key=key, now=time.time) as store:
            for package in sorted(_input_directory(directory).glob("*.zip")):
                await receive(store, _single_chunk(package.read_bytes()), declared_size=None)

    asyncio.run(fill())


def backfill(directory: Path) -> None:
    """Append missing journal entries and apply the journal to registry metadata."""
    path = directory / JOURNAL
    existing = read_journals([path])
    with JournalWriter(path) as journal:
        for line in read_journal((_input_directory(directory) / JOURNAL).read_bytes(), JOURNAL):
            if line.key not in existing:
                journal.add(line)
    applied = apply_journal(find_metadata_files(directory), read_journals([path]))
    if applied.errors:
        raise applied.errors[0]


OPERATIONS: dict[str, Work] = {
    work.__name__: work for work in (linked_lock_file, own_file, new_own_file, cache, backfill)
}
OPERATIONS["lock_file"] = lock_file


async def _single_chunk(data: bytes) -> AsyncIterator[bytes]:
    yield data


def _input_directory(directory: Path) -> Path:
    return directory.parents[1] / "after"


def _read_new(directory: Path, name: str) -> bytes:
    return (_input_directory(directory) / name).read_bytes()


def _read_current(directory: Path, name: str) -> bytes:
    return (directory / name).read_bytes()


def run(work: str, folder: str) -> None:
    """Kill an operation at each of its steps and print the number of steps."""
    root = Path(folder)
    (root / "killed").mkdir()
    sys.stdout.write(f"{kill_at_each_step(OPERATIONS[work], root / 'killed', before=root / 'before')}\n")
