"""Tests against a real OCI registry with anonymous, basic and token authentication."""

import asyncio
import time
from pathlib import Path

import pytest
from builders.directory_sources import query_directory as ask_folder
from builders.mirrors import DARWIN, FACTS, LINUX, PLAIN, WINDOWS, h1, zh
from contract.oci.harness import HOST, ORIGIN, OTHER_HOST, OciHarness, make_credentials, password
from contract.oci.kinds import ZIPS, MemoryRepository
from servers.golden import WORLD
from servers.https import Respond
from servers.oci_registry import Registry, TokenGate, basic, get_required_scope

from lockwarden.core.authentication.evidence.events import AuditEvent, PackageChecked, PackageProgress
from lockwarden.core.authentication.evidence.observations import Basis, ComputedLocally, ListedByMirror
from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.blobs import BlobClient
from lockwarden.core.sources.oci.catalog import list_matching_repositories, list_repositories
from lockwarden.core.sources.oci.credentials import OciCredential
from lockwarden.core.sources.oci.documents import Descriptor
from lockwarden.core.sources.oci.registry import OciClient, RegistryRules
from lockwarden.core.sources.oci.tags import list_tags
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.oci_templates import UriTemplate
from lockwarden.core.values.versions import Version

ALL_PLATFORMS = (LINUX, DARWIN, WINDOWS)
TEMPLATE = f"{HOST}/mirror/{{hostname}}/{{namespace}}/{{type}}"
REPOSITORY = "mirror/example.test/acme/plain"


@pytest.fixture
def pushed(registry: Registry) -> Registry:
    repo = MemoryRepository()
    repo.provider()
    repo.push(registry, REPOSITORY)
    return registry


@pytest.fixture
def pushed_with_password(password_registry: Registry) -> Registry:
    repo = MemoryRepository()
    repo.provider()
    repo.push(password_registry, REPOSITORY)
    return password_registry


def make_token_gate(upstream: Respond, **options: object) -> TokenGate:
    return TokenGate(behind=upstream, realm=f"https://{HOST}/token", **options)  # type: ignore[arg-type]


def assert_audit_succeeded(result: SourceResult, credentials: str) -> None:
    assert (result.outcome, result.problems) == (Outcome.ANSWERED, ())
    assert result.platforms == frozenset(ALL_PLATFORMS)
    for platform in ALL_PLATFORMS:
        package = result.package(platform)
        assert package is not None
        assert (package.zh, package.h1_archive, package.h1_directory) == (zh(platform), h1(platform), h1(platform))
        assert package.promised == frozenset({zh(platform)})
        assert package.size == FACTS[str(platform)]["size"]
        assert package.client_refusal == ""
    assert {chain.credentials for chain in result.chains} == {credentials}


def test_open_registry_receives_no_credentials(harness: OciHarness, pushed: Registry) -> None:
    harness.server.serve(pushed.respond)
    credentials = make_credentials()
    assert_audit_succeeded(harness.query(TEMPLATE, platforms=ALL_PLATFORMS, credentials=credentials), "anonymous")
    assert credentials.lookups == []
    assert harness.authorizations_by_host() == {HOST: set()}


def test_basic_authentication(harness: OciHarness, pushed_with_password: Registry) -> None:
    harness.server.serve(pushed_with_password.respond)
    credentials = make_credentials()
    assert_audit_succeeded(harness.query(TEMPLATE, platforms=ALL_PLATFORMS, credentials=credentials), ORIGIN)
    assert credentials.lookups == [(HOST, REPOSITORY)]
    assert harness.authorizations_by_host() == {HOST: {basic()}}


def test_password_is_exchanged_for_token(harness: OciHarness, pushed: Registry) -> None:
    guarded = make_token_gate(pushed.respond)
    harness.server.serve(guarded.respond)
    assert_audit_succeeded(harness.query(TEMPLATE, platforms=ALL_PLATFORMS, credentials=make_credentials()), ORIGIN)
    assert guarded.issued == [("token-0", f"repository:{REPOSITORY}:pull")]
    assert harness.authorizations_by_host() == {HOST: {basic(), "Bearer token-0"}}
    token_requests = [request for request in harness.server.journal.requests if request.path.startswith("/token")]
    assert [request.authorization for request in token_requests] == [basic()]


def test_anonymous_token_authentication(harness: OciHarness, pushed: Registry) -> None:
    guarded = make_token_gate(pushed.respond, anonymous=True)
    harness.server.serve(guarded.respond)
    assert_audit_succeeded(harness.query(TEMPLATE, platforms=ALL_PLATFORMS), "anonymous")
    assert harness.authorizations_by_host() == {HOST: {"Bearer token-0"}}


def test_access_token_is_sent_without_exchange(harness: OciHarness, pushed: Registry) -> None:
    guarded = make_token_gate(pushed.respond)
    guarded.issued.append(("my-own-token", f"repository:{REPOSITORY}:pull"))
    harness.server.serve(guarded.respond)
    credential = OciCredential(origin=ORIGIN, access_token="my-own-token")
    assert_audit_succeeded(
        harness.query(TEMPLATE, platforms=ALL_PLATFORMS, credentials=make_credentials(HOST, credential)), ORIGIN
    )
    assert harness.authorizations_by_host() == {HOST: {"Bearer my-own-token"}}
    assert harness.list_requests("/token") == []


def test_loopback_registry_can_opt_in_to_plain_http(harness: OciHarness, pushed_with_password: Registry) -> None:
    address = pushed_with_password.address
    result = harness.query(
        f"{address}/{REPOSITORY}",
        platforms=ALL_PLATFORMS,
        credentials=make_credentials(address),
        rules=RegistryRules(plain_http_hosts=frozenset({address})),
    )
    assert_audit_succeeded(result, ORIGIN)


def test_tls_is_required_without_loopback_opt_in(harness: OciHarness, pushed: Registry) -> None:
    result = harness.query(f"{pushed.address}/{REPOSITORY}")
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["tls-failure"]
    other = RegistryRules(plain_http_hosts=frozenset({f"{HOST}:80", HOST}))
    assert harness.query(f"{HOST}:80/{REPOSITORY}", rules=other).outcome is Outcome.NO_ANSWER


def test_hashes_match_filesystem_mirror(harness: OciHarness, pushed: Registry) -> None:
    harness.server.serve(pushed.respond)
    oci_result = harness.query(TEMPLATE, platforms=ALL_PLATFORMS)
    filesystem_result = ask_folder(WORLD / "fs-packed", PLAIN, platforms=ALL_PLATFORMS)
    for platform in ALL_PLATFORMS:
        package, other = oci_result.package(platform), filesystem_result.package(platform)
        assert package is not None
        assert other is not None
        assert (package.zh, package.h1_archive, package.h1_directory, package.size) == (
            other.zh,
            other.h1_archive,
            other.h1_directory,
            other.size,
        )
    computed = [
        {
            (hash_, observation.platform)
            for hash_, observation in result.observations
            if isinstance(observation, ComputedLocally)
        }
        for result in (oci_result, filesystem_result)
    ]
    assert computed[0] == computed[1]


def test_digest_is_only_listed_before_download(harness: OciHarness, pushed: Registry) -> None:
    harness.server.serve(pushed.respond)
    result = harness.query(TEMPLATE, platforms=(LINUX,), check=False)
    assert harness.list_requests("/blobs/") == []
    assert [(hash_, type(observation), observation.platform) for hash_, observation in result.observations] == [
        (zh(platform), ListedByMirror, platform) for platform in sorted(ALL_PLATFORMS)
    ]
    assert not any(observation.vouches for _, observation in result.observations)
    assert [chain.platform for chain in result.chains] == sorted(ALL_PLATFORMS)
    manifests = [
        observation.document for _, observation in result.observations if isinstance(observation, ListedByMirror)
    ]
    assert [document.url.rpartition("/")[2] for document in manifests] == [
        f"sha256:{document.sha256}" for document in manifests
    ]


def test_digest_is_verified_after_download(harness: OciHarness, pushed: Registry) -> None:
    harness.server.serve(pushed.respond)
    result = harness.query(TEMPLATE, platforms=(LINUX,))
    computed = [
        (hash_, observation) for hash_, observation in result.observations if isinstance(observation, ComputedLocally)
    ]
    assert [(hash_, observation.basis) for hash_, observation in computed] == [
        (zh(LINUX), Basis.BLOB),
        (h1(LINUX), Basis.ARCHIVE),
    ]
    digest = zh(LINUX).text.replace("zh:", "sha256:")
    assert {observation.location for _, observation in computed} == {f"https://{HOST}/v2/{REPOSITORY}/blobs/{digest}"}
    assert all(observation.vouches and observation.package_zh == zh(LINUX) for _, observation in computed)


def test_terraform_cannot_install_from_oci_mirror(harness: OciHarness, pushed: Registry) -> None:
    harness.server.serve(pushed.respond)
    settings = ClientSettings(client=Client.TERRAFORM)
    result = harness.query(TEMPLATE, settings=settings)
    package = result.package(LINUX)
    assert package is not None
    assert package.zh == zh(LINUX)
    assert "Terraform" in package.client_refusal
    audit = Audit(address=PLAIN, version=Version(1, 2, 3), source_answers=(result,))
    assert predict_recorded_hashes(audit, settings=settings, platforms=frozenset({LINUX})) == {}


def test_progress_events_are_emitted(harness: OciHarness, pushed: Registry) -> None:
    harness.server.serve(pushed.respond)
    events: list[AuditEvent] = []
    harness.query(TEMPLATE, platforms=(LINUX,), report=events.append)
    progress = [event for event in events if isinstance(event, PackageProgress)]
    assert (progress[-1].received, progress[-1].total) == (FACTS["linux_amd64"]["size"],) * 2
    assert [event.outcome for event in events if isinstance(event, PackageChecked)] == ["hashed"]


def test_missing_provider_or_version_is_not_found(harness: OciHarness, pushed: Registry) -> None:
    harness.server.serve(pushed.respond)
    other = harness.query(TEMPLATE, address=ProviderAddress.parse("example.test/acme/other"))
    assert (other.outcome, other.problems) == (Outcome.NOT_THERE, ())
    version = harness.query(TEMPLATE, version=Version(9, 9, 9))
    assert (version.outcome, version.detail) == (
        Outcome.NOT_THERE,
        f"{HOST}/{REPOSITORY} has no tag for version 9.9.9",
    )


def test_unmappable_provider_address_is_reported(harness: OciHarness) -> None:
    result = harness.query(TEMPLATE, address=ProviderAddress.parse("example.test/grün/plain"))
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["oci-repository-address"]
    assert harness.list_requests() == []


def test_catalog_lists_matching_repositories(harness: OciHarness, pushed: Registry) -> None:
    harness.server.serve(pushed.respond)

    async def work(registries: OciClient) -> tuple[tuple[str, ...], list[str]]:
        listed = await list_repositories(registries, HOST)
        return listed, [
            str(repository) for repository in await list_matching_repositories(registries, UriTemplate.parse(TEMPLATE))
        ]

    listed, matching = harness.run(work)
    assert REPOSITORY in listed
    assert f"{HOST}/{REPOSITORY}" in matching
    assert all(name.startswith(f"{HOST}/mirror/") for name in matching)


def test_concurrent_requests_share_one_token(harness: OciHarness, pushed: Registry) -> None:
    guarded = make_token_gate(pushed.respond)
    harness.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        access = get_auth(registries)
        await asyncio.gather(*(list_tags(registries, access) for _ in range(8)))

    harness.run(work, credentials=make_credentials())
    assert len(guarded.issued) == 1


def get_auth(registries: OciClient, name: str = f"{HOST}/{REPOSITORY}") -> RepositoryAuth:
    return registries.get_pull_auth(UriTemplate.parse(name).expand(PLAIN))


def test_token_is_reused_until_expiry(harness: OciHarness, pushed: Registry) -> None:
    guarded = make_token_gate(pushed.respond, more={"expires_in": 300})
    harness.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        access = get_auth(registries)
        for moment in (0.0, 200.0, 269.0, 271.0):
            harness.clock[0] = moment
            await list_tags(registries, access)

    harness.run(work, credentials=make_credentials())
    used = [request.authorization for request in harness.server.journal.requests if "tags/list" in request.path]
    assert used == [None, "Bearer token-0", "Bearer token-0", "Bearer token-0", None, "Bearer token-1"]


def test_tokens_are_scoped_per_repository(harness: OciHarness, pushed: Registry) -> None:
    repo = MemoryRepository()
    repo.provider()
    repo.push(pushed, "mirror/example.test/acme/other")
    guarded = make_token_gate(pushed.respond)
    harness.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        for name in ("plain", "other", "plain"):
            await list_tags(registries, get_auth(registries, f"{HOST}/mirror/example.test/acme/{name}"))

    harness.run(work, credentials=make_credentials())
    assert [scope for _, scope in guarded.issued] == [
        "repository:mirror/example.test/acme/plain:pull",
        "repository:mirror/example.test/acme/other:pull",
    ]
    for request in harness.server.journal.requests:
        if request.path.startswith("/v2/") and request.authorization is not None:
            assert (request.authorization.removeprefix("Bearer "), get_required_scope(request.path)) in guarded.issued


@pytest.mark.parametrize(
    ("challenge_scope", "actions"),
    [
        ("{resource}:metadata_read", "pull,metadata_read"),
        ("repository:other:pull {resource}:push,delete,*,metadata_write,metadata_read", "pull,metadata_read"),
        ("repository:other:metadata_read", "pull"),
    ],
)
def test_token_scope_gains_only_read_actions_for_the_same_repository(
    harness: OciHarness, pushed: Registry, challenge_scope: str, actions: str
) -> None:
    resource = "repository:mirror/example.test/acme/plain"
    guarded = make_token_gate(pushed.respond)
    harness.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        access = get_auth(registries)
        await list_tags(registries, access)
        challenge = f'Bearer realm="{guarded.realm}",scope="{challenge_scope.format(resource=resource)}"'
        # A concurrent request, sent before the pull token arrived, must not reuse that token if it needs more.
        await access.authenticate(challenge, "", stage=Stage.PACKAGE)

    harness.run(work, credentials=make_credentials())
    assert guarded.issued[-1][1] == f"{resource}:{actions}"


def test_revoked_token_is_refreshed_once(harness: OciHarness, pushed: Registry) -> None:
    guarded = make_token_gate(pushed.respond)
    harness.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        access = get_auth(registries)
        await list_tags(registries, access)
        guarded.issued[:] = [("gone", "")]
        await list_tags(registries, access)

    harness.run(work, credentials=make_credentials())
    used = [request.authorization for request in harness.server.journal.requests if "tags/list" in request.path]
    assert used == [None, "Bearer token-0", "Bearer token-0", "Bearer token-1"]


def test_blob_request_uses_token(harness: OciHarness, pushed: Registry, tmp_path: Path) -> None:
    guarded = make_token_gate(pushed.respond)
    harness.server.serve(guarded.respond)
    content = ZIPS["linux_amd64"]
    digest = zh(LINUX).text.replace("zh:", "sha256:")
    layer = Descriptor(media_type="archive/zip", digest=digest, size=len(content))

    async def work(registries: OciClient) -> Hash:
        async with PackageStore(tmp_path, now=time.time) as store:
            return (await BlobClient(registries, get_auth(registries), store).fetch(layer)).stored.zh

    assert harness.run(work, credentials=make_credentials()) == zh(LINUX)
    used = [request.authorization for request in harness.server.journal.requests if "/blobs/" in request.path]
    assert used == [None, "Bearer token-0"]


def test_external_token_server_gets_password_only_if_allowed(harness: OciHarness, pushed: Registry) -> None:
    guarded = TokenGate(behind=pushed.respond, realm=f"https://{OTHER_HOST}/token")
    harness.server.serve(guarded.respond)
    result = harness.query(TEMPLATE, credentials=make_credentials())
    assert result.outcome is Outcome.NO_ANSWER
    (problem,) = result.problems
    assert problem.code == "credentials-withheld"
    assert OTHER_HOST in problem.message
    assert ORIGIN in problem.message
    assert harness.authorizations_by_host() == {HOST: set(), OTHER_HOST: set()}
    harness.server.journal.clear()
    allowed = RegistryRules(token_hosts=frozenset({OTHER_HOST}))
    assert_audit_succeeded(
        harness.query(TEMPLATE, platforms=ALL_PLATFORMS, credentials=make_credentials(), rules=allowed), ORIGIN
    )
    assert harness.authorizations_by_host() == {HOST: {"Bearer token-0"}, OTHER_HOST: {basic()}}


def test_credentials_are_looked_up_once(harness: OciHarness, pushed: Registry) -> None:
    guarded = make_token_gate(pushed.respond, more={"expires_in": 1})
    harness.server.serve(guarded.respond)
    credentials = make_credentials(HOST, password())

    async def work(registries: OciClient) -> None:
        access = get_auth(registries)
        for moment in (0.0, 100.0, 200.0):
            harness.clock[0] = moment
            await list_tags(registries, access)

    harness.run(work, credentials=credentials)
    assert len(guarded.issued) == 3
    assert credentials.lookups == [(HOST, REPOSITORY)]
