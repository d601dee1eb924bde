"""Write and hash a package while it downloads."""

from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final, Self

from lockwarden.core.sources.cache.package_files import READ_SIZE, IncomingFile
from lockwarden.core.system.blocking import run_in_thread
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage

_FULL_CACHE_HINT: Final = Hint(
    "free up space in the cache directory (`XDG_CACHE_HOME`), or use `--no-cache`", Action.FREE_CACHE_SPACE
)
_FULL_TEMP_DIR_HINT: Final = Hint(
    "set `TMPDIR` to a directory with more free space, or check one provider package at a time with `--jobs 1`",
    Action.FREE_TEMPORARY_SPACE,
)


class IncomingPackage[T]:
    """A download in progress. Received bytes survive an interrupted attempt, so that it can resume."""

    def __init__(
        self,
        *,
        limit: int,
        open_file: Callable[[], IncomingFile],
        keep: Callable[[IncomingFile, int], Awaitable[T]],
        temp_dir: Path | None = None,
    ) -> None:
        """`limit` is the maximum package size in bytes. `open_file` may raise OSError.

        `temp_dir` is the system's temporary directory, if the package is written there and not to the cache.
        """
        self._temp_dir = temp_dir
        self._limit = limit
        self._open_file = open_file
        self._keep = keep
        self._file: IncomingFile | None = None
        self.size = 0
        """Bytes written so far."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.restart()

    def restart(self) -> None:
        """Discard the bytes received so far."""
        file, self._file = self._file, None
        self.size = 0
        if file is not None:
            file.close()

    async def add(
        self,
        chunks: AsyncIterator[bytes],
        *,
        declared_size: int | None,
        on_bytes: Callable[[int], None] = lambda _: None,
    ) -> None:
        """Append `chunks`. `declared_size` is the size of the whole package.

        Raises BadAnswerError if the size is wrong or exceeds the limit, and NoAnswerError if writing fails. Errors from
        `chunks` propagate. Bytes received before an error are retained.
        """
        if declared_size is not None and declared_size > self._limit:
            raise make_package_size_error(self._limit, Stage.PACKAGE)
        if self._file is None:
            # Open synchronously: cancellation during a threaded open would leak the file.
            self._file = self._open()
        buffer = bytearray()
        try:
            async for chunk in chunks:
                size = self.size + len(buffer) + len(chunk)
                if size > self._limit:
                    raise make_package_size_error(self._limit, Stage.PACKAGE)
                if declared_size is not None and size > declared_size:
                    raise _make_size_mismatch_error(
                        declared_size, f"more than {declared_size} bytes", ProblemCode.LONG_BODY
                    )
                buffer += chunk
                if len(buffer) >= READ_SIZE:
                    await self._write(self._file, buffer)
                    buffer = bytearray()
                on_bytes(size)
        except SourceError:
            await self._write(self._file, buffer)
            raise
        await self._write(self._file, buffer)
        if declared_size is not None and self.size < declared_size:
            raise _make_size_mismatch_error(declared_size, f"only {self.size} bytes", ProblemCode.SHORT_BODY)

    async def _write(self, file: IncomingFile, data: bytearray) -> None:
        with convert_storage_errors(self._temp_dir):
            await run_in_thread(file.add, data)
        self.size += len(data)

    async def finish(self) -> T:
        """Store and inspect the complete package. Raises NoAnswerError if it cannot be stored."""
        file = self._file
        if file is None:
            raise RuntimeError("finish() was called before add()")
        return await self._keep(file, self.size)

    def _open(self) -> IncomingFile:
        with convert_storage_errors(self._temp_dir):
            return self._open_file()


def make_package_size_error(limit: int, stage: Stage) -> SourceError:
    return BadAnswerError(
        f"the package is larger than Lockwarden's limit of {limit} bytes", stage=stage, code=ProblemCode.TOO_LARGE
    )


@contextmanager
def convert_storage_errors(temp_dir: Path | None) -> Iterator[None]:
    """Convert OSError to NoAnswerError. `temp_dir` is None for a write to the cache."""
    try:
        yield
    except OSError as error:
        target, hint = "disk", _FULL_CACHE_HINT
        if temp_dir is not None:
            target, hint = f"the temporary directory {temp_dir}", _FULL_TEMP_DIR_HINT
        raise NoAnswerError(
            f"cannot save the downloaded package to {target}: {error.strerror}",
            stage=Stage.PACKAGE,
            code=ProblemCode.STORE_FAILED,
            hint=hint,
        ) from error


def _make_size_mismatch_error(declared: int, received: str, code: ProblemCode) -> SourceError:
    return BadAnswerError(
        f"the server declared a package size of {declared} bytes but sent {received}",
        stage=Stage.PACKAGE,
        code=code,
        hint="retry the download. If it fails again, check whether a proxy truncates or modifies downloads",
    )
