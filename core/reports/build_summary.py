"""Describe a comparison of two builds, for `package-diff` and the TUI. Callers must escape the lines."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.reports.model.limits import truncate_text
from lockwarden.core.review.contents.build_comparison import (
    BuildComparison,
    ModuleChange,
    ModuleChanges,
    has_other_checksum,
)
from lockwarden.core.values.go_builds import GoBuild, GoModule, MissingBuild
from lockwarden.core.values.text.amounts import format_count, summarize_names

BUILD_HEADING: Final = "Build information (declared by the executables, not verified)"
"""Must accompany the other lines wherever they are shown."""
_MAX_NAMED_MODULES: Final = 3
_MAX_FIELD_LENGTH: Final = 200
_SHORT_COMMIT_LENGTH: Final = 7


def summarize_builds(comparison: BuildComparison) -> Iterator[str]:
    """Yield a few lines: the Go version and commit, the added and replaced modules, and the other counts."""
    before, after = comparison.before, comparison.after
    if isinstance(before, GoBuild) and isinstance(after, GoBuild):
        yield from _compare_origins(before, after)
    elif isinstance(before, MissingBuild) and before is after:
        yield f"Both packages: {before.label}"
    else:
        yield f"Old package: {_describe_build(before)}"
        yield f"New package: {_describe_build(after)}"
    if comparison.modules is not None:
        yield from _summarize_modules(comparison.modules)


def list_module_changes(comparison: BuildComparison) -> Iterator[str]:
    """Yield one line per module that differs. Added and replaced modules come first, because they are new code."""
    modules = comparison.modules or ModuleChanges()
    yield from (f"added     {_format_module(module)}" for module in modules.added)
    yield from (f"replaced  {_format_change(change)}" for change in modules.replaced)
    yield from (f"updated   {_format_change(change)}" for change in modules.updated)
    yield from (f"removed   {_format_module(module)}" for module in modules.removed)


def _compare_origins(before: GoBuild, after: GoBuild) -> Iterator[str]:
    yield f"Go {_format_step(before.go_version, after.go_version)}, commit {_compare_commits(before, after)}"
    if before.main_module != after.main_module:
        yield f"Main module {_format_step(before.main_module, after.main_module)}"

    if before.has_uncommitted_changes and after.has_uncommitted_changes:
        yield "Both builds had uncommitted changes, so their commits do not identify all of their source"
    elif before.has_uncommitted_changes:
        yield "The old build had uncommitted changes, so its commit does not identify all of its source"
    elif after.has_uncommitted_changes:
        yield "The new build had uncommitted changes, so its commit does not identify all of its source"


def _compare_commits(before: GoBuild, after: GoBuild) -> str:
    old, new = before.commit[:_SHORT_COMMIT_LENGTH], after.commit[:_SHORT_COMMIT_LENGTH]
    # Two commits that share their abbreviation must not look unchanged.
    if old == new and before.commit != after.commit:
        return _format_step(before.commit, after.commit)
    return _format_step(old, new)


def _format_step(before: str, after: str) -> str:
    if before != after:
        return f"{_shorten(before) or 'unknown'} → {_shorten(after) or 'unknown'}"
    if not before:
        return "unknown"
    return f"{_shorten(before)} (unchanged)"


def _describe_build(build: GoBuild | MissingBuild) -> str:
    if isinstance(build, MissingBuild):
        return build.label
    commit = build.commit[:_SHORT_COMMIT_LENGTH] or "unknown"
    return f"Go {build.go_version}, commit {commit}, {format_count(len(build.modules), 'module')}"


def _summarize_modules(modules: ModuleChanges) -> Iterator[str]:
    if not (modules.added or modules.replaced or modules.updated or modules.removed):
        yield f"{format_count(modules.unchanged, 'module')}, none changed"
        return
    counts = [f"{format_count(len(modules.updated), 'module')} updated", f"{len(modules.removed):,} removed"]
    named = {
        "added": [_format_module(module) for module in modules.added],
        "replaced": [_shorten(change.after.path) for change in modules.replaced],
    }
    for verb, names in named.items():
        if names:
            yield f"{format_count(len(names), 'module')} {verb}: {summarize_names(names, _MAX_NAMED_MODULES)}"
        else:
            counts.append(f"0 {verb}")
    yield ", ".join(counts)


def _format_change(change: ModuleChange) -> str:
    path = _shorten(change.after.path)
    if has_other_checksum(change):
        return f"{path} {_format_version(change.after)}: same version, different checksum"
    return f"{path} {_format_version(change.before)} → {_format_version(change.after)}"


def _format_module(module: GoModule) -> str:
    return f"{_shorten(module.path)} {_format_version(module)}"


def _format_version(module: GoModule) -> str:
    """Return the required version, followed by the replacement in the notation of go.mod."""
    version, replacement = _shorten(module.version), module.replacement
    if replacement is None:
        return version
    if not replacement.has_version:
        return f"{version} (=> {_shorten(replacement.path)})"
    return f"{version} (=> {_format_module(replacement)})"


def _shorten(field: str) -> str:
    return truncate_text(field, _MAX_FIELD_LENGTH)
