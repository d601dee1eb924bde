"""Describe the platforms that a lock file entry has lost, and those on which `init` would not work."""

from collections.abc import Collection, Iterator, Sequence
from typing import Final, NamedTuple

from lockwarden.core.reports.model.concerns import Attention, Concern
from lockwarden.core.reports.model.problems import KeyedFinding, ProblemKey
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.listing.bumps import Bump
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow, Moved
from lockwarden.core.values import Action, Platform, ProblemCode, Severity
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.hints import get_offer, suggests
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.text.amounts import format_count

_MAX_NAMED_PLATFORMS: Final = 2
_COVERAGE_PHRASES: Final = {
    ProblemCode.INSTALL_FAILS: "`init` would fail on {}",
    ProblemCode.ACCEPTS_ANY_PACKAGE: "`init` would accept any package on {}",
    ProblemCode.H1_MISSING: "no h1 hash for {}",
}


class LostPlatforms(NamedTuple):
    """The platforms that a change takes from an entry. Each is in one of the three sets."""

    without_h1: frozenset[Platform]
    """They still have a `zh`."""
    unpublished: frozenset[Platform]
    """The new version has no package for them."""
    without_hashes: frozenset[Platform]

    @property
    def all(self) -> frozenset[Platform]:
        return self.without_h1 | self.unpublished | self.without_hashes


def find_lost_platforms(provider: ProviderReview, bumps: Sequence[Bump]) -> LostPlatforms:
    """Return the platforms that an entry lost, through a new version or through removed hashes."""
    dropped: set[Platform] = set()
    without_h1: set[Platform] = set()
    for bump in bumps:
        dropped.update(bump.lost_platforms)
        without_h1.update(bump.lost_h1)

    # Without a version change, the rows say which hashes were removed.
    has_removed_hashes = any(suggests(get_offer(change.hint), Action.RESTORE_PLATFORMS) for change in provider.changes)
    if has_removed_hashes:
        h1_rows = [row for row in provider.rows if row.hash.scheme == H1]
        dropped |= _find_removed_platforms(provider.rows)
        without_h1 |= _find_removed_platforms(h1_rows)

    # Only the origin registry's list shows that the publisher dropped a platform. A mirror may simply lack it.
    unpublished: set[Platform] = set()
    if published := _get_published_platforms(provider):
        unpublished = dropped - published

    return LostPlatforms(
        without_h1=frozenset(without_h1 - dropped),
        unpublished=frozenset(unpublished),
        without_hashes=frozenset(dropped - unpublished),
    )


def _find_removed_platforms(rows: Sequence[HashRow]) -> set[Platform]:
    """Return the platforms that lost one of these hashes, and have no acceptable one left."""
    removed: set[Platform] = set()
    remaining: set[Platform] = set()
    for row in rows:
        if row.moved is Moved.REMOVED:
            removed |= row.platforms
        if row.locked and not row.is_blocking:
            remaining |= row.platforms
    return removed - remaining


def _get_published_platforms(provider: ProviderReview) -> frozenset[Platform] | None:
    if provider.audit is None or provider.audit.origin is None:
        return None
    return provider.audit.origin.platforms


def describe_lost_platforms(
    provider: ProviderReview, lost: LostPlatforms, bumps: Sequence[Bump], findings: Sequence[KeyedFinding]
) -> Iterator[Concern]:
    """Yield a warning for each kind of loss. They stand for the findings that report the same platforms."""
    hints = (get_offer(change.hint) for change in provider.changes if change.kind is ChangeKind.PROTECTION_REMOVED)
    hint = next(hints, "")

    def warn(platforms: frozenset[Platform], phrase: str, sentence: str, consequence: str, hint: str = hint) -> Concern:
        names = {str(platform) for platform in platforms}
        is_restorable = platforms != lost.unpublished or lost.all == lost.unpublished
        keys = {
            key
            for key, finding in findings
            if finding.subject in names or (is_restorable and suggests(finding.hint, Action.RESTORE_PLATFORMS))
        }
        # A publisher that drops a platform causes no finding, so the concern needs a key of its own.
        code = ProblemCode.CHANGE_PROTECTION_REMOVED
        release = (provider.address, provider.entry.version)
        keys.add(ProblemKey(code=code, severity=Severity.WARNING, release=release, details=platforms))
        return Concern(
            attention=Attention.WARNING,
            code=code,
            keys=frozenset(keys),
            phrase=f"{phrase} {name_platforms(platforms)}",
            sentence=f"{sentence} {list_platforms(platforms)}",
            consequence=consequence,
            hint=hint,
        )

    if lost.without_h1:
        sentence = "the lock file no longer has an h1 hash for"
        yield warn(lost.without_h1, "lost the h1 hash for", sentence, "`init` may fail there, or modify the lock file")
    if lost.unpublished:
        previous = "the previous version"
        if bumps:
            previous = f"version {bumps[0].old.entry.version}"
        sentence = f"unlike {previous}, this version has no package for"
        no_action = "no action is needed unless your team uses them"
        yield warn(lost.unpublished, "the publisher has no package for", sentence, "`init` will fail there", no_action)
    if lost.without_hashes:
        sentence = "the lock file no longer has any hash for"
        yield warn(lost.without_hashes, "lost all hashes for", sentence, "`init` may fail there")


def describe_coverage(lost: LostPlatforms, coverage: Sequence[KeyedFinding]) -> Iterator[Concern]:
    """Yield a warning for each requested platform that `init` cannot use as it is, unless it is a lost one."""
    already_named = {str(platform) for platform in lost.all}
    for key, finding in coverage:
        if finding.subject in already_named:
            continue
        yield Concern(
            attention=Attention.WARNING,
            code=finding.code,
            keys=frozenset({key}),
            subject=finding.subject,
            phrase=_COVERAGE_PHRASES[finding.code].format(finding.subject),
            sentence=finding.message,
            hint=finding.hint,
        )


def list_platforms(platforms: Collection[Platform]) -> str:
    return ", ".join(map(str, sorted(platforms, key=by_popularity)))


def name_platforms(platforms: Collection[Platform]) -> str:
    if len(platforms) > _MAX_NAMED_PLATFORMS:
        return format_count(len(platforms), "platform")
    return " and ".join(map(str, sorted(platforms, key=by_popularity)))
