"""The long wait for the start of a package, which a virus scanner or a cold cache first fetches in full."""

import asyncio
from typing import Final

START_SIZE: Final = 1024 * 1024
"""A download is under way after this many bytes. A scanner may release a few before it has finished."""


class PackageHosts:
    """Remembers which hosts are worth a long wait."""

    def __init__(self) -> None:
        self.serving: set[str] = set()
        self.timed_out: set[str] = set()

    def deserves_wait(self, host: str) -> bool:
        # Otherwise a host that hangs would cost the long wait again for each of its packages.
        return host in self.serving or host not in self.timed_out


class StartWait:
    """The wait of one attempt, shared by its redirects."""

    def __init__(self, hosts: PackageHosts, seconds: float) -> None:
        """With zero `seconds`, only the usual limits apply."""
        self._hosts = hosts
        self._seconds_left = seconds
        self._host = ""
        self.deadline: float | None = None
        """The end of the running wait, in event loop time."""

    def begin(self, host: str) -> None:
        """Start to wait for a request that is about to be sent."""
        self._host = host
        if self._seconds_left > 0 and self._hosts.deserves_wait(host):
            self.deadline = asyncio.get_running_loop().time() + self._seconds_left

    def stop(self) -> None:
        if self.deadline is not None:
            self._seconds_left = self.deadline - asyncio.get_running_loop().time()
        self.deadline = None

    def record_package(self) -> None:
        """End the wait, because the package is complete or under way."""
        self._hosts.serving.add(self._host)
        self.stop()

    def record_timeout(self) -> None:
        if self.deadline is not None:
            self._hosts.timed_out.add(self._host)
