"""Resolve module sources to revisions, following registry and HTTP indirections."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final, assert_never

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.modules.fetch.access import (
    decide_package_access,
    decide_page_access,
    explain_withheld_login,
    select_http_client,
)
from lockwarden.core.audit.modules.fetch.git_remotes import GitRemotes
from lockwarden.core.audit.modules.fetch.hosts import ModuleHosts, get_request_host
from lockwarden.core.audit.modules.fetch.oci_packages import OciPackages
from lockwarden.core.audit.modules.fetch.registries import ModuleRegistries
from lockwarden.core.audit.network import Network
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.review.modules.model.indirection import (
    MAX_HOPS,
    TERRAFORM_GET_HEADER,
    extract_meta_address,
    parse_indirect_source,
)
from lockwarden.core.review.modules.model.oci_sources import OciModuleSource
from lockwarden.core.review.modules.model.resolution import (
    DEFAULT_ACCESS,
    Access,
    ArchiveUrl,
    GitRepository,
    ModuleRequest,
    PackageLocation,
    PageUrl,
    RegistryModule,
    Unresolved,
    build_module_request,
    is_full_commit,
)
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.busy_servers import get_status_phrase
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.downloads import download
from lockwarden.core.values import Action, Client, Hash, Hint
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import BadAnswerError, ModuleSourceError, Stage
from lockwarden.core.values.urls.parsing import redact_url
from lockwarden.core.values.urls.source_redaction import redact_source

_PAGE_LIMIT: Final = 1024 * 1024
"""Maximum size in bytes of a `terraform-get` page."""
_SUCCESS: Final = range(200, 300)
_GONE: Final = frozenset({404, 410})
_NO_ACCESS: Final = frozenset({401, 403})
_LOGIN_HINT: Final = "check the host's entry in `~/.netrc`, or in the file that `NETRC` names"
_CONTACT_HINT: Final = (
    "set `source` to the module's direct Git or archive URL, or report this error to the server's administrator"
)


class ResolvedSource(Struct, frozen=True, kw_only=True):
    """The current revision and location of a module source."""

    revision: str
    package: str = ""
    description: str
    location: PackageLocation
    """The final package location. May contain secrets."""
    version: str = ""
    subdirectory: str = ""


type SourceResolution = ResolvedSource | Unresolved
type _DecideAccess = Callable[[ModuleRequest], Awaitable[Access | Unresolved]]


class ModuleResolver:
    """Resolves OCI, Git, registry and HTTP sources. Failures are returned as `Unresolved`."""

    def __init__(
        self,
        network: Network,
        store: PackageStore,
        remotes: GitRemotes | None,
        hosts: ModuleHosts,
        client: Client,
        runtime: Runtime,
    ) -> None:
        """Git repositories are not queried if `remotes` is None. `client` selects the `host` blocks that apply."""
        self._network = network
        self._store = store
        self._packages = OciPackages(network.oci_registries, store)
        self._registries = ModuleRegistries(network.http, network.get_service_overrides(client), runtime)
        self._remotes = remotes
        self._hosts = hosts
        self._known_hosts = runtime.known_hosts
        self._locks: dict[tuple[ModuleRequest, Access], asyncio.Lock] = {}
        self._results: dict[tuple[ModuleRequest, Access], SourceResolution] = {}

    async def resolve(self, request: ModuleRequest, access: Access = DEFAULT_ACCESS) -> SourceResolution:
        return await self._resolve(request, access, MAX_HOPS)

    async def _resolve(self, request: ModuleRequest, access: Access, hops: int) -> SourceResolution:
        match request:
            case OciModuleSource():
                return await self._query_once(request, access, partial(self._resolve_oci, request))
            case ArchiveUrl():
                return await self._query_once(request, access, partial(self._resolve_archive, request, access))
            case GitRepository() if is_full_commit(request.ref):
                # The public registries point to commit IDs, which `git ls-remote` cannot look up.
                location = PackageLocation(source=request, access=access)
                return ResolvedSource(revision=request.ref.lower(), description="a commit ID", location=location)
            case GitRepository():
                return await self._query_once(request, access, partial(self._resolve_git, request, access))
            case PageUrl():
                return await self._resolve_page(request, access, hops)
            case RegistryModule():
                return await self._resolve_registry(request, hops)
            case _:
                assert_never(request)

    async def _query_once(
        self, request: ModuleRequest, access: Access, query: Callable[[], Awaitable[SourceResolution]]
    ) -> SourceResolution:
        """Different version constraints often lead to the same archive or tag."""
        key = request, access
        async with self._locks.setdefault(key, asyncio.Lock()):
            if key not in self._results:
                self._results[key] = explain_withheld_login(await self._hosts.contact(request, query), access)
        return self._results[key]

    async def _resolve_archive(self, archive: ArchiveUrl, access: Access) -> SourceResolution:
        return ResolvedSource(
            revision=await fetch_archive_digest(select_http_client(self._network, access), self._store, archive),
            description="the archive at the module's download URL",
            location=PackageLocation(source=archive, access=access),
        )

    async def _resolve_git(self, repository: GitRepository, access: Access) -> SourceResolution:
        if self._remotes is None:
            return Unresolved(
                reason="the module source was not queried because of `--offline`",
                hint=Hint("run without `--offline`", Action.GO_ONLINE),
            )
        result = await self._remotes.resolve_ref(repository, is_anonymous=access.is_anonymous)
        if isinstance(result, Unresolved):
            return result
        location = PackageLocation(source=repository, access=access)
        return ResolvedSource(revision=result[0], description=result[1], location=location)

    async def _resolve_oci(self, source: OciModuleSource) -> SourceResolution:
        package = await self._packages.resolve(source)
        description = f"tag {source.tag}" if source.digest is None else "the digest pinned in `source`"
        return ResolvedSource(
            revision=str(package.manifest),
            package=str(package.digest),
            description=description,
            location=PackageLocation(source=source.repository_source),
        )

    async def _resolve_registry(self, module: RegistryModule, hops: int) -> SourceResolution:
        located = await self._hosts.contact(module, partial(self._registries.locate, module))
        if isinstance(located, Unresolved):
            return located
        version, location = located
        if location.with_credentials:
            return Unresolved(
                reason=f"version {version} was not downloaded because its download URL requires registry credentials",
                hint="verify this module manually. Lockwarden does not send registry credentials with package "
                "downloads",
                unsupported=True,
            )
        decide = partial(decide_package_access, self._known_hosts, module=module)
        if location.direct:
            archive = await self._resolve_next(ArchiveUrl(location.address), hops, decide)
            result, subdirectory = _add_referrer(archive, f"version {version}", location.address), ""
        else:
            result, subdirectory = await self._follow(location.address, f"version {version}", hops, decide)
        return result if isinstance(result, Unresolved) else replace(result, version=version, subdirectory=subdirectory)

    async def _resolve_page(self, page: PageUrl, access: Access, hops: int) -> SourceResolution:
        async def get_page() -> HttpDocument:
            http = select_http_client(self._network, access)
            headers = http.build_login_headers(page.url)
            return await http.get_document(page.url, stage=Stage.METADATA, limit=_PAGE_LIMIT, headers=headers)

        document = await self._hosts.contact(page, get_page)
        if isinstance(document, Unresolved):
            return document
        display_url = redact_url(page.url)
        if document.status not in _SUCCESS:
            reason = f"{display_url} returned HTTP {document.status} {get_status_phrase(document.status)}".rstrip()
            failure = Unresolved(
                reason=reason,
                hint=_LOGIN_HINT if document.status in _NO_ACCESS else _CONTACT_HINT,
                absent=document.status in _GONE,
                host=get_request_host(page),
                status=document.status,
            )
            return explain_withheld_login(failure, access)
        address = document.headers.get(TERRAFORM_GET_HEADER, "") or extract_meta_address(document.body)
        if not address:
            return Unresolved(
                reason=f"{display_url} did not return a module location (no `X-Terraform-Get` header or "
                "`terraform-get` meta tag)",
                hint=_CONTACT_HINT,
            )
        decide = partial(decide_page_access, self._known_hosts, page_urls=(page.url, document.url), page_access=access)
        result, subdirectory = await self._follow(address, "the server", hops, decide)
        if isinstance(result, Unresolved) or not subdirectory:
            return result
        # For a page, `init` copies only the subdirectory. For a registry, it installs the whole package.
        location = result.location
        return replace(result, location=replace(location, subdirectories=(*location.subdirectories, subdirectory)))

    async def _follow(
        self, address: str, referrer: str, hops: int, decide: _DecideAccess
    ) -> tuple[SourceResolution, str]:
        """Resolve an address returned by a registry or server, and also return its subdirectory."""
        if hops < 1:
            return Unresolved(reason=f"the module source redirected more than {MAX_HOPS} times", hint=_CONTACT_HINT), ""
        try:
            source = parse_indirect_source(address, "")
            request = build_module_request(source, address)
        except ModuleSourceError as error:
            return Unresolved(
                reason=f"{referrer} points to an invalid module source: {error.message}", hint=_CONTACT_HINT
            ), ""
        if isinstance(request, Unresolved):
            return _add_referrer(request, referrer, address), source.subdirectory
        result = await self._resolve_next(request, hops - 1, decide)
        return _add_referrer(result, referrer, address), source.subdirectory

    async def _resolve_next(self, request: ModuleRequest, hops: int, decide: _DecideAccess) -> SourceResolution:
        """Resolve a request that a server has chosen."""
        access = await decide(request)
        if isinstance(access, Unresolved):
            return access
        return await self._resolve(request, access, hops)


def _add_referrer(result: SourceResolution, referrer: str, address: str) -> SourceResolution:
    """Prefix the result's description with the indirection that led to it."""
    display_address = redact_source(address)
    if isinstance(result, Unresolved):
        return replace(result, reason=f"{referrer} points to {display_address}: {result.reason}")
    return replace(result, description=f"{referrer}, which points to {display_address}: {result.description}")


async def fetch_archive_digest(
    http: HttpClient, store: PackageStore, archive: ArchiveUrl, *, expected: Hash | None = None
) -> str:
    """Download an archive into the run's temporary store and return its `sha256:` digest.

    Raises NoAnswerError if the download fails, and BadAnswerError if the archive is missing or unusable.
    """
    stored = await download(
        http,
        archive.url,
        store,
        expected=expected,
        promised=lambda zh: expected in {None, zh},
        headers=http.build_login_headers(archive.url),
    )
    # The digest of a maintenance page must not be pinned, or be taken for a moved module.
    error = stored.archive_error
    if error is not None and error.code is ArchiveFault.HTML:
        raise BadAnswerError("the download is an HTML page, not an archive", stage=Stage.PACKAGE, hint=error.hint)
    return f"sha256:{stored.zh.value}"
