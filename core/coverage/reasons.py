"""Reasons and hints for coverage cells. They are always shown next to the platform and source."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from msgspec import Struct

from lockwarden.core.coverage.case import Case
from lockwarden.core.coverage.checks import Shape
from lockwarden.core.coverage.outcomes import CoverageOutcome
from lockwarden.core.evidence.platform_names import meant_platform
from lockwarden.core.evidence.source_answers import Outcome, SourceKind
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.hints import Action, Hint, join_hints
from lockwarden.core.values.platforms import Platform, by_popularity

_NAMED: Final = 5
_RUNS_FAIL: Final = (
    "The h1 hash is missing. `init` adds it if the lock file is writable, as this result assumes. With "
    "`-lockfile=readonly`, later commands will fail"
)
_ONLY_ZH: Final = "only zh hashes are locked and they do not apply to unpacked packages"
_NO_PROVIDER: Final = frozenset({Stage.DISCOVERY, Stage.VERSIONS})
"""Stages at which the host or provider was not found, so another version would not help."""
_UNSEEN: Final = "the package was not checked"


class Why(Struct, frozen=True):
    reason: str
    remedy: str = ""


def wrong_client(case: Case) -> Why:
    return Why(
        f"{case.client.command} does not support OCI mirrors",
        "use a network mirror or a filesystem mirror",
    )


def refused_package(case: Case, refusal: str) -> Why:
    return Why(
        f"{case.client.command} rejects this package regardless of the lock file: {refusal}",
        f"report this to the operator of {_keeper(case)}",
    )


def refused_cache(refusal: str) -> Why:
    return Why(
        f"`init` selects this copy because its h1 is locked, but it is unusable: {refusal}",
        "delete this copy so that `init` installs the package again",
    )


def absent(case: Case) -> Why:
    if case.answer.outcome is Outcome.NOT_THERE:
        text = case.answer.detail or "the source does not have this version"
    else:
        text = (case.package and case.package.detail) or "the source has this version, but not for this platform"
    if case.answer.source.is_origin and case.answer.ended_at in _NO_PROVIDER:
        return Why(text, join_hints(("install from another source", case.answer.hint)))
    suggestion = meant_platform(case.platform, case.evidence.audit)
    prefix = f"did you mean {suggestion}? If not, " if suggestion else ""
    hint = f"{prefix}use another source, publish the package to this one, or select an available version"
    return Why(text, hint)


def mismatch(case: Case) -> Why:
    shape = case.shapes[0]
    usable = case.allowed.usable(shape.compared)
    if not usable:
        return _nothing_to_match(case, shape)
    if shape is Shape.ARCHIVE and case.folder_h1 & usable:
        return Why("the locked h1 matches the unpacked directory but not the archive", _add(case, "zh"))
    if shape is Shape.FOLDER and case.archive_h1s & usable:
        return Why("the locked h1 matches the archive but not the unpacked directory", _add(case, H1))
    platforms_by_hash = case.evidence.platforms_of
    if any(case.platform in platforms_by_hash.get(hash_, ()) for hash_ in usable):
        subject = "content" if shape is Shape.FOLDER else "archive"
        return Why(f"package mismatch: the {subject} differs from the one locked for this platform", _find_out(case))
    if shape is Shape.FOLDER and any(
        case.platform in platforms_by_hash.get(zh, ()) for zh in case.allowed.usable(frozenset({ZH}))
    ):
        return Why("only a zh hash is locked for this platform, but an unpacked package needs an h1", _add(case, H1))
    if all(hash_ in platforms_by_hash for hash_ in usable):
        others = frozenset[Platform]().union(*(platforms_by_hash[hash_] for hash_ in usable))
        return Why(f"hashes are locked only for other platforms: {_names(others)}", _add(case))
    return Why(
        f"the package matches none of the {len(usable)} applicable locked hashes"
        if len(usable) > 1
        else "the package does not match the only applicable locked hash",
        "review the verdicts of the locked hashes to see whether the release was republished or the source "
        "serves a different package",
    )


def _nothing_to_match(case: Case, shape: Shape) -> Why:
    if shape is Shape.BLOB:
        return Why("OCI mirrors require a zh hash, and none is locked", _add(case, "zh"))
    scheme = H1 if shape is Shape.FOLDER else "hash"
    return Why(f"no locked {scheme} can match any package", _add(case))


def matched(case: Case, *, runs: bool) -> Why:
    """Describe a match. `runs` is whether the unpacked directory's `h1` is also locked."""
    compared = case.allowed.usable(case.shapes[0].compared)
    schemes = sorted({hash_.scheme for hash_ in case.known & compared})
    text = f"the locked {' and '.join(schemes)} {'match' if len(schemes) > 1 else 'matches'}{_of_memory(case)}"
    return Why(text) if runs else Why(f"{text}. {_RUNS_FAIL}", _add(case, H1))


def _of_memory(case: Case) -> str:
    """Return a qualifier if the match used a cached package instead of a download."""
    cached_at = case.evidence.remembered(case.answer, case.platform)
    if cached_at is None:
        return ""
    return f" a cached package with the source's checksum (hashed {cached_at:%Y-%m-%d}, not downloaded again)"


def anything(case: Case) -> Why:
    if case.allowed.hashes:
        return Why(f"`init` accepts any package because {_ONLY_ZH}. {_RUNS_FAIL}", _add(case, H1))
    return Why(
        f"{_no_hash(case)}, so any package will install and run. `init` locks the h1 of whatever it downloads",
        _add(case),
    )


def _no_hash(case: Case) -> str:
    return "all locked hashes use unknown schemes" if case.entry.hashes else "no hashes are locked"


def passed_over(case: Case) -> Why:
    if case.absent:
        return Why("the package is not here, so `init` uses its other sources")
    if case.folder_h1:
        return Why("this copy matches no locked h1, so `init` uses its other sources")
    if case.package is not None and case.package.client_refusal:
        return Why(f"`init` skips this copy: {case.package.client_refusal}")
    return Why("no valid h1 is locked, so `init` uses its other sources")


def opened(case: Case, *, expected: CoverageOutcome | None, runs_fail: bool) -> Why:
    """Explain why the outcome is unknown, and what is expected."""
    parts = [_not_known(case), _expectation(case, expected)]
    if runs_fail:
        parts.append("Commands after `init` will fail until a valid h1 is locked")
    return Why(". ".join(part for part in parts if part), _to_know(case, expected))


def _not_known(case: Case) -> str:
    result, package = case.answer, case.package
    if result.outcome is not Outcome.ANSWERED:
        state = "was not queried" if result.outcome is Outcome.NOT_ASKED else "is unavailable"
        return _with(f"the source {state}", result.detail)
    if package is None:
        return "the source does not list this platform, so the package was not requested" if case.unnamed else _UNSEEN
    if package.outcome is Outcome.ANSWERED:
        return _with("the package could not be hashed", package.detail)
    return _with(
        _UNSEEN if package.outcome is Outcome.NOT_ASKED else "the package could not be fetched", package.detail
    )


def _expectation(case: Case, expected: CoverageOutcome | None) -> str:
    if expected is CoverageOutcome.ACCEPTS_ANYTHING:
        return f"Any package would be accepted because {_ONLY_ZH if case.allowed.hashes else _no_hash(case)}"
    if expected is CoverageOutcome.REFUSED:
        return "The hashes that the source lists are not locked, so `init` is expected to reject the package"
    if expected is None:
        return ""
    if case.package is not None and case.package.zh in case.allowed.hashes:
        return "The package's zh is locked"
    return "A hash that the source lists is locked, so `init` is expected to accept the package"


def _to_know(case: Case, expected: CoverageOutcome | None) -> str:
    if case.answer.outcome is Outcome.NOT_ASKED:
        return case.answer.hint or "check again with this source"
    package = case.package
    if case.answer.outcome is Outcome.NO_ANSWER or (package is not None and package.outcome is Outcome.NO_ANSWER):
        return case.answer.hint or (package is not None and package.hint) or "check again when the source is available"
    if package is not None and package.outcome is Outcome.ANSWERED:
        return "inspect the package manually before using it"
    if expected in {CoverageOutcome.REFUSED, CoverageOutcome.ACCEPTS_ANYTHING}:
        return _add(case)
    return Hint(f"check again with `--platform {case.platform}`", Action.CHECK_PLATFORM, platform=case.platform)


def _add(case: Case, scheme: str = "") -> str:
    hashes = f"its {scheme}" if scheme else "its hashes"
    return Hint(
        f"review the package, then add {hashes} with `lockwarden lock --platform {case.platform}`",
        Action.REVIEW_AND_LOCK,
        hashes=hashes,
        platform=case.platform,
    )


def _find_out(case: Case) -> str:
    if case.kind is SourceKind.DIRECT:
        return "before locking this package, ask the publisher whether the release was republished"
    return f"before locking this package, compare it with the origin's and contact the operator of {_keeper(case)}"


def _keeper(case: Case) -> str:
    return "the registry" if case.kind is SourceKind.DIRECT else case.answer.source.id


def _names(platforms: Iterable[Platform]) -> str:
    names = [str(platform) for platform in sorted(platforms, key=by_popularity)]
    more = f" and {len(names) - _NAMED} more" if len(names) > _NAMED else ""
    return f"{', '.join(names[:_NAMED])}{more}"


def _with(text: str, detail: str) -> str:
    return f"{text}: {detail}" if detail else text
