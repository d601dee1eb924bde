"""Tests for OCI credentials and token reuse in the audit runner."""

import asyncio
import os
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from urllib.request import getproxies

import pytest
from builders.mirrors import LINUX, PLAIN, VERSION, h1, zh
from contract.oci.harness import HOST, ORIGIN, FakeCredentials, OciHarness, make_credentials
from contract.oci.kinds import MemoryRepository
from servers.oci_registry import PASSWORD, Registry, TokenGate, basic

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.runner import open_audit_runner
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.source_specs import parse_source_spec
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.sources.http.shared_responses import SharedResponses
from lockwarden.core.values.clients import ClientSettings

REPOSITORY = "runner/example.test/acme/plain"
TEMPLATE = "runner/{hostname}/{namespace}/{type}"
ONLY_LINUX = PlatformChoice(requested=frozenset({LINUX}))


@pytest.fixture
def pushed(password_registry: Registry) -> Registry:
    repo = MemoryRepository()
    repo.provider()
    repo.push(password_registry, REPOSITORY)
    return password_registry


def run_audits(
    host: str,
    credentials: FakeCredentials | None,
    directory: Path,
    *,
    insecure: Sequence[str] = (),
    times: int = 1,
    responses: SharedResponses | None = None,
) -> list[Audit]:
    spec = parse_source_spec(f"oci://{host}/{TEMPLATE}", directory=directory)
    options = AuditOptions(sources=(spec,), platforms=ONLY_LINUX, use_cache=False, insecure_hosts=frozenset(insecure))
    runtime = Runtime(
        environ=dict(os.environ),
        cache_dir=directory,
        oci_credentials=credentials,
        proxies=getproxies,
        responses=responses,
        now=lambda: datetime.now(UTC),
    )
    release = ReleasePlan(address=PLAIN, version=VERSION, locked=frozenset())

    async def run() -> list[Audit]:
        async with open_audit_runner(options, runtime, ignore_event) as runner:
            results: list[Audit] = []
            for _ in range(times):
                results += await runner.audit([release], specs=[spec], platforms=ONLY_LINUX, settings=ClientSettings())
            return results

    return asyncio.run(run())


@pytest.mark.parametrize("port", [True, False], ids=["host and port", "host alone"])
def test_password_is_sent_to_insecure_loopback_host(pushed: Registry, tmp_path: Path, port: bool) -> None:
    insecure_host = pushed.address if port else pushed.address.partition(":")[0]
    (audit,) = run_audits(pushed.address, make_credentials(pushed.address), tmp_path, insecure=[insecure_host])
    (result,) = audit.source_answers
    package = result.package(LINUX)
    assert package is not None
    assert package.hashes == {zh(LINUX), h1(LINUX)}
    assert {chain.credentials for chain in result.chains} == {ORIGIN}
    assert PASSWORD not in repr(audit)


def test_missing_credentials_are_reported(pushed: Registry, tmp_path: Path) -> None:
    (audit,) = run_audits(pushed.address, None, tmp_path, insecure=[pushed.address])
    (result,) = audit.source_answers
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["credentials-required"]


def test_audits_in_one_run_share_token(harness: OciHarness, gate: TokenGate, tmp_path: Path) -> None:
    credentials = make_credentials()
    for audit in run_audits(HOST, credentials, tmp_path, times=2):
        assert audit.source_answers[0].outcome is Outcome.ANSWERED
    assert len(gate.issued) == 1
    assert credentials.lookups == [(HOST, REPOSITORY)]
    assert harness.authorizations_by_host() == {HOST: {basic(), "Bearer token-0"}}


@pytest.fixture
def gate(harness: OciHarness, registry: Registry, monkeypatch: pytest.MonkeyPatch) -> TokenGate:
    repo = MemoryRepository()
    repo.provider()
    repo.push(registry, REPOSITORY)
    guarded = TokenGate(behind=registry.respond, realm=f"https://{HOST}/token")
    harness.server.serve(guarded.respond)
    monkeypatch.setenv("SSL_CERT_FILE", harness.ca_file)
    return guarded


@pytest.mark.usefixtures("gate")
def test_second_evaluation_repeats_no_request_and_names_the_same_credentials(harness: OciHarness, tmp_path: Path):
    responses = SharedResponses()
    (first,) = run_audits(HOST, make_credentials(), tmp_path, responses=responses)
    requests = harness.server.journal.requests

    (second,) = run_audits(HOST, make_credentials(), tmp_path, responses=responses)
    assert harness.server.journal.requests == requests
    assert second.source_answers[0].package(LINUX).hashes == {zh(LINUX), h1(LINUX)}
    assert second.source_answers[0].chains == first.source_answers[0].chains


@pytest.mark.usefixtures("gate")
def test_evaluation_without_the_credentials_gets_no_shared_response(tmp_path: Path):
    responses = SharedResponses()
    run_audits(HOST, make_credentials(), tmp_path, responses=responses)
    (anonymous,) = run_audits(HOST, None, tmp_path, responses=responses)
    assert anonymous.source_answers[0].outcome is Outcome.NO_ANSWER
