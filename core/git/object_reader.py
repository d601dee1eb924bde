"""Read objects through persistent `git cat-file` processes instead of one process per object."""

from __future__ import annotations

import contextlib
import secrets
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, Protocol

from msgspec import Struct

from lockwarden.core.git.errors import refusal
from lockwarden.core.git.model import GitLimits
from lockwarden.core.git.process import GitOutput, complaint_of, stopped
from lockwarden.core.system.persistent_process import KeptProgram, ProgramEndedError
from lockwarden.core.system.processes import Bounds, ProgramStoppedError

_AT_ONCE: Final = 200
"""Names per request, small enough to fit in the pipe buffer."""
_LINE: Final = 16 * 1024
"""The header echoes the requested name if the object is missing."""
_FIELDS: Final = 3


class Known(Struct, frozen=True, kw_only=True):
    """An object's `cat-file` header."""

    id: str
    kind: str
    """`commit`, `tree`, `blob` or `tag`."""
    size: int


class KeepsCommands(Protocol):
    """The subset of `Git` that `ObjectReader` needs."""

    @property
    def folder(self) -> Path: ...

    @property
    def limits(self) -> GitLimits: ...

    def keep(self, *arguments: str, doing: str) -> KeptProgram:
        """Start a persistent batch command. Raises ToolError if Git cannot start."""
        ...

    def bounds(self) -> Bounds:
        """Return the limits for one command or batch request."""
        ...


class ObjectReader:
    """Thread-safe, blocking reader for one repository's objects.

    Its subprocesses exit when their stdin closes, so they do not outlive the reader or this process.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._kept: dict[str, KeptProgram] = {}
        self._nothing = f"..{secrets.token_hex(16)}"
        """An unpredictable name that never resolves, because ref names cannot contain `..`."""

    def look_up(self, git: KeepsCommands, names: Sequence[str], *, doing: str) -> tuple[list[Known | None], str]:
        """Return each name's object (None if missing or ambiguous) and Git's error output.

        Raises ToolError if Git cannot start, and GitError if it exits or times out.
        """
        objects: list[Known | None] = []
        stderr = b""
        with self._lock, self._asking(git, "--batch-check", doing) as process:
            for offset in range(0, len(names), _AT_ONCE):
                batch = names[offset : offset + _AT_ONCE]
                process.ask(_lines(batch), seconds=git.limits.seconds)
                objects += [_known(process.line(at_most=_LINE)) for _ in batch]
                if any(info is None for info in objects[offset:]):
                    stderr += process.complaint
        return objects, complaint_of(stderr)

    def data_of(self, git: KeepsCommands, id_: str, *, at_most: int, doing: str) -> bytes | None:
        """Return an object's contents by full ID, or None if it is missing or too large. Raises like `look_up`."""
        with self._lock, self._asking(git, "--batch", doing) as process:
            # A corrupt object may be shorter than its declared size, so the response to the sentinel marks the end. The
            # sentinel is random, so an object cannot imitate it.
            process.ask(_lines([id_, self._nothing]), seconds=git.limits.seconds)
            info = _known(process.line(at_most=_LINE))
            terminator = f"{self._nothing} missing\n".encode()
            if info is None:
                process.until(terminator, at_most=0)
                return None
            if info.size > at_most:
                process.end()
                return None
            return process.until(b"\n" + terminator, at_most=at_most)

    @contextlib.contextmanager
    def _asking(self, git: KeepsCommands, how: str, doing: str) -> Iterator[KeptProgram]:
        process = self._kept.get(how)
        if process is None or process.ended:
            process = self._kept[how] = git.keep("cat-file", how, doing=doing)
        try:
            yield process
        except ProgramStoppedError as error:
            raise stopped(error.stop, git.bounds(), doing) from error
        except ProgramEndedError as error:
            stderr = complaint_of(error.complaint)
            result = GitOutput(exit_code=error.exit_code, printed=b"", complaint=stderr)
            raise refusal(result, doing=doing, folder=git.folder) from error
        except BaseException:  # Includes KeyboardInterrupt.
            process.end()  # A partial response would be mistaken for the next one.
            raise


def _lines(names: Sequence[str]) -> bytes:
    return "".join(f"{name}\n" for name in names).encode("utf-8", "surrogateescape")


def _known(line: bytes) -> Known | None:
    fields = line.decode("ascii", "replace").rsplit(" ", _FIELDS - 1)
    if len(fields) != _FIELDS or not fields[2].isdecimal():
        return None
    return Known(id=fields[0], kind=fields[1], size=int(fields[2]))
