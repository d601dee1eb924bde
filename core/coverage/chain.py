"""Predict the result of `init` when several installation methods match a provider.

As observed in Terraform and OpenTofu, `init` first requests the version list from every method. A method that does not
know the provider is skipped. Any other error aborts.

It then tries the methods in order and installs from the first that has a package for the platform. A mirror that lacks
the version's archive list or tag aborts `init`, as does any error. If the selected package fails, no other method is
tried.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import Enum, auto
from typing import Final

from msgspec import Struct

from lockwarden.core.coverage.cells import coverage_of
from lockwarden.core.coverage.outcomes import Coverage, CoverageOutcome, Installability
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceAnswer, SourceKind
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import OWN_REFUSALS, Stage
from lockwarden.core.values.platforms import Platform, by_popularity
from lockwarden.core.values.problem_codes import ProblemCode

_LISTS: Final[Mapping[SourceKind, frozenset[Stage]]] = {
    SourceKind.DIRECT: frozenset({Stage.DISCOVERY, Stage.VERSIONS}),
    SourceKind.NETWORK_MIRROR: frozenset({Stage.INDEX}),
    SourceKind.OCI_MIRROR: frozenset({Stage.DISCOVERY, Stage.VERSIONS}),
    SourceKind.FILESYSTEM_MIRROR: frozenset({Stage.FOLDER}),
}
_ASKED_FIRST: Final = "but `init` tries it before the method that has this version"
_LEAVE_OUT: Final = "or add this provider to its `exclude` list in the CLI configuration"


class ChainVerdict(Struct, frozen=True, kw_only=True):
    """The predicted result of `init` on one platform, across all configured installation methods."""

    platform: Platform
    source: str
    """ID of the deciding method, or empty if there is none."""
    standing: Installability
    word: str
    """The outcome as the JSON report names it, taken from the method's cell if a package was reached."""
    label: str
    """The outcome as display text."""
    reason: str
    """One sentence without a full stop."""
    remedy: str = ""


class _List(Enum):
    """The result of requesting a method's version list."""

    NAMES_IT = auto()
    DOES_NOT = auto()
    ENDS = auto()
    OPEN = auto()


def chain_of(
    entry: LockedProvider, audit: Audit, *, settings: ClientSettings, platforms: Iterable[Platform]
) -> tuple[ChainVerdict, ...]:
    """Return a verdict per platform in popularity order, or nothing if the sources are not installation methods.

    The verdicts predict a first install. They do not authenticate packages.
    """
    if not audit.chain:
        return ()
    results = {result.source.id: result for result in audit.source_answers}
    methods = tuple(
        results[source_id] for source_id in audit.chain if not _unknown_to(settings.client, results[source_id])
    )
    cells = coverage_of(entry, audit, settings=settings, platforms=platforms)
    chain = _Chain(
        version=str(entry.version),
        methods=methods,
        lists={method.source.id: _list_of(method) for method in methods},
        cells={(cell.platform, cell.source): cell for cell in cells},
    )
    return tuple(chain.verdict(platform) for platform in sorted(frozenset(platforms), key=by_popularity))


def _unknown_to(client: Client, source_answer: SourceAnswer) -> bool:
    """Return whether the client reports a configuration error and ignores the method."""
    return client is Client.TERRAFORM and source_answer.source.kind is SourceKind.OCI_MIRROR


def _list_of(source_answer: SourceAnswer) -> _List:
    at_list = source_answer.ended_at is None or source_answer.ended_at in _LISTS[source_answer.source.kind]
    match source_answer.outcome:
        case Outcome.ANSWERED:
            return (
                _List.ENDS
                if any(problem.code == ProblemCode.VERSIONS_INVALID for problem in source_answer.problems)
                else _List.NAMES_IT
            )
        case Outcome.NOT_THERE if source_answer.ended_at is Stage.DISCOVERY and source_answer.source.is_origin:
            return _List.ENDS
        case Outcome.NOT_THERE:
            return _List.DOES_NOT
        case Outcome.NO_ANSWER if not at_list:
            return _List.NAMES_IT
        case Outcome.NO_ANSWER if not _only_ours(source_answer):
            return _List.ENDS
        case _:
            return _List.OPEN


def _only_ours(source_answer: SourceAnswer) -> bool:
    """Return whether the query failed on a Lockwarden-only restriction, so `init` may still succeed."""
    return any(problem.code in OWN_REFUSALS for problem in source_answer.problems)


class _Chain(Struct, frozen=True, kw_only=True):
    version: str
    methods: Sequence[SourceAnswer]
    lists: Mapping[str, _List]
    cells: Mapping[tuple[Platform, str], Coverage]

    def verdict(self, platform: Platform) -> ChainVerdict:
        if (failed := next(self._with(_List.ENDS), None)) is not None:
            return _ends(
                platform,
                failed,
                f"`init` needs the version list from every installation method, and {failed.source.id} "
                f"failed: {_detail(failed)}",
            )
        unknown = next(self._with(_List.OPEN), None)
        if unknown is None and not any(self._with(_List.NAMES_IT)):
            return _nowhere(platform, f"no installation method has version {self.version}{self._details()}")
        for result in self.methods:
            verdict = self._met(result, platform)
            if verdict is not None:
                return (
                    verdict if unknown is None or verdict.standing is Installability.FAILS else _open(platform, unknown)
                )
        return _nowhere(platform, f"no installation method has version {self.version} for this platform")

    def _with(self, answer: _List) -> Iterator[SourceAnswer]:
        return (method for method in self.methods if self.lists[method.source.id] is answer)

    def _details(self) -> str:
        return "".join(f"; {method.detail}" for method in self.methods if method.detail)

    def _met(self, source_answer: SourceAnswer, platform: Platform) -> ChainVerdict | None:
        """Return the verdict at this method, or None if `init` moves on to the next."""
        source = source_answer.source.id
        match self.lists[source]:
            case _List.OPEN:
                return _open(platform, source_answer)
            case _List.DOES_NOT:
                return _unlisted(source_answer, platform, self.version)
            case _:
                pass
        package = source_answer.package(platform)
        if source_answer.outcome is Outcome.NO_ANSWER:
            if package is not None and package.outcome is Outcome.NOT_THERE:
                return None  # the failure only affects other platforms
            stage = source_answer.ended_at.label if source_answer.ended_at else "request"
            return _stopped(
                platform,
                source_answer,
                f"`init` will fail on the {stage} from {source}: {_detail(source_answer)}",
            )
        cell = self.cells[platform, source]
        if cell.outcome is CoverageOutcome.NOT_THERE:
            return None
        if package is not None and package.outcome is Outcome.NO_ANSWER:
            return _stopped(
                platform, source_answer, f"`init` will fail to get the package from {source}: {package.detail}"
            )
        return ChainVerdict(
            platform=platform,
            source=source,
            standing=cell.standing,
            word=cell.word,
            label=cell.label,
            reason=f"{source} is the first installation method with the package: {cell.reason}",
            remedy=cell.remedy,
        )


def _unlisted(source_answer: SourceAnswer, platform: Platform, version: str) -> ChainVerdict | None:
    """Evaluate a method that does not list the version. `init` still tries it if another method does."""
    source, unlisted = source_answer.source.id, source_answer.unlisted
    match source_answer.source.kind:
        case SourceKind.FILESYSTEM_MIRROR:
            return None
        case SourceKind.OCI_MIRROR:
            reason = f"{source} has no tag for {version}, {_ASKED_FIRST}"
            return _ends(platform, source_answer, f"{reason}: {_detail(source_answer)}")
        case SourceKind.NETWORK_MIRROR if unlisted is not None and unlisted.failure:
            reason = f"{source} does not list {version}, {_ASKED_FIRST}"
            return _ends(platform, source_answer, f"{reason}: {unlisted.failure}")
        case SourceKind.NETWORK_MIRROR if unlisted is not None and platform not in unlisted.platforms:
            return None
        case _:
            detail = f"It does not list {version} but may still serve the package, which was not checked"
            return ChainVerdict(
                platform=platform,
                source=source,
                standing=Installability.OPEN,
                word=CoverageOutcome.UNKNOWN.value,
                label=CoverageOutcome.UNKNOWN.label,
                reason=f"`init` tries {source} first. {detail}",
                remedy=f"add version {version} to {source}, {_LEAVE_OUT}",
            )


def _stopped(platform: Platform, source_answer: SourceAnswer, reason: str) -> ChainVerdict:
    return _open(platform, source_answer) if _only_ours(source_answer) else _ends(platform, source_answer, reason)


def _ends(platform: Platform, source_answer: SourceAnswer, reason: str) -> ChainVerdict:
    return ChainVerdict(
        platform=platform,
        source=source_answer.source.id,
        standing=Installability.FAILS,
        word="init ends",
        label="init fails",
        reason=reason,
        remedy=f"make the provider available from {source_answer.source.id}, {_LEAVE_OUT}",
    )


def _nowhere(platform: Platform, reason: str) -> ChainVerdict:
    return ChainVerdict(
        platform=platform,
        source="",
        standing=Installability.FAILS,
        word=CoverageOutcome.NOT_THERE.value,
        label=CoverageOutcome.NOT_THERE.label,
        reason=reason,
        remedy="publish the package to a configured source, add a source that has it, or select an available version",
    )


def _open(platform: Platform, source_answer: SourceAnswer) -> ChainVerdict:
    return ChainVerdict(
        platform=platform,
        source=source_answer.source.id,
        standing=Installability.OPEN,
        word=CoverageOutcome.UNKNOWN.value,
        label=CoverageOutcome.UNKNOWN.label,
        reason=f"`init` depends on {source_answer.source.id}, which could not be checked: {_detail(source_answer)}",
        remedy="check again when the source is reachable",
    )


def _detail(source_answer: SourceAnswer) -> str:
    return source_answer.detail or next((problem.message for problem in source_answer.problems), "no usable response")
