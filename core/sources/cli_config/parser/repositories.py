"""Parse and match OCI repository addresses and prefixes."""

from typing import Final, Self

from msgspec import Struct

from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.late_patterns import LazyPattern

MAX_LENGTH: Final = 1024

_DOMAIN: Final = LazyPattern(r"(?:[A-Za-z0-9._~-]|[^\x00-\x7f])+(?::[0-9]*)?|\[[0-9A-Fa-f:.]+\](?::[0-9]*)?")
_SEGMENT: Final = r"[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*"
_PATH: Final = LazyPattern(rf"{_SEGMENT}(?:/{_SEGMENT})*")
_SYNTAX_HINT: Final = "use HOST[:PORT]/PATH with a lower-case path, for example registry.example.com/team/name"


def strip_userinfo(text: str) -> str:
    return text.rpartition("@")[2]


class RepositoryAddressError(InputError):
    """An OCI repository address or prefix is invalid."""


class RepositoryPrefix(Struct, frozen=True):
    """A registry domain with an optional port and repository path prefix."""

    domain: str
    """Compared literally, including case and port."""
    path: str
    """Empty to match every repository in the registry."""

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse `DOMAIN[:PORT][/PATH]`. Raises RepositoryAddressError if it is invalid or has a tag or digest."""
        if len(text) > MAX_LENGTH:
            raise RepositoryAddressError(
                f"the OCI repository address is too long ({len(text)} characters, the limit is {MAX_LENGTH})"
            )
        domain, slash, path = text.partition("/")
        if not _DOMAIN.fullmatch(domain):
            raise RepositoryAddressError(f"invalid registry domain “{strip_userinfo(domain)}”", hint=_SYNTAX_HINT)
        if not slash:
            return cls(domain, "")
        path, separator, reference = path.partition("@" if "@" in path else ":")
        path, *tag = path.split(":", 1)
        if not _PATH.fullmatch(path):
            raise RepositoryAddressError(f"invalid repository path “{path}”", hint=_SYNTAX_HINT)
        if reference or tag or separator == "@":
            raise RepositoryAddressError(
                "the OCI repository address must not include a tag or digest", hint=_SYNTAX_HINT
            )
        return cls(domain, path)

    def count_matching_segments(self, domain: str, repository: str) -> int | None:
        """Return the number of matching path segments: 0 for a domain-only prefix, None for no match.

        Only whole segments match, so `team/x` is not a prefix of `team/xyz`.
        """
        if domain != self.domain:
            return None
        segments = self.path.split("/") if self.path else []
        return len(segments) if repository.split("/")[: len(segments)] == segments else None
