"""The size of a step between two versions."""

from enum import StrEnum

from lockwarden.core.values.versions import Version


class Level(StrEnum):
    """The largest step that an upgrade may take."""

    PATCH = "patch"
    MINOR = "minor"
    MAJOR = "major"

    def allows(self, locked: Version | None, version: Version) -> bool:
        if self is Level.MAJOR or locked is None:
            return True
        if self is Level.MINOR:
            return version.major == locked.major
        return (version.major, version.minor) == (locked.major, locked.minor)
