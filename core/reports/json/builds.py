"""JSON models for the comparison of two builds."""

from typing import Self

from msgspec import Struct

from lockwarden.core.review.contents.build_comparison import BuildComparison, ModuleChange, ModuleChanges
from lockwarden.core.values.go_builds import DeclaredBuild, GoModule, MissingBuild


class GoReplacementJson(Struct, frozen=True, kw_only=True):
    """The module or directory that a `replace` directive substituted."""

    path: str
    version: str | None
    """Null for a directory."""


class GoModuleJson(Struct, frozen=True, kw_only=True):
    """A Go module that an executable depends on."""

    path: str
    version: str
    """The required version."""
    checksum: str | None
    """The go.sum hash of the code that was compiled. Null if the build recorded none."""
    replacement: GoReplacementJson | None

    @classmethod
    def from_model(cls, module: GoModule) -> Self:
        replacement = None
        if module.replacement is not None:
            version = module.replacement.version if module.replacement.has_version else None
            replacement = GoReplacementJson(path=module.replacement.path, version=version)
        checksum = module.compiled.checksum or None
        return cls(path=module.path, version=module.version, checksum=checksum, replacement=replacement)


class GoModuleChangeJson(Struct, frozen=True, kw_only=True):
    """A module that differs between the builds."""

    before: GoModuleJson
    after: GoModuleJson

    @classmethod
    def from_model(cls, change: ModuleChange) -> Self:
        return cls(before=GoModuleJson.from_model(change.before), after=GoModuleJson.from_model(change.after))


class GoModuleChangesJson(Struct, frozen=True, kw_only=True):
    """The modules that differ, sorted by path."""

    added: list[GoModuleJson]
    replaced: list[GoModuleChangeJson]
    """The code comes from another module or directory, or the same version has another checksum."""
    updated: list[GoModuleChangeJson]
    """The version differs. Includes downgrades."""
    removed: list[GoModuleJson]
    unchanged: int

    @classmethod
    def from_model(cls, modules: ModuleChanges) -> Self:
        return cls(
            added=list(map(GoModuleJson.from_model, modules.added)),
            replaced=list(map(GoModuleChangeJson.from_model, modules.replaced)),
            updated=list(map(GoModuleChangeJson.from_model, modules.updated)),
            removed=list(map(GoModuleJson.from_model, modules.removed)),
            unchanged=modules.unchanged,
        )


class GoBuildJson(Struct, frozen=True, kw_only=True):
    """How one executable was built."""

    missing: MissingBuild | None
    """Why the build information could not be read. If set, the other fields are null."""
    go_version: str | None
    main_module: str | None
    commit: str | None
    uncommitted_changes: bool | None

    @classmethod
    def from_model(cls, build: DeclaredBuild) -> Self:
        if isinstance(build, MissingBuild):
            return cls(missing=build, go_version=None, main_module=None, commit=None, uncommitted_changes=None)
        return cls(
            missing=None,
            go_version=build.go_version,
            main_module=build.main_module or None,
            commit=build.commit or None,
            uncommitted_changes=build.has_uncommitted_changes if build.commit else None,
        )


class DeclaredBuildsJson(Struct, frozen=True, kw_only=True):
    """The build information that the two executables declare. Lockwarden does not verify it."""

    before: GoBuildJson
    after: GoBuildJson
    modules: GoModuleChangesJson | None
    """Null unless both executables have build information."""

    @classmethod
    def from_model(cls, comparison: BuildComparison) -> Self:
        modules = comparison.modules
        return cls(
            before=GoBuildJson.from_model(comparison.before),
            after=GoBuildJson.from_model(comparison.after),
            modules=None if modules is None else GoModuleChangesJson.from_model(modules),
        )
