"""Authenticate to an OCI repository.

As in OpenTofu, requests are anonymous until a 401 challenge triggers the credential lookup. A token covers one
repository and is reused until it expires. Credentials go only to the registry and to permitted token servers.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

import httpx

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.server_messages import extract_secrets
from lockwarden.core.sources.oci.credentials import OciCredential, OciCredentialsLookup
from lockwarden.core.sources.oci.realms import (
    Challenge,
    can_receive_credentials,
    find_realm_violation,
    parse_challenges,
    parse_realm,
)
from lockwarden.core.sources.oci.tokens import BearerToken, TokenRequest, build_basic_authorization, fetch_token
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.errors import NoAnswerError, SourceError, Stage
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.urls.parsing import get_url_host, redact_url

ANONYMOUS: Final = "anonymous"
REPLAYED: Final = "none (replayed from an evidence bundle)"
CATALOG_SCOPE: Final = "registry:catalog:*"
_EXTRA_READ_ACTIONS: Final = frozenset({"metadata_read", "content_read", "read", "list"})
"""Read-only actions that a challenge may add to `pull`. Azure requires `metadata_read` to list tags."""
_LOGIN_HINT: Final = (
    "add an `oci_credentials` block for {domain} to the CLI configuration, or run `docker login {domain}`"
)


def build_pull_scope(path: str) -> str:
    return f"repository:{path}:pull"


class _SharedTokens(dict[tuple[str, str], tuple[str, float]]):
    """The tokens of a command's audits with the times at which they expire, by the request's URL and login."""


@dataclass(kw_only=True)
class RepositoryAuth:
    """Authentication state shared by all requests to one repository."""

    http: HttpClient
    base: httpx.URL
    """The registry's `/v2/` URL."""
    repository: OciRepository
    scope: str
    """The minimum token scope. A challenge can add read actions, but never write actions or another repository."""
    lookup: OciCredentialsLookup
    token_hosts: frozenset[str]
    """Additional normalised hosts that the user allows to receive credentials in exchange for a token."""
    now: Callable[[], float]
    """Returns monotonic time in seconds."""
    _header: str = field(default="", repr=False)
    _extra_actions: set[str] = field(default_factory=set)
    _expires_at: float | None = None
    _credential: OciCredential | None = None
    _looked_up: bool = False
    _has_requested_token: bool = False
    _sent_from: str = ""
    _tried_from: str = ""
    """Origin of credentials that were sent to a token server, even if rejected."""
    _withheld_from: str = ""
    _lock: asyncio.Lock = field(default_factory=asyncio.Lock)

    @property
    def is_plain_http(self) -> bool:
        """Whether the registry uses plain HTTP, which is allowed only on loopback."""
        return self.base.scheme == "http"

    @property
    def credentials_origin(self) -> str:
        """Where the sent credentials came from, or `anonymous`. Never a secret."""
        if self.http.interceptor.replays:
            return REPLAYED
        return self._sent_from or self._tried_from or ANONYMOUS

    def get_header(self) -> str:
        """Return the Authorization value. Empty before the first challenge and after the token expires."""
        if self._expires_at is not None and self.now() >= self._expires_at:
            self._header, self._expires_at = "", None
        return self._header

    def is_registry_url(self, url: str) -> bool:
        """Check that the URL belongs to the registry. Challenges from other hosts must be ignored."""
        try:
            parsed = httpx.URL(url)
        except httpx.InvalidURL:
            return False
        return parsed.scheme == self.base.scheme and get_url_host(parsed) == get_url_host(self.base)

    async def authenticate(self, challenge: str, rejected_header: str, *, stage: Stage) -> str:
        """Return a new Authorization value after `rejected_header`, which may be empty, was challenged.

        Raises NoAnswerError if authentication is impossible. Credential lookup errors propagate.
        """
        async with self._lock:
            challenges = parse_challenges(challenge)
            new_actions = self._find_read_actions(challenges) - self._extra_actions
            self._extra_actions |= new_actions
            if self._header and self._header != rejected_header and not new_actions:
                return self._header  # another task has already authenticated
            self._header, self._expires_at = "", None
            for scheme in ("bearer", "basic"):  # a leaked token does less harm than a leaked password
                for candidate in challenges:
                    if candidate.scheme == scheme:
                        await self._handle_challenge(candidate, stage)
                        return self._header
            raise self._make_unsupported_scheme_error(challenges, stage)

    def _find_read_actions(self, challenges: tuple[Challenge, ...]) -> set[str]:
        """Return the additional read actions that the challenges name for this repository."""
        actions: set[str] = set()
        for challenge in challenges:
            for scope in challenge.parameters.get("scope", "").split():
                resource, _, names = scope.rpartition(":")
                if resource == self.scope.rpartition(":")[0]:
                    actions.update(names.split(","))
        return actions & _EXTRA_READ_ACTIONS

    async def _handle_challenge(self, challenge: Challenge, stage: Stage) -> None:
        await self._update_header(challenge, stage)
        self._register_secrets(self._header)

    def _register_secrets(self, authorization: str) -> None:
        """Exclude these credentials from recorded responses."""
        for secret in extract_secrets({"Authorization": authorization}):
            self.http.interceptor.register_secret(secret)

    async def _update_header(self, challenge: Challenge, stage: Stage) -> None:
        credential = await self._load_credentials()
        if challenge.scheme == "basic":
            if credential is None or not credential.username:
                raise self._make_password_required_error(credential, stage)
            self._header, self._sent_from = build_basic_authorization(credential), credential.origin
        elif credential is not None and credential.access_token:
            self._check_sendable(credential, stage)
            self._header, self._sent_from = f"Bearer {credential.access_token}", credential.origin
        else:
            token = await self._fetch_token(challenge, credential, stage)
            self._header, self._expires_at = f"Bearer {token.value}", self.now() + token.seconds

    async def _load_credentials(self) -> OciCredential | None:
        if not self._looked_up:
            # OpenTofu looks up credentials by the configured name and sends them only to that exact host.
            if self.repository.domain == self.repository.host:
                self._credential = await asyncio.to_thread(
                    self.lookup.lookup, self.repository.domain, self.repository.path
                )
            self._looked_up = True
        return self._credential

    async def _fetch_token(self, challenge: Challenge, credential: OciCredential | None, stage: Stage) -> BearerToken:
        realm = self._parse_realm(challenge, stage)
        self._withheld_from = ""
        login = credential if credential is not None and credential.username else None
        if login is not None and not can_receive_credentials(realm, self.base, self.token_hosts):
            login, self._withheld_from = None, get_url_host(realm)
        request = TokenRequest(
            realm=realm,
            service=challenge.parameters.get("service", ""),
            scope=",".join([self.scope, *sorted(self._extra_actions)]),
            plain_secrets=self.is_plain_http,
        )
        if login is not None:
            self._register_secrets(build_basic_authorization(login))
            self._tried_from = login.origin
        try:
            token = await self._reuse_or_fetch_token(request, login, stage)
        except SourceError as error:
            if self._withheld_from and error.code == ProblemCode.CREDENTIALS_REQUIRED:
                raise self._make_withheld_error(str(error), stage) from error
            raise
        if login is not None:
            self._sent_from = login.origin
        return token

    async def _reuse_or_fetch_token(
        self, request: TokenRequest, login: OciCredential | None, stage: Stage
    ) -> BearerToken:
        """An earlier audit's token lets its responses answer this audit too. Its lifetime does not start again."""
        responses = self.http.responses
        shared = _SharedTokens() if responses is None else responses.get_store(_SharedTokens)
        key = request.url, "" if login is None else build_basic_authorization(login)
        # A further token replaces one that has expired or was rejected.
        is_first, self._has_requested_token = not self._has_requested_token, True
        if is_first and key in shared:
            value, expires_at = shared[key]
            if (seconds := expires_at - self.now()) > 0:
                return BearerToken(value=value, seconds=seconds)

        token = await fetch_token(self.http, request, login, stage=stage)
        shared[key] = token.value, self.now() + token.seconds
        return token

    def _parse_realm(self, challenge: Challenge, stage: Stage) -> httpx.URL:
        realm = parse_realm(challenge.parameters.get("realm", ""))
        violation = "the token server's URL is invalid" if realm is None else find_realm_violation(realm, self.base)
        if realm is None or violation:
            display_url = "" if realm is None else f" from “{redact_url(realm)}”"
            raise NoAnswerError(
                f"refusing to request a login token for {self.repository.domain}{display_url}: {violation}",
                stage=stage,
                code=ProblemCode.TOKEN_REALM_REFUSED,
                hint="ask the registry's administrator to give its token server a valid HTTPS URL with a hostname",
            )
        return realm

    def make_access_error(self, status: int, detail: str, *, stage: Stage) -> SourceError:
        """Build the error for a 401 or 403 that followed authentication or had no challenge."""
        domain = self.repository.domain
        if self._withheld_from:
            return self._make_withheld_error(detail, stage)
        if self._sent_from:
            return NoAnswerError(
                f"{domain} rejected the given authentication credentials ({status}) for “{self.scope}”: {detail}",
                stage=stage,
                code=ProblemCode.CREDENTIALS_REJECTED,
                hint=f"check that the credentials in {self._sent_from} can read "
                f"{self.repository.path or 'the catalog'}",
            )
        return NoAnswerError(
            f"{domain} requires authentication credentials ({status}) for “{self.scope}”: {detail}",
            stage=stage,
            code=ProblemCode.CREDENTIALS_REQUIRED,
            hint=self._get_login_hint(),
        )

    def _get_login_hint(self) -> str:
        if self.repository.domain != self.repository.host:
            return (
                f"replace {self.repository.domain} with {self.repository.host} in `repository_template` and "
                "in your credentials. Otherwise, OpenTofu does not send the credentials"
            )
        return _LOGIN_HINT.format(domain=self.repository.domain)

    def _make_withheld_error(self, detail: str, stage: Stage) -> SourceError:
        origin = "" if self._credential is None else f" from {self._credential.origin}"
        return NoAnswerError(
            f"the credentials{origin} were not sent, because {self.repository.domain} delegates login to "
            f"another host, {self._withheld_from}. Anonymous access failed: {detail}",
            stage=stage,
            code=ProblemCode.CREDENTIALS_WITHHELD,
            hint=Hint(
                f"if you trust the token server with your credentials, pass `--token-host {self._withheld_from}`",
                Action.ALLOW_TOKEN_HOST,
                host=self._withheld_from,
            ),
        )

    def _make_password_required_error(self, credential: OciCredential | None, stage: Stage) -> SourceError:
        domain = self.repository.domain
        if credential is None:
            return NoAnswerError(
                f"{domain} requires a username and password, but none are configured",
                stage=stage,
                code=ProblemCode.CREDENTIALS_REQUIRED,
                hint=self._get_login_hint(),
            )
        return NoAnswerError(
            f"{domain} requires a username and password, but {credential.origin} contains an access token",
            stage=stage,
            code=ProblemCode.CREDENTIALS_UNUSABLE,
            hint=_LOGIN_HINT.format(domain=domain),
        )

    def _make_unsupported_scheme_error(self, challenges: tuple[Challenge, ...], stage: Stage) -> SourceError:
        schemes = ", ".join(f"“{challenge.scheme[:40]}”" for challenge in challenges)
        domain = self.repository.domain
        message = (
            f"{domain} requires authentication (401), but offers only unsupported authentication schemes: {schemes}"
            if schemes
            else f"{domain} requires authentication (401), but did not specify an authentication scheme"
        )
        return NoAnswerError(
            message,
            stage=stage,
            code=ProblemCode.AUTHENTICATION_UNKNOWN,
            hint="check whether a proxy is intercepting the request. Only Basic and Bearer authentication are "
            "supported",
        )

    def _check_sendable(self, credential: OciCredential, stage: Stage) -> None:
        if not (credential.access_token.isascii() and credential.access_token.isprintable()):
            raise NoAnswerError(
                f"the access token in {credential.origin} contains characters that are invalid in an HTTP header",
                stage=stage,
                code=ProblemCode.CREDENTIALS_UNUSABLE,
                hint="check the token for a stray newline or quotation mark",
            )
