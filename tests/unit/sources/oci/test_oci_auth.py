"""OCI registry authentication over a mock transport."""

import asyncio
import base64
import json
import time
from collections.abc import Awaitable, Callable
from typing import Any

import httpx
import pytest
from builders.tables import table

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.shared_responses import SharedResponses
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.credentials import NoCredentials, OciCredential
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.sources.oci.tokens import DEFAULT_SECONDS, BearerToken, TokenRequest, fetch_token
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.oci_references import OciRepository

HOST = "registry.example.test"
REALM = f"https://{HOST}/token"
BEARER = f'Bearer realm="{REALM}",service="s",scope="repository:evil/other:pull,push"'
Handler = Callable[[httpx.Request], httpx.Response]


class FakeCredentials:
    """Returns a fixed credential and counts lookups."""

    def __init__(self, credential: OciCredential | None) -> None:
        self.credential = credential
        self.lookups = 0

    def lookup(self, domain: str, repository: str) -> OciCredential | None:
        self.lookups += 1
        return self.credential


PASSWORD = OciCredential(origin="a file", username="user", password="pä:ss")


def run[T](handler: Handler, work: Callable[[HttpClient], Awaitable[T]]) -> T:
    async def skip_sleep(seconds: float) -> None:
        await asyncio.sleep(0)

    async def main() -> T:
        async with HttpClient(
            HttpSettings(), transport=httpx.MockTransport(handler), sleep=skip_sleep, now=time.time
        ) as client:
            return await work(client)

    return asyncio.run(main())


def get_token(
    body: Any,
    *,
    status: int = 200,
    credential: OciCredential | None = None,
    requests: list[httpx.Request] | None = None,
) -> BearerToken:
    request = TokenRequest(
        realm=httpx.URL(f"{REALM}?keep=1&scope=other"), service="s", scope="repository:a:pull", plain_secrets=False
    )

    def handler(http_request: httpx.Request) -> httpx.Response:
        (requests if requests is not None else []).append(http_request)
        return httpx.Response(status, content=body if isinstance(body, bytes) else json.dumps(body).encode())

    return run(handler, lambda client: fetch_token(client, request, credential, stage=Stage.VERSIONS))


@table(
    ("body", "value"),
    [
        ({"token": "t"}, "t"),
        ({"access_token": "a"}, "a"),
        ({"token": "t", "access_token": "a"}, "a"),
        ({"token": "t", "access_token": ""}, "t"),
        ({"Token": "t", "issued_at": "2026-01-01T00:00:00Z", "unknown": [1]}, "t"),
    ],
)
def test_token_and_access_token_fields_are_accepted(body: dict[str, Any], value: str) -> None:
    assert get_token(body).value == value


@table(
    ("expires_in", "seconds"),
    [
        (60, 54.0),
        (300.5, 270.45),
        (None, DEFAULT_SECONDS * 0.9),
        ("soon", DEFAULT_SECONDS * 0.9),
        (0, DEFAULT_SECONDS * 0.9),
        (-5, DEFAULT_SECONDS * 0.9),
        (10**30, 24 * 3600 * 0.9),
    ],
)
def test_token_lifetime_is_capped_with_safety_margin(expires_in: object, seconds: float) -> None:
    assert get_token({"token": "t", "expires_in": expires_in}).seconds == pytest.approx(seconds)


def test_token_repr_is_redacted() -> None:
    assert "secret-token" not in repr(get_token({"token": "secret-token"}))


def test_token_request_sets_scope_and_keeps_realm_query() -> None:
    requests: list[httpx.Request] = []
    get_token({"token": "t"}, credential=PASSWORD, requests=requests)
    assert dict(requests[0].url.params) == {"keep": "1", "service": "s", "scope": "repository:a:pull"}
    expected = base64.b64encode("user:pä:ss".encode()).decode()
    assert requests[0].headers["authorization"] == f"Basic {expected}"


@table(
    ("body", "reason"),
    [
        ({}, "no token"),
        ({"token": ""}, "no token"),
        ({"token": "a\nb"}, "invalid characters"),
        ({"token": "ü"}, "invalid characters"),
        ({"token": "x" * 70_000}, "too long"),
        ({"token": 5}, "JSON structure"),
        (b"<html><body>Sign in</body></html>", "web page"),
        (b"", "is empty"),
    ],
)
def test_response_without_usable_token_is_rejected(body: Any, reason: str) -> None:
    with pytest.raises(BadAnswerError, match=reason) as caught:
        get_token(body)
    assert caught.value.code == "token-unusable"


@table(
    ("status", "credential", "code"),
    [
        (401, None, "credentials-required"),
        (403, None, "credentials-required"),
        (401, PASSWORD, "credentials-rejected"),
        (400, PASSWORD, "credentials-rejected"),
        (404, PASSWORD, "http-status"),
    ],
)
def test_token_server_errors_map_to_problem_codes(status: int, credential: OciCredential | None, code: str) -> None:
    with pytest.raises(NoAnswerError) as caught:
        get_token({"errors": [{"code": "DENIED", "message": "no"}]}, status=status, credential=credential)
    assert caught.value.code == code
    assert "DENIED: no" in caught.value.message
    assert "pä:ss" not in f"{caught.value.message} {caught.value.hint}"


def get_auth(registries: OciClient, name: str = f"{HOST}/a") -> RepositoryAuth:
    return registries.get_pull_auth(OciRepository.parse(name))


def list_tags(
    handler: Handler, credential: OciCredential | None, *, name: str = f"{HOST}/a"
) -> tuple[int, str, FakeCredentials, list[httpx.Request]]:
    """Request a tag list and return the status, credentials origin, credential store and requests sent."""
    store, requests = FakeCredentials(credential), list[httpx.Request]()

    def record(request: httpx.Request) -> httpx.Response:
        requests.append(request)
        return handler(request)

    async def work(client: HttpClient) -> tuple[int, str]:
        registries = OciClient(client, store)
        access = get_auth(registries, name)
        document = await registries.request(access, f"{access.base}a/tags/list", stage=Stage.VERSIONS, limit=1000)
        return document.status, access.credentials_origin

    status, credentials = run(record, work)
    return status, credentials, store, requests


def make_registry(*headers: str, token: str = "t") -> Handler:
    def handler(request: httpx.Request) -> httpx.Response:
        if request.url.path == "/token":
            return httpx.Response(200, json={"token": token})
        if "authorization" in request.headers:
            return httpx.Response(200, json={})
        return httpx.Response(401, headers=[("WWW-Authenticate", header) for header in headers])

    return handler


def test_challenge_scope_is_ignored() -> None:
    _, _, _, requests = list_tags(make_registry(BEARER), None)
    assert requests[1].url.params["scope"] == "repository:a:pull"


@pytest.mark.parametrize(
    "headers", [('Basic realm="r"', BEARER), (BEARER, 'Basic realm="r"'), (f'Basic realm="r", {BEARER}',)]
)
def test_bearer_is_preferred_over_basic(headers: tuple[str, ...]) -> None:
    status, credentials, _, requests = list_tags(make_registry(*headers), PASSWORD)
    assert (status, credentials) == (200, "a file")
    assert [request.headers.get("authorization", "").partition(" ")[0] for request in requests] == [
        "",
        "Basic",
        "Bearer",
    ]


def get_error(handler: Handler, credential: OciCredential | None, name: str = f"{HOST}/a") -> SourceError:
    with pytest.raises(SourceError) as caught:
        list_tags(handler, credential, name=name)
    return caught.value


def test_missing_password_is_reported() -> None:
    error = get_error(make_registry('Basic realm="r"'), None)
    assert (type(error), error.code) == (NoAnswerError, "credentials-required")
    assert f"docker login {HOST}" in error.hint


def test_access_token_is_not_used_as_password() -> None:
    error = get_error(make_registry('Basic realm="r"'), OciCredential(origin="a file", access_token="t"))
    assert (error.code, "a file contains an access token" in error.message) == ("credentials-unusable", True)


def test_invalid_access_token_is_not_leaked() -> None:
    error = get_error(make_registry(BEARER), OciCredential(origin="a file", access_token="t0ken\n"))
    assert error.code == "credentials-unusable"
    assert "t0ken" not in error.message


@pytest.mark.parametrize(("header", "message"), [("Negotiate", "“negotiate”"), ("", "not specify")])
def test_unknown_auth_scheme_is_reported(header: str, message: str) -> None:
    error = get_error(make_registry(header), PASSWORD)
    assert (error.code, message in error.message) == ("authentication-unknown", True)


def test_second_401_is_not_retried() -> None:
    def handler(request: httpx.Request) -> httpx.Response:
        if request.url.path == "/token":
            return httpx.Response(200, json={"token": "t"})
        return httpx.Response(401, headers={"WWW-Authenticate": BEARER})

    status, _, _, requests = list_tags(handler, PASSWORD)
    assert status == 401
    assert [request.url.path for request in requests] == ["/v2/a/tags/list", "/token", "/v2/a/tags/list"]


def test_later_audit_reuses_a_token_only_until_it_expires() -> None:
    clock, issued_at = [0.0], list[float]()

    def handler(request: httpx.Request) -> httpx.Response:
        if request.url.path == "/token":
            issued_at.append(clock[0])
            return httpx.Response(200, json={"token": str(clock[0] + 60), "expires_in": 60})
        if clock[0] < float(request.headers.get("authorization", "0").removeprefix("Bearer ")):
            return httpx.Response(200, json={})
        return httpx.Response(401, headers={"WWW-Authenticate": BEARER})

    async def work(client: HttpClient) -> list[int]:
        client.responses, statuses = SharedResponses(), []
        for clock[0] in (0, 30, 70):
            registries = OciClient(client, now=lambda: clock[0])
            access = get_auth(registries)
            url = f"{access.base}a/manifests/{clock[0]}"
            statuses.append((await registries.request(access, url, stage=Stage.VERSIONS, limit=1000)).status)
        return statuses

    assert run(handler, work) == [200, 200, 200]
    assert issued_at == [0, 70]


def test_rejected_password_is_sent_once_per_request() -> None:
    def handler(request: httpx.Request) -> httpx.Response:
        return httpx.Response(401, headers={"WWW-Authenticate": 'Basic realm="r"'})

    requests: list[httpx.Request] = []

    def record(request: httpx.Request) -> httpx.Response:
        requests.append(request)
        return handler(request)

    async def work(client: HttpClient) -> None:
        registries = OciClient(client, FakeCredentials(PASSWORD))
        access = get_auth(registries)
        for _ in range(2):
            await registries.request(access, f"{access.base}a/tags/list", stage=Stage.VERSIONS, limit=1000)

    run(record, work)
    assert ["authorization" in request.headers for request in requests] == [False, True, True]


def test_docker_io_alias_is_queried_anonymously() -> None:
    status, credentials, store, requests = list_tags(
        make_registry('Bearer realm="https://auth.docker.io/token",service="registry.docker.io"'),
        PASSWORD,
        name="docker.io/a",
    )
    assert (status, credentials, store.lookups) == (200, "anonymous", 0)
    assert [request.url.host for request in requests] == [
        "registry-1.docker.io",
        "auth.docker.io",
        "registry-1.docker.io",
    ]
    assert "authorization" not in requests[1].headers


def test_docker_hub_registry_host_uses_credentials() -> None:
    _, credentials, _, requests = list_tags(
        make_registry('Bearer realm="https://auth.docker.io/token",service="registry.docker.io"'),
        PASSWORD,
        name="registry-1.docker.io/a",
    )
    assert credentials == "a file"
    assert requests[1].headers["authorization"].startswith("Basic ")


def test_docker_io_hint_names_registry_host() -> None:
    error = get_error(make_registry('Basic realm="r"'), PASSWORD, name="docker.io/a")
    assert "registry-1.docker.io" in error.hint


def test_missing_credentials_use_anonymous_token() -> None:
    assert NoCredentials().lookup(HOST, "a") is None
    status, credentials, _, _ = list_tags(make_registry(BEARER), None)
    assert (status, credentials) == (200, "anonymous")


def test_registry_url_requires_same_origin() -> None:
    async def work(client: HttpClient) -> list[bool]:
        access = get_auth(OciClient(client))
        urls = (
            f"https://{HOST}/v2/x",
            f"https://{HOST}:443/",
            f"http://{HOST}/",
            f"https://{HOST}:8443/",
            f"https://x.{HOST}/",
            "https://[",
            "https://a.test:port/",
        )
        return [access.is_registry_url(url) for url in urls]

    assert run(make_registry(), work) == [True, True, False, False, False, False, False]
