"""Check that redirects and token requests never send credentials to the wrong host.

One server handles all test hosts and records their requests.
"""

import asyncio
import threading
from collections.abc import Callable, Mapping

import pytest
from builders.mirrors import LINUX
from contract.oci.harness import (
    HOST,
    ORIGIN,
    OTHER_HOST,
    OciHarness,
    ScriptedRegistry,
    error_response,
    make_credentials,
    redirect,
)
from contract.oci.kinds import MemoryRepository
from servers.https import Respond
from servers.oci_registry import PASSWORD, TokenGate, basic, compute_oci_digest
from servers.proxy import Proxy

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.sources.oci.credentials import OciCredential
from lockwarden.core.sources.oci.registry import OciClient, RegistryRules
from lockwarden.core.sources.oci.tags import list_tags
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.demo.world import Response

NAME = "mirror/plain"
TOKEN_SERVER = f"https://{HOST}/token"


def make_repo() -> MemoryRepository:
    repo = MemoryRepository()
    repo.provider()
    return repo


def require_password(upstream: Respond) -> Respond:
    """Require basic authentication on the registry host only."""

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host == HOST and headers.get("authorization") != basic():
            return error_response(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"')
        return upstream(host, path, headers)

    return respond


def strict_storage(upstream: Respond) -> Respond:
    """Reject Authorization headers on the other host, as cloud storage does for signed URLs."""

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host == OTHER_HOST and "authorization" in headers:
            return Response.from_status(400, text="Only one auth mechanism allowed")
        return upstream(host, path.removeprefix("/elsewhere"), headers)

    return respond


def redirect_matching(part: str, upstream: Respond, target: str = f"https://{OTHER_HOST}/elsewhere") -> Respond:
    """Redirect registry requests whose path contains `part`."""

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host == HOST and part in path:
            return redirect(f"{target}{path}")
        return upstream(host, path, headers)

    return respond


def is_hashed(result: SourceResult) -> bool:
    package = result.package(LINUX)
    return package is not None and len(package.hashes) == 2 and not package.client_refusal


@pytest.mark.parametrize("part", ["/blobs/", "/manifests/", "/tags/"])
@pytest.mark.parametrize("guard", ["password", "token"])
def test_cross_host_redirect_drops_credentials(harness: OciHarness, part: str, guard: str) -> None:
    upstream = ScriptedRegistry({NAME: make_repo()}).respond
    redirecting = redirect_matching(part, upstream)
    if guard == "password":
        guarded = require_password(redirecting)
    else:
        gate = TokenGate(behind=redirecting, realm=TOKEN_SERVER)

        def guarded(host: str, path: str, headers: Mapping[str, str]) -> Response:
            return gate.respond(host, path, headers) if host == HOST else upstream(host, path, headers)

    harness.server.serve(strict_storage(guarded))
    assert is_hashed(harness.query(credentials=make_credentials()))
    seen = harness.authorizations_by_host()
    assert seen[OTHER_HOST] == set()
    assert seen[HOST] == ({basic()} if guard == "password" else {basic(), "Bearer token-0"})
    assert [path for path in harness.list_requests() if "/elsewhere" in path]


@pytest.mark.parametrize("part", ["/blobs/", "/manifests/", "/tags/"])
def test_redirect_back_does_not_restore_credentials(harness: OciHarness, part: str) -> None:
    upstream = ScriptedRegistry({NAME: make_repo()}).respond

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host == OTHER_HOST:
            return redirect(f"https://{HOST}/back{path}")
        if path.startswith("/back"):
            assert "authorization" not in headers
            return upstream(host, path.removeprefix("/back"), headers)
        if headers.get("authorization") != basic():
            return error_response(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"')
        return redirect(f"https://{OTHER_HOST}{path}") if part in path else upstream(host, path, headers)

    harness.server.serve(respond)
    assert is_hashed(harness.query(credentials=make_credentials()))
    returned = [request for request in harness.server.journal.requests if request.path.startswith("/back")]
    assert returned
    assert {request.authorization for request in returned} == {None}
    assert harness.authorizations_by_host()[OTHER_HOST] == set()


@pytest.mark.parametrize("part", ["/blobs/", "/manifests/", "/tags/"])
@pytest.mark.parametrize(
    "challenge", ['Basic realm="r"', f'Bearer realm="https://{OTHER_HOST}/token"', f'Bearer realm="{TOKEN_SERVER}"']
)
def test_challenge_from_other_host_is_ignored(harness: OciHarness, part: str, challenge: str) -> None:
    upstream = ScriptedRegistry({NAME: make_repo()}).respond

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host == OTHER_HOST:
            return error_response(401, "UNAUTHORIZED", WWW_Authenticate=challenge)
        return redirect(f"https://{OTHER_HOST}{path}") if part in path else upstream(host, path, headers)

    harness.server.serve(respond)
    credentials = make_credentials()
    result = harness.query(credentials=credentials)
    assert not is_hashed(result)
    assert credentials.lookups == []
    assert harness.authorizations_by_host() == {HOST: set(), OTHER_HOST: set()}
    assert harness.list_requests("/token") == []
    messages = " ".join(problem.message for problem in result.problems)
    assert "elsewhere" in messages
    assert "not forwarded" in messages


REALMS = {
    "another host": f"https://{OTHER_HOST}/token",
    "another port": f"https://{HOST}:8443/token",
    "plain http": f"http://{HOST}/token",
    "plain http elsewhere": f"http://{OTHER_HOST}/token",
    "this machine": "https://127.0.0.1/token",
    "this machine by name": "https://localhost/token",
    "a private address": "https://10.0.0.1/token",
    "a cloud's metadata": "https://169.254.169.254/token",
    "a file": "file:///etc/passwd",
    "a password in it": f"https://user:pw@{HOST}/token",
    "no URL": f"https://{HOST}:port/token",
    "nothing": "",
}


@pytest.mark.parametrize("name", REALMS)
def test_foreign_realm_never_receives_password(harness: OciHarness, proxy: Proxy, name: str) -> None:
    gate = TokenGate(behind=ScriptedRegistry({NAME: make_repo()}).respond, realm=REALMS[name])
    harness.server.serve(gate.respond)
    result = harness.query(credentials=make_credentials())
    assert result.outcome is Outcome.NO_ANSWER
    assert all(seen == set() for seen in harness.authorizations_by_host().values())
    (problem,) = result.problems
    assert problem.hint
    token_requests = harness.list_requests("/token")
    if name == "another host":
        assert problem.code == "credentials-withheld"
        assert len(token_requests) == 1  # without credentials
    elif name == "another port":
        assert token_requests == []  # the test proxy does not forward other ports
    else:
        assert problem.code == "token-realm-refused"
        assert token_requests == []
        assert proxy.refused.requests == ()


def test_token_server_redirect_drops_password(harness: OciHarness) -> None:
    gate = TokenGate(behind=ScriptedRegistry({NAME: make_repo()}).respond, realm=TOKEN_SERVER)

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host == HOST and path.startswith("/token"):
            return redirect(f"https://{OTHER_HOST}{path}")
        return gate.respond(host, path, headers)

    harness.server.serve(respond)
    result = harness.query(credentials=make_credentials())
    assert result.outcome is Outcome.NO_ANSWER
    assert harness.authorizations_by_host() == {HOST: {basic()}, OTHER_HOST: set()}
    assert [chain.credentials for chain in result.chains] == [ORIGIN]  # sent, but not accepted


def test_password_and_token_go_only_to_their_own_hosts(harness: OciHarness) -> None:
    gate = TokenGate(behind=ScriptedRegistry({NAME: make_repo()}).respond, realm=f"https://{OTHER_HOST}/token")
    harness.server.serve(gate.respond)
    rules = RegistryRules(token_hosts=frozenset({OTHER_HOST}))
    assert is_hashed(harness.query(credentials=make_credentials(), rules=rules))
    assert harness.authorizations_by_host() == {HOST: {"Bearer token-0"}, OTHER_HOST: {basic()}}


def test_withheld_password_is_reported_on_denial(harness: OciHarness) -> None:
    gate = TokenGate(
        behind=ScriptedRegistry({NAME: make_repo()}).respond, realm=f"https://{OTHER_HOST}/token", anonymous=True
    )

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return error_response(403, "DENIED") if "authorization" in headers else gate.respond(host, path, headers)

    harness.server.serve(respond)
    result = harness.query(credentials=make_credentials())
    (problem,) = result.problems
    assert problem.code == "credentials-withheld"
    assert "DENIED" in problem.message
    assert OTHER_HOST in problem.hint
    assert harness.authorizations_by_host() == {HOST: {"Bearer token-0"}, OTHER_HOST: set()}


def test_credentials_are_not_shared_between_registries(harness: OciHarness) -> None:
    harness.server.serve(require_password(ScriptedRegistry({NAME: make_repo()}).respond))
    credentials = make_credentials(OTHER_HOST)
    result = harness.query(credentials=credentials)
    assert result.outcome is Outcome.NO_ANSWER
    assert credentials.lookups == [(HOST, NAME)]
    assert [problem.code for problem in result.problems] == ["credentials-required"]
    assert harness.authorizations_by_host() == {HOST: set()}


def test_cross_host_pagination_link_is_not_followed(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_repo()})
    first = scripted.default_response(f"/v2/{NAME}/tags/list")
    link = f'<https://{OTHER_HOST}/v2/{NAME}/tags/list?n=1>; rel="next"'
    scripted.overrides[f"/v2/{NAME}/tags/list"] = Response(headers=(*first.headers, ("Link", link)), body=first.body)
    harness.server.serve(require_password(scripted.respond))
    result = harness.query(credentials=make_credentials())
    assert [problem.code for problem in result.problems] == ["link-elsewhere"]
    assert harness.authorizations_by_host() == {HOST: {basic()}}


def dump_result(result: SourceResult) -> str:
    return repr(result)


SECRETS = ("s3cret-p", PASSWORD, "token-0", basic().removeprefix("Basic "), "opaque-access-token")


@pytest.mark.parametrize(
    "respond",
    [
        lambda headers: error_response(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"'),
        lambda headers: error_response(403, "DENIED"),
        lambda headers: Response.from_status(418),
        lambda headers: Response(headers=(("Content-Type", "text/html"),), body=b"<html>"),
    ],
)
def test_errors_contain_no_secrets(harness: OciHarness, respond: Callable[[Mapping[str, str]], Response]) -> None:
    for part in (f"/v2/{NAME}/tags/list", f"/v2/{NAME}/manifests/1.2.3"):
        scripted = ScriptedRegistry({NAME: make_repo()}, {part: respond})
        for credential in (None, OciCredential(origin=ORIGIN, access_token="opaque-access-token")):
            gate = TokenGate(behind=scripted.respond, realm=TOKEN_SERVER)
            gate.issued.append(("opaque-access-token", f"repository:{NAME}:pull"))
            harness.server.serve(gate.respond)
            result = harness.query(credentials=make_credentials(HOST, credential))
            assert not [secret for secret in SECRETS if secret in dump_result(result)]


def test_credential_repr_hides_secrets() -> None:
    text = repr(OciCredential(origin=ORIGIN, username="auditor", password=PASSWORD, access_token="t0ken"))
    assert ORIGIN in text
    assert not [secret for secret in ("auditor", PASSWORD, "t0ken") if secret in text]


def test_signed_url_query_is_redacted(harness: OciHarness) -> None:
    repo = make_repo()
    digest = compute_oci_digest(next(iter(repo.blobs.values())))
    scripted = ScriptedRegistry({NAME: repo})
    for name in (digest, *repo.blobs):
        scripted.overrides[f"/v2/{NAME}/blobs/{name}"] = redirect(f"https://{OTHER_HOST}/signed?X-Signature=s3cret-p")
    scripted.overrides["/signed"] = Response.from_status(403)
    harness.server.serve(scripted.respond)
    result = harness.query()
    assert "403 Forbidden" in " ".join(problem.message for problem in result.problems)
    assert "s3cret-p" not in dump_result(result)


def test_credential_lookup_failure_is_reported(harness: OciHarness) -> None:
    class Failing:
        def lookup(self, domain: str, repository: str) -> OciCredential | None:
            raise NoAnswerError("the credential helper hangs", stage=Stage.VERSIONS, code=ProblemCode.HELPER_FAILED)

    harness.server.serve(require_password(ScriptedRegistry({NAME: make_repo()}).respond))
    result = harness.query(credentials=Failing())  # type: ignore[arg-type]
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["helper-failed"]


def test_slow_credential_lookup_does_not_block_event_loop(harness: OciHarness) -> None:
    started, resume = threading.Event(), threading.Event()

    class Slow:
        def lookup(self, domain: str, repository: str) -> OciCredential | None:
            started.set()
            assert resume.wait(30)
            return None

    harness.server.serve(require_password(ScriptedRegistry({NAME: make_repo()}).respond))

    async def work(registries: OciClient) -> bool:
        access = registries.get_pull_auth(OciRepository.parse(f"{HOST}/{NAME}"))
        task = asyncio.create_task(list_tags(registries, access))
        await asyncio.to_thread(started.wait, 30)
        still_running = not task.done()
        resume.set()
        await asyncio.wait([task])
        assert task.exception() is not None
        return still_running

    assert harness.run(work, credentials=Slow())  # type: ignore[arg-type]
