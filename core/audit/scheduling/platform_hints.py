"""Use one release's matching platforms to predict which packages other releases need.

An `h1` hash does not name its platform, but entries with equally many of them were usually locked for the same
platforms. The first such release in the queue searches on its own, and the rest try its matches first. The queue's
order does not depend on which download ends first, so the downloads and the report are the same on every run.
"""

import asyncio
import contextlib
from collections.abc import Hashable
from dataclasses import dataclass, field
from typing import NamedTuple

from lockwarden.core.audit.scheduling.release_queue import Priority
from lockwarden.core.values import Platform


@dataclass
class PlatformHint:
    """The platforms that matched for the first release of a group. Affects only the order of downloads."""

    platforms: frozenset[Platform] = frozenset()
    _ready: asyncio.Event = field(default_factory=asyncio.Event)

    def publish(self, platforms: frozenset[Platform]) -> None:
        self.platforms = platforms
        self._ready.set()

    async def wait(self, seconds: float) -> None:
        """Wait for `publish`. After one timeout, no release waits any longer."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self._ready.wait()
        self._ready.set()


class HintRole(NamedTuple):
    follows: PlatformHint | None = None
    publishes: PlatformHint | None = None


class PlatformHints:
    """Assigns each release its role. A release only ever follows one that started before it."""

    def __init__(self) -> None:
        self._latest: dict[Hashable, tuple[Priority, PlatformHint]] = {}

    def assign_role(self, group: Hashable, priority: Priority) -> HintRole:
        latest_priority, latest = self._latest.get(group, (None, None))
        if priority is latest_priority:
            return HintRole(follows=latest)
        # A changed or suspicious release may match nothing, so the first of each priority gives a hint of its own.
        own = PlatformHint()
        self._latest[group] = priority, own
        return HintRole(follows=latest, publishes=own)
