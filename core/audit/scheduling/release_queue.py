"""Decide when each release of a run may use the network: signatures first, downloads second.

1. All releases read their metadata, which includes the checksums and their signature. No package competes with these
   requests, so the time to the first finding does not depend on the size of the packages.
2. The releases then hash their packages in order of `Priority`, a few at a time. An earlier release gets every free
   download slot, so that results arrive one after another instead of all at the end.

A release whose packages are cached needs no download, so it does not wait for step 1 to end.

The order affects when results arrive, and which platforms are tried first. It never affects a verdict.
"""

import asyncio
from collections import defaultdict
from collections.abc import AsyncIterator, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from enum import IntEnum, auto
from typing import Final, NamedTuple

from lockwarden.core.audit.scheduling.ranked_slots import RankedSlots
from lockwarden.core.system.release_timeouts import ReleaseTimeouts
from lockwarden.core.values import ProviderAddress, Version

SLOW_RUN_SECONDS: Final = 2.5
"""The time after which errors are shown before the run has finished."""
_STALLED_METADATA_SECONDS: Final = 2.0
"""How long downloads wait for the next release's metadata. An unresponsive host must not hold up the others."""
_MAX_QUERYING_RELEASES: Final = 16
"""Higher than the download limit because metadata requests mostly wait on the network."""
_MAX_RELEASES_BESIDE_URGENT: Final = 2
"""An urgent release gets most of the bandwidth, and one other fills the gaps between its downloads."""


class Priority(IntEnum):
    CACHED = auto()
    """Probably needs no download. It ends at once, and tells the others which platforms to try."""
    CHANGED = auto()
    SUSPICIOUS = auto()
    """The metadata already contradicts the lock file or itself."""
    ORDINARY = auto()


class Rank(NamedTuple):
    priority: Priority
    position: int
    """The release's place in the plan."""


class ReleaseQueue:
    """Shared by the audits that run together. All of them must call `add_releases` before any release starts."""

    def __init__(self, jobs: int) -> None:
        """`jobs` is the number of packages that are downloaded and hashed concurrently."""
        self.timeouts = ReleaseTimeouts()
        self.slow_at = asyncio.get_running_loop().time() + SLOW_RUN_SECONDS
        """The event loop's time from which the run counts as slow."""
        self._jobs = jobs
        self._total = 0
        self._with_metadata: set[int] = set()
        self._first_without_metadata = 0
        self._may_download = False
        self._stall_timer: asyncio.TimerHandle | None = None
        self._metadata_slots = asyncio.Semaphore(_MAX_QUERYING_RELEASES)
        self._turns = RankedSlots(self._may_start)
        self._download_slots: RankedSlots[Rank] = RankedSlots(lambda _, holders: len(holders) < jobs)
        self._release_locks: defaultdict[tuple[str, str, Version], asyncio.Lock] = defaultdict(asyncio.Lock)

    def add_releases(self, count: int) -> range:
        """Expect more releases, and return their positions."""
        self._total += count
        return range(self._total - count, self._total)

    @asynccontextmanager
    async def read_metadata(self, position: int) -> AsyncIterator[None]:
        """Read one release's metadata in this block. Call `take_turn` afterwards, with no `await` in between."""
        async with self._metadata_slots:
            yield
        self._with_metadata.add(position)
        while self._first_without_metadata in self._with_metadata:
            self._first_without_metadata += 1

        # This release must first take its place in the line, so no other one starts within this call.
        loop = asyncio.get_running_loop()
        loop.call_soon(self._turns.grant_free_slots)
        if self._stall_timer is not None:
            self._stall_timer.cancel()
        if self._first_without_metadata == self._total:
            loop.call_soon(self._allow_downloads)
        else:
            self._stall_timer = loop.call_later(_STALLED_METADATA_SECONDS, self._allow_downloads)

    def _allow_downloads(self) -> None:
        self._may_download = True
        self._turns.grant_free_slots()

    def take_turn(self, rank: Rank) -> AbstractAsyncContextManager[None]:
        """Hash one release's packages in this block."""
        return self._turns.hold(rank)

    def _may_start(self, rank: Rank, started: Sequence[Rank]) -> bool:
        if rank.priority is Priority.CACHED:
            # Starting in plan order makes the same release give its hint on every run.
            is_next = self._may_download or rank.position < self._first_without_metadata
            return is_next and len(started) < max(_MAX_QUERYING_RELEASES, self._jobs)
        if not self._may_download:
            return False

        downloading = [other.priority for other in started if other.priority is not Priority.CACHED]
        has_urgent_release = any(priority is not Priority.ORDINARY for priority in downloading)
        if rank.priority is Priority.ORDINARY and has_urgent_release:
            return len(downloading) < min(_MAX_RELEASES_BESIDE_URGENT, self._jobs)
        # Releases pause between downloads, such as for a hint. Each slot after the first has a spare one to fill it.
        return len(downloading) < 2 * self._jobs - 1

    def lock_release(self, address: ProviderAddress, version: Version) -> asyncio.Lock:
        """Return a lock for the audits that may need the same packages, so that the later one finds them cached."""
        # The host is left out, because both default registries can serve the same archive.
        return self._release_locks[address.namespace, address.type, version]

    def hold_download_slot(self, rank: Rank) -> AbstractAsyncContextManager[None]:
        return self._download_slots.hold(rank)
