"""Predict the result of `init` when several installation methods match a provider.

As observed in Terraform and OpenTofu, `init` first requests the version list from every method. A method that does not
know the provider is skipped. Any other error aborts.

It then tries the methods in order and installs from the first that has a package for the platform. A mirror that lacks
the version's archive list or tag aborts `init`, as does any error. If the selected package fails, no other method is
tried.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import Enum, auto

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    Outcome,
    SourceRef,
    SourceResult,
    format_source,
)
from lockwarden.core.review.coverage.cells import compute_coverage
from lockwarden.core.review.coverage.outcomes import Coverage, CoverageOutcome, Installability
from lockwarden.core.review.coverage.reasons import suggest_filling
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Client, ClientSettings, Platform, ProblemCode, ProviderAddress
from lockwarden.core.values.errors import LOCKWARDEN_ONLY_FAILURES, Stage
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.remedies import ADD_TO_MIRROR_HINT, suggest_unhiding


class ChainVerdict(Struct, frozen=True, kw_only=True):
    """The predicted result of `init` on one platform, across all configured installation methods."""

    platform: Platform
    source: str
    """ID of the deciding method, or empty if there is none."""
    installability: Installability
    json_value: str
    """The outcome as the JSON report names it, taken from the method's cell if a package was reached."""
    label: str
    """The outcome as display text."""
    reason: str
    """One sentence without a full stop."""
    hint: str = ""
    can_be_bypassed: bool = False
    """Whether the deciding method keeps `init` from trying the others."""
    is_mirror_behind: bool = False
    """Whether `init` stops at a mirror that responded, but lacks the version."""


class _VersionList(Enum):
    """The result of requesting a method's version list."""

    LISTED = auto()
    NOT_LISTED = auto()
    ABORTS = auto()
    UNKNOWN = auto()


def evaluate_install_chain(
    entry: LockedProvider, audit: Audit, *, settings: ClientSettings, platforms: Iterable[Platform]
) -> tuple[ChainVerdict, ...]:
    """Return a verdict per platform in popularity order, or nothing if the sources are not installation methods.

    The verdicts predict a first install. They do not authenticate packages.
    """
    if not audit.chain:
        return ()
    results = {result.source.id: result for result in audit.source_answers}
    methods = tuple(
        results[source_id] for source_id in audit.chain if not _is_unsupported(settings.client, results[source_id])
    )
    cells = compute_coverage(entry, audit, settings=settings, platforms=platforms)
    chain = _Chain(
        audit=audit,
        address=entry.address,
        version=str(entry.version),
        methods=methods,
        lists={method.source.id: _classify_version_list(method) for method in methods},
        hiding=[result.source.location for result in audit.hiding_results],
        cells={(cell.platform, cell.source): cell for cell in cells},
    )
    return tuple(chain.evaluate(platform) for platform in sorted(frozenset(platforms), key=by_popularity))


def _is_unsupported(client: Client, result: SourceResult) -> bool:
    """Return whether the client reports a configuration error and ignores the method."""
    return client not in result.source.kind.traits.clients


def _classify_version_list(result: SourceResult) -> _VersionList:
    at_list = result.ended_at is None or result.ended_at in result.source.kind.traits.version_list_stages
    match result.outcome:
        case Outcome.ANSWERED:
            return (
                _VersionList.ABORTS
                if any(problem.code == ProblemCode.VERSIONS_INVALID for problem in result.problems)
                else _VersionList.LISTED
            )
        case Outcome.NOT_THERE if result.ended_at is Stage.DISCOVERY and result.source.is_origin:
            return _VersionList.ABORTS
        case Outcome.NOT_THERE:
            return _VersionList.NOT_LISTED
        case Outcome.NO_ANSWER if not at_list:
            return _VersionList.LISTED
        case Outcome.NO_ANSWER if not _failed_lockwarden_rule(result):
            return _VersionList.ABORTS
        case _:
            return _VersionList.UNKNOWN


def _failed_lockwarden_rule(result: SourceResult) -> bool:
    """Return whether the query failed on a Lockwarden-only restriction, so `init` may still succeed."""
    return any(problem.code in LOCKWARDEN_ONLY_FAILURES for problem in result.problems)


class _Chain(Struct, frozen=True, kw_only=True):
    audit: Audit
    address: ProviderAddress
    version: str
    methods: Sequence[SourceResult]
    lists: Mapping[str, _VersionList]
    cells: Mapping[tuple[Platform, str], Coverage]
    hiding: Sequence[str]
    """The directories whose copy of the provider keeps `init` from querying the registry."""

    def evaluate(self, platform: Platform) -> ChainVerdict:
        verdict = self._predict(platform)
        if not verdict.can_be_bypassed:
            return verdict
        blocking = next(method.source for method in self.methods if method.source.id == verdict.source)
        hint = f"make the provider available from {format_source(verdict.source)}"
        if verdict.installability is Installability.OPEN:
            hint = f"add version {self.version} to {format_source(verdict.source)}"
        if verdict.is_mirror_behind:
            hint = suggest_filling(blocking, self.audit, platform) or hint
        return replace(verdict, hint=hint + self._suggest_bypass(blocking))

    def _suggest_bypass(self, blocking: SourceRef) -> str:
        """`exclude` alone would leave `init` without a method, unless another one has the version."""
        recorded = self.audit.recorded
        if recorded is not None and blocking.id in recorded.live_sources:
            return ""  # A machine that needs a bundle cannot reach the registry.
        edit = f'add `exclude = ["{self.address}"]` to its block in the CLI configuration'
        if blocking.is_origin:
            edit = f". To bypass it, {edit}"
        else:
            edit = f". Do not bypass a mirror that serves your own build. To bypass any other, {edit}"
        others = [method for method in self.methods if method.source != blocking]
        if any(method.source.is_origin or method.outcome is Outcome.ANSWERED for method in others):
            return edit
        if blocking.is_origin:
            return ""
        return f'{edit}, and add the block `direct {{ include = ["{self.address}"] }}` after it'

    def _predict(self, platform: Platform) -> ChainVerdict:
        if (failed := next(self._filter_methods(_VersionList.ABORTS), None)) is not None:
            return _build_abort_verdict(
                platform,
                failed,
                "`init` will fail because it cannot get the version list from "
                f"{format_source(failed.source.id, self.address)}: {_describe_failure(failed)}",
            )
        unknown = next(self._filter_methods(_VersionList.UNKNOWN), None)
        if unknown is None and not any(self._filter_methods(_VersionList.LISTED)):
            return self._build_not_found_verdict(
                platform, f"no installation method has version {self.version}{self._format_details()}"
            )
        for result in self.methods:
            verdict = self._try_method(result, platform)
            if verdict is not None:
                return (
                    verdict
                    if unknown is None or verdict.installability is Installability.FAILS
                    else _build_unknown_verdict(platform, unknown)
                )
        return self._build_not_found_verdict(
            platform, f"no installation method has version {self.version} for this platform"
        )

    def _build_not_found_verdict(self, platform: Platform, reason: str) -> ChainVerdict:
        hint: str = ADD_TO_MIRROR_HINT + ", configure a source that has it, or select an available version"
        fills = (suggest_filling(method.source, self.audit, platform) for method in self.methods)
        hint = next(filter(None, fills), hint)
        if self.hiding:
            hint = suggest_unhiding(self.address, self.hiding)
        return ChainVerdict(
            platform=platform,
            source="",
            installability=Installability.FAILS,
            json_value=CoverageOutcome.NOT_THERE.value,
            label=CoverageOutcome.NOT_THERE.label,
            reason=reason,
            hint=hint,
        )

    def _filter_methods(self, state: _VersionList) -> Iterator[SourceResult]:
        return (method for method in self.methods if self.lists[method.source.id] is state)

    def _format_details(self) -> str:
        return "".join(f"; {method.detail}" for method in self.methods if method.detail)

    def _try_method(self, result: SourceResult, platform: Platform) -> ChainVerdict | None:
        """Return the verdict at this method, or None if `init` moves on to the next."""
        source = result.source.id
        name = format_source(result.source.name, self.address)
        match self.lists[source]:
            case _VersionList.UNKNOWN:
                return _build_unknown_verdict(platform, result)
            case _VersionList.NOT_LISTED:
                return _try_unlisted_method(result, platform, self.version)
            case _:
                pass
        package = result.package(platform)
        if result.outcome is Outcome.NO_ANSWER:
            if package is not None and package.outcome is Outcome.NOT_THERE:
                return None  # the failure only affects other platforms
            stage = f" ({result.ended_at.label})" if result.ended_at else ""
            return _build_error_verdict(
                platform, result, f"`init` will fail on a request to {name}{stage}: {_describe_failure(result)}"
            )
        cell = self.cells[platform, source]
        if cell.outcome is CoverageOutcome.NOT_THERE:
            return None
        if package is not None and package.outcome is Outcome.NO_ANSWER:
            return _build_error_verdict(
                platform, result, f"`init` will fail to get the package from {name}: {package.detail}"
            )
        return ChainVerdict(
            platform=platform,
            source=source,
            installability=cell.installability,
            json_value=cell.json_value,
            label=cell.label,
            reason=f"`init` would use {name}: {cell.reason}",
            hint=cell.hint,
        )


def _try_unlisted_method(result: SourceResult, platform: Platform, version: str) -> ChainVerdict | None:
    """Evaluate a method that does not list the version. `init` still tries it if another method does."""
    source, unlisted = result.source.id, result.unlisted
    kind = result.source.kind
    if not kind.traits.is_remote:
        return None
    if kind.traits.is_content_addressed:
        reason = (
            f"`init` will fail because it tries the {kind.label} {source} first, which has no tag for version {version}"
        )
        verdict = _build_abort_verdict(platform, result, f"{reason}: {_describe_failure(result)}")
        return replace(verdict, is_mirror_behind=True)
    if unlisted is not None and unlisted.failure:
        reason = f"`init` will fail because it tries {source} first, which does not list version {version}"
        verdict = _build_abort_verdict(platform, result, f"{reason}: {unlisted.failure}")
        return replace(verdict, is_mirror_behind=unlisted.is_not_found)
    if unlisted is not None and platform not in unlisted.platforms:
        return None
    return ChainVerdict(
        platform=platform,
        source=source,
        installability=Installability.OPEN,
        json_value=CoverageOutcome.UNKNOWN.value,
        label=CoverageOutcome.UNKNOWN.label,
        reason=f"`init` may fail because it tries {format_source(source)} first, which does not list "
        f"version {version}. Lockwarden did not check whether the unlisted package can be downloaded",
        can_be_bypassed=True,
    )


def _build_error_verdict(platform: Platform, result: SourceResult, reason: str) -> ChainVerdict:
    return (
        _build_unknown_verdict(platform, result)
        if _failed_lockwarden_rule(result)
        else _build_abort_verdict(platform, result, reason)
    )


def _build_abort_verdict(platform: Platform, result: SourceResult, reason: str) -> ChainVerdict:
    return ChainVerdict(
        platform=platform,
        source=result.source.id,
        installability=Installability.FAILS,
        json_value="init ends",
        label="init fails",
        reason=reason,
        can_be_bypassed=True,
    )


def _build_unknown_verdict(platform: Platform, result: SourceResult) -> ChainVerdict:
    return ChainVerdict(
        platform=platform,
        source=result.source.id,
        installability=Installability.OPEN,
        json_value=CoverageOutcome.UNKNOWN.value,
        label=CoverageOutcome.UNKNOWN.label,
        reason=f"cannot tell whether `init` will succeed, because {format_source(result.source.id)} could not be "
        f"checked: {_describe_failure(result)}",
        hint="run the check again when the registry or mirror is reachable",
    )


def _describe_failure(result: SourceResult) -> str:
    return result.detail or next((problem.message for problem in result.problems), "no usable response")
