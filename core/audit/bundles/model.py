"""The JSON record of an evidence bundle, `lockwarden.evidence/1`.

The contents are claims by the bundle's creator. Only document digests and the signatures over those documents can be
verified independently.

The record is the file `evidence.json`. It holds the digests of the lock files, the sources, the requests and responses,
the hashes and sizes of the packages, the time and the Lockwarden version. It has no credentials, cookies, query strings
or local paths. A response that would need redacting is left out if it is signed or addressed by its digest, because
redacting would invalidate it.
"""

from typing import Final, Literal, Self

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.sources.cache.package_metadata import ArchiveErrorRecord
from lockwarden.core.sources.cache.package_metadata import PackageRecord as PackageMetadataRecord
from lockwarden.core.sources.cache.unpacked_packages import DirectoryMetadata
from lockwarden.core.values import Client, Hash, ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.hashes import H1

SCHEMA: Final = "lockwarden.evidence/1"
ErrorKind = Literal["not there", "no answer", "bad answer"]
_KINDS: Final[dict[ErrorKind, type[SourceError]]] = {
    "not there": NotThereError,
    "no answer": NoAnswerError,
    "bad answer": BadAnswerError,
}


class _Record(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, omit_defaults=True):
    """Base class for bundle records."""


class ErrorRecord(_Record, frozen=True, kw_only=True):
    """A failed request."""

    kind: ErrorKind
    stage: Stage
    message: str
    hint: str = ""
    code: ProblemCode | None = None

    @classmethod
    def from_error(cls, error: SourceError, message: str, hint: str) -> Self:
        """Record an error. `message` and `hint` replace the originals, which may contain local paths."""
        kind: ErrorKind = "no answer"
        for name, type_ in _KINDS.items():
            kind = name if isinstance(error, type_) else kind
        return cls(kind=kind, stage=error.stage, message=message, hint=str(hint), code=error.code)

    def to_error(self) -> SourceError:
        return _KINDS[self.kind](self.message, stage=self.stage, hint=self.hint, code=self.code)


class ResponseRecord(_Record, frozen=True, kw_only=True):
    """An HTTP response, after redirects."""

    status: int
    url: str
    """Host and path of the final URL."""
    body: str
    """SHA-256 of the stored body."""
    sha256: str
    """SHA-256 of the original body. Differs from `body` if URLs in it were redacted."""
    content_type: str = ""
    headers: dict[str, str] = {}
    redirects: list[str] = []
    credentials_sent: bool = False
    said: str = ""


class OutcomeRecord(_Record, frozen=True, kw_only=True):
    """The outcome of a request. Exactly one of `answer` and `error` is set."""

    answer: ResponseRecord | None = None
    error: ErrorRecord | None = None


class DocumentRecord(_Record, frozen=True, kw_only=True):
    """A document request and its successive distinct outcomes."""

    url: str
    """Host and path. A `?N` suffix distinguishes URLs that differed only in their query."""
    method: str = "GET"
    accept: str = ""
    client: str = ""
    heard: list[OutcomeRecord]


class PackageRecord(_Record, frozen=True, kw_only=True):
    """The result of hashing an archive. Exactly one of `package` and `error` is set."""

    place: str
    """The URL's host and path, or a path relative to the source directory."""
    package: PackageMetadataRecord | None = None
    error: ErrorRecord | None = None


class DirectoryContent(_Record, frozen=True, kw_only=True):
    """The hash and file summary of an unpacked package."""

    h1: str
    files: int
    size: int
    executables: list[str]
    without_execute_bit: list[str] = []

    @classmethod
    def from_info(cls, info: DirectoryMetadata) -> Self:
        return cls(
            h1=info.h1.value,
            files=info.files,
            size=info.size,
            executables=list(info.executables),
            without_execute_bit=list(info.without_execute_bit),
        )

    def to_info(self) -> DirectoryMetadata:
        """Decode the record. Raises InvalidHashError."""
        return DirectoryMetadata(
            h1=Hash(f"{H1}:{self.h1}"),
            files=self.files,
            size=self.size,
            executables=tuple(self.executables),
            without_execute_bit=tuple(self.without_execute_bit),
        )


class UnpackedRecord(_Record, frozen=True, kw_only=True):
    """The result of hashing an unpacked package. Exactly one of `content` and `error` is set."""

    place: str
    content: DirectoryContent | None = None
    error: ArchiveErrorRecord | None = None


class LocalPackageRecord(_Record, frozen=True, kw_only=True):
    """A local package, identified by its file name."""

    version: str
    platform: str
    place: str
    packed: bool


class SearchRecord(_Record, frozen=True, kw_only=True):
    """The result of searching a directory for a provider."""

    address: str
    packed: bool
    packages: list[LocalPackageRecord] = []
    folders: list[str] = []
    ignored: list[str] = []
    error: ErrorRecord | None = None


class DirectoryRecord(_Record, frozen=True, kw_only=True):
    """A package directory on the recording machine, without its location."""

    source: str
    searches: list[SearchRecord]
    archives: list[PackageRecord] = []
    unpacked: list[UnpackedRecord] = []


class SourceRecord(_Record, frozen=True, kw_only=True):
    id: str
    kind: SourceKind
    location: str
    trusted: bool = False
    """Whether the CLI configuration trusted all of the source's hashes once one package matched."""
    unproxied_host: str = ""
    """Set for a public registry that was queried directly, although a `host` block names a proxy."""
    repositories: dict[str, str] = {}
    """Maps provider addresses to repositories, for an OCI mirror."""


class ReleaseRecord(_Record, frozen=True, kw_only=True):
    address: str
    version: str
    sources: list[str]
    chain: list[str] = []


class PlanRecord(_Record, frozen=True, kw_only=True):
    """The releases audited for Terraform or for OpenTofu."""

    client: Client
    releases: list[ReleaseRecord]


class PlatformsRecord(_Record, frozen=True, kw_only=True):
    """The platforms selected for the audit."""

    wanted: list[str]
    explain: bool = False
    every: bool = False


class BundleRecord(_Record, frozen=True, kw_only=True):
    """The root of `evidence.json`."""

    schema: Literal["lockwarden.evidence/1"]
    tool: str
    made: int
    """Unix time."""
    lock_files: list[str]
    """Always empty. Stored bundles have digests here, which nothing reads."""
    platforms: PlatformsRecord
    sources: list[SourceRecord]
    plans: list[PlanRecord]
    services: dict[str, dict[str, str | None]] = {}
    """Service discovery overrides from the CLI configuration, by host."""
    services_to_terraform: dict[str, dict[str, str | None]] = {}
    """Overrides that Terraform interprets differently from OpenTofu."""
    documents: list[DocumentRecord] = []
    packages: list[PackageRecord] = []
    folders: list[DirectoryRecord] = []


class Bundle(Struct, frozen=True, kw_only=True):
    """A parsed bundle, with response bodies keyed by digest."""

    record: BundleRecord
    documents: dict[str, bytes]
    digest: str
    """SHA-256 of the file."""
