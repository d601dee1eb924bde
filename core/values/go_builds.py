"""The build information that Go embeds in an executable.

An executable declares all of this about itself, and nothing verifies it. It must never affect a verdict.
"""

from msgspec import Struct

from lockwarden.core.values.text.labels import LabelledEnum


class GoModule(Struct, frozen=True, kw_only=True):
    path: str
    version: str
    """Empty or `(devel)` for a directory on the build machine."""
    checksum: str = ""
    """The module's hash in go.sum. Empty for a replaced or vendored module."""
    replacement: GoModule | None = None
    """The module or directory that a `replace` directive substituted."""

    @property
    def compiled(self) -> GoModule:
        """The module whose code is in the executable."""
        return self.replacement or self

    @property
    def has_version(self) -> bool:
        return self.version not in {"", "(devel)"}


class GoBuild(Struct, frozen=True, kw_only=True):
    go_version: str
    """Without the `go` prefix, such as `1.24.3`. The toolchain's experiments may follow."""
    main_module: str = ""
    commit: str = ""
    """Empty if the build recorded no version control information."""
    has_uncommitted_changes: bool = False
    modules: tuple[GoModule, ...] = ()
    """The dependencies. Their paths are distinct."""
    other_executables: tuple[str, ...] = ()
    """The paths of the package's other executables, which the provider can start. They were not read."""


class MissingBuild(LabelledEnum):
    """Why a package has no readable build information."""

    NO_EXECUTABLE = "no-executable", "the package has no provider executable"
    NOT_FOUND = "not-found", "the executable has no Go build information"
    OLD_FORMAT = "old-format", "the executable was built before Go 1.18, so its build information cannot be read"
    INVALID = "invalid", "the executable's build information is invalid"
    TOO_LARGE = "too-large", "the executable's build information exceeds the size limit"


DeclaredBuild = GoBuild | MissingBuild
