"""Resolve module sources to revisions, following registry and HTTP indirections."""

from __future__ import annotations

from typing import Final, TypeAlias, assert_never

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.http.busy_servers import phrase
from lockwarden.core.http.client import HttpClient
from lockwarden.core.http.downloads import download
from lockwarden.core.module_audit.fetch.git_remotes import GitRemotes
from lockwarden.core.module_audit.fetch.oci_packages import OciPackages
from lockwarden.core.module_audit.fetch.registries import ModuleRegistries
from lockwarden.core.modules.model.indirection import HEADER, MAX_HOPS, address_in_page, led_to
from lockwarden.core.modules.model.oci_sources import OciModuleSource
from lockwarden.core.modules.model.resolution import (
    ArchiveUrl,
    GitRepository,
    ModuleQuestion,
    PackageLocation,
    PageUrl,
    RegistryModule,
    Unresolved,
    question_of,
)
from lockwarden.core.values.errors import ModuleSourceError, NotThereError, SourceError, Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.source_redaction import redacted_source
from lockwarden.core.values.urls import redacted

_PAGE_LIMIT: Final = 1024 * 1024
"""Maximum size in bytes of a `terraform-get` page."""
_SUCCESS: Final = range(200, 300)
_GONE: Final = frozenset({404, 410})
_ASK: Final = "contact the server operator, or set `source` to the package's actual location"


class SourceMeaning(Struct, frozen=True, kw_only=True):
    """The current revision and location of a module source."""

    revision: str
    package: str = ""
    how: str
    location: PackageLocation
    """The final package location. May contain secrets."""


Meant: TypeAlias = SourceMeaning | Unresolved


class ModuleMeanings:
    """Resolves OCI, Git, registry and HTTP sources. Failures are returned as `Unresolved`."""

    def __init__(
        self,
        http: HttpClient,
        store: PackageStore,
        packages: OciPackages,
        registries: ModuleRegistries,
        remotes: GitRemotes | None,
    ) -> None:
        """Git repositories are not queried if `remotes` is None."""
        self._http, self._store = http, store
        self._packages, self._registries, self._remotes = packages, registries, remotes

    async def answer(self, question: ModuleQuestion) -> Meant:
        return await self._answer(question, MAX_HOPS)

    async def _answer(self, question: ModuleQuestion, hops: int) -> Meant:
        try:
            match question:
                case OciModuleSource():
                    return await self._oci(question)
                case ArchiveUrl():
                    digest = await digest_of_archive(self._http, self._store, question)
                    return SourceMeaning(
                        revision=digest, how="the archive at this URL", location=PackageLocation(source=question)
                    )
                case GitRepository():
                    return await self._git(question)
                case PageUrl():
                    return await self._page(question, hops)
                case RegistryModule():
                    return await self._registry(question, hops)
                case _:
                    assert_never(question)
        except SourceError as error:
            return Unresolved(reason=error.message, hint=error.hint, absent=isinstance(error, NotThereError))

    async def _git(self, repository: GitRepository) -> Meant:
        if self._remotes is None:
            return Unresolved(
                reason="the source was not queried because of `--offline`",
                hint=Hint("run without `--offline`", Action.GO_ONLINE),
            )
        result = await self._remotes.commit_of(repository)
        if isinstance(result, Unresolved):
            return result
        return SourceMeaning(revision=result[0], how=result[1], location=PackageLocation(source=repository))

    async def _oci(self, source: OciModuleSource) -> Meant:
        package = await self._packages.resolve(source)
        description = f"tag {source.tag}" if source.digest is None else "the pinned manifest"
        return SourceMeaning(
            revision=str(package.manifest),
            package=str(package.digest),
            how=description,
            location=PackageLocation(source=source.whole),
        )

    async def _registry(self, module: RegistryModule, hops: int) -> Meant:
        version, location = await self._registries.location(module)
        if location.with_credentials:
            return Unresolved(
                reason=f"downloading version {version} requires the registry's credentials",
                hint="verify this module manually. Lockwarden does not send registry credentials with package "
                "downloads",
            )
        if location.direct:
            return _led(await self._answer(ArchiveUrl(location.address), hops), f"version {version}", location.address)
        return (await self._onward(location.address, f"version {version}", hops))[0]

    async def _page(self, page: PageUrl, hops: int) -> Meant:
        document = await self._http.get_document(
            page.url, stage=Stage.METADATA, limit=_PAGE_LIMIT, headers=self._http.build_login_headers(page.url)
        )
        display_url = redacted(page.url)
        if document.status not in _SUCCESS:
            reason = f"{display_url} returned HTTP {document.status} {phrase(document.status)}".rstrip()
            return Unresolved(reason=reason, hint=_ASK, absent=document.status in _GONE)
        address = document.headers.get(HEADER, "") or address_in_page(document.body)
        if not address:
            return Unresolved(reason=f"{display_url} did not return a module location", hint=_ASK)
        result, subdirectory = await self._onward(address, "the server", hops)
        if isinstance(result, Unresolved) or not subdirectory:
            return result
        # For a page, `init` copies only the subdirectory. For a registry, it installs the whole package.
        location = result.location
        return replace(result, location=replace(location, within=(*location.within, subdirectory)))

    async def _onward(self, address: str, who: str, hops: int) -> tuple[Meant, str]:
        """Resolve an address returned by a registry or server, and also return its subdirectory."""
        if hops < 1:
            return Unresolved(reason=f"the source redirected more than {MAX_HOPS} times", hint=_ASK), ""
        try:
            source = led_to(address, "")
            request = question_of(source, address)
        except ModuleSourceError as error:
            return Unresolved(reason=f"{who} points to an invalid module source: {error.message}", hint=_ASK), ""
        result = request if isinstance(request, Unresolved) else await self._answer(request, hops - 1)
        return _led(result, who, address), source.subdirectory


def _led(answer: Meant, who: str, address: str) -> Meant:
    """Prefix the result's description with the indirection that led to it."""
    display_address = redacted_source(address)
    if isinstance(answer, Unresolved):
        return replace(answer, reason=f"{who} points to {display_address}: {answer.reason}")
    return replace(answer, how=f"{who}, which points to {display_address}: {answer.how}")


async def digest_of_archive(
    http: HttpClient, store: PackageStore, archive: ArchiveUrl, *, wanted: Hash | None = None
) -> str:
    """Download an archive and return its `sha256:` digest. It is cached only if it matches `expected`.

    Raises NoAnswerError if the download fails, and BadAnswerError if the archive is missing or unusable.
    """
    stored = await download(http, archive.url, store, expected=wanted, headers=http.build_login_headers(archive.url))
    return f"sha256:{stored.zh.value}"
