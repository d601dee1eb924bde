"""Search a mirror for the package of a locked hash that no source has."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.reports.model.grouping import abbreviate_addresses
from lockwarden.core.review.mirrors.comparison import MirrorPackage, get_mirror_result
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.platforms import by_popularity
from lockwarden.tui.mirrors.differences import inflect
from lockwarden.tui.mirrors.subject import MirrorSubject, has_same_problem
from lockwarden.tui.state.ports import MirrorAccess

_ABSENCE_HINT: Final = "unless another mirror has your build, press esc and follow the finding's hint"
"""The hash may be planted, or the original of a replaced release. Only the main review can tell."""
_LOCATION_HINT: Final = "check the mirror's URL or directory"
_GO_ON_HINT: Final = "enter another mirror, or press enter to review the whole mirror instead"
_RETRY_HINT: Final = "press enter to search again"


class UnknownBuild(NamedTuple):
    """The failing `unexplained` hashes of one release."""

    address: ProviderAddress
    version: Version
    hashes: frozenset[Hash]
    paths: frozenset[Path]
    """The lock files of the selected row."""

    @property
    def release(self) -> str:
        names = abbreviate_addresses({self.address})
        return f"{names[self.address]} {self.version}"

    @property
    def noun(self) -> str:
        if len(self.hashes) == 1:
            return "the unexplained hash"
        return "the unexplained hashes"


class FoundBuild(NamedTuple):
    """The subject and the roots that the problem would have if this mirror were a source."""

    subject: MirrorSubject
    roots: frozenset[str]
    comparisons: Sequence[Review]
    """The lock files, with only the build's release audited."""


class SearchFailedError(LockwardenError):
    """The search has no package to approve. `hint` is about the cause, and `next_step` about this screen."""

    def __init__(self, message: str, *, next_step: str, hint: str) -> None:
        super().__init__(message, hint=hint)
        self.next_step = next_step


class _Gap(NamedTuple):
    """Why a package that may have the hash was not read."""

    reason: str
    hint: str = ""


@dataclass(slots=True)
class BuildSearch:
    build: UnknownBuild
    _missing: frozenset[Hash] = frozenset()
    """The hashes that no package had in the last search, if it was complete."""
    _finished: str = ""
    """The location that was searched last, unless the user is offered another try."""
    _incomplete: set[str] = field(default_factory=set)

    def is_due(self, mirror: SourceSpec) -> bool:
        """The user asks for a review of the whole mirror by entering it again after its search."""
        return mirror.location != self._finished

    def describe_missing(self, packages: Iterable[MirrorPackage]) -> str:
        """A list of packages could look like the search's result, so it repeats what the search did not find."""
        # The user may have uploaded the build since the search.
        served = {hash_ for package in packages if package.on_mirror for hash_ in package.on_mirror.hashes}
        missing = self._missing - served
        if not missing:
            return ""
        noun = self.build.noun
        if missing != self.build.hashes:
            noun = inflect(len(missing), "the other unexplained hash", "the other unexplained hashes")
        return f"no package of {self.build.release} on this mirror has {noun}"

    async def run(
        self, access: MirrorAccess, reviews: Sequence[Review], mirror: SourceSpec, report: EventCallback
    ) -> FoundBuild:
        """Raises SearchFailedError unless a package has one of the hashes."""
        build, self._finished, self._missing = self.build, "", frozenset()
        # A hash names no platform, so the user's choice of platforms does not limit the search.
        requested = frozenset[Platform]().union(*(review.platforms for review in reviews))
        platforms = PlatformChoice(requested=requested, all_platforms=True)
        only = frozenset({(build.address, build.version)})
        comparisons = await access.audit(reviews, mirror, platforms, report, only)
        audits = (provider.audit for review in comparisons for provider in review.providers)
        results = [get_mirror_result(audit) for audit in audits if audit is not None]
        gap = next(filter(None, map(_find_gap, results)), None)

        if found := _identify_build(build, results, comparisons):
            self._finished = mirror.location
            if gap is None:
                self._missing = build.hashes - found.subject.hashes
            return found
        if gap is None:
            self._finished, self._missing = mirror.location, build.hashes
            raise self._build_absence_error(results)

        # A failure may be temporary. One that repeats must not keep the user from reviewing the mirror.
        next_step = _RETRY_HINT
        if mirror.location in self._incomplete:
            self._finished, next_step = mirror.location, _GO_ON_HINT
        self._incomplete.add(mirror.location)
        message = f"the search of {build.release} for {build.noun} is incomplete: {gap.reason}"
        raise SearchFailedError(message, next_step=next_step, hint=gap.hint)

    def _build_absence_error(self, results: Sequence[SourceResult]) -> SearchFailedError:
        if any(package.hashes for result in results for package in result.packages):
            return SearchFailedError(self.describe_missing(()), next_step=_GO_ON_HINT, hint=_ABSENCE_HINT)
        # A mistyped path has no release at all, which is no reason to remove the hash.
        message = f"this mirror does not have {self.build.release}"
        return SearchFailedError(message, next_step=_GO_ON_HINT, hint=_LOCATION_HINT)


def _identify_build(
    build: UnknownBuild, results: Sequence[SourceResult], comparisons: Sequence[Review]
) -> FoundBuild | None:
    # Only a computed hash is a match. A mirror can list any hash.
    matches = [package for result in results for package in result.packages if package.hashes & build.hashes]
    if not matches:
        return None
    platforms = frozenset(package.platform for package in matches)
    hashes = build.hashes & {hash_ for package in matches for hash_ in package.hashes}
    subject = MirrorSubject(results[0].source, build.address, build.version, platforms, hashes)
    roots = set()
    for review in comparisons:
        is_in_row = Path(review.lock_file.path) in build.paths
        if is_in_row or any(has_same_problem(review, provider, subject) for provider in review.providers):
            roots.add(review.lock_file.path)
    return FoundBuild(subject, frozenset(roots), comparisons)


def _find_gap(result: SourceResult) -> _Gap | None:
    if result.outcome is Outcome.NOT_THERE:
        return None
    if result.outcome is not Outcome.ANSWERED:
        return _Gap(result.detail, result.hint)
    # A package that is listed but not served may be the build.
    offered = {package.platform for package in result.packages if package.outcome is not Outcome.NOT_THERE}
    for platform in sorted(offered | (result.platforms or frozenset()), key=by_popularity):
        package = result.package(platform)
        if package is None:
            return _Gap(f"the {platform} package was not downloaded")
        if package.h1_directory is None:
            cause = package.detail or package.client_refusal or "its h1 could not be computed"
            return _Gap(f"the {platform} package was not read ({cause})", package.hint)
    return None
