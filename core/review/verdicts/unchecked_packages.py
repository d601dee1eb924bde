"""Find the packages that were not hashed and could still confirm a hash."""

from collections.abc import Iterator

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceResult, format_source
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone, make_open_reason
from lockwarden.core.values import Platform
from lockwarden.core.values.platforms import by_popularity


def iter_pending_mirror_checks(result: SourceResult) -> Iterator[Reason]:
    """Yield the mirror's incomplete checks. A "not found" response is conclusive and yields none."""
    if result.outcome in {Outcome.NO_ANSWER, Outcome.NOT_ASKED}:
        yield explain_unavailable_source(result.source.id, result)
    elif result.outcome is Outcome.ANSWERED:
        yield from explain_unchecked_packages(result)


def explain_unavailable_source(name: str, result: SourceResult) -> Reason:
    state = "was not queried" if result.outcome is Outcome.NOT_ASKED else "could not be checked"
    kind = ReasonKind.SOURCE_NOT_QUERIED if result.outcome is Outcome.NOT_ASKED else ReasonKind.SOURCE_FAILED
    text = f"{name} {state}: {result.detail}" if result.detail else f"{name} {state}"
    return Reason(kind=kind, tone=Tone.OPEN, text=text, source=name, cause=result.cause, failure=result.detail)


def explain_unchecked_packages(result: SourceResult, excluded: frozenset[Platform] = frozenset()) -> Iterator[Reason]:
    if result.platforms is None:
        yield make_open_reason(
            ReasonKind.PLATFORMS_UNKNOWN, f"{format_source(result.source.id)} does not list the release's platforms"
        )
    for platform, package in list_unchecked_packages(result, excluded):
        if package is None or package.outcome is Outcome.NOT_ASKED:
            yield make_open_reason(
                ReasonKind.PACKAGE_NOT_DOWNLOADED,
                f"the {platform} package was not downloaded in this run",
                platform=platform,
            )
        elif package.outcome is Outcome.ANSWERED:
            yield make_open_reason(
                ReasonKind.PACKAGE_UNUSABLE,
                f"the {platform} package is unusable: {package.detail or package.client_refusal}",
                platform=platform,
            )
        else:
            yield make_open_reason(
                ReasonKind.PACKAGE_FAILED,
                f"the {platform} package is unavailable: {package.detail}",
                platform=platform,
                cause=package.cause,
            )


def list_unchecked_packages(
    result: SourceResult, excluded: frozenset[Platform] = frozenset()
) -> tuple[tuple[Platform, PackageFacts | None], ...]:
    """Return the platforms that were not hashed and are neither absent nor `excluded`, most popular first.

    "Not found" is inconclusive for a listed package, because servers also use it to hide private files.
    """
    done = excluded | result.absent
    done |= {
        observation.platform
        for _, observation in result.observations
        if isinstance(observation, ComputedLocally) and observation.vouches
    }
    remaining = sorted((result.platforms or frozenset()) - done, key=by_popularity)
    return tuple((platform, result.package(platform)) for platform in remaining)
