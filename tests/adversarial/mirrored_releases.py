"""Put a release on the mirror, and select both the mirror and the origin registry as sources."""

from builders.three_providers import MIRROR

from lockwarden.demo.mirrors import MirroredRelease
from lockwarden.demo.releases import Release

FROM_BOTH = ("--source", "direct", "--source", MIRROR)


def mirrored(release: Release, **listed: tuple[str, ...]) -> MirroredRelease:
    return MirroredRelease(address=release.address, version=release.version, packages=release.packages, listed=listed)
