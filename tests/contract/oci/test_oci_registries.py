"""Tests against a real OCI registry with anonymous, basic and token authentication."""

from __future__ import annotations

import asyncio
import time
from pathlib import Path

import pytest
from builders.folders import ask as ask_folder
from builders.mirrors import DARWIN, FACTS, LINUX, PLAIN, WINDOWS, h1, zh
from contract.oci.asking import ELSEWHERE, HOST, ORIGIN, Asking, known, password
from contract.oci.kinds import ZIPS, Shelf
from servers.golden import WORLD
from servers.https import Respond
from servers.oci_registry import Registry, TokenGate, basic, scope_of

from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.evidence.events import AuditEvent, PackageChecked, PackageProgress
from lockwarden.core.evidence.observations import Basis, ComputedLocally, ListedByMirror
from lockwarden.core.evidence.selection import predict_recorded_hashes
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.oci.authentication import RepositoryAuth
from lockwarden.core.oci.blobs import BlobClient
from lockwarden.core.oci.catalog import list_matching_repositories, list_repositories
from lockwarden.core.oci.credentials import OciCredential
from lockwarden.core.oci.documents import Descriptor
from lockwarden.core.oci.registry import OciClient, RegistryRules
from lockwarden.core.oci.tags import list_tags
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.oci_templates import UriTemplate
from lockwarden.core.values.versions import Version

EVERY = (LINUX, DARWIN, WINDOWS)
TEMPLATE = f"{HOST}/mirror/{{hostname}}/{{namespace}}/{{type}}"
REPOSITORY = "mirror/example.test/acme/plain"


@pytest.fixture
def pushed(registry: Registry) -> Registry:
    repo = Shelf()
    repo.provider()
    repo.push(registry, REPOSITORY)
    return registry


@pytest.fixture
def pushed_with_password(password_registry: Registry) -> Registry:
    repo = Shelf()
    repo.provider()
    repo.push(password_registry, REPOSITORY)
    return password_registry


def gate(behind: Respond, **more: object) -> TokenGate:
    return TokenGate(behind=behind, realm=f"https://{HOST}/token", **more)  # type: ignore[arg-type]


def assert_right(answer: SourceResult, credentials: str) -> None:
    assert (answer.outcome, answer.problems) == (Outcome.ANSWERED, ())
    assert answer.platforms == frozenset(EVERY)
    for platform in EVERY:
        package = answer.package(platform)
        assert package is not None
        assert (package.zh, package.h1_archive, package.h1_directory) == (zh(platform), h1(platform), h1(platform))
        assert package.promised == frozenset({zh(platform)})
        assert package.size == FACTS[str(platform)]["size"]
        assert package.client_refusal == ""
    assert {chain.credentials for chain in answer.chains} == {credentials}


def test_an_open_registry_is_audited_without_credentials(asking: Asking, pushed: Registry) -> None:
    asking.server.serve(pushed.respond)
    credentials = known()
    assert_right(asking.ask(TEMPLATE, platforms=EVERY, credentials=credentials), "anonymous")
    assert credentials.asked == []
    assert asking.secrets_at() == {HOST: set()}


def test_a_registry_that_wants_a_password_gets_it(asking: Asking, pushed_with_password: Registry) -> None:
    asking.server.serve(pushed_with_password.respond)
    credentials = known()
    assert_right(asking.ask(TEMPLATE, platforms=EVERY, credentials=credentials), ORIGIN)
    assert credentials.asked == [(HOST, REPOSITORY)]
    assert asking.secrets_at() == {HOST: {basic()}}


def test_a_registry_that_wants_a_token_gets_one_for_the_password(asking: Asking, pushed: Registry) -> None:
    guarded = gate(pushed.respond)
    asking.server.serve(guarded.respond)
    assert_right(asking.ask(TEMPLATE, platforms=EVERY, credentials=known()), ORIGIN)
    assert guarded.given == [("token-0", f"repository:{REPOSITORY}:pull")]
    assert asking.secrets_at() == {HOST: {basic(), "Bearer token-0"}}
    token_requests = [request for request in asking.server.journal.requests if request.path.startswith("/token")]
    assert [request.authorization for request in token_requests] == [basic()]


def test_a_public_registry_gives_anyone_a_token(asking: Asking, pushed: Registry) -> None:
    guarded = gate(pushed.respond, anonymous=True)
    asking.server.serve(guarded.respond)
    assert_right(asking.ask(TEMPLATE, platforms=EVERY), "anonymous")
    assert asking.secrets_at() == {HOST: {"Bearer token-0"}}


def test_an_access_token_is_sent_as_it_is(asking: Asking, pushed: Registry) -> None:
    guarded = gate(pushed.respond)
    guarded.given.append(("my-own-token", f"repository:{REPOSITORY}:pull"))
    asking.server.serve(guarded.respond)
    credential = OciCredential(origin=ORIGIN, access_token="my-own-token")
    assert_right(asking.ask(TEMPLATE, platforms=EVERY, credentials=known(HOST, credential)), ORIGIN)
    assert asking.secrets_at() == {HOST: {"Bearer my-own-token"}}
    assert asking.asked("/token") == []


def test_a_registry_on_this_machine_is_spoken_to_without_tls_where_the_operator_says_so(
    asking: Asking, pushed_with_password: Registry
) -> None:
    address = pushed_with_password.address
    result = asking.ask(
        f"{address}/{REPOSITORY}",
        platforms=EVERY,
        credentials=known(address),
        rules=RegistryRules(plain_http_hosts=frozenset({address})),
    )
    assert_right(result, ORIGIN)


def test_no_registry_is_spoken_to_without_tls_otherwise(asking: Asking, pushed: Registry) -> None:
    result = asking.ask(f"{pushed.address}/{REPOSITORY}")
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["tls-failure"]
    other = RegistryRules(plain_http_hosts=frozenset({f"{HOST}:80", HOST}))
    assert asking.ask(f"{HOST}:80/{REPOSITORY}", rules=other).outcome is Outcome.NO_ANSWER


def test_the_mirror_and_a_folder_of_the_same_packages_give_the_same_hashes(asking: Asking, pushed: Registry) -> None:
    asking.server.serve(pushed.respond)
    oci_result = asking.ask(TEMPLATE, platforms=EVERY)
    filesystem_result = ask_folder(WORLD / "fs-packed", PLAIN, platforms=EVERY)
    for platform in EVERY:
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


def test_the_digest_is_a_claim_of_the_mirror_before_anything_is_downloaded(asking: Asking, pushed: Registry) -> None:
    asking.server.serve(pushed.respond)
    result = asking.ask(TEMPLATE, platforms=(LINUX,), check=False)
    assert asking.asked("/blobs/") == []
    assert [(hash_, type(observation), observation.platform) for hash_, observation in result.observations] == [
        (zh(platform), ListedByMirror, platform) for platform in sorted(EVERY)
    ]
    assert not any(observation.vouches for _, observation in result.observations)
    assert [chain.platform for chain in result.chains] == sorted(EVERY)
    manifests = [
        observation.document for _, observation in result.observations if isinstance(observation, ListedByMirror)
    ]
    assert [document.url.rpartition("/")[2] for document in manifests] == [
        f"sha256:{document.sha256}" for document in manifests
    ]


def test_the_digest_is_verified_once_the_blob_was_hashed_here(asking: Asking, pushed: Registry) -> None:
    asking.server.serve(pushed.respond)
    result = asking.ask(TEMPLATE, platforms=(LINUX,))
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


def test_for_terraform_the_source_does_not_exist(asking: Asking, pushed: Registry) -> None:
    asking.server.serve(pushed.respond)
    settings = ClientSettings(client=Client.TERRAFORM)
    result = asking.ask(TEMPLATE, settings=settings)
    package = result.package(LINUX)
    assert package is not None
    assert package.zh == zh(LINUX)
    assert "Terraform" in package.client_refusal
    audit = Audit(address=PLAIN, version=Version(1, 2, 3), source_answers=(result,))
    assert predict_recorded_hashes(audit, settings=settings, platforms=frozenset({LINUX})) == {}


def test_what_happens_is_told_while_it_happens(asking: Asking, pushed: Registry) -> None:
    asking.server.serve(pushed.respond)
    events: list[AuditEvent] = []
    asking.ask(TEMPLATE, platforms=(LINUX,), report=events.append)
    progress = [event for event in events if isinstance(event, PackageProgress)]
    assert (progress[-1].received, progress[-1].total) == (FACTS["linux_amd64"]["size"],) * 2
    assert [event.outcome for event in events if isinstance(event, PackageChecked)] == ["hashed"]


def test_a_provider_or_a_version_that_is_not_there_is_an_answer(asking: Asking, pushed: Registry) -> None:
    asking.server.serve(pushed.respond)
    other = asking.ask(TEMPLATE, address=ProviderAddress.parse("example.test/acme/other"))
    assert (other.outcome, other.problems) == (Outcome.NOT_THERE, ())
    version = asking.ask(TEMPLATE, version=Version(9, 9, 9))
    assert (version.outcome, version.detail) == (
        Outcome.NOT_THERE,
        f"{HOST}/{REPOSITORY} has no tag for version 9.9.9",
    )


def test_a_provider_whose_name_cannot_be_mapped_could_not_be_asked(asking: Asking) -> None:
    result = asking.ask(TEMPLATE, address=ProviderAddress.parse("example.test/grün/plain"))
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["oci-repository-address"]
    assert asking.asked() == []


def test_a_registry_names_its_repositories_where_it_offers_that(asking: Asking, pushed: Registry) -> None:
    asking.server.serve(pushed.respond)

    async def work(registries: OciClient) -> tuple[tuple[str, ...], list[str]]:
        listed = await list_repositories(registries, HOST)
        return listed, [
            str(repository) for repository in await list_matching_repositories(registries, UriTemplate.parse(TEMPLATE))
        ]

    listed, matching = asking.run(work)
    assert REPOSITORY in listed
    assert f"{HOST}/{REPOSITORY}" in matching
    assert all(name.startswith(f"{HOST}/mirror/") for name in matching)


def test_many_who_ask_at_once_share_one_token(asking: Asking, pushed: Registry) -> None:
    guarded = gate(pushed.respond)
    asking.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        access = access_to(registries)
        await asyncio.gather(*(list_tags(registries, access) for _ in range(8)))

    asking.run(work, credentials=known())
    assert len(guarded.given) == 1


def access_to(registries: OciClient, name: str = f"{HOST}/{REPOSITORY}") -> RepositoryAuth:
    return registries.get_pull_auth(UriTemplate.parse(name).expand(PLAIN))


def test_a_token_is_used_until_it_expires(asking: Asking, pushed: Registry) -> None:
    guarded = gate(pushed.respond, more={"expires_in": 300})
    asking.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        access = access_to(registries)
        for moment in (0.0, 200.0, 269.0, 271.0):
            asking.clock[0] = moment
            await list_tags(registries, access)

    asking.run(work, credentials=known())
    used = [request.authorization for request in asking.server.journal.requests if "tags/list" in request.path]
    assert used == [None, "Bearer token-0", "Bearer token-0", "Bearer token-0", None, "Bearer token-1"]


def test_a_token_of_one_repository_is_not_used_for_another(asking: Asking, pushed: Registry) -> None:
    repo = Shelf()
    repo.provider()
    repo.push(pushed, "mirror/example.test/acme/other")
    guarded = gate(pushed.respond)
    asking.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        for name in ("plain", "other", "plain"):
            await list_tags(registries, access_to(registries, f"{HOST}/mirror/example.test/acme/{name}"))

    asking.run(work, credentials=known())
    assert [scope for _, scope in guarded.given] == [
        "repository:mirror/example.test/acme/plain:pull",
        "repository:mirror/example.test/acme/other:pull",
    ]
    for request in asking.server.journal.requests:
        if request.path.startswith("/v2/") and request.authorization is not None:
            assert (request.authorization.removeprefix("Bearer "), scope_of(request.path)) in guarded.given


@pytest.mark.parametrize(
    ("challenge_scope", "actions"),
    [
        ("{resource}:metadata_read", "pull,metadata_read"),
        ("repository:other:pull {resource}:push,delete,*,metadata_write,metadata_read", "pull,metadata_read"),
        ("repository:other:metadata_read", "pull"),
    ],
)
def test_token_scope_gains_only_read_actions_for_the_same_repository(
    asking: Asking, pushed: Registry, challenge_scope: str, actions: str
) -> None:
    resource = "repository:mirror/example.test/acme/plain"
    guarded = gate(pushed.respond)
    asking.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        access = access_to(registries)
        await list_tags(registries, access)
        challenge = f'Bearer realm="{guarded.realm}",scope="{challenge_scope.format(resource=resource)}"'
        # A concurrent request, sent before the pull token arrived, must not reuse that token if it needs more.
        await access.authenticate(challenge, "", stage=Stage.PACKAGE)

    asking.run(work, credentials=known())
    assert guarded.given[-1][1] == f"{resource}:{actions}"


def test_a_token_that_is_taken_back_is_asked_for_anew_once(asking: Asking, pushed: Registry) -> None:
    guarded = gate(pushed.respond)
    asking.server.serve(guarded.respond)

    async def work(registries: OciClient) -> None:
        access = access_to(registries)
        await list_tags(registries, access)
        guarded.given[:] = [("gone", "")]
        await list_tags(registries, access)

    asking.run(work, credentials=known())
    used = [request.authorization for request in asking.server.journal.requests if "tags/list" in request.path]
    assert used == [None, "Bearer token-0", "Bearer token-0", "Bearer token-1"]


def test_a_blob_is_asked_for_with_a_token_too(asking: Asking, pushed: Registry, tmp_path: Path) -> None:
    guarded = gate(pushed.respond)
    asking.server.serve(guarded.respond)
    content = ZIPS["linux_amd64"]
    digest = zh(LINUX).text.replace("zh:", "sha256:")
    layer = Descriptor(media_type="archive/zip", digest=digest, size=len(content))

    async def work(registries: OciClient) -> Hash:
        async with PackageStore(tmp_path, now=time.time) as store:
            return (await BlobClient(registries, access_to(registries), store).fetch(layer)).stored.zh

    assert asking.run(work, credentials=known()) == zh(LINUX)
    used = [request.authorization for request in asking.server.journal.requests if "/blobs/" in request.path]
    assert used == [None, "Bearer token-0"]


def test_a_token_server_elsewhere_gets_the_password_only_where_the_operator_allows_it(
    asking: Asking, pushed: Registry
) -> None:
    guarded = TokenGate(behind=pushed.respond, realm=f"https://{ELSEWHERE}/token")
    asking.server.serve(guarded.respond)
    result = asking.ask(TEMPLATE, credentials=known())
    assert result.outcome is Outcome.NO_ANSWER
    (problem,) = result.problems
    assert problem.code == "credentials-withheld"
    assert ELSEWHERE in problem.message
    assert ORIGIN in problem.message
    assert asking.secrets_at() == {HOST: set(), ELSEWHERE: set()}
    asking.server.journal.clear()
    allowed = RegistryRules(token_hosts=frozenset({ELSEWHERE}))
    assert_right(asking.ask(TEMPLATE, platforms=EVERY, credentials=known(), rules=allowed), ORIGIN)
    assert asking.secrets_at() == {HOST: {"Bearer token-0"}, ELSEWHERE: {basic()}}


def test_the_password_is_not_looked_up_twice(asking: Asking, pushed: Registry) -> None:
    guarded = gate(pushed.respond, more={"expires_in": 1})
    asking.server.serve(guarded.respond)
    credentials = known(HOST, password())

    async def work(registries: OciClient) -> None:
        access = access_to(registries)
        for moment in (0.0, 100.0, 200.0):
            asking.clock[0] = moment
            await list_tags(registries, access)

    asking.run(work, credentials=credentials)
    assert len(guarded.given) == 3
    assert credentials.asked == [(HOST, REPOSITORY)]
