"""Check a registry's unsigned hashes against its checksums files.

`packages` and the two proposed `hashes` formats are unsigned. They are accepted only for packages that the checksums
list, and can never add a package. A wrong `h1` is detected later, once the package is hashed.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from enum import Enum
from functools import cached_property, partial

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import ListShape, Observation, ReportedByRegistry
from lockwarden.core.sources.protocols.registry_documents import PackageClaim
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.values import Hash, Platform, ProblemCode, Severity
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.problem import Problem

_MAX_EXAMPLES = 5


class _Rejection(Enum):
    """Why the checksums files rule out a reported hash. The values are message templates."""

    OTHER_CHECKSUM = "SHA256SUMS lists a different checksum for {platform}"
    NO_PACKAGE = "SHA256SUMS lists no package for {platform}"
    UNLISTED = "SHA256SUMS does not list this checksum"
    INCONCLUSIVE = "the package is not listed in any SHA256SUMS file that Lockwarden could read"


class _Report(Struct, frozen=True, kw_only=True):
    hash: Hash
    shape: ListShape
    platform: Platform | None
    response: PackageResponse
    rejection: _Rejection | None
    package_zh: Hash | None = None

    @property
    def reason(self) -> str:
        return self.rejection.value.format(platform=self.platform) if self.rejection else ""


class ReportedHashes(Struct, frozen=True, kw_only=True, dict=True):
    """The unsigned hashes in all responses for one release."""

    responses: Sequence[PackageResponse]
    lists: Sequence[SignedSums]
    """Only the authoritative checksums files."""
    complete: bool
    """Whether the checksums cover every platform, so that a missing entry is conclusive."""
    refused: Mapping[Platform, str]
    """For each platform, why its checksums file and therefore its reported hashes are rejected."""
    source: str

    @cached_property
    def listed_hashes(self) -> frozenset[Hash]:
        return frozenset().union(*(checksums.hashes for checksums in self.lists))

    @cached_property
    def listed_by_platform(self) -> Mapping[Platform, frozenset[Hash]]:
        """Each platform's `zh` hashes, based on the file names in the checksums.

        A response's `filename` could refer to any entry, so it is used only if no name contains a platform.
        """
        names = {
            response.metadata.filename: response.platform for response in self.responses if not response.is_mismatched
        }
        by_platform: defaultdict[Platform, set[Hash]] = defaultdict(set)
        for checksums in self.lists:
            for line in checksums.sums.lines:
                platform = checksums.get_label(line).platform or (
                    names.get(line.file_name) if self._lacks_platform_names else None
                )
                if platform is not None and line.hash in checksums.hashes:
                    by_platform[platform].add(line.hash)
        return {platform: frozenset(hashes) for platform, hashes in by_platform.items()}

    @cached_property
    def _lacks_platform_names(self) -> bool:
        return not any(checksums.platforms for checksums in self.lists)

    @cached_property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        """All hashes that the registry lists for each platform, including rejected ones."""
        reported: defaultdict[Platform, set[Hash]] = defaultdict(set)
        for report in self._reports:
            if report.platform is not None:
                reported[report.platform].add(report.hash)
        claimed = dict(self.listed_by_platform)  # The platforms without a report share their sets.
        for platform, hashes in reported.items():
            claimed[platform] = claimed.get(platform, frozenset()) | hashes
        return claimed

    def iter_observations(self) -> Iterator[tuple[Hash, Observation]]:
        """Yield one observation per hash, format and platform, from the first response that has it."""
        seen: set[tuple[Hash, ListShape, Platform | None, str]] = set()
        for report in self._reports:
            rejection = self.refused.get(report.response.platform, "") or report.reason
            key = (report.hash, report.shape, report.platform, rejection)
            if key in seen:
                continue
            seen.add(key)
            yield (
                report.hash,
                ReportedByRegistry(
                    source=self.source,
                    document=report.response.document,
                    shape=report.shape,
                    platform=report.platform,
                    refused=rejection,
                    package_zh=report.package_zh,
                ),
            )

    def iter_problems(self) -> Iterator[Problem]:
        """Report parse errors and unique contradictions with the checksums."""
        contradictions = {
            f"the registry's response lists {report.hash} in “{report.shape}”, but {report.reason}": report.platform
            for report in self._reports
            if report.rejection not in {None, _Rejection.INCONCLUSIVE} and report.hash.scheme == ZH
        }
        for message, platform in list(contradictions.items())[:_MAX_EXAMPLES]:
            yield Problem(
                code=ProblemCode.REPORTED_HASHES_CONTRADICT_SUMS,
                severity=Severity.ERROR,
                message=message,
                hint="compare the hash with the checksums on the publisher's release page. The registry's data "
                "may be out of date or may have been tampered with",
                source=self.source,
                subject=str(platform or ""),
            )
        errors = [
            error
            for response in self.responses
            for error in (response.metadata.packages.parse_error, response.metadata.extra.parse_error)
        ]
        for error in [error for error in dict.fromkeys(errors) if error][:_MAX_EXAMPLES]:
            yield Problem(
                code=ProblemCode.REPORTED_HASHES_UNREADABLE,
                severity=Severity.WARNING,
                message=f"the registry's response {error}",
                hint="ask the registry's administrator to fix the malformed hash data, which Lockwarden ignores",
                source=self.source,
            )

    @cached_property
    def _reports(self) -> tuple[_Report, ...]:
        return tuple(report for response in self.responses for report in self._iter_reports(response))

    def _iter_reports(self, response: PackageResponse) -> Iterator[_Report]:
        report = partial(_Report, response=response)
        for claim in response.metadata.packages.claims:
            rejection = self._check_claim(claim)
            archives = {hash_ for hash_ in claim.hashes if hash_.scheme == ZH}
            archive = archives.pop() if len(archives) == 1 else None
            for hash_ in claim.hashes:
                yield report(
                    hash=hash_,
                    shape=ListShape.PACKAGES,
                    platform=claim.platform,
                    rejection=rejection,
                    package_zh=archive,
                )
        for zh, contents in response.metadata.extra.by_zh:
            rejection = self._check_zh(zh)
            for platform in self._find_platforms(zh):
                for hash_ in (zh, *contents):
                    yield report(
                        hash=hash_, shape=ListShape.HASHES_BY_ZH, platform=platform, rejection=rejection, package_zh=zh
                    )
        for hash_ in response.metadata.extra.flat:
            yield report(hash=hash_, shape=ListShape.HASHES, platform=None, rejection=self._check_zh(hash_))

    def _find_platforms(self, zh: Hash) -> tuple[Platform | None, ...]:
        platforms = sorted(platform for platform, hashes in self.listed_by_platform.items() if zh in hashes)
        return tuple(platforms) or (None,)

    def _check_claim(self, claim: PackageClaim) -> _Rejection | None:
        archives = frozenset(hash_ for hash_ in claim.hashes if hash_.scheme == ZH)
        if (listed := self.listed_by_platform.get(claim.platform)) is not None:
            return _Rejection.OTHER_CHECKSUM if archives - listed else None
        if rejection := next(filter(None, map(self._check_zh, sorted(archives))), None):
            return rejection
        # If no file name has a platform, an archive that belongs to no other platform may be this one's.
        if (
            archives
            and self._lacks_platform_names
            and archives.isdisjoint(frozenset().union(*self.listed_by_platform.values()))
        ):
            return None
        return _Rejection.NO_PACKAGE if self.complete else _Rejection.INCONCLUSIVE

    def _check_zh(self, hash_: Hash) -> _Rejection | None:
        if hash_.scheme != ZH or hash_ in self.listed_hashes:
            return None
        return _Rejection.UNLISTED if self.complete else _Rejection.INCONCLUSIVE
