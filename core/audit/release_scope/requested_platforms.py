"""Resolve the requested platforms and find those with no locked hash. Performs no I/O."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.authentication.evidence.platform_names import suggest_platform, translate_platform
from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    Outcome,
    PackageFacts,
    SourceResult,
    format_source,
)
from lockwarden.core.review.hints.version_advice import explain_failing_platform
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.values import Platform, ProviderAddress
from lockwarden.core.values.errors import InvalidPlatformError
from lockwarden.core.values.hints import join_hints
from lockwarden.core.values.platforms import by_popularity

if TYPE_CHECKING:
    from lockwarden.core.review.review import Review

_UNCHECKED_OUTCOMES: Final = frozenset({Outcome.NO_ANSWER, Outcome.NOT_ASKED})
_RETRY_HINT: Final = "fix the finding reported for this platform, then try again"


def add_policy_platforms(choice: PlatformChoice, contexts: Iterable[ReviewContext]) -> PlatformChoice:
    """Add the platforms that the policies require, if the selection is automatic."""
    if not choice.is_automatic:
        return choice
    required = (policy.platforms for context in contexts for policy in context.deciding_policies)
    return replace(choice, requested=choice.requested.union(*required))


def resolve_platforms(choice: PlatformChoice, audit: Audit) -> frozenset[Platform]:
    """Return the platforms that the lock file should cover, expanding `all` to every audited platform."""
    if not choice.all_platforms:
        return choice.requested
    return choice.requested | {package.platform for result in audit.source_answers for package in result.packages}


def reject_misspelled_platforms(choice: PlatformChoice, audits: Iterable[Audit]) -> None:
    """Raise InvalidPlatformError for a name such as `macos_arm64`, once it is known that no release has it."""
    misspelled = [item for item in choice.requested if translate_platform(str(item)) not in {"", str(item)}]
    if not misspelled:
        return
    results = [result for audit in audits for result in audit.source_answers]
    if not results or any(result.outcome in _UNCHECKED_OUTCOMES for result in results):
        return
    listed = {platform for result in results for platform in result.platforms or ()}
    served = {item.platform for result in results for item in result.packages if item.outcome is Outcome.ANSWERED}
    for platform in sorted(set(misspelled) - listed - served):
        hint = f"did you mean {translate_platform(str(platform))}?"
        raise InvalidPlatformError(f"invalid platform “{platform}”: no release has it", hint=hint)


class UnlockedPlatform(Struct, frozen=True, kw_only=True):
    """A requested platform for which a provider has no known locked hash."""

    address: ProviderAddress
    platform: Platform
    has_response: bool
    """Whether any source responded for the package. If not, a locked hash may still match it."""
    reason: str
    hint: str


def get_explicit_platforms(choice: PlatformChoice, current: Platform) -> frozenset[Platform]:
    """Return the explicitly requested platforms. With `auto`, the current platform is assumed to be implicit."""
    return choice.requested - {current} if choice.is_automatic else choice.requested


def find_unlocked_platforms(review: Review, platforms: Iterable[Platform]) -> Iterator[UnlockedPlatform]:
    """Yield each provider and requested platform whose package matches no locked hash."""
    requested = sorted(platforms, key=by_popularity)
    for provider in review.providers:
        source_results = () if provider.audit is None else provider.audit.source_answers
        available = frozenset[Platform]().union(*(result.platforms or () for result in source_results))
        for platform in requested:
            packages = [package for result in source_results if (package := result.package(platform)) is not None]
            if any(package.hashes & provider.entry.hash_set for package in packages):
                continue
            # If no source responds or has the release, there are no package results. Use the source results instead.
            results: Sequence[SourceResult | PackageFacts] = packages or source_results
            inconclusive = _UNCHECKED_OUTCOMES if packages else _UNCHECKED_OUTCOMES | {Outcome.NOT_THERE}
            has_response = not results or any(result.outcome not in inconclusive for result in results)
            details = [package.detail or package.client_refusal for package in packages]
            if not has_response and not packages:
                details = [
                    f"{format_source(result.source.id, provider.address)}: {result.detail}"
                    for result in source_results
                    if result.detail
                ]
            hints = dict.fromkeys(result.hint for result in results if result.hint)
            hint = join_hints(hints) or _RETRY_HINT
            if has_response:
                other_version = explain_failing_platform(platform, provider, review.context)
                hint = other_version or _build_hint(platform, available, suggest_platform(platform, provider.audit))
            yield UnlockedPlatform(
                address=provider.address,
                platform=platform,
                has_response=has_response,
                reason="; ".join(dict.fromkeys(detail for detail in details if detail)),
                hint=hint,
            )


def _build_hint(platform: Platform, available: frozenset[Platform], suggestion: str) -> str:
    if platform in available:
        return _RETRY_HINT
    if suggestion:
        return f"did you mean {suggestion}?"
    return f"omit {platform}, or choose a provider version that supports it"
