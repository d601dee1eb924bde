"""Renew a link from a registry's or mirror's listing, whose signature may expire before we request it."""

from collections.abc import Awaitable, Callable
from typing import Final

from lockwarden.core.sources.http.request_slots import RequestSlot
from lockwarden.core.sources.http.retries import GITHUB_LINK_EXPIRED
from lockwarden.core.system.log import LOG
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.urls.parsing import redact_url

_EXPIRED_STATUSES: Final = frozenset({400, 401, 403, 410, GITHUB_LINK_EXPIRED})
_MAX_RENEWALS: Final = 10

Relist = Callable[[], Awaitable[str]]
"""Reads the listing again and returns its current link. Raises SourceError.

It must bypass the interceptor, so that an evidence bundle holds only the first listing.
"""


def may_have_expired(url: str, status: int | None) -> bool:
    return "?" in url and status in _EXPIRED_STATUSES


async def fetch_fresh_url(url: str, relist: Relist) -> str | None:
    """Return the same URL with a new query, or None if the listing offers none."""
    LOG.debug("%s was refused, so its listing is read again", redact_url(url))
    try:
        fresh_url = await relist()
    except SourceError:
        return None  # A 404 now must not turn a refusal into a missing package.
    # The login was chosen for the first URL, and reports name it.
    is_same_location = fresh_url.partition("?")[0] == url.partition("?")[0]
    if fresh_url == url or not is_same_location:
        return None
    return fresh_url


class ListedLink:
    """The current URL of one request. Without `relist`, it never changes."""

    def __init__(self, url: str, relist: Relist | None) -> None:
        self.url = url
        self._relist = relist
        self._renewals = 0
        self._waits_at_renewal: int | None = None

    async def renew(self, status: int | None, slot: RequestSlot) -> bool:
        """Return whether `status` was a refusal, and `url` has a new query to try."""
        if self._relist is None or not may_have_expired(self.url, status):
            return False
        # A new link that was requested at once has not expired. It was refused for another reason.
        is_fresh = self._waits_at_renewal == slot.waits
        if is_fresh or self._renewals >= _MAX_RENEWALS:
            return False
        await slot.reserve()
        fresh_url = await fetch_fresh_url(self.url, self._relist)
        if fresh_url is None:
            self._relist = None
            return False
        self.url = fresh_url
        self._renewals += 1
        self._waits_at_renewal = slot.waits
        return True
