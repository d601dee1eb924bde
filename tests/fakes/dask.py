"""A fake Dask client whose task results and worker set are controlled by the test."""

import asyncio
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

Work = Callable[[bytes, bytes], bytes]


class KilledWorker(Exception):  # noqa: N818
    """Has the same name as the exception that Dask raises when a task kills its workers."""


class HangError(Exception):
    """Raise this from a work function to leave its future pending forever."""


@dataclass
class Future:
    """A fake `distributed.Future`."""

    inner: asyncio.Future[bytes]
    released: bool = False

    async def result(self) -> bytes:
        return await self.inner

    def release(self) -> None:
        self.released = True


@dataclass(kw_only=True)
class Client:
    """A fake `distributed.Client`."""

    work: Work
    workers: set[str]
    gone: bool = False
    """Whether the scheduler is unreachable."""
    submitted: list[tuple[str, tuple[str, ...]]] = field(default_factory=list)
    """The key and allowed workers of each submitted task."""
    cancelled: list[Future] = field(default_factory=list)
    futures: list[Future] = field(default_factory=list)
    versions: Mapping[str, Any] = field(default_factory=dict)
    installed: Mapping[str, tuple[str, str]] | Exception = field(default_factory=dict)

    @property
    def scheduler(self) -> Client:
        return self

    async def identity(self) -> Mapping[str, Any]:
        if self.gone:
            raise OSError("closed")
        return {"workers": dict.fromkeys(self.workers)}

    async def get_versions(self) -> Mapping[str, Any]:
        return self.versions

    async def run(self, function: Callable[..., object]) -> Mapping[str, tuple[str, str]]:
        if isinstance(self.installed, Exception):
            raise self.installed
        return self.installed

    def submit(
        self,
        function: Work,
        settings: bytes,
        data: bytes,
        *,
        key: str,
        workers: Iterable[str] | None,
        allow_other_workers: bool,
        pure: bool,
    ) -> Future:
        assert not allow_other_workers
        assert not pure
        self.submitted.append((key, tuple(workers or ())))
        inner: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        try:
            inner.set_result(self.work(settings, data))
        except HangError:
            pass
        except Exception as error:
            inner.set_exception(error)
        future = Future(inner)
        self.futures.append(future)
        return future

    async def cancel(self, futures: Iterable[Future]) -> None:
        for future in futures:
            future.inner.cancel()
            self.cancelled.append(future)
