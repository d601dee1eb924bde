"""The hosts that may receive a Git login that names no host, such as the output of `GIT_ASKPASS`.

A change under review can name any host in a module's `source`. Such a login therefore goes only to the repository's own
remotes, and to the hosts that the base revision uses for modules. Nothing is read until a host demands a login.
"""

from __future__ import annotations

import threading
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Final
from urllib.parse import urlsplit

from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

if TYPE_CHECKING:
    from lockwarden.core.workspace.baseline.module_calls import BaseModuleCalls

_HTTPS_PORT: Final = 443


class LoginHosts:
    """Methods block, and may be called from any thread."""

    def __init__(self, checkouts: UntrustedPaths, base: str, environ: Mapping[str, str]) -> None:
        # The change chooses the remote and the history of a submodule, so only the outermost repositories count.
        roots = frozenset(checkouts.roots)
        self._roots = [root for root in checkouts.roots if roots.isdisjoint(root.parents)]
        self._base = base
        self._environ = environ
        self._lock = threading.Lock()
        self._known: set[str] = set()
        self._unread = self._iter_urls()
        self.has_refused = False
        """Whether any host was denied a login."""
        self.has_followed_calls = False
        """Whether the hosts that the base's remote modules lead to were added."""

    def allows(self, url: str) -> bool:
        """Read the base only as far as needed, because parsing all of a large repository takes seconds."""
        host = get_login_host(url)
        with self._lock:
            while host not in self._known:
                other = next(self._unread, None)
                if other is None:
                    return False
                self.add([other])
        return True

    def add(self, urls: Iterable[str]) -> None:
        self._known.update(filter(None, map(get_login_host, urls)))

    @cached_property
    def base_calls(self) -> list[BaseModuleCalls]:
        """A repository whose base cannot be read allows no host. The check reports that error."""
        from lockwarden.core.workspace.baseline.module_calls import BaseModuleCalls
        from lockwarden.core.workspace.git.repository import open_repository

        calls = []
        for root in self._roots:
            with suppress(GitError):
                calls.append(BaseModuleCalls(open_repository(root, self._environ), self._base, self._environ))
        return calls

    def _iter_urls(self) -> Iterator[str]:
        for root in self._roots:
            yield from _list_remote_urls(root, self._environ)
        for calls in self.base_calls:
            yield from calls.iter_urls()


def get_login_host(url: str) -> str:
    """Return the host of a Git URL in comparison form, or an empty string if it has none.

    SSH and HTTPS reach the same service. Another HTTPS port may belong to someone else, so that port is kept.
    """
    try:
        parts = urlsplit(url)
        host, port = parts.hostname or "", parts.port
    except ValueError:
        return ""
    if port in (None, _HTTPS_PORT) or parts.scheme == "ssh":
        return host
    return f"{host}:{port}"


def _list_remote_urls(root: Path, environ: Mapping[str, str]) -> Iterator[str]:
    """Read the remotes from `.git/config`, which a change cannot edit."""
    from lockwarden.core.workspace.git.executable import Git

    arguments = ("config", "--local", "-z", "--get-regexp", r"^remote\..*\.url$")
    try:
        listing = Git.create(root, environ).run(*arguments, operation="list the remotes").stdout
    except GitError:
        return
    for entry in listing.decode(errors="replace").split("\0"):
        url = entry.partition("\n")[2]
        host, colon, _ = url.partition(":")
        if "://" in url:
            yield url
        elif colon and "/" not in host:  # The short form of SSH, as in `git@example.com:infra.git`.
            yield f"ssh://{host}"
