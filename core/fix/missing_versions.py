"""Explain why no source has a version that may be locked, and name the way forward."""

import shlex
from collections.abc import Callable, Sequence
from contextlib import suppress

from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.source_answers import SourceKind
from lockwarden.core.fix.model import FixRefusedError, Upgrade
from lockwarden.core.fix.releases import Releases
from lockwarden.core.values import Action, Hint, ProviderAddress, Version
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.hints import suggest_fill_mirror


class NoMatchingVersionError(FixRefusedError):
    """None of the available versions can be selected."""

    def __init__(self, wanted: str, message: str, *, hint: str) -> None:
        """`wanted` completes "the mirror has no …"."""
        super().__init__(message, hint=hint)
        self.wanted = wanted


async def blame_lagging_mirror(
    error: NoMatchingVersionError,
    address: ProviderAddress,
    upgrade: Upgrade | None,
    choose: Callable[[Sequence[Version]], Version],
    releases: Releases,
) -> FixRefusedError:
    """Return the error to report. If `init` installs only from mirrors, the constraints may be fine.

    `fix` does not lock the origin's version by itself, because `init` could not install it.
    """
    sources = releases.list_installation_sources(address)
    if not sources or any(source.kind is SourceKind.DIRECT for source in sources):
        return error
    mirror = sources[0]
    message = f"the mirror {mirror.location} has no {error.wanted}"
    if is_placeholder_host(address.hostname.ascii):
        return FixRefusedError(message, hint="add the provider's package to the mirror, or change the constraint")

    way_forward = _suggest_lock_and_fill(address, upgrade, mirror)
    origin_versions = await releases.list_origin_versions(address)
    if origin_versions is None:
        return FixRefusedError(message, hint="if the origin registry has it, " + way_forward)
    with suppress(FixRefusedError):
        return FixRefusedError(f"{message}, but the origin registry has {choose(origin_versions)}", hint=way_forward)
    return error


def _suggest_lock_and_fill(address: ProviderAddress, upgrade: Upgrade | None, mirror: SourceSpec) -> str:
    lock = Hint("run `lockwarden fix --source direct`", Action.ADD_DIRECT_SOURCE)
    if upgrade is not None:
        release = shlex.quote(str(address) if upgrade.version is None else f"{address}={upgrade.version}")
        lock = Hint(f"run `lockwarden fix --source direct --upgrade {release}`", Action.ADD_DIRECT_SOURCE)
    is_directory = mirror.kind is SourceKind.FILESYSTEM_MIRROR
    fill = suggest_fill_mirror(mirror.location) if is_directory else suggest_fill_mirror()
    purpose = " to copy it to the mirror" if is_directory else " and publish that directory on the mirror"
    return lock + " to lock it. Then " + fill + purpose
