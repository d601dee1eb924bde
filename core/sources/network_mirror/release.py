"""Check one provider version on a network mirror.

A listed hash is only a claim. It becomes "reported by trusted mirror" if the mirror is trusted and at least one listed
hash matches a downloaded package. This never applies to a hash that is known to be wrong.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, partial

from msgspec import Struct

from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.events import Report
from lockwarden.core.evidence.observations import Document, ListedByMirror, Observation, ReportedByTrustedMirror
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, Problem, SourceAnswer, SourceRef
from lockwarden.core.sources.checked_packages import CheckedPackages, PackageReports
from lockwarden.core.sources.network_mirror.hash_checks import (
    GivenOut,
    Promise,
    list_problems,
    match_problems,
    wrongly_listed,
)
from lockwarden.core.sources.package_content import archive_observations, stored_problems, stored_refusal, unhashable
from lockwarden.core.sources.protocols.mirror_documents import MirrorArchive
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.hashes import PREFERRED_SCHEMES, Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version


class Fetched(Struct, frozen=True, kw_only=True):
    """A downloaded package and its URL."""

    location: str
    """The URL without its query and userinfo."""
    stored: KnownPackage


class _Checked(Struct, frozen=True, kw_only=True):
    """The result of checking one package."""

    package: PackageFacts
    given: GivenOut | None = None
    observations: tuple[tuple[Hash, Observation], ...] = ()
    problems: tuple[Problem, ...] = ()


@dataclass(kw_only=True)
class MirrorRelease:
    """A provider version on a mirror, downloaded on demand."""

    source: SourceRef
    address: ProviderAddress
    version: Version
    document: Document
    """The list of archives."""
    archives: Sequence[MirrorArchive]
    trust_all: bool
    """Whether OpenTofu accepts a match with any platform's hash and then trusts all listed hashes."""
    fetch: Callable[[MirrorArchive, Callable[[int], None]], Awaitable[Fetched]]
    """Downloads an archive, reporting the running byte count. Raises SourceError."""
    report: Report
    problems: tuple[Problem, ...] = ()

    @property
    def platforms(self) -> frozenset[Platform] | None:
        return frozenset(self._targets)

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        """The hashes that the mirror lists for each platform."""
        return {platform: frozenset(archive.hashes) for platform, archive in self._targets.items()}

    @cached_property
    def _targets(self) -> Mapping[Platform, MirrorArchive]:
        return {archive.platform: archive for archive in self.archives if archive.platform is not None}

    @cached_property
    def _reports(self) -> PackageReports:
        return PackageReports(address=self.address, version=self.version, source=self.source.id, report=self.report)

    @cached_property
    def _packages(self) -> CheckedPackages[_Checked]:
        return CheckedPackages(self._reports, self._look_at)

    async def check(self, platform: Platform) -> None:
        """Download and evaluate a platform's package at most once."""
        await self._packages.check(platform)

    async def _look_at(self, platform: Platform) -> _Checked:
        archive = self._targets.get(platform)
        if archive is None:
            return _Checked(package=self._packages.missing(platform))
        return await self._download(archive, platform)

    async def _download(self, archive: MirrorArchive, platform: Platform) -> _Checked:
        try:
            fetched = await self.fetch(archive, partial(self._reports.progress, platform))
        except SourceError as error:
            return self._failed(platform, error)
        return self._judge(archive, platform, fetched)

    def _failed(self, platform: Platform, error: SourceError) -> _Checked:
        # The mirror lists the package, so even a 404 does not prove that the release lacks it.
        problem = Problem(
            code=error.code or ProblemCode.PACKAGE_FAILED,
            cause=Cause.from_error(error, source=self.source.id, subject=f"{self.address} {self.version} {platform}"),
            severity=Severity.WARNING,
            message=f"cannot download the {platform} package from {self.source.id}: {error.message}",
            hint=error.hint,
            source=self.source.id,
        )
        package = PackageFacts(
            platform=platform, outcome=Outcome.NO_ANSWER, detail=error.message, hint=error.hint, cause=problem.cause
        )
        return _Checked(package=package, problems=(problem,))

    def _judge(self, archive: MirrorArchive, platform: Platform, fetched: Fetched) -> _Checked:
        stored, source, location = fetched.stored, self.source.id, fetched.location
        served = _given_out(stored)
        expected = Promise.of(archive, self.archives, trust_all=self.trust_all)
        rejection = expected.refusal(served)
        package = PackageFacts(
            platform=platform,
            outcome=Outcome.ANSWERED,
            location=location,
            size=stored.size,
            zh=stored.zh,
            h1_archive=served.h1_archive,
            h1_directory=served.h1_directory,
            promised=expected.kept(served),
            client_refusal=rejection or stored_refusal(stored, self.address.type),
            detail=served.unhashable,
        )
        computed = archive_observations(
            stored.zh,
            stored.facts,
            source=source,
            platform=platform,
            location=location,
            computed_on=stored.computed_on,
            refused=rejection,
        )
        content_problems = stored_problems(stored, self.address.type, platform=platform, source=source)
        return _Checked(
            package=package,
            given=served,
            observations=tuple(computed),
            problems=(*match_problems(archive, served, source), *content_problems),
        )

    def source_answer(self) -> SourceAnswer:
        """Return the results so far, sorted by platform."""
        results = self._packages.in_order
        listing_problems = list_problems(self.archives, self.source.id)
        return SourceAnswer(
            source=self.source,
            outcome=Outcome.ANSWERED,
            observations=(
                *self._listed(),
                *(observation for checked in results for observation in checked.observations),
            ),
            packages=tuple(checked.package for checked in results),
            platforms=self.platforms,
            problems=(
                *self.problems,
                *listing_problems,
                *(problem for checked in results for problem in checked.problems),
            ),
        )

    def _listed(self) -> Iterator[tuple[Hash, Observation]]:
        trusted = self._trust_earned
        for archive in self.archives:
            mismatches = self._wrong(archive)
            for hash_ in archive.hashes:
                is_trusted = trusted and hash_.scheme in PREFERRED_SCHEMES
                observation_type = ReportedByTrustedMirror if is_trusted else ListedByMirror
                yield (
                    hash_,
                    observation_type(
                        source=self.source.id,
                        document=self.document,
                        platform=archive.platform,
                        refused=mismatches.get(hash_, ""),
                    ),
                )

    def _wrong(self, archive: MirrorArchive) -> Mapping[Hash, str]:
        checked = None if archive.platform is None else self._packages.known.get(archive.platform)
        if checked is None or checked.given is None:
            return {}
        return wrongly_listed(archive, checked.given)

    @property
    def _trust_earned(self) -> bool:
        return self.trust_all and any(
            checked.package.promised and not checked.package.client_refusal for checked in self._packages.in_order
        )


def _given_out(stored: KnownPackage) -> GivenOut:
    return GivenOut(
        zh=stored.zh,
        h1_archive=None if stored.facts is None else stored.facts.h1_archive,
        h1_directory=None if stored.facts is None else stored.facts.h1_directory,
        unhashable=unhashable(stored),
    )
