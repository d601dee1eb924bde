"""Use one release's matching platforms to predict which packages other releases need.

An `h1` hash does not name its platform, but entries with equally many of them were usually locked for the same
platforms. The first such release in the plan searches on its own, and the rest try its matches first. Choosing that
release in advance makes the downloads, and so the report, the same on every run.
"""

import asyncio
import contextlib
from dataclasses import dataclass, field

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
