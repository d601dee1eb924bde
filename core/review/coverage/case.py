"""Input to the coverage rules."""

from functools import cached_property
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import Basis
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceKind, SourceResult
from lockwarden.core.review.coverage.checks import NO_HASHES, AllowedHashes, HashCheck, PackageShape
from lockwarden.core.review.coverage.evidence import CoverageEvidence
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Client, Hash, Platform

_INSPECTED_OUTCOMES: Final = frozenset({Outcome.ANSWERED, Outcome.NO_ANSWER})


class InstallCase(Struct, frozen=True, kw_only=True, dict=True):
    """A lock file entry, platform and source, with the audit's evidence for that package."""

    entry: LockedProvider
    allowed: AllowedHashes
    result: SourceResult
    platform: Platform
    client: Client
    evidence: CoverageEvidence

    @property
    def kind(self) -> SourceKind:
        return self.result.source.kind

    @cached_property
    def package(self) -> PackageFacts | None:
        """The package, if it was queried."""
        return self.result.package(self.platform)

    @property
    def is_absent(self) -> bool:
        """Whether the source is known not to have the package.

        A registry's platform list is not conclusive, because `init` requests the package regardless.
        """
        if self.result.outcome is not Outcome.ANSWERED:
            return self.result.outcome is Outcome.NOT_THERE
        if self.package is not None:
            return self.package.outcome is Outcome.NOT_THERE
        return self.is_unlisted and self.kind is not SourceKind.DIRECT

    @property
    def is_unlisted(self) -> bool:
        """Whether the source has a platform list that omits this platform."""
        return self.result.platforms is not None and self.platform not in self.result.platforms

    @cached_property
    def shapes(self) -> tuple[PackageShape, ...]:
        """The possible package formats. More than one if the format is unknown."""
        traits = self.kind.traits
        if traits.is_content_addressed:
            return (PackageShape.BLOB,)
        if traits.is_remote:
            return (PackageShape.ARCHIVE,)
        if traits.is_cache:
            return (PackageShape.DIRECTORY,)
        # A mirror directory can hold either format.
        if self.package is None or self.package.outcome not in _INSPECTED_OUTCOMES:
            return (PackageShape.ARCHIVE, PackageShape.DIRECTORY)
        return (PackageShape.DIRECTORY,) if self.package.basis is Basis.DIRECTORY else (PackageShape.ARCHIVE,)

    @cached_property
    def known_hashes(self) -> frozenset[Hash]:
        """The package hashes that `init` is known to compare with the lock file.

        For an OCI package that was not downloaded, this is the advertised digest: `init` compares it first and rejects
        a download that does not match it.
        """
        package = self.package
        if self.kind.traits.is_content_addressed and (package is None or package.zh is None):
            return self.advertised_hashes
        if package is None:
            return NO_HASHES
        h1 = package.h1_directory if self.shapes == (PackageShape.DIRECTORY,) else package.h1_archive
        return frozenset(hash_ for hash_ in (package.zh, h1) if hash_ is not None)

    @property
    def advertised_hashes(self) -> frozenset[Hash]:
        return self.evidence.get_advertised(self.result, self.platform)

    @property
    def likely_hashes(self) -> frozenset[Hash]:
        """The known hashes, plus the advertised ones for schemes with no known hash."""
        schemes = {hash_.scheme for hash_ in self.known_hashes}
        return self.known_hashes.union(hash_ for hash_ in self.advertised_hashes if hash_.scheme not in schemes)

    @property
    def directory_h1(self) -> frozenset[Hash]:
        """The `h1` of the unpacked package, which later commands verify. Empty if unknown."""
        h1 = None if self.package is None else self.package.h1_directory
        return NO_HASHES if h1 is None else frozenset({h1})

    @property
    def archive_h1s(self) -> frozenset[Hash]:
        """The `h1` hashes of archives from any source that unpack to the same directory content."""
        return frozenset(
            package.h1_archive
            for result in self.evidence.audit.source_answers
            for package in result.packages
            if package.h1_archive is not None and package.h1_directory in self.directory_h1
        )

    def check(self, known: frozenset[Hash]) -> HashCheck:
        """Return the result of the install-time check for a package with these hashes."""
        checks = {self.allowed.check_install(shape, known) for shape in self.shapes}
        return checks.pop() if len(checks) == 1 else HashCheck.UNKNOWN
