"""Identify added hashes that `init` would not have recorded from its first installation method."""

from collections.abc import Iterable

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.values import ClientSettings, Hash, Platform


class ExtraHashes(Struct, frozen=True, kw_only=True):
    """Hashes that the client's own `init` would not have recorded."""

    method: str
    """The first installation method, which is the only one that `init` would use."""
    hashes: tuple[Hash, ...]


def find_extra_hashes(
    audit: Audit, added: Iterable[Hash], *, settings: ClientSettings, platforms: frozenset[Platform]
) -> ExtraHashes | None:
    """Return the added hashes that `init` would not record from the first method, or None.

    `lockwarden lock` records hashes from every method so that the file works with all of them. Also returns None if the
    first method failed or lacks a platform, since `init` may then abort or use another.
    """
    first = next((result for result in audit.source_answers if result.source.id in audit.chain[:1]), None)
    if (
        first is None
        or first.outcome is not Outcome.ANSWERED
        or any(_lacks_platform(first, platform) for platform in platforms)
    ):
        return None
    recordable = predict_recorded_hashes(
        replace(audit, source_answers=(first,)), settings=settings, platforms=platforms
    )
    extra = tuple(hash_ for hash_ in added if hash_ not in recordable)
    return ExtraHashes(method=first.source.id, hashes=extra) if extra else None


def _lacks_platform(result: SourceResult, platform: Platform) -> bool:
    package = result.package(platform)
    if package is not None:
        return package.outcome is Outcome.NOT_THERE
    return result.platforms is not None and platform not in result.platforms
