"""Packages that could still vouch for a hash: of which platforms, and why they have not."""

from __future__ import annotations

from collections.abc import Iterator

from lockwarden.core.evidence.observations import ComputedLocally, ReportedByRegistry, SignedBy
from lockwarden.core.evidence.source_answers import Audit, Outcome, PackageFacts, SourceAnswer
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, make_open_reason
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.platforms import Platform, by_popularity


def open_at_mirror(answer: SourceAnswer) -> Iterator[Reason]:
    """What is open at a mirror. Nothing is at one that answered that it does not have the release."""
    if answer.outcome in {Outcome.NO_ANSWER, Outcome.NOT_ASKED}:
        yield not_heard(answer.source.id, answer)
    elif answer.outcome is Outcome.ANSWERED:
        yield from unsettled(answer)


def not_heard(name: str, answer: SourceAnswer) -> Reason:
    """That a source was not asked, or did not answer, and why."""
    what = "was not asked" if answer.outcome is Outcome.NOT_ASKED else "did not answer"
    kind = ReasonKind.SOURCE_NOT_QUERIED if answer.outcome is Outcome.NOT_ASKED else ReasonKind.SOURCE_FAILED
    text = f"{name} {what}: {answer.detail}" if answer.detail else f"{name} {what}"
    return make_open_reason(kind, text, source=name, cause=answer.cause)


def unsettled(answer: SourceAnswer, hopeless: frozenset[Platform] = frozenset()) -> Iterator[Reason]:
    """Why the open packages are open."""
    if answer.platforms is None:
        yield make_open_reason(
            ReasonKind.PLATFORMS_UNKNOWN, f"{answer.source.id} does not say which platforms the release has"
        )
    for platform, package in open_packages(answer, hopeless):
        if package is None or package.outcome is Outcome.NOT_ASKED:
            yield make_open_reason(
                ReasonKind.PACKAGE_NOT_DOWNLOADED, f"the package of {platform} was not downloaded", platform=platform
            )
        elif package.outcome is Outcome.ANSWERED:
            yield make_open_reason(
                ReasonKind.PACKAGE_UNUSABLE,
                f"the package of {platform} cannot be used: {package.detail or package.client_refusal}",
                platform=platform,
            )
        else:
            yield make_open_reason(
                ReasonKind.PACKAGE_FAILED,
                f"the package of {platform} could not be had: {package.detail}",
                platform=platform,
                cause=package.cause,
            )


def open_packages(
    answer: SourceAnswer, hopeless: frozenset[Platform] = frozenset()
) -> tuple[tuple[Platform, PackageFacts | None], ...]:
    """Platforms of the release whose package was not hashed, nor is absent or `hopeless`; the likeliest first.

    The answer that a package is not there settles nothing where a list names it: it also hides what one may not see.
    """
    settled = hopeless | answer.absent
    settled |= {
        observation.platform
        for _, observation in answer.observations
        if isinstance(observation, ComputedLocally) and observation.vouches
    }
    left = sorted((answer.platforms or frozenset()) - settled, key=by_popularity)
    return tuple((platform, answer.package(platform)) for platform in left)


def hopeless(audit: Audit) -> frozenset[Platform]:
    """Platforms whose archives the origin names without any signature that counts over one of them.

    Where only signatures of pinned keys count, no download makes such a package vouch for anything.
    """
    named: set[Platform] = set()
    signed: set[Platform] = set()
    for hash_, seen in audit.observations.items():
        if hash_.scheme != ZH:
            continue
        by_origin = [observation for observation in seen if isinstance(observation, SignedBy | ReportedByRegistry)]
        platforms = {observation.platform for observation in by_origin if observation.platform is not None}
        named |= platforms
        if any(isinstance(observation, SignedBy) and observation.vouches for observation in by_origin):
            signed |= platforms
    return frozenset(named - signed)
