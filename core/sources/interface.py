"""The protocols that every provider source implements.

Sources return network and filesystem failures as results, so that other sources can continue. Only cancellation and
bugs raise exceptions.
"""

from collections.abc import Mapping, Sequence
from typing import Protocol, runtime_checkable

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceRef, SourceResult
from lockwarden.core.authentication.keys.signing_keys import SignatureReport
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version


class OpenRelease(Protocol):
    """A provider version whose metadata has been read from a source. Packages are checked on demand."""

    @property
    def platforms(self) -> frozenset[Platform] | None:
        """The platforms that the source lists, or None if unknown."""

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        """The hashes listed for each platform, used to choose which download might explain a locked hash."""

    async def check(self, platform: Platform) -> None:
        """Fetch and hash a platform's package at most once. Failures are recorded in the result."""

    def build_result(self) -> SourceResult:
        """Return a snapshot of the results. Its packages include only the checked platforms."""


class Source(Protocol):
    """A registry, mirror or directory that provides packages."""

    @property
    def ref(self) -> SourceRef:
        """The source's identity."""

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
    ) -> OpenRelease:
        """Read a release's metadata. `platforms` are the ones that will be checked first.

        On failure, the returned release reports the error and its `check` does nothing.
        """


class VersionedSource(Source, Protocol):
    """A source from which a version can be selected."""

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:
        """Return the provider's versions. Raises a SourceError, which is NotThereError for an unknown provider."""


class SignatureVerifierPort(Protocol):
    """The signature verifier used by the origin registry source."""

    async def prepare(self, *, offered: Sequence[str]) -> None:
        """Preload the offered keys. Any errors are reported by `verify`."""

    async def verify(self, *, document: bytes, signature: bytes, offered: Sequence[str]) -> SignatureReport:
        """Verify a detached signature against each offered key separately. Raises ToolError if gpg is missing."""


@runtime_checkable
class ReleaseWithPlatformMetadata(Protocol):
    async def find_faulty_metadata(self) -> frozenset[Platform]:
        """Read every platform's metadata. Return the platforms where that failed, or rules the package out."""


@runtime_checkable
class ProbingRelease(Protocol):
    async def probe(self, platform: Platform) -> Outcome | None:
        """Check that a package exists and starts like a zip, without downloading it. None if that is not possible."""
