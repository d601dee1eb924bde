"""The long wait for the start of a package, which a virus scanner or a cold cache first fetches in full."""

import asyncio
from collections import Counter
from typing import Final

START_SIZE: Final = 1024 * 1024
"""A download is under way after this many bytes. A scanner may release a few before it has finished."""
_MAX_EXPIRED_WAITS: Final = 2
"""For a host that has served a package. One expired wait may be the fault of a single package."""


class PackageHosts:
    """Remembers which hosts are worth a long wait."""

    def __init__(self) -> None:
        self.serving: set[str] = set()
        self.expired_waits: Counter[str] = Counter()
        """The waits that have expired one after another since each host's last package."""

    def deserves_wait(self, host: str) -> bool:
        # A host that hangs must not cost the long wait again for each of its packages.
        if host in self.serving:
            return self.expired_waits[host] < _MAX_EXPIRED_WAITS
        return self.expired_waits[host] == 0


class StartWait:
    """The wait of one attempt, shared by its redirects."""

    def __init__(self, hosts: PackageHosts, seconds: float) -> None:
        """With zero `seconds`, only the usual limits apply."""
        self._hosts = hosts
        self._seconds_left = seconds
        self._host = ""
        self._earlier_expiries = 0
        self.deadline: float | None = None
        """The end of the running wait, in event loop time."""

    def begin(self, host: str) -> None:
        """Start to wait for a request that is about to be sent."""
        self._host = host
        self._earlier_expiries = self._hosts.expired_waits[host]
        if self._seconds_left > 0 and self._hosts.deserves_wait(host):
            self.deadline = asyncio.get_running_loop().time() + self._seconds_left

    def stop(self) -> None:
        if self.deadline is not None:
            self._seconds_left = self.deadline - asyncio.get_running_loop().time()
        self.deadline = None

    def record_package(self) -> None:
        """End the wait, because the package is complete or under way."""
        self._hosts.serving.add(self._host)
        self._hosts.expired_waits[self._host] = 0
        self.stop()

    def record_timeout(self) -> None:
        # Waits that run at the same time count once.
        is_first_to_expire = self._hosts.expired_waits[self._host] == self._earlier_expiries
        if self.deadline is not None and is_first_to_expire:
            self._hosts.expired_waits[self._host] += 1
