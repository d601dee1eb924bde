"""Detect damaged packages in the plugin cache that the CLI configuration names."""

import os
from collections.abc import Collection
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.sources.cache.unpacked_packages import inspect_directory
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.problem import Problem


def check_plugin_cache(audit: Audit, locked: Collection[Hash], cache: Path) -> Audit:
    """Add a warning if this machine's cached package matches neither a source nor a locked hash. Blocks."""
    platform = current_platform()
    directory = cache / str(audit.address) / str(audit.version) / str(platform)
    packages = (result.package(platform) for result in audit.source_answers if not result.source.kind.traits.is_cache)
    served = {package.h1_directory for package in packages if package is not None and package.h1_directory}
    if not served or not os.path.lexists(directory):
        return audit
    try:
        if inspect_directory(directory).h1 in {*served, *locked}:
            return audit
        reason = "the cached files differ from the published package"
    except ArchiveError as error:
        reason = error.message
    problem = Problem(
        code=ProblemCode.PLUGIN_CACHE_DAMAGED,
        severity=Severity.WARNING,
        message=f"the {platform} package in the plugin cache is damaged: {reason}",
        hint=f"delete {directory} and run `init` again",
    )
    return replace(audit, problems=(*audit.problems, problem))
