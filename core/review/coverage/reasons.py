"""Reasons and hints for coverage cells. They are always shown next to the platform and source."""

from collections.abc import Iterable
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.platform_names import suggest_platform
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceKind, SourceRef
from lockwarden.core.review.coverage.case import InstallCase
from lockwarden.core.review.coverage.checks import PackageShape
from lockwarden.core.review.coverage.outcomes import CoverageOutcome
from lockwarden.core.values import Action, Hint, Platform
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.hints import join_hints, quote_command
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.remedies import ADD_TO_MIRROR_HINT, FillMirror, InvestigateMirror, suggest_unhiding
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.values.text.mentions import replace_subject

_MAX_LISTED_PLATFORMS: Final = 5
_MISSING_H1: Final = (
    "The h1 hash is missing, so `init` must add it to the lock file. With `-lockfile=readonly` it cannot, "
    "and later commands will fail"
)
_ONLY_ZH: Final = "only zh hashes are locked, and an unpacked package can only be checked against an h1"
_NO_PROVIDER: Final = frozenset({Stage.DISCOVERY, Stage.VERSIONS})
"""Stages at which the host or provider was not found, so another version would not help."""
_NOT_CHECKED: Final = "the package was not checked"


class CoverageReason(Struct, frozen=True):
    reason: str
    hint: str = ""


def explain_unsupported_source(case: InstallCase) -> CoverageReason:
    return CoverageReason(
        f"{case.client.command} does not support OCI mirrors", "use a network mirror or a filesystem mirror"
    )


def explain_rejected_package(case: InstallCase, rejection: str) -> CoverageReason:
    return CoverageReason(
        f"{case.client.command} rejects this package regardless of the lock file: {rejection}",
        f"report the broken package to the administrator of {_describe_source(case)}",
    )


def explain_unusable_cache(rejection: str) -> CoverageReason:
    return CoverageReason(
        f"`init` reuses this cached package because its h1 is locked, but the package is unusable: {rejection}",
        "delete the cached package so that `init` installs it again",
    )


def explain_missing_package(case: InstallCase) -> CoverageReason:
    if case.result.outcome is Outcome.NOT_THERE:
        text = case.result.detail or "this registry or mirror does not have the locked version"
    else:
        text = (case.package and case.package.detail) or "the locked version has no package for this platform"
    source = case.result.source
    if source.id in case.evidence.audit.hiding_mirrors:
        return CoverageReason(
            f"{source.location} has a copy of this provider, but no {case.platform} package of the locked version",
            suggest_unhiding(case.entry.address, [source.location]),
        )
    if not source.is_origin:
        text = replace_subject(text, source.name, "the mirror")  # The reason is shown next to the mirror's name.
    if case.result.source.is_origin and case.result.ended_at in _NO_PROVIDER:
        return CoverageReason(text, join_hints(("install the provider from a mirror instead", case.result.hint)))
    suggestion = suggest_platform(case.platform, case.evidence.audit)
    prefix = f"did you mean {suggestion}? If not, " if suggestion else ""
    hint = f"{prefix}use a registry or mirror that has the package, or select an available version"
    if not suggestion and not source.is_origin:
        hint = suggest_filling(source, case.evidence.audit, case.platform)
        hint = hint or ADD_TO_MIRROR_HINT + ", or select an available version"
    return CoverageReason(text, hint)


def suggest_filling(mirror: SourceRef, audit: Audit, platform: Platform) -> str:
    """Say how to copy a package from the origin registry to a mirror. Return an empty string if that cannot work."""
    origin = audit.origin
    is_unpublished = audit.is_unpublished(platform) or (origin is not None and origin.outcome is Outcome.NOT_THERE)
    if is_unpublished or audit.is_in_house or is_placeholder_host(audit.address.hostname.ascii):
        return ""
    is_directory = mirror.kind is SourceKind.FILESYSTEM_MIRROR
    if is_directory and audit.recorded is not None:
        # A bundle has the mirror's name, but not its path.
        hint = FillMirror(platforms=(str(platform),)).offer() + " to copy it"
    elif is_directory:
        hint = FillMirror(mirror.location, (str(platform),)).offer() + " to copy it"
    elif mirror.kind is SourceKind.NETWORK_MIRROR:
        hint = FillMirror(platforms=(str(platform),)).offer_for_server()
    else:
        return ""
    if origin is None:
        return "if the origin registry has the package, " + hint
    return hint


def explain_mismatch(case: InstallCase) -> CoverageReason:
    shape = case.shapes[0]
    usable = case.allowed.filter_usable(shape.schemes)
    if not usable:
        return _explain_no_usable_hash(case, shape)
    if shape is PackageShape.ARCHIVE and case.directory_h1 & usable:
        return CoverageReason(
            "`init` will reject the zip archive. This package has a different h1 when unpacked, and only "
            "that h1 is locked",
            _suggest_lock(case, "zh"),
        )
    if shape is PackageShape.DIRECTORY and case.archive_h1s & usable:
        return CoverageReason(
            "`init` will reject the unpacked package. Its zip archive has a different h1, and only that h1 is locked",
            _suggest_lock(case, H1),
        )
    platforms_by_hash = case.evidence.platforms_by_hash
    if any(case.platform in platforms_by_hash.get(hash_, ()) for hash_ in usable):
        subject = "unpacked package" if shape is PackageShape.DIRECTORY else "archive"
        return CoverageReason(
            f"the {subject} differs from the one locked for this platform (package mismatch)",
            _suggest_investigation(case),
        )
    if shape is PackageShape.DIRECTORY and any(
        case.platform in platforms_by_hash.get(zh, ()) for zh in case.allowed.filter_usable(frozenset({ZH}))
    ):
        return CoverageReason(
            "only a zh hash is locked for this platform, but an unpacked package needs an h1", _suggest_lock(case, H1)
        )
    if case.evidence.audit.is_unpublished(case.platform):
        return CoverageReason("the origin registry has no such package, and none is locked", _suggest_lock(case))
    if all(hash_ in platforms_by_hash for hash_ in usable):
        others = frozenset[Platform]().union(*(platforms_by_hash[hash_] for hash_ in usable))
        return CoverageReason(
            f"hashes are locked only for other platforms: {_format_platforms(others)}", _suggest_lock(case)
        )
    return CoverageReason(
        f"the package matches none of the {len(usable)} locked hashes that apply to its format"
        if len(usable) > 1
        else "the package does not match the locked hash",
        _suggest_inquiry(case),
    )


def _suggest_inquiry(case: InstallCase) -> str:
    if case.kind is SourceKind.DIRECT:
        return (
            "check that the hashes belong to the locked version. If so, ask the publisher whether the release "
            "was republished"
        )
    if case.evidence.audit.is_in_house:
        return "compare the package with your build pipeline's. If it is yours, approve it in the TUI's mirror review"
    return (
        "compare the package with the origin registry's. The release may have been republished, or this "
        "mirror may serve a different package"
    )


def _explain_no_usable_hash(case: InstallCase, shape: PackageShape) -> CoverageReason:
    if shape is PackageShape.BLOB:
        return CoverageReason("OCI mirrors require a zh hash, and none is locked", _suggest_lock(case, "zh"))
    scheme = H1 if shape is PackageShape.DIRECTORY else "hash"
    return CoverageReason(f"every locked {scheme} is malformed, so no package can match", _suggest_lock(case))


def explain_match(case: InstallCase, *, runs: bool) -> CoverageReason:
    """Describe a match. `runs` is whether the unpacked directory's `h1` is also locked."""
    compared = case.allowed.filter_usable(case.shapes[0].schemes)
    schemes = sorted({hash_.scheme for hash_ in case.known_hashes & compared})
    text = f"the locked {' and '.join(schemes)} {'match' if len(schemes) > 1 else 'matches'}"
    # The h1 is missing whether or not the package was cached. With one reason, a report gives one command.
    if not runs:
        return CoverageReason(f"{text}. {_MISSING_H1}", _suggest_lock(case, H1))
    if (cached_at := case.evidence.get_cache_time(case.result, case.platform)) is not None:
        text += f" a cached package, identified by its checksum (hashed {cached_at:%Y-%m-%d}, not downloaded again)"
    return CoverageReason(text)


def explain_skipped_check(case: InstallCase) -> CoverageReason:
    if case.allowed.hashes:
        return CoverageReason(f"`init` accepts any package because {_ONLY_ZH}. {_MISSING_H1}", _suggest_lock(case, H1))
    return CoverageReason(
        f"{_describe_missing_hashes(case)}, so any package will install and run. "
        "`init` locks the h1 of whatever it downloads",
        _suggest_lock(case),
    )


def _describe_missing_hashes(case: InstallCase) -> str:
    return "none of the locked hashes is an h1 or zh hash" if case.entry.hashes else "no hashes are locked"


def explain_skipped_cache(case: InstallCase) -> CoverageReason:
    if case.is_absent:
        return CoverageReason("the package is not cached, so `init` installs it from a registry or mirror")
    if case.directory_h1:
        return CoverageReason("the cached package matches no locked h1, so `init` will not reuse it")
    if case.package is not None and case.package.client_refusal:
        return CoverageReason(f"`init` will not reuse the cached package: {case.package.client_refusal}")
    return CoverageReason("no valid h1 is locked, so `init` will not reuse a cached package")


def explain_unknown(case: InstallCase, *, expected: CoverageOutcome | None, runs_fail: bool) -> CoverageReason:
    """Explain why the outcome is unknown, and what is expected."""
    parts = [_describe_gap(case), _describe_expectation(case, expected)]
    if runs_fail:
        parts.append("Commands after `init` will fail until a valid h1 is locked")
    return CoverageReason(". ".join(part for part in parts if part), _suggest_recheck(case, expected))


def _describe_gap(case: InstallCase) -> str:
    result, package = case.result, case.package
    if result.outcome is not Outcome.ANSWERED:
        state = "was not queried" if result.outcome is Outcome.NOT_ASKED else "is unavailable"
        return _append_detail(f"the source {state}", result.detail)
    if package is None:
        return (
            "the registry or mirror does not list this platform, so no download was attempted"
            if case.is_unlisted
            else _NOT_CHECKED
        )
    if package.outcome is Outcome.ANSWERED:
        return _append_detail("the package could not be hashed", package.detail)
    return _append_detail(
        _NOT_CHECKED if package.outcome is Outcome.NOT_ASKED else "the package could not be fetched", package.detail
    )


def _describe_expectation(case: InstallCase, expected: CoverageOutcome | None) -> str:
    if expected is CoverageOutcome.ACCEPTS_ANYTHING:
        return (
            "`init` would not verify the package because "
            f"{_ONLY_ZH if case.allowed.hashes else _describe_missing_hashes(case)}"
        )
    if expected is CoverageOutcome.REFUSED:
        return "The lock file has none of the package's published hashes, so `init` is expected to reject the package"
    if expected is None:
        return ""
    if case.package is not None and case.package.zh in case.allowed.hashes:
        return "The package's zh hash is in the lock file"
    return "The lock file has one of the package's published hashes, so `init` is expected to accept the package"


def _suggest_recheck(case: InstallCase, expected: CoverageOutcome | None) -> str:
    if case.result.outcome is Outcome.NOT_ASKED:
        return case.result.hint or "add this registry or mirror to the sources to check, then run the check again"
    package = case.package
    if case.result.outcome is Outcome.NO_ANSWER or (package is not None and package.outcome is Outcome.NO_ANSWER):
        return (
            case.result.hint
            or (package is not None and package.hint)
            or "run the check again when the registry or mirror is reachable"
        )
    if package is not None and package.outcome is Outcome.ANSWERED:
        return "download the package and inspect it manually before you run `init`"
    if expected in {CoverageOutcome.REFUSED, CoverageOutcome.ACCEPTS_ANYTHING}:
        return _suggest_lock(case)
    return Hint(f"check again with `--platform {case.platform}`", Action.CHECK_PLATFORM, platform=case.platform)


def _suggest_lock(case: InstallCase, scheme: str = "") -> str:
    hashes = f"its {scheme}" if scheme else "its hashes"
    return Hint(
        f"review the package, then add {hashes} with " + quote_command("lock", platforms=[case.platform]),
        Action.REVIEW_AND_LOCK,
        hashes=hashes,
        platform=case.platform,
    )


def _suggest_investigation(case: InstallCase) -> str:
    if case.kind is SourceKind.DIRECT:
        return "before locking this package, ask the publisher whether the release was republished"
    return InvestigateMirror(case.result.source.id, _describe_source(case)).offer()


def _describe_source(case: InstallCase) -> str:
    return "the registry" if case.kind is SourceKind.DIRECT else case.result.source.name


def _format_platforms(platforms: Iterable[Platform]) -> str:
    ordered = sorted(platforms, key=by_popularity)
    return summarize_names(ordered, _MAX_LISTED_PLATFORMS)


def _append_detail(text: str, detail: str) -> str:
    return f"{text}: {detail}" if detail else text
