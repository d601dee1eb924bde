"""Compare what two provider executables declare about their builds. The result never affects a verdict."""

from msgspec import Struct

from lockwarden.core.values.go_builds import DeclaredBuild, GoBuild, GoModule


class ModuleChange(Struct, frozen=True, kw_only=True):
    """A module that both builds depend on."""

    before: GoModule
    after: GoModule


class ModuleChanges(Struct, frozen=True, kw_only=True):
    """Each module that differs is in one list. The lists are sorted by path."""

    added: tuple[GoModule, ...] = ()
    replaced: tuple[ModuleChange, ...] = ()
    """The code comes from another place, or the same version has another checksum."""
    updated: tuple[ModuleChange, ...] = ()
    """Includes downgrades."""
    removed: tuple[GoModule, ...] = ()
    unchanged: int = 0


class BuildComparison(Struct, frozen=True, kw_only=True):
    before: DeclaredBuild
    after: DeclaredBuild
    modules: ModuleChanges | None
    """None unless both executables have build information."""


def compare_builds(before: DeclaredBuild, after: DeclaredBuild) -> BuildComparison:
    modules = None
    if isinstance(before, GoBuild) and isinstance(after, GoBuild):
        modules = _compare_modules(before, after)
    return BuildComparison(before=before, after=after, modules=modules)


def _compare_modules(before: GoBuild, after: GoBuild) -> ModuleChanges:
    old = {module.path: module for module in before.modules}
    new = {module.path: module for module in after.modules}
    replaced, updated = [], []
    unchanged = 0
    for path in sorted(old.keys() & new.keys()):
        change = ModuleChange(before=old[path], after=new[path])
        if _has_other_source(change) or has_other_checksum(change):
            replaced.append(change)
        elif _has_other_version(change):
            updated.append(change)
        else:
            unchanged += 1
    return ModuleChanges(
        added=tuple(new[path] for path in sorted(new.keys() - old.keys())),
        replaced=tuple(replaced),
        updated=tuple(updated),
        removed=tuple(old[path] for path in sorted(old.keys() - new.keys())),
        unchanged=unchanged,
    )


def _has_other_source(change: ModuleChange) -> bool:
    """Return whether a `replace` directive for another module or a directory was added, removed or redirected."""
    return change.before.compiled.path != change.after.compiled.path


def has_other_checksum(change: ModuleChange) -> bool:
    """Return whether one version of one module has different content in the two builds."""
    before, after = change.before.compiled, change.after.compiled
    is_same_release = (before.path, before.version) == (after.path, after.version)
    # A vendored module has no checksum, which says nothing about its content.
    has_both_checksums = bool(before.checksum and after.checksum)
    return is_same_release and has_both_checksums and before.checksum != after.checksum


def _has_other_version(change: ModuleChange) -> bool:
    # The required version of a replaced module can change while the executable keeps the same code.
    return change.before.compiled.version != change.after.compiled.version
