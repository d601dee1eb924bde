"""Fetch a network mirror's version index and archive lists."""

from typing import Final

import httpx
from msgspec import Struct

from lockwarden.core.sources.http.access_hints import get_credentials_hint
from lockwarden.core.sources.http.busy_servers import get_status_phrase
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.redirect_policy import MAX_MIRROR_REDIRECTS
from lockwarden.core.sources.http.server_messages import quote_server_message
from lockwarden.core.sources.protocols.discovery import PROVIDERS_SERVICE
from lockwarden.core.sources.protocols.mirror_documents import (
    MirrorArchive,
    MirrorIndex,
    build_mirror_document_url,
    read_archives,
    read_mirror_index,
)
from lockwarden.core.sources.protocols.probing import DetectedRegistry, ProtocolProber
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.system.budget import get_current_budget
from lockwarden.core.values import Action, Hint, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError, BodyLimitError, looks_like_html
from lockwarden.core.values.secret import Secret
from lockwarden.core.values.urls.mirror_locations import check_mirror_hostname
from lockwarden.core.values.urls.parsing import get_url_host, redact_url

MAX_DOCUMENT_SIZE: Final = 8 * 1024 * 1024
"""An index of 1,000 versions takes about 20 kB."""

_FORBIDDEN: Final = 403
_JSON: Final = "application/json"
_HTML_RESPONSE: Final = "returned a web page (HTML) instead of JSON"
_HINT: Final = "check the network mirror's URL, and whether a proxy or login page is intercepting the request"


class ArchiveList(Struct, frozen=True, kw_only=True):
    """The archives of one version, with the response that listed them."""

    document: HttpDocument
    archives: tuple[MirrorArchive, ...]


class MirrorDocuments:
    """Fetches documents from one mirror. As in `init`, the host's token takes precedence over `login`."""

    def __init__(self, http: HttpClient, base_url: str, probes: ProtocolProber, login: Secret | None = None) -> None:
        self.host = get_url_host(httpx.URL(base_url))
        self._host_error = check_mirror_hostname(base_url)
        self._http = http.with_logins(lambda _: login)
        self._has_login = login is not None
        self._base = base_url
        self._probes = probes
        self._indexes: SingleFlight[ProviderAddress, MirrorIndex] = SingleFlight()
        self._is_mirror = False
        self._has_responded = False
        self._has_failed = False

    async def fetch_index(self, address: ProviderAddress) -> MirrorIndex:
        """Return a provider's versions, querying the mirror at most once.

        Raises NotThereError if the mirror does not or cannot serve the provider, NoAnswerError if the request fails,
        and BadAnswerError for an invalid response.
        """
        if ":" in address.hostname.ascii:
            raise NotThereError(
                f"a network mirror cannot serve providers whose hostname includes a port ({address.hostname})",
                stage=Stage.INDEX,
            )
        return await self._indexes.get(address, lambda: self._read_index(address))

    async def _read_index(self, address: ProviderAddress) -> MirrorIndex:
        if self._host_error:
            raise BadAnswerError(
                f"Terraform and OpenTofu reject this network mirror's hostname: {self._host_error}",
                stage=Stage.INDEX,
                code=ProblemCode.MIRROR_HOST_UNUSABLE,
                hint="use a hostname with only letters, digits, dots and hyphens",
            )
        try:
            index = await self._request_index(address)
        except (NotThereError, BadAnswerError) as error:
            if error.code not in {ProblemCode.PROVIDER_UNKNOWN, ProblemCode.HTML} or self._is_mirror:
                raise
            trace = await self._probes.find_registry(self._base, address)
            if trace is None:
                raise
            raise self._add_registry_hint(error, trace) from error
        self._is_mirror = True
        return index

    async def _request_index(self, address: ProviderAddress) -> MirrorIndex:
        document = await self._get(address, "index.json", Stage.INDEX)
        if document.status == 404:
            html_note = " (the response was an HTML page)" if looks_like_html(document.body) else ""
            raise NotThereError(
                f"{self.host} does not have the provider {address}{html_note}",
                stage=Stage.INDEX,
                code=ProblemCode.PROVIDER_UNKNOWN,
            )
        try:
            return read_mirror_index(self._get_json_body(document, Stage.INDEX))
        except BodyError as error:
            raise _make_body_error(document, Stage.INDEX, error) from error

    async def fetch_archives(
        self, address: ProviderAddress, version: Version, *, intercept: bool = True
    ) -> ArchiveList:
        """Return a version's archives. Raises NoAnswerError or BadAnswerError."""
        document = await self._get(address, f"{version}.json", Stage.ARCHIVES, intercept=intercept)
        if document.status == 404:
            raise BadAnswerError(
                f"{self.host} lists {address} {version} in index.json, but {version}.json is missing",
                stage=Stage.ARCHIVES,
                code=ProblemCode.MIRROR_CONTRADICTS_ITSELF,
                hint="ask the mirror's administrator to add this version's JSON file, which `init` needs to "
                "install the provider",
            )
        try:
            archives = read_archives(self._get_json_body(document, Stage.ARCHIVES))
        except BodyError as error:
            raise _make_body_error(document, Stage.ARCHIVES, error) from error
        get_current_budget().charge_hashes(
            [hash_ for archive in archives for hash_ in archive.hashes], stage=Stage.ARCHIVES
        )
        return ArchiveList(document=document, archives=archives)

    async def _get(self, address: ProviderAddress, name: str, stage: Stage, *, intercept: bool = True) -> HttpDocument:
        try:
            document = await self._http.get_document(
                build_mirror_document_url(self._base, address, name),
                stage=stage,
                limit=MAX_DOCUMENT_SIZE,
                credentials_for=self.host,
                headers=self._http.build_login_headers(self._base),
                max_redirects=MAX_MIRROR_REDIRECTS,
                is_final=self._seems_down,
                intercept=intercept,
            )
        except NoAnswerError:
            self._has_failed = True
            raise
        self._has_responded = True
        return document

    def _seems_down(self, _error: SourceError) -> bool:
        """A mirror that has served nothing must not cost a retry delay, or a second timeout, for every provider."""
        return self._has_failed and not self._has_responded

    def _get_json_body(self, document: HttpDocument, stage: Stage) -> bytes:
        """Return the body, or raise if Terraform would reject the status or content type."""
        if document.status in {401, 403}:
            raise self._make_access_error(document, stage)
        url = redact_url(document.url)
        if document.status != 200:
            status = f"{document.status} {get_status_phrase(document.status)}".rstrip() + quote_server_message(
                document.server_message
            )
            error = NoAnswerError(f"{url} returned {status}", stage=stage, code=ProblemCode.HTTP_STATUS, hint=_HINT)
            raise error.with_response(status=document.status)
        if document.media_type == _JSON:
            return document.body
        if document.media_type == "text/html" or looks_like_html(document.body):
            raise BadAnswerError(f"{url} {_HTML_RESPONSE}", stage=stage, code=ProblemCode.HTML, hint=_HINT)
        actual_type = f"content type “{document.content_type[:100]}”" if document.content_type else "no content type"
        raise BadAnswerError(
            f"{url} returned {actual_type}, expected {_JSON}", stage=stage, code=ProblemCode.CONTENT_TYPE, hint=_HINT
        )

    def _make_access_error(self, document: HttpDocument, stage: Stage) -> SourceError:
        if document.credentials_sent:
            return NoAnswerError(
                f"{self.host} rejected the given authentication credentials with status "
                f"{document.status}{quote_server_message(document.server_message)}",
                stage=stage,
                code=ProblemCode.CREDENTIALS_REJECTED,
                hint=self._suggest_renewal(),
            )
        hint = get_credentials_hint(self.host)
        if document.headers.get("www-authenticate", "").lower().startswith("basic"):
            hint = f"add `USER:PASSWORD@` to the `network_mirror` URL in the CLI configuration. For a token, {hint}"
        if document.status == _FORBIDDEN:
            hint += ". A storage bucket may also return 403 for a missing file"
        return NoAnswerError(
            f"{self.host} returned {document.status} and requires authentication "
            f"credentials{quote_server_message(document.server_message)}",
            stage=stage,
            code=ProblemCode.CREDENTIALS_REQUIRED,
            hint=hint,
        )

    def _suggest_renewal(self) -> str:
        if not self._has_login:
            return f"renew the token for {self.host} in the CLI configuration"
        if self._http.list_token_recipients(self.host):
            return f"renew or remove the token for {self.host}. It is sent instead of the password in the mirror's URL"
        return "correct the username and password in the `network_mirror` URL in the CLI configuration"

    def _add_registry_hint(self, error: NotThereError | BadAnswerError, trace: DetectedRegistry) -> SourceError:
        """Extend an error to explain that the mirror URL appears to be a provider registry."""
        if trace.certain:
            explanation = "The mirror URL serves the provider registry protocol, not the network mirror protocol"
        else:
            explanation = f"The mirror URL may point to a provider registry ({trace.url}) instead of a network mirror"
        return type(error)(
            f"{error.message}. {explanation}",
            stage=error.stage,
            code=ProblemCode.REGISTRY_INSTEAD_OF_MIRROR if isinstance(error, NotThereError) else error.code,
            hint=Hint("use `--source direct`", Action.ADD_DIRECT_SOURCE)
            + f" for providers on {self.host}. For other providers, add a `host` block to "
            f"the CLI configuration that sets the `{PROVIDERS_SERVICE}` service to “{trace.url}”",
        )


def _make_body_error(document: HttpDocument, stage: Stage, error: BodyError) -> BadAnswerError:
    if isinstance(error, BodyLimitError):
        message = f"the response from {redact_url(document.url)} {error}"
        return BadAnswerError(
            message,
            stage=stage,
            code=ProblemCode.TOO_LARGE,
            hint="ask the mirror's administrator why the response is so large",
        )
    return BadAnswerError(
        f"the response from {redact_url(document.url)} {error}",
        stage=stage,
        code=ProblemCode.HTML if looks_like_html(document.body) else ProblemCode.UNUSABLE_JSON,
        hint=_HINT,
    )
