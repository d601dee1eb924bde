"""Download, verify and extract an OCI module package."""

from msgspec import Struct

from lockwarden.core.audit.modules.fetch.install import resolve_subdirectory, stage_directory
from lockwarden.core.audit.modules.fetch.oci_packages import OciPackages, ResolvedPackage, UnpackedPackage
from lockwarden.core.audit.network import open_network
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.oci_sources import OciModuleSource, parse_oci_module_source
from lockwarden.core.review.modules.model.sources import Getter, RemoteSource, parse_module_source
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.urls.source_redaction import redact_source


class DownloadedModule(Struct, frozen=True, kw_only=True):
    resolved: ResolvedPackage
    package: UnpackedPackage
    subdirectory: str
    """The module's path inside the package. Empty for the root."""


def parse_download_source(text: str) -> OciModuleSource:
    """Parse an OCI source. Raises ModuleSourceError for any other source."""
    source = parse_module_source(text)
    if not isinstance(source, RemoteSource) or source.getter is not Getter.OCI:
        raise ModuleSourceError(
            f"cannot download “{redact_source(text)}”: only OCI module sources are supported",
            hint="use `oci://REGISTRY/REPOSITORY?tag=TAG` or `?digest=DIGEST`",
        )
    parsed = parse_oci_module_source(source)
    if source.url.user is not None:
        raise ModuleSourceError(
            f"“{redact_source(text)}” contains a username or password, which OpenTofu ignores",
            hint="move the credentials to an `oci_credentials` block in the CLI configuration",
        )
    return parsed


async def get_module(
    source: OciModuleSource, directory: str, options: AuditOptions, runtime: Runtime
) -> DownloadedModule:
    """Download a package into a new or empty directory, which is left unchanged on failure.

    Raises InputError, SaveError, SourceError or ArchiveError.
    """
    cache = runtime.cache_dir if options.use_cache else None
    key = None if cache is None or runtime.state_dir is None else UserKey.load_or_create(runtime.state_dir / KEY_FILE)
    async with (
        stage_directory(directory) as tree,
        PackageStore(cache, key=key, now=lambda: runtime.now().timestamp()) as store,
        open_network(options, runtime, store, runtime.report) as network,
    ):
        packages = OciPackages(network.oci_registries, store)
        resolved = await packages.resolve(source)
        package = await packages.unpack(resolved, tree.directory)
        subdirectory = resolve_subdirectory(tree.directory, source.subdirectory)
        tree.commit()
    return DownloadedModule(resolved=resolved, package=package, subdirectory=subdirectory)
