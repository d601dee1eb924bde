"""Decide which packages of a release are verified, so that their contents may be shown.

The rule is about single packages. A release can fail for another reason, such as its age or a planted hash, while one
of its packages is still the publisher's.
"""

from collections.abc import Sequence
from typing import Final, Self

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.authentication.evidence.source_answers import (
    Outcome,
    PackageFacts,
    SourceRef,
    SourceResult,
    format_source,
)
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Action, Hash, Hint, Platform, Severity
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import by_popularity

_UNCHECKED_OUTCOMES: Final = frozenset({Outcome.NO_ANSWER, Outcome.NOT_ASKED})


class VerifiedPackage(Struct, frozen=True, kw_only=True):
    source: SourceRef
    facts: PackageFacts
    h1: Hash
    """The hash of the unpacked files. Packages with the same `h1` have the same executable."""


class UnavailablePackage(Struct, frozen=True, kw_only=True):
    """Why the contents of a package cannot be shown."""

    reason: str
    hint: str = ""
    is_incomplete: bool = False
    """Whether a source did not respond or was not queried, so that another run may succeed."""

    def name_release(self, provider: ProviderReview) -> Self:
        return replace(self, reason=f"{provider.address.short} {provider.entry.version}: {self.reason}")


def list_verified_packages(provider: ProviderReview, platform: Platform) -> tuple[VerifiedPackage, ...]:
    """Return the platform's verified packages, in source order."""
    accepted = {row.hash for row in provider.rows if _is_accepted(provider, row)}
    verified = []
    for result in _get_results(provider):
        package = result.package(platform)
        if package is None or package.h1_directory is None or package.client_refusal:
            continue
        if package.hashes & accepted:
            verified.append(VerifiedPackage(source=result.source, facts=package, h1=package.h1_directory))
    return tuple(verified)


def _is_accepted(provider: ProviderReview, row: HashRow) -> bool:
    # A release that is not locked is verified as if it were about to be: by the hashes that `lock` would add.
    if not provider.entry.hashes:
        # The contents of an in-house build help to decide on its approval.
        return row.verdict is Verdict.NEW or (row.withheld and row.needs_in_house_approval)
    is_approved = row.approval is not None and not row.is_blocking
    return row.verdict is Verdict.CONFIRMED or is_approved


def list_signers(provider: ProviderReview, hashes: frozenset[Hash]) -> set[str]:
    """Return the keys and identities that signed these hashes, or the archives that they were computed from."""
    observations = (item for row in provider.rows if row.hash in hashes for item in row.observations)
    archives = {item.package_zh for item in observations if isinstance(item, ComputedLocally)}
    signers: set[str] = set()
    for row in provider.rows:
        if row.hash not in hashes and row.hash not in archives:
            continue
        signers |= row.disposition.signed_by_fingerprints
        # The key that signed an approval belongs to a reviewer, not to the publisher.
        if row.approval is None:
            signers.update(signer.name for signer in row.disposition.signed_otherwise_by)
    return signers


def explain_unverified(provider: ProviderReview, platform: Platform) -> UnavailablePackage:
    """Return why the platform has no verified package."""
    results = _get_results(provider)

    # 1. A source did not respond. It might have supplied or confirmed the package.
    for result in results:
        response = result.package(platform) or result
        if response.outcome in _UNCHECKED_OUTCOMES:
            source = format_source(result.source.id, provider.address)
            reason = f"the {platform} package could not be checked at {source}: {response.detail}"
            return UnavailablePackage(reason=reason, hint=response.hint, is_incomplete=True)

    # 2. A package was found, but it did not pass.
    for result in results:
        package = result.package(platform)
        if package is not None and package.outcome is Outcome.ANSWERED:
            return _explain_rejection(provider, package)

    # 3. No source has the release, or none has this platform.
    if all(result.outcome is Outcome.NOT_THERE for result in results):
        return UnavailablePackage(reason="no source has this release", hint="check the provider address and version")
    hint = Hint("choose another platform with `--platform`", Action.CHOOSE_PLATFORMS)
    return UnavailablePackage(reason=f"no source has a {platform} package", hint=hint)


def _explain_rejection(provider: ProviderReview, package: PackageFacts) -> UnavailablePackage:
    summary = f"the {package.platform} package did not verify"
    for problem in provider.problems:
        # Errors about the entry itself, such as a missing platform, do not explain a rejected package.
        if problem.severity is Severity.ERROR and problem.source:
            return UnavailablePackage(reason=f"{summary}: {problem.message}", hint=problem.hint)
    for row in provider.rows:
        if row.hash in package.hashes and row.restriction is not None:
            return UnavailablePackage(reason=f"{summary}: {row.restriction.reason}", hint=row.restriction.hint)
    detail = package.client_refusal or package.detail or "it matches no confirmed or approved hash"
    return UnavailablePackage(reason=f"{summary}: {detail}")


def select_common_platform(
    providers: Sequence[ProviderReview], requested: frozenset[Platform], *, is_automatic: bool
) -> Platform:
    """Return one platform on which to compare releases, judging by their metadata. `requested` must not be empty."""
    candidates = set(requested)
    if is_automatic:
        candidates.update(*map(_list_published_platforms, providers))

    def rank(platform: Platform) -> tuple[object, ...]:
        is_published = all(platform in _list_published_platforms(provider) for provider in providers)
        # A package can match an entry only if the entry has a hash for its platform.
        is_locked = all(platform in _list_locked_platforms(provider) for provider in providers)
        return not is_published, not is_locked, platform not in requested, by_popularity(platform)

    return min(candidates, key=rank)


def select_inventory_platforms(
    provider: ProviderReview, requested: frozenset[Platform], *, is_automatic: bool, all_platforms: bool
) -> list[Platform]:
    """Return the platforms whose contents an SBOM lists. The result must not depend on what is cached."""
    if all_platforms:
        return sorted(_list_published_platforms(provider) or requested, key=by_popularity)
    if not is_automatic or requested & _list_locked_platforms(provider):
        return sorted(requested, key=by_popularity)

    # The entry does not cover this machine. Which other packages were hashed varies, except for those with a locked h1.
    hashed = [row for row in provider.rows if row.locked and row.hash.scheme == H1 and row.computed]
    substitutes = sorted((platform for row in hashed for platform in row.platforms), key=by_popularity)
    return substitutes[:1] or sorted(requested, key=by_popularity)


def _list_published_platforms(provider: ProviderReview) -> set[Platform]:
    listed = ((result.platforms or frozenset()) - result.absent for result in _get_results(provider))
    return set[Platform]().union(*listed)


def _list_locked_platforms(provider: ProviderReview) -> set[Platform]:
    return {platform for row in provider.rows if row.locked for platform in row.platforms}


def _get_results(provider: ProviderReview) -> tuple[SourceResult, ...]:
    assert provider.audit is not None  # noqa: S101 - packages are selected after the audit
    return provider.audit.source_answers
