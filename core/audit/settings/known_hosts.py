"""The module hosts that a plain check and `--fetch-known-modules` may contact. A change cannot add one."""

import re
import threading
from collections.abc import Iterator
from typing import Final
from urllib.parse import unquote

from lockwarden.core.audit.settings.login_hosts import LoginHosts
from lockwarden.core.values.clients import DEFAULT_REGISTRIES

_URL: Final = re.compile(
    r"(?P<scheme>[a-z]+)://(?:[\w.+-]+@)?(?P<host>[a-z0-9.-]+|\[[0-9a-f:]+\])(?::(?P<port>\d+))?(?P<path>[/?].*)?",
    re.ASCII | re.IGNORECASE,
)
_DEFAULT_PORTS: Final = {"https": "443", "ssh": "22"}


class KnownHosts:
    """Methods block, and may be called from any thread."""

    def __init__(self, logins: LoginHosts) -> None:
        self._lock = threading.Lock()
        self._known = set(DEFAULT_REGISTRIES)
        self._unread = _iter_base_hosts(logins)

    def allows(self, url: str) -> bool:
        """Read the base only as far as needed, because parsing all of a large repository takes seconds."""
        host = get_contacted_host(url)
        with self._lock:
            while host and host not in self._known:
                other = next(self._unread, None)
                if other is None:
                    return False
                self._known.add(other)
        return bool(host)

    def add(self, url: str) -> None:
        """Accept a host that the base reaches through a remote module, as its module lock shows."""
        with self._lock:
            self._known.add(get_contacted_host(url))


def _iter_base_hosts(logins: LoginHosts) -> Iterator[str]:
    for calls in logins.base_calls:
        yield from map(get_contacted_host, calls.iter_urls())


def get_contacted_host(url: str) -> str:
    """Return the host, with any port that is not the default. Return nothing if Git may read the URL differently."""
    match = _URL.fullmatch(url)
    if match is None:
        return ""
    # Git decodes an SSH URL, and then takes `@[host]` for the host even if it is in the path.
    scheme = match["scheme"].lower()
    if scheme == "ssh" and "[" in unquote(match["path"] or ""):
        return ""
    if match["port"] in (None, _DEFAULT_PORTS.get(scheme)):
        return match["host"].lower()
    return f"{match['host'].lower()}:{match['port']}"
