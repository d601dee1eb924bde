"""Fetch bearer tokens with Docker's token authentication protocol."""

import base64
from dataclasses import dataclass, field
from typing import Any, Final

import httpx
import msgspec
from msgspec import Struct

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.redirect_policy import MAX_TOKEN_REDIRECTS
from lockwarden.core.sources.oci.credentials import OciCredential
from lockwarden.core.sources.oci.error_responses import describe_response
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.urls.parsing import get_url_host, redact_url

MAX_RESPONSE_SIZE: Final = 256 * 1024
MAX_TOKEN_LENGTH: Final = 64 * 1024
"""Tokens with many permissions reach a few thousand characters."""
DEFAULT_SECONDS: Final = 60.0
"""The protocol's default token lifetime."""
_MAX_LIFETIME_SECONDS: Final = 24 * 3600.0
_LIFETIME_FRACTION: Final = 0.9
"""Renew early so that a token does not expire in transit."""
_REFUSED: Final = frozenset({400, 401, 403})


@dataclass(frozen=True, slots=True, kw_only=True)
class BearerToken:
    """A token and its usable lifetime."""

    value: str = field(repr=False)
    seconds: float
    """Measured from receipt."""


class TokenRequest(Struct, frozen=True, kw_only=True):
    realm: httpx.URL
    service: str
    scope: str
    plain_secrets: bool
    """Whether credentials may use plain HTTP on loopback, because the registry does."""

    @property
    def url(self) -> str:
        """The request URL, preserving the realm's own query parameters."""
        parameters = {"service": self.service, "scope": self.scope}
        return str(self.realm.copy_merge_params({name: value for name, value in parameters.items() if value}))


class _TokenBody(msgspec.Struct):
    token: str = ""
    access_token: str = ""
    expires_in: Any = None


def build_basic_authorization(credential: OciCredential) -> str:
    pair = f"{credential.username}:{credential.password}".encode()
    return f"Basic {base64.b64encode(pair).decode()}"


async def fetch_token(
    http: HttpClient, request: TokenRequest, credential: OciCredential | None, *, stage: Stage
) -> BearerToken:
    """Request a token, anonymously if `credential` is None. A token does not prove that the scope was granted.

    Raises NoAnswerError if none is issued, and BadAnswerError for an invalid response.
    """
    document = await http.get_document(
        request.url,
        stage=stage,
        limit=MAX_RESPONSE_SIZE,
        max_redirects=MAX_TOKEN_REDIRECTS,
        headers={} if credential is None else {"Authorization": build_basic_authorization(credential)},
        plain_secrets=request.plain_secrets,
        intercept=False,
    )
    if document.status != 200:
        raise _make_status_error(document, request, credential, stage)
    try:
        body = read_json(document.body, _TokenBody)
    except BodyError as error:
        raise _make_response_error(document, str(error), stage) from error
    value = body.access_token or body.token
    if not value:
        raise _make_response_error(document, "contains no token", stage)
    if len(value) > MAX_TOKEN_LENGTH or not (value.isascii() and value.isprintable()):
        raise _make_response_error(document, "contains a token that is too long or has invalid characters", stage)
    return BearerToken(value=value, seconds=_compute_lifetime(body.expires_in))


def _compute_lifetime(expires_in: object) -> float:
    lifetime = expires_in if isinstance(expires_in, int | float) and expires_in > 0 else DEFAULT_SECONDS
    return min(float(min(lifetime, _MAX_LIFETIME_SECONDS)), _MAX_LIFETIME_SECONDS) * _LIFETIME_FRACTION


def _make_status_error(
    document: HttpDocument, request: TokenRequest, credential: OciCredential | None, stage: Stage
) -> SourceError:
    server = get_url_host(request.realm)
    if document.status not in _REFUSED:
        return NoAnswerError(
            f"the registry's token server {server} did not issue a token: {describe_response(document)}",
            stage=stage,
            code=ProblemCode.HTTP_STATUS,
            hint="check the registry address, and whether a proxy or login page is intercepting the request",
        ).with_response(status=document.status)
    if credential is None:
        return NoAnswerError(
            f"the token server {server} requires credentials for “{request.scope}”: {describe_response(document)}",
            stage=stage,
            code=ProblemCode.CREDENTIALS_REQUIRED,
            hint="add an `oci_credentials` block to the CLI configuration, or log in with `docker login`",
        )
    return NoAnswerError(
        f"the token server {server} rejected the credentials for “{request.scope}”: {describe_response(document)}",
        stage=stage,
        code=ProblemCode.CREDENTIALS_REJECTED,
        hint=f"update the credentials in {credential.origin}. The server may require an access token as the password",
    )


def _make_response_error(document: HttpDocument, reason: str, stage: Stage) -> BadAnswerError:
    return BadAnswerError(
        f"the response from token server {redact_url(document.url)} {reason}",
        stage=stage,
        code=ProblemCode.TOKEN_UNUSABLE,
        hint="check the registry address, and whether a proxy or login page is intercepting the request",
    )
