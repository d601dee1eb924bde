"""The credential lookup interface for OCI registries."""

from dataclasses import dataclass, field
from typing import Protocol


@dataclass(frozen=True, slots=True, kw_only=True)
class OciCredential:
    """A username and password, or an access token. The repr omits secrets."""

    origin: str
    """Where the credential was configured, for display. Never a secret."""
    username: str = field(default="", repr=False)
    password: str = field(default="", repr=False)
    access_token: str = field(default="", repr=False)
    """Sent unchanged for a Bearer challenge, in place of the username and password."""


class OciCredentialsLookup(Protocol):
    """Finds credentials for repositories."""

    def lookup(self, domain: str, repository: str) -> OciCredential | None:
        """Return the credentials for a repository, if any. `domain` includes the port.

        Called in a thread after a challenge, at most once per repository. A SourceError aborts the request.
        """


class NoCredentials:
    """A lookup that never finds credentials."""

    def lookup(self, domain: str, repository: str) -> OciCredential | None:  # noqa: ARG002 - required by the interface
        return None
