"""Look up a host's token in environment variables, then `credentials` blocks, then the credentials helper.

The first source with an entry for the host wins, even if the entry has no token. Hosts are normalized and include the
port unless it is 443.
"""

from collections.abc import Callable, Mapping
from enum import StrEnum
from functools import cached_property
from threading import Lock
from typing import Final

from msgspec import Struct

from lockwarden.core.sources.cli_config.parser.settings import CliConfig, ServiceCredentials
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import InvalidAddressError, NoAnswerError
from lockwarden.core.values.origins import Origin
from lockwarden.core.values.secret import Secret

TOKEN_VARIABLE_PREFIX: Final = "TF_TOKEN_"
_ACE: Final = "xn--"
_DEVIATIONS: Final = str.maketrans({"ß": "ss", "ẞ": "ss", "ς": "\u03c3", "\u200c": None, "\u200d": None})
"""IDNA deviation characters, mapped as the clients map them in variable names."""


class TokenSource(StrEnum):
    VARIABLE = "environment variable"
    BLOCK = "credentials block"
    HELPER = "credentials helper"


class HostToken(Struct, frozen=True, kw_only=True):
    """A host's token and its source. If `token` is None, requests are anonymous."""

    token: Secret | None
    source: TokenSource
    origin: Origin
    """The variable, `credentials` block or `credentials_helper` block."""

    def __str__(self) -> str:
        return f"{self.source} ({self.origin})"


HelperQuery = Callable[[str], Secret | None]
"""Queries the credentials helper for a host. Raises NoAnswerError."""


class TokenStore:
    """Thread-safe token lookup for one configuration and environment. Lookups may block."""

    def __init__(
        self, config: CliConfig, environ: Mapping[str, str], *, query_helper: HelperQuery | None = None
    ) -> None:
        """`query_helper` is None if no helper is configured or installed."""
        self._config = config
        self._environ = environ
        self._query_helper = query_helper
        self._lock = Lock()
        self._helper_results: dict[str, Secret | NoAnswerError | None] = {}

    def without_helper(self) -> TokenStore:
        """Return a store with only the tokens from variables and `credentials` blocks."""
        return TokenStore(self._config, self._environ)

    def find(self, host: str) -> HostToken | None:
        """Return the host's entry, or None.

        The helper runs at most once per host, and raises NoAnswerError on failure.
        """
        if (variable := self.variables.get(host)) is not None:
            return variable
        if (block := self._find_block(host)) is not None:
            return HostToken(token=block.token, source=TokenSource.BLOCK, origin=block.origin)
        helper = self._config.credentials_helper
        if helper is None or self._query_helper is None:
            return None
        token = self._query_cached(host, self._query_helper)
        return None if token is None else HostToken(token=token, source=TokenSource.HELPER, origin=helper.origin)

    def __call__(self, host: str, /) -> str | None:
        """Return the raw token for the HTTP client. Raises NoAnswerError."""
        entry = self.find(host)
        return entry.token.expose() if entry is not None and entry.token is not None else None

    @cached_property
    def variables(self) -> Mapping[str, HostToken]:
        """Tokens from environment variables, by host. The last variable for a host wins."""
        tokens: dict[str, HostToken] = {}
        for name, value in self._environ.items():
            host = parse_token_variable(name)
            if host is not None:
                origin = Origin.of_variable(name)
                tokens[host.ascii] = HostToken(token=Secret(value), source=TokenSource.VARIABLE, origin=origin)
        return tokens

    def _find_block(self, host: str) -> ServiceCredentials | None:
        blocks = reversed(self._config.credentials)
        return next((block for block in blocks if block.hostname is not None and block.hostname.ascii == host), None)

    def _query_cached(self, host: str, query: HelperQuery) -> Secret | None:
        with self._lock:
            if host not in self._helper_results:
                try:
                    self._helper_results[host] = query(host)
                except NoAnswerError as error:
                    self._helper_results[host] = error
            result = self._helper_results[host]
        if isinstance(result, NoAnswerError):
            raise result
        return result


def parse_token_variable(name: str) -> Hostname | None:
    """Return the host of a `TF_TOKEN_*` variable, or None if the name does not encode one.

    `__` encodes a hyphen and `_` a dot. Both Unicode and Punycode are accepted.
    """
    if not name.startswith(TOKEN_VARIABLE_PREFIX):
        return None
    authority = name.removeprefix(TOKEN_VARIABLE_PREFIX).replace("__", "-").replace("_", ".")
    host, colon, port = authority.partition(":")
    unicode_host = ".".join(map(_decode_label, host.split(".")))
    try:
        return Hostname.parse(unicode_host + colon + port)
    except InvalidAddressError:
        return None


def _decode_label(label: str) -> str:
    """Convert a hostname label from Punycode to Unicode."""
    lowered = label.lower()
    if not lowered.startswith(_ACE):
        return label.translate(_DEVIATIONS)
    try:
        return lowered.removeprefix(_ACE).encode("ascii").decode("punycode")
    except UnicodeError:
        return label
