"""Cache host tokens and track which hosts received them."""

import asyncio
from typing import Protocol

from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import NoAnswerError, SourceError, Stage


class CredentialsLookup(Protocol):
    """Looks up the token for a normalised host. It runs in a thread and may block."""

    def __call__(self, host: str, /) -> str | None:
        """Return the token, if any. A SourceError aborts the request."""


def find_no_credentials(_: str) -> str | None:
    return None


class HostTokens:
    """The tokens of one HTTP client, keyed by normalised host."""

    def __init__(self, lookup: CredentialsLookup) -> None:
        self._lookup = lookup
        self._cache: dict[str, str | None] = {}
        """Avoids starting a lookup thread for every request."""
        self._sent: dict[str, set[str]] = {}

    async def get_token(self, host: str | None, stage: Stage) -> str | None:
        """Return the host's token, if any. Raises NoAnswerError if it cannot be sent in a header."""
        if host is None:
            return None
        if host in self._cache:
            return self._cache[host]
        try:
            token = await asyncio.to_thread(self._lookup, host)
        except SourceError:
            if stage is not Stage.DISCOVERY:
                raise
            return None  # like Terraform, defer the error until after service discovery
        if token is not None and not (token.isascii() and token.isprintable()):
            raise NoAnswerError(
                f"the token for {host} contains characters that are invalid in an HTTP header",
                stage=stage,
                code=ProblemCode.CREDENTIALS_UNUSABLE,
                hint="check the token for a stray newline or quotation mark",
            )
        self._cache[host] = token
        return token

    def track_recipients(self, host: str) -> set[str]:
        """Return the mutable set of hosts that have received the token for `host`."""
        return self._sent.setdefault(host, set())

    def list_recipients(self, host: str) -> tuple[str, ...]:
        """List the normalised hosts that have received the token for `host`, with `host` first."""
        return tuple(sorted(self._sent.get(host, set()), key=lambda recipient: (recipient != host, recipient)))
