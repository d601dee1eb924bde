"""Download, verify and extract an OCI module package."""

from __future__ import annotations

from msgspec import Struct

from lockwarden.core.audit.network import opened_network
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.module_audit.fetch.install import module_folder, staging
from lockwarden.core.module_audit.fetch.oci_packages import OciPackages, ResolvedPackage, UnpackedPackage
from lockwarden.core.modules.model.oci_sources import OciModuleSource, oci_source
from lockwarden.core.modules.model.sources import Getter, RemoteSource, parse_module_source
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.source_redaction import redacted_source


class GotModule(Struct, frozen=True, kw_only=True):
    resolved: ResolvedPackage
    package: UnpackedPackage
    subdirectory: str
    """The module's path inside the package. Empty for the root."""


def gettable(text: str) -> OciModuleSource:
    """Parse an OCI source. Raises ModuleSourceError for any other source."""
    source = parse_module_source(text)
    if not isinstance(source, RemoteSource) or source.getter is not Getter.OCI:
        raise ModuleSourceError(
            f"cannot download “{redacted_source(text)}”: only OCI module sources are supported",
            hint="use `oci://REGISTRY/REPOSITORY?tag=TAG` or `?digest=DIGEST`",
        )
    parsed = oci_source(source)
    if source.url.user is not None:
        raise ModuleSourceError(
            f"“{redacted_source(text)}” contains a username or password, which OpenTofu ignores",
            hint="move the credentials to an `oci_credentials` block in the CLI configuration",
        )
    return parsed


async def get_module(source: OciModuleSource, folder: str, options: AuditOptions, runtime: Runtime) -> GotModule:
    """Download a package into a new or empty directory, which is left unchanged on failure.

    Raises InputError, SaveError, SourceError or ArchiveError.
    """
    cache = runtime.cache_folder if options.keep_cache else None
    key = None if cache is None or runtime.state_folder is None else UserKey.at(runtime.state_folder / KEY_FILE)
    async with (
        staging(folder) as tree,
        PackageStore(cache, key=key, now=lambda: runtime.now().timestamp()) as store,
        opened_network(options, runtime, store, runtime.report) as network,
    ):
        packages = OciPackages(network.oci_registries, store)
        resolved = await packages.resolve(source)
        package = await packages.unpack(resolved, tree.folder)
        subdirectory = module_folder(tree.folder, source.subdirectory)
        tree.place()
    return GotModule(resolved=resolved, package=package, subdirectory=subdirectory)
