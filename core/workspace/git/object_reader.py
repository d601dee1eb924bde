"""Read objects through persistent `git cat-file` processes instead of one process per object."""

import contextlib
import secrets
import threading
import weakref
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, Protocol

from msgspec import Struct

from lockwarden.core.system.persistent_process import PersistentProcess, ProcessExitedError
from lockwarden.core.system.processes import ProcessLimitError, ProcessLimits
from lockwarden.core.workspace.git.errors import build_git_error
from lockwarden.core.workspace.git.model import GitLimits
from lockwarden.core.workspace.git.process import GitOutput, build_limit_error, decode_stderr

BATCH_SIZE: Final = 200
"""Names per request, small enough to fit in the pipe buffer."""
MAX_RUNNING_READERS: Final = 8
"""A reader holds up to eight file descriptors, and macOS allows a process 256 by default."""
_MAX_HEADER_BYTES: Final = 16 * 1024
"""The header echoes the requested name if the object is missing."""
_FIELDS: Final = 3


class ObjectInfo(Struct, frozen=True, kw_only=True):
    """An object's `cat-file` header."""

    id: str
    kind: str
    """`commit`, `tree`, `blob` or `tag`."""
    size: int


class BatchRunner(Protocol):
    """The subset of `Git` that `ObjectReader` needs."""

    @property
    def directory(self) -> Path: ...

    @property
    def limits(self) -> GitLimits: ...

    def start(self, *arguments: str, operation: str) -> PersistentProcess:
        """Start a persistent batch command. Raises ToolError if Git cannot start."""

    def get_process_limits(self) -> ProcessLimits:
        """Return the limits for one command or batch request."""


class ObjectReader:
    """Thread-safe, blocking reader for one repository's objects.

    Its subprocesses exit when their stdin closes, so they do not outlive the reader or this process. They are also
    stopped when too many other readers were used since, and start again on demand.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._processes: dict[str, PersistentProcess] = {}
        self._sentinel = f"..{secrets.token_hex(16)}"
        """An unpredictable name that never resolves, because ref names cannot contain `..`."""

    def look_up(self, git: BatchRunner, names: Sequence[str], *, operation: str) -> tuple[list[ObjectInfo | None], str]:
        """Return each name's object (None if missing or ambiguous) and Git's error output.

        Raises ToolError if Git cannot start, and GitError if it exits or times out.
        """
        objects: list[ObjectInfo | None] = []
        stderr = b""
        with self._lock, self._use_process(git, "--batch-check", operation) as process:
            for offset in range(0, len(names), BATCH_SIZE):
                batch = names[offset : offset + BATCH_SIZE]
                process.send(_encode_request(batch), seconds=git.limits.seconds)
                objects += [_parse_header(process.read_line(max_bytes=_MAX_HEADER_BYTES)) for _ in batch]
                if any(info is None for info in objects[offset:]):
                    stderr += process.stderr
        return objects, decode_stderr(stderr)

    def read(self, git: BatchRunner, id_: str, *, max_bytes: int, operation: str) -> bytes | None:
        """Return an object's contents by full ID, or None if it is missing or too large. Raises like `look_up`."""
        with self._lock, self._use_process(git, "--batch", operation) as process:
            # A corrupt object may be shorter than its declared size, so the response to the sentinel marks the end. The
            # sentinel is random, so an object cannot imitate it.
            process.send(_encode_request([id_, self._sentinel]), seconds=git.limits.seconds)
            info = _parse_header(process.read_line(max_bytes=_MAX_HEADER_BYTES))
            terminator = f"{self._sentinel} missing\n".encode()
            if info is None:
                process.read_until(terminator, max_bytes=0)
                return None
            if info.size > max_bytes:
                process.close()
                return None
            return process.read_until(b"\n" + terminator, max_bytes=max_bytes)

    def read_raw(self, git: BatchRunner, ids: Sequence[str], *, content_bytes: int, operation: str) -> bytes:
        """Return the unverified `cat-file --batch` output for up to BATCH_SIZE objects of a known total size."""
        with self._lock, self._use_process(git, "--batch", operation) as process:
            process.send(_encode_request([*ids, self._sentinel]), seconds=git.limits.seconds)
            max_bytes = content_bytes + len(ids) * _MAX_HEADER_BYTES
            return process.read_until(f"{self._sentinel} missing\n".encode(), max_bytes=max_bytes)

    def stop_if_idle(self) -> bool:
        """Stop the subprocesses and return True, unless another thread is reading."""
        if not self._lock.acquire(blocking=False):
            return False
        try:
            for process in self._processes.values():
                process.close()
        finally:
            self._lock.release()
        return True

    @contextlib.contextmanager
    def _use_process(self, git: BatchRunner, mode: str, operation: str) -> Iterator[PersistentProcess]:
        _RUNNING_READERS.record_use(self)
        process = self._processes.get(mode)
        if process is None or process.closed:
            process = self._processes[mode] = git.start("cat-file", mode, operation=operation)
        try:
            yield process
        except ProcessLimitError as error:
            raise build_limit_error(error.stop, git.get_process_limits(), operation) from error
        except ProcessExitedError as error:
            stderr = decode_stderr(error.stderr)
            result = GitOutput(exit_code=error.exit_code, stdout=b"", stderr=stderr)
            raise build_git_error(result, operation=operation, directory=git.directory) from error
        except BaseException:  # Includes KeyboardInterrupt.
            process.close()  # A partial response would be mistaken for the next one.
            raise


class _RunningReaders:
    """Limits the subprocesses of all readers together, because a run can keep thousands of repositories open."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._readers: weakref.WeakKeyDictionary[ObjectReader, None] = weakref.WeakKeyDictionary()
        """The least recently used reader comes first."""

    def record_use(self, reader: ObjectReader) -> None:
        """Make room for a reader by stopping those that have been idle for longest."""
        with self._lock:
            self._readers.pop(reader, None)
            for other in list(self._readers):
                if len(self._readers) < MAX_RUNNING_READERS:
                    break
                if other.stop_if_idle():
                    del self._readers[other]
            self._readers[reader] = None


_RUNNING_READERS: Final = _RunningReaders()


def _encode_request(names: Sequence[str]) -> bytes:
    return "".join(f"{name}\n" for name in names).encode("utf-8", "surrogateescape")


def _parse_header(line: bytes) -> ObjectInfo | None:
    fields = line.decode("ascii", "replace").rsplit(" ", _FIELDS - 1)
    if len(fields) != _FIELDS or not fields[2].isdecimal():
        return None
    return ObjectInfo(id=fields[0], kind=fields[1], size=int(fields[2]))
