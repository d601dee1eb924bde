"""Write and hash a package while it downloads."""

from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Generic, Self, TypeVar

from lockwarden.core.cache.package_files import READ_SIZE, IncomingFile
from lockwarden.core.system.blocking import run_in_thread
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage

_T = TypeVar("_T")


class IncomingPackage(Generic[_T]):
    """A download in progress. Received bytes survive an interrupted attempt, so that it can resume."""

    def __init__(
        self, *, limit: int, open_file: Callable[[], IncomingFile], keep: Callable[[IncomingFile, int], Awaitable[_T]]
    ) -> None:
        """`limit` is the maximum package size in bytes. `open_file` may raise OSError."""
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
        await run_disk_operation(file.add, data)
        self.size += len(data)

    async def finish(self) -> _T:
        """Store and inspect the complete package. Raises NoAnswerError if it cannot be stored."""
        file = self._file
        if file is None:
            raise RuntimeError("finish() was called before add()")
        return await self._keep(file, self.size)

    def _open(self) -> IncomingFile:
        try:
            return self._open_file()
        except OSError as error:
            raise make_storage_error(error) from error


def make_package_size_error(limit: int, stage: Stage) -> SourceError:
    return BadAnswerError(
        f"the package is larger than Lockwarden's limit of {limit} bytes", stage=stage, code=ProblemCode.TOO_LARGE
    )


async def run_disk_operation(function: Callable[..., _T], *arguments: object) -> _T:
    """Run a file operation in a thread, converting OSError to NoAnswerError."""
    try:
        return await run_in_thread(function, *arguments)
    except OSError as error:
        raise make_storage_error(error) from error


def make_storage_error(error: OSError) -> SourceError:
    return NoAnswerError(
        f"cannot save the downloaded package to disk: {error.strerror}",
        stage=Stage.PACKAGE,
        code=ProblemCode.STORE_FAILED,
        hint=Hint(
            "free up space in the cache directory (`XDG_CACHE_HOME`), or use `--no-cache`", Action.FREE_CACHE_SPACE
        ),
    )


def _make_size_mismatch_error(declared: int, received: str, code: ProblemCode) -> SourceError:
    return BadAnswerError(
        f"the server declared a package size of {declared} bytes but sent {received}",
        stage=Stage.PACKAGE,
        code=code,
        hint="retry the download. If it fails again, check whether a proxy truncates or modifies downloads",
    )
