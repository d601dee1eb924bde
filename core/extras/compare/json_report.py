"""JSON output of `compare-registries` (`lockwarden.registries/1`)."""

from collections.abc import Iterable
from typing import Literal, Self

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.extras.compare.registry_comparison import (
    ComparedFile,
    ComparedHash,
    ComparedPackage,
    Likeness,
    PackageComparison,
    RegistryComparison,
    RegistryRelease,
)
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import HexDigits, ProblemJson, ToolJson, encode_hashes, encode_platforms
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.problem import Problem


class AtRegistryJson(Struct, frozen=True, kw_only=True):
    """One registry's response for the provider version."""

    host: str
    outcome: Outcome
    detail: str
    """Why the query returned no result. May be empty."""
    platforms: list[str] | None
    """Null if the registry does not list platforms."""
    signers: list[HexDigits]
    """Fingerprints of the primary keys with accepted signatures."""
    problems: list[ProblemJson]
    """The release's faults at this registry, such as a stale checksum or a deleted package. Any fault fails."""
    unusable_packages: list[str]
    """The listed platforms whose packages are missing, or are rejected by `init`."""
    failed_downloads: list[str]
    """The platforms whose packages could not be downloaded for another reason, such as an outage."""

    @classmethod
    def from_release(cls, release: RegistryRelease) -> Self:
        return cls(
            host=release.host,
            outcome=release.outcome,
            detail=release.detail,
            platforms=None if release.platforms is None else encode_platforms(release.platforms),
            signers=sorted(release.signers),
            problems=[ProblemJson.from_problem(fault) for fault in release.faults],
            unusable_packages=encode_platforms(package.platform for package in release.unusable_packages),
            failed_downloads=encode_platforms(package.platform for package in release.failed_downloads),
        )


class ComparedPackageJson(Struct, frozen=True, kw_only=True):
    """Comparison of one platform's package at both registries."""

    platform: str
    standing: PackageComparison
    first: list[str]
    """The zh hashes at the first registry. More than one means that the registry is inconsistent."""
    second: list[str]

    @classmethod
    def from_package(cls, compared: ComparedPackage) -> Self:
        return cls(
            platform=str(compared.platform),
            standing=compared.result,
            first=encode_hashes(compared.first),
            second=encode_hashes(compared.second),
        )


class MovedHashJson(Struct, frozen=True, kw_only=True):
    """A locked hash and its verdict at each registry."""

    hash: str
    line: int
    first: Verdict
    second: Verdict
    standing: Likeness
    """Whether the hash identifies the same package at both registries: both confirm it, or both list its package."""

    @classmethod
    def from_hash(cls, compared: ComparedHash) -> Self:
        return cls(
            hash=compared.locked.hash.text,
            line=compared.locked.line,
            first=compared.first,
            second=compared.second,
            standing=compared.result,
        )


class RegistryComparisonJson(Struct, frozen=True, kw_only=True):
    """One locked version at two registries."""

    address: str
    """The provider address in the lock file."""
    version: str
    exit_code: ExitCode
    """0: identical. 1: different or broken. 3: incomplete."""
    first: AtRegistryJson
    second: AtRegistryJson
    there: Likeness
    """Whether both registries have the version."""
    platforms: Likeness
    signers: Likeness
    packages: list[ComparedPackageJson]
    hashes: list[MovedHashJson]

    @classmethod
    def from_comparison(cls, compared: RegistryComparison) -> Self:
        return cls(
            address=str(compared.locked),
            version=str(compared.version),
            exit_code=compared.exit_code,
            first=AtRegistryJson.from_release(compared.first),
            second=AtRegistryJson.from_release(compared.second),
            there=compared.availability,
            platforms=compared.platforms,
            signers=compared.signers,
            packages=[ComparedPackageJson.from_package(package) for package in compared.packages],
            hashes=[MovedHashJson.from_hash(hash_) for hash_ in compared.hashes],
        )


class ComparedFileJson(Struct, frozen=True, kw_only=True):
    """One lock file."""

    path: str
    comparisons: list[RegistryComparisonJson]
    passed_over: list[str]
    """Providers skipped because they belong to other registries, or are declared as in-house."""
    problems: list[ProblemJson]

    @classmethod
    def from_file(cls, file: ComparedFile, problems: Iterable[Problem] = ()) -> Self:
        """Convert a compared file. `problems` are its read errors."""
        return cls(
            path=file.path,
            comparisons=[RegistryComparisonJson.from_comparison(comparison) for comparison in file.comparisons],
            passed_over=[str(address) for address in (*file.skipped, *file.in_house)],
            problems=[ProblemJson.from_problem(problem) for problem in problems],
        )


class RegistriesJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden compare-registries --format json`.

    Within version 1, fields may be added but are never removed or redefined.
    """

    schema: Literal["lockwarden.registries/1"] = "lockwarden.registries/1"
    tool: ToolJson
    exit_code: ExitCode
    """0: identical. 1: different or broken. 2: unreadable lock file. 3: incomplete."""
    lock_files: list[ComparedFileJson]


def render_registries_json(files: Iterable[ComparedFileJson], exit_code: ExitCode, *, version: str) -> str:
    return format_json(RegistriesJson(tool=ToolJson(version=version), exit_code=exit_code, lock_files=list(files)))
