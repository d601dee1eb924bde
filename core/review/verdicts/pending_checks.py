"""Find the checks that could still confirm a hash, and suggest how to complete them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, assert_never

from lockwarden.core.evidence.observations import Basis
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, SourceAnswer
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, make_open_reason
from lockwarden.core.review.verdicts.unchecked_packages import (
    hopeless,
    not_heard,
    open_at_mirror,
    open_packages,
    unsettled,
)
from lockwarden.core.values.hashes import H1, ZH, Hash
from lockwarden.core.values.hints import join_hints
from lockwarden.core.values.platforms import Platform

_NAMED: Final = 3


def open_questions(hash_: Hash, evidence: Evidence) -> tuple[Reason, ...]:
    """Return the skipped or failed checks that could confirm the hash, most likely first."""
    return tuple(_open_questions(hash_, evidence))


def _open_questions(hash_: Hash, evidence: Evidence) -> Iterator[Reason]:
    yield from evidence.open_at_mirrors
    origin = evidence.origin
    if origin is None:
        if not evidence.mirror_answered:
            yield make_open_reason(
                ReasonKind.SOURCE_NOT_CONFIGURED, f"the origin registry {evidence.origin_name} was not queried"
            )
        return
    match origin.outcome:
        case Outcome.NO_ANSWER | Outcome.NOT_ASKED:
            yield not_heard(evidence.origin_name, origin)
        case Outcome.NOT_THERE:
            for result in _others(evidence):
                yield from open_at_mirror(result)
            if hash_.scheme == ZH:
                yield from _without_archive(evidence)
            if _nobody_has_it(evidence):
                yield make_open_reason(
                    ReasonKind.RELEASE_NOT_FOUND,
                    f"no source has a package for {evidence.release}: {origin.detail}",
                )
            elif evidence.may_be_hidden:
                yield make_open_reason(
                    ReasonKind.PLATFORMS_UNKNOWN,
                    f"{evidence.origin_name} did not list the packages for {evidence.release}: {origin.detail}",
                )
        case Outcome.ANSWERED if hash_.scheme == ZH:
            yield from _open_in_list(evidence)
        case Outcome.ANSWERED:
            yield from unsettled(evidence.before_policy.origin or origin, _beyond_hope(evidence))
        case _:
            assert_never(origin.outcome)


def _open_in_list(evidence: Evidence) -> Iterator[Reason]:
    if evidence.zh_list is None:
        yield make_open_reason(
            ReasonKind.CHECKSUMS_UNUSABLE, f"{evidence.origin_name} returned no usable checksum list"
        )
    elif not evidence.zh_list.complete:
        yield make_open_reason(
            ReasonKind.CHECKSUMS_INCOMPLETE,
            f"the checksums from {evidence.origin_name} do not cover every platform of the release",
        )


def _without_archive(evidence: Evidence) -> Iterator[Reason]:
    """Yield a reason for each unpacked mirror package, whose original `zh` is unknown."""
    for result in (*evidence.vouching_mirrors, *_others(evidence)):
        for package in result.packages:
            if package.outcome is Outcome.ANSWERED and package.basis is Basis.DIRECTORY:
                yield make_open_reason(
                    ReasonKind.PACKAGE_UNPACKED,
                    f"the {package.platform} package in {result.source.id} is unpacked, so its zh cannot be computed",
                    platform=package.platform,
                )


def _beyond_hope(evidence: Evidence) -> frozenset[Platform]:
    """Return the platforms whose packages the pinned keys would reject even if downloaded."""
    return hopeless(evidence.audit) if evidence.trusted_keys else frozenset()


def _nobody_has_it(evidence: Evidence) -> str:
    """Return a hint if the origin lacks the release and no other source has it, otherwise an empty string.

    In that case no package was hashed, so nothing is known about an `h1`.
    """
    if evidence.origin is None or evidence.origin.outcome is not Outcome.NOT_THERE:
        return ""
    if any(result.outcome is Outcome.ANSWERED for result in evidence.audit.source_answers):
        return ""
    return evidence.origin.hint or "check the provider address and version"


def _open_packages(evidence: Evidence) -> tuple[tuple[Platform, PackageFacts | None], ...]:
    """Return the deciding sources' unchecked packages, most likely first. None marks an unrequested one."""
    # A package that the policy rejects was still downloaded, so it is not pending.
    origin = evidence.before_policy.origin if evidence.origin_answered else None
    results = (evidence.vouching_mirrors[:1] or _others(evidence)) if origin is None else (origin,)
    excluded = _beyond_hope(evidence)
    return tuple(pending for result in results for pending in open_packages(result, excluded))


def _silent(evidence: Evidence) -> tuple[SourceAnswer, ...]:
    """Return the failed or skipped sources that could confirm a hash."""
    origin = () if evidence.origin is None else (evidence.origin,)
    candidates = (*evidence.vouching_mirrors, *origin, *_others(evidence))
    return tuple(result for result in candidates if result.outcome in {Outcome.NO_ANSWER, Outcome.NOT_ASKED})


def _others(evidence: Evidence) -> tuple[SourceAnswer, ...]:
    """Return the mirrors that can confirm a hash by themselves because the origin lacks the release.

    There are none if keys are pinned, since the required signature would have to come from the origin.
    """
    applies = evidence.origin is not None and not evidence.decided and not evidence.trusted_keys
    return tuple(result for result in evidence.audit.source_answers if applies and not result.source.is_origin)


def what_settles(hash_: Hash, evidence: Evidence) -> str:
    """Return a hint for completing the check of an unchecked hash."""
    if evidence.unasked_mirrors:
        return "add the policy's trusted mirror as a source"
    if unavailable := _silent(evidence):
        return _hints(unavailable) or "check again when the source is available"
    if evidence.origin is None and not evidence.mirror_answered:
        return f"add the `direct` source to query {evidence.origin_name}"
    if not_found_hint := _nobody_has_it(evidence):
        return "add a source that has this release; " + not_found_hint
    if hash_.scheme != H1 and evidence.origin_answered and not evidence.mirror_answered:
        return _for_the_list(evidence)
    claimed = {o.platform for o in evidence.observations(hash_) if o.platform is not None}
    pending = _open_packages(evidence)
    likely = tuple(item for item in pending if item[0] in claimed) or pending
    skipped = [platform for platform, package in likely if package is None or package.outcome is Outcome.NOT_ASKED]
    if not likely and evidence.may_be_hidden and evidence.origin is not None:
        return "add a source that has every package of this release; " + (
            evidence.origin.hint or "check the provider address"
        )
    if not likely and hash_.scheme == ZH and any(_without_archive(evidence)):
        return "add a source that has the package as a zip archive"
    if skipped or not likely:
        few = skipped and len(skipped) <= _NAMED
        target = f"the package for {' or '.join(map(str, skipped))}" if few else "every platform of the release"
        failed = [package for _, package in likely if package is not None and package.outcome is not Outcome.NOT_ASKED]
        if not failed:
            return f"check {target} to verify this hash"
        return join_hints((f"check {target}, which may verify this hash", _hints(failed)))
    return _after_failure(tuple(package for _, package in likely if package is not None))


def _hints(answers: Iterable[SourceAnswer | PackageFacts]) -> str:
    return join_hints(result.hint for result in answers)


def _for_the_list(evidence: Evidence) -> str:
    """Return a hint for a hash that only the origin's checksum list can verify."""
    failed = [package for _, package in _open_packages(evidence) if package is not None]
    if hints := _hints(package for package in failed if package.outcome is not Outcome.ANSWERED):
        return hints
    if evidence.zh_list is None:
        return "resolve the problems reported for the registry's checksums, then check again"
    return "check again when the source responds for every platform"


def _after_failure(failed: tuple[PackageFacts, ...]) -> str:
    """Return a hint for when every pending package was requested but could not be used."""
    if hints := _hints(package for package in failed if package.outcome is not Outcome.ANSWERED):
        return hints
    if any(package.outcome is not Outcome.ANSWERED for package in failed):
        return "check again when the package is available"
    return "ask the source's operator for a package that passes its checksum and signature checks"
