"""Decide which platforms a release has, and whether the checksums that were read cover them all.

A hash is reported as missing from the signed checksums only if the coverage is complete. Most releases have one
SHA256SUMS file, but each platform's metadata may point to a file of its own.
"""

from collections.abc import Mapping
from functools import cached_property

from msgspec import Struct

from lockwarden.core.sources.protocols.registry_documents import MAX_PLATFORMS
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import select_authoritative_sums
from lockwarden.core.values import Platform
from lockwarden.core.values.errors import NotThereError, SourceError
from lockwarden.core.values.platforms import by_popularity


class ChecksumCoverage(Struct, frozen=True, kw_only=True, dict=True):
    """A release's metadata and checksums, without any package. A failed request is stored as its error."""

    announced: frozenset[Platform] | None
    """The platforms in the version list, if it has any."""
    responses: Mapping[Platform, PackageResponse | SourceError]
    checksums: Mapping[Platform, SignedSums | SourceError]

    @cached_property
    def matching_responses(self) -> tuple[PackageResponse, ...]:
        """The responses that match the requested release and platform."""
        return tuple(
            response
            for _, response in sort_by_popularity(self.responses)
            if isinstance(response, PackageResponse) and not response.is_mismatched
        )

    @cached_property
    def documents(self) -> tuple[SignedSums, ...]:
        """The distinct checksums files. The same content counts twice if it was verified with different keys."""
        distinct: dict[object, SignedSums] = {}
        for _, checksums in sort_by_popularity(self.checksums):
            if isinstance(checksums, SignedSums):
                distinct.setdefault((checksums.document.sha256, checksums.report), checksums)
        return tuple(distinct.values())

    @cached_property
    def authoritative_sums(self) -> tuple[SignedSums, ...]:
        """The checksums files that define the release. Signed files take precedence."""
        return select_authoritative_sums(self.documents)

    @cached_property
    def platforms(self) -> frozenset[Platform] | None:
        """All platforms that the registry mentions for the release, or None if there is no full list."""
        claims = (claim for response in self.matching_responses for claim in response.metadata.packages.claims)
        claimed = frozenset(claim.platform for claim in claims)
        advertised = self.announced or claimed
        if not advertised and not self._has_shared_file:
            return None

        mentioned = advertised | claimed | self._listed_platforms
        # Each platform can cost a request, so a checksums file must not add an unlimited number of them.
        if len(mentioned) > MAX_PLATFORMS:
            return advertised or None
        return mentioned

    @cached_property
    def absent(self) -> frozenset[Platform]:
        """The platforms for which the release is known to have no package."""
        not_found = {platform for platform, response in self.responses.items() if isinstance(response, NotThereError)}
        unlisted = frozenset(not_found - self._listed_platforms)
        if self._has_shared_file:
            return unlisted
        # "Not found" may also mean that access was denied, so any other mention of the platform outweighs it.
        return unlisted - (self.platforms or frozenset())

    @cached_property
    def uncovered(self) -> frozenset[Platform]:
        """The platforms that are in no authoritative checksums file and are not known to be absent."""
        covered = set(self._listed_platforms)
        # A file name need not contain the platform. The metadata then says which line belongs to it.
        for response in self.matching_responses:
            if any(response.metadata.filename in checksums.sums.by_name for checksums in self.authoritative_sums):
                covered.add(response.platform)
        return (self.platforms or frozenset()) - covered - self.absent

    @property
    def unresolved(self) -> frozenset[Platform]:
        """The uncovered platforms whose metadata might still point to another checksums file."""
        read = {platform for platform, checksums in self.checksums.items() if isinstance(checksums, SignedSums)}
        return self.uncovered - read

    @cached_property
    def is_complete(self) -> bool:
        """Whether the authoritative checksums cover every package of the release."""
        # The unsigned claims in one platform's metadata never prove that there are no other platforms.
        has_platform_list = self.announced is not None or self._has_shared_file
        if not has_platform_list or not self.platforms:
            return False
        # A rejected file may list packages that the accepted files lack.
        has_rejected_file = any(document.rejection for document in self.documents)
        return not self.unresolved and not has_rejected_file

    @property
    def _listed_platforms(self) -> frozenset[Platform]:
        return frozenset(platform for checksums in self.authoritative_sums for platform in checksums.platforms)

    @property
    def _has_shared_file(self) -> bool:
        """Whether a file lists several platforms. Unlike a file for one platform, it is taken to list them all."""
        return any(len(checksums.platforms) > 1 for checksums in self.authoritative_sums)


def sort_by_popularity[T](by_platform: Mapping[Platform, T]) -> list[tuple[Platform, T]]:
    """Return the items in a fixed order, so that no result depends on which response came first."""
    return [(platform, by_platform[platform]) for platform in sorted(by_platform, key=by_popularity)]
