"""Parse `modules/modules.json`, the manifest that `init` writes to its data directory.

It records each module's directory and source address, but not the resolved revision.
"""

import posixpath
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.review.modules.model.sources import ModuleSource, RemoteSource, parse_module_source
from lockwarden.core.terraform.configuration.parsing.names import DEFAULT_DATA_DIRECTORY
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem
from lockwarden.core.values import Client
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.text.labels import LabelledEnum

MANIFEST: Final = "modules/modules.json"


class InstalledState(LabelledEnum):
    INSTALLED = "installed", "installed"
    NOT_INSTALLED = "not installed", "not installed"
    """Not listed in the manifest."""
    MISSING = "missing", "missing"
    """Listed in the manifest, but the directory does not exist."""
    OTHER_SOURCE = "installed from another source", "installed from another source"
    """The call's source has changed since installation."""


class InstalledModule(Struct, frozen=True, kw_only=True):
    """An entry in `modules.json`."""

    source: str
    """The recorded address. May contain secrets."""
    version: str
    """Set only for registry modules."""
    directory: str
    """Relative to the root module, with slashes."""

    def matches_source(self, source: ModuleSource) -> bool:
        try:
            return _normalize_source(parse_module_source(self.source)) == _normalize_source(source)
        except ModuleSourceError:
            return False


class _Module(msgspec.Struct):
    Key: str = ""
    Source: str = ""
    Version: str = ""
    Dir: str = ""


class _Manifest(msgspec.Struct):
    Modules: list[_Module] = []


def parse_module_manifest(data: bytes) -> Mapping[str, InstalledModule]:
    """Return the installed modules by key, such as `network.subnets`. Raises BodyError."""
    modules: dict[str, InstalledModule] = {}
    for module in read_json(data, _Manifest, whole=True).Modules:
        if module.Key in modules:
            raise BodyError(f"has two entries for module “{module.Key[:100]}”")
        directory = posixpath.normpath(module.Dir.replace("\\", "/")) if module.Dir else ""
        modules[module.Key] = InstalledModule(source=module.Source, version=module.Version, directory=directory)
    return modules


def load_module_manifest(
    root: Path, read: Callable[[Path], bytes | None], data_directory: str
) -> Mapping[str, InstalledModule]:
    """Read a root's `modules.json`. If it is missing or invalid, nothing is installed."""
    try:
        return parse_module_manifest(read(root / (data_directory or DEFAULT_DATA_DIRECTORY) / MANIFEST) or b"")
    except UnreadableProblem, BodyError:
        return {}


def list_installing_clients(root: Path, read: Callable[[Path], bytes | None], data_directory: str) -> set[Client]:
    """Return the clients from whose default registries a root's modules were installed."""
    hosts = {module.source.partition("/")[0] for module in load_module_manifest(root, read, data_directory).values()}
    return {client for client in Client if client.default_registry in hosts}


def _normalize_source(source: ModuleSource) -> object:
    """Return a comparison key that ignores the order of query arguments, which `init` sorts."""
    if not isinstance(source, RemoteSource):
        return source
    url = source.url
    return (source.getter, url.scheme, url.user, url.host, url.path, sorted(url.query), source.subdirectory)
