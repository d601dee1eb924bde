"""Hash the packages of one provider version in a local directory.

A directory provides no checksums or signatures, so it does not authenticate its packages.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from types import MappingProxyType
from typing import Final

from msgspec import Struct

from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.events import Report
from lockwarden.core.evidence.observations import Basis, ComputedLocally, Observation
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, Problem, SourceAnswer, SourceRef
from lockwarden.core.sources.checked_packages import CheckedPackages, PackageReports
from lockwarden.core.sources.local.layout import LocalPackage, LocalProvider, below
from lockwarden.core.sources.local.reading import FolderReading
from lockwarden.core.sources.package_content import executable_problem, no_executable
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.archive_faults import ArchiveFault, package_code
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

_NOTHING: Final[Mapping[Platform, frozenset[Hash]]] = MappingProxyType({})
_SHOWN: Final = 5
_OUR_LIMITS: Final = frozenset({ArchiveFault.TOO_MANY_FILES, ArchiveFault.TOO_LARGE, ArchiveFault.SPECIAL_FILE})
"""Errors that stop Lockwarden from hashing a directory but would not stop Terraform."""


class ExaminedFolder(Struct, frozen=True, kw_only=True):
    """The result of checking one package."""

    package: PackageFacts
    observations: tuple[tuple[Hash, Observation], ...] = ()
    problems: tuple[Problem, ...] = ()


@dataclass(kw_only=True)
class LocalRelease:
    """A provider version in a local directory, hashed on demand."""

    source: SourceRef
    address: ProviderAddress
    version: Version
    found: Mapping[Platform, LocalPackage]
    """The package that Terraform would use for each platform."""
    examine: Callable[[LocalPackage], Awaitable[ExaminedFolder]]
    """Inspects one package, returning failures in the result."""
    report: Report
    problems: tuple[Problem, ...] = ()

    @property
    def platforms(self) -> frozenset[Platform] | None:
        return frozenset(self.found)

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        """Always empty, because a directory lists no hashes."""
        return _NOTHING

    @cached_property
    def _packages(self) -> CheckedPackages[ExaminedFolder]:
        reports = PackageReports(address=self.address, version=self.version, source=self.source.id, report=self.report)
        return CheckedPackages(reports, self._look_at)

    async def check(self, platform: Platform) -> None:
        """Hash a platform's package at most once."""
        await self._packages.check(platform)

    async def _look_at(self, platform: Platform) -> ExaminedFolder:
        package = self.found.get(platform)
        if package is None:
            return ExaminedFolder(package=self._packages.missing(platform))
        return await self.examine(package)

    def source_answer(self) -> SourceAnswer:
        """Return the results so far, sorted by platform."""
        results = self._packages.in_order
        return SourceAnswer(
            source=self.source,
            outcome=Outcome.ANSWERED,
            observations=tuple(observation for examined in results for observation in examined.observations),
            packages=tuple(examined.package for examined in results),
            platforms=self.platforms,
            problems=(*self.problems, *(problem for examined in results for problem in examined.problems)),
        )


async def examine_folder(
    package: LocalPackage, reading: FolderReading, *, source: SourceRef, provider_type: str
) -> ExaminedFolder:
    """Compute an unpacked package's `h1`. The directory may change afterwards."""
    location = str(package.path)
    try:
        metadata = await reading.unpacked(package)
    except ArchiveError as error:
        return _unhashable(package, error, source)
    problem = executable_problem(metadata.executables, provider_type, platform=package.platform, source=source.id)
    computed = ComputedLocally(
        source=source.id,
        platform=package.platform,
        basis=Basis.DIRECTORY,
        location=location,
        package_zh=None,
    )
    return ExaminedFolder(
        package=PackageFacts(
            platform=package.platform,
            outcome=Outcome.ANSWERED,
            location=location,
            basis=Basis.DIRECTORY,
            h1_directory=metadata.h1,
            client_refusal="" if problem is None else no_executable(provider_type),
        ),
        observations=((metadata.h1, computed),),
        problems=() if problem is None else (problem,),
    )


def _unhashable(package: LocalPackage, error: ArchiveError, source: SourceRef) -> ExaminedFolder:
    is_unreadable = error.code in {
        ArchiveFault.UNREADABLE,
        ArchiveFault.NOT_A_FOLDER,
        ArchiveFault.CHANGED,
        ArchiveFault.STOPPED,
    }
    cause = Cause(code=package_code(error.code), source=source.id, subject=str(package.path))
    rejection = "" if is_unreadable or error.code in _OUR_LIMITS else f"its content cannot be hashed: {error.message}"
    return ExaminedFolder(
        package=PackageFacts(
            platform=package.platform,
            outcome=Outcome.NO_ANSWER if is_unreadable else Outcome.ANSWERED,
            location=str(package.path),
            basis=Basis.DIRECTORY,
            client_refusal=rejection,
            detail=error.message,
            cause=cause,
        ),
        problems=(
            Problem(
                code=cause.code,
                cause=cause,
                severity=Severity.WARNING,
                message=f"cannot hash the {package.platform} package in {source.id}: {error.message}",
                hint=error.hint or "check that the package directory contains only regular files and directories",
                source=source.id,
            ),
        ),
    )


def first_of_each(packages: Sequence[LocalPackage]) -> dict[Platform, LocalPackage]:
    """Select the package that Terraform would use for each platform."""
    first: dict[Platform, LocalPackage] = {}
    for package in packages:
        first.setdefault(package.platform, package)
    return first


def layout_problems(found: LocalProvider, version: Version, base: Path, source: SourceRef) -> tuple[Problem, ...]:
    """Report duplicate directories, duplicate packages and entries that Terraform ignores."""
    findings: list[tuple[ProblemCode, Severity, str, str]] = []
    if len(found.folders) > 1:
        names = ", ".join(f"“{below(base, directory)}”" for directory in found.folders[:_SHOWN])
        findings.append(
            (
                ProblemCode.TWIN_FOLDERS,
                Severity.WARNING,
                f"{source.id} has {len(found.folders)} directories for the same provider: {names}",
                "keep only one. The names differ only in case or Unicode normalisation, so `init` may use either",
            )
        )
    packages = found.of_version(version)
    for platform, used in first_of_each(packages).items():
        duplicates = [package for package in packages if package.platform == platform and package != used]
        if duplicates:
            names = ", ".join(f"“{below(base, duplicate.path)}”" for duplicate in duplicates[:_SHOWN])
            findings.append(
                (
                    ProblemCode.SEVERAL_COPIES,
                    Severity.WARNING,
                    (
                        f"{source.id} has more than one {platform} package for version {version}. `init` "
                        f"uses “{below(base, used.path)}” and ignores {names}"
                    ),
                    "remove the duplicates, because their contents may differ",
                )
            )
    if found.ignored:
        rest = len(found.ignored) - _SHOWN
        more = f", and {rest} more" if rest > 0 else ""
        findings.append(
            (
                ProblemCode.ENTRIES_PASSED_OVER,
                Severity.NOTE,
                f"`init` ignores these entries in {source.id}: {'; '.join(found.ignored[:_SHOWN])}{more}",
                "rename the entries, or replace symlinks with directories, if `init` should use them",
            )
        )
    return tuple(
        Problem(code=code, severity=severity, message=message, hint=hint, source=source.id)
        for code, severity, message, hint in findings
    )
