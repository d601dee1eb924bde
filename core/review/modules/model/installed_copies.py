"""Find the installed copy of a remote module, if `init` would reuse it."""

import os
from collections.abc import Callable
from pathlib import Path

from lockwarden.core.review.modules.model.installed import load_module_manifest
from lockwarden.core.review.modules.model.pinning import Pinning, classify_module_source
from lockwarden.core.review.modules.model.registry_versions import select_newest_version
from lockwarden.core.review.modules.model.sources import parse_module_source
from lockwarden.core.terraform.configuration.blocks.calls import ChildModule
from lockwarden.core.terraform.configuration.reading import InstalledCopy, InstalledFinder
from lockwarden.core.values import Client
from lockwarden.core.values.errors import ModuleSourceError


def load_installed_finder(
    root: Path, read: Callable[[Path], bytes | None], data_directory: str, client: Client
) -> InstalledFinder:
    """Read a root's `modules.json`. A copy from another source or of an excluded version counts as not installed."""
    manifest = load_module_manifest(root, read, data_directory)

    def find_installed(key: str, call: ChildModule) -> InstalledCopy | None:
        entry = manifest.get(key)
        if entry is None or not entry.directory or call.version is None:
            return None
        try:
            source = parse_module_source(
                call.source, versioned=bool(call.version), default_registry=client.default_registry
            )
        except ModuleSourceError:
            return None
        if not entry.matches_source(source) or (
            call.version and not select_newest_version([entry.version], call.version)
        ):
            return None
        pinning = classify_module_source(source, call.version).pinning
        return InstalledCopy(
            directory=Path(os.path.normpath(root / entry.directory)),
            is_immutable=pinning is Pinning.IMMUTABLE,
            is_floating=pinning is Pinning.FLOATING,
        )

    return find_installed
