"""Types shared by the JSON reports. Values are unabridged and in a stable order.

`scripts/schemas.py` generates the published schemas from these structs and their docstrings.
"""

from collections.abc import Callable, Iterable
from datetime import UTC, datetime
from typing import Annotated, Literal, Self, overload

from msgspec import UNSET, Meta, Struct, UnsetType

from lockwarden.core.authentication.evidence.observations import Document
from lockwarden.core.authentication.evidence.source_answers import SourceKind, SourceRef
from lockwarden.core.values import Hash, Platform, Severity
from lockwarden.core.values.problem import Problem, Suppression

HexDigits = Annotated[str, Meta(pattern="^[0-9A-F]*$")]
"""A fingerprint or key ID. May be empty."""
SourceId = Annotated[str, Meta(description="The `id` of a registry or mirror in `sources`.")]
Time = Annotated[str, Meta(description="A UTC timestamp in RFC 3339 format, in whole seconds.")]


class ToolJson(Struct, frozen=True, kw_only=True):
    """The program that wrote the report."""

    name: Literal["Lockwarden"] = "Lockwarden"
    version: str


class SourceJson(Struct, frozen=True, kw_only=True):
    """A source of provider packages."""

    id: str
    """Short name, unique in the report."""
    kind: SourceKind
    location: str

    @classmethod
    def from_source(cls, source: SourceRef) -> Self:
        return cls(id=source.id, kind=source.kind, location=source.display_location)


class IgnoredJson(Struct, frozen=True, kw_only=True):
    """The `ignore` block that hides a warning or note in the other report formats."""

    reason: str
    rule: str
    """The policy file and line of the block."""
    until: str | None
    """The last day on which the block applies, as YYYY-MM-DD, or null."""

    @classmethod
    def from_suppression(cls, suppression: Suppression | None) -> Self | UnsetType:
        if suppression is None:
            return UNSET
        until = None if suppression.until is None else suppression.until.isoformat()
        return cls(reason=suppression.reason, rule=suppression.rule, until=until)


class ProblemJson(Struct, frozen=True, kw_only=True):
    """A finding other than a hash verdict. An error fails the check."""

    code: str
    """A stable identifier, described in docs/problem-codes.md."""
    severity: Severity
    message: str
    hint: str
    """The suggested fix. May be empty."""
    source: str
    """The `id` of the registry or mirror in `sources`. Empty for a finding in the lock file itself."""
    line: int | None
    """The 1-based line in the lock file or in `path`, or null if there is none."""
    path: str | UnsetType = UNSET
    """The configuration file that the finding is in. Absent for the lock file."""
    details: list[str] | UnsetType = UNSET
    """The items that the message sums up. Absent if there are none."""
    ignored: IgnoredJson | UnsetType = UNSET
    """Absent unless the policy ignores the finding."""

    @classmethod
    def from_problem(cls, problem: Problem, path: str = "", *, render_hint: Callable[[str], str] = str) -> Self:
        return cls(
            code=problem.code,
            severity=problem.severity,
            message=problem.message,
            hint=render_hint(problem.hint),
            source=problem.source,
            line=problem.line,
            path=problem.path or path or UNSET,
            details=list(problem.details) or UNSET,
            ignored=IgnoredJson.from_suppression(problem.ignored_by),
        )


class DocumentJson(Struct, frozen=True, kw_only=True):
    """A file or API response from a registry or mirror, such as SHA256SUMS."""

    name: str
    url: str
    """The URL without its query string and credentials."""
    sha256: str

    @classmethod
    def from_document(cls, document: Document) -> Self:
        return cls(name=document.name, url=document.url, sha256=document.sha256)


@overload
def encode_time(time: datetime) -> str: ...
@overload
def encode_time(time: datetime | None) -> str | None: ...
def encode_time(time: datetime | None) -> str | None:
    """Format as RFC 3339 in UTC, to the second."""
    return None if time is None else time.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def encode_hash(hash_: Hash | None) -> str | None:
    return None if hash_ is None else hash_.text


def encode_hashes(hashes: Iterable[Hash]) -> list[str]:
    return sorted(hash_.text for hash_ in hashes)


def encode_platform(platform: Platform | None) -> str | None:
    return None if platform is None else str(platform)


def encode_platforms(platforms: Iterable[Platform]) -> list[str]:
    return sorted(str(platform) for platform in platforms)
