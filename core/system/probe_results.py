"""Remember which hosts responded to `core/sources/http/reachability.py`. This module does not load the HTTP client."""

import time
from collections.abc import Callable
from typing import Final

REMEMBERED_SECONDS: Final = 300.0
"""The audits of one command share a probe, and a TUI that stays open notices a new network."""


class ProbeResults:
    """The outcome of each host's latest probe."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._results: dict[str, tuple[float, bool]] = {}
        self.silent_hosts: set[str] = set()
        """The hosts whose probe has timed out."""

    def record(self, host: str, *, is_reachable: bool) -> None:
        self._results[host] = self._clock(), is_reachable

    def recall(self, host: str) -> bool | None:
        """Return whether the host was reachable, or None if it needs a probe."""
        if host not in self._results:
            return None
        recorded_at, is_reachable = self._results[host]
        return is_reachable if self._clock() - recorded_at <= REMEMBERED_SECONDS else None
